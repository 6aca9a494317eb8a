//! Deletions in a room that is no longer shared. The other cluster keeps its copy, which none of
//! its users can read. It gets the IDs of deleted messages, but neither who deleted them nor why.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ConversationId, MessageId, SYSTEM_GROUP, Seq, UserId};
use crate::limits;
use crate::links::imports::Rejected;
use crate::links::{Link, LinkFeatures, LinkNumber, RoomUpdate};
use crate::messages::{Body, BodyKind, Run};
use crate::rooms::RoomState;
use crate::rows::{Meta, RoomRole};
use crate::state::State;

/// Identifies a message in a room of this cluster.
#[derive(Clone, Copy, Debug)]
pub struct RoomMessage {
    pub room: ConversationId,
    pub seq: Seq,
    pub id: MessageId,
    /// When it was written, in milliseconds of UNIX time.
    pub at_ms: u64,
}

impl State {
    /// Records where the copy of a room stops, in the member row of `*@cluster`.
    pub(crate) fn record_end_of_sharing(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        number: LinkNumber,
    ) {
        if !self.supports(Feature::EndedCopies) {
            return;
        }
        let Some(link) = self.links.get(&number) else { return };
        let everybody = UserId { cluster: link.cluster, number: 0 };
        if self.change_member(changes, id, everybody, RoomRole::None).is_ok()
            && let Some(room) = self.rooms.get_mut(&id)
        {
            let next = room.row.last_seq.next();
            if let Some(row) = room.member_mut(everybody) {
                row.since = next;
            }
        }
    }

    /// The clusters with which a room of this cluster is shared, or may have been shared earlier.
    pub fn clusters_with_copy(&self, id: ConversationId) -> impl Iterator<Item = &Link> {
        let room = self.room(id).filter(|room| room.row.original.is_none());
        room.into_iter().flat_map(move |room| {
            // Member rows are never removed.
            self.links().filter(move |link| self.member_rows_of(room, link.number).next().is_some())
        })
    }

    /// Whether a cluster that was sent this message of a room may keep it when it is deleted now.
    /// `was_relayed` is the flag of that export.
    pub fn may_miss_deletion(
        &self,
        number: LinkNumber,
        message: RoomMessage,
        was_relayed: bool,
    ) -> bool {
        let RoomMessage { room, seq, id, at_ms } = message;
        let Some((room, link)) = self.room(room).zip(self.links.get(&number)) else { return false };
        let home = self.owner(id.device).and_then(|author| self.link_of(author));
        let is_of_third_cluster = home.is_some_and(|home| home.number != number);
        // The copy finds any other message by its distance from the deletion, which a gap changes.
        let has_same_id = id.is_from_device() && (was_relayed || !is_of_third_cluster);
        if room.row.shared.contains(&number) {
            let may_have_gap = seq < last_gap(room, link) || self.may_hide_gap(link, at_ms);
            return !has_same_id && may_have_gap;
        }
        !(has_same_id && link.is_open() && self.erases_in(link))
    }

    /// Whether a copy may have got a gap since this time that [`last_gap`] does not show. Older
    /// formats record none. A restore or a recovery of either cluster also makes the copy differ
    /// from the room.
    fn may_hide_gap(&self, link: &Link, since_ms: u64) -> bool {
        // The other cluster states the time of its restore only when it exports a room update.
        let restored_there_ms = link.last_room_export.began_ms;
        let was_restored_there = !link.former.is_empty() || link.imported.generation > 1;
        self.meta.may_predate(Feature::EndedCopies, since_ms)
            || since_ms < self.meta.began_ms.max(restored_there_ms)
            || (was_restored_there && restored_there_ms == 0)
    }

    /// Whether the stored exports may have the topic that was set at this time, other than in its
    /// note. Older formats export it with every change of the room's settings.
    pub fn may_have_exported_topic(&self, id: ConversationId, set_at_ms: u64) -> bool {
        self.meta.may_predate(Feature::UnstoredTopics, set_at_ms)
            && self.clusters_with_copy(id).next().is_some()
    }

    const fn erases_in(&self, link: &Link) -> bool {
        self.supports(Feature::EndedCopies) && link.knows(LinkFeatures::ERASED)
    }

    /// Exports the deletions in a run to the clusters whose copy has ended. Apply cannot tell which
    /// of the messages a cluster has, so the server that sends the export leaves out the others.
    pub(crate) fn export_erased(&mut self, changes: &mut Changes, run: &Run) {
        let deletions = run.bodies.iter().filter(|body| body.kind == BodyKind::Deletion);
        let deleted = deletions.filter_map(|body| body.refers_to);
        let deleted: Vec<_> = deleted.filter(|message| message.is_from_device()).collect();
        if deleted.is_empty() {
            return;
        }
        let id = run.conversation;
        let Some(room) = self.room(id) else { return };
        let ended = self
            .clusters_with_copy(id)
            .filter(|link| !room.row.shared.contains(&link.number) && self.erases_in(link));
        for number in ended.map(|link| link.number).collect::<Vec<_>>() {
            for messages in deleted.chunks(limits::EXPORT_MESSAGES).map(<[_]>::to_vec) {
                self.export_update(changes, number, id, RoomUpdate::Erased { messages });
            }
        }
    }

    /// Appends deletions of these messages to a copy, so that the stores remove their content.
    pub(crate) fn erase_in_copy(
        &mut self,
        changes: &mut Changes,
        number: LinkNumber,
        original: ConversationId,
        messages: &[MessageId],
    ) -> Result<(), Rejected> {
        if !self.supports(Feature::EndedCopies) || messages.len() > limits::EXPORT_MESSAGES {
            return Err(Rejected);
        }
        if messages.is_empty() {
            return Ok(());
        }
        let Ok(id) = self.copy_of(number, original) else { return Ok(()) };
        let first_seq = self.last_seq(id).ok_or(Rejected)?.next();
        let sender =
            UserId { cluster: self.links.get(&number).ok_or(Rejected)?.cluster, number: 0 };
        let deletion = |message: &MessageId| Body::deletion(self.translated(number, *message));
        let run = Run {
            conversation: id,
            first_seq,
            at_ms: self.meta.last_at_ms,
            sender,
            // Without a name, the stores would not let the run delete other users' messages.
            sender_name: self.name_of(sender),
            origin: self.meta.cluster,
            device: self.note_device(id),
            group: SYSTEM_GROUP,
            first_number: first_seq.0,
            bodies: messages.iter().map(deletion).collect(),
        };
        self.append_to_room(changes, run);
        Ok(())
    }
}

impl Meta {
    /// Whether the cluster may have lacked a feature at this time. Only the time of the last
    /// upgrade is known.
    const fn may_predate(&self, feature: Feature, at_ms: u64) -> bool {
        !self.format.supports(feature) || at_ms <= self.format_since_ms
    }
}

/// The seq at which the room last stopped being shared with a cluster; 0 if none is recorded.
fn last_gap(room: &RoomState, link: &Link) -> Seq {
    let rows = link.ids().filter_map(|cluster| room.member(UserId { cluster, number: 0 }));
    rows.map(|row| row.since).max().unwrap_or_default()
}
