//! How many members of the larger rooms are online. Counts are rate-limited, and made only after a
//! member came online or went offline. Sans-IO.

use rustchat_chat::ids::ConversationId;
use rustchat_chat::limits;
use std::collections::BTreeMap;
use tokio::time::Instant;

#[derive(Clone, Copy, Debug, Default)]
struct RoomCount {
    /// `None` until the first count.
    online: Option<u32>,
    changed: bool,
    /// When it was counted last.
    at: Option<Instant>,
}

#[derive(Debug, Default)]
pub(super) struct RoomCounts {
    rooms: BTreeMap<ConversationId, RoomCount>,
}

impl RoomCounts {
    /// The last count. If there is none, the room is counted soon.
    pub(super) fn get(&mut self, room: ConversationId) -> Option<u32> {
        let count = self.rooms.entry(room).or_default();
        count.changed |= count.online.is_none();
        count.online
    }

    /// Notes that a member came online or went offline.
    pub(super) fn on_changed(&mut self, room: ConversationId) {
        self.rooms.entry(room).or_default().changed = true;
    }

    /// The rooms to count now.
    pub(super) fn due(&mut self, now: Instant) -> Vec<ConversationId> {
        let is_recent = |at: Instant| now.duration_since(at) < limits::ROOM_ONLINE_INTERVAL;
        let is_recent = |room: &RoomCount| room.at.is_some_and(is_recent);
        // Forget rooms in which nobody is online.
        self.rooms.retain(|_, room| room.changed || room.online != Some(0) || is_recent(room));
        let due = self.rooms.iter().filter(|(_, room)| room.changed && !is_recent(room));
        due.map(|(id, _)| *id).collect()
    }

    /// Notes a count; `None` if the room is not a larger one any more. Returns whether the members
    /// must be told.
    pub(super) fn set(&mut self, room: ConversationId, online: Option<u32>, now: Instant) -> bool {
        if online.is_none() {
            self.rooms.remove(&room);
            return false;
        }
        let before = self.rooms.insert(room, RoomCount { online, changed: false, at: Some(now) });
        before.and_then(|before| before.online) != online
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn a_room_is_counted_after_changes_and_not_too_often() {
        let mut rooms = RoomCounts::default();
        let id = ConversationId(1);
        let start = Instant::now();
        let at = |s| start + Duration::from_secs(s);
        assert_eq!(rooms.get(id), None);
        assert_eq!(rooms.due(at(0)), [id], "somebody wants to know");
        assert!(rooms.set(id, Some(40), at(0)));
        assert_eq!((rooms.get(id), rooms.due(at(60))), (Some(40), vec![]));
        rooms.on_changed(id);
        assert_eq!((rooms.due(at(9)), rooms.due(at(10))), (vec![], vec![id]));
        assert!(!rooms.set(id, Some(40), at(10)), "one came and one left");
        rooms.on_changed(id);
        assert!(rooms.set(id, Some(0), at(20)));
        assert_eq!((rooms.get(id), rooms.due(at(29))), (Some(0), vec![]));
        assert_eq!((rooms.due(at(30)), rooms.rooms.len()), (vec![], 0));
    }
}
