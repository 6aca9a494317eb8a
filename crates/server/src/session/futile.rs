//! Finds the edits, deletions and reactions that would have no effect, before they are submitted.
//! Apply cannot: it knows who sent a message, but not where, nor whether it was deleted.

use crate::federation::handle::Federation;
use crate::federation::remnants::{self, Remnant};
use crate::history::{History, HistoryError, Locator};
use crate::state_reader::StateReader;
use rustchat_chat::command::{Send, Target};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange, UserId};
use rustchat_chat::messages::{Body, BodyKind};
use rustchat_chat::state::State;
use std::collections::{BTreeMap, BTreeSet};

/// An edit, a deletion or a reaction that a client has sent, or a reply that needs its thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Change {
    /// Its send number.
    pub number: u64,
    pub to: Target,
    pub kind: BodyKind,
    /// The message that it changes or answers.
    pub message: MessageId,
}

impl Change {
    pub(super) fn all_in(send: &Send) -> impl Iterator<Item = Self> {
        send.bodies.iter().zip(send.first_number..).filter_map(|(body, number)| {
            Some(Self { number, to: send.to, kind: body.kind, message: checked_reference(body)? })
        })
    }

    pub(super) const fn is_reply(&self) -> bool {
        matches!(self.kind, BodyKind::Text | BodyKind::File)
    }

    /// `None` if it is for a direct conversation that does not exist yet.
    pub(super) fn conversation(&self, state: &State, sender: UserId) -> Option<ConversationId> {
        match self.to {
            Target::Conversation(id) => Some(id),
            Target::User(other) => state.direct(sender, other),
        }
    }
}

/// The thread of a reply, or of the reply that a deletion removes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Placed {
    /// The send number of the reply or the deletion.
    pub number: u64,
    pub root: MessageId,
    /// Those who wrote in the thread. Only the first of several replies in it lists them.
    pub writers: Vec<UserId>,
}

/// The result of checking changes and replies. All lists but `unverified` are in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Checked {
    /// The changes to reject.
    pub futile: Vec<Change>,
    /// The changes whose messages could not be read. All but the deletions are also in `futile`.
    pub unverified: Vec<Change>,
    pub placed: Vec<Placed>,
    /// The send number of each edit, and the message that it changes, if that could be read.
    pub edited: Vec<(u64, Option<Body>)>,
    /// The thread of a reply could not be read, so its followers may not be notified.
    pub has_unplaced_reply: bool,
    /// Copies of the deleted data that may remain. The sender is warned of each.
    pub remnants: BTreeSet<Remnant>,
}

/// The message that must be looked up before this body is submitted.
pub(super) fn checked_reference(body: &Body) -> Option<MessageId> {
    body.changed().or(body.metadata().thread)
}

/// Makes apply refuse a change, in every format: no message has this ID.
pub(super) fn void(body: &mut Body) {
    body.refers_to = Some(MessageId::default());
}

/// Finds the changes that would have no effect according to what this server has stored. If a
/// message's holders do not answer, only its deletion passes, which must not wait. An edit or a
/// reaction cannot wait either, because it would block the device's later messages.
pub(crate) async fn futile(
    history: &History,
    state: &StateReader,
    user: UserId,
    changes: &[Change],
) -> Result<Checked, HistoryError> {
    let mut locator = Locator::default();
    let mut checked = Checked::default();
    for change in changes.iter().filter(|change| !change.is_reply()) {
        // Each failed lookup is slow, so a conversation gets only one.
        let lookup = match checked.unverified.iter().any(|earlier| earlier.to == change.to) {
            true => Err(HistoryError::NoHolder),
            false => has_effect(history, state, &mut locator, user, change).await,
        };
        let passes = match lookup {
            Err(HistoryError::NoHolder) => {
                checked.unverified.push(*change);
                change.kind == BodyKind::Deletion
            }
            result => result?,
        };
        if !passes {
            checked.futile.push(*change);
        }
    }
    Ok(checked)
}

/// Finds what the deletions among these changes may leave behind, except for the `futile` ones.
pub(crate) async fn remnants_of(
    federation: &Federation,
    user: UserId,
    changes: &[Change],
    futile: &[Change],
) -> BTreeSet<Remnant> {
    let mut by_conversation: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for change in changes.iter().filter(|change| change.kind == BodyKind::Deletion) {
        if let Target::Conversation(id) = change.to
            && futile.binary_search_by_key(&change.number, |it| it.number).is_err()
            && federation.server.state.read(|r| r.state.visibility(user, id).is_ok())
        {
            by_conversation.entry(id).or_default().push(change.message);
        }
    }
    let mut found = BTreeSet::new();
    for (id, messages) in by_conversation {
        remnants::find(federation, id, &messages, &mut found).await;
    }
    found
}

async fn has_effect(
    history: &History,
    state: &StateReader,
    locator: &mut Locator,
    user: UserId,
    change: &Change,
) -> Result<bool, HistoryError> {
    let Change { to, kind, message, .. } = *change;
    let Some(id) = state.read(|r| change.conversation(&r.state, user)) else { return Ok(false) };
    if state.read(|r| r.state.unplaced_in(message) == Some(id)) {
        return Ok(true);
    }
    if kind == BodyKind::Deletion
        && state.read(|r| r.state.withdrawn_file(user, to, message).is_some())
    {
        return Ok(true);
    }
    let found = locator.find(history, message).await?;
    Ok(state.read(|r| match found {
        Some(found) if kind == BodyKind::Deletion && found.body.has_reason() => {
            found.conversation == id && r.state.can_delete_reasons(id)
        }
        Some(found) if found.seq > r.state.removed_upto(found.conversation) => {
            found.conversation == id && found.body.is_affected_by(kind, message)
        }
        // Its edits, or its copy in another cluster, may have outlived the message.
        _ => kind == BodyKind::Deletion && may_be_gone(&r.state, id, message),
    }))
}

/// Whether retention, or the loss of all copies, may have taken the message from the conversation.
fn may_be_gone(state: &State, id: ConversationId, message: MessageId) -> bool {
    let sent = state.sent(message.device, message.group);
    let is_old = sent.is_some_and(|sent| message.number <= sent.space.last_removed.number);
    let is_lost = state
        .shards()
        .incomplete
        .overlaps(id, SeqRange::new(Seq::FIRST, state.last_seq(id).unwrap_or_default()));
    (is_old && state.removed_upto(id) > Seq::ZERO) || is_lost
}
