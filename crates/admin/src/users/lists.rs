//! Lists users, and the devices and conversations of one.

use super::changes::named;
use crate::caller::Operator;
use crate::reply::AdminError;
use axum::extract::{Query, State};
use axum::response::{IntoResponse, Response};
use rustchat_admin_api::push::{DrillOutcome, LastDrill};
use rustchat_admin_api::users::{
    ConversationEntry, Described, DeviceEntry, FactorEntry, UserEntry, UserQuery,
};
use rustchat_admin_api::{Answer, Page};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::rooms::note::role_word;
use rustchat_chat::rows::{Device, User};
use rustchat_chat::state::State as Chat;
use rustchat_chat::text::time::rfc3339;
use rustchat_os::clock::now_ms;
use rustchat_server::administration::{AdminServices, AdminState};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// Entries in one answer. Apply waits while they are read.
const PAGE: usize = 500;

/// How long a list waits for a majority. Without one it shows what this server knows.
const BARRIER_TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) async fn list(
    State(state): State<AdminState>,
    _: Operator,
    Query(query): Query<UserQuery>,
) -> Result<Response, AdminError> {
    let admin = recent_node(&state).await?;
    let reader = &admin.server.state;
    let after = query.after.as_deref().unwrap_or_default();
    let online = admin.online_users();
    Ok(if let Some(name) = &query.name {
        let user =
            reader.read(|r| named(&r.state, name).map(|row| user(&r.state, row, &online)))?;
        Answer::of(Described { user }).into_response()
    } else if let Some(name) = &query.devices {
        Answer::of(reader.read(|r| devices(&r.state, name, after))?).into_response()
    } else if let Some(name) = &query.conversations {
        Answer::of(reader.read(|r| conversations(&r.state, name, after))?).into_response()
    } else {
        Answer::of(reader.read(|r| users(&r.state, after, &online))).into_response()
    })
}

/// The node after a quorum read or, without a majority, with what it knows.
pub(crate) async fn recent_node(state: &AdminState) -> Result<Arc<AdminServices>, AdminError> {
    let admin = state.ready()?;
    let barrier = tokio::time::timeout(BARRIER_TIMEOUT, admin.server.node.read_barrier());
    if !matches!(barrier.await, Ok(Ok(_))) {
        tracing::debug!("no majority answered: the list may be out of date");
    }
    Ok(admin)
}

fn devices(chat: &Chat, name: &str, after: &str) -> Result<Page<DeviceEntry>, AdminError> {
    let rows = chat.devices_of(named(chat, name)?.id).map(|device| &device.row);
    let rows = rows.skip_while(|row| row.id.to_string().as_str() <= after);
    Ok(Page::of(rows, PAGE, |row| Some(row.id.to_string()), |row| device(chat, row)))
}

fn conversations(
    chat: &Chat,
    name: &str,
    after: &str,
) -> Result<Page<ConversationEntry>, AdminError> {
    let user = named(chat, name)?.id;
    let after = ConversationId::parse(after);
    let ids = chat.conversations_ever_used_by(user).into_iter().filter(|id| Some(*id) > after);
    Ok(Page::of(ids, PAGE, |id| Some(id.to_string()), |id| conversation(chat, user, id)))
}

fn users(chat: &Chat, after: &str, online: &BTreeSet<UserId>) -> Page<UserEntry> {
    let rows = chat.local_users().skip_while(|row| row.name.as_str() <= after);
    Page::of(rows, PAGE, |row| Some(row.name.as_str().to_owned()), |row| user(chat, row, online))
}

fn time(ms: u64) -> Option<String> {
    (ms > 0).then(|| rfc3339(ms))
}

fn user(chat: &Chat, user: &User, online: &BTreeSet<UserId>) -> UserEntry {
    let devices = || chat.devices_of(user.id).map(|device| &device.row);
    let drill = user.account.drill;
    let outcome = DrillOutcome::new(drill.reach, drill.was_pushed);
    let has_push = !chat.meta().push.key.0.is_empty();
    let rejected = chat.subscriptions_of(user.id).filter(|(_, it)| it.rejection != 0);
    UserEntry {
        awaits_password: user.awaits_password(),
        bot: user.account.bot,
        bytes: chat.bytes_of(user.id),
        devices: devices().filter(|row| !row.revoked).count(),
        emergency: user.account.emergency,
        former_names: user.account.former_names.clone(),
        full_name: user.profile.full_name.clone(),
        id: user.id.to_string(),
        identity: chat.require(Feature::Identities).is_ok().then(|| user.account.identity.clone()),
        invitation: user.account.invitation.clone(),
        last_drill: time(drill.at_ms).map(|at| LastDrill { at, outcome }),
        link_expires_at: chat.password_link(user, now_ms()).map(|link| rfc3339(link.expires_at_ms)),
        name: user.name.as_str().to_owned(),
        online: online.contains(&user.id),
        operator: user.account.operator,
        quota: chat.quota_of(user.id),
        registered_at: time(user.registered_at_ms),
        rejected_subscriptions: has_push.then(|| rejected.count()),
        second_factor: user.account.factor.as_ref().map(|factor| FactorEntry {
            enrolled_at: rfc3339(factor.enrolled_at_ms),
            recovery_codes: factor.recovery_hashes.len(),
            wrong_codes: factor.wrong.map_or(0, |wrong| wrong.count),
        }),
        second_factor_required: chat.is_factor_required(user),
        seen_at: devices().map(|row| row.seen_at_ms).max().and_then(time),
        status: user.account.status.word().to_owned(),
        subscriptions: has_push.then(|| chat.subscriptions_of(user.id).count()),
    }
}

pub(super) fn kind_of(row: &Device) -> &'static str {
    match &row.token {
        Some(token) if token.hook.is_some() => "hook",
        Some(_) => "token",
        None => "login",
    }
}

fn device(chat: &Chat, row: &Device) -> DeviceEntry {
    DeviceEntry {
        added_at: time(row.added_at_ms),
        added_by: row.access.added_by.map(|id| id.to_string()),
        id: row.id.to_string(),
        kind: kind_of(row).to_owned(),
        label: row.label().to_owned(),
        revoked: row.revoked,
        room: row.hook().map(|room| title(chat, row.user, room)),
        seen_at: time(row.seen_at_ms),
    }
}

fn conversation(chat: &Chat, user: UserId, id: ConversationId) -> ConversationEntry {
    ConversationEntry {
        conversation: id.to_string(),
        name: title(chat, user, id),
        read: chat.markers(user, id).map(|markers| markers.read),
        role: chat.room(id).map(|room| role_word(room.role(user)).to_owned()),
    }
}

/// The name of a room with its `#`, or that of the other user in a direct conversation.
pub(crate) fn title(chat: &Chat, user: UserId, id: ConversationId) -> String {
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
    use rustchat_chat::ids::Format;

    #[test]
    fn pages_have_each_user_once() {
        let names: Vec<_> = (0..2 * PAGE + 1).map(|number| format!("bot{number:04}")).collect();
        let add = |(name, after)| Command::Account(AccountCommand::AddBot { name, after });
        let mut chat = Chat::default();
        chat.apply(1, &[Command::SetFormat(Format::CURRENT)]);
        chat.apply(2, &names.iter().rev().cloned().zip(0..).map(add).collect::<Vec<_>>());
        let mut seen = Vec::new();
        let mut next = Some(String::new());
        while let Some(after) = next {
            let page = users(&chat, &after, &BTreeSet::new());
            seen.extend(page.entries.0.into_iter().map(|user| user.name));
            next = page.next;
        }
        assert_eq!(seen, names);
    }
}
