//! A room as the server describes it.

use rustchat_chat::ids::Seq;
use rustchat_chat::limits;
use rustchat_chat::rooms::{Switch, Switches};
use rustchat_wire::message::RoomInfo;

/// A room as the server described it last. Its notes keep the number of members up to date.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Room {
    pub info: RoomInfo,
    /// The switches that the server reports with the details instead of `info`.
    pub(super) detail_switches: Switches,
    /// The server has counted notes and mentions up to this sequence number.
    pub counted_to: Seq,
    /// Notes, changes and deleted messages between the user's read marker and `counted_to`.
    pub notes: u64,
    /// Mentions in the same range, for servers that report no details.
    pub mentions: u64,
    /// A server has listed the room since the connection was last lost.
    pub listed: bool,
    /// The members were requested.
    pub asked: bool,
    /// It was deleted, or is no longer shared with this cluster.
    pub has_ended: bool,
}

impl Room {
    pub(crate) fn new(info: RoomInfo, last_seq: Seq) -> Self {
        let notes = last_seq.since(read_to(&info)).saturating_sub(info.unread);
        let mentions = u64::from(info.mentions);
        Self { info, counted_to: last_seq, notes, mentions, listed: true, ..Self::default() }
    }

    pub(crate) const fn is(&self, switch: Switch) -> bool {
        self.info.switches.contains(switch) || self.detail_switches.contains(switch)
    }

    /// Whether the room is small enough for members to see each other's read markers.
    pub(crate) fn shares_markers(&self) -> bool {
        usize::try_from(self.info.members).is_ok_and(|n| n <= limits::ROOM_SHARED_MARKERS)
    }

    pub(super) const fn forget_counts(&mut self) {
        self.counted_to = Seq::ZERO;
        self.notes = 0;
        self.mentions = 0;
    }

    /// Subtracts the notes and mentions that were read, up to `read`, from the counts.
    pub(super) fn subtract_read(&mut self, notes: u64, mentions: u64, read: Seq) {
        let left = self.counted_to.since(read);
        self.notes = self.notes.saturating_sub(notes).min(left);
        self.mentions = self.mentions.saturating_sub(mentions).min(left);
    }
}

/// The user's read marker, raised to cover the messages that they may not see.
pub(crate) fn read_to(info: &RoomInfo) -> Seq {
    info.read.max(info.visible_from.previous())
}
