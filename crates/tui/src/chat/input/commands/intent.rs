//! The commands `/reply`, `/thread`, `/delete`, `/react` and `/me`.

use crate::chat::effect::Effect;
use crate::chat::input::sending::{self, write};
use crate::chat::input::{Outcome, intent, rooms, threads};
use crate::chat::model::overlay::Layer;
use crate::chat::model::targets::{self, Usual};
use crate::chat::model::{Answered, ChatKey, Model};
use crate::chat::view::hints;
use rustchat_chat::ids::MessageId;
use rustchat_chat::text::markup::ACTION;

/// Runs `/reply [N] [TEXT]`.
pub(super) fn reply(
    model: &mut Model,
    number: &str,
    text: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let at = targets::find(model, number, Usual::OfOthers)?;
    if text.is_empty() {
        return intent::reply(model, at);
    }
    let id = intent::committed_text(model, at)?.1.id;
    send_reply(model, Answered::Quote(id), text, effects)?;
    name_target(model, "Answered", id);
    Ok(())
}

/// Runs `/thread [N] [TEXT]`: opens the thread, or writes in it without opening it.
pub(super) fn thread(
    model: &mut Model,
    number: &str,
    text: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let at = targets::find(model, number, Usual::Last)?;
    if text.is_empty() {
        return threads::open(model, at, effects);
    }
    let (_, root) = threads::root_at(model, at)?;
    send_reply(model, Answered::Thread(root), text, effects)?;
    name_target(model, "Replied in the thread of", root);
    Ok(())
}

fn send_reply(model: &mut Model, to: Answered, text: &str, effects: &mut Vec<Effect>) -> Outcome {
    let key = writable_chat(model)?;
    let bodies = intent::answers(sending::parts(model, text)?, Some(to));
    model.overlays.close(Layer::Confirmation);
    write(model, key, bodies, effects);
    Ok(())
}

/// The open conversation, if the user can write in it. A message to a room that they have left
/// would join it again.
fn writable_chat(model: &Model) -> Result<ChatKey, String> {
    let chat = model.chats.current().ok_or("No conversation is open")?;
    rooms::why_closed(chat).map_or(Ok(chat.key), Err)
}

/// Runs `/me TEXT`. The message is this command itself, as from IRC.
pub(super) fn me(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Outcome {
    let key = writable_chat(model)?;
    let text = format!("{ACTION}{rest}");
    if !intent::enter(model, &text, effects) {
        let texts = sending::parts(model, &text)?;
        let bodies = intent::messages(model, key, texts);
        write(model, key, bodies, effects);
    }
    Ok(())
}

/// Runs `/delete [topic] [N]`.
pub(super) fn delete(
    model: &mut Model,
    topic: &str,
    number: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    intent::delete(model, targets::to_delete(model, topic, number)?, effects)
}

/// Runs `/react [N] [EMOJI]`.
pub(super) fn react(
    model: &mut Model,
    number: &str,
    text: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let at = targets::find(model, number, Usual::OfOthers)?;
    if text.is_empty() {
        let usage = "/react [N] EMOJI: the emoji is missing, such as :thumbsup:";
        return if model.terminal.is_plain {
            Err(usage.to_owned())
        } else {
            intent::react(model, at)
        };
    }
    let (chat, message) = intent::committed_text(model, at)?;
    let key = chat.key;
    let id = message.id;
    intent::send_reaction(model, key, id, text, effects)?;
    name_target(model, "Reacted to", id);
    Ok(())
}

/// Plain mode cannot show the target while the command is typed, so it does afterwards.
fn name_target(model: &mut Model, verb: &str, id: MessageId) {
    if model.terminal.is_plain
        && let Some(chat) = model.chats.current()
    {
        let quoted = hints::fitted(model, &model.quoted(chat, id), verb);
        model.show_info(format!("{verb} {quoted}"));
    }
}
