//! Checks and prints a stopped server's data without changing it. The caller supplies the decoder
//! for commands in log entries.

mod deletions;
mod exports;
mod print;
mod rows;
mod seqs;
mod survey;
#[cfg(test)]
mod tests;
mod verify;

pub use exports::Exports;
pub use rows::contradiction;
pub use seqs::Seqs;
pub use survey::{Survey, survey};
pub use verify::Replay;

use super::record::{Checkpoint, LogBounds, LogEntry, LogId, Table, Vote};
use super::tables::{self, Page};
use super::{Identity, StoreError, embedded};
use rustchat_chat::command::Command;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::shards::{SLOTS, ShardMap, Slots};
use rustchat_chat::state::State;
use rustchat_chat::write::Write;
use rustchat_wire::stored;
use std::collections::BTreeMap;
use std::io::Write as Out;
use std::path::PathBuf;

/// Decodes the time and the commands of a log entry; Raft's own entries have no commands.
pub(crate) type Decode<'a> = &'a dyn Fn(&LogEntry) -> Result<(u64, Vec<Command>), StoreError>;

#[derive(Clone, Debug)]
pub enum DataLocation {
    Directory(PathBuf),
    Database(crate::location::DatabaseLocation),
}

/// What the data says about the server.
#[derive(Clone, Debug)]
pub struct StoreSummary {
    pub identity: Identity,
    pub bounds: LogBounds,
    pub vote: Option<Vote>,
    pub committed: Option<LogId>,
    pub checkpoint: Checkpoint,
    /// Why a server would refuse to start with this data.
    pub broken: Option<String>,
}

/// Read access to a stopped server's data.
pub trait StoppedStore {
    fn head(&self) -> StoreSummary;

    /// The entries of the log, by index.
    fn entries(&self) -> &BTreeMap<u64, LogEntry>;

    /// See [`super::Store::load`].
    fn load(&self) -> Result<Vec<Write>, StoreError>;

    /// See [`super::Store::export`].
    fn export(
        &self,
        after: Option<(u64, ConversationId)>,
        upto: u64,
    ) -> Result<Option<Page>, StoreError>;

    /// See [`super::Store::hash_at`].
    fn hash_at(&self, index: u64) -> Result<Option<[u8; 32]>, StoreError>;
}

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    pub identity: Identity,
    pub bounds: LogBounds,
    /// The last saved vote.
    pub vote: Option<Vote>,
    /// How far the log is known to be committed.
    pub committed: Option<LogId>,
    /// The checkpoint: how far the state has applied the log.
    pub checkpoint: Checkpoint,
    pub users: u64,
    /// Direct conversations.
    pub conversations: u64,
    pub rooms: u64,
    /// The number of messages, including the notes in rooms.
    pub messages: u64,
    pub shards: ShardMap,
    /// Log entries that the state has not applied yet.
    pub pending: u64,
    /// How the rolling hash was verified; `None` if no replay was requested.
    pub replay: Option<Replay>,
    /// The first inconsistency found; `None` if the data is consistent.
    pub broken: Option<String>,
}

impl Report {
    fn held(&self) -> Slots {
        self.shards.held_by(self.identity.raft_id)
    }

    /// The server's part of the history, in words; `None` if it is neither sharded nor incomplete.
    pub fn part(&self) -> Option<String> {
        let part = format!("{} of {SLOTS} slots", self.held().len());
        match (self.held() & self.shards.incomplete).len() {
            0 => self.shards.is_sharded().then_some(part),
            count => Some(format!("{part}, {count} of them incomplete")),
        }
    }
}

/// Checks a stopped server's data and prints what it holds, one line for each user, conversation,
/// room and message:
///
/// `message ID conversation ID seq N from USER text TEXT`
///
/// Messages in log entries that are not applied yet have `-` as their seq, because they may still
/// be replaced. Control characters in texts are escaped. With `replay`, a log that was never purged
/// is applied again from its first entry and must produce the same state and rolling hash.
///
/// # Errors
/// `NotOurs` if a process uses the data or there is none, `Corrupt` if it cannot be read,
/// `Unavailable` if a database does not answer, and `Io` if the output cannot be written.
pub fn check(
    stopped: &dyn StoppedStore,
    out: &mut dyn Out,
    decode: Decode<'_>,
    replay: bool,
) -> Result<Report, StoreError> {
    let head = stopped.head();
    let entries = stopped.entries();
    let (mut state, contradiction) = rows::load(stopped.load()?);
    let from = head.checkpoint.applied.map_or(0, |applied| applied.index + 1);
    let mut report = Report {
        identity: head.identity,
        bounds: head.bounds,
        vote: head.vote,
        committed: head.committed,
        pending: entries.range(from..).count() as u64,
        checkpoint: head.checkpoint.clone(),
        users: 0,
        conversations: 0,
        rooms: 0,
        messages: 0,
        shards: state.shards().clone(),
        replay: None,
        broken: head.broken.clone().or_else(|| verify::log(&head, entries)).or(contradiction),
    };
    print::head(out, &report)?;
    print::state(out, &mut report, &state)?;
    let history = scan_history(stopped, out, &mut report, &state)?;
    report.broken = report.broken.or(history.end(&state)).or(check_recorded_hash(stopped, &head)?);
    if replay {
        let (how, broken) = verify::replay(&head, entries, &state, &history, decode)?;
        report.replay = Some(how);
        report.broken = report.broken.or(broken);
    }
    print::pending(out, &mut state, entries, from, decode)?;
    print::end(out, &report)?;
    Ok(report)
}

/// Prints and counts all messages, and checks the history for gaps.
fn scan_history(
    stopped: &dyn StoppedStore,
    out: &mut dyn Out,
    report: &mut Report,
    state: &State,
) -> Result<verify::History, StoreError> {
    let mut history = verify::History::new(state, report.held());
    let mut after = None;
    let Some(applied) = report.checkpoint.applied else { return Ok(history) };
    while let Some((rows, place)) = stopped.export(after, applied.index)? {
        after = Some(place);
        for row in rows {
            match row.table {
                Table::Exports => {
                    history.add_exports(&row)?;
                    continue;
                }
                Table::History => history.row(&row)?,
                _ => continue,
            }
            for run in stored::decode_runs(row.value).map_err(tables::unreadable)?.0 {
                history.take(&run);
                // A row that also has later messages keeps placeholders for the removed ones.
                let first = state.removed_upto(run.conversation) + 1;
                let places = run.bodies.iter().zip(run.first_seq..first);
                let gone = places.take_while(|(body, _)| body.is_deleted()).count();
                let run = run.part(gone, usize::MAX);
                report.messages += run.count();
                print::run(out, state, &run, true)?;
            }
        }
    }
    Ok(history)
}

/// Checks that the hash stored for the last applied entry equals the checkpoint's hash.
fn check_recorded_hash(
    stopped: &dyn StoppedStore,
    head: &StoreSummary,
) -> Result<Option<String>, StoreError> {
    let Some(applied) = head.checkpoint.applied else { return Ok(None) };
    let same = stopped.hash_at(applied.index)? == Some(head.checkpoint.hash);
    let text =
        || format!("the rolling hash at entry {} differs from the recorded one", applied.index);
    Ok((!same).then(text))
}
