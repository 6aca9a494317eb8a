//! Fills the gaps in the history of a stopped server, after a recovery or a restore, with the
//! messages in other backups of its cluster.

use crate::check::inspect;
use crate::manifest::{Header, unhex};
use crate::restore::is_small;
use crate::stopped::{catch_up, committed};
use crate::{BackupError, damaged};
use rustchat_chat::command::Command;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, LogIndex, MessageId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::shards::{ShardCommand, Slots, ranges, slot_of};
use rustchat_chat::space::{Adjustment, DeviceAdjustment, LastRemoved, SpaceCommand};
use rustchat_chat::state::State;
use rustchat_raft::{Committed, recovery};
use rustchat_server::history::extent_of;
use rustchat_store::record::{Row, Table};
use rustchat_store::shards::Adoption;
use rustchat_store::{SnapshotPage, Store, StoreError};
use rustchat_wire::{WireError, log, stored};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use tokio::runtime::Handle;

/// Bytes of rows that are collected before they are written, with a sync for each conversation.
const BUFFER: usize = 64 << 20;
/// Devices in one command, which has to fit into a log entry.
const DEVICES_PER_COMMAND: usize = 256;

/// The messages that a store lacks: by conversation and first seq, the last seq.
#[derive(Debug, Default)]
struct Gaps(BTreeMap<(ConversationId, Seq), Seq>);

/// How many messages and files a merge added, and how many are still missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Merged {
    pub added: u64,
    pub missing: u64,
    pub added_files: u64,
    pub missing_files: u64,
}

/// A merge into one store. It may be interrupted and repeated. Its methods must be called within a
/// runtime, and block.
pub struct Merge {
    store: Arc<dyn Store>,
    state: State,
    gaps: Gaps,
    buffer: BTreeMap<ConversationId, Vec<(Seq, bytes::Bytes)>>,
    buffered: usize,
}

#[expect(clippy::disallowed_methods, reason = "it runs offline, outside a server")]
fn wait<T>(future: impl Future<Output = T>) -> T {
    Handle::current().block_on(future)
}

fn unreadable(error: WireError) -> StoreError {
    StoreError::corrupt(format!("the data holds {error}"))
}

/// Visits all rows of history, in order of their conversations and seqs.
fn visit_history(
    store: &dyn Store,
    mut visit: impl FnMut(&Row) -> Result<(), StoreError>,
) -> Result<(), StoreError> {
    let upto = store.checkpoint().applied.map_or(LogIndex::ZERO, |id| id.index);
    let mut after = None;
    while let Some(SnapshotPage { rows, last }) =
        wait(store.export(after, upto, limits::SNAPSHOT_PAGE))?
    {
        after = Some(last);
        rows.iter().filter(|row| row.table == Table::History).try_for_each(&mut visit)?;
    }
    Ok(())
}

impl Gaps {
    fn of(store: &dyn Store, state: &State) -> Result<Self, StoreError> {
        let mut gaps = Self::default();
        let mut seen = BTreeMap::new();
        let mut record = |id, first: Seq, last: Seq| {
            let seen = seen.entry(id).or_insert_with(|| state.removed_upto(id));
            if first > *seen + 1 {
                gaps.0.insert((id, *seen + 1), first - 1);
            }
            *seen = last.max(*seen);
        };
        visit_history(store, |row| {
            let (id, seqs) = extent_of(row).map_err(unreadable)?;
            record(id, seqs.from, seqs.to);
            Ok(())
        })?;
        state.histories().for_each(|(id, last, _)| record(id, last + 1, last));
        Ok(gaps)
    }

    fn contains(&self, id: ConversationId, seq: Seq) -> bool {
        self.0.range((id, Seq::ZERO)..=(id, seq)).next_back().is_some_and(|(_, last)| seq <= *last)
    }

    fn messages(&self) -> u64 {
        let gaps = self.0.iter().filter(|((id, _), _)| !id.is_shelf());
        gaps.map(|((_, first), last)| SeqRange::new(*first, *last).count()).sum()
    }

    fn files(&self) -> u64 {
        let shelves = self.0.keys().map(|(id, _)| id).filter(|id| id.is_shelf());
        shelves.collect::<BTreeSet<_>>().len() as u64
    }

    fn slots(&self) -> Slots {
        let slots = self.0.iter().flat_map(|((id, first), last)| {
            ranges(SeqRange::new(*first, *last)).map(move |seqs| slot_of(*id, seqs.from))
        });
        slots.collect()
    }
}

impl Merge {
    /// Applies the rest of the log, so that the store knows all deletions.
    ///
    /// # Errors
    /// `Refused` if the cluster has other servers: their copies would keep the gaps.
    pub fn begin(store: Arc<dyn Store>) -> Result<Self, BackupError> {
        if !wait(recovery::is_alone(&*store))? {
            return Err(BackupError::Refused(
                "this server is not the only member of its cluster: merge after `recover quorum` \
                 or `backup restore`, before other servers join"
                    .into(),
            ));
        }
        let state = apply_log(&store)?;
        let gaps = Gaps::of(&*store, &state)?;
        Ok(Self { store, state, gaps, buffer: BTreeMap::new(), buffered: 0 })
    }

    /// Checks that the backup is of an earlier position in this server's log. In any other backup,
    /// the same seqs may belong to other messages, or to the chunks of other files.
    pub fn accepts(&self, head: &Header) -> Result<(), BackupError> {
        let meta = self.state.meta();
        let cluster = ClusterId::parse(&head.cluster);
        let is_former = cluster.is_some_and(|cluster| meta.former.contains(&cluster));
        if !is_former && cluster != Some(meta.cluster) {
            let text = format!("it is a backup of another cluster, {}", head.cluster);
            return Err(BackupError::Refused(text));
        }
        // The entry of this server's recovery or restore. A restore changes the hash there.
        let fork = self.store.checkpoint().membership_id.unwrap_or_default();
        let is_earlier = match wait(self.store.hash_at(head.applied.index))? {
            _ if is_former && fork == head.applied.into() => true,
            Some(hash) => Some(hash) == unhex(&head.hash),
            None => head.applied.index < fork.index && head.applied.term <= fork.term,
        };
        is_earlier.then_some(()).ok_or_else(|| {
            BackupError::Refused(format!(
                "it has log entries up to {} that this server never had: restore this backup \
                 instead, and merge the older ones",
                head.applied.index
            ))
        })
    }

    /// Adds the messages of a backup that was checked and [accepted](Self::accepts).
    pub fn add(&mut self, from: impl Read) -> Result<(), BackupError> {
        let mut state = State::default();
        let checked = inspect(from, |_, rows| {
            for row in rows {
                if is_small(&row) {
                    state.load(stored::write_of(&row).map_err(damaged)?);
                } else {
                    self.take(row)?;
                }
            }
            Ok(())
        })?;
        let applied = checked.head.applied.index;
        let has_log = self.store.bounds().purged.is_none_or(|purged| purged.index <= applied);
        if has_log && state.meta().cluster == self.state.meta().cluster {
            self.replay(state, applied, unhex(&checked.head.hash).unwrap_or_default())?;
        }
        Ok(self.flush()?)
    }

    /// Replays this server's log on a backup's state: acknowledged messages are only in the log if
    /// their holders were behind. Stops at an entry whose hash differs from the stored one.
    fn replay(
        &mut self,
        mut state: State,
        applied: LogIndex,
        mut hash: [u8; 32],
    ) -> Result<(), StoreError> {
        let end = self.store.bounds().last.map_or(LogIndex::ZERO, |id| id.index + 1);
        for from in applied.next().through(end.previous()).step_by(limits::APPLY_ENTRIES) {
            let to = end.min(from + limits::APPLY_ENTRIES as u64);
            for entry in wait(self.store.read(from, to))? {
                let entry = committed(entry)?;
                let Some(rows) = rows_of(&mut state, &entry) else { return Ok(()) };
                hash = stored::next_hash(&hash, &rows);
                if wait(self.store.hash_at(entry.id.index))?.is_some_and(|own| own != hash) {
                    return Ok(());
                }
                rows.into_iter().try_for_each(|row| self.take(row))?;
            }
        }
        Ok(())
    }

    fn take(&mut self, row: Row) -> Result<(), StoreError> {
        if row.table != Table::History {
            return Ok(());
        }
        let (conversation, seqs) = extent_of(&row).map_err(unreadable)?;
        if self.gaps.contains(conversation, seqs.to) {
            self.buffered += row.value.len();
            // A copy, because the value would keep its whole page in memory.
            self.buffer
                .entry(conversation)
                .or_default()
                .push((seqs.from, row.value.to_vec().into()));
        }
        if self.buffered >= BUFFER { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> Result<(), StoreError> {
        self.buffered = 0;
        let adoption = wait(Adoption::begin(&*self.store));
        for (conversation, values) in std::mem::take(&mut self.buffer) {
            let removed_upto = self.state.removed_upto(conversation);
            let mut bytes = 0;
            let pages = values.split_inclusive(|(_, value)| {
                bytes = value.len() + if bytes < limits::SNAPSHOT_PAGE { bytes } else { 0 };
                bytes >= limits::SNAPSHOT_PAGE
            });
            for page in pages {
                // Rows that are not written remain a gap, which `finish` reports.
                wait(adoption.write(conversation, page.to_vec(), removed_upto))?;
            }
        }
        Ok(())
    }

    /// Records in the log which slots are complete again.
    pub fn finish(mut self) -> Result<Merged, BackupError> {
        wait(self.store.persist())?;
        let left = Gaps::of(&*self.store, &self.state)?;
        let slots = self.state.shards().incomplete - left.slots();
        if !slots.is_empty() {
            // First, so that an interrupted merge leaves no edit of an expired message readable.
            for devices in self.unrecorded_removals(slots)?.chunks(DEVICES_PER_COMMAND) {
                let version = self.state.meta().space.version;
                let devices = devices.to_vec();
                let adjustment = Adjustment { version, devices, ..Adjustment::default() };
                self.commit(&Command::Space(SpaceCommand::Adjust(adjustment)))?;
            }
            self.commit(&Command::Shards(ShardCommand::Complete { slots }))?;
        }
        Ok(Merged {
            added: self.gaps.messages().saturating_sub(left.messages()),
            missing: left.messages(),
            added_files: self.gaps.files().saturating_sub(left.files()),
            missing_files: left.files(),
        })
    }

    fn commit(&mut self, command: &Command) -> Result<(), StoreError> {
        let at_ms = self.state.meta().last_at_ms.saturating_add(1);
        wait(recovery::append_alone(&*self.store, log::encode_command(command), at_ms))?;
        self.state = apply_log(&self.store)?;
        Ok(())
    }

    /// Finds the messages that expired while these slots had lost them, and that still have edits
    /// or reactions. Retention could not record their removal, because it did not know their
    /// devices. Once the slots are complete, only that record keeps the changes hidden.
    fn unrecorded_removals(&self, slots: Slots) -> Result<Vec<DeviceAdjustment>, StoreError> {
        let mut removals: BTreeMap<DeviceId, LastRemoved> = BTreeMap::new();
        visit_history(&*self.store, |row| {
            let (conversation, _) = stored::parse_history_key(&row.key).map_err(unreadable)?;
            let seq = self.state.removed_upto(conversation);
            if !slots.overlaps(conversation, SeqRange::new(Seq::FIRST, seq)) {
                return Ok(());
            }
            for run in stored::decode_runs(row.value.clone()).map_err(unreadable)?.0 {
                for id in run.bodies.iter().filter_map(Body::subject) {
                    if self.is_removal_unrecorded(id)? {
                        // The message's own seq and time are lost.
                        let at_ms = run.at_ms;
                        let removed = LastRemoved { number: id.number, conversation, seq, at_ms };
                        let last = removals.entry(id.device).or_default();
                        *last = removed.max(*last);
                    }
                }
            }
            Ok(())
        })?;
        let adjustment =
            |(device, last_removed)| DeviceAdjustment { device, bytes: 0, last_removed };
        Ok(removals.into_iter().map(adjustment).collect())
    }

    /// Whether a message was sent and is gone, although the state counts it as kept.
    fn is_removal_unrecorded(&self, id: MessageId) -> Result<bool, StoreError> {
        let counts_as_kept = id.is_from_device()
            && self.state.sent(id.device, id.group).is_some_and(|sent| {
                sent.space.last_removed.number < id.number && id.number <= sent.last_number
            });
        if !counts_as_kept {
            return Ok(false);
        }
        let sent = wait(self.store.sent_index(id.device, id.group, id.number))?;
        Ok(sent.is_none_or(|sent| {
            let seq = sent.first_seq + id.number.saturating_sub(sent.first_number);
            seq <= self.state.removed_upto(sent.conversation)
        }))
    }
}

/// Applies an entry. `None` for a poison entry.
fn rows_of(state: &mut State, entry: &Committed) -> Option<Vec<Row>> {
    let commands = entry.items.iter().cloned().map(log::decode_command);
    let commands = commands.collect::<Result<Vec<_>, _>>().ok()?;
    // Raft's own entries change nothing, not even the time.
    if commands.is_empty() {
        return Some(Vec::new());
    }
    let applied = catch_unwind(AssertUnwindSafe(|| state.apply(entry.at_ms, &commands))).ok()?;
    Some(applied.writes.iter().flat_map(|write| stored::rows(entry.id.index, write)).collect())
}

/// Applies the whole log, since this server is the only voter.
fn apply_log(store: &Arc<dyn Store>) -> Result<State, StoreError> {
    let (_, state) = wait(catch_up(store, false))?;
    Ok(state.read(|r| r.state.clone()))
}
