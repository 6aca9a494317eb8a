//! Finds the edits and deletions among messages.

use super::record::{Row, Table};
use super::{StoreError, unreadable};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, UserId};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::rows::Write;
use rustchat_wire::stored;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeKind {
    Edit,
    Deletion,
    /// A message in a room that arrives without its content. An earlier export may still have it.
    Deleted,
}

/// A message in the history that concerns other rows.
#[derive(Clone, Copy, Debug)]
pub struct Change {
    pub id: MessageId,
    pub kind: ChangeKind,
    pub conversation: ConversationId,
    pub seq: Seq,
    pub sender: UserId,
    /// In rooms, apply has checked the sender's role. In direct conversations, only the author may
    /// delete a message. That is checked again, because version 0.1.0 accepted bodies of any kind.
    pub in_room: bool,
    /// The message that is edited or deleted.
    pub message: MessageId,
    /// The seq up to which retention had removed the conversation when the change was committed; 0
    /// if the change was read from stored rows.
    pub removed_upto: Seq,
}

impl Change {
    /// Whether the sender may delete a message that `author` wrote in this conversation.
    pub(super) fn may_delete(&self, conversation: ConversationId, author: UserId) -> bool {
        self.conversation == conversation && (self.in_room || self.sender == author)
    }

    /// Whether this deletion removes the text of an edit. A deletion that retention removed before
    /// the edit was committed does not, since only some servers still have it.
    pub(super) fn covers(&self, edit: &Self) -> bool {
        self.message == edit.message
            && self.seq > edit.removed_upto
            && self.may_delete(edit.conversation, edit.sender)
    }
}

pub fn of_kind(changes: &[Change], kind: ChangeKind) -> impl Iterator<Item = &Change> {
    changes.iter().filter(move |change| change.kind == kind)
}

/// The changes in these runs, in order.
pub(super) fn changes<'a>(runs: impl IntoIterator<Item = &'a Run>) -> Vec<Change> {
    let mut all = Vec::new();
    for run in runs {
        let in_room = run.is_in_room();
        for (body, offset) in run.bodies.iter().zip(0..) {
            let (kind, message) = match (body.kind, body.refers_to) {
                (BodyKind::Edit, Some(message)) => (ChangeKind::Edit, message),
                (BodyKind::Deletion, Some(message)) => (ChangeKind::Deletion, message),
                _ if in_room && body.is_deleted() => (ChangeKind::Deleted, run.id(offset)),
                _ => continue,
            };
            all.push(Change {
                id: run.id(offset),
                kind,
                conversation: run.conversation,
                seq: run.first_seq + offset,
                sender: run.sender,
                in_room,
                message,
                removed_upto: Seq::ZERO,
            });
        }
    }
    all
}

/// The changes in the history of an entry, in order.
pub fn changes_in(writes: &[Write]) -> Vec<Change> {
    let runs = writes.iter().filter_map(|write| match write {
        Write::History { runs, .. } => Some(runs),
        _ => None,
    });
    let mut all = changes(runs.flatten());
    if all.is_empty() {
        return all;
    }
    let cuts = writes.iter().filter_map(|write| match write {
        Write::Conversation(direct) => Some((direct.id, direct.space.removed_upto)),
        Write::Room(room) => Some((room.id, room.space.removed_upto)),
        _ => None,
    });
    let cuts: BTreeMap<ConversationId, Seq> = cuts.collect();
    for change in &mut all {
        change.removed_upto = cuts.get(&change.conversation).copied().unwrap_or_default();
    }
    all
}

/// The changes in encoded rows of history.
///
/// # Errors
/// `Corrupt` if a row cannot be read.
pub fn changes_in_rows(rows: &[Row]) -> Result<Vec<Change>, StoreError> {
    let mut all = Vec::new();
    for row in rows.iter().filter(|row| row.table == Table::History) {
        let (runs, _) = stored::decode_runs(row.value.clone()).map_err(unreadable)?;
        all.append(&mut changes(&runs));
    }
    Ok(all)
}
