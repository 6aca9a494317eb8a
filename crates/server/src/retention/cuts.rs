//! Finds the messages that are beyond a limit, the oldest of all conversations first.

use super::ROWS_PER_COMMAND;
use super::pages::Pages;
use crate::handle::ServerHandle;
use crate::history::{History, HistoryError};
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

/// The part of the state that the planner needs.
pub(super) struct Limits {
    version: u64,
    retention: Retention,
    pub(super) bytes: u64,
    pub(super) histories: Vec<(ConversationId, Seq, HistorySpace)>,
}

impl Limits {
    pub(super) fn of(state: &State) -> Self {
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
    pub(super) fn with(mut self, room: Option<ConversationId>, new: Retention) -> Self {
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
    /// Also true for a lost message, which may have been a note. Each note that is missed would hide
    /// an unread message.
    is_note: bool,
}

fn messages(run: &Run) -> impl Iterator<Item = Message> {
    run.bodies.iter().zip(0..).map(|(body, offset)| Message {
        position: LastRemoved {
            number: run.first_number + offset,
            conversation: run.conversation,
            seq: run.first_seq + offset,
            at_ms: run.at_ms,
        },
        device: run.is_from_device().then_some(run.device),
        bytes: counted_bytes(body),
        is_note: body.is_change() || run.is_note(body),
    })
}

/// Reads the history for one plan. An unreadable slot is tried only once, since each attempt is
/// slow.
struct PlanReader<'a> {
    history: &'a dyn Pages,
    unreachable: Slots,
}

impl PlanReader<'_> {
    /// Empty if the first of these messages cannot be read now.
    async fn read(
        &mut self,
        id: ConversationId,
        SeqRange { from, to }: SeqRange,
        max_bytes: usize,
    ) -> Result<Vec<Run>, HistoryError> {
        let slot = slot_of(id, from);
        if !self.unreachable.contains(slot) {
            let seqs = SeqRange::new(from, to.min(range_of(from).to));
            match self.history.read(id, seqs, max_bytes).await {
                Ok(runs) if runs.first().is_some_and(|run| run.first_seq == from) => {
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
struct LimitedHistory {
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

impl LimitedHistory {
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
        reader: &mut PlanReader<'_>,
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
pub struct Plan {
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
    pub fn is_full(&self) -> bool {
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

    pub(super) fn into_adjustment(mut self, state: &State) -> Adjustment {
        // Lost messages were counted as notes, but the room knows how many there can be.
        for cut in self.histories.values_mut() {
            if let Some(room) = state.room(cut.conversation) {
                let most = room.notes_upto(cut.remove_upto);
                cut.notes = cut.notes.min(most.saturating_sub(room.row.space.removed_notes));
            }
        }
        Adjustment {
            version: self.version,
            histories: self.histories.into_values().collect(),
            devices: self.devices.into_values().collect(),
            recounted: None,
        }
    }
}

#[derive(Default)]
pub(super) struct Planner {
    /// Seq and time of each conversation's oldest message, so that only cuts read the store.
    oldest: BTreeMap<ConversationId, (Seq, u64)>,
}

impl Planner {
    /// # Errors
    /// This server's store cannot be read.
    pub(super) async fn plan(
        &mut self,
        history: &dyn Pages,
        limits: Limits,
        now_ms: u64,
    ) -> Result<Plan, HistoryError> {
        let mut cutter = Cutter {
            reader: PlanReader { history, unreachable: Slots::NONE },
            cluster_excess: excess(limits.bytes, limits.retention.max_bytes),
            candidates: BTreeMap::new(),
            by_time: BTreeSet::new(),
            plan: Plan { version: limits.version, ..Plan::default() },
            has_cut_by_size: false,
        };
        for (id, last, own) in limits.histories {
            let limited = LimitedHistory::new(last, own, limits.retention, now_ms);
            let is_large = cutter.cluster_excess > 0 || limited.excess > 0;
            if (is_large || limited.overdue_ms > 0)
                && let Some(at_ms) = self.time_of(&mut cutter.reader, id, limited.next).await?
                && (is_large || at_ms < limited.overdue_ms)
            {
                cutter.by_time.insert((at_ms, id));
                cutter.candidates.insert(id, limited);
            }
        }
        // Cuts by age or by a room's size come first, because they also reduce the cluster's size.
        cutter.cut_oldest(Pass::OwnLimits).await?;
        cutter.cut_oldest(Pass::ClusterSize).await?;
        Ok(cutter.finish())
    }

    async fn time_of(
        &mut self,
        reader: &mut PlanReader<'_>,
        id: ConversationId,
        seq: Seq,
    ) -> Result<Option<u64>, HistoryError> {
        if let Some((_, at_ms)) = self.oldest.get(&id).filter(|(oldest, _)| *oldest == seq) {
            return Ok(Some(*at_ms));
        }
        let at_ms = reader.read(id, SeqRange::new(seq, seq), 1).await?.first().map(|run| run.at_ms);
        self.oldest.extend(at_ms.map(|at_ms| (id, (seq, at_ms))));
        Ok(at_ms)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pass {
    OwnLimits,
    ClusterSize,
}

/// A plan in the making.
struct Cutter<'a> {
    reader: PlanReader<'a>,
    /// Bytes that must still go for the cluster's limit.
    cluster_excess: u64,
    candidates: BTreeMap<ConversationId, LimitedHistory>,
    /// The candidates, by the time of their oldest message that is kept so far.
    by_time: BTreeSet<(u64, ConversationId)>,
    plan: Plan,
    has_cut_by_size: bool,
}

impl Cutter<'_> {
    async fn cut_oldest(&mut self, pass: Pass) -> Result<(), HistoryError> {
        let mut queue = std::mem::take(&mut self.by_time);
        while !self.plan.is_full()
            && let Some((at_ms, id)) = queue.pop_first()
        {
            let is_for_cluster = pass == Pass::ClusterSize && self.may_cut_for_cluster();
            let Some(limited) = self.candidates.get_mut(&id) else { continue };
            let is_young = at_ms >= limited.expired_ms;
            if is_young && limited.excess == 0 && !is_for_cluster {
                self.by_time.insert((at_ms, id));
                continue;
            }
            let Some(message) = limited.first(&mut self.reader, id).await? else { continue };
            self.plan.add(message);
            self.has_cut_by_size |= is_young;
            self.cluster_excess = self.cluster_excess.saturating_sub(message.bytes);
            limited.page.pop_front();
            limited.next = message.position.seq + 1;
            limited.excess = limited.excess.saturating_sub(message.bytes);
            let next = limited.first(&mut self.reader, id).await?;
            queue.extend(next.map(|next| (next.position.at_ms, id)));
        }
        Ok(())
    }

    /// Messages that cannot be read may be the oldest of all, and no newer ones go in their place.
    fn may_cut_for_cluster(&self) -> bool {
        self.cluster_excess > 0 && self.reader.unreachable.is_empty()
    }

    fn finish(mut self) -> Plan {
        if self.has_cut_by_size {
            self.candidates.retain(|id, _| self.plan.histories.contains_key(id));
            self.plan.by_size = self.candidates.iter().map(|(id, cut)| (*id, cut.last)).collect();
        }
        Plan { is_partial: !self.reader.unreachable.is_empty(), ..self.plan }
    }
}

/// The first cuts that a new retention of a room, or of the cluster, would cause.
pub async fn preview(
    server: &ServerHandle,
    history: &History,
    room: Option<ConversationId>,
    retention: Retention,
) -> Result<Plan, HistoryError> {
    let limits = server.state.read(|r| Limits::of(&r.state)).with(room, retention);
    Planner::default().plan(history, limits, server.node.now_ms()).await
}
