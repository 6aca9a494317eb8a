//! Own messages until they are committed, failed or withdrawn.

use crate::chat::effect::Effect;
use crate::chat::input::intent;
use crate::chat::input::lookups::{self, no_room};
use crate::chat::model::conversation::message::MessageText;
use crate::chat::model::runs::body_text;
use crate::chat::model::{Change, Chat, ChatKey, Content, Message, Model, Pending};
use crate::chat::view::hints::overdue_question;
use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::messages::{Body, BodyKind, Metadata};
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::{ClientError, LocalId, Recipient, WaitingMessage, WaitingState};
use std::collections::BTreeSet;

/// Explains why an overdue message is not sent.
fn overdue_text(is_undated: bool) -> String {
    let age = if is_undated { "age unknown" } else { "over a day old" };
    format!("{age}; /retry sends it, /edit, /discard")
}

/// Applies the client's list of unsent messages. `overdue` is sorted.
pub(super) fn on_waiting(
    model: &mut Model,
    all: Vec<WaitingMessage>,
    overdue: &[LocalId],
    effects: &mut Vec<Effect>,
) {
    let ids: BTreeSet<LocalId> = all.iter().map(|message| message.id).collect();
    for chat in model.chats.iter_mut() {
        chat.own.keep_waiting(&ids);
    }
    let mut has_new_overdue = false;
    for message in all {
        let is_overdue = overdue.binary_search(&message.id).is_ok();
        let key = model.chat_for(&message.to);
        if matches!(message.to, Recipient::Named(_)) {
            // The name may have passed to another conversation while the message waited.
            let others = model.chats.iter_mut().filter(|chat| chat.key != key);
            others.for_each(|chat| drop(chat.own.pending.remove(&message.id)));
        }
        let refusal = match message.state {
            WaitingState::Failed(refusal) => Some(refusal),
            _ => None,
        };
        let failure = model.transfers.upload(message.id).and_then(|file| file.failure.as_ref());
        let why = refusal.map(|it| failure.map_or_else(|| it.to_string(), ToString::to_string));
        let Some(chat) = model.chats.by_key_mut(key) else { continue };
        let is_undated = message.written_ms == 0;
        let at_ms = if is_undated { model.now_ms } else { message.written_ms };
        let pending = Pending {
            at_ms,
            text: MessageText::new(waiting_text(chat, &message.body)),
            about: message.body.refers_to,
            is_unquoted: message.body.metadata().is_unquoted,
            is_change: message.body.is_change(),
            sent: matches!(
                message.state,
                WaitingState::Sent { .. } | WaitingState::Accepted { .. }
            ),
            accepted: matches!(message.state, WaitingState::Accepted { .. }),
            refused: why.clone().or_else(|| is_overdue.then(|| overdue_text(is_undated))),
            is_overdue,
            is_undated,
        };
        if !pending.is_change {
            chat.listing.latest_ms = chat.listing.latest_ms.max(at_ms);
        }
        let before = chat.own.pending.insert(message.id, pending);
        has_new_overdue |= is_overdue && !before.as_ref().is_some_and(|before| before.is_overdue);
        let was_waiting = before.is_some_and(|before| before.refused.is_none());
        if was_waiting && let Some((refusal, why)) = refusal.zip(why) {
            on_refused(model, key, refusal, &why, effects);
        }
    }
    // Plain mode prints the question itself, where no later status message can replace it.
    if has_new_overdue
        && !model.terminal.is_plain
        && let Some(question) = overdue_question(model)
    {
        model.show_error(question);
    }
}

/// A name that nobody has is probably mistyped, so its text returns to the input.
fn on_refused(model: &mut Model, key: ChatKey, refusal: Refusal, why: &str, out: &mut Vec<Effect>) {
    let unresolved = model.chats.by_key(key).and_then(|chat| chat.unresolved.as_ref());
    let error = match (refusal, unresolved) {
        (Refusal::NoSuchUser, Some(user)) => format!("No user {}", user.name),
        (Refusal::NoSuchConversation, Some(room)) => no_room(&room.name),
        (Refusal::TooManyUrgent | Refusal::UrgentRecipients | Refusal::UrgentLinked, _) => {
            return model.show_error(format!("Not sent: {why}; /edit, /retry or /discard"));
        }
        _ => return model.show_error(format!("A message was not sent: {why}; /retry or /discard")),
    };
    lookups::missing(model, key, &error, out);
}

/// The text of an unsent message, or what it changes. A reaction is removed by a deletion.
fn waiting_text(chat: &Chat, body: &Body) -> Box<str> {
    let deleted = if body.kind == BodyKind::Deletion { body.refers_to } else { None };
    let deleted = deleted.and_then(|id| chat.messages.range(..).rev().find(|(_, it)| it.id == id));
    match deleted.map(|(_, message)| &message.content) {
        Some(Content::Change(Change::Reaction(text))) => format!("removed {text}").into(),
        _ => body_text(body),
    }
}

/// Moves committed own messages into their conversation.
pub(crate) fn on_committed(
    model: &mut Model,
    ids: &[LocalId],
    first: MessageId,
    conversation: ConversationId,
    first_seq: Seq,
    at_ms: u64,
) {
    let Some(me) = model.me else { return };
    for ((id, seq), number) in ids.iter().zip(first_seq.through(Seq::MAX)).zip(first.number..) {
        let taken = model.chats.iter_mut().find_map(|chat| Some((chat.own.take(*id)?, chat)));
        let Some((pending, chat)) = taken else {
            continue;
        };
        chat.id = chat.id.or(Some(conversation));
        // If its name led elsewhere, the message arrives there like any other.
        if chat.id != Some(conversation) {
            continue;
        }
        chat.own.note_written(seq, pending.at_ms);
        // A change is added by the event that follows, which has its content.
        if !pending.is_change {
            chat.listing.latest_ms = chat.listing.latest_ms.max(at_ms);
            let id = MessageId { number, ..first };
            let content = Content::Text(pending.text);
            let about = pending.about;
            let unquoted = || Box::new(Metadata { is_unquoted: true, ..Metadata::default() });
            let metadata = pending.is_unquoted.then(unquoted);
            chat.put(Some(me), seq, Message { id, at_ms, sender: me, about, content, metadata });
        }
        chat.notices.on_committed(*id, seq);
    }
}

/// Returns what could not be stored to the input. A reply, an edit or a reaction stays one, unless
/// the user has begun another.
pub(crate) fn not_sent(model: &mut Model, key: ChatKey, bodies: &[Body], why: &ClientError) {
    let Some(first) = bodies.first().filter(|body| body.kind != BodyKind::Deletion) else {
        return model.show_error(format!("Not deleted: {why}"));
    };
    let is_free = model.chats.by_key_mut(key).is_some_and(|chat| chat.draft.intent.is_none());
    if !(is_free && intent::restore(model, key, first)) {
        let texts: Vec<_> = bodies.iter().map(body_text).collect();
        intent::restore_text(model, key, &texts.join("\n"));
    }
    model.show_error(format!("Not sent, the text is kept here: {why}"));
}

/// On a full disk this follows the error that a message was not sent, which must stay.
pub(crate) fn drafts_not_saved(model: &mut Model, why: &str) {
    let earlier = model.flash.take().filter(|flash| flash.error);
    let earlier = earlier.map(|flash| flash.text + ". ").unwrap_or_default();
    model.show_error(format!("{earlier}Drafts cannot be saved: {why}"));
}
