//! Reads the whole history: this server's slots from the local store, the others from their
//! holders, as well as rows that are damaged here. Every server stores all edits.

mod copying;
mod exports;
mod holders;
mod indexed;
mod later_changes;
mod local;
mod locator;
mod lost;
mod notes;
mod pages;
mod pushes;
mod remains;
mod runs;
mod serving;
mod thread_finder;
mod threads;
mod values;
mod visible;

pub(crate) use locator::Locator;
#[cfg(test)]
pub(crate) use lost::stand_ins;
pub(crate) use pushes::{PageRequest, Pushes};
pub(crate) use serving::serve;
pub(crate) use thread_finder::{FoundThread, PLACING_TIME, ThreadFinder, last_writers};
pub(crate) use threads::Root;
pub use values::extent_of;
pub(crate) use visible::push_subjects;

use super::handle::is_far_apart;
use super::state_reader::StateReader;
use futures::StreamExt;
use holders::{HolderChooser, Urgency};
use local::read_store;
use rustchat_chat::ids::{
    ConversationId, DeviceId, Group, LogIndex, MessageId, RaftId, Seq, SeqRange,
};
use rustchat_chat::rows::SentIndex;
use rustchat_chat::shards::{Slot, Slots, range_of, ranges, slot_of};
use rustchat_raft::Node;
use rustchat_store::damage::{Damage, unless_damaged};
use rustchat_store::search_index::SearchIndex;
use rustchat_store::{Matches, Store, StoreError};
use rustchat_wire::WireError;
use rustchat_wire::history_filter::HistoryFilter;
use rustchat_wire::peer::history::{HistoryAnswer, HistoryRequest, Read, Span};
use std::sync::Arc;
use std::time::Duration;
use values::{Value, Values};

/// Independent reads that one page or search sends to other servers at a time.
pub(crate) const PARALLEL_READS: usize = 16;
/// How long a read waits until this server has applied what another one has.
const CATCH_UP: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, thiserror::Error)]
pub enum HistoryError {
    /// This server's own store has failed.
    #[error(transparent)]
    Store(StoreError),
    /// Try again later.
    #[error("no server that holds this part of the history answers: see `rustchat status`")]
    NoHolder,
}

impl From<StoreError> for HistoryError {
    fn from(error: StoreError) -> Self {
        match error {
            // This server is no holder of what it cannot read.
            StoreError::Damaged(_) => Self::NoHolder,
            error => Self::Store(error),
        }
    }
}

impl From<WireError> for HistoryError {
    fn from(error: WireError) -> Self {
        Self::Store(StoreError::corrupt(format!("a value of history is {error}")))
    }
}

/// The reader; cheap to clone.
#[derive(Clone)]
pub struct History {
    store: Arc<dyn Store>,
    state: StateReader,
    /// `None` without a cluster.
    holders: Option<Arc<HolderChooser>>,
    search_index: Arc<SearchIndex>,
}

/// This server's part of the history. If it is the same before and after a read, no row of `held`
/// was dropped meanwhile: a released slot comes back only with a new plan.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Holding {
    plan: u64,
    held: Slots,
    incomplete: Slots,
}

impl Holding {
    fn has_all(self, conversation: ConversationId, seqs: SeqRange) -> bool {
        let missing = !self.held | self.incomplete;
        missing.is_empty() || !missing.overlaps(conversation, seqs)
    }
}

impl History {
    pub(crate) fn new(store: Arc<dyn Store>, state: StateReader, node: Node) -> Self {
        let holders = Some(Arc::new(HolderChooser::new(node)));
        Self { store, state, holders, search_index: Arc::new(SearchIndex::new(None)) }
    }

    /// A reader of a store that has the whole history.
    #[cfg(test)]
    pub(crate) fn local(store: Arc<dyn Store>, state: StateReader) -> Self {
        Self { store, state, holders: None, search_index: Arc::new(SearchIndex::new(None)) }
    }

    pub(crate) fn own_store(&self) -> &dyn Store {
        &*self.store
    }

    pub(crate) fn is_sharded(&self) -> bool {
        self.state.read(|r| r.state.shards().is_sharded())
    }

    /// Whether this message may have to be read at another site.
    pub(crate) fn is_far(&self, conversation: ConversationId, seq: Seq) -> bool {
        !self.holding().held.contains(slot_of(conversation, seq))
            && self.holders.as_ref().is_some_and(|holders| is_far_apart(&holders.node))
    }

    /// Whether the cluster has no other server.
    pub(crate) fn is_alone(&self) -> bool {
        self.holders
            .as_ref()
            .is_none_or(|holders| holders.node.status().borrow().members.len() == 1)
    }

    /// Like `HistoryStore::history`, but the page may end earlier: continue after its last seq. It
    /// has no gaps above the retention bound that this server's state has on return. Stand-ins
    /// replace messages of which all copies were lost; see
    /// [`rustchat_chat::messages::Run::is_lost`]. Not for readers: see [`History::visible_page`].
    async fn page(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        max_bytes: usize,
    ) -> Result<Values, HistoryError> {
        let SeqRange { from, to } = seqs;
        let holding = self.holding();
        if holding.has_all(conversation, seqs)
            && !self.store.damage().is_unreliable()
            && let Some(values) =
                unless_damaged(self.store.history(conversation, seqs, max_bytes).await)?
            && self.holding() == holding
            && !self.lacks_start(&values, conversation, from)
        {
            return Ok(values);
        }
        // Boxed, because it would enlarge every query of every session.
        Box::pin(self.sharded_page(Span { conversation, from, to, max_bytes })).await
    }

    /// A database does not notice that it has lost a document.
    fn lacks_start(&self, page: &[Value], id: ConversationId, from: Seq) -> bool {
        page.first().is_none_or(|(first, _)| *first > from)
            && self.holders.is_some()
            && self
                .state
                .read(|r| from > r.state.removed_upto(id) && Some(from) <= r.state.last_seq(id))
    }

    /// The newest part of these seqs that one server can search.
    pub(crate) fn searchable(&self, id: ConversationId, seqs: SeqRange) -> SeqRange {
        if self.holding().has_all(id, seqs) {
            return seqs;
        }
        SeqRange { from: seqs.from.max(range_of(seqs.to).from), ..seqs }
    }

    /// Like `HistoryStore::find`, within [`History::searchable`]. May block the calling thread.
    pub(crate) async fn find(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        filter: &HistoryFilter,
        max_bytes: usize,
    ) -> Result<Matches, HistoryError> {
        let holding = self.holding();
        if holding.has_all(conversation, seqs)
            && !self.store.damage().is_unreliable()
            && let candidates = self.search_index.look_up(filter)
            && let found =
                candidates.find(&*self.store, conversation, seqs, filter, max_bytes).await
            && let Some(found) = unless_damaged(found)?
            && self.holding() == holding
        {
            return Ok(found);
        }
        let SeqRange { from, to } = seqs;
        let slot = slot_of(conversation, to);
        let span = Span { conversation, from: from.max(range_of(to).from), to, max_bytes };
        let request = self.request(Read::Find(span, filter.clone()));
        let of_holder = |answer: HistoryAnswer| answer.held_slots.contains(slot).then_some(answer);
        let answer = self.read_slot(slot, &request, Urgency::Bulk, &of_holder).await?;
        // The time of a lost message is unknown.
        let has_time = !holding.incomplete.contains(slot);
        let at_ms = if has_time { answer.searched_at_ms } else { u64::MAX };
        // A server of an older version ignores some of the conditions.
        let mut scratch = String::new();
        let runs = answer.matches.into_iter().flat_map(|run| filter.matches(run, &mut scratch));
        Ok(Matches { runs: runs.collect(), from: answer.searched_from, at_ms })
    }

    /// Like `HistoryStore::sent_index`. The slot cannot be derived from the number, so all servers
    /// are asked, and `None` needs answers for all slots.
    pub(crate) async fn sent_index(
        &self,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Result<Option<SentIndex>, HistoryError> {
        self.sent_in(Slots::ALL, device, group, number).await
    }

    /// The seq of a message, if it is in this conversation and not before the seq `from`. Needs
    /// only the holders of that part. A message that retention has removed, or that is lost, has
    /// none: only some servers would still remember it.
    pub(crate) async fn seq_of(
        &self,
        conversation: ConversationId,
        from: Seq,
        id: MessageId,
    ) -> Result<Option<Seq>, HistoryError> {
        let (removed, last) = self.state.read(|r| {
            (r.state.removed_upto(conversation), r.state.last_seq(conversation).unwrap_or_default())
        });
        let from = from.max(removed.next());
        let slots = ranges(SeqRange::new(from, last))
            .map(|seqs| slot_of(conversation, seqs.from))
            .collect();
        let sent = self.sent_in(slots, id.device, id.group, id.number).await?;
        let sent = sent.filter(|sent| sent.conversation == conversation);
        let seq = sent.map(|sent| seq_in(sent, id)).filter(|seq| *seq >= from);
        if let Some(seq) = seq
            && self.holding().incomplete.contains(slot_of(conversation, seq))
            && self.message(conversation, seq).await?.is_none_or(|run| run.is_lost())
        {
            return Ok(None);
        }
        Ok(seq)
    }

    /// `None` if the message is in none of these slots.
    async fn sent_in(
        &self,
        slots: Slots,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Result<Option<SentIndex>, HistoryError> {
        let holding = self.holding();
        if (slots - (holding.held - holding.incomplete)).is_empty()
            && let Some(found) = unless_damaged(self.store.sent_index(device, group, number).await)?
            && self.holding() == holding
        {
            return Ok(found);
        }
        if let Some(found) = self.state.recent_sends.find(device, group, number) {
            return Ok(Some(found));
        }
        Box::pin(self.sent_anywhere(slots, self.request(Read::Sent { device, group, number })))
            .await
    }

    async fn sent_anywhere(
        &self,
        slots: Slots,
        request: HistoryRequest,
    ) -> Result<Option<SentIndex>, HistoryError> {
        let HistoryAnswer { mut sent, held_slots: mut covered, .. } =
            if_held(self.read_here(&request).await)?.unwrap_or_default();
        let mut answers = self.holders()?.ask_all(&request);
        while sent.is_none() && !(slots - covered).is_empty() {
            if let Some(answer) = answers.next().await.ok_or(HistoryError::NoHolder)? {
                covered |= answer.held_slots;
                sent = answer.sent;
            }
        }
        Ok(sent)
    }

    fn holders(&self) -> Result<&HolderChooser, HistoryError> {
        self.holders.as_deref().ok_or(HistoryError::NoHolder)
    }

    fn holding(&self) -> Holding {
        let raft_id = self.holders.as_ref().map_or(RaftId::ZERO, |holders| holders.node.raft_id());
        let stored = self.store.checkpoint().applied.map_or(LogIndex::ZERO, |id| id.index);
        self.state.read(|r| {
            let map = r.state.shards();
            // A snapshot reaches the store before the state, and may lack slots that were released.
            let is_outdated = map.is_sharded() && stored > r.applied;
            let held = if is_outdated { Slots::NONE } else { map.held_by(raft_id) };
            Holding { plan: map.version, held, incomplete: map.incomplete }
        })
    }

    /// A request whose answer has all messages and deletions that this server knows of.
    fn request(&self, read: Read) -> HistoryRequest {
        HistoryRequest { applied: self.state.read(|r| r.applied), read }
    }

    /// Waits until the local store has this log entry.
    async fn catch_up(&self, index: LogIndex) -> Result<(), HistoryError> {
        let is_applied = self.holders()?.node.wait_applied(index, CATCH_UP).await;
        is_applied.then_some(()).ok_or(HistoryError::NoHolder)
    }

    /// Answers a request from the local store, whichever slots it holds.
    async fn read_here(&self, request: &HistoryRequest) -> Result<HistoryAnswer, HistoryError> {
        self.catch_up(request.applied).await?;
        loop {
            let holding = self.holding();
            let mut answer = read_store(&*self.store, &self.search_index, &request.read).await?;
            if self.holding() != holding {
                continue;
            }
            if let Read::Page(span) = &request.read {
                (answer.applied, answer.removed_upto) =
                    self.state.read(|r| (r.applied, r.state.removed_upto(span.conversation)));
                let start = SeqRange::new(span.from, span.from);
                let stored = self.store.checkpoint().applied.map(|id| id.index);
                // Otherwise the state may name messages that are not stored yet, or any more.
                let is_in_step =
                    stored == Some(request.applied) && answer.applied == request.applied;
                if is_in_step
                    && holding.has_all(span.conversation, start)
                    && self.lacks_start(&answer.values, span.conversation, span.from)
                {
                    self.store.damage().note(Damage::Unreliable);
                }
            }
            return Ok(HistoryAnswer { held_slots: holding.held, ..answer });
        }
    }

    /// The first answer for which `accept` returns a value: from this server if it holds the slot,
    /// otherwise from another holder.
    async fn read_slot<T>(
        &self,
        slot: Slot,
        request: &HistoryRequest,
        urgency: Urgency,
        accept: &(dyn Fn(HistoryAnswer) -> Option<T> + Sync),
    ) -> Result<T, HistoryError> {
        if self.holding().held.contains(slot)
            && let Some(own) = if_held(self.read_here(request).await)?.and_then(accept)
        {
            return Ok(own);
        }
        self.read_elsewhere(slot, request, urgency, accept).await
    }

    async fn read_elsewhere<T>(
        &self,
        slot: Slot,
        request: &HistoryRequest,
        urgency: Urgency,
        accept: &(dyn Fn(HistoryAnswer) -> Option<T> + Sync),
    ) -> Result<T, HistoryError> {
        let holders = self.holders()?;
        let servers = holders.candidates(&self.state.read(|r| r.state.shards().clone()), slot);
        holders.ask_in_turn(servers, request, urgency, accept).await.ok_or(HistoryError::NoHolder)
    }
}

fn if_held<T>(read: Result<T, HistoryError>) -> Result<Option<T>, HistoryError> {
    match read {
        Err(HistoryError::NoHolder) => Ok(None),
        read => read.map(Some),
    }
}

/// The seq of a message that is among those of `sent`.
fn seq_in(sent: SentIndex, id: MessageId) -> Seq {
    sent.first_seq + id.number.saturating_sub(sent.first_number)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::NodeId;
    use rustchat_chat::rows::Write;
    use rustchat_chat::shards::{Holder, ShardMap};
    use rustchat_chat::state::State;
    use rustchat_store::memory::Memory;
    use rustchat_store::prelude::*;
    use rustchat_store::record::{Checkpoint, LogId};

    #[tokio::test]
    async fn a_state_that_is_older_than_the_store_does_not_vouch_for_its_slots() {
        let store = Arc::new(Memory::new(NodeId(1)));
        let applied = Some(LogId { term: 1, index: LogIndex(9) });
        store.install(Checkpoint { applied, ..Checkpoint::default() }, Vec::new()).await.unwrap();
        let servers = vec![Holder { held: Slots::ALL, ..Holder::default() }];
        let mut state = State::default();
        state.load(Write::Shards(ShardMap { version: 1, servers, ..ShardMap::default() }));
        for (applied, is_readable) in [(8, false), (9, true)] {
            let state = StateReader::fixed(state.clone(), LogIndex(applied));
            let history = History::local(store.clone(), state);
            assert_eq!(
                history.holding().has_all(ConversationId(1), SeqRange::new(Seq(1), Seq(5))),
                is_readable
            );
        }
    }
}
