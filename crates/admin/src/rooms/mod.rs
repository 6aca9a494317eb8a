//! Lists rooms and their members, creates rooms and changes them. An administrator may do
//! everything in every room.

mod deletion;
mod members;
pub(crate) mod names;

use crate::caller::Operator;
use crate::open_pages::OpenPages;
use crate::propose::{commit, current_node, noting_no_change};
use crate::reply::{AdminError, Reply};
use axum::Json;
use axum::extract::{Query, State};
use axum::response::{IntoResponse, Response};
use deletion::delete;
use members::{join, set_role};
use names::{explain, named, new_name, room_name, user_named};
use rustchat_admin_api::rooms::{
    CreateRequest, MemberEntry, RoomEntry, RoomQuery, RoomRequest, SetRequest, switches,
};
use rustchat_admin_api::{Answer, Page};
use rustchat_chat::command::{ChangeRoom, Command, Requester, RoomAction, RoomSetting};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ChangeId, ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::RoomName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::checks::Obstacle;
use rustchat_chat::rooms::note::{role_of_word, role_word};
use rustchat_chat::rooms::{RoomState, Switch};
use rustchat_chat::rows::{Room, RoomRole};
use rustchat_chat::state::State as Chat;
use rustchat_chat::text::time::rfc3339;
use rustchat_server::ServerHandle;
use rustchat_server::administration::AdminState;
use std::ops::Bound;

/// Lists all rooms, or the members of one, as far as this server knows.
pub(crate) async fn list(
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
        conversation: row.id.to_string(),
        last_at: (row.last_at_ms > 0).then(|| rfc3339(row.last_at_ms)),
        members: room.size(),
        messages: room.messages(),
        room: row.name.as_ref().map(ToString::to_string),
        switches: switches().map(|switch| (switch, row.all_switches().contains(switch))).collect(),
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
pub(crate) async fn handle(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<RoomRequest>,
) -> Reply {
    let server = &current_node(&state).await?.server;
    server.state.require(Feature::Rooms).map_err(|why| AdminError::unavailable(why.to_string()))?;
    let pages = OpenPages::of(server);
    let text = match &request {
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
        RoomRequest::Delete(request) => {
            return Ok(pages.warn_in(server, delete(server, request).await?));
        }
    };
    Ok(pages.warn_in(server, Answer::done(text?)))
}

async fn create(server: &ServerHandle, request: &CreateRequest) -> Result<String, AdminError> {
    let name = new_name(&request.room)?;
    let topic = topic(&request.topic)?;
    server.state.read(|r| {
        if let Some(owner) = &request.owner {
            user_named(&r.state, owner)?;
        }
        let mut row = Room::default();
        row.switches.set(Switch::Private, request.private);
        r.state
            .check_settings(&row, &[RoomSetting::Switch(Switch::Default, request.default)])
            .map_err(explain)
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
        set(server, id, RoomSetting::Switch(Switch::Default, true)).await?;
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
    let mut settings = Vec::from_iter(new_topic.map(RoomSetting::Topic));
    settings.extend(new_name.as_ref().map(|new| RoomSetting::Name(new.as_str().to_owned())));
    settings.extend(request.switches.iter().map(|(switch, on)| RoomSetting::Switch(switch, on)));
    settings.sort_by_key(|setting| *setting != RoomSetting::Switch(Switch::Private, true));
    let before = server.state.read(|r| {
        let room = named(&r.state, &name)?;
        if room.row.original.is_some() {
            return Err(AdminError::refused(Refusal::LocalOnly.to_string()));
        }
        r.state.check_settings(&room.row, &settings).map_err(explain)?;
        for (switch, _) in request.switches.iter() {
            r.state.require(switch.feature()).map_err(Obstacle::Invalid).map_err(explain)?;
        }
        Ok(Before { row: Room::clone(&room.row), was_open: is_open_to_clusters(room) })
    })?;
    let id = before.row.id;
    for setting in settings {
        set(server, id, setting).await?;
    }
    let version = server.state.read(|r| r.state.room(id).map(|room| room.row.version));
    let is_unchanged = version == Some(before.row.version);
    let done = match (request.switches.get(Switch::Archived), new_name) {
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
    let is_closed = now.is(Switch::Private) && !before.is(Switch::Private);
    let is_opened = before.is(Switch::Private) && !now.is(Switch::Private);
    let effects = [
        (
            is_closed && before.is(Switch::Default) && !now.is(Switch::Default),
            "it is no longer a default room",
        ),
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
    let outcome = |chat: &Chat| match version_of(chat, id) {
        _ if chat.reflects(&order) => Some(Ok(())),
        now if now == version => None,
        _ => Some(Err(AdminError::unavailable(Refusal::RoomChanged.to_string()))),
    };
    commit(server, &[Command::ChangeRoom(order.clone())], outcome).await
}

fn version_of(chat: &Chat, id: ConversationId) -> u64 {
    chat.room(id).map_or(0, |room| room.row.version)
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
        chat.apply(
            1,
            &[Command::InitCluster { cluster, name }, Command::SetFormat(Feature::Rooms.since())],
        );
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
