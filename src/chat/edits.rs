//! Permissions for edits, deletions and reactions. Each of these is a message that refers to a
//! target message. The state does not hold the target, but knows whose device sent it.

use super::ids::{ConversationId, DeviceId, Group, MessageId, UserId};
use super::link::{KNOWS_EDITS, Link};
use super::message::{Body, KIND_DELETION, KIND_EDIT, KIND_REACTION};
use super::refusal::Refusal;
use super::state::{EDITS_FORMAT, State};
use super::write::RoomRole;
use crate::limits;

/// The sender of a body.
#[derive(Clone, Copy, Debug)]
pub(super) struct Origin {
    pub user: UserId,
    pub device: DeviceId,
    /// The body's send number.
    pub number: u64,
}

impl State {
    /// Whether the body changes another message, which never counts as unread. Before
    /// [`EDITS_FORMAT`] no body does.
    pub(super) const fn is_change(&self, body: &Body) -> bool {
        self.meta.format >= EDITS_FORMAT && body.is_change()
    }

    /// Checks whether the sender may change another message in this way. Other bodies pass.
    pub(super) fn may_change(
        &self,
        id: ConversationId,
        from: Origin,
        body: &Body,
    ) -> Result<(), Refusal> {
        let Some(message) = body.refers_to.filter(|_| self.is_change(body)) else { return Ok(()) };
        if !self.has_edits_everywhere(id) {
            return Err(Refusal::NoEditsThere);
        }
        if message.group == Group::MAX && self.is_copy(id) {
            // A copy assigns such IDs to messages from third clusters.
            return Err(Refusal::ThirdCluster);
        }
        let author = self.author(from, message).ok_or(Refusal::NoSuchMessage)?;
        if !self.is_known_everywhere(id, author) {
            return Err(Refusal::ThirdCluster);
        }
        let is_moderator =
            || self.rooms.get(&id).is_some_and(|room| room.role(from.user) >= RoomRole::Moderator);
        match body.kind {
            KIND_EDIT if author != from.user => Err(Refusal::NotAuthor),
            KIND_DELETION if author != from.user && !is_moderator() => Err(Refusal::NotAuthor),
            KIND_REACTION if !is_short(body) => Err(Refusal::BodySize),
            KIND_EDIT | KIND_DELETION | KIND_REACTION => Ok(()),
            // Only servers write the tombstone of a change.
            _ => Err(Refusal::Protocol),
        }
    }

    /// Whether all other clusters in a conversation support edits.
    pub(super) fn has_edits_everywhere(&self, id: ConversationId) -> bool {
        let has_edits = |link: &Link| link.features & KNOWS_EDITS != 0;
        if let Some(remote) = self.remote_member(id) {
            return self.link_of(remote).is_some_and(has_edits);
        }
        let Some(room) = self.rooms.get(&id) else { return true };
        let owner = room.row.original.map(|original| original.link);
        let mut others = room.row.shared.iter().copied().chain(owner);
        others.all(|number| self.links.get(&number).is_some_and(has_edits))
    }

    /// Whether this user's messages have the same IDs in all clusters that share a room. A guest's
    /// messages keep their IDs only in the owning cluster and in the guest's own.
    fn is_known_everywhere(&self, id: ConversationId, author: UserId) -> bool {
        let home = self.link_of(author).map(|link| link.number);
        let shared = self.rooms.get(&id).map_or(&[][..], |room| room.row.shared.as_slice());
        home.is_none_or(|home| shared.iter().all(|number| *number == home))
    }

    /// The user whose device has sent this message; `None` if no device has. `from` is the message
    /// being checked: of its device's messages, only earlier ones count as sent.
    fn author(&self, from: Origin, message: MessageId) -> Option<UserId> {
        let known = self.devices.get(&message.device)?;
        let last = if message.device == from.device {
            from.number.saturating_sub(1)
        } else {
            known.sent.get(&message.group).map_or(0, |sent| sent.last_number)
        };
        let is_sent = message.group == 0 && (1..=last).contains(&message.number);
        is_sent.then_some(known.row.user)
    }

    /// The body to store for a message from a user of another cluster. A change that they may not
    /// make becomes a tombstone, so it has no effect but still occupies a seq.
    pub(super) fn imported_body(&self, sender: UserId, body: &Body) -> Body {
        let is_own = |message: MessageId| self.owner(message.device) == Some(sender);
        let is_allowed = match body.kind {
            KIND_EDIT | KIND_DELETION => body.refers_to.is_some_and(is_own),
            KIND_REACTION => is_short(body),
            _ => true,
        };
        if is_allowed || !self.is_change(body) { body.clone() } else { body.deleted() }
    }
}

/// False for a reaction that is too long. A body that refers to no message is not a reaction,
/// whatever its kind.
pub(super) fn is_short(body: &Body) -> bool {
    let is_reaction = body.kind == KIND_REACTION && body.refers_to.is_some();
    !is_reaction || body.data.len() <= limits::REACTION_BYTES
}
