//! Decodes the values in which the history is stored and sent between servers.

use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, LogIndex, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_store::record::Row;
use rustchat_wire::{WireError, client, stored};

/// The encoded runs that one log entry has added to a conversation, after their first seq.
pub(super) type Value = (Seq, Bytes);
pub(super) type Values = Vec<Value>;

pub(super) const ALL_SEQS: SeqRange = SeqRange { from: Seq::ZERO, to: Seq::MAX };

/// The runs of a page, cut to these seqs.
pub(super) fn runs_in(page: Values, seqs: SeqRange) -> Result<Vec<Run>, WireError> {
    let mut all = Vec::new();
    for (_, value) in page {
        let (runs, _) = stored::decode_runs(value)?;
        all.extend(runs.into_iter().filter_map(|run| client::cut(run, seqs.from, seqs.to)));
    }
    Ok(all)
}

/// The first run of a page, cut to these seqs, and the index of its log entry.
pub(super) fn first_run(
    page: &[Value],
    seqs: SeqRange,
) -> Result<Option<(Run, LogIndex)>, WireError> {
    let Some((_, value)) = page.first() else { return Ok(None) };
    let (runs, index) = stored::decode_runs(value.clone())?;
    let run = runs.into_iter().find_map(|run| client::cut(run, seqs.from, seqs.to));
    Ok(run.map(|run| (run, index)))
}

/// `None` if the value cannot be read.
pub(super) fn last_seq(value: &Bytes) -> Option<Seq> {
    let (runs, _) = stored::decode_runs(value.clone()).ok()?;
    runs.last().map(Run::last_seq)
}

/// The conversation and the seqs of a row of history.
pub fn extent_of(row: &Row) -> Result<(ConversationId, SeqRange), WireError> {
    let (conversation, first) = stored::parse_history_key(&row.key)?;
    let (runs, _) = stored::decode_runs(row.value.clone())?;
    Ok((conversation, SeqRange::new(first, runs.last().map_or(first, Run::last_seq))))
}

pub(super) fn total_bytes(page: &[Value]) -> u64 {
    page.iter().map(|(_, value)| value.len() as u64).sum()
}
