//! Lists users, and the devices and conversations of one.

use super::caller::Operator;
use super::reply::{AdminError, done};
use super::state::AdminState;
use super::user_changes::named;
use axum::extract::{Query, State};
use axum::response::Response;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::note::role_word;
use rustchat_chat::state::State as Chat;
use rustchat_chat::time::rfc3339;
use rustchat_chat::write::{Device, User};
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;

/// Entries in one answer. Apply waits while they are read.
const PAGE: usize = 500;
/// How long a list waits for a majority. Without one it shows what this server knows.
const BARRIER_TIMEOUT: Duration = Duration::from_secs(2);

/// The query parameters. Without a user's name, all users are listed.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ListQuery {
    /// Describe this user.
    name: Option<String>,
    /// List the devices of this user.
    devices: Option<String>,
    /// List the conversations and rooms of this user.
    conversations: Option<String>,
    /// The `next` value of the previous page.
    #[serde(default)]
    after: String,
}

pub(super) async fn list(
    State(state): State<AdminState>,
    _: Operator,
    Query(query): Query<ListQuery>,
) -> Response {
    read(&state, |chat| listed(chat, &query)).await
}

/// Answers from the state after a quorum read or, without a majority, from what this server knows.
pub(super) async fn read(
    state: &AdminState,
    look: impl FnOnce(&Chat) -> Result<Value, AdminError>,
) -> Response {
    let Some(admin) = state.node() else {
        return AdminError::unavailable("this server is not ready yet").into();
    };
    if !matches!(
        tokio::time::timeout(BARRIER_TIMEOUT, admin.server.node.read_barrier()).await,
        Ok(Ok(_))
    ) {
        tracing::debug!("no majority answered: the list may be out of date");
    }
    admin.server.state.read(|r| look(&r.state)).map_or_else(Response::from, done)
}

fn listed(chat: &Chat, query: &ListQuery) -> Result<Value, AdminError> {
    let after = query.after.as_str();
    if let Some(name) = &query.name {
        return Ok(json!({ "user": user(chat, named(chat, name)?) }));
    }
    if let Some(name) = &query.devices {
        let rows = chat.devices_of(named(chat, name)?.id).map(|known| &known.row);
        let rows = rows.skip_while(|row| row.id.to_string().as_str() <= after);
        return Ok(page("devices", "id", rows.map(|row| device(chat, row))));
    }
    if let Some(name) = &query.conversations {
        let user = named(chat, name)?.id;
        let after = ConversationId::parse(after);
        let ids = chat.conversations_ever_used_by(user).into_iter().filter(|id| Some(*id) > after);
        return Ok(page(
            "conversations",
            "conversation",
            ids.map(|id| conversation(chat, user, id)),
        ));
    }
    let users = chat.local_users().skip_while(|row| row.name.as_str() <= after);
    Ok(page("users", "name", users.map(|row| user(chat, row))))
}

/// The first entries of a list that is sorted by the field `key`.
fn page(list: &str, key: &str, entries: impl Iterator<Item = Value>) -> Value {
    let entries: Vec<Value> = entries.take(PAGE).collect();
    let next = entries.get(PAGE - 1).map(|last| &last[key]);
    json!({ list: entries, "next": next })
}

fn time(ms: u64) -> Option<String> {
    (ms > 0).then(|| rfc3339(ms))
}

fn user(chat: &Chat, user: &User) -> Value {
    let devices = || chat.devices_of(user.id).map(|known| &known.row);
    json!({
        "bot": user.account.bot,
        "bytes": chat.bytes_of(user.id),
        "devices": devices().filter(|row| !row.revoked).count(),
        "id": user.id.to_string(),
        "name": user.name.as_str(),
        "operator": user.account.operator,
        "quota": chat.quota_of(user.id),
        "registered_at": time(user.registered_at_ms),
        "seen_at": devices().map(|row| row.seen_at_ms).max().and_then(time),
        "status": user.account.status.word(),
    })
}

fn device(chat: &Chat, row: &Device) -> Value {
    let kind = match &row.token {
        Some(token) if token.hook.is_some() => "hook",
        Some(_) => "token",
        None => "login",
    };
    json!({
        "added_at": time(row.added_at_ms),
        "id": row.id.to_string(),
        "kind": kind,
        "label": row.label(),
        "revoked": row.revoked,
        "room": row.hook().map(|room| title(chat, row.user, room)),
        "seen_at": time(row.seen_at_ms),
    })
}

fn conversation(chat: &Chat, user: UserId, id: ConversationId) -> Value {
    json!({
        "conversation": id.to_string(),
        "name": title(chat, user, id),
        "read": chat.markers(user, id).map(|markers| markers.read),
        "role": chat.room(id).map(|room| role_word(room.role(user))),
    })
}

/// The name of a room with its `#`, or that of the other user in a direct conversation.
pub(super) fn title(chat: &Chat, user: UserId, id: ConversationId) -> String {
    if let Some(room) = chat.room(id) {
        return room
            .row
            .name
            .as_ref()
            .map_or_else(|| "(ended room)".to_owned(), ToString::to_string);
    }
    let mut members = chat.conversation(id).into_iter().flat_map(|direct| &direct.row.members);
    chat.name_of(members.find(|member| **member != user).copied().unwrap_or(user))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::command::{AccountCommand, Command};
    use rustchat_chat::state::FORMAT;

    #[test]
    fn pages_have_each_user_once() {
        let names: Vec<_> = (0..2 * PAGE + 1).map(|number| format!("bot{number:04}")).collect();
        let add = |(name, after)| Command::Account(AccountCommand::AddBot { name, after });
        let mut chat = Chat::default();
        chat.apply(1, &[Command::SetFormat(FORMAT)]);
        chat.apply(2, &names.iter().rev().cloned().zip(0..).map(add).collect::<Vec<_>>());
        let mut seen = Vec::new();
        let mut next = Some(String::new());
        while let Some(after) = next {
            let query = ListQuery { name: None, devices: None, conversations: None, after };
            let page = listed(&chat, &query).unwrap();
            seen.extend(page["users"].as_array().unwrap().iter().map(|user| user["name"].clone()));
            next = page["next"].as_str().map(str::to_owned);
        }
        assert_eq!(seen, names);
    }
}
