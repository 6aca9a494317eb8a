//! Opens, fills and moves in the lists of rooms and members.

use super::events::members;
use super::rooms::join;
use super::{catch_up, completion, navigation, queue, switcher};
use crate::chat::effect::{Effect, RoomsFor};
use crate::chat::model::list::{Entry, List, ListKind};
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::model::room::Room;
use crate::chat::model::{Chat, Model};
use crate::editor::Edit;
use crate::keymap::{self, Action};
use crossterm::event::{KeyCode, KeyEvent};
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::name::EVERYBODY;
use rustchat_client::{ClientError, Recipient};
use rustchat_wire::message::{ConversationInfo, Member};
use std::cmp::Reverse;

/// Opens the list of rooms whose names contain `search`.
pub(super) fn open_rooms(model: &mut Model, search: &str, effects: &mut Vec<Effect>) {
    let title = if search.is_empty() { "rooms".to_owned() } else { format!("rooms: {search}") };
    let search = search.to_owned();
    let kind = ListKind::Rooms(search.clone());
    model.overlays.open(Overlay::List(List { kind, title, entries: None, selected: 0 }));
    effects.push(Effect::Rooms { search, purpose: RoomsFor::List });
}

/// Opens the list of a room's members.
pub(super) fn open_members(
    model: &mut Model,
    room: ConversationId,
    name: &str,
    effects: &mut Vec<Effect>,
) {
    let kind = ListKind::Members(room);
    let title = format!("members of {name}");
    model.overlays.open(Overlay::List(List { kind, title, entries: None, selected: 0 }));
    effects.push(Effect::Members { room });
}

/// Requests rooms to offer to a user without conversations.
pub(super) fn request_offers(model: &mut Model) -> Option<Effect> {
    let asks = model.ready() && model.chats.is_empty() && model.offers.is_none();
    asks.then(|| {
        model.offers = Some(Vec::new());
        Effect::Rooms { search: String::new(), purpose: RoomsFor::Welcome }
    })
}

/// Handles the answer to [`Effect::Rooms`].
pub(super) fn on_rooms(
    model: &mut Model,
    search: &str,
    purpose: &RoomsFor,
    result: Result<Vec<ConversationInfo>, ClientError>,
) {
    let rooms = result.map(|infos| infos.iter().map(Entry::of_room).collect::<Vec<_>>());
    match (purpose, rooms) {
        (RoomsFor::List, rooms) => drop(fill(model, &ListKind::Rooms(search.to_owned()), rooms)),
        (RoomsFor::Welcome, Ok(rooms)) => model.offers = Some(rooms),
        (RoomsFor::Completion(text), Ok(rooms)) if model.editor().before_cursor() == text => {
            completion::complete_room(model, rooms.into_iter().map(|room| room.name).collect());
        }
        (RoomsFor::Welcome | RoomsFor::Completion(_), _) => {}
    }
}

/// Handles the answer to [`Effect::Members`].
pub(super) fn on_members(
    model: &mut Model,
    room: ConversationId,
    result: Result<Vec<Member>, ClientError>,
) {
    if let Ok(all) = &result {
        members::learn(model, room, all);
    }
    let last = model.by_id(room).and_then(|chat| last_message(chat));
    let me = model.me;
    let entries = result.map(|mut all| {
        all.sort_by(|a, b| (Reverse(a.role), &a.name).cmp(&(Reverse(b.role), &b.name)));
        let last = |user: UserId| if Some(user) == me { None } else { last };
        let entry = |it: &Member| Entry::of_member(it, &model.about(Some(it.user)), last(it.user));
        all.iter().map(entry).collect()
    });
    fill(model, &ListKind::Members(room), entries);
}

/// Sequence number of the user's last message, if the members share how far they have read.
fn last_message(chat: &Chat) -> Option<Seq> {
    let is_shared = chat.room.as_ref().is_some_and(Room::shares_markers);
    (is_shared && chat.last_own > Seq::ZERO).then_some(chat.last_own)
}

/// Fills the open list if it waits for this answer, and returns it.
pub(super) fn fill<'a>(
    model: &'a mut Model,
    kind: &ListKind,
    entries: Result<Vec<Entry>, ClientError>,
) -> Option<&'a mut List> {
    model.overlays.list().filter(|list| list.kind == *kind)?;
    let entries = entries.inspect_err(|error| {
        model.overlays.close(Layer::FullScreen);
        model.show_error(error.to_string());
    });
    let entries = entries.ok()?;
    let Some(Overlay::List(list)) = model.overlays.front_mut() else { return None };
    list.selected = list.selected.min(entries.len().saturating_sub(1));
    list.entries = Some(entries);
    Some(list)
}

/// Moves in the open list, chooses or closes it. Returns true if the key is passed on to the input.
pub(super) fn press(
    model: &mut Model,
    key: KeyEvent,
    action: Option<Action>,
    effects: &mut Vec<Effect>,
) -> bool {
    if switcher::press(model, key, action) || queue::press(model, action, effects) {
        return false;
    }
    let page = usize::from(model.size.1.saturating_sub(2)).max(1);
    let Some(Overlay::List(list)) = model.overlays.front_mut() else { return true };
    let last = list.entries.as_ref().map_or(0, |entries| entries.len().saturating_sub(1));
    let at = list.selected;
    let to = match action {
        Some(Action::Up | Action::LineUp | Action::Previous) => at.saturating_sub(1),
        Some(Action::Down | Action::LineDown | Action::Next) => at + 1,
        Some(Action::PageUp) => at.saturating_sub(page),
        Some(Action::PageDown) => at + page,
        Some(Action::Top | Action::Edit(Edit::LineStart)) => 0,
        Some(Action::Bottom | Action::End) => last,
        _ if key.code == KeyCode::Char(' ') => at + page,
        Some(Action::Redraw | Action::Suspend) => return true,
        Some(Action::Send) => {
            choose(model, effects);
            return false;
        }
        _ => {
            model.overlays.close(Layer::FullScreen);
            return action.is_none() && keymap::typed(key).is_some();
        }
    };
    list.selected = to.min(last);
    false
}

/// Opens the selected message or room, which joins it, or the conversation with the selected
/// member.
fn choose(model: &mut Model, effects: &mut Vec<Effect>) {
    if let Some(List { kind: ListKind::Messages { places, .. }, selected, .. }) =
        model.overlays.list()
        && let Some(&place) = places.get(*selected)
    {
        model.overlays.close(Layer::FullScreen);
        return catch_up::go(model, place);
    }
    let chosen = model.overlays.list().and_then(|list| list.entries.as_ref()?.get(list.selected));
    // `*@cluster` stands for all users of a cluster, and cannot be a recipient.
    let chosen = chosen.filter(|entry| !entry.name.starts_with(EVERYBODY));
    let Some(name) = chosen.map(|entry| entry.name.clone()) else { return };
    model.overlays.close(Layer::FullScreen);
    if name.starts_with('#') {
        join(model, &name, effects);
    } else {
        let key = model.chat_for(&Recipient::Named(name));
        navigation::open(model, key);
    }
}
