//! Permissions for edits, deletions and reactions. Each of these is a message that refers to a
//! target message. The state does not hold the target, but knows whose device sent it.

use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, MessageId, SYSTEM_GROUP, Seq, UserId};
use crate::limits;
use crate::links::{Link, LinkFeatures};
use crate::messages::{Body, BodyKind, Run};
use crate::refusal::Refusal;
use crate::rooms::note::Note;
use crate::rows::{Meta, RoomRole};
use crate::state::State;

/// The sender of a body.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sender {
    pub user: UserId,
    pub device: DeviceId,
    /// The body's send number.
    pub number: u64,
}

impl Meta {
    /// Whether the body changes another message, which never counts as unread. Before
    /// [`Feature::Edits`] no body does.
    pub(crate) const fn is_change(&self, body: &Body) -> bool {
        self.format.supports(Feature::Edits) && body.is_change()
    }

    /// Like [`Run::is_note`], but before [`Feature::StrictChanges`] no tombstone is one.
    pub(crate) fn is_note(&self, run: &Run, body: &Body) -> bool {
        run.is_note(body) && (self.format.supports(Feature::StrictChanges) || !body.is_deleted())
    }
}

impl State {
    /// Checks whether the sender may change another message in this way. Other bodies pass.
    pub(crate) fn may_change(
        &self,
        id: ConversationId,
        from: Sender,
        body: &Body,
    ) -> Result<(), Refusal> {
        let Some(message) = body.changed() else { return Ok(()) };
        if !self.supports(Feature::Edits) {
            return Ok(());
        }
        if !self.all_know(id, LinkFeatures::EDITS) {
            return Err(Refusal::NoEditsThere);
        }
        if message.group == SYSTEM_GROUP && self.is_copy(id) {
            // Notes have such IDs, and third clusters' messages that were not relayed. No upgrade
            // would let a guest edit or delete those.
            let is_final = body.kind != BodyKind::Reaction && self.supports(Feature::FullDeletions);
            return Err(if is_final { Refusal::NotAuthor } else { Refusal::ThirdCluster });
        }
        let is_moderator =
            || self.rooms.get(&id).is_some_and(|room| room.role(from.user) >= RoomRole::Moderator);
        if body.kind == BodyKind::Deletion && self.is_deletable_note(id, message) {
            // The state does not know a note's author.
            return if is_moderator() { Ok(()) } else { Err(Refusal::NotAllowed) };
        }
        let author = self.author(from, message).ok_or(Refusal::NoSuchMessage)?;
        if !self.is_known_everywhere(id, author, message) {
            return Err(Refusal::ThirdCluster);
        }
        match body.kind {
            BodyKind::Edit if author != from.user => Err(Refusal::NotAuthor),
            BodyKind::Deletion if author != from.user && !is_moderator() => Err(Refusal::NotAuthor),
            BodyKind::Reaction if !is_short(body) => Err(Refusal::BodySize),
            BodyKind::Edit | BodyKind::Deletion | BodyKind::Reaction => Ok(()),
            // Only servers write the tombstone of a change.
            _ => Err(Refusal::Protocol),
        }
    }

    /// Whether this is the ID of a note in a room of this cluster, in a format that can delete it.
    pub fn is_deletable_note(&self, id: ConversationId, message: MessageId) -> bool {
        let Some(room) = self.rooms.get(&id) else { return false };
        // The rest of the device's ID is the generation, which may be an earlier one.
        let is_of_room = message.device.0.starts_with(&id.0.to_be_bytes());
        self.supports(Feature::StrictChanges)
            && room.row.original.is_none()
            && message.group == SYSTEM_GROUP
            && is_of_room
            && (Seq::FIRST..=room.row.last_seq).contains(&Seq(message.number))
    }

    /// Makes the deletions of notes in a run for a copy refer to the copy's notes, whose IDs have
    /// its own seqs. The run begins at `owners_seq` in the owner's room, and a note is as far before
    /// it in both.
    pub(crate) fn refer_to_copied_notes(&self, run: &mut Run, owners_seq: Seq) {
        if !self.supports(Feature::StrictChanges) {
            return;
        }
        let origin = self.meta.cluster;
        let device = self.note_device(run.conversation);
        for body in run.bodies.iter_mut().filter(|body| body.kind == BodyKind::Deletion) {
            let Some(note) = body.refers_to.as_mut().filter(|id| id.group == SYSTEM_GROUP) else {
                continue;
            };
            let distance = owners_seq.since(Seq(note.number));
            let number = run.first_seq.saturating_sub(distance).0;
            *note = MessageId { origin, device, group: SYSTEM_GROUP, number };
        }
    }

    /// Whether a user who may not write for this reason may still delete messages: in a moderated
    /// or archived room, or with a deleted user.
    pub(crate) fn may_still_delete(&self, refusal: Refusal) -> bool {
        matches!(refusal, Refusal::NotAllowed | Refusal::NoSuchUser)
            || (refusal == Refusal::Archived && self.supports(Feature::StrictChanges))
    }

    /// Whether all other clusters in a conversation have a feature, as far as they are linked here.
    pub(crate) fn all_know(&self, id: ConversationId, feature: LinkFeatures) -> bool {
        let knows = |link: &Link| link.knows(feature);
        if let Some(remote) = self.remote_member(id) {
            return self.link_of(remote).is_some_and(knows);
        }
        let Some(room) = self.rooms.get(&id) else { return true };
        let owner = room.row.original.map(|original| original.link);
        let mut others = room.row.shared.iter().copied().chain(owner);
        others.all(|number| self.links.get(&number).is_some_and(knows))
    }

    /// Whether deleting a deletion removes its reason on every server that has the conversation.
    pub fn can_delete_reasons(&self, id: ConversationId) -> bool {
        self.supports(Feature::FullDeletions) && self.all_know(id, LinkFeatures::ALL_DELETIONS)
    }

    /// Whether all clusters that share a room can follow a change of this author's message.
    fn is_known_everywhere(&self, id: ConversationId, author: UserId, message: MessageId) -> bool {
        let Some(home) = self.link_of(author) else { return true };
        let shared = self.rooms.get(&id).map_or(&[][..], |room| room.row.shared.as_slice());
        shared.iter().all(|number| *number == home.number || self.relays(message, *number))
    }

    /// The user whose device has sent this message; `None` if no device has. `from` is the message
    /// being checked: of its device's messages, only earlier ones count as sent.
    fn author(&self, from: Sender, message: MessageId) -> Option<UserId> {
        let device = self.devices.get(&message.device)?;
        let last = if message.device == from.device {
            from.number.saturating_sub(1)
        } else {
            device.sent.get(&message.group).map_or(0, |sent| sent.last_number)
        };
        let is_sent = message.is_from_device() && (1..=last).contains(&message.number);
        is_sent.then_some(device.row.user)
    }

    /// The body to store for a message from a user of another cluster. A change that they may not
    /// make becomes a tombstone, so it has no effect but still occupies a seq.
    pub(crate) fn imported_body(&self, sender: UserId, body: &Body) -> Body {
        let is_own = |message: MessageId| self.owner(message.device) == Some(sender);
        let is_allowed = match body.kind {
            BodyKind::Edit | BodyKind::Deletion => body.refers_to.is_some_and(is_own),
            BodyKind::Reaction => is_short(body),
            _ => true,
        };
        if is_allowed || !self.meta.is_change(body) { body.clone() } else { body.deleted() }
    }
}

impl Body {
    /// Whether a change of this kind has an effect on this stored body, which has the ID `id`.
    /// Deleting a message again counts as one: the text is gone.
    pub fn is_affected_by(&self, kind: BodyKind, id: MessageId) -> bool {
        let is_note = id.group == SYSTEM_GROUP && self.kind == BodyKind::Note;
        match kind {
            BodyKind::Deletion if is_note => Note::has_free_text(self),
            BodyKind::Deletion => self.has_content() || self.is_deleted(),
            BodyKind::Edit => self.has_content() && !self.is_change(),
            // Only its holders know a reaction's message, and so who may see a reaction to it.
            _ => self.has_content() && !(self.kind == BodyKind::Reaction && self.is_change()),
        }
    }
}

/// False for a reaction that is too long. A body that refers to no message is not a reaction,
/// whatever its kind.
pub(crate) fn is_short(body: &Body) -> bool {
    let is_reaction = body.kind == BodyKind::Reaction && body.refers_to.is_some();
    !is_reaction || body.data().len() <= limits::REACTION_BYTES
}
