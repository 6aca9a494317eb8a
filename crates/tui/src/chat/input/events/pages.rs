//! Loads what the view needs: missing messages, quoted ones, and the changes of both.

use crate::chat::effect::Effect;
use crate::chat::model::runs::messages_of;
use crate::chat::model::unread::update_unread_line;
use crate::chat::model::{
    Change, Chat, ChatKey, Content, Model, PageRequest, QuoteRequest, RetentionCheck,
};
use crate::chat::view::timeline::{Gap, Window};
use rustchat_chat::ids::{MessageId, Seq};
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::ClientError;
use std::collections::BTreeSet;

/// Messages per page of history.
pub(crate) const PAGE: u64 = 100;
/// A failed page or quote is requested again after this time, in milliseconds.
const FETCH_AGAIN_MS: u64 = 1_000;
/// The open conversation is checked for removed messages this often, in milliseconds.
const RETENTION_CHECK_MS: u64 = 5 * 60_000;

impl Chat {
    pub(crate) fn request_page(&mut self, from: Seq, to: Seq, current: bool) -> Option<Effect> {
        let conversation = self.id?;
        self.fetching = Some(PageRequest { to, as_of: self.last_seq });
        Some(Effect::History { chat: self.key, conversation, from, to, current })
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
    if !chat.may_fetch(now_ms) {
        return effects;
    }
    let mut outdated = outdated.into_iter().filter(|seq| chat.messages.contains_key(seq));
    let (from, to) = match (gap, outdated.next()) {
        (Some(gap), _) if gap.from_above => (gap.first, gap.last.min(gap.first + PAGE - 1)),
        (Some(gap), _) => (gap.first.max((gap.last + 1).saturating_sub(PAGE)), gap.last),
        (None, Some(from)) => (from, outdated.rfind(|seq| *seq < from + PAGE).unwrap_or(from)),
        (None, None) => return effects,
    };
    // The newest page is read through a quorum. After a failure, every second attempt asks the
    // server alone, which is safe because later changes arrive like any message.
    let current = to == chat.last_seq && chat.fetch_failures.is_multiple_of(2);
    effects.extend(chat.request_page(from, to, current));
    effects
}

/// Asks whether the oldest loaded messages of the open conversation still exist.
pub(crate) fn check_retention(model: &mut Model) -> Option<Effect> {
    let now_ms = model.now_ms;
    let next = RetentionCheck::At(now_ms + RETENTION_CHECK_MS);
    for chat in &mut model.chats {
        if chat.retention_check == RetentionCheck::Unplanned && chat.messages.first_seq().is_some()
        {
            chat.retention_check = next;
        }
    }
    let is_ready = model.ready();
    let chat =
        model.current_mut().filter(|it| is_ready && it.is_joined() && it.may_fetch(now_ms))?;
    let from = chat.messages.first_seq()?;
    let to = match chat.retention_check {
        RetentionCheck::At(due_ms) if due_ms <= now_ms => from,
        RetentionCheck::Again => chat.last_seq.min(from + PAGE - 1),
        RetentionCheck::At(_) | RetentionCheck::Unplanned => return None,
    };
    chat.retention_check = next;
    chat.request_page(from, to, false)
}

fn request_quotes(
    chat: &mut Chat,
    shown: &[Seq],
    outdated: &BTreeSet<Seq>,
    now_ms: u64,
) -> Vec<Effect> {
    let Some(conversation) = chat.id else { return Vec::new() };
    let may_ask = |id: &MessageId| {
        chat.quote_requests.get(id).is_none_or(|request| match request {
            QuoteRequest::Open(_) => false,
            QuoteRequest::Failed(until_ms) => *until_ms <= now_ms,
        })
    };
    let is_old = |seq| chat.detached.contains_key(&seq) && outdated.contains(&seq);
    let messages = shown.iter().filter_map(|seq| chat.messages.get(seq));
    let quoting = messages.filter(|message| {
        matches!(message.content, Content::Text(_) | Content::Change(Change::Reaction(_)))
    });
    let quoted = quoting.filter_map(|message| message.about);
    let missing = quoted.filter(|id| chat.seq_of(*id).is_none_or(is_old));
    let needed: BTreeSet<_> = missing.chain(chat.missing_pin()).filter(may_ask).collect();
    let request = |message| {
        chat.quote_requests.insert(message, QuoteRequest::Open(chat.last_seq));
        Effect::Quote { chat: chat.key, conversation, message }
    };
    needed.into_iter().map(request).collect()
}

/// Handles the answer to [`Effect::History`].
pub(crate) fn on_page(model: &mut Model, key: ChatKey, result: Result<Vec<Run>, ClientError>) {
    let me = model.me;
    let now_ms = model.now_ms;
    let (removed, runs): (Vec<_>, Vec<_>) =
        result.iter().flatten().partition(|run| run.is_placeholder());
    let messages = runs.into_iter().flat_map(|run| messages_of(model, key, run)).collect();
    let Some(chat) = model.chat_mut(key) else { return };
    for run in &removed {
        if chat.messages.contains_key(&run.last()) {
            chat.retention_check = RetentionCheck::Again;
        }
        chat.remove_upto(me, run.last());
    }
    // Without a request, the conversation was reset meanwhile.
    let Some(request) = chat.fetching.take() else { return };
    if chat.put_answer(me, messages, request) || !removed.is_empty() {
        chat.fetch_failures = 0;
        return update_unread_line(model, key);
    }
    // No messages: the server may be behind, or the connection lost.
    chat.fetch_failures = chat.fetch_failures.saturating_add(1);
    chat.fetch_after_ms = now_ms + FETCH_AGAIN_MS;
    if let Err(ClientError::Refused(why @ Refusal::HistoryUnavailable)) = result
        && chat.fetch_failures == 1
    {
        model.show_error(why.to_string());
    }
}

/// Handles the answer to [`Effect::Quote`].
pub(crate) fn on_quote(
    model: &mut Model,
    key: ChatKey,
    id: MessageId,
    result: &Result<Vec<Run>, ClientError>,
) {
    let me = model.me;
    let now_ms = model.now_ms;
    let runs = result.iter().flatten().filter(|run| !run.is_placeholder());
    let messages = runs.flat_map(|run| messages_of(model, key, run)).collect();
    let Some(chat) = model.chat_mut(key) else { return };
    let Some(QuoteRequest::Open(as_of)) = chat.quote_requests.remove(&id) else { return };
    chat.put_answer(me, messages, PageRequest { to: Seq::ZERO, as_of });
    let until_ms = match result {
        Ok(_) if chat.seq_of(id).is_some() => return,
        Ok(_) | Err(ClientError::Refused(Refusal::NoSuchMessage)) => u64::MAX,
        Err(_) => now_ms + FETCH_AGAIN_MS,
    };
    chat.quote_requests.insert(id, QuoteRequest::Failed(until_ms));
}
