//! Checks and prints a stopped server's data without changing it. The caller supplies the decoder
//! for commands in log entries.

mod deletions;
mod exports;
mod print;
mod report;
mod rows;
mod seqs;
mod stopped;
mod survey;
#[cfg(test)]
mod tests;
mod verify;

pub use crate::location::DataLocation;
pub use exports::Exports;
pub use report::{Replay, Report};
pub use rows::contradiction;
pub use seqs::Seqs;
pub use stopped::{Decode, StoppedStore, StoreSummary};
pub use survey::{Survey, survey};

use super::record::Table;
use super::{SnapshotPage, StoreError, unreadable};
use rustchat_chat::ids::{ClusterId, LogIndex};
use rustchat_chat::state::State;
use rustchat_wire::stored;
use std::io::Write as Out;

/// Checks a stopped server's data and prints what it holds, one line for each user, conversation,
/// room, file and message:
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
    let (head, mut state) = load(stopped)?;
    let entries = stopped.entries();
    let from = head.checkpoint.applied.map_or(LogIndex::ZERO, |applied| applied.index + 1);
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
        files: 0,
        file_bytes: 0,
        shards: state.shards().clone(),
        replay: None,
        broken: head.broken.clone(),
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

/// Loads the state, and completes the summary with what the log and the state show.
fn load(stopped: &dyn StoppedStore) -> Result<(StoreSummary, State), StoreError> {
    let mut head = stopped.head();
    let (state, contradiction) = rows::load(stopped.load()?);
    let broken = head.broken.take().or_else(|| verify::log(&head, stopped.entries()));
    head.broken = broken.or(contradiction);
    // A server saves the cluster's ID shortly after it has applied it, and can stop in between.
    let applied = Some(state.meta().cluster).filter(|id| *id != ClusterId::default());
    head.identity.cluster = head.identity.cluster.or(applied);
    Ok((head, state))
}

/// Prints and counts all messages, and checks the history for gaps.
fn scan_history(
    stopped: &dyn StoppedStore,
    out: &mut dyn Out,
    report: &mut Report,
    state: &State,
) -> Result<verify::HistoryCheck, StoreError> {
    let mut history = verify::HistoryCheck::new(state, report.held_slots());
    let mut after = None;
    let Some(applied) = report.checkpoint.applied else { return Ok(history) };
    while let Some(SnapshotPage { rows, last }) =
        stopped.export(after, applied.index).map_err(StoreError::in_history)?
    {
        after = Some(last);
        for row in rows {
            match row.table {
                Table::Exports => {
                    history.add_exports(&row)?;
                    continue;
                }
                Table::History => history.row(&row)?,
                _ => continue,
            }
            for run in stored::decode_runs(row.value).map_err(unreadable)?.0 {
                history.seqs.take(&run);
                let first = state.removed_upto(run.conversation) + 1;
                if run.conversation.is_shelf() {
                    let chunks = run.messages().filter(|(seq, _)| *seq >= first);
                    report.file_bytes +=
                        chunks.map(|(_, body)| body.data().len() as u64).sum::<u64>();
                    continue;
                }
                // A row that also has later messages keeps placeholders for the removed ones.
                let removed = run.messages().take_while(|(seq, _)| *seq < first);
                let gone = removed.take_while(|(_, body)| body.is_deleted()).count();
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
