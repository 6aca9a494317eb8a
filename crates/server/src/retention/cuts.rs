//! Finds the messages that are beyond a limit, the oldest of all conversations first.

use super::ROWS_PER_COMMAND;
use super::pages::{Pages, read};
use crate::history::{HistoryError, is_lost};
use rustchat_chat::ids::{ConversationId, DeviceId, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::shards::{Slots, range_of, slot_of};
use rustchat_chat::space::{
    Adjustment, DeviceAdjustment, HistoryAdjustment, HistorySpace, LastRemoved, Retention,
    counted_bytes,
};
use rustchat_chat::state::State;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// Messages that one command removes at most, so that a long history shrinks while it is read.
const MESSAGES_PER_COMMAND: u64 = 100_000;
/// Bytes read from a conversation at a time. Each one in a command has such a page in memory.
const PAGE_BYTES: usize = 32 << 10;
/// A conversation is cut once a message exceeds the age limit by 1 %, or by this many milliseconds
/// if that is less. Otherwise each message would need its own log entry.
const AGE_SLACK_MS: u64 = 3_600_000;
/// For the same reason, a cut by size frees the limit divided by this.
const SIZE_SLACK: u64 = 20;

/// What the planner needs of the state.
pub(crate) struct Limits {
    version: u64,
    retention: Retention,
    pub(super) bytes: u64,
    pub(super) histories: Vec<(ConversationId, Seq, HistorySpace)>,
}

impl Limits {
    pub(crate) fn of(state: &State) -> Self {
        let space = state.meta().space;
        let histories = state.message_histories().filter(|(_, last, own)| *last > own.removed_upto);
        let histories = histories.collect();
        Self { version: space.version, retention: space.retention, bytes: space.bytes, histories }
    }

    /// Drops the size limits, for use while the byte counts may be too high.
    pub(super) fn keep_only_ages(&mut self) {
        self.retention.max_bytes = 0;
        self.histories.iter_mut().for_each(|(.., own)| own.retention.max_bytes = 0);
    }

    /// The limits as they would be with this retention of a room, or of the cluster.
    pub(crate) fn with(mut self, room: Option<ConversationId>, new: Retention) -> Self {
        match room {
            Some(room) => {
                self.histories.retain(|(id, ..)| *id == room);
                self.histories.iter_mut().for_each(|(.., own)| own.retention = new);
                self.retention.max_bytes = 0;
            }
            None => self.retention = new,
        }
        self
    }
}

/// Bytes to remove.
const fn excess(bytes: u64, max_bytes: u64) -> u64 {
    if max_bytes == 0 || bytes <= max_bytes {
        0
    } else {
        bytes - max_bytes + max_bytes / SIZE_SLACK
    }
}

/// A message without its text.
#[derive(Clone, Copy)]
struct Message {
    position: LastRemoved,
    /// The device whose byte count includes it, if any.
    device: Option<DeviceId>,
    bytes: u64,
    is_note: bool,
}

fn messages(run: &Run) -> impl Iterator<Item = Message> {
    run.bodies.iter().zip(0..).map(|(body, offset)| Message {
        position: LastRemoved {
            number: run.first_number + offset,
            conversation: run.conversation,
            seq: run.first() + offset,
            at_ms: run.at_ms,
        },
        device: (run.group == 0).then_some(run.device),
        bytes: counted_bytes(body),
        is_note: body.is_change() || (run.is_note(body) && !is_lost(run)),
    })
}

/// Reads the history for one plan. An unreadable slot is tried only once, since each attempt is
/// slow.
struct Reader<'a> {
    history: &'a dyn Pages,
    unreachable: Slots,
}

impl Reader<'_> {
    /// Empty if the first of these messages cannot be read now.
    async fn read(
        &mut self,
        id: ConversationId,
        SeqRange { from, to }: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<Run>, HistoryError> {
        let slot = slot_of(id, from);
        if !self.unreachable.contains(slot) {
            match read(self.history, id, SeqRange::new(from, to.min(range_of(from).to)), max_bytes)
                .await
            {
                Ok(runs) if runs.first().is_some_and(|run| run.first() == from) => {
                    return Ok(runs);
                }
                Ok(_) | Err(HistoryError::NoHolder) => self.unreachable.set(slot, true),
                Err(error) => return Err(error),
            }
        }
        Ok(Vec::new())
    }
}

/// A conversation that has a limit.
struct Candidate {
    /// Seqs of the first message that is kept so far, and of the last one.
    next: Seq,
    last: Seq,
    /// Messages before this time are too old; those before `overdue_ms` cause a cut.
    expired_ms: u64,
    overdue_ms: u64,
    excess: u64,
    /// The messages from `next` on that were read.
    page: VecDeque<Message>,
}

impl Candidate {
    fn new(last: Seq, own: HistorySpace, cluster: Retention, now_ms: u64) -> Self {
        let ages = [own.retention.max_age_s, cluster.max_age_s];
        let age_ms = ages.into_iter().find(|age| *age > 0).unwrap_or(u64::MAX).saturating_mul(1000);
        let expired_ms = now_ms.saturating_sub(age_ms);
        Self {
            next: own.removed_upto + 1,
            last,
            expired_ms,
            overdue_ms: expired_ms.saturating_sub(AGE_SLACK_MS.min(age_ms / 100)),
            excess: excess(own.bytes, own.retention.max_bytes),
            page: VecDeque::new(),
        }
    }

    /// The message at `next`; `None` if there is none, or it cannot be read now.
    async fn first(
        &mut self,
        reader: &mut Reader<'_>,
        id: ConversationId,
    ) -> Result<Option<Message>, HistoryError> {
        if self.page.is_empty() && self.next <= self.last {
            let runs = reader.read(id, SeqRange::new(self.next, self.last), PAGE_BYTES).await?;
            self.page.extend(runs.iter().flat_map(messages));
        }
        Ok(self.page.front().copied())
    }
}

/// The cuts for one command.
#[derive(Default)]
pub(crate) struct Plan {
    pub messages: u64,
    /// Some messages could not be read, and may be beyond a limit, too.
    pub is_partial: bool,
    /// If a size limit removes messages: the conversations that are cut, each with its last seq.
    pub(super) by_size: BTreeMap<ConversationId, Seq>,
    version: u64,
    histories: BTreeMap<ConversationId, HistoryAdjustment>,
    devices: BTreeMap<DeviceId, DeviceAdjustment>,
}

impl Plan {
    /// Whether further messages may be beyond a limit, too.
    pub(crate) fn is_full(&self) -> bool {
        let rows = self.histories.len().max(self.devices.len());
        rows >= ROWS_PER_COMMAND || self.messages >= MESSAGES_PER_COMMAND
    }

    fn add(&mut self, message: Message) {
        self.messages += 1;
        let history = self.histories.entry(message.position.conversation).or_default();
        history.conversation = message.position.conversation;
        history.remove_upto = message.position.seq;
        history.bytes -= message.bytes.cast_signed();
        history.notes += u64::from(message.is_note);
        if let Some(id) = message.device {
            let device = self.devices.entry(id).or_default();
            device.device = id;
            device.bytes -= message.bytes.cast_signed();
            device.last_removed = device.last_removed.max(message.position);
        }
    }

    pub(super) fn into_adjustment(self) -> Adjustment {
        Adjustment {
            version: self.version,
            histories: self.histories.into_values().collect(),
            devices: self.devices.into_values().collect(),
            recounted: None,
        }
    }
}

#[derive(Default)]
pub(crate) struct Planner {
    /// Seq and time of each conversation's oldest message, so that only cuts read the store.
    oldest: BTreeMap<ConversationId, (Seq, u64)>,
}

impl Planner {
    /// # Errors
    /// This server's store cannot be read.
    pub(crate) async fn plan(
        &mut self,
        history: &dyn Pages,
        limits: Limits,
        now_ms: u64,
    ) -> Result<Plan, HistoryError> {
        let mut reader = Reader { history, unreachable: Slots::NONE };
        let mut of_all = excess(limits.bytes, limits.retention.max_bytes);
        let mut candidates = BTreeMap::new();
        let mut by_time = BTreeSet::new();
        for (id, last, own) in limits.histories {
            let one = Candidate::new(last, own, limits.retention, now_ms);
            let is_large = of_all > 0 || one.excess > 0;
            if (is_large || one.overdue_ms > 0)
                && let Some(at_ms) = self.time_of(&mut reader, id, one.next).await?
                && (is_large || at_ms < one.overdue_ms)
            {
                by_time.insert((at_ms, id));
                candidates.insert(id, one);
            }
        }
        let mut plan = Plan { version: limits.version, ..Plan::default() };
        let mut has_sizes = false;
        // Cuts by age or by a room's size come first, because they also reduce the cluster's size.
        for is_for_all in [false, true] {
            let mut queue = std::mem::take(&mut by_time);
            while !plan.is_full()
                && let Some((at_ms, id)) = queue.pop_first()
            {
                let Some(one) = candidates.get_mut(&id) else { continue };
                // Messages that cannot be read may be the oldest of all.
                let is_oldest = is_for_all && of_all > 0 && reader.unreachable.is_empty();
                let is_young = at_ms >= one.expired_ms;
                if is_young && one.excess == 0 && !is_oldest {
                    by_time.insert((at_ms, id));
                    continue;
                }
                let Some(message) = one.first(&mut reader, id).await? else { continue };
                plan.add(message);
                has_sizes |= is_young;
                one.page.pop_front();
                one.next = message.position.seq + 1;
                one.excess = one.excess.saturating_sub(message.bytes);
                of_all = of_all.saturating_sub(message.bytes);
                queue.extend(
                    one.first(&mut reader, id).await?.map(|next| (next.position.at_ms, id)),
                );
            }
        }
        let cut = candidates.iter().filter(|(id, _)| has_sizes && plan.histories.contains_key(id));
        let by_size = cut.map(|(id, one)| (*id, one.last)).collect();
        Ok(Plan { by_size, is_partial: !reader.unreachable.is_empty(), ..plan })
    }

    async fn time_of(
        &mut self,
        reader: &mut Reader<'_>,
        id: ConversationId,
        seq: Seq,
    ) -> Result<Option<u64>, HistoryError> {
        if let Some((_, at_ms)) = self.oldest.get(&id).filter(|(known, _)| *known == seq) {
            return Ok(Some(*at_ms));
        }
        let at_ms = reader.read(id, SeqRange::new(seq, seq), 1).await?.first().map(|run| run.at_ms);
        self.oldest.extend(at_ms.map(|at_ms| (id, (seq, at_ms))));
        Ok(at_ms)
    }
}
