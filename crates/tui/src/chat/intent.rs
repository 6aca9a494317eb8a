//! Answering, editing and deleting messages, and reacting to them. An answer, an edit or a reaction
//! is written in the input, like any message.

use super::model::{Chat, ChatKey, Confirmation, Message, Model};
use super::selection::{self, At};
use super::update::{Effect, write};
use super::{emoji, long};
use crate::cells;
use crate::editor::{escaped, unescaped};
use rustchat_chat::ids::{MessageId, UserId};
use rustchat_chat::limits;
use rustchat_chat::message::{Body, KIND_DELETION, KIND_EDIT, KIND_REACTION};
use rustchat_chat::write::RoomRole;

/// Maximum width of the quoted message in the line above the input, in cells.
const QUOTE: usize = 40;
/// Cells of that line that are not available for text.
const HINT_MARGIN: usize = 6;
/// Shown after an edit, because the screen itself shows only the last version.
const EDITED: &str = "Edited. Earlier versions stay in exports; only /delete removes a text";

/// How the text in the input is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IntentKind {
    Reply,
    Edit,
    React,
}

/// A reply, an edit or a reaction that is being written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Intent {
    pub kind: IntentKind,
    pub message: MessageId,
    /// The draft that an edit or a reaction has replaced in the input.
    draft: String,
}

impl Chat {
    /// Starts a reply, an edit or a reaction. `text` replaces the input, except for a reply.
    fn intend(&mut self, kind: IntentKind, message: MessageId, text: &str) {
        self.forget_intent();
        let mut draft = String::new();
        if kind != IntentKind::Reply {
            draft = self.editor.as_typed();
            self.editor.set_pasted(text);
        }
        self.intent = Some(Intent { kind, message, draft });
    }

    /// Returns the input to writing an ordinary message. Returns false if there was no intent.
    pub(super) fn forget_intent(&mut self) -> bool {
        let Some(intent) = self.intent.take() else { return false };
        if intent.kind != IntentKind::Reply {
            self.editor.set(&intent.draft);
        }
        true
    }

    /// Cancels an edit or a reaction in progress, but not a reply.
    pub(super) fn cancel_change(&mut self) {
        if self.intent.as_ref().is_some_and(|intent| intent.kind != IntentKind::Reply) {
            self.forget_intent();
        }
    }

    /// Prepends a returned text to the draft. An edit or a reaction in progress is unchanged, and
    /// the text appears once it ends.
    pub(super) fn prepend_to_draft(&mut self, text: &str) {
        match &mut self.intent {
            Some(intent) if intent.kind != IntentKind::Reply => {
                intent.draft = escaped(&above(text, unescaped(&intent.draft)));
            }
            _ => self.editor.set_pasted(&above(text, unescaped(&self.editor.as_typed()))),
        }
    }

    /// The draft, ignoring any edit or reaction in progress, and the message that it replies to.
    #[must_use]
    pub(super) fn draft(&self) -> (String, Option<MessageId>) {
        match &self.intent {
            Some(Intent { kind: IntentKind::Reply, message, .. }) => {
                (self.editor.draft(), Some(*message))
            }
            Some(intent) => (intent.draft.clone(), None),
            None => (self.editor.draft(), None),
        }
    }

    /// Restores a saved draft as an answer to this message.
    pub(super) fn restore_reply(&mut self, message: Option<MessageId>) {
        let kind = IntentKind::Reply;
        let draft = String::new();
        self.intent = message.map(|message| Intent { kind, message, draft });
    }

    /// Whether `user` wrote the message at `at`.
    pub(super) fn is_by(&self, user: Option<UserId>, at: At) -> bool {
        match at {
            At::Committed(seq) => {
                self.messages.get(&seq).is_some_and(|message| Some(message.sender) == user)
            }
            At::Unsent(_) => true,
        }
    }
}

/// A text, followed by the lines that were written already.
pub(super) fn above(text: &str, written: &str) -> String {
    if written.is_empty() { text.to_owned() } else { format!("{text}\n{written}") }
}

/// The open conversation and its message or topic at `at`, if that is committed and not deleted.
fn committed(model: &Model, at: At) -> Result<(&Chat, &Message), String> {
    let chat = model.current().ok_or("No conversation is open")?;
    let At::Committed(seq) = at else {
        return Err("That message has not been sent yet".to_owned());
    };
    let message = chat.messages.get(&seq).filter(|message| !chat.is_deleted(message));
    Ok((chat, message.ok_or("That message was deleted")?))
}

/// Like [`committed`], but refuses a topic.
pub(super) fn here(model: &Model, at: At) -> Result<(&Chat, &Message), String> {
    let found = committed(model, at)?;
    if found.1.is_note() {
        return Err("A topic can only be copied or deleted. /topic sets a new one".to_owned());
    }
    Ok(found)
}

fn begin(model: &mut Model, kind: IntentKind, message: MessageId, text: &str) {
    selection::end(model);
    if let Some(chat) = model.current_mut() {
        chat.intend(kind, message, text);
    }
    if model.is_plain && kind == IntentKind::Reply {
        let text = summary(model).unwrap_or_default();
        model.show_info(text);
    }
}

/// Makes the next text that is sent a reply to this message.
pub(super) fn reply(model: &mut Model, at: At) -> Result<(), String> {
    let id = here(model, at)?.1.id;
    begin(model, IntentKind::Reply, id, "");
    Ok(())
}

/// Puts a message of the user into the input. What is sent then replaces it.
pub(super) fn edit(model: &mut Model, at: At) -> Result<(), String> {
    let (chat, message) = here(model, at)?;
    if Some(message.sender) != model.me {
        return Err("Only the author can edit a message".to_owned());
    }
    let id = message.id;
    let text = chat.text_of(message).unwrap_or_default().to_owned();
    begin(model, IntentKind::Edit, id, &text);
    Ok(())
}

/// Lets the user type a reaction.
pub(super) fn react(model: &mut Model, at: At) -> Result<(), String> {
    let id = here(model, at)?.1.id;
    // Tab completes the name of an emoji.
    begin(model, IntentKind::React, id, ":");
    Ok(())
}

/// Deletes a message once the user has confirmed it. `again` is the hint on how to confirm.
pub(super) fn delete(
    model: &mut Model,
    at: At,
    again: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let (chat, message) = committed(model, at)?;
    let is_moderator = chat.role().is_some_and(|role| role >= RoomRole::Moderator);
    if message.is_note() && !is_moderator {
        return Err("Only moderators and owners can delete a topic".to_owned());
    }
    if Some(message.sender) != model.me && !is_moderator {
        let moderators = if chat.room.is_some() { " and moderators" } else { "" };
        return Err(format!("Only the author{moderators} can delete a message"));
    }
    let key = chat.key;
    let id = message.id;
    let confirmation = Some((Confirmation::Delete, id.to_string()));
    if model.confirmation != confirmation {
        let question = |text: &str| format!("Deletes \"{text}\" for everybody: {again}");
        let text = fitted(model, &chat.quoted((model.me, &model.name), id), &question(""));
        model.confirmation = confirmation;
        return Err(question(&text));
    }
    let texts = chat.own_texts(model.me, id);
    model.forget_sent(&texts);
    model.confirmation = None;
    write(model, key, vec![Body::deletion(id)], effects);
    Ok(())
}

/// Clips a quoted message, so that it fits into the line above the input beside the text `rest`.
pub(super) fn fitted(model: &Model, quoted: &str, rest: &str) -> String {
    let left = usize::from(model.size.0).saturating_sub(cells::width(rest) + HINT_MARGIN);
    cells::clip(quoted, if model.is_plain { QUOTE } else { left.clamp(QUOTE / 2, QUOTE) })
}

/// Sends a reaction, or deletes it if the user has already sent the same one.
pub(super) fn send_reaction(
    model: &mut Model,
    key: ChatKey,
    message: MessageId,
    text: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let text = text.trim();
    // The input begins with a colon, and many people type another one.
    let text = text.strip_prefix(':').filter(|rest| rest.starts_with(':')).unwrap_or(text);
    let text = emoji::reaction(text)?;
    if text.len() > limits::REACTION_BYTES || text.contains('\n') {
        return Err("A reaction is an emoji or a word".to_owned());
    }
    let me = model.me;
    let chat = model.chat_mut(key).ok_or("This conversation is gone")?;
    let body = match chat.own_reaction(me, message, text) {
        Some(reaction) => Body::deletion(reaction),
        None => Body::reaction(text, message),
    };
    write(model, key, vec![body], effects);
    Ok(())
}

/// Sends an edit or a reaction from the input. Returns false if the input holds neither.
pub(super) fn enter(model: &mut Model, text: &str, effects: &mut Vec<Effect>) -> bool {
    let Some((key, intent)) = model.current().and_then(|c| Some((c.key, c.intent.clone()?))) else {
        return false;
    };
    let done = match intent.kind {
        IntentKind::Reply => return false,
        IntentKind::React => send_reaction(model, key, intent.message, text, effects),
        IntentKind::Edit if long::fits(text) => {
            let chat = model.current();
            let before =
                chat.and_then(|chat| chat.text_of(chat.known(chat.seq_of(intent.message)?)?));
            if before != Some(text) {
                write(model, key, vec![Body::edit(text, intent.message)], effects);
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
            if let Some(chat) = model.chat_mut(key) {
                chat.forget_intent();
            }
        }
        Err(why) => model.show_error(why),
    }
    true
}

/// Converts texts from the input to bodies. If a reply is in progress, the first body is that
/// reply.
pub(super) fn messages(model: &mut Model, key: ChatKey, texts: Vec<String>) -> Vec<Body> {
    let is_answer = |intent: &mut Intent| intent.kind == IntentKind::Reply;
    let intent = model.chat_mut(key).and_then(|chat| chat.intent.take_if(is_answer));
    answers(texts, intent.map(|intent| intent.message))
}

/// Converts texts to bodies, of which the first one replies to `message`.
pub(super) fn answers(texts: Vec<String>, mut message: Option<MessageId>) -> Vec<Body> {
    let body = |text: String| match message.take() {
        Some(message) => Body::reply(text, message),
        None => Body::text(text),
    };
    texts.into_iter().map(body).collect()
}

/// Restores the intent of a withdrawn message. Returns false if the caller still has to restore its
/// text, as for ordinary messages and replies.
pub(super) fn restore(model: &mut Model, key: ChatKey, body: &Body) -> bool {
    let Some(chat) = model.chat_mut(key) else { return false };
    chat.cancel_change();
    let Some(message) = body.refers_to else { return false };
    let text = String::from_utf8_lossy(&body.data);
    match body.kind {
        KIND_EDIT => chat.intend(IntentKind::Edit, message, &text),
        KIND_REACTION => chat.intend(IntentKind::React, message, &text),
        KIND_DELETION => {}
        _ => {
            chat.intend(IntentKind::Reply, message, "");
            // The caller restores the text, as for any message.
            return false;
        }
    }
    true
}

/// Describes the reply, edit or reaction in progress.
#[must_use]
pub(crate) fn summary(model: &Model) -> Option<String> {
    let chat = model.current()?;
    let intent = chat.intent.as_ref()?;
    let what = match intent.kind {
        IntentKind::Reply => "Answering",
        IntentKind::Edit => "Editing",
        IntentKind::React => "Reacting to",
    };
    let quoted = cells::clip(&chat.quoted((model.me, &model.name), intent.message), QUOTE);
    let back = if model.is_plain { ", an empty line" } else { " · Esc" };
    Some(format!("{what} {quoted}{back} cancels"))
}
