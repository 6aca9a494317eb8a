//! Reads the files of this cluster, whoever asks.

use super::downloads::{Downloads, PartKey};
use super::error::FileError;
use crate::history::{History, HistoryError};
use crate::state_reader::StateReader;
use bytes::Bytes;
use rustchat_chat::files::Shelf;
use rustchat_chat::ids::{ConversationId, SeqRange};
use rustchat_chat::limits::FILE_PART;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::files::{FilePart, FileRange};

/// The stored values of a part are larger than its bytes, and should still come in one page.
const PAGE_BYTES: usize = 2 * FILE_PART as usize;

/// The first bytes of a range. The caller has checked who may read the message.
pub(crate) async fn read(
    downloads: &Downloads,
    history: &History,
    state: &StateReader,
    range: FileRange,
) -> Result<FilePart, FileError> {
    let find = || state.read(|r| r.state.file_of(range.message).cloned());
    let Some(shelf) = find() else { return Ok(FilePart::default()) };
    let plan = state.read(|r| r.state.shards().version);
    let data = bytes(downloads, history, &shelf, plan, range).await;
    // The file may have been removed meanwhile, and its shelf may have another one.
    let Some(file) = find().and_then(|shelf| shelf.file) else { return Ok(FilePart::default()) };
    Ok(FilePart { info: Some(file.info), data: data? })
}

/// Reads the whole part in which the range begins, so that ranges of any length share their reads.
async fn bytes(
    downloads: &Downloads,
    history: &History,
    shelf: &Shelf,
    plan: u64,
    range: FileRange,
) -> Result<Bytes, FileError> {
    if range.length == 0 || range.offset >= shelf.stored() {
        return Ok(Bytes::new());
    }
    let skipped = range.offset % FILE_PART;
    let seqs = shelf.chunks(range.offset - skipped, FILE_PART);
    let key = PartKey::Own { shelf: shelf.id, first: seqs.from, plan };
    let read = Box::pin(chunks(history.clone(), shelf.id, seqs));
    let data = downloads.fetch(key, read).await?.part.data;
    Ok(cut(&data, skipped, range.length))
}

/// As much of these bytes as `data` has.
pub(super) fn cut(data: &Bytes, skipped: u64, length: u32) -> Bytes {
    let within = |offset: u64| offset.min(data.len() as u64) as usize;
    data.slice(within(skipped)..within(skipped + u64::from(length)))
}

async fn chunks(
    history: History,
    shelf: ConversationId,
    seqs: SeqRange,
) -> Result<FilePart, FileError> {
    let mut chunks = Vec::new();
    let mut next = seqs.from;
    while next <= seqs.to {
        let from = next;
        for run in history.runs(shelf, SeqRange::new(from, seqs.to), PAGE_BYTES).await? {
            if run.is_lost() {
                let text = "the servers that held this file have lost it: ask its sender for it";
                return Err(FileError::Refused(Refusal::FileLost, text.to_owned()));
            }
            if run.first_seq == next {
                next = run.last_seq().next();
                chunks.extend(run.bodies.iter().map(|body| body.data().clone()));
            }
        }
        if next == from {
            return Err(HistoryError::NoHolder.into());
        }
    }
    Ok(FilePart { info: None, data: chunks.concat().into() })
}
