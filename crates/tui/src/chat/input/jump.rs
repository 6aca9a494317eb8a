//! Goes to a message by its sequence number, as from a list of search results, and loads what
//! surrounds it.

use super::events::pages::PAGE;
use super::{Outcome, navigation, selection};
use crate::chat::effect::Effect;
use crate::chat::model::navigation::Jump;
use crate::chat::model::{At, Model};
use rustchat_chat::ids::{ConversationId, Seq};

/// Opens the conversation and selects the message with the sequence number `seq`, in its context.
/// Call it while a key or an answer is handled: the next `settle` requests the
/// messages around `seq`, and the view moves once they are there. Any other key cancels that. Esc
/// ends the selection, and then goes back to the newest message.
///
/// # Errors
/// The conversation is not on this screen, or the user may not see the message.
pub(super) fn to_message(model: &mut Model, conversation: ConversationId, seq: Seq) -> Outcome {
    let Some(chat) = model.chats.by_id_mut(conversation) else {
        return Err("This conversation is no longer available".to_owned());
    };
    let key = chat.key;
    if !(chat.first()..=chat.last_seq).contains(&seq) {
        return Err(format!("You cannot see message {seq} of {}", chat.title));
    }
    chat.viewport.close_thread();
    navigation::open(model, key);
    model.navigation.jump = Some(Jump { chat: key, seq });
    Ok(())
}

/// Moves to the message if it is loaded, else requests the messages around it.
pub(super) fn settle(model: &mut Model) -> Option<Effect> {
    let Jump { chat: key, seq } = model.navigation.jump?;
    let is_ready = model.ready();
    let Some(chat) = model.chats.current_mut().filter(|chat| chat.key == key) else {
        // The user has gone elsewhere.
        model.navigation.jump = None;
        return None;
    };
    if chat.messages.contains_key(&seq) {
        let at = At::Committed(seq);
        // A change of the room cannot be selected.
        let at = if chat.text_at(at).is_some() { Some(at) } else { chat.above(at) };
        model.navigation.jump = None;
        if let Some(at) = at {
            selection::select_in_context(model, at);
        }
        return None;
    }
    let first = chat.first();
    let last = chat.last_seq;
    if !is_ready || !chat.paging.may_fetch(model.now_ms) {
        return None;
    }
    let from = seq.saturating_sub(PAGE / 2).max(first);
    let to = last.min(from.saturating_add(PAGE - 1));
    chat.request_page(from, to, false)
}
