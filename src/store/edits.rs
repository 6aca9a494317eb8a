//! Lets searches find edited messages by their last text. An edit has a seq of its own in the
//! history, but people look for the message that it changes.

use super::tables::unreadable;
use super::{Store, StoreError, clear_deleted};
use crate::chat::ids::{ConversationId, MessageId};
use crate::chat::message::{KIND_EDIT, KIND_TEXT, Run};
use crate::chat::shards::Slots;
use crate::wire::probe::Probe;
use crate::wire::stored;
use std::collections::BTreeSet;

/// The position of an edit or a deletion in the history. One that was written for a room of another
/// cluster is in the exports: then `conversation` represents that cluster, and `seq` is the export's
/// position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EditPlace {
    /// The message that is edited, deleted, or written for that room.
    pub message: MessageId,
    pub conversation: ConversationId,
    pub seq: u64,
}

/// Replaces the results of [`Store::find`] with the messages' last texts, and drops those that then
/// no longer match. An edit is replaced with its message, which may have an earlier seq than all
/// other results.
///
/// # Errors
/// The store cannot be read.
pub(crate) async fn with_last_texts(
    store: &dyn Store,
    found: Vec<Run>,
    probe: &Probe,
) -> Result<Vec<Run>, StoreError> {
    let ids: BTreeSet<MessageId> = found.iter().map(subject).collect();
    let ids: Vec<MessageId> = ids.into_iter().collect();
    let mut edits = if ids.is_empty() { Vec::new() } else { store.edits(&ids).await? };
    edits.retain(|edit| edit.conversation.link().is_none());
    let edited: BTreeSet<MessageId> = edits.iter().map(|edit| edit.message).collect();
    let (mut all, mut seen, mut space) = (Vec::new(), BTreeSet::new(), String::new());
    for run in found {
        let id = subject(&run);
        if !edited.contains(&id) {
            // Drops edits that are not indexed: a client of version 0.1.0 may have sent any body
            // with that kind.
            all.extend(Some(run).filter(|run| !is_edit(run)));
        } else if seen.insert(id) {
            let edits = edits.iter().filter(|edit| edit.message == id);
            let here = edits.filter(|edit| edit.conversation == run.conversation);
            let seqs = here.map(|edit| edit.seq).collect();
            let last = last_text(store, run, id, seqs).await?;
            all.extend(last.into_iter().flat_map(|run| probe.matches(run, &mut space)));
        }
    }
    Ok(all)
}

fn is_edit(run: &Run) -> bool {
    run.bodies.iter().any(|body| body.kind == KIND_EDIT)
}

/// The message itself or, for an edit, the one that it changes.
fn subject(run: &Run) -> MessageId {
    let edited = run.bodies.first().filter(|_| is_edit(run)).and_then(|body| body.refers_to);
    edited.unwrap_or(run.id(0))
}

/// A message with the text of its last edit. `found` is the message or one of its edits, and `seqs`
/// are those of the edits. `None` if the message was deleted, or is not a text.
async fn last_text(
    store: &dyn Store,
    found: Run,
    id: MessageId,
    mut seqs: Vec<u64>,
) -> Result<Option<Run>, StoreError> {
    let conversation = found.conversation;
    let message = if is_edit(&found) {
        let place = store.sent_index(id.device, id.group, id.number).await?;
        let Some(place) = place.filter(|place| place.conversation == conversation) else {
            return Ok(None);
        };
        let seq = place.first_seq + (id.number - place.first_number);
        message_at(store, conversation, seq).await?
    } else {
        Some(found)
    };
    let is_text = |run: &Run| run.id(0) == id && run.bodies.iter().all(|b| b.kind == KIND_TEXT);
    let Some(mut message) = message.filter(is_text) else { return Ok(None) };
    seqs.sort_unstable();
    for seq in seqs.into_iter().rev() {
        let edit = message_at(store, conversation, seq).await?;
        // Skips deleted edits, and edits by other users, which version 0.1.0 did not refuse.
        let edit = edit.filter(|edit| edit.sender == message.sender && subject(edit) == id);
        if let (Some(edit), Some(body)) = (edit, message.bodies.first_mut()) {
            body.data = edit.bodies.into_iter().next().map(|body| body.data).unwrap_or_default();
            break;
        }
    }
    Ok(Some(message))
}

/// The message at a seq, as a run of its own.
async fn message_at(
    store: &dyn Store,
    conversation: ConversationId,
    seq: u64,
) -> Result<Option<Run>, StoreError> {
    let page = store.history(conversation, seq, seq, 1).await?;
    let Some((_, mut value)) = page.into_iter().next() else { return Ok(None) };
    if store.abandoned_write().is_some() {
        clear_deleted(store, Slots::NONE, vec![&mut value]).await?;
    }
    let (runs, _) = stored::decode_runs(value).map_err(unreadable)?;
    let run = runs.into_iter().find(|run| (run.first_seq..=run.last_seq()).contains(&seq));
    Ok(run.map(|run| {
        let offset = seq - run.first_seq;
        let bodies = run.bodies.iter().skip(usize::try_from(offset).unwrap_or(usize::MAX));
        let (bodies, first_number) = (bodies.take(1).cloned().collect(), run.first_number + offset);
        Run { first_seq: seq, first_number, bodies, ..run }
    }))
}
