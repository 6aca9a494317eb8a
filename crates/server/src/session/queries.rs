//! Answers the queries of sessions: password checks, quorum reads and pages of history.

use super::futile::{Change, futile};
use super::output::{Outcomes, Pushes};
use super::passwords::PasswordChecks;
use super::{Failure, PageRequest, PasswordChange, Query, QueryResult, Verified, pending_sends};
use crate::federation::links::{self, Federation, LookupError};
use crate::files::{self, FileError, Uploads};
use crate::gateway::GatewayAddress;
use crate::handle::ServerHandle;
use crate::history::{History, HistoryError};
use crate::irc::access::{irc_access, irc_server, irc_servers};
use crate::placement::{Destination, Placement};
use crate::state_reader::StateReader;
use crate::status::{self, StatusReporter};
use crate::web::KnownUrls;
use bytes::Bytes;
use parking_lot::Mutex;
use rustchat_chat::command::SessionRef;
use rustchat_chat::event::Outcome;
use rustchat_chat::files::Upload;
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, Seq, SeqRange, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::User;
use rustchat_chat::space::placeholders;
use rustchat_wire::additions::Notice;
use rustchat_wire::files::UploadPart;
use rustchat_wire::message::{ChangePassword, DeviceCertificate, Fetch, OutcomeRun, ServerMsg};
use rustchat_wire::{client, proof, stored};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

/// How long a resuming client waits for its server to catch up.
const CATCH_UP: Duration = Duration::from_secs(5);
/// How long a new client waits for a format that is about to be raised.
const FORMAT_WAIT: Duration = Duration::from_secs(2);

/// The sources of the answers.
pub(crate) struct Queries {
    pub server: ServerHandle,
    pub history: History,
    pub passwords: Arc<PasswordChecks>,
    pub placement: Mutex<Placement>,
    pub reporter: Arc<StatusReporter>,
    pub federation: Arc<Federation>,
    pub irc_gateway: Option<GatewayAddress>,
    pub uploads: Uploads,
}

/// Answers a query of the client at `peer`. With `with_changes`, requested messages are followed by
/// their later changes.
pub(crate) async fn answer(
    queries: Arc<Queries>,
    peer: IpAddr,
    query: Query,
    with_changes: bool,
) -> QueryResult {
    match query {
        Query::Destination { placed } => destination(&queries, placed).await,
        Query::Where => {
            QueryResult::Message(client::encode_server(&status::leader(&queries.server)))
        }
        Query::Status(events_after) => {
            let statement = status::answer(&queries.reporter, events_after);
            let mut details = status::details(&queries.reporter);
            details.irc = queries.irc_gateway.map(|address| irc_server(&queries.server, address));
            QueryResult::Message(client::encode_status(&statement, &details))
        }
        Query::Hash(password) => QueryResult::Hashed(hash(&queries, peer, password).await),
        Query::Verify { name, password } => {
            QueryResult::Verified(verify(&queries, peer, &name, password).await)
        }
        Query::NewPassword { user, change } => {
            let request = change.request;
            let keep_devices = change.keep_devices;
            let result = new_password(&queries, peer, user, change).await;
            QueryResult::NewPassword { request, keep_devices, result }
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
        Query::Outcomes { device, from, to } => {
            let state = &queries.server.state;
            let outcomes = outcomes(&queries.history, state, device, from, to).await;
            QueryResult::Outcomes(outcomes.map_err(failed))
        }
        Query::Futile(user, changes) => {
            // Boxed, because it would enlarge every query of every session.
            QueryResult::Futile(Box::pin(surely_futile(&queries, user, &changes)).await)
        }
        Query::History(user, fetch) => {
            requested(fetch.request, fetched(&queries, user, fetch, with_changes).await)
        }
        Query::Message { request, conversation, message, user, first } => {
            let answer = match queries.history.seq_of(conversation, first, message).await {
                Ok(Some(seq)) => {
                    let fetch =
                        Fetch { request, conversation, from: seq.0, to: seq.0, current: false };
                    fetched(&queries, user, fetch, with_changes).await
                }
                other => other.map(|_| refusal(request, Refusal::NoSuchMessage, "")),
            };
            requested(request, answer)
        }
        // Both boxed, because they would enlarge every query of every session.
        Query::Upload { user, by, part } => Box::pin(upload(&queries, user, by, *part)).await,
        Query::File { request, user, range } => {
            let answer = match Box::pin(files::for_user(&queries.federation, user, range)).await {
                Ok(part) => Ok(client::encode_notice(&Notice::File { request, part })),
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
            QueryResult::Request(client::encode_server(&answer))
        }
        Query::IrcAccess { request, user } => {
            let access = irc_access(&queries.server, queries.irc_gateway, user);
            QueryResult::Request(client::encode_server(&ServerMsg::IrcAccess { request, access }))
        }
        Query::IrcServers { request } => {
            let servers = Box::pin(irc_servers(&queries.server, queries.irc_gateway, request));
            QueryResult::Request(client::encode_notice(&servers.await))
        }
        Query::WebUrls { request } => {
            let KnownUrls { urls, complete } = Box::pin(queries.reporter.web_urls.current()).await;
            let answer = Notice::WebUrls { request, urls, complete };
            QueryResult::Request(client::encode_notice(&answer))
        }
        Query::Certify { request, user, device } => QueryResult::Request(client::encode_server(
            &certify(&queries.server, request, user, device),
        )),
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
    let UploadPart { request, id, to, info, offset, data } = part;
    let answer = match queries.uploads.put(user, Upload { by, id, to, info }, offset, data).await {
        Ok(stored) => Notice::Uploaded { request, stored },
        Err(refusal) => Notice::UploadRefused { request, refusal },
    };
    QueryResult::Request(client::encode_notice(&answer))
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
) -> Result<Vec<Change>, Failure> {
    let history = &queries.history;
    let state = &queries.server.state;
    let suspects = futile(history, state, user, changes).await.map_err(failed)?;
    if !suspects.is_empty() {
        barrier(&queries.server).await?;
    }
    futile(history, state, user, &suspects).await.map_err(failed)
}

/// The result of a client's request for history.
fn requested(request: u32, answer: Result<Bytes, HistoryError>) -> QueryResult {
    QueryResult::Request(match answer.map_err(failed) {
        Ok(answer) => answer,
        Err(Failure::NoHolder) => return QueryResult::NoHolder { request },
        Err(_) => refusal(request, Refusal::Overloaded, "this server cannot read its store now"),
    })
}

/// Certifies a device of this cluster to other clusters.
fn certify(server: &ServerHandle, request: u32, user: UserId, device: DeviceId) -> ServerMsg {
    let refused = |refusal| ServerMsg::Refused { request, refusal, text: String::new() };
    let Some(keys) = server.current_keys() else { return refused(Refusal::Protocol) };
    let Some((cluster, _)) = server.state.identity() else { return refused(Refusal::Protocol) };
    let key = server.state.read(|r| {
        let row = &r.state.device(device)?.row;
        let own = row.user == user && !row.revoked;
        own.then(|| row.key.as_ref().try_into().ok()).flatten()
    });
    let Some(key) = key else { return refused(Refusal::UnknownDevice) };
    let until = rustchat_os::clock::system_time() + limits::CERTIFICATE_TIME;
    let until = until.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let mut certificate = DeviceCertificate {
        cluster,
        user,
        device,
        key,
        until_ms: u64::try_from(until.as_millis()).unwrap_or(u64::MAX),
        seat: server.node_id.0,
        signature: Bytes::new(),
    };
    let signature = keys.hint.sign(&proof::certificate(&certificate));
    certificate.signature = Bytes::copy_from_slice(&signature);
    ServerMsg::Certified { request, certificate }
}

async fn destination(queries: &Queries, placed: bool) -> QueryResult {
    // The welcome lists the features of the format, which a restored cluster is about to raise.
    queries.server.node.wait_for_format(FORMAT_WAIT).await;
    let destination = queries.placement.lock().choose(
        placed,
        queries.server.node_id,
        &queries.server.node_status(),
    );
    let address = match destination {
        Destination::At(node_id) => queries.server.address(node_id),
        Destination::Here | Destination::Elsewhere | Destination::Nowhere => None,
    };
    QueryResult::Destination(destination, address)
}

async fn barrier(server: &ServerHandle) -> Result<(), Failure> {
    server.node.read_barrier().await.map(drop).map_err(|_| Failure::NoQuorum)
}

async fn hash(
    queries: &Queries,
    peer: IpAddr,
    password: String,
) -> Result<(String, [u8; 32]), Failure> {
    let hash = queries.passwords.hash(peer, password).await?;
    Ok((hash, rand::random()))
}

async fn verify(
    queries: &Queries,
    peer: IpAddr,
    name: &UserName,
    password: String,
) -> Result<Option<Verified>, Failure> {
    queries.passwords.check_throttle(peer, name)?;
    barrier(&queries.server).await?;
    let known = queries.server.state.read(|r| r.state.user_named(name).cloned());
    let hash = known.as_ref().map(|user| user.password_hash.clone());
    let is_correct = queries.passwords.verify(peer, name, vec![password], hash).await?.is_some();
    let proven =
        |user: User| Verified { user: user.id, passwords: user.passwords, token: rand::random() };
    Ok(if is_correct { known.map(proven) } else { None })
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
    let known =
        queries.server.state.read(|r| r.state.user(user).cloned()).ok_or(Failure::Failed)?;
    let old_and_new = vec![change.old, change.new.clone()];
    let hash = Some(known.password_hash);
    match queries.passwords.verify(peer, &known.name, old_and_new, hash).await? {
        Some(0) => {}
        Some(_) => return Ok(PasswordChange::AlreadySet),
        None => return Ok(PasswordChange::Wrong),
    }
    let password_hash = queries.passwords.hash(peer, change.new).await?;
    Ok(PasswordChange::Hashed { passwords: known.passwords, password_hash })
}

/// Like [`page`], but removed messages are skipped with a placeholder for the last one. Clients
/// that do not know placeholders fetch the others.
async fn retained_page(
    history: &History,
    state: &StateReader,
    request: PageRequest,
) -> Result<Pushes, HistoryError> {
    let read = page(history, request).await;
    // Checked after the read, because messages may have been removed during it.
    let removed = state.read(|r| r.state.removed_upto(request.conversation));
    if removed < request.from {
        return read;
    }
    let runs = vec![placeholder(state, request.conversation, SeqRange::new(removed, removed))];
    Ok(Pushes {
        encoded: vec![client::encode_server(&ServerMsg::Push { runs, index: 0 })],
        upto: removed,
    })
}

fn placeholder(state: &StateReader, conversation: ConversationId, seqs: SeqRange) -> Run {
    let (cluster, at_ms) = state.read(|r| (r.state.meta().cluster, r.state.meta().last_at_ms));
    placeholders(cluster, conversation, seqs, at_ms)
}

/// The outcome of a message that retention has removed. It was committed; its seq is exact only if
/// the device's later removed messages directly followed it.
fn removed_outcome(state: &StateReader, device: DeviceId, number: u64) -> Option<OutcomeRun> {
    let last = state.read(|r| Some(r.state.sent(device, 0)?.space.last_removed))?;
    let first_seq = last.seq.saturating_sub(last.number.checked_sub(number)?).max(Seq::FIRST);
    let conversation = last.conversation;
    let at_ms = last.at_ms;
    let outcome = Outcome::committed(conversation, first_seq, at_ms);
    Some(OutcomeRun { first_number: number, count: 1, outcome })
}

fn unplaced_outcome(state: &StateReader, device: DeviceId, number: u64) -> Option<OutcomeRun> {
    state.read(|r| pending_sends::unplaced(r.state.sent(device, 0)?, number, number).pop())
}

/// The outcome to report if a lookup that begins now does not find a message that has a seq. `None`
/// unless the cluster has lost history.
fn lost_outcome(state: &StateReader, device: DeviceId, number: u64) -> Option<OutcomeRun> {
    let has_losses = state.read(|r| !r.state.shards().incomplete.is_empty());
    let outcome = Outcome::Refused(Refusal::MessageLost);
    let may_be_lost = has_losses && unplaced_outcome(state, device, number).is_none();
    may_be_lost.then_some(OutcomeRun { first_number: number, count: 1, outcome })
}

/// Reads stored messages. Returns each value as a push, and the last seq they cover.
pub(crate) async fn page(history: &History, request: PageRequest) -> Result<Pushes, HistoryError> {
    let PageRequest { conversation, from, to, device, echo, visibility } = request;
    let values = history
        .visible_page(visibility, conversation, SeqRange::new(from, to), limits::PAGE_BYTES)
        .await?;
    let mut upto = from.saturating_sub(1);
    let mut pushes = Vec::with_capacity(values.len());
    for (first_seq, value) in values {
        let (runs, index) = stored::decode_runs(value.clone())?;
        upto = runs.last().map_or(upto, Run::last);
        if first_seq > echo && runs.iter().all(|run| run.device == device) {
            continue;
        }
        if first_seq >= from {
            pushes.push(client::encode_push(&value));
            continue;
        }
        let runs = runs.into_iter().filter_map(|run| client::cut(run, from, Seq::MAX)).collect();
        pushes.push(client::encode_server(&ServerMsg::Push { runs, index: index.0 }));
    }
    Ok(Pushes { encoded: pushes, upto })
}

/// Collects the outcomes of a device's messages in order: refusals from the state, commits from the
/// store. Stops at the first message without an outcome.
pub(crate) async fn outcomes(
    history: &History,
    state: &StateReader,
    device: DeviceId,
    from: u64,
    to: u64,
) -> Result<Outcomes, HistoryError> {
    let (refused, index) = state.read(|r| {
        let sent = r.state.sent(device, 0);
        (sent.map_or_else(Vec::new, |sent| pending_sends::refused(sent, from, to)), r.applied)
    });
    let mut runs = Vec::new();
    let mut next = from;
    while next <= to {
        if let Some(run) = refused.iter().find(|run| run.first_number == next) {
            runs.push(*run);
            next += 1;
            continue;
        }
        let if_missing = lost_outcome(state, device, next);
        let found = history.sent_index(device, 0, next).await;
        let Ok(Some(found)) = found else {
            // Read the state after the lookup: a message that has got its seq is in the store soon.
            let run = match (unplaced_outcome(state, device, next), found) {
                (Some(run), _) => Some(run),
                (None, Ok(_)) => removed_outcome(state, device, next).or(if_missing),
                (None, Err(error)) if runs.is_empty() => return Err(error),
                (None, Err(_)) => None,
            };
            let Some(run) = run else { break };
            runs.push(run);
            next += 1;
            continue;
        };
        let last = found.last_number.min(to);
        runs.push(OutcomeRun {
            first_number: next,
            count: u32::try_from(last - next + 1).unwrap_or(u32::MAX),
            outcome: Outcome::committed(
                found.conversation,
                found.first_seq + (next - found.first_number),
                found.at_ms,
            ),
        });
        next = last + 1;
    }
    Ok(Outcomes { runs, upto: next - 1, applied: index })
}

fn refusal(request: u32, refusal: Refusal, text: &str) -> Bytes {
    client::encode_server(&ServerMsg::Refused { request, refusal, text: text.to_owned() })
}

async fn fetched(
    queries: &Queries,
    user: UserId,
    fetch: Fetch,
    with_changes: bool,
) -> Result<Bytes, HistoryError> {
    if fetch.current && barrier(&queries.server).await.is_err() {
        return Ok(refusal(fetch.request, Refusal::Overloaded, "no majority answered in time"));
    }
    if !with_changes {
        return history(&queries.history, &queries.server.state, user, fetch).await;
    }
    // Boxed, because it would enlarge every query of every session.
    Box::pin(history_with_changes(&queries.history, &queries.server.state, user, fetch)).await
}

/// Like [`history`], with the later changes of the page's messages.
pub(crate) async fn history_with_changes(
    history: &History,
    state: &StateReader,
    user: UserId,
    fetch: Fetch,
) -> Result<Bytes, HistoryError> {
    // Read first, so that the page has every deletion that precedes one of the changes.
    let last = state.read(|r| r.state.last_seq(fetch.conversation).unwrap_or_default());
    let answer = self::history(history, state, user, fetch).await?;
    let ServerMsg::History { request, conversation, from, to, mut runs } =
        client::decode_server(answer.clone())?
    else {
        return Ok(answer);
    };
    match state.read(|r| r.state.visibility(user, conversation)) {
        Err(why) => Ok(refusal(request, why, "")),
        Ok(_) if Seq(to) >= last => Ok(answer),
        Ok(visibility) => {
            let to =
                history.add_later_changes(visibility, &mut runs, last).await?.map_or(to, |to| to.0);
            Ok(client::encode_server(&ServerMsg::History { request, conversation, from, to, runs }))
        }
    }
}

/// Reads a page of history. Checks again what the user may read: they may have left the room since
/// the request, also by an entry for which a quorum read has waited.
pub(crate) async fn history(
    history: &History,
    state: &StateReader,
    user: UserId,
    fetch: Fetch,
) -> Result<Bytes, HistoryError> {
    let readable = state.read(|r| {
        let last = r.state.last_seq(fetch.conversation).unwrap_or_default();
        r.state.visibility(user, fetch.conversation).map(|visibility| (visibility, last))
    });
    let (visibility, last) = match readable {
        Ok(readable) => readable,
        Err(why) => return Ok(refusal(fetch.request, why, "")),
    };
    let from = fetch.first_seq().max(visibility.first_seq());
    let to = fetch.last_seq().min(last);
    let page = client::Page { request: fetch.request, conversation: fetch.conversation, from, to };
    let values = if from <= to {
        history
            .visible_page(
                visibility,
                fetch.conversation,
                SeqRange::new(from, to),
                limits::PAGE_BYTES,
            )
            .await
    } else {
        Ok(Vec::new())
    };
    let removed = state.read(|r| r.state.removed_upto(fetch.conversation)).min(to);
    let values = if from <= removed {
        let seqs = SeqRange::new(from, removed.min(from + limits::FETCH_MESSAGES - 1));
        Ok(vec![(
            from,
            stored::encode_runs(&[placeholder(state, fetch.conversation, seqs)], LogIndex::ZERO),
        )])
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
            Some(ServerMsg::Found { request, user: user.id, name, conversation })
        })
    };
    if let Some(found) = find() {
        return client::encode_server(&found);
    }
    if barrier(server).await.is_err() {
        return refusal(request, Refusal::Overloaded, "no majority answered in time");
    }
    find().map_or_else(
        || refusal(request, Refusal::NoSuchUser, ""),
        |found| client::encode_server(&found),
    )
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
            client::encode_server(&ServerMsg::Found { request, user, name, conversation })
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
