//! Sends urgent messages and cancels them.

use super::events::pages;
use super::{Outcome, attributes, intent, jump, navigation, rooms, sending, uploads};
use crate::chat::effect::Effect;
use crate::chat::effects::requests::Push;
use crate::chat::model::Model;
use crate::chat::model::notices::answer_lines;
use rustchat_chat::command::Attribute;
use rustchat_chat::messages::{Body, BodyKind, Run, may_mention};
use rustchat_chat::push::Urgency;

/// Runs `/urgent TEXT`.
pub(super) fn send(model: &mut Model, text: &str, effects: &mut Vec<Effect>) -> Outcome {
    let chat = model.chats.current().ok_or("No conversation is open. /msg NAME starts one")?;
    let key = chat.key;
    if let Some(why) = rooms::why_closed(chat) {
        return Err(why);
    }
    if chat.draft.is_changing() {
        return Err("Only a new message can be urgent. Esc cancels this change".to_owned());
    }
    // The servers would refuse it, but during an outage only much later.
    let is_reply = chat.draft.intent.is_some() || chat.viewport.thread.is_some();
    if chat.room.is_some() && !is_reply && !may_mention(text) {
        return Err("In a room, say whom it calls: add @NAME or @all".to_owned());
    }
    let text = Urgency::Urgent.mark(text);
    if !chat.draft.attached().is_empty() {
        return uploads::send_attached(model, &text, true, effects);
    }
    let texts = sending::parts(model, &text)?;
    let bodies = intent::messages(model, key, texts);
    let bodies = bodies.into_iter().map(|body| body.with_must_page(true)).collect();
    sending::write(model, key, bodies, effects);
    Ok(())
}

/// Checks whether the servers can repeat and push an urgent message. That happens after it is sent,
/// because it may wait in the outbox for long.
pub(super) fn on_sent(model: &Model, run: &Run) -> Option<Effect> {
    let is_urgent = |body: &Body| {
        body.kind == BodyKind::Text && Urgency::of(body.data()) == Some(Urgency::Urgent)
    };
    // Newer servers warn of everybody whom they cannot page.
    (model.ready() && !model.has_paging && run.bodies.iter().any(is_urgent))
        .then(|| request_push(Push::Check))
}

fn request_push(request: Push) -> Effect {
    Effect::request(request, |model, result, _| match result {
        Ok(lines) => answer_lines(model, lines),
        Err(why) => model.show_error(format!("/push: {why}")),
    })
}

pub(super) fn call_off(model: &Model, effects: &mut Vec<Effect>) -> Outcome {
    let mut open = model.cancellable();
    let urgent = open.pop().ok_or("You have no open urgent message here")?;
    let attribute =
        Attribute::EndUrgent { conversation: urgent.conversation, seq: urgent.info.seq };
    let done = match open.len() {
        0 => "Cancelled: it pages nobody again".to_owned(),
        others => format!("Cancelled one urgent message. Still paging here: {others}"),
    };
    attributes::set(model, attribute, done, effects)
}

/// Runs `/push [test]`.
pub(super) fn push(model: &mut Model, test: &str, effects: &mut Vec<Effect>) -> Outcome {
    model.check_ready()?;
    if test.is_empty() {
        effects.push(request_push(Push::Show));
    } else {
        model.show_info("Sending a test to your devices");
        effects.push(request_push(Push::Test));
    }
    Ok(())
}

/// Goes to the message in the banner if that is elsewhere, else to the next unread conversation.
pub(super) fn open_next(model: &mut Model) {
    let first = model.awaiting().first().copied().filter(|it| !model.chats.is_open(it.chat.key));
    let target = first.map(|it| (it.conversation, it.info.seq));
    if target.is_none_or(|(id, seq)| jump::to_message(model, id, seq).is_err()) {
        navigation::next_unread(model);
    }
}

/// Loads a text for the banner. The servers send none that was read on another device.
pub(super) fn request_text(model: &mut Model) -> Option<Effect> {
    if !model.ready() {
        return None;
    }
    let missing = model.awaiting().into_iter().find(|it| {
        it.info.seq <= it.chat.last_seq
            && it.chat.messages.seq_of(it.info.message).is_none()
            && it.chat.paging.may_quote(it.info.message, model.now_ms)
    })?;
    let conversation = missing.conversation;
    let message = missing.info.message;
    let chat = model.chats.by_id_mut(conversation)?;
    Some(pages::request_quote(chat, conversation, message))
}
