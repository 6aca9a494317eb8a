//! Acknowledges and takes urgent messages, by a command or by a typed `ack` or `take`.

use super::{Outcome, sending};
use crate::cells;
use crate::chat::effect::Effect;
use crate::chat::effects::requests::Acknowledge;
use crate::chat::model::notices::notice;
use crate::chat::model::urgent::UrgentMessage;
use crate::chat::model::{Chat, Model};
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::MessageId;
use rustchat_chat::messages::{Body, Response};
use rustchat_client_core::ClientError;

/// Cells of a message that an error quotes.
const QUOTED: usize = 60;

/// Runs `/ack [CODE]`.
pub(super) fn acknowledge(model: &mut Model, code: &str, effects: &mut Vec<Effect>) -> Outcome {
    if !code.is_empty() {
        let code = code.parse().map_err(|_| "That code is too long: see the push notification")?;
        return send(model, Attribute::ConfirmDrill { code }, "the drill".to_owned(), effects);
    }
    let Some(urgent) = model.to_acknowledge() else { return Err(no_target(model)) };
    let attribute =
        Attribute::Acknowledge { conversation: urgent.conversation, seq: urgent.info.seq };
    send(model, attribute, urgent.origin(), effects)
}

pub(super) fn take(model: &mut Model, effects: &mut Vec<Effect>) -> Outcome {
    let Some(urgent) = model.to_take() else { return Err(no_target(model)) };
    if urgent.info.is_drill {
        return Err("A drill tests everybody, so it cannot be taken. Use /ack CODE".to_owned());
    }
    if !urgent.info.taken_by.is_empty() {
        return Err(format!("{} has already taken that message", urgent.info.taken_by));
    }
    let attribute = Attribute::Take { conversation: urgent.conversation, seq: urgent.info.seq };
    send(model, attribute, urgent.origin(), effects)
}

fn send(
    model: &mut Model,
    attribute: Attribute,
    origin: String,
    effects: &mut Vec<Effect>,
) -> Outcome {
    model.check_ready().map_err(|why| format!("Not sent. {why}"))?;
    model.show_info(format!("Sending your answer to {origin}"));
    let command = if matches!(attribute, Attribute::Take { .. }) { "/take" } else { "/ack" };
    effects.push(Effect::request(Acknowledge(attribute), move |model, result, _| {
        let why = match result {
            Ok(()) => return model.show_info(format!("You have answered {origin}")),
            Err(ClientError::Timeout) => {
                format!("no server has confirmed it. Type {command} again")
            }
            Err(why) => why.to_string(),
        };
        on_not_acknowledged(model, format!("Your answer to {origin} was not sent: {why}"));
    }));
    Ok(())
}

fn no_target(model: &mut Model) -> String {
    match model.awaiting().first().map(UrgentMessage::summary) {
        Some(unseen) => point_out(model, &unseen),
        None => "No urgent message waits for you".to_owned(),
    }
}

fn point_out(model: &mut Model, summary: &str) -> String {
    model.banner.on_pointed_out(model.now_ms);
    let summary = cells::clip(summary, QUOTED);
    format!("Not sent: \"{summary}\" has just appeared. Read it, then press Enter")
}

/// Sends a typed `ack` or `take` as a reply to the message that the user saw, so that it means the
/// same however long it waits in the outbox. Returns false if the text is to be sent as it is.
pub(super) fn enter(model: &mut Model, text: &str, effects: &mut Vec<Effect>) -> bool {
    let is_free = |chat: &&Chat| chat.draft.intent.is_none() && chat.viewport.thread.is_none();
    let Some(chat) = model.chats.current().filter(is_free) else { return false };
    let Some(response) = Response::of(text.as_bytes()) else { return false };
    let key = chat.key;
    let mut meant = match meant_by(model, chat, &response) {
        Ok(meant) => meant,
        Err(unseen) => {
            let error = point_out(model, &unseen.summary());
            model.show_error(error);
            return true;
        }
    };
    let Some(last) = meant.pop() else { return false };
    // A text replies to one message. Reactions acknowledge the others of an `ack all`.
    let reactions = meant.into_iter().map(|id| Body::reaction("ack", id));
    model.flash = None;
    drop(model.editor_mut().take());
    sending::write(model, key, reactions.chain([Body::reply(text, last)]).collect(), effects);
    true
}

/// The messages that a response is for. Fails with the one that it would hit unseen.
fn meant_by<'a>(
    model: &'a Model,
    chat: &Chat,
    response: &Response,
) -> Result<Vec<MessageId>, UrgentMessage<'a>> {
    let (to, most) = match response {
        Response::Acknowledge { to } | Response::Take { to } => (to.to_lowercase(), 1),
        Response::AcknowledgeAll { to } => (to.to_lowercase(), usize::MAX),
        Response::DrillCode(_) => return Ok(Vec::new()),
    };
    let sender = model.user_named(&to);
    let fits = |it: &UrgentMessage<'_>| {
        it.chat.key == chat.key && (sender.is_none() || it.info.sender == to)
    };
    let seen: Vec<_> =
        model.seen_pages().filter(fits).take(most).map(|it| it.info.message).collect();
    if !seen.is_empty() {
        return Ok(seen);
    }
    if let Some(unseen) = model.awaiting().into_iter().find(fits) {
        return Err(unseen);
    }
    let earlier = match response {
        Response::Take { .. } => model.to_take(),
        _ => model.banner.just_left(model.now_ms).and_then(|id| model.urgent_by_id(id)),
    };
    // Offline, unknown messages may page the user. The response is for one that is on the screen.
    let last_shown = || {
        let shown = || {
            chat.in_view(..).rev().map(|(_, it)| it).filter(|it| {
                chat.is_news(model.me, it) && sender.is_none_or(|sender| sender == it.sender)
            })
        };
        let has_records = model.chats.details().is_some();
        let urgent = shown().find(|it| !has_records && model.urgency_of(chat, it).is_some());
        urgent.or_else(|| shown().next()).map(|it| it.id)
    };
    let earlier = earlier.filter(fits).map(|it| it.info.message);
    Ok(Vec::from_iter(earlier.or_else(|| model.check_ready().is_err().then(last_shown)?)))
}

/// The user may have turned away, so the screen also gets a notice, which outlasts the error.
fn on_not_acknowledged(model: &mut Model, text: String) {
    if !model.terminal.is_plain
        && let Some(chat) = model.chats.current_mut()
    {
        notice(chat, model.now_ms, &text, false);
    }
    model.show_error(text);
}
