//! Answers the queries of sessions: password checks, quorum reads and pages of history.

use super::futile::{Change, futile};
use super::{Failure, PageRequest, PasswordChange, Query, QueryResult, Verified};
use crate::context::{ServerContext, lock};
use crate::federation::links::{self, LookupError};
use crate::history::{History, HistoryError};
use crate::placement::Destination;
use crate::replica::StateReader;
use crate::session;
use crate::status;
use bytes::Bytes;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, DeviceId, UserId};
use rustchat_chat::limits;
use rustchat_chat::message::Run;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::space::placeholders;
use rustchat_chat::write::User;
use rustchat_wire::message::{ChangePassword, DeviceCertificate, Fetch, OutcomeRun, ServerMsg};
use rustchat_wire::{client, proof, stored};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

/// How long a resuming client waits for its server to catch up.
const CATCH_UP: Duration = Duration::from_secs(5);
/// How long a new client waits for a format that is about to be raised.
const FORMAT_WAIT: Duration = Duration::from_secs(2);
/// Retry delay when the password queue is full, in milliseconds.
const BUSY_RETRY_AFTER_MS: u32 = 1_000;

/// Answers a query of the client at `peer`. With `with_changes`, requested messages are followed by
/// their later changes.
pub(crate) async fn answer(
    ctx: Arc<ServerContext>,
    peer: IpAddr,
    query: Query,
    with_changes: bool,
) -> QueryResult {
    match query {
        Query::Destination { placed } => destination(&ctx, placed).await,
        Query::Where => QueryResult::Message(client::encode_server(&status::leader(&ctx))),
        Query::Status(events_after) => {
            let statement = status::answer(&ctx, events_after);
            QueryResult::Message(client::encode_status(&statement, &status::details(&ctx)))
        }
        Query::Hash(password) => QueryResult::Hashed(hash(&ctx, peer, password).await),
        Query::Verify { name, password } => {
            QueryResult::Verified(verify(&ctx, peer, &name, password).await)
        }
        Query::NewPassword { user, wanted } => {
            let request = wanted.request;
            let keep_devices = wanted.keep_devices;
            let result = new_password(&ctx, peer, user, wanted).await;
            QueryResult::NewPassword { request, keep_devices, result }
        }
        Query::Barrier => QueryResult::Barrier(barrier(&ctx).await),
        Query::Applied(index) => QueryResult::Applied(ctx.node.wait_applied(index, CATCH_UP).await),
        Query::Page(wanted) => {
            let conversation = wanted.conversation;
            let pages = kept_page(&ctx.history, &ctx.setup.state, wanted).await;
            QueryResult::Page(conversation, pages.map_err(failed))
        }
        Query::Outcomes { device, from, to } => {
            let state = &ctx.setup.state;
            let outcomes = outcomes(&ctx.history, state, device, from, to).await;
            QueryResult::Outcomes(outcomes.map_err(failed))
        }
        Query::Futile(user, changes) => {
            // Boxed, because it would enlarge every query of every session.
            QueryResult::Futile(Box::pin(surely_futile(&ctx, user, &changes)).await)
        }
        Query::History(user, fetch) => {
            requested(fetch.request, fetched(&ctx, user, fetch, with_changes).await)
        }
        Query::Message { request, conversation, message, user, first } => {
            let found = ctx.history.seq_of(conversation, first, message).await;
            let removed = ctx.setup.state.read(|r| r.state.removed_upto(conversation));
            let answer = match found {
                Ok(Some(seq)) if seq > removed => {
                    let from = seq;
                    let to = seq;
                    let current = false;
                    let fetch = Fetch { request, conversation, from, to, current };
                    fetched(&ctx, user, fetch, with_changes).await
                }
                other => other.map(|_| refusal(request, Refusal::NoSuchMessage, "")),
            };
            requested(request, answer)
        }
        Query::IrcAccess { request, user } => {
            let access = crate::irc::access(&ctx, user);
            QueryResult::Request(client::encode_server(&ServerMsg::IrcAccess { request, access }))
        }
        Query::Certify { request, user, device } => {
            QueryResult::Request(client::encode_server(&certify(&ctx, request, user, device)))
        }
        Query::Lookup { request, name, user } => {
            let here = |cluster: &UserName| cluster.as_str() == ctx.setup.cluster_name;
            QueryResult::Request(match name.cluster.filter(|cluster| !here(cluster)) {
                None => lookup(&ctx, request, &name.name, user).await,
                Some(cluster) => lookup_elsewhere(&ctx, request, &name.name, &cluster, user).await,
            })
        }
    }
}

fn failed(error: HistoryError) -> Failure {
    let HistoryError::Store(error) = error else { return Failure::NoHolder };
    tracing::error!(%error, "the store could not be read for a client");
    Failure::Failed
}

/// Changes that seem futile are checked again after a quorum read: this replica may be behind.
async fn surely_futile(
    ctx: &ServerContext,
    user: UserId,
    changes: &[Change],
) -> Result<Vec<Change>, Failure> {
    let history = &ctx.history;
    let state = &ctx.setup.state;
    let suspects = futile(history, state, user, changes).await.map_err(failed)?;
    if !suspects.is_empty() {
        barrier(ctx).await?;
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
fn certify(ctx: &ServerContext, request: u32, user: UserId, device: DeviceId) -> ServerMsg {
    let refused = |refusal| ServerMsg::Refused { request, refusal, text: String::new() };
    let (Some(keys), Some((cluster, _))) =
        (ctx.keys.as_ref().map(|keys| keys.keys()), ctx.setup.state.identity())
    else {
        return refused(Refusal::Protocol);
    };
    let key = ctx.setup.state.read(|r| {
        let row = &r.state.device(device)?.row;
        let own = row.user == user && !row.revoked;
        own.then(|| row.key.as_ref().try_into().ok()).flatten()
    });
    let Some(key) = key else { return refused(Refusal::UnknownDevice) };
    let until = SystemTime::now() + limits::CERTIFICATE_TIME;
    let until = until.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let mut certificate = DeviceCertificate {
        cluster,
        user,
        device,
        key,
        until_ms: u64::try_from(until.as_millis()).unwrap_or(u64::MAX),
        seat: ctx.setup.node_id,
        signature: Bytes::new(),
    };
    let signature = keys.hint.sign(&proof::certificate(&certificate));
    certificate.signature = Bytes::copy_from_slice(&signature);
    ServerMsg::Certified { request, certificate }
}

async fn destination(ctx: &ServerContext, placed: bool) -> QueryResult {
    // The welcome lists the features of the format, which a restored cluster is about to raise.
    ctx.node.wait_for_format(FORMAT_WAIT).await;
    let place = lock(&ctx.placement).choose(placed, ctx.setup.node_id, &ctx.status());
    let address = match place {
        Destination::At(node_id) => ctx.address(node_id),
        Destination::Here | Destination::Nowhere => None,
    };
    QueryResult::Destination(place, address)
}

async fn barrier(ctx: &ServerContext) -> Result<(), Failure> {
    ctx.node.read_barrier().await.map(drop).map_err(|_| Failure::NoQuorum)
}

async fn hash(
    ctx: &ServerContext,
    peer: IpAddr,
    password: String,
) -> Result<(String, [u8; 32]), Failure> {
    let hash =
        ctx.passwords.hash(peer, password).await.map_err(|_| Failure::Busy(BUSY_RETRY_AFTER_MS))?;
    Ok((hash, rand::random()))
}

async fn verify(
    ctx: &ServerContext,
    peer: IpAddr,
    name: &UserName,
    password: String,
) -> Result<Option<Verified>, Failure> {
    check_throttle(ctx, peer, name)?;
    barrier(ctx).await?;
    let known = ctx.setup.state.read(|r| r.state.user_named(name).cloned());
    // The bot of a webhook has no password.
    let hash =
        known.as_ref().map(|user| user.password_hash.clone()).filter(|hash| !hash.is_empty());
    let right = check_password(ctx, peer, password, hash).await?;
    record_attempt(ctx, peer, name, right);
    let proven =
        |user: User| Verified { user: user.id, passwords: user.passwords, token: rand::random() };
    Ok(known.filter(|_| right).map(proven))
}

/// Fails if this name and address must wait before another attempt.
pub(crate) fn check_throttle(
    ctx: &ServerContext,
    peer: IpAddr,
    name: &UserName,
) -> Result<(), Failure> {
    match lock(&ctx.throttle).wait(name.as_str(), peer, Instant::now()) {
        Some(wait) => Err(Failure::Busy(u32::try_from(wait.as_millis()).unwrap_or(u32::MAX))),
        None => Ok(()),
    }
}

pub(crate) async fn check_password(
    ctx: &ServerContext,
    peer: IpAddr,
    password: String,
    hash: Option<String>,
) -> Result<bool, Failure> {
    ctx.passwords.verify(peer, password, hash).await.map_err(|_| Failure::Busy(BUSY_RETRY_AFTER_MS))
}

pub(crate) fn record_attempt(ctx: &ServerContext, peer: IpAddr, name: &UserName, right: bool) {
    let mut throttle = lock(&ctx.throttle);
    if right {
        throttle.passed(name.as_str(), peer);
    } else {
        throttle.failed(name.as_str(), peer, Instant::now());
    }
}

/// Checks the old password and hashes the new one. Failed attempts cause delays, as with a login.
/// If the new password is already the current one, the answer to an earlier request was lost.
async fn new_password(
    ctx: &ServerContext,
    peer: IpAddr,
    user: UserId,
    wanted: ChangePassword,
) -> Result<PasswordChange, Failure> {
    barrier(ctx).await?;
    let known = ctx.setup.state.read(|r| r.state.user(user).cloned()).ok_or(Failure::Failed)?;
    check_throttle(ctx, peer, &known.name)?;
    let hash = || Some(known.password_hash.clone());
    let right = check_password(ctx, peer, wanted.old, hash()).await?;
    let there = !right && check_password(ctx, peer, wanted.new.clone(), hash()).await?;
    record_attempt(ctx, peer, &known.name, right || there);
    if there {
        return Ok(PasswordChange::AlreadySet);
    }
    if !right {
        return Ok(PasswordChange::Wrong);
    }
    let password_hash = ctx.passwords.hash(peer, wanted.new).await;
    let password_hash = password_hash.map_err(|_| Failure::Busy(BUSY_RETRY_AFTER_MS))?;
    Ok(PasswordChange::Hashed { passwords: known.passwords, password_hash })
}

/// Like [`page`], but removed messages are skipped with a placeholder for the last one. Clients
/// that do not know placeholders fetch the others.
async fn kept_page(
    history: &History,
    state: &StateReader,
    wanted: PageRequest,
) -> Result<(Vec<Bytes>, u64), HistoryError> {
    let read = page(history, wanted).await;
    // Checked after the read, because messages may have been removed during it.
    let removed = state.read(|r| r.state.removed_upto(wanted.conversation));
    if removed < wanted.from {
        return read;
    }
    let runs = vec![placeholder(state, wanted.conversation, (removed, removed))];
    Ok((vec![client::encode_server(&ServerMsg::Push { runs, index: 0 })], removed))
}

fn placeholder(state: &StateReader, conversation: ConversationId, seqs: (u64, u64)) -> Run {
    let (cluster, at_ms) = state.read(|r| (r.state.meta().cluster, r.state.meta().last_at_ms));
    placeholders(cluster, conversation, seqs, at_ms)
}

/// The outcome of a message that retention has removed. It was committed; its seq is exact only if
/// the device's later removed messages directly followed it.
fn removed_outcome(state: &StateReader, device: DeviceId, number: u64) -> Option<OutcomeRun> {
    let last = state.read(|r| Some(r.state.sent(device, 0)?.space.last_removed))?;
    let first_seq = last.seq.saturating_sub(last.number.checked_sub(number)?).max(1);
    let conversation = last.conversation;
    let at_ms = last.at_ms;
    let outcome = Outcome::Committed { conversation, first_seq, at_ms };
    Some(OutcomeRun { first_number: number, count: 1, outcome })
}

fn unplaced_outcome(state: &StateReader, device: DeviceId, number: u64) -> Option<OutcomeRun> {
    state.read(|r| session::unplaced(r.state.sent(device, 0)?, number, number).pop())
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
pub async fn page(
    history: &History,
    wanted: PageRequest,
) -> Result<(Vec<Bytes>, u64), HistoryError> {
    let PageRequest { conversation, from, to, own: (device, echo), visibility } = wanted;
    let values =
        history.visible_page(visibility, conversation, (from, to), limits::PAGE_BYTES).await?;
    let mut upto = from.saturating_sub(1);
    let mut pushes = Vec::with_capacity(values.len());
    for (first_seq, value) in values {
        let (runs, index) = stored::decode_runs(value.clone())?;
        upto = runs.last().map_or(upto, Run::last_seq);
        if first_seq > echo && runs.iter().all(|run| run.device == device) {
            continue;
        }
        if first_seq >= from {
            pushes.push(client::encode_push(&value));
            continue;
        }
        let runs = runs.into_iter().filter_map(|run| client::cut(run, from, u64::MAX)).collect();
        pushes.push(client::encode_server(&ServerMsg::Push { runs, index }));
    }
    Ok((pushes, upto))
}

/// Collects the outcomes of a device's messages in order: refusals from the state, commits from the
/// store. Stops at the first message without an outcome.
pub(crate) async fn outcomes(
    history: &History,
    state: &StateReader,
    device: DeviceId,
    from: u64,
    to: u64,
) -> Result<(Vec<OutcomeRun>, u64, u64), HistoryError> {
    let (refused, index) = state.read(|r| {
        let sent = r.state.sent(device, 0);
        (sent.map_or_else(Vec::new, |sent| session::refused(sent, from, to)), r.applied)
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
            outcome: Outcome::Committed {
                conversation: found.conversation,
                first_seq: found.first_seq + (next - found.first_number),
                at_ms: found.at_ms,
            },
        });
        next = last + 1;
    }
    Ok((runs, next - 1, index))
}

fn refusal(request: u32, refusal: Refusal, text: &str) -> Bytes {
    client::encode_server(&ServerMsg::Refused { request, refusal, text: text.to_owned() })
}

async fn fetched(
    ctx: &ServerContext,
    user: UserId,
    fetch: Fetch,
    with_changes: bool,
) -> Result<Bytes, HistoryError> {
    if fetch.current && barrier(ctx).await.is_err() {
        return Ok(refusal(fetch.request, Refusal::Overloaded, "no majority answered in time"));
    }
    let page = history(&ctx.history, &ctx.setup.state, user, fetch).await?;
    if !with_changes {
        return Ok(page);
    }
    // Boxed, because it would enlarge every query of every session.
    Box::pin(with_later_changes(&ctx.history, &ctx.setup.state, user, page)).await
}

/// Adds the later changes of its messages to an answer of [`history`].
pub(crate) async fn with_later_changes(
    history: &History,
    state: &StateReader,
    user: UserId,
    answer: Bytes,
) -> Result<Bytes, HistoryError> {
    let ServerMsg::History { request, conversation, from, to, mut runs } =
        client::decode_server(answer.clone())?
    else {
        return Ok(answer);
    };
    let (visibility, last) = state.read(|r| {
        (r.state.visibility(user, conversation), r.state.last_seq(conversation).unwrap_or(0))
    });
    match visibility {
        Err(why) => Ok(refusal(request, why, "")),
        Ok(_) if to >= last => Ok(answer),
        Ok(visibility) => {
            let to = history.add_later_changes(visibility, &mut runs, last).await?.unwrap_or(to);
            Ok(client::encode_server(&ServerMsg::History { request, conversation, from, to, runs }))
        }
    }
}

/// Reads a page of history. Checks again what the user may read: they may have left the room since
/// the request, also by an entry for which a quorum read has waited.
pub async fn history(
    history: &History,
    state: &StateReader,
    user: UserId,
    fetch: Fetch,
) -> Result<Bytes, HistoryError> {
    let readable = state.read(|r| {
        let last = r.state.last_seq(fetch.conversation).unwrap_or(0);
        r.state.visibility(user, fetch.conversation).map(|visibility| (visibility, last))
    });
    let (visibility, last) = match readable {
        Ok(readable) => readable,
        Err(why) => return Ok(refusal(fetch.request, why, "")),
    };
    let from = fetch.from.max(visibility.first_seq());
    let to = fetch.to.min(last);
    let page = client::Page { request: fetch.request, conversation: fetch.conversation, from, to };
    let values = if from <= to {
        history.visible_page(visibility, fetch.conversation, (from, to), limits::PAGE_BYTES).await
    } else {
        Ok(Vec::new())
    };
    let removed = state.read(|r| r.state.removed_upto(fetch.conversation)).min(to);
    let values = if from <= removed {
        let seqs = (from, removed.min(from + limits::FETCH_MESSAGES - 1));
        Ok(vec![(from, stored::encode_runs(&[placeholder(state, fetch.conversation, seqs)], 0))])
    } else {
        values
    };
    Ok(client::encode_history(page, &values?)?)
}

/// Unknown users are looked up again after a quorum read: this replica may be behind.
async fn lookup(ctx: &ServerContext, request: u32, name: &UserName, asker: UserId) -> Bytes {
    let find = || {
        ctx.setup.state.read(|r| {
            let user = r.state.user_named(name)?;
            let conversation = r.state.direct(asker, user.id);
            let name = user.name.as_str().to_owned();
            Some(ServerMsg::Found { request, user: user.id, name, conversation })
        })
    };
    if let Some(found) = find() {
        return client::encode_server(&found);
    }
    if barrier(ctx).await.is_err() {
        return refusal(request, Refusal::Overloaded, "no majority answered in time");
    }
    find().map_or_else(
        || refusal(request, Refusal::NoSuchUser, ""),
        |found| client::encode_server(&found),
    )
}

/// Finds a user of another cluster. Asks that cluster if the user is unknown here.
async fn lookup_elsewhere(
    ctx: &ServerContext,
    request: u32,
    name: &UserName,
    cluster: &UserName,
    asker: UserId,
) -> Bytes {
    match links::find(ctx, name, cluster.as_str()).await {
        Ok(user) => {
            let (name, conversation) =
                ctx.setup.state.read(|r| (r.state.name_of(user), r.state.direct(asker, user)));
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
