//! Finds the last edit and the reactions of a message. Each has a seq of its own in the history,
//! but people look for the message that it changes.

use super::{HistoryStore, Lookup, StoreError, clear_deleted, unreadable};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::shards::Slots;
use rustchat_wire::history_filter::HistoryFilter;
use rustchat_wire::stored;
use std::collections::BTreeSet;

/// Reactions whose seqs are this close are read together.
const NEARBY: u64 = 64;

/// Replaces the results of [`HistoryStore::find`] with the messages' last texts, and drops those
/// that then no longer match. An edit is replaced with its message, which may have an earlier seq
/// than all other results.
///
/// # Errors
/// The store cannot be read.
pub async fn with_last_texts(
    store: &dyn HistoryStore,
    found: Vec<Run>,
    filter: &HistoryFilter,
) -> Result<Vec<Run>, StoreError> {
    let ids: BTreeSet<MessageId> = found.iter().map(subject).collect();
    let ids: Vec<MessageId> = ids.into_iter().collect();
    let mut edits = if ids.is_empty() { Vec::new() } else { store.edits(&ids).await? };
    edits.retain(|edit| edit.conversation.link().is_none());
    let edited: BTreeSet<MessageId> = edits.iter().map(|edit| edit.message).collect();
    let mut all = Vec::new();
    let mut seen = BTreeSet::new();
    let mut space = String::new();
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
            all.extend(last.into_iter().flat_map(|run| filter.matches(run, &mut space)));
        }
    }
    Ok(all)
}

fn is_edit(run: &Run) -> bool {
    run.bodies.iter().any(|body| body.kind == BodyKind::Edit)
}

/// The message itself or, for an edit, the one that it changes.
fn subject(run: &Run) -> MessageId {
    match run.bodies.first().and_then(|body| body.refers_to) {
        Some(edited) if is_edit(run) => edited,
        _ => run.id(0),
    }
}

/// A message with the text of its last edit. `found` is the message or one of its edits, and `seqs`
/// are those of the edits. `None` if the message was deleted, or is not a text.
async fn last_text(
    store: &dyn HistoryStore,
    found: Run,
    id: MessageId,
    seqs: Vec<Seq>,
) -> Result<Option<Run>, StoreError> {
    let conversation = found.conversation;
    let message = if is_edit(&found) {
        let sent = store.sent_index(id.device, id.group, id.number).await?;
        let Some(sent) = sent.filter(|sent| sent.conversation == conversation) else {
            return Ok(None);
        };
        let seq = sent.first_seq + (id.number - sent.first_number);
        message_at(store, conversation, seq).await?
    } else {
        Some(found)
    };
    let is_text =
        |run: &Run| run.id(0) == id && run.bodies.iter().all(|b| b.kind == BodyKind::Text);
    let Some(mut message) = message.filter(is_text) else { return Ok(None) };
    let edit = last_edit(store, &message, seqs).await?;
    if let (Some(edit), Some(body)) = (edit, message.bodies.first_mut()) {
        edit.bodies.iter().for_each(|edit| body.apply_edit(edit));
    }
    Ok(Some(message))
}

/// The last edit among these seqs that applies to the first message of a run, as a run of its own.
///
/// # Errors
/// The store cannot be read.
pub async fn last_edit(
    store: &dyn HistoryStore,
    message: &Run,
    mut seqs: Vec<Seq>,
) -> Result<Option<Run>, StoreError> {
    seqs.sort_unstable();
    for seq in seqs.into_iter().rev() {
        let edit = message_at(store, message.conversation, seq).await?;
        if edit.as_ref().is_some_and(|edit| is_edit_of(edit, message)) {
            return Ok(edit);
        }
    }
    Ok(None)
}

/// False for deleted edits, and for edits by other users, which version 0.1.0 did not refuse.
pub fn is_edit_of(edit: &Run, message: &Run) -> bool {
    edit.sender == message.sender && subject(edit) == message.id(0)
}

/// The stored reactions to these messages with seqs in `range`, in order, each as a run of its
/// own. Of more than [`limits::PAGE_REACTIONS`], the newest.
///
/// # Errors
/// The store cannot be read.
pub async fn reactions(
    store: &dyn HistoryStore,
    conversation: ConversationId,
    range: SeqRange,
    messages: &[MessageId],
) -> Result<Vec<Run>, StoreError> {
    let seqs =
        indexed_seqs(store, conversation, range, Lookup::Reactions(messages.to_vec())).await?;
    let newest = seqs.split_at(seqs.len().saturating_sub(limits::PAGE_REACTIONS)).1;
    let mut all = messages_at(store, conversation, newest).await?;
    // Deleted reactions are tombstones, and version 0.1.0 accepted bodies of any length.
    let is_reaction = |body: &Body| {
        body.kind == BodyKind::Reaction && body.data().len() <= limits::REACTION_BYTES
    };
    all.retain(|run| run.bodies.iter().all(is_reaction));
    Ok(all)
}

/// The ascending seqs in `range` that a lookup finds.
pub(super) async fn indexed_seqs(
    store: &dyn HistoryStore,
    conversation: ConversationId,
    range: SeqRange,
    lookup: Lookup,
) -> Result<Vec<Seq>, StoreError> {
    let here =
        store.look_up(lookup).await?.into_iter().filter(|it| it.conversation == conversation);
    let mut seqs: Vec<Seq> = here.map(|it| it.seq).filter(|seq| range.contains(*seq)).collect();
    seqs.sort_unstable();
    Ok(seqs)
}

/// The stored messages at these ascending seqs, each as a run of its own.
async fn messages_at(
    store: &dyn HistoryStore,
    conversation: ConversationId,
    mut seqs: &[Seq],
) -> Result<Vec<Run>, StoreError> {
    let mut all = Vec::new();
    while let Some((&first, later)) = seqs.split_first() {
        let last = later.iter().copied().take_while(|seq| *seq < first + NEARBY).last();
        let runs =
            stored_runs(store, conversation, SeqRange::new(first, last.unwrap_or(first))).await?;
        let read_upto = runs.last().map_or(first, Run::last_seq).max(first);
        let (read, rest) = seqs.split_at(seqs.partition_point(|seq| *seq <= read_upto));
        all.extend(read.iter().filter_map(|seq| alone(&runs, *seq)));
        seqs = rest;
    }
    Ok(all)
}

/// The message at a seq, as a run of its own.
async fn message_at(
    store: &dyn HistoryStore,
    conversation: ConversationId,
    seq: Seq,
) -> Result<Option<Run>, StoreError> {
    Ok(alone(&stored_runs(store, conversation, SeqRange::new(seq, seq)).await?, seq))
}

/// The runs of a page of [`HistoryStore::history`].
async fn stored_runs(
    store: &dyn HistoryStore,
    conversation: ConversationId,
    seqs: SeqRange,
) -> Result<Vec<Run>, StoreError> {
    let mut page = store.history(conversation, seqs, limits::PAGE_BYTES).await?;
    if store.abandoned_write().is_some() || store.damage().is_unreliable() {
        let values = page.iter_mut().map(|(_, value)| value).collect();
        clear_deleted(store, Slots::NONE, values).await?;
    }
    let mut runs = Vec::new();
    for (_, value) in page {
        runs.append(&mut stored::decode_runs(value).map_err(unreadable)?.0);
    }
    Ok(runs)
}

/// One message of these runs, as a run of its own. Its body is a copy: a slice would keep the whole
/// value in memory.
fn alone(runs: &[Run], seq: Seq) -> Option<Run> {
    let run = runs.iter().find(|run| run.seqs().contains(seq))?;
    let mut alone = run.part(usize::try_from(seq.since(run.first_seq)).ok()?, 1);
    for body in &mut alone.bodies {
        *body = body.with_data(Bytes::copy_from_slice(body.data()));
    }
    Some(alone)
}
