//! Loads what the view needs: missing messages, quoted ones, and the changes of both.
//!
//! A message may be changed by any later one, so what is loaded says nothing about it once there is
//! a gap after it. A page therefore brings the later changes of its messages, and a message is
//! loaded again if a gap has opened since.

use super::edits::Change;
use super::model::{Chat, ChatKey, Content, Message, Model};
use super::timeline::{Gap, Window};
use super::update::{Effect, messages_of};
use rustchat_chat::ids::{MessageId, UserId};
use rustchat_chat::message::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_client::ClientError;
use std::collections::BTreeSet;
use std::ops::Range;

/// Messages per page of history.
pub(super) const PAGE: u64 = 100;
/// A failed page or quote is requested again after this time, in milliseconds.
const FETCH_AGAIN_MS: u64 = 1_000;

/// A page that was requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PageRequest {
    /// Its last sequence number. Later messages in the answer are changes.
    to: u64,
    /// The conversation's last sequence number at that time. The answer has all changes up to it.
    as_of: u64,
}

/// The request for a quoted message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuoteRequest {
    /// Waits for its answer; the conversation's last sequence number at the time of the request.
    Open(u64),
    /// It has failed, and is not repeated before this Unix time in milliseconds.
    Failed(u64),
}

impl Chat {
    /// Whether a page may be requested.
    pub(super) fn may_fetch(&self, now_ms: u64) -> bool {
        self.fetching.is_none() && self.fetch_after_ms <= now_ms
    }

    pub(super) fn request_page(&mut self, (from, to): (u64, u64), current: bool) -> Option<Effect> {
        let conversation = self.id?;
        self.fetching = Some(PageRequest { to, as_of: self.last_seq });
        Some(Effect::History { chat: self.key, conversation, from, to, current })
    }

    /// Whether an answer is awaited that may change how these messages or their quotes are shown.
    pub(super) fn awaits(&self, seqs: Range<u64>) -> bool {
        let last_missing = if self.fetching.is_some() { self.last_missing() } else { 0 };
        self.messages.range(seqs).any(|(seq, message)| {
            let quote = message.about.and_then(|id| self.quote_requests.get(&id));
            matches!(quote, Some(QuoteRequest::Open(_))) || self.is_outdated(*seq, last_missing)
        })
    }

    /// The highest sequence number that is not loaded; 0 if all are.
    fn last_missing(&self) -> u64 {
        let pairs = self.messages.keys().rev().zip((1..=self.last_seq).rev());
        self.last_seq - pairs.take_while(|(loaded, seq)| *loaded == seq).count() as u64
    }

    /// Whether a message that is not loaded may have changed this one unnoticed.
    fn is_outdated(&self, seq: u64, last_missing: u64) -> bool {
        self.current_to.get(&seq).copied().unwrap_or(seq) < last_missing
    }

    /// The outdated ones among these messages and the loaded messages that are shown with them.
    fn outdated(&self, shown: &[u64]) -> BTreeSet<u64> {
        let mut seqs = BTreeSet::new();
        for message in shown.iter().filter_map(|seq| self.messages.get(seq)) {
            let ids = [message.id].into_iter().chain(message.about);
            let places = ids.flat_map(|id| self.seqs_by_id.range((id, 0)..=(id, u64::MAX)));
            seqs.extend(places.map(|(_, seq)| *seq));
        }
        let last_missing = self.last_missing();
        seqs.retain(|seq| self.is_outdated(*seq, last_missing));
        seqs
    }

    /// Adds messages of an answer that has all their changes up to `as_of`. Those up to `to` belong
    /// into the timeline. Returns whether anything was new.
    fn put_answer(
        &mut self,
        me: Option<UserId>,
        messages: Vec<(u64, Message)>,
        PageRequest { to, as_of }: PageRequest,
    ) -> bool {
        let mut is_new = false;
        for (seq, message) in messages {
            if seq < self.first() {
                continue;
            }
            if !message.is_change() {
                self.drop_detached_changes(message.id);
            }
            let known = self.current_to.entry(seq).or_insert(seq);
            is_new |= *known < as_of;
            *known = as_of.max(*known);
            if seq <= to || self.messages.contains_key(&seq) {
                is_new |= self.put(me, seq, message);
            } else {
                self.seqs_by_id.insert((message.place(), seq));
                self.detached.insert(seq, message);
            }
        }
        is_new
    }

    /// Drops the changes that an earlier answer has brought: they may have been undone since.
    fn drop_detached_changes(&mut self, id: MessageId) {
        let places: Vec<_> = self.seqs_by_id.range((id, 0)..=(id, u64::MAX)).copied().collect();
        for place @ (_, seq) in places {
            if self.detached.get(&seq).is_some_and(Message::is_change) {
                self.detached.remove(&seq);
                self.current_to.remove(&seq);
                self.seqs_by_id.remove(&place);
            }
        }
    }

    /// An answer brings only the last edit of a message. If that edit is deleted, the message is
    /// outdated: an earlier one may apply again.
    pub(super) fn on_deletion(&mut self, deleted: MessageId) {
        let is_edit = |message: &&Message| {
            message.id == deleted && matches!(message.content, Content::Change(Change::Edit(_)))
        };
        let edited = self.detached.values().find(is_edit).and_then(|edit| edit.about);
        if let Some(seq) = edited.and_then(|id| self.seq_of(id)) {
            self.current_to.remove(&seq);
        }
    }
}

/// Requests what is missing in the window or near it, or else what is outdated there, and the
/// messages that are quoted there. The last `newest` messages count as part of the window.
pub(super) fn request(
    chat: &mut Chat,
    (window, gap): (&Window, Option<Gap>),
    newest: usize,
    now_ms: u64,
) -> Vec<Effect> {
    let in_window = chat.messages.range(window.top.0..).take_while(|(seq, _)| **seq <= window.last);
    let shown = in_window.chain(chat.messages.iter().rev().take(newest));
    let shown = shown.filter(|(_, message)| newest > 0 || !message.is_change());
    let shown: Vec<u64> = shown.map(|(seq, _)| *seq).collect();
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
    effects.extend(chat.request_page((from, to), current));
    effects
}

fn request_quotes(
    chat: &mut Chat,
    shown: &[u64],
    outdated: &BTreeSet<u64>,
    now_ms: u64,
) -> Vec<Effect> {
    let Some(conversation) = chat.id else { return Vec::new() };
    let is_needed = |id: &MessageId| {
        let may_ask = chat.quote_requests.get(id).is_none_or(|request| match request {
            QuoteRequest::Open(_) => false,
            QuoteRequest::Failed(until_ms) => *until_ms <= now_ms,
        });
        let is_old = |seq| chat.detached.contains_key(&seq) && outdated.contains(&seq);
        may_ask && chat.seq_of(*id).is_none_or(is_old)
    };
    let messages = shown.iter().filter_map(|seq| chat.messages.get(seq));
    let quoting = messages.filter(|message| {
        matches!(
            message.content,
            Content::Text(_) | Content::Mention(_) | Content::Change(Change::Reaction(_))
        )
    });
    let needed: BTreeSet<_> =
        quoting.filter_map(|message| message.about).filter(is_needed).collect();
    let request = |message| {
        chat.quote_requests.insert(message, QuoteRequest::Open(chat.last_seq));
        Effect::Quote { chat: chat.key, conversation, message }
    };
    needed.into_iter().map(request).collect()
}

/// Handles the answer to [`Effect::History`].
pub(super) fn on_page(model: &mut Model, key: ChatKey, result: Result<Vec<Run>, ClientError>) {
    let me = model.me;
    let now_ms = model.now_ms;
    let (removed, runs): (Vec<_>, Vec<_>) =
        result.iter().flatten().partition(|run| run.is_placeholder());
    let messages = runs.into_iter().flat_map(|run| messages_of(model, key, run)).collect();
    let Some(chat) = model.chat_mut(key) else { return };
    for run in &removed {
        chat.remove_upto(me, run.last_seq());
    }
    // Without a request, the conversation was reset meanwhile.
    let Some(request) = chat.fetching.take() else { return };
    if chat.put_answer(me, messages, request) || !removed.is_empty() {
        chat.fetch_failures = 0;
        return;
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
pub(super) fn on_quote(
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
    chat.put_answer(me, messages, PageRequest { to: 0, as_of });
    let until_ms = match result {
        Ok(_) if chat.seq_of(id).is_some() => return,
        Ok(_) | Err(ClientError::Refused(Refusal::NoSuchMessage)) => u64::MAX,
        Err(_) => now_ms + FETCH_AGAIN_MS,
    };
    chat.quote_requests.insert(id, QuoteRequest::Failed(until_ms));
}
