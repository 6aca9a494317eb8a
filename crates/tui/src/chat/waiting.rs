//! Own messages until they are committed, failed or withdrawn, and lookups of users who were
//! written to by name.

use super::model::{ChatKey, Content, Message, Model, Pending};
use super::rooms::no_room;
use super::update::{Effect, text};
use super::{intent, keys};
use rustchat_chat::ids::{ConversationId, MessageId};
use rustchat_chat::message::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_client::{ClientError, FoundUser, LocalId, Recipient, WaitingMessage, WaitingState};
use std::collections::BTreeSet;

/// The event with a message's outcome arrives within this time after the message left the outbox.
const OUTCOME_DELAY_MS: u64 = 2_000;

/// Applies the client's list of unsent messages.
pub(super) fn on_waiting(model: &mut Model, all: Vec<WaitingMessage>, effects: &mut Vec<Effect>) {
    let now_ms = model.now_ms;
    let ids: BTreeSet<LocalId> = all.iter().map(|message| message.id).collect();
    for chat in &mut model.chats {
        for (id, pending) in &mut chat.pending {
            if !ids.contains(id) {
                pending.gone_ms.get_or_insert(now_ms);
            }
        }
    }
    for message in all {
        let key = model.chat_for(&message.to);
        if matches!(message.to, Recipient::Named(_)) {
            // The name may have passed to another conversation while the message waited.
            let others = model.chats.iter_mut().filter(|chat| chat.key != key);
            others.for_each(|chat| drop(chat.pending.remove(&message.id)));
        }
        let refusal = match message.state {
            WaitingState::Failed(refusal) => Some(refusal),
            _ => None,
        };
        let Some(chat) = model.chat_mut(key) else { continue };
        let at_ms = if message.written_ms == 0 { now_ms } else { message.written_ms };
        let pending = Pending {
            at_ms,
            text: text(&message.body),
            about: message.body.refers_to,
            is_change: message.body.is_change(),
            sent: matches!(
                message.state,
                WaitingState::Sent { .. } | WaitingState::Accepted { .. }
            ),
            accepted: matches!(message.state, WaitingState::Accepted { .. }),
            refused: refusal.map(|refusal| refusal.to_string()),
            gone_ms: None,
        };
        if !pending.is_change {
            chat.latest_ms = chat.latest_ms.max(at_ms);
        }
        let before = chat.pending.insert(message.id, pending);
        let is_new = before.is_some_and(|before| before.refused.is_none());
        let wanted = chat.wanted.as_ref().map(|wanted| wanted.name.clone());
        match (refusal.filter(|_| is_new), wanted) {
            (Some(Refusal::NoSuchUser), Some(name)) => {
                missing(model, key, &format!("No user {name}"), effects);
            }
            (Some(Refusal::NoSuchConversation), Some(name)) => {
                missing(model, key, &no_room(&name), effects);
            }
            (Some(refusal), _) => {
                model.show_error(format!("A message was not sent: {refusal}; /retry or /discard"));
            }
            (None, _) => {}
        }
    }
}

/// Drops messages that left the outbox and whose outcome did not arrive in time. If committed, they
/// arrive like any other message.
pub(super) fn expire(model: &mut Model) {
    let now_ms = model.now_ms;
    let waits = |pending: &Pending| {
        pending.gone_ms.is_none_or(|since| now_ms.saturating_sub(since) < OUTCOME_DELAY_MS)
    };
    for chat in &mut model.chats {
        if !chat.pending.values().all(waits) {
            chat.pending.retain(|_, pending| waits(pending));
        }
    }
}

/// Moves committed own messages into their conversation.
pub(super) fn on_committed(
    model: &mut Model,
    ids: &[LocalId],
    first: MessageId,
    (conversation, first_seq): (ConversationId, u64),
    at_ms: u64,
) {
    let Some(me) = model.me else { return };
    for ((id, seq), number) in ids.iter().zip(first_seq..).zip(first.number..) {
        let Some(chat) = model.chats.iter_mut().find(|c| c.pending.contains_key(id)) else {
            continue;
        };
        chat.id = chat.id.or(Some(conversation));
        // If its name led elsewhere, the message arrives there like any other.
        let pending = chat.pending.remove(id).filter(|_| chat.id == Some(conversation));
        let Some(pending) = pending else { continue };
        chat.note_written(seq, pending.at_ms);
        // A change is added by the event that follows, which has its content.
        if !pending.is_change {
            chat.latest_ms = chat.latest_ms.max(at_ms);
            let id = MessageId { number, ..first };
            let content = Content::Text(pending.text);
            let about = pending.about;
            chat.put(Some(me), seq, Message { id, at_ms, sender: me, about, content });
        }
        // Notices below the message stay below it.
        let below = chat.notices.iter_mut().filter(|n| n.below.is_some_and(|below| below >= *id));
        below.for_each(|notice| notice.after = notice.after.max(seq));
    }
}

/// Returns texts that could not be stored to the input.
pub(super) fn not_sent(model: &mut Model, key: ChatKey, texts: &[String], why: &ClientError) {
    let text = texts.join("\n");
    restore_text(model, key, &text);
    model.show_error(format!("Not sent, the text is kept here: {why}"));
}

/// Puts a text into the input, before what is already there.
fn restore_text(model: &mut Model, key: ChatKey, text: &str) {
    match model.chat_mut(key) {
        Some(chat) => chat.prepend_to_draft(text),
        None => model.home.set_pasted(&intent::above(text, model.home.text())),
    }
    model.change();
}

pub(super) fn on_withdrawn(
    model: &mut Model,
    taken: &[LocalId],
    late: usize,
    edit: Option<(ChatKey, Body)>,
) {
    let refused = |id: &LocalId| {
        let mut all = model.chats.iter().filter_map(|chat| chat.pending.get(id));
        all.any(|pending| pending.refused.is_some())
    };
    let failed = if taken.iter().all(refused) { "failed " } else { "" };
    for chat in &mut model.chats {
        chat.pending.retain(|id, _| !taken.contains(id));
    }
    let count =
        |n: usize, kind: &str| format!("{n} {kind}message{}", if n == 1 { "" } else { "s" });
    let messages = |n: usize| count(n, "");
    let complains = model.flash.as_ref().is_some_and(|flash| flash.error);
    match (taken.len(), late, edit) {
        (_, _, Some((key, body))) => {
            if intent::restore(model, key, &body) {
                model.change();
            } else {
                restore_text(model, key, &text(&body));
            }
        }
        (_, 0, None) if complains => {}
        (0, late, None) => {
            model.show_error(format!("Too late: {} may have arrived", messages(late)))
        }
        (n, 0, None) => model.show_info(format!("{} removed", count(n, failed))),
        (n, late, None) => {
            let removed = count(n, failed);
            model.show_info(format!("{removed} removed; {} may have arrived", messages(late)));
        }
    }
}

/// Looks up the users and joins the rooms that are known only by name.
pub(super) fn look_up(model: &mut Model) -> Vec<Effect> {
    if !model.ready() {
        // A lookup is lost with the connection, and repeated on the next one.
        model.chats.iter_mut().filter_map(|c| c.wanted.as_mut()).for_each(|w| w.asked = false);
        return Vec::new();
    }
    let unasked = model.chats.iter_mut().filter_map(|chat| {
        let wanted = chat.wanted.as_mut().filter(|wanted| !wanted.asked && !wanted.missing)?;
        wanted.asked = true;
        let chat = chat.key;
        let name = wanted.name.clone();
        let is_room = name.starts_with('#');
        Some(if is_room { Effect::Join { chat, name } } else { Effect::Lookup { chat, name } })
    });
    unasked.collect()
}

/// Handles the answer to a lookup.
pub(super) fn found(
    model: &mut Model,
    key: ChatKey,
    result: Result<FoundUser, ClientError>,
    effects: &mut Vec<Effect>,
) {
    let wanted = model.chat_mut(key).and_then(|chat| chat.wanted.as_ref());
    // No pending lookup: the conversation arrived before the answer.
    let Some(name) = wanted.map(|wanted| wanted.name.clone()) else { return };
    let user = match result {
        Ok(user) => user,
        Err(ClientError::Refused(Refusal::NoSuchUser)) => {
            return missing(model, key, &format!("No user {name}"), effects);
        }
        // No error to show: the lookup is repeated on the next connection.
        Err(ClientError::Closed | ClientError::Timeout) => return,
        Err(error) => return model.show_error(error.to_string()),
    };
    let same = |c: &&super::model::Chat| {
        c.key != key && (c.peer == Some(user.user) || c.id.is_some() && c.id == user.conversation)
    };
    if let Some(other) = model.chats.iter().find(same).map(|chat| chat.key) {
        model.merge(key, other);
        return;
    }
    if let Some(chat) = model.chat_mut(key) {
        chat.peer = Some(user.user);
        chat.id = chat.id.or(user.conversation);
        chat.title = user.name;
        chat.wanted = None;
    }
    model.recall(key);
}

/// Handles an unknown recipient, or a room that cannot be joined. Returns the text to the input,
/// where the name can be corrected.
pub(super) fn missing(model: &mut Model, key: ChatKey, why: &str, effects: &mut Vec<Effect>) {
    let open = model.open;
    let Some(chat) = model.chat_mut(key) else { return };
    let Some(wanted) = &mut chat.wanted else { return model.show_error(why) };
    if std::mem::replace(&mut wanted.missing, true) {
        return;
    }
    let name = wanted.name.clone();
    let texts: Vec<_> = chat.pending.values().map(|pending| pending.text.to_string()).collect();
    if open == Some(key) && chat.editor.is_empty() && texts.len() < 2 {
        chat.editor.set(&match texts.first() {
            None if name.starts_with('#') => format!("/join {name}"),
            text => format!("/msg {name} {}", text.map_or("", String::as_str)),
        });
        let ids: Vec<_> = std::mem::take(&mut chat.pending).into_keys().collect();
        effects.extend((!ids.is_empty()).then_some(Effect::Withdraw { ids, edit: None }));
    }
    model.show_error(why);
    if open != Some(key) {
        keys::forget_blank(model, key);
    }
}
