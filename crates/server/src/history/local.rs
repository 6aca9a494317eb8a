//! Answers a read of history from this server's store.

use rustchat_chat::ids::SeqRange;
use rustchat_chat::limits;
use rustchat_store::deletions::without_deleted;
use rustchat_store::reliable_page;
use rustchat_store::search_index::SearchIndex;
use rustchat_store::{Store, StoreError, reactions, replies};
use rustchat_wire::peer::history::{HistoryAnswer, Read};

/// Leaves space in a message for the last value, which is never split.
const ANSWER_BYTES: usize = limits::MESSAGE_PEER / 4;

/// The store's part of an answer.
pub(super) async fn read_store(
    store: &dyn Store,
    search_index: &SearchIndex,
    read: &Read,
) -> Result<HistoryAnswer, StoreError> {
    let mut answer = HistoryAnswer::default();
    match *read {
        Read::Page(span) => {
            let max_bytes = span.max_bytes.min(ANSWER_BYTES);
            let seqs = SeqRange::new(span.from, span.to);
            answer.values = reliable_page(store, span.conversation, seqs, max_bytes).await?;
        }
        Read::Find(span, ref probe) => {
            let seqs = SeqRange::new(span.from, span.to);
            let max_bytes = span.max_bytes.min(ANSWER_BYTES);
            let is_unreliable = store.damage().is_unreliable();
            let candidates = search_index.look_up(probe);
            let found = candidates.find(store, span.conversation, seqs, probe, max_bytes).await?;
            answer.searched_from = found.from;
            answer.searched_at_ms = found.at_ms;
            answer.matches =
                if is_unreliable { without_deleted(store, found.runs).await? } else { found.runs };
        }
        Read::Reactions(span, ref messages) => {
            answer.matches =
                reactions(store, span.conversation, SeqRange::new(span.from, span.to), messages)
                    .await?;
        }
        Read::Replies(span, ref parents) => {
            let seqs = SeqRange::new(span.from, span.to);
            answer.matches = replies(store, span.conversation, seqs, parents).await?;
        }
        Read::Sent { device, group, number } => {
            answer.sent = store.sent_index(device, group, number).await?;
        }
    }
    Ok(answer)
}
