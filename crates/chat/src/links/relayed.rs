//! The IDs of third clusters' messages in the copy of a room.
//!
//! A copy cannot verify such an ID, and the room's owner must not use up the send numbers of a
//! device that also writes here by another link. So the copy masks the device's ID, differently for
//! each owner. Masking twice gives the original, which translates references in both directions.
//!
//! If the owner or the copy is too old for that, the message is not *relayed*, and gets an ID from
//! its seq. Once both are upgraded, the owner refers to such a message by its seq.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{
    ConversationId, DeviceId, Group, MessageId, ONLY_GROUP, SYSTEM_GROUP, Seq, UserId,
};
use crate::links::{Link, LinkFeatures, LinkNumber};
use crate::messages::{Body, Run};
use crate::state::State;
use std::ops::Range;

/// In the ID of a message that was not relayed, these bytes of the device say how much higher its
/// seq is in the owner's room. In the ID of a note they are 0.
const DISTANCE: Range<usize> = 8..12;
/// The group of [`MessageId::by_seq`].
const BY_SEQ: Group = Group::MAX - 1;

impl MessageId {
    /// How the owner of a room refers to a guest's message that it has exported, but not relayed.
    pub fn by_seq(seq: Seq) -> Self {
        Self { group: BY_SEQ, number: seq.0, ..Self::default() }
    }
}

fn masked(owner: LinkNumber, device: DeviceId) -> DeviceId {
    let mask = blake3::derive_key("rustchat 2026 relayed device v1", &owner.0.to_be_bytes());
    DeviceId(std::array::from_fn(|at| device.0[at] ^ mask[at]))
}

impl State {
    /// Whether a message is of a third cluster for this link, which can follow changes of it.
    pub fn relays(&self, message: MessageId, to: LinkNumber) -> bool {
        let home = self.owner(message.device).and_then(|author| self.link_of(author));
        self.supports(Feature::FullDeletions)
            && message.is_from_device()
            && home.is_some_and(|home| home.number != to)
            && self.links.get(&to).is_some_and(|link| link.knows(LinkFeatures::ALL_DELETIONS))
    }

    /// Whether this is a masked device of this owner. Its row has the owner's user number 0.
    fn is_masked(&self, owner: LinkNumber, device: DeviceId) -> bool {
        self.owner(device).is_some_and(|user| user.number == 0 && self.link_owns_user(owner, user))
    }

    /// The ID that a message has on the other side of the link between a copy and its owner.
    pub fn translated(&self, owner: LinkNumber, message: MessageId) -> MessageId {
        let device = masked(owner, message.device);
        let is_relayed = self.is_masked(owner, device) || self.is_masked(owner, message.device);
        if is_relayed && message.is_from_device() {
            MessageId { device, ..message }
        } else {
            message
        }
    }

    pub(crate) fn translate_references(&self, owner: LinkNumber, bodies: &mut [Body]) {
        for body in bodies {
            body.refers_to = body.refers_to.map(|message| self.translated(owner, message));
            if let Some(root) = body.metadata().thread {
                body.edit_metadata(|metadata| metadata.thread = Some(self.translated(owner, root)));
            }
        }
    }

    /// Whether the owner has relayed all of these messages before.
    pub(crate) fn was_relayed(&self, owner: LinkNumber, received: &Run) -> bool {
        let device = masked(owner, received.device);
        let last_number = received.first_number + received.count() - 1;
        self.is_masked(owner, device)
            && self.sent(device, ONLY_GROUP).is_some_and(|sent| last_number <= sent.last_number)
    }

    /// Records relayed messages, and returns their device here; `None` if their IDs are not free.
    pub(crate) fn take_relayed(
        &mut self,
        changes: &mut Changes,
        owner: LinkNumber,
        received: &Run,
    ) -> Option<DeviceId> {
        if !received.is_from_device() {
            return None;
        }
        let device = masked(owner, received.device);
        if !self.is_masked(owner, device) {
            let user = UserId { cluster: self.links.get(&owner)?.cluster, number: 0 };
            self.add_device_of(changes, owner, self.meta.last_at_ms, user, device).ok()?;
        }
        self.use_numbers(changes, device, received).then_some(device)
    }

    /// The device of messages that were not relayed, while a run for a copy begins at `owners_seq`
    /// in the owner's room.
    pub(crate) fn device_at_distance(&self, run: &Run, owners_seq: Seq) -> DeviceId {
        let distance = owners_seq.0.wrapping_sub(run.first_seq.0) as u32;
        let mut device = self.note_device(run.conversation);
        device.0[DISTANCE].copy_from_slice(&distance.to_be_bytes());
        device
    }

    /// Replaces each [`MessageId::by_seq`] in such a run. If the distance has changed since the
    /// message arrived, the result is the ID of no message, rather than of another one.
    pub(crate) fn resolve_seqs(&self, run: &mut Run, owners_seq: Seq) {
        if !self.supports(Feature::FullDeletions) {
            return;
        }
        let origin = self.meta.cluster;
        let device = self.device_at_distance(run, owners_seq);
        let references = run.bodies.iter_mut().filter_map(|body| body.refers_to.as_mut());
        for message in references.filter(|message| message.group == BY_SEQ) {
            let number = run.first_seq.saturating_sub(owners_seq.since(Seq(message.number))).0;
            *message = MessageId { origin, device, group: SYSTEM_GROUP, number };
        }
    }

    /// For a third cluster's message that was not relayed: the owner, and the room and seq there.
    /// After the owner was restored, another message may be at that seq.
    pub fn place_at_owner(
        &self,
        copy: ConversationId,
        message: MessageId,
    ) -> Option<(&Link, ConversationId, Seq)> {
        let original = self.rooms.get(&copy)?.row.original?;
        let distance = i32::from_be_bytes(message.device.0[DISTANCE].try_into().ok()?);
        let seq = Seq(message.number.wrapping_add_signed(distance.into()));
        let owner = self.links.get(&original.link)?;
        (message.group == SYSTEM_GROUP).then_some((owner, original.id, seq))
    }
}
