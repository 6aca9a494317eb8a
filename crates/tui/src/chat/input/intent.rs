//! Answering, editing and deleting messages, and reacting to them. An answer, an edit or a reaction
//! is written in the input, like any message.

use super::Outcome;
use super::sending::write;
use super::unsent;
use crate::chat::effect::Effect;
use crate::chat::model::conversation::draft::above;
use crate::chat::model::conversation::message::MessageText;
use crate::chat::model::runs::body_text;
use crate::chat::model::selection::end_selection;
use crate::chat::model::urgent::without_marker;
use crate::chat::model::{Answered, At, Chat, ChatKey, IntentKind, Message, Model};
use crate::chat::text::{emoji, long};
use crate::chat::view::hints::{self, intent_summary};
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, BodyKind};
use rustchat_chat::rows::RoomRole;
use rustchat_client_core::LocalId;

/// Shown after an edit, because the screen itself shows only the last version.
const EDITED: &str = "Edited. Earlier versions stay in exports; only /delete removes a text";

/// The open conversation and its message or topic at `at`, if that is committed and not deleted.
fn committed(model: &Model, at: At) -> Result<(&Chat, &Message), String> {
    let chat = model.chats.current().ok_or("No conversation is open")?;
    let At::Committed(seq) = at else {
        return Err("That message has not been sent yet".to_owned());
    };
    let message = chat.messages.get(&seq).filter(|message| !chat.is_deleted(message));
    Ok((chat, message.ok_or("That message was deleted")?))
}

/// Like [`committed`], but refuses a topic.
pub(super) fn committed_text(model: &Model, at: At) -> Result<(&Chat, &Message), String> {
    let found = committed(model, at)?;
    if found.1.is_note() {
        return Err("A topic can only be copied or deleted. /topic sets a new one".to_owned());
    }
    Ok(found)
}

fn begin(model: &mut Model, kind: IntentKind, message: MessageId, text: &str) {
    end_selection(model);
    if let Some(chat) = model.chats.current_mut() {
        chat.draft.intend(kind, message, text);
    }
    if model.terminal.is_plain && kind == IntentKind::Reply {
        let text = intent_summary(model).unwrap_or_default();
        model.show_info(text);
    }
}

/// Makes the next text that is sent a reply to this message.
pub(super) fn reply(model: &mut Model, at: At) -> Outcome {
    let id = committed_text(model, at)?.1.id;
    begin(model, IntentKind::Reply, id, "");
    Ok(())
}

/// Puts a message of the user into the input. What is sent then replaces it.
pub(super) fn edit(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    if let At::Unsent(id) = at {
        end_selection(model);
        return edit_unsent(model, id, effects);
    }
    let (chat, message) = committed_text(model, at)?;
    if Some(message.sender) != model.me {
        return Err("Only the author can edit a message".to_owned());
    }
    let id = message.id;
    let text = chat.present_text(message).map_or("", MessageText::caption);
    let text = without_marker(model.urgency_of(chat, message), text).to_owned();
    begin(model, IntentKind::Edit, id, &text);
    Ok(())
}

/// Withdraws a message of the open conversation, and puts it into the input.
pub(super) fn edit_unsent(model: &Model, id: LocalId, effects: &mut Vec<Effect>) -> Outcome {
    if model.transfers.upload(id).is_some() {
        return Err("A caption can be edited once its file is sent. /discard cancels it".to_owned());
    }
    let key = model.chats.open_key().ok_or("No conversation is open")?;
    effects.push(unsent::take_back(id, move |model, body| {
        if restore(model, key, body) {
            model.mark_unsaved();
        } else {
            restore_text(model, key, &body_text(body));
        }
    }));
    Ok(())
}

/// Puts a text into the input, before what is already there.
pub(super) fn restore_text(model: &mut Model, key: ChatKey, text: &str) {
    match model.chats.by_key_mut(key) {
        Some(chat) => chat.draft.prepend(text),
        None => model.input.home.set_pasted(&above(text, model.input.home.text())),
    }
    model.mark_unsaved();
}

/// Lets the user type a reaction.
pub(super) fn react(model: &mut Model, at: At) -> Outcome {
    let id = committed_text(model, at)?.1.id;
    // Tab completes the name of an emoji.
    begin(model, IntentKind::React, id, ":");
    Ok(())
}

/// Like [`committed`], but refuses what the user may not delete.
fn deletable(model: &Model, at: At) -> Result<(&Chat, MessageId), String> {
    let (chat, message) = committed(model, at)?;
    let is_moderator = chat.role().is_some_and(|role| role >= RoomRole::Moderator);
    if message.is_note() && !is_moderator {
        return Err("Only moderators and owners can delete a topic".to_owned());
    }
    if Some(message.sender) != model.me && !is_moderator {
        let moderators = if chat.room.is_some() { " and moderators" } else { "" };
        return Err(format!("Only the author{moderators} can delete a message"));
    }
    Ok((chat, message.id))
}

/// `again` is the hint on how to confirm.
pub(super) fn deletion_question(model: &Model, at: At, again: &str) -> Result<String, String> {
    let (chat, id) = deletable(model, at)?;
    let question = |text: &str| format!("Deletes \"{text}\" for everybody: {again}");
    Ok(question(&hints::fitted(model, &model.quoted(chat, id), &question(""))))
}

pub(super) fn delete(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    let (chat, id) = deletable(model, at)?;
    let key = chat.key;
    let texts = chat.own_texts(model.me, id);
    model.forget_sent(&texts);
    write(model, key, vec![Body::deletion(id)], effects);
    Ok(())
}

/// Sends a reaction, or deletes it if the user has already sent the same one.
pub(super) fn send_reaction(
    model: &mut Model,
    key: ChatKey,
    message: MessageId,
    text: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let text = text.trim();
    // The input begins with a colon, and many people type another one.
    let text = text.strip_prefix(':').filter(|rest| rest.starts_with(':')).unwrap_or(text);
    let text = emoji::reaction(text)?;
    if text.len() > limits::REACTION_BYTES || text.contains('\n') {
        return Err("A reaction is an emoji or a word".to_owned());
    }
    let chat = model.chats.by_key_mut(key).ok_or("This conversation is gone")?;
    let bodies = match chat.own_reactions(model.me, message, text).as_slice() {
        [] => vec![Body::reaction(text, message)],
        own => own.iter().copied().map(Body::deletion).collect(),
    };
    write(model, key, bodies, effects);
    Ok(())
}

/// Sends an edit or a reaction from the input. Returns false if the input holds neither.
pub(super) fn enter(model: &mut Model, text: &str, effects: &mut Vec<Effect>) -> bool {
    let Some((key, intent)) =
        model.chats.current().and_then(|c| Some((c.key, c.draft.intent.clone()?)))
    else {
        return false;
    };
    let urgency = model
        .chats
        .current()
        .and_then(|chat| model.urgency_of(chat, chat.messages.by_id(intent.message)?));
    let text = match urgency {
        // The input hides the marker, but older clients need it in the edited text.
        Some(urgency) if intent.kind == IntentKind::Edit => urgency.mark(text),
        _ => text.to_owned(),
    };
    let text = &match model.chats.current().and_then(Chat::edited_file) {
        Some(file) if text.trim().is_empty() => file.to_string(),
        Some(file) => format!("{text}\n{file}"),
        None => text,
    };
    let done = match intent.kind {
        IntentKind::Reply | IntentKind::Thread => return false,
        IntentKind::React => send_reaction(model, key, intent.message, text, effects),
        IntentKind::Edit if long::fits(text) => {
            let chat = model.chats.current();
            let before = chat.and_then(|chat| chat.text_of(chat.messages.by_id(intent.message)?));
            if before != Some(text.as_str()) {
                write(model, key, vec![Body::edit(text.as_str(), intent.message)], effects);
                model.show_info(EDITED);
            }
            Ok(())
        }
        IntentKind::Edit => Err(format!(
            "Too long: an edit must fit into one message of {}",
            long::size(limits::BODY_BYTES)
        )),
    };
    match done {
        Ok(()) => {
            if let Some(chat) = model.chats.by_key_mut(key) {
                chat.draft.forget_intent();
            }
        }
        Err(why) => model.show_error(why),
    }
    true
}

/// Converts texts from the input to bodies, which are replies if one is in progress or a thread is
/// open.
pub(super) fn messages(model: &mut Model, key: ChatKey, texts: Vec<String>) -> Vec<Body> {
    answers(texts, model.chats.by_key_mut(key).and_then(take_answered))
}

/// Returns the reply target of the next message, and ends a reply in progress.
pub(super) fn take_answered(chat: &mut Chat) -> Option<Answered> {
    if let Some(intended) = chat.draft.answered() {
        chat.draft.intent = None;
        return Some(intended);
    }
    chat.viewport.thread.as_ref().map(|thread| Answered::Thread(thread.root))
}

/// Converts texts to bodies. All of them go into a thread, but only the first one has a quote.
pub(super) fn answers(texts: Vec<String>, answered: Option<Answered>) -> Vec<Body> {
    let body = |(at, text): (usize, String)| match answered {
        Some(Answered::Quote(message)) if at == 0 => Body::reply(text, message),
        // The servers find the root of a quoted message's thread.
        Some(Answered::Quote(to) | Answered::Thread(to)) => Body::text(text).in_thread(to),
        None => Body::text(text),
    };
    texts.into_iter().enumerate().map(body).collect()
}

/// Restores the intent of a withdrawn message. Returns false if the caller still has to restore its
/// text, as for ordinary messages and replies.
pub(super) fn restore(model: &mut Model, key: ChatKey, body: &Body) -> bool {
    let Some(chat) = model.chats.by_key_mut(key) else { return false };
    chat.draft.cancel_change();
    let Some(message) = body.refers_to else { return false };
    let text = String::from_utf8_lossy(body.caption());
    match body.kind {
        BodyKind::Edit => chat.draft.intend(IntentKind::Edit, message, &text),
        BodyKind::Reaction => chat.draft.intend(IntentKind::React, message, &text),
        BodyKind::Deletion => {}
        _ => {
            let is_unquoted = body.metadata().is_unquoted;
            let kind = if is_unquoted { IntentKind::Thread } else { IntentKind::Reply };
            chat.draft.intend(kind, message, "");
            // The caller restores the text, as for any message.
            return false;
        }
    }
    true
}
