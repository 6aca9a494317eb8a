//! A webhook's paging settings: from the names in a request, and back.

use crate::reply::AdminError;
use rustchat_admin_api::hooks::{Calls, Fields};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, DeviceId, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::{ALL, UserName};
use rustchat_chat::push::{AlertFields, HookAudience, HookCalls};
use rustchat_chat::rows::Device;
use rustchat_chat::state::State as Chat;
use rustchat_report::paging::UnreachedPerson;

/// Whatever is not set stays as it is.
pub(crate) struct Change<'a> {
    pub mention: Option<&'a [String]>,
    pub urgent: Option<bool>,
    pub fields: &'a Fields,
}

pub(crate) fn current(chat: &Chat, hook: DeviceId) -> Result<(&Device, &HookCalls), AdminError> {
    let found = chat.device(hook).map(|device| &device.row).zip(chat.hook_calls(hook));
    found.ok_or_else(|| AdminError::missing("the hook's bot was just deleted"))
}

pub(crate) fn require_paging(chat: &Chat, what: &str) -> Result<(), AdminError> {
    chat.require(Feature::Paging).map_err(|why| AdminError::refused(format!("{what}: {why}")))
}

/// The settings after a change. Rejects recipients whom the webhook could never page.
pub(crate) fn changed(
    chat: &Chat,
    room: ConversationId,
    mut calls: HookCalls,
    change: &Change<'_>,
) -> Result<HookCalls, AdminError> {
    if let Some(names) = change.mention {
        let urgent = calls.urgent && !names.is_empty();
        calls = HookCalls { urgent, fields: calls.fields, ..recipients(chat, room, names)? };
    }
    calls.urgent = change.urgent.unwrap_or(calls.urgent);
    if calls.urgent && !calls.names_anybody() {
        return Err(AdminError::malformed("an urgent hook needs --mention"));
    }
    if calls.all && calls.urgent {
        check_room_size(chat, room)?;
    }
    if !change.fields.is_empty() {
        require_paging(chat, "naming an alert's fields")?;
        calls.fields = changed_fields(calls.fields, change.fields)?;
    }
    calls.check().map_err(|_| {
        AdminError::malformed(format!(
            "give at most {} resolved values, and keep each value and path to one line of {} bytes",
            limits::RESOLVED_VALUES,
            limits::ALERT_FIELD_BYTES
        ))
    })?;
    Ok(calls)
}

fn recipients(
    chat: &Chat,
    room: ConversationId,
    names: &[String],
) -> Result<HookCalls, AdminError> {
    let mut calls = HookCalls::default();
    if !names.is_empty() {
        chat.require(Feature::Push)
            .map_err(|why| AdminError::refused(format!("--mention: {why}")))?;
    }
    let room_name = chat.room(room).and_then(|room| room.row.name.as_ref());
    for name in names {
        if ALL.contains(&name.as_str()) {
            calls.all = true;
        } else if chat.team(name).is_none() {
            let user = member(chat, room, room_name.map_or("", |name| name.as_str()), name)?;
            if !calls.people.contains(&user) {
                calls.people.push(user);
            }
        } else if !calls.teams.contains(name) {
            calls.teams.push(name.clone());
        }
    }
    let count = calls.people.len() + calls.teams.len();
    if count > limits::ROOM_MENTIONS || calls.all && count > 0 {
        let most = limits::ROOM_MENTIONS;
        let text = format!("mention up to {most} people and teams, or only `all`");
        return Err(AdminError::malformed(text));
    }
    Ok(calls)
}

fn check_room_size(chat: &Chat, room: ConversationId) -> Result<(), AdminError> {
    let most = chat.recipient_limit();
    let members = chat.room(room).into_iter().flat_map(|room| room.present().iter());
    if members.filter(|user| chat.can_be_called(**user, room)).count() > most {
        return Err(AdminError::refused(format!(
            "an urgent message pages at most {most} people, and the room has more: name some of them"
        )));
    }
    Ok(())
}

fn changed_fields(old: AlertFields, change: &Fields) -> Result<AlertFields, AdminError> {
    let trimmed = |text: &String| text.trim().to_owned();
    let state = change.state.as_ref().map_or(old.state, trimmed);
    let resolved = match &change.resolved {
        Some(values) => values.iter().map(trimmed).filter(|value| !value.is_empty()).collect(),
        None if state.is_empty() => Vec::new(),
        None => old.resolved,
    };
    if state.is_empty() && !resolved.is_empty() {
        return Err(AdminError::malformed("--resolved-value needs --state-field"));
    }
    let id = change.id.as_ref().map_or(old.id, trimmed);
    let title = change.title.as_ref().map_or(old.title, trimmed);
    Ok(AlertFields { id, state, title, resolved })
}

/// The user with this name, if a hook or a drill in the room would call them.
pub(crate) fn member(
    chat: &Chat,
    room: ConversationId,
    room_name: &str,
    name: &str,
) -> Result<UserId, AdminError> {
    let user = person(chat, name)?;
    if chat.can_be_called(user, room) {
        return Ok(user);
    }
    let room = room_name.trim_start_matches('#');
    Err(AdminError::refused(format!(
        "{name} is not in #{room}, and would not be called: first run `rustchat rooms join {room} \
         {name}`"
    )))
}

fn person(chat: &Chat, name: &str) -> Result<UserId, AdminError> {
    let refused = |why| Err(AdminError::refused(format!("{name} is {why}: name somebody else")));
    match UserName::fold(name).ok().and_then(|name| chat.user_named(&name)) {
        None => {
            Err(AdminError::missing(format!("there is no user {name}; see `rustchat user list`")))
        }
        Some(user) if user.account.bot => refused("a bot"),
        Some(user) if !user.is_active() => refused("disabled"),
        Some(user) => Ok(user.id),
    }
}

/// `None` if the hook mentions nobody. Names at most `listed` of those whom it cannot reach.
pub(crate) fn described(chat: &Chat, hook: &Device, now_ms: u64, listed: usize) -> Option<Calls> {
    let room = hook.hook()?;
    let calls = chat.hook_calls(hook.id).filter(|calls| calls.names_anybody())?;
    let names = |are_called| {
        let people = calls.people.iter().filter(|it| chat.can_be_called(**it, room) == are_called);
        people.map(|user| chat.name_of(*user)).collect::<Vec<_>>()
    };
    let mention = if calls.all {
        vec![ALL[0].to_owned()]
    } else {
        [calls.teams.clone(), names(true)].concat()
    };
    let mut unreached = unreached(&chat.hook_audience(hook.user, room, calls, now_ms), calls);
    let more_unreached = unreached.len().saturating_sub(listed);
    unreached.truncate(listed);
    Some(Calls { mention, absent: names(false), urgent: calls.urgent, unreached, more_unreached })
}

/// Those whom an alert would not reach. A mere mention promises no push.
pub(crate) fn unreached(audience: &HookAudience, calls: &HookCalls) -> Vec<UnreachedPerson> {
    let people = audience.unreached.iter().filter(|it| calls.urgent || !it.cause.is_about_push());
    people.map(UnreachedPerson::from).collect()
}

pub(crate) fn described_fields(fields: &AlertFields) -> Fields {
    let path = |path: &String| Some(path.clone()).filter(|path| !path.is_empty());
    Fields {
        id: path(&fields.id),
        state: path(&fields.state),
        title: path(&fields.title),
        resolved: Some(fields.resolved.clone()).filter(|values| !values.is_empty()),
    }
}
