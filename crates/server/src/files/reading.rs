//! Reads the files of this cluster, whoever asks.

use crate::history::{History, HistoryError, is_lost};
use crate::state_reader::StateReader;
use rustchat_chat::files::Shelf;
use rustchat_chat::limits::{FILE_CHUNK, FILE_PART};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::files::{FilePart, FileRange};
use rustchat_wire::{client, stored};

#[derive(Debug, thiserror::Error)]
pub(crate) enum FileError {
    #[error(transparent)]
    History(#[from] HistoryError),
    /// With an explanation for people.
    #[error("{1}")]
    Refused(Refusal, String),
}

impl From<Refusal> for FileError {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal, refusal.to_string())
    }
}

/// The first bytes of a range. The caller has checked who may read the message.
pub(crate) async fn read(
    history: &History,
    state: &StateReader,
    range: FileRange,
) -> Result<FilePart, FileError> {
    if !range.offset.is_multiple_of(FILE_CHUNK) {
        return Err(Refusal::Protocol.into());
    }
    let find = || state.read(|r| r.state.file_of(range.message).cloned());
    let Some(shelf) = find() else { return Ok(FilePart::default()) };
    let data = bytes(history, &shelf, range).await;
    // The file may have been removed meanwhile, and its shelf may have another one.
    let Some(file) = find().and_then(|shelf| shelf.file) else { return Ok(FilePart::default()) };
    Ok(FilePart { info: Some(file.info), data: data?.into() })
}

async fn bytes(history: &History, shelf: &Shelf, range: FileRange) -> Result<Vec<u8>, FileError> {
    let seqs = shelf.chunks(range.offset, FILE_PART.min(range.length.into()));
    let mut data = Vec::new();
    if seqs.is_empty() {
        return Ok(data);
    }
    let mut next = seqs.from;
    for (_, value) in history.page(shelf.id, seqs.from, seqs.to, FILE_PART as usize).await? {
        let (runs, _) = stored::decode_runs(value).map_err(HistoryError::from)?;
        for run in runs.into_iter().filter_map(|run| client::cut(run, seqs.from, seqs.to)) {
            if is_lost(&run) {
                let text = "the servers that held this file have lost it: ask its sender for it";
                return Err(FileError::Refused(Refusal::MessageLost, text.to_owned()));
            }
            if run.first() == next {
                next = run.last().next();
                run.bodies.iter().for_each(|body| data.extend_from_slice(&body.data));
            }
        }
    }
    if data.is_empty() { Err(HistoryError::NoHolder.into()) } else { Ok(data) }
}
