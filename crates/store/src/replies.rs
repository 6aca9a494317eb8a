//! Reads the replies to messages through their index.

use super::edits::indexed_seqs;
use super::{HistoryPosition, HistoryStore, Lookup, StoreError, clear_deleted, unreadable};
use rustchat_chat::ids::{ConversationId, MessageId, SeqRange};
use rustchat_chat::messages::{Body, Metadata, Run};
use rustchat_chat::shards::Slots;
use rustchat_wire::stored;

/// Replies that one read returns. They fit into an answer to another server.
pub const REPLIES_PER_READ: usize = 2048;
/// Messages whose rows are in memory at a time.
const ROWS_AT_ONCE: usize = 64;

/// The first [`REPLIES_PER_READ`] stored messages in `range` whose [`Body::thread_parent`] is one of
/// `parents`, in order. Each is a run of its own, without its text.
///
/// # Errors
/// The store cannot be read.
pub async fn replies(
    store: &dyn HistoryStore,
    conversation: ConversationId,
    range: SeqRange,
    parents: &[MessageId],
) -> Result<Vec<Run>, StoreError> {
    let seqs = indexed_seqs(store, conversation, range, Lookup::Replies(parents.to_vec())).await?;
    let mut all = Vec::new();
    for seqs in seqs.chunks(ROWS_AT_ONCE) {
        let positions = seqs.iter().map(|&seq| HistoryPosition { conversation, seq });
        let mut values = store.outlines(&Vec::from_iter(positions)).await?;
        if store.abandoned_write().is_some() || store.damage().is_unreliable() {
            clear_deleted(store, Slots::NONE, values.iter_mut().collect()).await?;
        }
        for value in values {
            for run in stored::decode_runs(value).map_err(unreadable)?.0 {
                let wanted = run.messages().enumerate();
                let wanted = wanted.filter(|(_, (seq, _))| seqs.binary_search(seq).is_ok());
                all.extend(wanted.filter_map(|(offset, _)| outline(&run, offset)));
            }
        }
        if all.len() >= REPLIES_PER_READ {
            break;
        }
    }
    all.truncate(REPLIES_PER_READ);
    Ok(all)
}

/// `None` for the tombstone of a reply that stored no root: only its index row is left.
fn outline(run: &Run, offset: usize) -> Option<Run> {
    let body = run.bodies.get(offset)?;
    let metadata = Metadata { thread: Some(body.thread_parent()?), ..Metadata::default() };
    // No body is empty.
    let body = Body::new(body.kind, "-", body.refers_to).with_metadata(metadata);
    Some(Run { bodies: vec![body], ..run.part(offset, 0) })
}
