//! Loads what the view needs: missing messages, quoted ones, and the changes of both.

use crate::chat::effect::Effect;
use crate::chat::effects::requests::{History, Quote};
use crate::chat::model::runs::messages_of;
use crate::chat::model::unread::update_unread_line;
use crate::chat::model::{
    Change, Chat, ChatKey, Content, Message, Model, PageRequest, RetentionCheck,
};
use crate::chat::view::timeline::{Gap, Window};
use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::ClientError;
use std::collections::BTreeSet;

/// Messages per page of history.
pub(crate) const PAGE: u64 = 100;
/// The open conversation is checked for removed messages this often, in milliseconds. Servers up to
/// version 0.4.0 do not report those of direct conversations.
const RETENTION_CHECK_MS: u64 = 5 * 60_000;

impl Chat {
    pub(crate) fn request_page(&mut self, from: Seq, to: Seq, current: bool) -> Option<Effect> {
        let conversation = self.id?;
        self.paging.begin_page(PageRequest { to, as_of: self.last_seq });
        let key = self.key;
        let request = History { conversation, from, to, current };
        Some(Effect::request(request, move |model, result, _| on_page(model, key, result)))
    }
}

/// Requests what is missing in the window or near it, or else what is outdated there, and the
/// messages that are quoted or pinned there. The last `newest` messages count as part of the
/// window.
pub(crate) fn request(
    chat: &mut Chat,
    window: &Window,
    gap: Option<Gap>,
    newest: usize,
    now_ms: u64,
) -> Vec<Effect> {
    let in_window = chat.in_view(window.top.seq..).take_while(|(seq, _)| **seq <= window.last);
    let shown = in_window.chain(chat.messages.range(..).rev().take(newest));
    let shown: Vec<Seq> = shown.map(|(seq, _)| *seq).collect();
    let outdated = chat.outdated(&shown);
    let mut effects = request_quotes(chat, &shown, &outdated, now_ms);
    if !chat.paging.may_fetch(now_ms) {
        return effects;
    }
    let mut outdated = outdated.into_iter().filter(|seq| chat.messages.contains_key(seq));
    let (from, to) = match (gap, outdated.next()) {
        (Some(gap), _) if gap.from_above => (gap.first, gap.last.min(gap.first + PAGE - 1)),
        (Some(gap), _) => (gap.first.max((gap.last + 1).saturating_sub(PAGE)), gap.last),
        (None, Some(from)) => (from, outdated.rfind(|seq| *seq < from + PAGE).unwrap_or(from)),
        (None, None) => return effects,
    };
    // Only the newest page needs a quorum.
    let current = to == chat.last_seq && chat.paging.tries_quorum();
    effects.extend(chat.request_page(from, to, current));
    effects
}

/// Asks whether the oldest loaded messages of the open conversation still exist.
pub(crate) fn check_retention(model: &mut Model) -> Option<Effect> {
    let now_ms = model.now_ms;
    let next = RetentionCheck::At(now_ms + RETENTION_CHECK_MS);
    for chat in model.chats.iter_mut() {
        if chat.paging.retention_check == RetentionCheck::Unplanned
            && chat.messages.first_seq().is_some()
        {
            chat.paging.retention_check = next;
        }
    }
    let may_ask = |chat: &Chat| chat.is_readable() && chat.paging.may_fetch(now_ms);
    let is_ready = model.ready();
    let chat = model.chats.current_mut().filter(|chat| is_ready && may_ask(chat))?;
    let from = chat.messages.first_seq()?;
    let to = match chat.paging.retention_check {
        RetentionCheck::At(due_ms) if due_ms <= now_ms => from,
        RetentionCheck::Again => chat.last_seq.min(from + PAGE - 1),
        RetentionCheck::At(_) | RetentionCheck::Unplanned => return None,
    };
    chat.paging.retention_check = next;
    chat.request_page(from, to, false)
}

fn request_quotes(
    chat: &mut Chat,
    shown: &[Seq],
    outdated: &BTreeSet<Seq>,
    now_ms: u64,
) -> Vec<Effect> {
    let Some(conversation) = chat.id else { return Vec::new() };
    let may_ask = |id: &MessageId| chat.paging.may_quote(*id, now_ms);
    let is_old = |seq| chat.messages.detached().contains_key(&seq) && outdated.contains(&seq);
    let messages = shown.iter().filter_map(|seq| chat.messages.get(seq));
    let quoting = messages.filter(|message| {
        matches!(message.content, Content::Text(_) | Content::Change(Change::Reaction(_)))
    });
    let quoted = quoting.filter_map(Message::quoted);
    let missing = quoted.filter(|id| chat.messages.seq_of(*id).is_none_or(is_old));
    let needed: BTreeSet<_> = missing.chain(chat.missing_pin()).filter(may_ask).collect();
    needed.into_iter().map(|message| request_quote(chat, conversation, message)).collect()
}

pub(crate) fn request_quote(
    chat: &mut Chat,
    conversation: ConversationId,
    message: MessageId,
) -> Effect {
    chat.paging.begin_quote(message, chat.last_seq);
    let key = chat.key;
    Effect::request(Quote { conversation, message }, move |model, result, _| {
        on_quote(model, key, message, &result)
    })
}

/// Handles the answer to [`History`].
fn on_page(model: &mut Model, key: ChatKey, result: Result<Vec<Run>, ClientError>) {
    // Without a request, the conversation was reset meanwhile.
    let Some(request) = model.chats.by_key_mut(key).and_then(|it| it.paging.end_page()) else {
        return;
    };
    let is_new = put_page(model, key, result.as_deref().unwrap_or_default(), request);
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    if is_new {
        return chat.paging.on_success();
    }
    // No messages: the server may be behind, or the connection lost.
    let is_first = chat.paging.on_failure(model.now_ms);
    if is_first && let Err(ClientError::Refused(why @ Refusal::HistoryUnavailable)) = result {
        model.show_error(why.to_string());
    }
}

/// Adds a page of history. Returns whether anything was new.
pub(super) fn put_page(model: &mut Model, key: ChatKey, runs: &[Run], page: PageRequest) -> bool {
    let (removed, runs): (Vec<_>, Vec<_>) = runs.iter().partition(|run| run.is_placeholder());
    let messages = runs.into_iter().flat_map(|run| messages_of(model, key, run)).collect();
    let Some(chat) = model.chats.by_key_mut(key) else { return false };
    for run in &removed {
        if chat.messages.contains_key(&run.last_seq()) {
            chat.paging.retention_check = RetentionCheck::Again;
        }
        chat.remove_upto(model.me, run.last_seq());
    }
    let is_new = chat.put_answer(model.me, messages, page) || !removed.is_empty();
    if is_new {
        update_unread_line(model, key);
    }
    is_new
}

/// Handles the answer to [`Quote`].
fn on_quote(
    model: &mut Model,
    key: ChatKey,
    id: MessageId,
    result: &Result<Vec<Run>, ClientError>,
) {
    let runs = result.iter().flatten().filter(|run| !run.is_placeholder());
    let messages = runs.flat_map(|run| messages_of(model, key, run)).collect();
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    let Some(as_of) = chat.paging.end_quote(id) else { return };
    chat.put_answer(model.me, messages, PageRequest { to: Seq::ZERO, as_of });
    match result {
        Ok(_) if chat.messages.seq_of(id).is_some() => {}
        Ok(_) | Err(ClientError::Refused(Refusal::NoSuchMessage)) => {
            chat.paging.on_quote_missing(id)
        }
        Err(_) => chat.paging.on_quote_failed(id, model.now_ms),
    }
}
