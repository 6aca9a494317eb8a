//! Opens the lists of rooms and members. Fills, filters and moves in all lists.

use super::events::members;
use super::rooms::join;
use super::{jump, navigation, previews, queue, seen_mentions, switcher};
use crate::chat::effect::Effect;
use crate::chat::effects::requests::{Members, PreviewRoom, Rooms};
use crate::chat::model::list::{Entry, List, ListKind, ListedMessage, is_archived, unjoined_rooms};
use crate::chat::model::overlay::{Layer, Overlay};
use crate::chat::model::{Chat, Model, Room};
use crate::chat::text::names::rank;
use crate::editor::Edit;
use crate::keymap::Action;
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::name::EVERYBODY;
use rustchat_client_core::{ClientError, Recipient};
use rustchat_wire::message::{ConversationInfo, Member};
use std::cmp::Reverse;

/// Opens the list of rooms whose names contain `search`.
pub(super) fn open_rooms(model: &mut Model, search: &str, effects: &mut Vec<Effect>) {
    let search = search.trim_start_matches('#');
    let title = if search.is_empty() { "rooms".to_owned() } else { format!("rooms: {search}") };
    let search = search.to_owned();
    let kind = ListKind::Rooms(search.clone());
    model.overlays.open(Overlay::List(List::new(kind, title)));
    effects.push(Effect::request(Rooms(search.clone()), move |model, result, _| {
        on_rooms(model, &search, result)
    }));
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
    model.overlays.open(Overlay::List(List::new(kind, title)));
    effects.push(Effect::request(Members(room), move |model, result, _| {
        on_members(model, room, result)
    }));
}

/// Requests rooms to offer to a user without conversations.
pub(super) fn request_offers(model: &mut Model) -> Option<Effect> {
    let asks = model.ready() && model.chats.is_empty() && model.navigation.offers.is_none();
    asks.then(|| {
        model.navigation.offers = Some(Vec::new());
        Effect::request(Rooms(String::new()), |model, result, _| {
            if let Ok(rooms) = result {
                let joinable = rooms.iter().filter(|room| !is_archived(room));
                model.navigation.offers = Some(joinable.map(Entry::of_room).collect());
            }
        })
    })
}

fn on_rooms(model: &mut Model, search: &str, result: Result<Vec<ConversationInfo>, ClientError>) {
    let is_named = |info: &&ConversationInfo| !info.room.as_ref().is_some_and(|room| room.is_group);
    let unjoined = result.as_deref().ok().map(unjoined_rooms);
    let entries = result.map(|infos| {
        let mut rooms: Vec<_> = infos.iter().filter(is_named).map(Entry::of_room).collect();
        rooms.sort_by_cached_key(|room| Reverse(rank(search, &room.name, "")));
        rooms
    });
    if let Some(list) = fill(model, &ListKind::Rooms(search.to_owned()), entries) {
        list.unjoined = unjoined;
    }
}

/// Handles the answer to [`Members`].
fn on_members(model: &mut Model, room: ConversationId, result: Result<Vec<Member>, ClientError>) {
    if let Ok(all) = &result {
        members::learn(model, room, all);
    }
    let last = model.chats.by_id_mut(room).and_then(|chat| last_message(chat));
    let entries = result.map(|mut all| {
        all.sort_by(|a, b| (Reverse(a.role), &a.name).cmp(&(Reverse(b.role), &b.name)));
        let last = |user: UserId| if Some(user) == model.me { None } else { last };
        let entry = |it: &Member| Entry::of_member(it, &model.about(Some(it.user)), last(it.user));
        all.iter().map(entry).collect()
    });
    fill(model, &ListKind::Members(room), entries);
}

/// Sequence number of the user's last message, if the members share how far they have read.
fn last_message(chat: &Chat) -> Option<Seq> {
    let is_shared = chat.room.as_ref().is_some_and(Room::shares_markers);
    (is_shared && chat.own.last > Seq::ZERO).then_some(chat.own.last)
}

/// Fills the open list if it waits for this answer, and returns it.
pub(super) fn fill<'a>(
    model: &'a mut Model,
    kind: &ListKind,
    entries: Result<Vec<Entry>, ClientError>,
) -> Option<&'a mut List> {
    let list = model.overlays.list_mut().filter(|list| list.kind == *kind)?;
    // It stays open after a failure, or the rest of a filter would be typed into the input.
    list.failure = entries.as_ref().err().map(ToString::to_string);
    list.entries = Some(entries.unwrap_or_default());
    list.select(list.selected);
    Some(list)
}

/// Adds text to the filter. Returns false if no list is open.
pub(super) fn type_text(model: &mut Model, text: &str) -> bool {
    // In plain mode, a list is open only until it is printed.
    if model.terminal.is_plain {
        return false;
    }
    let Some(list) = model.overlays.list_mut() else { return false };
    list.filter.push(text);
    list.selected = 0;
    switcher::refill(model);
    true
}

/// Moves in the open list, chooses or closes it. Returns true if the key has its usual meaning.
pub(super) fn press(model: &mut Model, action: Action, effects: &mut Vec<Effect>) -> bool {
    if queue::press(model, action, effects) || seen_mentions::press(model, action) {
        return false;
    }
    let page = usize::from(model.terminal.size.1.saturating_sub(2)).max(1);
    let Some(list) = model.overlays.list_mut() else { return true };
    let at = list.selected;
    match action {
        Action::Up | Action::LineUp | Action::Previous => list.select(at.saturating_sub(1)),
        Action::Down | Action::LineDown | Action::Next => list.select(at + 1),
        Action::PageUp => list.select(at.saturating_sub(page)),
        Action::PageDown => list.select(at + page),
        Action::Top | Action::Edit(Edit::LineStart) => list.select(0),
        Action::Bottom | Action::End => list.select(usize::MAX),
        Action::Edit(edit) => {
            list.filter.edit(edit);
            list.selected = 0;
            switcher::refill(model);
        }
        Action::Send => choose(model, Opening::Join, effects),
        Action::Select if matches!(list.kind, ListKind::Rooms(_)) => {
            choose(model, Opening::Read, effects);
        }
        // People press these while they type a name.
        Action::Complete | Action::Attach | Action::CodeLeft | Action::CodeRight => {}
        Action::Redraw | Action::Suspend => return true,
        _ => {
            // The key of a list does not close it: pressed twice, it would send the filter.
            model.overlays.close(Layer::FullScreen);
            return !action.cancels();
        }
    }
    false
}

/// What opening a room from the list of rooms does if the user is not in it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Opening {
    Join,
    Read,
}

/// Opens the selected message, conversation or room. Without a match, the list stays open.
fn choose(model: &mut Model, opening: Opening, effects: &mut Vec<Effect>) {
    let Some(list) = model.overlays.list() else { return };
    let Some(index) = list.chosen() else { return };
    let joins = opening == Opening::Join && matches!(list.kind, ListKind::Rooms(_));
    if let Some(room) = list.chosen_unjoined().filter(|room| room.is_archived || !joins) {
        let room = PreviewRoom::Id(room.id);
        model.overlays.close(Layer::FullScreen);
        return previews::open(model, room, None, effects)
            .unwrap_or_else(|why| model.show_error(why));
    }
    if let ListKind::Messages { targets, .. } = &list.kind
        && let Some(&target) = targets.get(index)
    {
        model.overlays.close(Layer::FullScreen);
        return go(model, target);
    }
    if let ListKind::Switcher { keys } = &list.kind
        && let Some(&Some(key)) = keys.get(index)
    {
        model.overlays.close(Layer::FullScreen);
        return navigation::open(model, key);
    }
    let chosen = list.entries.as_ref().and_then(|entries| entries.get(index));
    // `*@cluster` stands for all users of a cluster, and cannot be a recipient.
    let chosen = chosen.filter(|entry| !entry.name.starts_with(EVERYBODY));
    let Some(name) = chosen.map(|entry| entry.name.clone()) else { return };
    model.overlays.close(Layer::FullScreen);
    if name.starts_with('#') && opening == Opening::Join {
        join(model, &name, effects);
    } else {
        let key = model.chat_for(&Recipient::Named(name));
        navigation::open(model, key);
    }
}

/// Goes to an entry of a list of messages.
fn go(model: &mut Model, ListedMessage { chat, seq }: ListedMessage) {
    let Some(id) = model.chats.by_key_mut(chat).and_then(|chat| chat.id) else { return };
    match seq.map(|seq| jump::to_message(model, id, seq)) {
        None => navigation::open(model, chat),
        Some(Err(why)) => model.show_error(why),
        Some(Ok(())) => {}
    }
}
