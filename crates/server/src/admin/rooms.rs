//! Lists rooms and their members, creates rooms and changes them. An administrator may do
//! everything in every room.

use super::api::rooms::{
    CreateRequest, MemberEntry, RoomEntry, RoomQuery, RoomRequest, SetRequest,
};
use super::api::{Answer, Page};
use super::caller::Operator;
use super::propose::{commit, current_node, noting_no_change};
use super::reply::{AdminError, Reply};
use super::room_deletion::delete;
use super::room_members::{join, set_role};
use super::room_names::{explain, named, new_name, room_name, user_named};
use super::state::AdminState;
use crate::handle::ServerHandle;
use axum::Json;
use axum::extract::{Query, State};
use axum::response::{IntoResponse, Response};
use rustchat_chat::command::{
    Attribute, ChangeRoom, Command, Requester, RoomAction, RoomSetting, SetAttribute,
};
use rustchat_chat::ids::{ChangeId, ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::RoomName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::RoomState;
use rustchat_chat::rooms::checks::Obstacle;
use rustchat_chat::rooms::note::{role_of_word, role_word};
use rustchat_chat::rows::{Room, RoomRole};
use rustchat_chat::state::{ROOMS_FORMAT, State as Chat};
use rustchat_chat::text::time::rfc3339;
use std::ops::Bound;

/// Lists all rooms, or the members of one, as far as this server knows.
pub(super) async fn list(
    State(state): State<AdminState>,
    _: Operator,
    Query(query): Query<RoomQuery>,
) -> Result<Response, AdminError> {
    let after = query.after.as_deref();
    let reader = &state.ready()?.server.state;
    Ok(match &query.members {
        Some(room) => Answer::of(reader.read(|r| members(&r.state, room, after))?).into_response(),
        None => Answer::of(reader.read(|r| rooms(&r.state, after))).into_response(),
    })
}

fn rooms(chat: &Chat, after: Option<&str>) -> Page<RoomEntry> {
    let after = after.and_then(|name| RoomName::fold(name).ok());
    let from = after.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
    let name = |room: &&RoomState| Some(room.row.name.as_ref()?.as_str().to_owned());
    Page::of(chat.rooms_from(from), limits::ROOM_PAGE, name, description)
}

fn description(room: &RoomState) -> RoomEntry {
    let row = &room.row;
    RoomEntry {
        archived: row.archived,
        conversation: row.id.to_string(),
        default: row.default,
        last_at: (row.last_at_ms > 0).then(|| rfc3339(row.last_at_ms)),
        members: room.size(),
        messages: room.messages(),
        moderated: row.moderated,
        private: row.private,
        room: row.name.as_ref().map(ToString::to_string),
        shared_history: row.shared_from.is_some(),
        mention_all: row.open_mentions,
        topic: row.topic.clone(),
    }
}

/// Lists who is in a room, and who is invited to it or banned from it.
fn members(chat: &Chat, room: &str, after: Option<&str>) -> Result<Page<MemberEntry>, AdminError> {
    let room = named(chat, &room_name(room)?)?;
    let after = after.and_then(UserId::parse);
    let listed = room.members().iter().filter(|member| member.role != RoomRole::None);
    let later = listed.filter(|member| after.is_none_or(|after| member.user > after));
    let entry = |user, role| MemberEntry { user: chat.name_of(user), role: role_word(role).into() };
    Ok(Page::of(
        later,
        limits::ROOM_PAGE,
        |row| Some(row.user.to_string()),
        |row| entry(row.user, row.role),
    ))
}

/// Executes a command and returns the result.
pub(super) async fn handle(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<RoomRequest>,
) -> Reply {
    execute(&state, &request).await.map(Answer::done)
}

async fn execute(state: &AdminState, request: &RoomRequest) -> Result<String, AdminError> {
    let server = &current_node(state).await?.server;
    if server.state.read(|r| r.state.meta().format) < ROOMS_FORMAT {
        return Err(AdminError::unavailable(Refusal::NotUpgraded.to_string()));
    }
    match request {
        RoomRequest::Create(request) => create(server, request).await,
        RoomRequest::Set(request) => set_all(server, request).await,
        RoomRequest::Role(request) => {
            let room = room_name(&request.room)?;
            let role = role_of_word(&request.role).filter(|role| *role != RoomRole::Invited);
            let role = role.ok_or_else(|| {
                AdminError::malformed("the role must be owner, moderator, member, none or banned")
            })?;
            set_role(server, &room, &request.user, role).await
        }
        RoomRequest::Join(request) => join(server, request).await,
        RoomRequest::Delete(request) => delete(server, request).await,
    }
}

async fn create(server: &ServerHandle, request: &CreateRequest) -> Result<String, AdminError> {
    let name = new_name(&request.room)?;
    let topic = topic(&request.topic)?;
    server.state.read(|r| {
        if let Some(owner) = &request.owner {
            user_named(&r.state, owner)?;
        }
        let row = Room { private: request.private, ..Room::default() };
        r.state.check_settings(&row, &[RoomSetting::Default(request.default)]).map_err(explain)
    })?;
    let change = ChangeId(rand::random());
    let by = Requester::Operator;
    let room = ConversationId::default();
    let action =
        RoomAction::Create { name: name.as_str().to_owned(), topic, private: request.private };
    let order = ChangeRoom { by, change, room, action };
    let outcome = |chat: &Chat| match chat.check_new_room(None, &name, request.private) {
        _ if chat.reflects(&order) => Some(Ok(())),
        Ok(()) => None,
        Err(obstacle) => Some(Err(explain(obstacle))),
    };
    commit(server, &[Command::ChangeRoom(order.clone())], outcome).await?;
    if request.default {
        let id = server.state.read(|r| named(&r.state, &name).map(|room| room.row.id))?;
        set(server, id, RoomSetting::Default(true)).await?;
    }
    let owner = match &request.owner {
        Some(owner) => set_role(server, &name, owner, RoomRole::Owner).await?,
        None if request.private => "nobody can join until it has an owner".to_owned(),
        None => "the first user to join becomes its owner".to_owned(),
    };
    let has_users = server.state.read(|r| r.state.local_users().next().is_some());
    if request.default && has_users {
        let join = format!("rustchat rooms join {} --everybody", name.as_str());
        return Ok(format!("{name} is created; {owner}; `{join}` adds the present users"));
    }
    Ok(format!("{name} is created; {owner}"))
}

async fn set_all(server: &ServerHandle, request: &SetRequest) -> Result<String, AdminError> {
    let name = room_name(&request.room)?;
    let new_name = request.name.as_deref().map(new_name).transpose()?;
    let new_topic = request.topic.as_deref().map(topic).transpose()?;
    // The room is closed first and opened after its new topic and name, so that outsiders see no
    // more of it than they should.
    let settings = [
        request.private.filter(|on| *on).map(RoomSetting::Private),
        new_topic.map(RoomSetting::Topic),
        new_name.as_ref().map(|new| RoomSetting::Name(new.as_str().to_owned())),
        request.private.filter(|on| !on).map(RoomSetting::Private),
        request.moderated.map(RoomSetting::Moderated),
        request.shared_history.map(RoomSetting::SharedHistory),
        request.default.map(RoomSetting::Default),
        request.archived.map(RoomSetting::Archived),
    ];
    let settings: Vec<_> = settings.into_iter().flatten().collect();
    let before = server.state.read(|r| {
        let room = named(&r.state, &name)?;
        if room.row.original.is_some() {
            return Err(AdminError::refused(Refusal::LocalOnly.to_string()));
        }
        r.state.check_settings(&room.row, &settings).map_err(explain)?;
        if request.mention_all.is_some() {
            r.state.check_safeguards_format().map_err(Obstacle::Invalid).map_err(explain)?;
        }
        Ok(Before { row: Room::clone(&room.row), was_open: is_open_to_clusters(room) })
    })?;
    let id = before.row.id;
    for setting in settings {
        set(server, id, setting).await?;
    }
    if let Some(on) = request.mention_all {
        set_open_mentions(server, id, on).await?;
    }
    let version = server.state.read(|r| r.state.room(id).map(|room| room.row.version));
    let is_unchanged = version == Some(before.row.version);
    let done = match (request.archived, new_name) {
        (Some(true), _) => format!("{name} is archived: it can only be read"),
        (Some(false), _) if is_unchanged => format!("{name} is not archived"),
        (Some(false), _) => format!("{name} is no longer archived"),
        (None, _) if is_unchanged => format!("{name} has these settings"),
        (None, Some(new)) => format!("{name} is now {new}"),
        (None, None) => format!("{name} is changed"),
    };
    let done = noting_no_change(done, is_unchanged);
    let effects = server.state.read(|r| r.state.room(id).map(|now| side_effects(&before, now)));
    Ok([vec![done.as_str()], effects.unwrap_or_default()].concat().join("; "))
}

/// Whether everybody in some other cluster is invited.
fn is_open_to_clusters(room: &RoomState) -> bool {
    room.members().iter().any(|member| member.user.number == 0 && member.role == RoomRole::Invited)
}

/// A room before its settings are changed.
struct Before {
    row: Room,
    /// See [`is_open_to_clusters`].
    was_open: bool,
}

/// The settings that changed because a room became private or public.
fn side_effects(Before { row: before, was_open }: &Before, room: &RoomState) -> Vec<&'static str> {
    let now = &room.row;
    let is_closed = now.private && !before.private;
    let is_opened = before.private && !now.private;
    let effects = [
        (is_closed && before.default && !now.default, "it is no longer a default room"),
        (
            is_closed && *was_open && !is_open_to_clusters(room),
            "users of other clusters now need an invitation of their own",
        ),
        (is_opened, "everybody can join it now"),
    ];
    effects.into_iter().filter_map(|(applies, text)| applies.then_some(text)).collect()
}

async fn set(
    server: &ServerHandle,
    id: ConversationId,
    setting: RoomSetting,
) -> Result<(), AdminError> {
    let version = server.state.read(|r| version_of(&r.state, id));
    let action = RoomAction::Set { setting, version };
    let change = ChangeId(rand::random());
    let order = ChangeRoom { by: Requester::Operator, change, room: id, action };
    let command = Command::ChangeRoom(order.clone());
    commit_setting(server, id, version, command, |chat| chat.reflects(&order)).await
}

async fn set_open_mentions(
    server: &ServerHandle,
    id: ConversationId,
    on: bool,
) -> Result<(), AdminError> {
    let version = server.state.read(|r| version_of(&r.state, id));
    let attribute = Attribute::OpenMentions { room: id, on, version };
    let change = ChangeId(rand::random());
    let command =
        Command::SetAttribute(SetAttribute { by: Requester::Operator, change, attribute });
    let is_set = |chat: &Chat| chat.room(id).is_some_and(|room| room.row.open_mentions == on);
    commit_setting(server, id, version, command, is_set).await
}

fn version_of(chat: &Chat, id: ConversationId) -> u64 {
    chat.room(id).map_or(0, |room| room.row.version)
}

/// Commits a command that is based on this version of a room's settings.
async fn commit_setting(
    server: &ServerHandle,
    id: ConversationId,
    version: u64,
    command: Command,
    is_set: impl Fn(&Chat) -> bool,
) -> Result<(), AdminError> {
    let outcome = |chat: &Chat| match version_of(chat, id) {
        _ if is_set(chat) => Some(Ok(())),
        now if now == version => None,
        _ => Some(Err(AdminError::unavailable(Refusal::RoomChanged.to_string()))),
    };
    commit(server, &[command], outcome).await
}

fn topic(topic: &str) -> Result<String, AdminError> {
    let topic = topic.trim();
    let fits = topic.len() <= limits::TOPIC_BYTES && !topic.contains(char::is_control);
    let refused = || AdminError::malformed(Refusal::TopicInvalid.to_string());
    fits.then(|| topic.to_owned()).ok_or_else(refused)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn create(name: &str, private: bool) -> Command {
        let by = Requester::Operator;
        let room = ConversationId::default();
        let mut change = ChangeId::default();
        change.0.iter_mut().zip(name.bytes()).for_each(|(to, from)| *to = from);
        let action = RoomAction::Create { name: name.to_owned(), topic: String::new(), private };
        Command::ChangeRoom(ChangeRoom { by, change, room, action })
    }

    fn chat(rooms: &[Command]) -> Chat {
        let mut chat = Chat::default();
        let cluster = rustchat_chat::ids::ClusterId([1; 16]);
        let name = "west".to_owned();
        chat.apply(1, &[Command::InitCluster { cluster, name }, Command::SetFormat(ROOMS_FORMAT)]);
        chat.apply(2, rooms);
        chat
    }

    #[test]
    fn a_long_list_comes_in_pages_without_gaps() {
        let names: Vec<_> = (0..limits::ROOM_PAGE + 3).map(|n| format!("r{n:05}")).collect();
        let chat = chat(&names.iter().map(|name| create(name, false)).collect::<Vec<_>>());
        let mut found = Vec::new();
        let mut after = None;
        loop {
            let page = rooms(&chat, after.as_deref());
            found.extend(page.entries.0.into_iter().map(|room| room.room.unwrap()[1..].to_owned()));
            match page.next {
                Some(next) => after = Some(next),
                None => break,
            }
        }
        assert_eq!(found, names);
    }
}
