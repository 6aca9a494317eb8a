//! Opens, loads and follows threads, and requests the numbers of their replies.

use super::Outcome;
use crate::chat::effect::Effect;
use crate::chat::effects::requests::{CountReplies, SetAttribute, Thread};
use crate::chat::model::runs::messages_of;
use crate::chat::model::targets::{self, Usual};
use crate::chat::model::{At, Chat, ChatKey, Model, PageRequest, ThreadState};
use crate::chat::view::frame::Frame;
use crate::chat::view::layout::Layout;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::{MessageId, Seq, SeqRange};
use rustchat_client_core::ClientError;
use rustchat_wire::message;

fn message_at(model: &Model, at: At) -> Result<(&Chat, MessageId), String> {
    let chat = model.chats.current().ok_or("No conversation is open")?;
    let At::Committed(seq) = at else {
        return Err("That message has not been sent yet".to_owned());
    };
    let message = chat.messages.get(&seq).filter(|message| !message.is_note());
    Ok((chat, message.ok_or("Only messages have threads")?.id))
}

/// The open conversation, and the root of the open thread or else of this message's thread.
pub(super) fn root_at(model: &Model, at: At) -> Result<(&Chat, MessageId), String> {
    let (chat, id) = message_at(model, at)?;
    let open = chat.viewport.thread.as_ref().map(|thread| thread.root);
    Ok((chat, open.unwrap_or_else(|| chat.messages.root_of(id))))
}

/// Opens the thread of a message with what is loaded. [`settle`] requests the rest.
pub(super) fn open(model: &mut Model, at: At, _: &mut Vec<Effect>) -> Outcome {
    let (_, message) = message_at(model, at)?;
    if let Some(chat) = model.chats.current_mut() {
        chat.viewport.open_thread(&chat.messages, message);
    }
    Ok(())
}

/// Runs `/follow [N]` and `/unfollow [N]`.
pub(super) fn follow(
    model: &mut Model,
    number: &str,
    on: bool,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let (chat, root) = root_at(model, targets::find(model, number, Usual::Last)?)?;
    let (Some(conversation), Some(_)) = (chat.id, &chat.room) else {
        return Err("Only threads in rooms can be followed".to_owned());
    };
    model.check_ready()?;
    let key = chat.key;
    let verb = if on { "Following" } else { "No longer following" };
    let done = format!("{verb} the thread of {}", model.quoted(chat, root));
    let request = SetAttribute(Attribute::FollowThread { conversation, root, on });
    effects.push(Effect::request(request, move |model, result, _| {
        let thread = model.chats.by_key_mut(key).and_then(|chat| chat.viewport.thread.as_mut());
        if let Some(thread) = thread.filter(|thread| result.is_ok() && thread.root == root) {
            thread.is_following = Some(on);
        }
        model.show_outcome(result.map(|()| done).map_err(|why| format!("Not changed: {why}")));
    }));
    Ok(())
}

/// Replies may have been missed, and the new server may know more.
pub(super) fn on_connected(model: &mut Model) {
    for chat in model.chats.iter_mut() {
        chat.thread_sizes.invalidate();
        if let Some(thread) = &mut chat.viewport.thread
            && thread.state == ThreadState::Incomplete
        {
            thread.state = ThreadState::Unasked;
        }
    }
}

/// Requests the open thread, or else the sizes of the threads in view.
pub(super) fn settle(model: &mut Model) -> Option<Effect> {
    let chat = model.chats.current().filter(|chat| model.ready() && chat.is_readable())?;
    if chat.viewport.thread.is_some() { request_thread(model) } else { request_counts(model) }
}

fn request_thread(model: &mut Model) -> Option<Effect> {
    let chat = model.chats.current_mut()?;
    // With old servers, the request reads the rest of the conversation.
    let is_needed = model.has_threads || !chat.is_fully_loaded();
    let thread = chat.viewport.thread.as_mut().filter(|it| it.state == ThreadState::Unasked)?;
    let conversation = match chat.id {
        Some(id) if is_needed => id,
        _ => {
            thread.state = ThreadState::Complete;
            return None;
        }
    };
    thread.state = ThreadState::Loading;
    let key = chat.key;
    let message = thread.opened_at;
    let as_of = chat.last_seq;
    Some(Effect::request(Thread { conversation, message }, move |model, result, _| {
        on_thread(model, key, message, as_of, result)
    }))
}

/// Handles the answer to [`Thread`], unless the user has left that thread.
fn on_thread(
    model: &mut Model,
    key: ChatKey,
    opened_at: MessageId,
    as_of: Seq,
    result: Result<message::Thread, ClientError>,
) {
    let open = model.chats.by_key_mut(key).and_then(|chat| chat.viewport.thread.as_mut());
    let Some(thread) = open.filter(|thread| thread.opened_at == opened_at) else { return };
    let is_complete = result.as_ref().is_ok_and(|answer| !answer.is_incomplete);
    thread.state = if is_complete { ThreadState::Complete } else { ThreadState::Incomplete };
    let answer = match result {
        Ok(answer) => answer,
        Err(error) => return model.show_error(format!("Replies may be missing: {error}")),
    };
    let mut ids = vec![answer.root];
    for run in &answer.runs {
        let messages = messages_of(model, key, run);
        // Changes stay out of the timeline, where each would split a gap.
        let is_change = messages.iter().any(|(_, message)| message.is_change());
        let to = if is_change { Seq::ZERO } else { Seq::MAX };
        ids.extend(messages.iter().filter(|(_, it)| !it.is_quiet()).map(|(_, it)| it.id));
        if let Some(chat) = model.chats.by_key_mut(key) {
            chat.put_answer(model.me, messages, PageRequest { to, as_of });
        }
    }
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    let Some(thread) = &mut chat.viewport.thread else { return };
    thread.root = answer.root;
    let can_follow = model.has_threads && chat.room.is_some() && chat.preview.is_none();
    thread.is_following = can_follow.then_some(answer.is_following);
    ids.into_iter().for_each(|id| thread.include(&chat.messages, id));
}

fn request_counts(model: &mut Model) -> Option<Effect> {
    let chat = model.chats.current()?;
    // Checked first, because finding the messages in view lays out the window.
    if !model.has_threads || !chat.thread_sizes.may_ask(model.now_ms) {
        return None;
    }
    let layout = Layout::of(model)?;
    let window = Frame::new(model, layout.timeline).window(chat);
    let shown = chat.in_view(window.top.seq..).take_while(|(seq, _)| **seq <= window.last);
    // Plain mode delays its lines for the answer, so it asks only if replies may be missing.
    let is_needed =
        |seq, message| !model.terminal.is_plain || !chat.reply_count(seq, message).is_exact;
    let shown: Vec<Seq> =
        shown.filter(|(seq, message)| is_needed(**seq, message)).map(|(seq, _)| *seq).collect();
    let all = SeqRange { from: chat.first(), to: chat.last_seq };
    let conversation = chat.id?;
    let key = chat.key;
    let request = model.chats.by_key_mut(key)?.thread_sizes.ask(&shown, all, model.now_ms)?;
    Some(Effect::request(
        CountReplies { conversation, seqs: request.seqs },
        move |model, result, _| {
            if let Some(chat) = model.chats.by_key_mut(key) {
                chat.thread_sizes.on_answer(request, result.ok(), model.now_ms);
            }
        },
    ))
}
