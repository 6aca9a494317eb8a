//! Answers the queries of sessions: password checks, quorum reads and pages of history.

use super::futile::{Change, Checked, futile, remnants_of};
use super::outcomes::outcomes;
use super::threads;
use super::{Failure, PasswordChange, Query, QueryResult, Verified};
use crate::federation::handle::Federation;
use crate::federation::links::{self, LookupError};
use crate::files::{self, FileError, Uploads};
use crate::handle::ServerHandle;
use crate::history::{History, HistoryError, PageRequest, Pushes};
use crate::irc::access::{irc_access, irc_servers};
use crate::login_limits::passwords::{Claim, HashQueue};
use crate::placement::{Destination, Placement};
use crate::state_reader::StateReader;
use crate::status::{self, StatusReporter};
use crate::web::urls::KnownUrls;
use bytes::Bytes;
use parking_lot::Mutex;
use rustchat_chat::command::SessionRef;
use rustchat_chat::feature::Feature;
use rustchat_chat::files::Upload;
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, SeqRange, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::visibility::ReadAccess;
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::User;
use rustchat_chat::space::placeholders;
use rustchat_os::clock::now_ms;
use rustchat_wire::client::{self, encode_reply};
use rustchat_wire::files::UploadPart;
use rustchat_wire::message::{ChangePassword, DeviceCertificate, Fetch, Reply};
use rustchat_wire::{proof, stored};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// How long a resuming client waits for its server to catch up.
const CATCH_UP: Duration = Duration::from_secs(5);
/// How long a new client waits for a format that is about to be raised.
const FORMAT_WAIT: Duration = Duration::from_secs(2);

/// The sources of the answers.
pub(crate) struct Queries {
    pub server: ServerHandle,
    pub history: History,
    pub passwords: Arc<HashQueue>,
    pub placement: Mutex<Placement>,
    pub reporter: Arc<StatusReporter>,
    pub federation: Arc<Federation>,
    pub uploads: Uploads,
}

/// Answers a query of the client at `peer`.
pub(crate) async fn answer(queries: Arc<Queries>, peer: IpAddr, query: Query) -> QueryResult {
    match query {
        Query::Destination { placed } => destination(&queries, placed).await,
        Query::Where => QueryResult::Message(encode_reply(&status::leader(&queries.server))),
        Query::Status(events_after) => {
            let status = status::answer(&queries.reporter, events_after);
            QueryResult::Message(encode_reply(&Reply::Status(Box::new(status))))
        }
        Query::Hash(password) => {
            let hashed = queries.passwords.hash(peer, password).await.map_err(Failure::from);
            QueryResult::Hashed(hashed.map(|hash| (hash, rand::random())))
        }
        Query::Verify { name, password } => {
            QueryResult::Verified(verify(&queries, peer, &name, password).await)
        }
        Query::NewPassword { user, change } => {
            let ChangePassword { request, keep_devices, .. } = change;
            let result = new_password(&queries, peer, user, change).await;
            QueryResult::NewPassword { request, keep_devices, result }
        }
        Query::FactorPassword { request, name, password, command } => {
            let result = verify(&queries, peer, &name, password.0).await;
            QueryResult::FactorPassword { request, command, result }
        }
        Query::Barrier => QueryResult::Barrier(barrier(&queries.server).await),
        Query::Applied(index) => {
            QueryResult::Applied(queries.server.node.wait_applied(index, CATCH_UP).await)
        }
        Query::Page(request) => {
            let conversation = request.conversation;
            let pages = retained_page(&queries.history, &queries.server.state, request).await;
            QueryResult::Page(conversation, pages.map_err(failed))
        }
        Query::UnansweredReports { user, conversation, seqs, ended_ms } => {
            let state = &queries.server.state;
            let reader = (user, conversation);
            let push = super::unanswered::reports(&queries.history, state, reader, seqs, ended_ms);
            // Boxed, because it would enlarge every query of every session.
            QueryResult::UnansweredReports(Box::pin(push).await.map_err(failed).ok().flatten())
        }
        Query::Outcomes { device, from, to, target } => {
            let state = &queries.server.state;
            let outcomes = outcomes(&queries.history, state, device, from, to, target).await;
            QueryResult::Outcomes(outcomes.map_err(failed))
        }
        Query::Futile(user, changes) => {
            // Boxed, because it would enlarge every query of every session.
            QueryResult::Futile(Box::pin(surely_futile(&queries, user, &changes)).await)
        }
        Query::History(access, fetch) => {
            requested(fetch.request, fetched(&queries, access, fetch).await)
        }
        // Both boxed, because they would enlarge every query of every session.
        Query::Thread(access, fetch) => {
            let page = threads::thread(&queries.history, &queries.server.state, access, fetch);
            requested(fetch.request, Box::pin(page).await.map(|reply| encode_reply(&reply)))
        }
        Query::ReplyCounts(access, count) => {
            let counts =
                threads::reply_counts(&queries.history, &queries.server.state, access, count);
            requested(count.request, Box::pin(counts).await.map(|reply| encode_reply(&reply)))
        }
        Query::Message { request, conversation, message, access, first, with_changes } => {
            let answer = match queries.history.seq_of(conversation, first, message).await {
                Ok(Some(seq)) => {
                    let fetch = Fetch {
                        request,
                        conversation,
                        from: seq,
                        to: seq,
                        current: false,
                        with_changes,
                    };
                    fetched(&queries, access, fetch).await
                }
                other => other.map(|_| refusal(request, Refusal::NoSuchMessage, "")),
            };
            requested(request, answer)
        }
        // Both boxed, because they would enlarge every query of every session.
        Query::Upload { user, by, part } => Box::pin(upload(&queries, user, by, *part)).await,
        Query::File { request, access, range } => {
            let answer = match Box::pin(files::for_user(&queries.federation, access, range)).await {
                Ok(part) => Ok(encode_reply(&Reply::File { request, part })),
                Err(FileError::Refused(why, text)) => Ok(refusal(request, why, &text)),
                Err(FileError::History(error)) => Err(error),
            };
            requested(request, answer)
        }
        Query::Rooms(list) => {
            if barrier(&queries.server).await.is_err() {
                tracing::debug!("no majority has answered: the list of rooms may be outdated");
            }
            let answer = queries.server.state.read(|r| list.answer(&r.state));
            QueryResult::Request(encode_reply(&answer))
        }
        Query::IrcAccess { request, user } => {
            let access = irc_access(&queries.server, queries.reporter.irc_gateway, user);
            QueryResult::Request(encode_reply(&Reply::IrcAccess { request, access }))
        }
        Query::IrcServers { request } => {
            let servers =
                Box::pin(irc_servers(&queries.server, queries.reporter.irc_gateway, request));
            QueryResult::Request(encode_reply(&servers.await))
        }
        Query::WebUrls { request } => {
            let KnownUrls { urls, complete } = Box::pin(queries.reporter.web_urls.current()).await;
            let answer = Reply::WebUrls { request, urls, complete };
            QueryResult::Request(encode_reply(&answer))
        }
        Query::Certify { request, user, device } => {
            QueryResult::Request(encode_reply(&certify(&queries.server, request, user, device)))
        }
        Query::Lookup { request, name, user } => {
            let here = |cluster: &UserName| cluster.as_str() == queries.server.cluster_name;
            QueryResult::Request(match name.cluster.filter(|cluster| !here(cluster)) {
                None => lookup(&queries.server, request, &name.name, user).await,
                Some(cluster) => {
                    lookup_elsewhere(&queries.federation, request, &name.name, &cluster, user).await
                }
            })
        }
    }
}

async fn upload(queries: &Queries, user: UserId, by: SessionRef, part: UploadPart) -> QueryResult {
    let UploadPart { request, id, to, info, offset, data, pipelined } = part;
    let upload = Upload { by, id, to, info };
    let stored = if pipelined {
        queries.uploads.put_pipelined(user, &upload, offset, data).await
    } else {
        queries.uploads.put(user, &upload, offset, data).await
    };
    let answer = match stored {
        Ok(stored) => Reply::Uploaded { request, stored },
        Err(refusal) => Reply::UploadRefused { request, refusal },
    };
    QueryResult::Request(encode_reply(&answer))
}

fn failed(error: HistoryError) -> Failure {
    let HistoryError::Store(error) = error else { return Failure::NoHolder };
    tracing::error!(%error, "the store could not be read for a client");
    Failure::Failed
}

/// Changes that seem futile are checked again after a quorum read: this replica may be behind.
async fn surely_futile(
    queries: &Queries,
    user: UserId,
    changes: &[Change],
) -> Result<Checked, Failure> {
    let history = &queries.history;
    let state = &queries.server.state;
    let Checked { futile: suspects, mut unverified, .. } =
        futile(history, state, user, changes).await.map_err(failed)?;
    if !suspects.is_empty() {
        barrier(&queries.server).await?;
    }
    let confirmed = futile(history, state, user, &suspects).await.map_err(failed)?;
    unverified.retain(|change| change.kind == BodyKind::Deletion);
    unverified.extend(confirmed.unverified);
    let placed = match state.supports(Feature::Threads) {
        true => threads::place(history, state, user, changes).await,
        false => Checked::default(),
    };
    let remnants = remnants_of(&queries.federation, user, changes, &confirmed.futile).await;
    Ok(Checked { futile: confirmed.futile, unverified, remnants, ..placed })
}

/// The result of a client's request for history.
fn requested(request: u32, answer: Result<Bytes, HistoryError>) -> QueryResult {
    QueryResult::Request(match answer.map_err(failed) {
        Ok(answer) => answer,
        Err(Failure::NoHolder) => return QueryResult::NoHolder { request },
        Err(_) => {
            refusal(request, Refusal::StoreUnavailable, "this server cannot read its store now")
        }
    })
}

/// Certifies a device of this cluster to other clusters.
fn certify(server: &ServerHandle, request: u32, user: UserId, device: DeviceId) -> Reply {
    let refused = |refusal| Reply::RequestRefused { request, refusal, text: String::new() };
    let Some(keys) = server.current_keys() else { return refused(Refusal::CannotCertify) };
    let Some((cluster, _)) = server.state.identity() else {
        return refused(Refusal::CannotCertify);
    };
    let key = server.state.read(|r| {
        let row = &r.state.device(device)?.row;
        let own = row.user == user && !row.revoked;
        own.then(|| row.key.as_ref().try_into().ok()).flatten()
    });
    let Some(key) = key else { return refused(Refusal::UnknownDevice) };
    let mut certificate = DeviceCertificate {
        cluster,
        user,
        device,
        key,
        until_ms: now_ms() + limits::CERTIFICATE_TIME.as_secs() * 1000,
        node_id: server.node_id,
        signature: Bytes::new(),
    };
    let signature = keys.hint.sign(&proof::certificate(&certificate));
    certificate.signature = Bytes::copy_from_slice(&signature);
    Reply::Certified { request, certificate }
}

async fn destination(queries: &Queries, placed: bool) -> QueryResult {
    // The welcome lists the features of the format, which a restored cluster is about to raise.
    queries.server.node.wait_for_format(FORMAT_WAIT).await;
    let status = queries.server.node_status();
    let destination = queries.placement.lock().choose(placed, queries.server.node_id, &status);
    let address = match destination {
        Destination::At(node_id) => queries.server.address(node_id),
        Destination::Here | Destination::Elsewhere | Destination::Nowhere => None,
    };
    QueryResult::Destination(destination, address)
}

async fn barrier(server: &ServerHandle) -> Result<(), Failure> {
    server.node.read_barrier().await.map(drop).map_err(|_| Failure::NoQuorum)
}

async fn verify(
    queries: &Queries,
    peer: IpAddr,
    name: &UserName,
    password: String,
) -> Result<Option<Verified>, Failure> {
    // Saves the quorum read for a name and an address that must wait.
    queries.passwords.check_throttle(peer, name.as_str())?;
    barrier(&queries.server).await?;
    let account = queries.server.state.read(|r| r.state.user_named(name).cloned());
    let hash = account.as_ref().map(|user| user.password_hash.clone());
    let claim = Claim { from: peer, name: name.to_string(), passwords: vec![password], hash };
    let is_correct = queries.passwords.verify(claim).await?.is_some();
    let proven =
        |user: User| Verified { user: user.id, passwords: user.passwords, token: rand::random() };
    Ok(if is_correct { account.map(proven) } else { None })
}

/// Checks the old password and hashes the new one. Failed attempts cause delays, as with a login.
/// If the new password is already the current one, the answer to an earlier request was lost.
async fn new_password(
    queries: &Queries,
    peer: IpAddr,
    user: UserId,
    change: ChangePassword,
) -> Result<PasswordChange, Failure> {
    barrier(&queries.server).await?;
    let account =
        queries.server.state.read(|r| r.state.user(user).cloned()).ok_or(Failure::Failed)?;
    let old_and_new = vec![change.old, change.new.clone()];
    let hash = Some(account.password_hash);
    let claim = Claim { from: peer, name: account.name.to_string(), passwords: old_and_new, hash };
    match queries.passwords.verify(claim).await? {
        Some(0) => {}
        Some(_) => return Ok(PasswordChange::AlreadySet),
        None => return Ok(PasswordChange::Wrong),
    }
    let password_hash = queries.passwords.hash(peer, change.new).await?;
    Ok(PasswordChange::Hashed { passwords: account.passwords, password_hash })
}

/// Like [`History::pushes`], but removed messages are skipped with a placeholder for the last one.
/// Clients that do not know placeholders fetch the others.
pub(super) async fn retained_page(
    history: &History,
    state: &StateReader,
    request: PageRequest,
) -> Result<Pushes, HistoryError> {
    let read = history.pushes(request).await;
    // Checked after the read, because messages may have been removed during it.
    let removed = state.read(|r| r.state.removed_upto(request.conversation));
    if removed < request.from {
        return read;
    }
    let runs = vec![placeholder(state, request.conversation, SeqRange::new(removed, removed))];
    Ok(Pushes {
        encoded: vec![encode_reply(&Reply::Push { runs, index: LogIndex::ZERO })],
        upto: removed,
        hides_edit_of_lost: false,
    })
}

fn placeholder(state: &StateReader, conversation: ConversationId, seqs: SeqRange) -> Run {
    let (cluster, at_ms) = state.read(|r| (r.state.meta().cluster, r.state.meta().last_at_ms));
    placeholders(cluster, conversation, seqs, at_ms)
}

fn refusal(request: u32, refusal: Refusal, text: &str) -> Bytes {
    encode_reply(&Reply::RequestRefused { request, refusal, text: text.to_owned() })
}

async fn fetched(
    queries: &Queries,
    access: ReadAccess,
    fetch: Fetch,
) -> Result<Bytes, HistoryError> {
    if fetch.current && barrier(&queries.server).await.is_err() {
        return Ok(refusal(fetch.request, Refusal::NoMajority, "no majority answered in time"));
    }
    if !fetch.with_changes {
        return history(&queries.history, &queries.server.state, access, fetch).await;
    }
    // Boxed, because it would enlarge every query of every session.
    Box::pin(history_with_changes(&queries.history, &queries.server.state, access, fetch)).await
}

/// Like [`history`], with the later changes of the page's messages.
pub(crate) async fn history_with_changes(
    history: &History,
    state: &StateReader,
    access: ReadAccess,
    fetch: Fetch,
) -> Result<Bytes, HistoryError> {
    // Read first, so that the page has every deletion that precedes one of the changes.
    let last = state.read(|r| r.state.last_seq(fetch.conversation).unwrap_or_default());
    let answer = self::history(history, state, access, fetch).await?;
    let Reply::History { request, conversation, from, to, mut runs } =
        client::decode_reply(answer.clone())?
    else {
        return Ok(answer);
    };
    match state.read(|r| access.visibility(&r.state, conversation)) {
        Err(why) => Ok(refusal(request, why, "")),
        Ok(_) if to >= last => Ok(answer),
        Ok(visibility) => {
            let to = history.add_later_changes(visibility, &mut runs, last).await?.unwrap_or(to);
            Ok(encode_reply(&Reply::History { request, conversation, from, to, runs }))
        }
    }
}

/// Reads a page of history. Checks again what the user may read: they may have left the room since
/// the request, also by an entry for which a quorum read has waited.
pub(crate) async fn history(
    history: &History,
    state: &StateReader,
    access: ReadAccess,
    fetch: Fetch,
) -> Result<Bytes, HistoryError> {
    let readable = state.read(|r| {
        let last = r.state.last_seq(fetch.conversation).unwrap_or_default();
        access.visibility(&r.state, fetch.conversation).map(|visibility| (visibility, last))
    });
    let (visibility, last) = match readable {
        Ok(readable) => readable,
        Err(why) => return Ok(refusal(fetch.request, why, "")),
    };
    let from = fetch.from.max(visibility.first_seq());
    let to = fetch.to.min(last);
    let page = client::Page { request: fetch.request, conversation: fetch.conversation, from, to };
    let values = if from <= to {
        let page = history.visible_page(visibility, fetch.conversation, SeqRange::new(from, to));
        page.await.map(|page| page.values)
    } else {
        Ok(Vec::new())
    };
    let removed = state.read(|r| r.state.removed_upto(fetch.conversation)).min(to);
    let values = if from <= removed {
        let seqs = SeqRange::new(from, removed.min(from + limits::FETCH_MESSAGES - 1));
        let runs = [placeholder(state, fetch.conversation, seqs)];
        Ok(vec![(from, stored::encode_runs(&runs, LogIndex::ZERO))])
    } else {
        values
    };
    Ok(client::encode_history(page, &values?)?)
}

/// Unknown users are looked up again after a quorum read: this replica may be behind.
async fn lookup(server: &ServerHandle, request: u32, name: &UserName, asker: UserId) -> Bytes {
    let find = || {
        server.state.read(|r| {
            let user = r.state.user_named(name)?;
            let conversation = r.state.direct(asker, user.id);
            let name = user.name.as_str().to_owned();
            Some(Reply::Found { request, user: user.id, name, conversation })
        })
    };
    if let Some(found) = find() {
        return encode_reply(&found);
    }
    if barrier(server).await.is_err() {
        return refusal(request, Refusal::NoMajority, "no majority answered in time");
    }
    find().map_or_else(|| refusal(request, Refusal::NoSuchUser, ""), |found| encode_reply(&found))
}

/// Finds a user of another cluster. Asks that cluster if the user is unknown here.
async fn lookup_elsewhere(
    federation: &Federation,
    request: u32,
    name: &UserName,
    cluster: &UserName,
    asker: UserId,
) -> Bytes {
    match links::find(federation, name, cluster.as_str()).await {
        Ok(user) => {
            let (name, conversation) = federation
                .server
                .state
                .read(|r| (r.state.name_of(user), r.state.direct(asker, user)));
            encode_reply(&Reply::Found { request, user, name, conversation })
        }
        Err(LookupError::NotLinked) => {
            let text = format!(
                "this cluster is not linked to {cluster}: an administrator can link them \
                 with `rustchat link trust`"
            );
            refusal(request, Refusal::NotLinked, &text)
        }
        Err(LookupError::Nobody) => {
            refusal(request, Refusal::NoSuchUser, &format!("there is no user {name} in {cluster}"))
        }
        Err(LookupError::Unreachable(why)) => refusal(request, Refusal::Unreachable, &why),
    }
}
