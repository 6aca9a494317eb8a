//! Lists rooms and their members, creates rooms and changes them. An administrator may do
//! everything in every room.

use super::api::rooms::{
    CreateRequest, MemberEntry, RoomEntry, RoomQuery, RoomRequest, SetRequest,
};
use super::api::{Answer, Page};
use super::caller::Operator;
use super::propose::{commit, current_node, noting_no_change};
use super::reply::AdminError;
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
use rustchat_chat::name::{EVERYBODY, RoomName, UserName};
use rustchat_chat::note::{role_of_word, role_word};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::room_limits::Obstacle;
use rustchat_chat::rooms::RoomState;
use rustchat_chat::state::{ROOMS_FORMAT, State as Chat};
use rustchat_chat::time::rfc3339;
use rustchat_chat::write::{Room, RoomRole};
use std::ops::Bound;

impl RoomRequest {
    /// The command as an administrator types it, without settings.
    fn command_line(&self) -> String {
        match self {
            Self::Create(request) => format!("rooms create {}", request.room),
            Self::Set(request) => match request.archived {
                Some(true) => format!("rooms archive {}", request.room),
                Some(false) => format!("rooms unarchive {}", request.room),
                None => format!("rooms set {}", request.room),
            },
            Self::Role(request) => {
                format!("rooms role {} {} {}", request.room, request.user, request.role)
            }
        }
    }
}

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
    let removed = row.space.removed_upto.0.saturating_sub(row.space.removed_notes);
    RoomEntry {
        archived: row.archived,
        conversation: row.id.to_string(),
        default: row.default,
        last_at: (row.last_at_ms > 0).then(|| rfc3339(row.last_at_ms)),
        members: room.size(),
        messages: row.last_seq.0.saturating_sub(row.notes).saturating_sub(removed),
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
    operator: Operator,
    Json(request): Json<RoomRequest>,
) -> Response {
    operator.audited_as(&request.command_line(), execute(&state, &request).await.map(Answer::done))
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
            r.state.check_attributes_format().map_err(Obstacle::Invalid).map_err(explain)?;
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

async fn set_role(
    server: &ServerHandle,
    name: &RoomName,
    user: &str,
    role: RoomRole,
) -> Result<String, AdminError> {
    let (id, user) = server.state.read(|r| {
        let room = named(&r.state, name)?;
        let user = guest_named(&r.state, user)?;
        check_role(&r.state, room, user, role).map(|()| (room.row.id, user))
    })?;
    let action = RoomAction::SetRole { user, role };
    let change = ChangeId(rand::random());
    let order = ChangeRoom { by: Requester::Operator, change, room: id, action };
    let is_unchanged = server.state.read(|r| r.state.reflects(&order));
    let outcome = |chat: &Chat| chat.reflects(&order).then_some(Ok(()));
    commit(server, &[Command::ChangeRoom(order.clone())], outcome).await?;
    // The first member of a room becomes its owner.
    let (user, now) = server.state.read(|r| {
        let now = r.state.room(id).map_or(RoomRole::None, |room| room.role(user));
        (r.state.name_of(user), now)
    });
    let done = match now {
        RoomRole::Owner | RoomRole::Moderator | RoomRole::Member => {
            format!("{user} is {} of {name}", role_word(now))
        }
        RoomRole::Invited => format!("{user} is invited to {name}"),
        RoomRole::None => format!("{user} is not in {name}"),
        RoomRole::Banned => format!("{user} is banned from {name}"),
    };
    Ok(noting_no_change(done, is_unchanged))
}

/// Checks what apply would refuse.
fn check_role(
    chat: &Chat,
    room: &RoomState,
    user: UserId,
    role: RoomRole,
) -> Result<(), AdminError> {
    let before = room.role(user);
    let joins = role.is_present() && !before.is_present();
    let elsewhere = check_elsewhere(chat, room, user, role);
    elsewhere.map_err(|refusal| AdminError::refused(refusal.to_string()))?;
    if joins && room.row.archived {
        return Err(AdminError::refused(Refusal::Archived.to_string()));
    }
    if joins && room.present().len() >= limits::ROOM_MEMBERS {
        let text = format!("the room has {} members already, the maximum", limits::ROOM_MEMBERS);
        return Err(AdminError::refused(text));
    }
    if room.member(user).is_none() && role != before && chat.member_rows() >= limits::ROOM_ROWS {
        return Err(explain(Obstacle::MemberRows));
    }
    if before == RoomRole::Owner
        && role.is_present()
        && role != before
        && !chat.has_other_local_member(room, user)
    {
        let text = "nobody else is in the room who could own it: add somebody first";
        return Err(AdminError::refused(text));
    }
    Ok(())
}

/// Like [`check_role`], for a room or a user of another cluster.
fn check_elsewhere(
    chat: &Chat,
    room: &RoomState,
    user: UserId,
    role: RoomRole,
) -> Result<(), Refusal> {
    let before = room.role(user);
    if let Some(original) = room.row.original {
        let is_open = chat.links().any(|link| link.number == original.link && link.is_open());
        let is_barred = before == RoomRole::Banned || !chat.is_local(user);
        return match role {
            RoomRole::None | RoomRole::Member if is_barred => Err(Refusal::LocalOnly),
            RoomRole::Member if before < RoomRole::Invited && room.row.private => {
                Err(Refusal::LocalOnly)
            }
            RoomRole::Member if !is_open => Err(Refusal::NotLinked),
            RoomRole::None | RoomRole::Member => Ok(()),
            _ => Err(Refusal::LocalOnly),
        };
    }
    let Some(link) = chat.link_of(user) else { return Ok(()) };
    match role {
        RoomRole::None => Ok(()),
        RoomRole::Member => chat.check_sharing(room, link),
        RoomRole::Banned if !chat.is_everybody(user) => Ok(()),
        _ => Err(Refusal::LocalOnly),
    }
}

fn explain(obstacle: Obstacle) -> AdminError {
    let at_most = |count: usize, what| format!("there are {count} {what} already, the maximum");
    AdminError::refused(match obstacle {
        Obstacle::Invalid(refusal) => refusal.to_string(),
        Obstacle::NameTaken(name) => format!("there is a room {name} already"),
        Obstacle::FormerName(name) => format!(
            "{name} is the former name of a private room, whose members may still write to it: \
             choose another name, or give it to a private room"
        ),
        Obstacle::PrivateDefault => {
            "a private room cannot be a default room: every new user would be in it".to_owned()
        }
        Obstacle::DefaultRooms => at_most(limits::DEFAULT_ROOMS, "default rooms"),
        Obstacle::Rooms => at_most(limits::ROOMS, "rooms"),
        Obstacle::UserRooms => at_most(limits::USER_ROOMS, "rooms of this user"),
        Obstacle::MemberRows => at_most(limits::ROOM_ROWS, "present and former members of rooms"),
    })
}

pub(super) fn room_name(name: &str) -> Result<RoomName, AdminError> {
    RoomName::fold(name).map_err(|why| AdminError::malformed(format!("room {name:?}: {why}")))
}

/// The name for a room of this cluster.
fn new_name(name: &str) -> Result<RoomName, AdminError> {
    let name = room_name(name)?;
    let refused = || AdminError::malformed(Refusal::RoomNameInvalid.to_string());
    if name.is_local() { Ok(name) } else { Err(refused()) }
}

fn topic(topic: &str) -> Result<String, AdminError> {
    let topic = topic.trim();
    let fits = topic.len() <= limits::TOPIC_BYTES && !topic.contains(char::is_control);
    let refused = || AdminError::malformed(Refusal::TopicInvalid.to_string());
    fits.then(|| topic.to_owned()).ok_or_else(refused)
}

pub(super) fn named<'a>(chat: &'a Chat, name: &RoomName) -> Result<&'a RoomState, AdminError> {
    chat.room_named(name).ok_or_else(|| AdminError::missing(format!("there is no room {name}")))
}

pub(super) fn user_named(chat: &Chat, name: &str) -> Result<UserId, AdminError> {
    let folded = UserName::fold(name.trim_start_matches('@'));
    let folded = folded.map_err(|why| AdminError::malformed(format!("user {name:?}: {why}")))?;
    let user = chat.user_named(&folded).map(|user| user.id);
    user.ok_or_else(|| AdminError::missing(format!("there is no user {folded}")))
}

/// Finds a local user, a known one of another cluster, or the ID for all of that cluster's users.
fn guest_named(chat: &Chat, name: &str) -> Result<UserId, AdminError> {
    let Some((user, alias)) = name.trim_start_matches('@').split_once('@') else {
        return user_named(chat, name);
    };
    let link = chat.link_by_alias(&alias.to_ascii_lowercase());
    let link = link.ok_or_else(|| AdminError::missing(format!("there is no link to {alias}")))?;
    if user == EVERYBODY {
        return Ok(UserId { cluster: link.cluster, number: 0 });
    }
    let folded = UserName::fold(user);
    let folded = folded.map_err(|why| AdminError::malformed(format!("user {name:?}: {why}")))?;
    let text = || format!("{folded}@{} is unknown here: invite them in the chat", link.alias);
    let found = chat.user_by_name(&folded, Some(&link.alias));
    found.ok_or_else(|| AdminError::missing(text()))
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
