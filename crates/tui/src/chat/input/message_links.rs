//! Copies the link to a message, and follows such links within the chat.

use super::{Outcome, previews};
use crate::chat::effect::{DisplayChange, Effect};
use crate::chat::effects::requests::{FollowLink, LinkTarget, WebUrl};
use crate::chat::model::selection::end_selection;
use crate::chat::model::{At, Chat, Model};
use crate::chat::text::clipboard;
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_client_core::ClientError;

pub(super) fn copy(model: &mut Model, at: At, effects: &mut Vec<Effect>) -> Outcome {
    let (Some(chat), At::Committed(seq)) = (model.chats.current(), at) else {
        return Err("That message has no link until it is sent".to_owned());
    };
    let message = chat.messages.get(&seq).ok_or("There is no such message here")?;
    let link = MessageLink { message: message.displayed_id(), conversation: chat.id };
    end_selection(model);
    if model.ready() {
        effects.push(Effect::request(WebUrl, move |model, url, effects| {
            on_made(model, link, url.as_deref(), effects)
        }));
    } else {
        on_made(model, link, None, effects);
    }
    Ok(())
}

fn on_made(model: &mut Model, link: MessageLink, page: Option<&str>, effects: &mut Vec<Effect>) {
    effects.push(Effect::Display(DisplayChange::Copy(clipboard::clean(&link.url(page)))));
    model.show_info(match page {
        Some(_) => "Copied the link to the message",
        None => "Copied the link. No page is known, so it works only within rustchat",
    });
}

/// A loaded message needs no server.
pub(super) fn follow(model: &mut Model, link: MessageLink, effects: &mut Vec<Effect>) -> Outcome {
    end_selection(model);
    if let Some(target) = model.chats.iter().find_map(|chat| loaded(chat, link.message)) {
        return go(model, target, effects);
    }
    if !model.ready() {
        return Err("No server answers now, and that message is not on this device".to_owned());
    }
    let is_other = |chat: &&Chat| chat.is_readable() && chat.id != link.conversation;
    let mut others: Vec<_> = model.chats.iter().filter(is_other).collect();
    // Only a link from another cluster names the wrong conversation.
    others.sort_by_key(|chat| !chat.name().contains('@'));
    let others = others.iter().filter_map(|chat| chat.id).take(limits::MESSAGE_LINK_LOOKUPS);
    let request = FollowLink { link, others: others.collect() };
    effects.push(Effect::request(request, move |model, result, effects| {
        on_followed(model, link.message, result, effects)
    }));
    model.navigation.followed = Some(link.message);
    model.show_info("Looking for the message…");
    Ok(())
}

fn loaded(chat: &Chat, message: MessageId) -> Option<LinkTarget> {
    let seq = chat.messages.seq_of(message)?;
    let is_deleted = chat.is_deleted(chat.messages.get(&seq)?);
    Some(LinkTarget::Message { conversation: chat.id?, seq, is_deleted })
}

fn on_followed(
    model: &mut Model,
    message: MessageId,
    result: Result<LinkTarget, ClientError>,
    effects: &mut Vec<Effect>,
) {
    if model.navigation.followed.take_if(|followed| *followed == message).is_none() {
        return;
    }
    model.flash = None;
    let result = result.map_err(|why| format!("Cannot look for the message: {why}"));
    if let Err(why) = result.and_then(|target| go(model, target, effects)) {
        model.show_error(why);
    }
}

fn go(model: &mut Model, target: LinkTarget, effects: &mut Vec<Effect>) -> Outcome {
    match target {
        LinkTarget::Message { conversation, seq, is_deleted } => {
            previews::go_to_message(model, conversation, seq, effects)?;
            if is_deleted {
                model.show_info("That message was deleted");
            }
            Ok(())
        }
        // A link from another cluster may have the number of a room here by chance.
        LinkTarget::Room(name) => {
            Err(format!("It seems to be in #{name}. /join #{name}, then open the link again"))
        }
        LinkTarget::Banned => Err("It seems to be in a room from which you are banned".to_owned()),
        LinkTarget::Missing => {
            Err("That message was removed, is from before you joined, or is private".to_owned())
        }
    }
}
