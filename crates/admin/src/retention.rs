//! Shows and sets retention and quotas.

use crate::caller::Operator;
use crate::file_limits;
use crate::propose::{commit, current_node, noting_no_change};
use crate::reply::{AdminError, Reply};
use crate::rooms::names::{named, room_name, user_named};
use axum::extract::{Query, State};
use axum::{Extension, Json};
use rustchat_admin_api::progress::Progress;
use rustchat_admin_api::space::{
    QuotaRequest, RetentionRequest, RoomUsage, Usage, UsageQuery, UserUsage,
};
use rustchat_admin_api::{Answer, List};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::space::{Retention, SpaceCommand};
use rustchat_chat::state::State as Chat;
use rustchat_report::space as words;
use rustchat_report::space::{limit, size};
use rustchat_server::administration::{AdminServices, AdminState};
use rustchat_server::history::History;
use rustchat_server::retention::ScrubStage;
use rustchat_server::{ServerHandle, retention};
use std::cmp::Reverse;
use std::ops::Bound;
use std::sync::Arc;
use tokio::sync::Mutex;

/// Lists show this many of the largest rooms or users. Others can be requested by name.
const LISTED: usize = 200;

pub(crate) async fn show_retention(
    State(state): State<AdminState>,
    _: Operator,
    Query(only): Query<UsageQuery>,
) -> Reply<Usage<RoomUsage>> {
    show(&state, |chat| rooms(chat, only.name.as_deref())).await
}

pub(crate) async fn show_quotas(
    State(state): State<AdminState>,
    _: Operator,
    Query(only): Query<UsageQuery>,
) -> Reply<Usage<UserUsage>> {
    show(&state, |chat| users(chat, only.name.as_deref())).await
}

/// The listed rows, and the total number of rows.
type Listed<T> = Result<(Vec<T>, usize), AdminError>;

async fn show<T>(state: &AdminState, list: impl FnOnce(&Chat) -> Listed<T>) -> Reply<Usage<T>> {
    let server = &current_node(state).await?.server;
    let (rows, all) = server.state.read(|r| settings(&r.state).and(list(&r.state)))?;
    let status = retention::status(server).unwrap_or_default();
    let cluster = words::document(&status);
    let files = server.state.read(|r| file_limits::usage(&r.state));
    let usage =
        Usage { left_out: all - rows.len(), entries: List(rows), cluster, files, schema: 1 };
    Ok(Answer::done(words::line(&status)).with(usage))
}

fn rooms(chat: &Chat, only: Option<&str>) -> Listed<RoomUsage> {
    let mut rooms: Vec<_> = match only {
        Some(name) => vec![named(chat, &room_name(name)?)?],
        None => chat.rooms_from(Bound::Unbounded).collect(),
    };
    rooms.sort_by_key(|room| Reverse(room.row.space.bytes));
    let rows = rooms.iter().take(LISTED).map(|room| {
        let own = room.row.space;
        RoomUsage {
            bytes: own.bytes,
            max_age_s: limit(age_of(chat, own.retention)),
            max_bytes: limit(own.retention.max_bytes),
            own_age: own.retention.max_age_s != 0,
            removed_messages: own.removed_upto,
            room: room.row.name.as_ref().map(ToString::to_string),
        }
    });
    Ok((rows.collect(), rooms.len()))
}

/// The maximum age that applies to a room, in seconds.
const fn age_of(chat: &Chat, own: Retention) -> u64 {
    if own.max_age_s == 0 { chat.meta().space.retention.max_age_s } else { own.max_age_s }
}

fn users(chat: &Chat, only: Option<&str>) -> Listed<UserUsage> {
    let only = only.map(|name| user_named(chat, name)).transpose()?;
    let is_listed = |user: UserId| only.is_none_or(|only| only == user);
    let mut users: Vec<_> = chat.usage().filter(|(user, ..)| is_listed(*user)).collect();
    users.sort_by_key(|(_, bytes, _)| Reverse(*bytes));
    let rows = users.iter().take(LISTED).map(|(user, bytes, quota)| UserUsage {
        bytes: *bytes,
        own_quota: own_quota(chat, Some(*user)) != 0,
        quota_bytes: *quota,
        user: chat.name_of(*user),
    });
    Ok((rows.collect(), users.len()))
}

/// The quota that is set for a user, or for the cluster.
fn own_quota(chat: &Chat, user: Option<UserId>) -> u64 {
    user.and_then(|id| chat.user(id)).map_or(chat.meta().space.quota, |user| user.space.quota)
}

/// The retention that is set for a room, or for the cluster.
fn own_retention(chat: &Chat, room: Option<ConversationId>) -> Retention {
    let room = room.and_then(|id| chat.room(id));
    room.map_or(chat.meta().space.retention, |room| room.row.space.retention)
}

/// How often the limits were changed. Fails until all servers support limits.
fn settings(chat: &Chat) -> Result<u64, AdminError> {
    chat.require(Feature::Retention).map_err(|why| AdminError::unavailable(why.to_string()))?;
    Ok(chat.meta().space.settings)
}

pub(crate) async fn set_retention(
    State(state): State<AdminState>,
    Operator(caller): Operator,
    Json(request): Json<RetentionRequest>,
) -> Reply {
    caller.report(Progress::step("checking what the limits would remove"));
    let AdminServices { server, history, .. } = &*current_node(&state).await?;
    let files = file_limits::requested(server, &request)?;
    let mut lines = Vec::new();
    if files.is_none() || request.max_age_s.or(request.max_bytes).is_some() {
        lines.push(set_for_messages(server, history, &request).await?);
    }
    if let Some(limits) = files {
        let old = server.state.read(|r| r.state.meta().space);
        let command = SpaceCommand::SetFileLimits { settings: old.settings, limits };
        set(server, command, old.settings, |chat| chat.meta().space.files == limits).await?;
        let usage = server.state.read(|r| file_limits::usage(&r.state));
        lines.extend(usage.map(|usage| noting_no_change(usage.rule(), limits == old.files)));
    }
    Ok(Answer::done(lines.join("; ")))
}

/// Returns the rule that applies now.
async fn set_for_messages(
    server: &ServerHandle,
    history: &History,
    request: &RetentionRequest,
) -> Result<String, AdminError> {
    let name = request.room.as_deref().map(room_name).transpose()?;
    let (settings, room, old) = server.state.read(|r| {
        let room = name.as_ref().map(|name| named(&r.state, name)).transpose()?;
        let room = room.map(|room| room.row.id);
        Ok::<_, AdminError>((settings(&r.state)?, room, own_retention(&r.state, room)))
    })?;
    let retention = Retention {
        max_age_s: request.max_age_s.map_or(old.max_age_s, |age| age.stored(room.is_some())),
        max_bytes: request.max_bytes.map_or(old.max_bytes, |bytes| bytes.stored(false)),
    };
    if !request.yes && retention != old {
        check_harmless(server, history, room, retention).await?;
    }
    let command = SpaceCommand::SetRetention { settings, room, retention };
    set(server, command, settings, |chat| own_retention(chat, room) == retention).await?;
    let rule =
        words::retention(server.state.read(|r| age_of(&r.state, retention)), retention.max_bytes);
    let text = match name {
        Some(name) => format!("messages in {name} are {rule}"),
        None => format!("messages are {rule}"),
    };
    Ok(noting_no_change(text, retention == old))
}

/// Fails if a retention would remove messages at once.
async fn check_harmless(
    server: &ServerHandle,
    history: &History,
    room: Option<ConversationId>,
    retention: Retention,
) -> Result<(), AdminError> {
    if server.state.read(|r| r.state.meta().space.is_partial) {
        return Err(AdminError::unavailable("the messages are still being counted: try again"));
    }
    let plan = retention::preview(server, history, room, retention).await;
    let plan = plan.map_err(|error| AdminError::unavailable(error.to_string()))?;
    let count = match plan.messages {
        0 if plan.is_partial => {
            return Err(AdminError::unavailable(
                "a part of the history cannot be read now, so it is unknown what this would \
                 remove: try again, or add --yes",
            ));
        }
        count if plan.is_full() || plan.is_partial => format!("{count} messages or more"),
        0 => return Ok(()),
        1 => "1 message".to_owned(),
        count => format!("{count} messages"),
    };
    let text = format!("this would remove {count} permanently: add --yes to confirm");
    Err(AdminError::refused(text))
}

/// Lets one scrub command run at a time, which bounds those whose callers are gone.
pub(crate) type ScrubLock = Arc<Mutex<()>>;

pub(crate) async fn scrub(
    State(state): State<AdminState>,
    Operator(caller): Operator,
    Extension(lock): Extension<ScrubLock>,
) -> Reply {
    let admin = current_node(&state).await?;
    let node_id = admin.server.node_id;
    caller.report(Progress::step("waiting for an earlier scrub"));
    let running = lock.lock_owned().await;
    let (server, history) = (admin.server.clone(), admin.history.clone());
    // In its own task: if it ended with the connection, the log would keep the deleted text.
    let scrub = tokio::spawn(async move {
        let _running = running;
        let report = |stage| caller.report(Progress::step(describe(stage)));
        let scrub = retention::scrub(&server, &history, report);
        let result = server.stop.run_until_cancelled(scrub).await;
        if let Some(Err(error)) = &result {
            tracing::warn!(%error, "removed text may still be in this server's files");
        }
        result
    });
    let result = scrub.await.map_err(|error| AdminError::unknown(error.to_string()))?;
    let done = match result {
        None => Err(AdminError::unavailable("this server is stopping")),
        Some(Err(error)) => Err(AdminError::unavailable(error.to_string())),
        Some(Ok(())) if admin.server.store.disk().is_none() => Ok(format!(
            "server {node_id} has no removed text in its documents; the database's files may"
        )),
        Some(Ok(())) => {
            Ok(format!("server {node_id} has rewritten its files without removed text"))
        }
    };
    let warning = admin.old_data_warning().await;
    done.map(|text| Answer::done(text + &warning))
}

const fn describe(stage: ScrubStage) -> &'static str {
    match stage {
        ScrubStage::Removing => "step 1 of 3: removing expired messages and files",
        ScrubStage::WaitingForReaders => {
            "step 1 of 3: waiting for a backup, a snapshot or `verify`"
        }
        ScrubStage::Rewriting => "step 2 of 3: rewriting the data files",
        ScrubStage::PurgingLog => "step 3 of 3: purging the Raft log",
    }
}

pub(crate) async fn set_quota(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<QuotaRequest>,
) -> Reply {
    let server = &current_node(&state).await?.server;
    let (settings, user) = server.state.read(|r| {
        let user = request.user.as_deref().map(|name| user_named(&r.state, name)).transpose()?;
        Ok::<_, AdminError>((settings(&r.state)?, user))
    })?;
    let quota = request.max_bytes.stored(user.is_some());
    let is_unchanged = server.state.read(|r| own_quota(&r.state, user)) == quota;
    let command = SpaceCommand::SetQuota { settings, user, quota };
    set(server, command, settings, |chat| own_quota(chat, user) == quota).await?;
    let shown = |quota: Option<u64>| quota.map_or_else(|| "any amount".to_owned(), size);
    let text = server.state.read(|r| match user {
        Some(user) => {
            let name = r.state.name_of(user);
            let has = size(r.state.bytes_of(user));
            format!("{name} may keep {} of messages, and has {has}", shown(r.state.quota_of(user)))
        }
        None => format!("users without a quota of their own may keep {}", shown(limit(quota))),
    });
    Ok(Answer::done(noting_no_change(text, is_unchanged)))
}

async fn set(
    server: &ServerHandle,
    command: SpaceCommand,
    settings: u64,
    is_set: impl Fn(&Chat) -> bool,
) -> Result<(), AdminError> {
    let outcome = |chat: &Chat| {
        if is_set(chat) {
            return Some(Ok(()));
        }
        let text = "somebody else changed a limit just now: try again";
        (chat.meta().space.settings != settings).then(|| Err(AdminError::unavailable(text)))
    };
    commit(server, &[Command::Space(command)], outcome).await
}

#[cfg(test)]
mod tests;
