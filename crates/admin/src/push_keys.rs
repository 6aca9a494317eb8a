//! Rotates the push (VAPID) key, and ends the replaced keys.

use crate::caller::Operator;
use crate::propose::{commit, current_node};
use crate::reply::{AdminError, Reply};
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::Answer;
use rustchat_admin_api::push::{KeyRequest, OldKeyUser};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::limits;
use rustchat_chat::push::{PushCommand, PushKey, Secret};
use rustchat_chat::state::State as Chat;
use rustchat_net::keygen::new_push_key;
use rustchat_server::ServerHandle;
use rustchat_server::administration::AdminState;
use std::collections::BTreeMap;

pub(crate) async fn handle(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<KeyRequest>,
) -> Reply {
    let admin = current_node(&state).await?;
    let server = &admin.server;
    let supported = server.state.read(|r| r.state.require(Feature::PushKeyRotation));
    supported.map_err(|why| AdminError::unavailable(why.to_string()))?;
    match request {
        KeyRequest::Rotate {} => rotate(server).await,
        KeyRequest::EndOld { dry_run } => end_old(server, dry_run).await,
    }
}

/// The users whose subscriptions are bound to a replaced key, sorted by name.
pub(crate) fn old_key_users(chat: &Chat) -> Vec<OldKeyUser> {
    let mut counts = BTreeMap::new();
    for (device, _) in chat.old_key_subscriptions() {
        *counts.entry((chat.name_of(device.user), device.user)).or_default() += 1;
    }
    let describe = |((user, id), subscriptions)| {
        let has_no_other = chat.subscriptions_of(id).count() == subscriptions;
        OldKeyUser { user, subscriptions, has_no_other }
    };
    counts.into_iter().map(describe).collect()
}

async fn rotate(server: &ServerHandle) -> Reply {
    let before = server.state.read(|r| r.state.meta().push.clone());
    if before.key.0.is_empty() {
        return Ok(Answer::done("push has never been on, so there is no key to rotate"));
    }
    let key = new_push_key()
        .map_err(|why| AdminError::unavailable(format!("cannot generate a key: {why}")))?;
    let number = before.key_number.saturating_add(1);
    let command = Command::Push(PushCommand::RotateKey(PushKey { number, key: Secret(key) }));
    // If another administrator's rotation comes first, it has replaced the same key.
    let outcome = |chat: &Chat| match chat.meta().push.key_number >= number {
        true => Some(Ok(())),
        false => (!chat.has_room_for_push_key()).then(|| Err(too_many_keys())),
    };
    commit(server, &[command], outcome).await?;
    Ok(server.state.read(|r| after_rotation(&r.state)))
}

fn too_many_keys() -> AdminError {
    AdminError::refused(format!(
        "subscriptions still use {} old push keys, which is the most: run `rustchat push \
         end-old-keys` first",
        limits::OLD_PUSH_KEYS
    ))
}

fn after_rotation(chat: &Chat) -> Answer {
    let mut text = "the push key was rotated".to_owned();
    let count = chat.old_key_subscriptions().count();
    if count > 0 {
        text += &format!(
            "\nsubscriptions on an old key: {count}. They keep working, and each moves to the new \
             key when its user opens rustchat on that device. `rustchat push status` lists them"
        );
    }
    let has_drill = chat.open_urgent().any(|urgent| urgent.is_drill);
    let warning = "the links and codes that the running drill has sent are invalid: start it again";
    Answer { warning: has_drill.then(|| warning.to_owned()), ..Answer::done(text) }
}

async fn end_old(server: &ServerHandle, dry_run: bool) -> Reply {
    let (before, users) =
        server.state.read(|r| (r.state.meta().push.key_number, old_key_users(&r.state)));
    if !dry_run {
        let command = Command::Push(PushCommand::EndKeys { before });
        let outcome = |chat: &Chat| {
            chat.meta().push.old_keys.iter().all(|old| old.number >= before).then_some(Ok(()))
        };
        commit(server, &[command], outcome).await?;
    }
    if users.is_empty() {
        return Ok(Answer::done("no subscription uses an old push key"));
    }
    let verb = if dry_run { "would end" } else { "ended" };
    let text = format!("{verb} the subscriptions on an old push key of: {}", names(users.iter()));
    let without_push = names(users.iter().filter(|user| user.has_no_other));
    let verb = if dry_run { "would not" } else { "do not" };
    let warning = (!without_push.is_empty()).then(|| {
        format!(
            "pages {verb} reach these users until they open rustchat on their devices: \
             {without_push}"
        )
    });
    Ok(Answer { warning, ..Answer::done(text) })
}

fn names<'a>(users: impl Iterator<Item = &'a OldKeyUser>) -> String {
    Vec::from_iter(users.map(|it| it.user.as_str())).join(", ")
}
