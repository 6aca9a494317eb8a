//! Decides what a search reads next, and in which order its results are sent.
//!
//! The search always continues in the conversation that has the newest message not yet searched. A
//! result is sent once nothing newer can follow.

use super::{Reader, SearchOrder};
use crate::history::HistoryError;
use crate::state_reader::StateReader;
use futures::future::try_join_all;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::messages::visibility::ReadAccess;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::state::State;
use rustchat_os::background;
use rustchat_store::{Matches, StoreError};
use rustchat_wire::history_filter::HistoryFilter;
use rustchat_wire::message::FoundRoom;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

/// Conversations listed in one read of the state, during which apply waits.
const LISTED: usize = 1024;
/// Parts at other sites that are searched at once. Each may return `SEARCH_STEP_BYTES`.
const FAR_PARTS: usize = 8;

/// A conversation with messages that have not been searched.
#[derive(Clone, Copy, Debug)]
struct SearchCursor {
    /// Seq of the last unsearched message.
    to: Seq,
    /// Number of messages to search next.
    step: u64,
    /// Each message is at least as new as the one before it. Messages from other clusters may not
    /// be.
    is_ordered: bool,
    /// Seq of the last message that may be old enough for the search; `None` before the first step.
    /// Of the later ones only the edits are searched, because they may change an older message.
    last_in_time: Option<Seq>,
}

/// The result of one step in one conversation.
struct SearchedPart {
    id: ConversationId,
    cursor: SearchCursor,
    /// Seq of the first message that the user may read.
    first: Seq,
    found: Matches,
}

/// The progress of a search.
pub(crate) struct Finder {
    order: SearchOrder,
    filter: HistoryFilter,
    state: StateReader,
    /// Keyed by an upper bound of the time of their unsearched messages.
    cursors: BTreeMap<(u64, ConversationId), SearchCursor>,
    /// Results not sent yet, the newest first.
    found: Vec<Run>,
    /// Results that were sent, for deduplication: an edited message is found both at its own seq
    /// and through its edits.
    sent: BTreeSet<(ConversationId, Seq)>,
    /// Number of results that may still be sent.
    left: usize,
    searched: u64,
    /// Results were dropped.
    is_cut: bool,
}

impl Finder {
    pub(crate) fn new(state: StateReader, order: SearchOrder) -> Self {
        let filter = order.filter();
        let left = order.limit.min(limits::SEARCH_RESULTS);
        let cursors = cursors(&state, &order);
        Self {
            order,
            filter,
            state,
            cursors,
            found: Vec::new(),
            sent: BTreeSet::new(),
            left,
            searched: 0,
            is_cut: false,
        }
    }

    /// Searches this many messages first, for tests with short conversations.
    #[cfg(test)]
    pub(crate) fn begin_with(&mut self, messages: u64) {
        self.cursors.values_mut().for_each(|cursor| cursor.step = messages);
    }

    /// Number of messages that were searched.
    pub(crate) const fn searched(&self) -> u64 {
        self.searched
    }

    /// The time back to which all messages were searched, in milliseconds of UNIX time; 0 if
    /// unknown.
    pub(crate) fn back_to_ms(&self) -> u64 {
        self.newest().map_or(0, |(at_ms, ..)| if at_ms == u64::MAX { 0 } else { at_ms })
    }

    /// Whether older messages match, too, or may do so.
    pub(crate) fn has_more(&self) -> bool {
        self.is_cut || !self.cursors.is_empty()
    }

    /// A bound for the newest message that was not searched: its latest possible time, its
    /// conversation and seq.
    fn newest(&self) -> Option<(u64, ConversationId, Seq)> {
        self.cursors.last_key_value().map(|((at_ms, id), cursor)| (*at_ms, *id, cursor.to))
    }

    /// Searches the next part. Returns false at the end.
    pub(crate) async fn step(&mut self, reader: &Reader) -> Result<bool, StoreError> {
        self.step_with(reader, |id, seq| reader.is_far(id, seq)).await
    }

    /// Parts for which `is_far` holds cost a round trip, so several are searched at once.
    pub(crate) async fn step_with(
        &mut self,
        reader: &Reader,
        is_far: impl Fn(ConversationId, Seq) -> bool,
    ) -> Result<bool, StoreError> {
        let Some((at_ms, id, to)) = self.newest() else { return Ok(false) };
        if self.left == 0 {
            return Ok(false);
        }
        let mut keys = vec![(at_ms, id)];
        let mut least = 0;
        if is_far(id, to) {
            let next = self.cursors.iter().rev().take(LISTED);
            let far = next.skip(1).filter(|((_, id), cursor)| is_far(*id, cursor.to));
            keys.extend(far.map(|(key, _)| *key).take(FAR_PARTS - 1));
            least = limits::SEARCH_SHORT_STEP;
        }
        let cursors: Vec<_> =
            keys.iter().filter_map(|key| self.cursors.remove_entry(key)).collect();
        let parts = cursors.into_iter().map(|((at_ms, id), cursor)| {
            self.search_part(
                reader,
                id,
                at_ms,
                SearchCursor { step: cursor.step.max(least), ..cursor },
            )
        });
        for part in try_join_all(parts).await?.into_iter().flatten() {
            let SearchedPart { id, mut cursor, first, found } = part;
            self.searched += SeqRange::new(found.from, cursor.to).count();
            self.add(found.runs, first);
            if found.from > first {
                cursor.to = found.from - 1;
                cursor.step = if Some(cursor.to) == cursor.last_in_time {
                    cursor.step.min(limits::SEARCH_FIRST_STEP)
                } else {
                    (cursor.step * 4).min(limits::SEARCH_STEP)
                };
                self.cursors.insert((found.at_ms, id), cursor);
            }
        }
        Ok(true)
    }

    /// `None` if the conversation has nothing more to search.
    async fn search_part(
        &self,
        reader: &Reader,
        id: ConversationId,
        at_ms: u64,
        mut cursor: SearchCursor,
    ) -> Result<Option<SearchedPart>, StoreError> {
        // The user may have left the conversation since the last step.
        let Ok(first) = self.state.read(|r| readable_from(&r.state, &self.order, id)) else {
            return Ok(None);
        };
        if cursor.to < first || (cursor.is_ordered && at_ms < self.order.after_ms) {
            return Ok(None);
        }
        if reader.rules_out(id, SeqRange::new(first, cursor.to), &self.filter) {
            let found = Matches { runs: Vec::new(), from: first, at_ms };
            return Ok(Some(SearchedPart { id, cursor, first, found }));
        }
        let last_in_time = match cursor.last_in_time {
            Some(seq) => seq,
            None => self.last_old_enough(reader, id, at_ms, cursor, first).await?,
        };
        cursor.last_in_time = Some(last_in_time);
        // Without words, an edit cannot change whether a message matches.
        if self.filter.pattern().is_empty() && cursor.to > last_in_time {
            let found = Matches { runs: Vec::new(), from: first.max(last_in_time.next()), at_ms };
            return Ok(Some(SearchedPart { id, cursor, first, found }));
        }
        let is_late = cursor.to > last_in_time;
        let lowest = if is_late { first.max(last_in_time.next()) } else { first };
        let most = if background::is_scarce() { limits::SEARCH_SHORT_STEP } else { u64::MAX };
        let from = lowest.max((cursor.to + 1).saturating_sub(cursor.step.min(most)));
        let filter = self.filter.clone().for_edits(is_late);
        let mut found = reader.find(id, SeqRange::new(from, cursor.to), &filter).await?;
        // Only this clamp guarantees that the search makes progress.
        found.from = found.from.clamp(from, cursor.to);
        found.at_ms = found.at_ms.min(at_ms);
        Ok(Some(SearchedPart { id, cursor, first, found }))
    }

    /// Seq of the last message of a conversation that is old enough. In short conversations each
    /// message is checked instead.
    async fn last_old_enough(
        &self,
        reader: &Reader,
        id: ConversationId,
        at_ms: u64,
        cursor: SearchCursor,
        first: Seq,
    ) -> Result<Seq, StoreError> {
        let before_ms = self.order.before_ms;
        let is_long = cursor.to.since(first) > cursor.step;
        if !cursor.is_ordered || !is_long || at_ms < before_ms {
            return Ok(cursor.to);
        }
        // All messages below `low` are old enough, those from `high` on are not.
        let mut low = first;
        let mut high = cursor.to + 1;
        while low < high {
            let middle = low + high.since(low) / 2;
            match reader.time_of(id, middle).await {
                Ok(Some(at_ms)) if at_ms < before_ms => low = middle + 1,
                Ok(_) => high = middle,
                // Without the time, search every message that may be old enough.
                Err(HistoryError::NoHolder) => low = high,
                Err(HistoryError::Store(error)) => return Err(error),
            }
        }
        Ok(low.saturating_sub(1))
    }

    /// Adds results of a conversation in which the user may read the messages from `first` on. An
    /// edit is found as its message, so that message's seq decides.
    fn add(&mut self, found: Vec<Run>, first: Seq) {
        let times = self.order.after_ms..self.order.before_ms;
        let key = |run: &Run| (run.conversation, run.first_seq);
        self.found.extend(found.into_iter().filter(|run| {
            let is_new = run.first_seq >= first && !self.sent.contains(&key(run));
            is_new && times.contains(&run.at_ms)
        }));
        self.found.sort_by_key(|run| Reverse((run.at_ms, run.conversation, run.first_seq)));
        self.found.dedup_by_key(|run| key(run));
        if self.found.len() > self.left {
            self.found.truncate(self.left);
            self.is_cut = true;
        }
    }

    /// The rooms of these results that the client does not know, because the user is not in them.
    pub(crate) fn unjoined_rooms(&self, runs: &[Run]) -> Vec<FoundRoom> {
        if !self.order.public_rooms {
            return Vec::new();
        }
        let ids: BTreeSet<_> = runs.iter().map(|run| run.conversation).collect();
        self.state.read(|r| {
            let rooms = ids.iter().filter_map(|id| r.state.room(*id));
            let unjoined = rooms.filter(|room| !room.role(self.order.user).is_present());
            let found = unjoined.filter_map(|room| {
                let name = room.row.name.as_ref()?.as_str().to_owned();
                Some(FoundRoom {
                    id: room.row.id,
                    name,
                    is_archived: room.row.is(Switch::Archived),
                })
            });
            found.collect()
        })
    }

    /// Takes the results that nothing newer can precede, the newest first.
    pub(crate) fn take(&mut self) -> Vec<Run> {
        let newest = self.newest();
        let key = |run: &Run| (run.at_ms, run.conversation, run.first_seq);
        let is_ready = |run: &Run| newest.is_none_or(|newest| key(run) > newest);
        let ready = self.found.partition_point(is_ready);
        let mut ready: Vec<Run> = self.found.drain(..ready).collect();
        if !ready.is_empty() {
            // The user may have left a conversation since these were found.
            self.state.read(|r| {
                ready.retain(|run| {
                    let first = readable_from(&r.state, &self.order, run.conversation);
                    first.is_ok_and(|first| run.first_seq >= first)
                });
            });
        }
        self.sent.extend(ready.iter().map(|run| (run.conversation, run.first_seq)));
        self.left -= ready.len().min(self.left);
        ready
    }
}

/// The conversations to search.
fn cursors(
    state: &StateReader,
    order: &SearchOrder,
) -> BTreeMap<(u64, ConversationId), SearchCursor> {
    if let Some(only) = order.conversation {
        return state.read(|r| cursor(&r.state, order, only)).into_iter().collect();
    }
    let mut cursors = BTreeMap::new();
    let mut after = Bound::Unbounded;
    loop {
        let last = state.read(|r| {
            let ids: Vec<ConversationId> = if order.public_rooms {
                r.state.conversation_ids(after, LISTED)
            } else {
                r.state.listed_after(order.user, after).take(LISTED).map(|it| it.id()).collect()
            };
            cursors.extend(ids.iter().filter_map(|id| cursor(&r.state, order, *id)));
            ids.last().copied()
        });
        let Some(last) = last else { return cursors };
        after = Bound::Excluded(last);
    }
}

/// `None` if the conversation is not searched.
fn cursor(
    state: &State,
    order: &SearchOrder,
    id: ConversationId,
) -> Option<((u64, ConversationId), SearchCursor)> {
    readable_from(state, order, id).ok()?;
    if order.excluded_conversations.contains(&id) {
        return None;
    }
    let (to, at_ms, is_ordered) = if let Some(direct) = state.conversation(id) {
        let row = &direct.row;
        let is_local = row.members.iter().all(|member| state.is_local(*member));
        (row.last_seq, row.last_at_ms, is_local)
    } else {
        let room = state.room(id).filter(|_| order.rooms)?;
        (room.row.last_seq, room.row.last_at_ms, true)
    };
    // 0: unknown.
    let at_ms = if at_ms == 0 { u64::MAX } else { at_ms };
    let step = limits::SEARCH_FIRST_STEP;
    Some(((at_ms, id), SearchCursor { to, step, is_ordered, last_in_time: None }))
}

/// Seq of the first message that the user may read, and that retention has not removed.
fn readable_from(state: &State, order: &SearchOrder, id: ConversationId) -> Result<Seq, Refusal> {
    let access = ReadAccess { user: order.user, public_rooms: order.public_rooms };
    let visibility = access.visibility(state, id)?;
    Ok(visibility.first_seq().max(state.removed_upto(id) + 1))
}
