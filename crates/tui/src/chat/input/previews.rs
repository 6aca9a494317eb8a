//! Opens public rooms without joining them, polls the open one, and closes it when the user may no
//! longer read it.

use super::{Outcome, jump, navigation};
use crate::chat::effect::Effect;
use crate::chat::effects::requests::PreviewRoom;
use crate::chat::model::conversation::preview::Preview;
use crate::chat::model::list::{Collection, ListKind};
use crate::chat::model::notices::notice;
use crate::chat::model::overlay::Layer;
use crate::chat::model::{Chat, ChatKey, Model, Room};
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::name::RoomName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::RoomRole;
use rustchat_client_core::ClientError;
use rustchat_wire::message::RoomPreview;

/// Why the user cannot read a room without joining it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Denial {
    Banned,
    Hidden,
    MembersOnly,
    OldServer,
}

impl Denial {
    const fn text(self) -> &'static str {
        match self {
            Self::Banned => "you are banned from it",
            Self::Hidden => "it is private, or does not exist",
            Self::MembersOnly => "only its members can read it",
            Self::OldServer => "the server is too old to show a room that you have not joined",
        }
    }

    /// `None` for an error that may be temporary.
    const fn of(error: &ClientError) -> Option<Self> {
        match error {
            ClientError::Refused(Refusal::Banned) => Some(Self::Banned),
            ClientError::Refused(Refusal::NoSuchConversation) => Some(Self::Hidden),
            ClientError::Refused(Refusal::NotMember) => Some(Self::MembersOnly),
            ClientError::Refused(Refusal::OldServers) => Some(Self::OldServer),
            _ => None,
        }
    }
}

/// Like [`jump::to_message`], but opens a preview if the user is not in the room. Closes the search
/// once the conversation is open.
pub(super) fn go_to_message(
    model: &mut Model,
    conversation: ConversationId,
    seq: Seq,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let has_message = |chat: &Chat| chat.is_live() || chat.is_preview() && seq <= chat.last_seq;
    if !model.chats.by_id(conversation).is_some_and(has_message) {
        return open(model, PreviewRoom::Id(conversation), Some(seq), effects);
    }
    jump::to_message(model, conversation, seq)?;
    model.overlays.close(Layer::Search);
    Ok(())
}

/// Like [`open`], for a name that the user has typed.
pub(super) fn open_named(
    model: &mut Model,
    name: &str,
    seq: Option<Seq>,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let name = RoomName::fold(name).map_err(|error| error.to_string())?;
    open(model, PreviewRoom::Named(name.as_str().to_owned()), seq, effects)
}

/// Opens a room at a message or at its end, as soon as a server has described it. Any key before
/// that cancels it.
pub(super) fn open(
    model: &mut Model,
    room: PreviewRoom,
    seq: Option<Seq>,
    effects: &mut Vec<Effect>,
) -> Outcome {
    if !model.ready() {
        return Err("No server answers now, and that room is not on this device".to_owned());
    }
    let number = model.navigation.begin_preview();
    effects.push(Effect::request(room, move |model, result, _| {
        if model.navigation.end_preview(number)
            && let Err(why) = on_opened(model, result, seq)
        {
            model.show_error(why);
        }
    }));
    Ok(())
}

fn on_opened(
    model: &mut Model,
    result: Result<RoomPreview, ClientError>,
    seq: Option<Seq>,
) -> Outcome {
    let answer = result.map_err(|error| match Denial::of(&error) {
        Some(denial) => format!("You cannot read that room: {}", denial.text()),
        None => format!("Cannot open the room: {error}"),
    })?;
    let id = answer.room.id;
    let known = model.chats.by_id(id);
    // The user may have joined meanwhile.
    let is_live = known.is_some_and(|chat| chat.room.is_some() && chat.is_live());
    let key = known.map(|chat| chat.key).unwrap_or_else(|| model.chats.add_untitled(id));
    if !is_live {
        model.chats.apply_details(key, model.now_ms);
        if let Some(chat) = model.chats.by_key_mut(key) {
            chat.set_preview(model.me, answer, model.now_ms);
        }
    }
    match seq {
        Some(seq) => jump::to_message(model, id, seq)?,
        None => navigation::open(model, key),
    }
    model.overlays.close(Layer::Search);
    Ok(())
}

/// Polls the open preview. Any other one is removed, unless it has a draft.
pub(super) fn settle(model: &mut Model) -> Option<Effect> {
    let is_left = |chat: &&Chat| chat.is_preview() && !model.chats.is_open(chat.key);
    let left: Vec<_> = model.chats.iter().filter(is_left).map(|chat| chat.key).collect();
    for key in left {
        model.chats.by_key_mut(key).into_iter().for_each(Chat::suspend_preview);
        navigation::forget_blank(model, key);
    }
    let is_ready = model.ready();
    let chat = model.chats.current_mut().filter(|_| is_ready)?;
    let key = chat.key;
    let request = PreviewRoom::Id(chat.id?);
    let is_due = chat.preview.as_mut()?.begin_poll(model.now_ms);
    is_due.then(|| Effect::request(request, move |model, result, _| on_polled(model, key, result)))
}

fn on_polled(model: &mut Model, key: ChatKey, result: Result<RoomPreview, ClientError>) {
    // The user may have joined meanwhile.
    let Some(chat) = model.chats.by_key_mut(key).filter(|chat| chat.is_preview()) else { return };
    match result.map_err(|error| Denial::of(&error)) {
        Ok(answer) => chat.set_preview(model.me, answer, model.now_ms),
        Err(Some(denial)) => revoke(model, key, denial),
        Err(None) => chat.preview = Some(Preview::after_poll(model.now_ms, true)),
    }
}

/// Ends a preview, removes its messages from the screen and from the search results, and says why.
pub(super) fn revoke(model: &mut Model, key: ChatKey, denial: Denial) {
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    chat.preview = None;
    chat.forget();
    let room = chat.room.get_or_insert_default();
    room.info.topic.clear();
    if denial == Denial::Banned {
        room.info.role = RoomRole::Banned;
    }
    let text = format!("you can no longer read {}: {}", chat.title, denial.text());
    notice(chat, model.now_ms, &text, false);
    let Some(id) = chat.id else { return };
    model.search.remove_hits_in(id);
    if !model.chats.is_open(key) {
        return;
    }
    model.navigation.jump = None;
    model.overlays.close(Layer::Menu);
    let list = model.overlays.list().map(|list| &list.kind);
    let has_pins = matches!(list, Some(ListKind::Messages { of: Collection::Pins(_), .. }));
    if has_pins || model.overlays.viewer().is_some() {
        model.overlays.close(Layer::FullScreen);
    }
    // The notice is cut off on a narrow screen, and the search may cover it.
    if !model.terminal.is_plain {
        model.show_error(text);
    }
}

/// Turns the rooms that are known only from a saved draft into previews. Call it once a server has
/// listed the user's rooms.
pub(super) fn restore_drafts(model: &mut Model) {
    for chat in model.chats.iter_mut() {
        let is_unlisted = chat.room.is_none() && chat.id.is_some() && chat.title.starts_with('#');
        if is_unlisted && !chat.draft.is_empty() {
            chat.room = Some(Room::default());
            chat.preview = Some(Preview::default());
        }
    }
}
