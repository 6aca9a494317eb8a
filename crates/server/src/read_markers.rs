//! Collects the delivered and read markers of this server's sessions for the log: the first is
//! submitted at once, later ones together, at most every 200 ms. Each is resubmitted until it is
//! applied. Sans-IO.

use super::state_reader::StateReader;
use parking_lot::Mutex;
use rustchat_chat::command::Advance;
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::limits;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// Markers that are not applied after this time are submitted again.
const RESUBMIT: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug)]
struct PendingMark {
    delivered: Seq,
    read: Seq,
    submitted: Option<Instant>,
}

/// Markers that are not applied yet.
#[derive(Debug, Default)]
pub(crate) struct ReadMarkers {
    pending: BTreeMap<(ConversationId, UserId), PendingMark>,
    last: Option<Instant>,
}

/// Delivered and read markers on their way into the log.
#[derive(Debug, Default)]
pub(crate) struct MarkerQueue {
    pub pending: Mutex<ReadMarkers>,
    /// Wakes the task that submits them.
    pub wake: Notify,
}

impl MarkerQueue {
    pub(crate) fn push(&self, advances: &[Advance]) {
        self.pending.lock().advance(advances);
        self.wake.notify_one();
    }
}

impl ReadMarkers {
    /// Adds a user's markers. They must not be beyond the last message of the conversation.
    pub(crate) fn advance(&mut self, advances: &[Advance]) {
        for a in advances {
            let key = (a.conversation, a.user);
            if self.pending.len() >= limits::MARKS && !self.pending.contains_key(&key) {
                continue;
            }
            let fresh = PendingMark { delivered: Seq::ZERO, read: Seq::ZERO, submitted: None };
            let mark = self.pending.entry(key).or_insert(fresh);
            if a.delivered > mark.delivered || a.read > mark.read {
                mark.delivered = mark.delivered.max(a.delivered);
                mark.read = mark.read.max(a.read);
                mark.submitted = None;
            }
        }
    }

    /// The markers to submit now, one list for each command.
    pub(crate) fn due(&mut self, now: Instant, state: &StateReader) -> Vec<Vec<Advance>> {
        if self.next(now).is_none_or(|at| at > now) {
            return Vec::new();
        }
        self.forget_applied(state);
        let due = |mark: &PendingMark| mark.submitted.is_none_or(|at| at + RESUBMIT <= now);
        let mut all = Vec::new();
        for ((conversation, user), mark) in self.pending.iter_mut().filter(|(_, mark)| due(mark)) {
            mark.submitted = Some(now);
            all.push(Advance {
                user: *user,
                conversation: *conversation,
                delivered: mark.delivered,
                read: mark.read,
                notes: None,
            });
        }
        if !all.is_empty() {
            self.last = Some(now);
        }
        all.chunks(limits::MARKS_PER_COMMAND).map(<[Advance]>::to_vec).collect()
    }

    /// When [`ReadMarkers::due`] has something to do; `None` if no marker is pending.
    pub(crate) fn next(&self, now: Instant) -> Option<Instant> {
        let fresh = self.pending.values().any(|mark| mark.submitted.is_none());
        let oldest = self.pending.values().filter_map(|mark| mark.submitted).min();
        if fresh {
            Some(self.last.map_or(now, |at| at + limits::MARKS_INTERVAL))
        } else {
            oldest.map(|at| at + RESUBMIT)
        }
    }

    fn forget_applied(&mut self, state: &StateReader) {
        state.read(|r| {
            self.pending.retain(|(conversation, user), mark| {
                let applied = r.state.markers(*user, *conversation);
                applied.is_some_and(|m| m.delivered < mark.delivered || m.read < mark.read)
            });
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use rustchat_chat::command::{Command, Register, Send, Target};
    use rustchat_chat::ids::LogIndex;
    use rustchat_chat::ids::{ClusterId, DeviceId, LoginId};
    use rustchat_chat::messages::Body;
    use rustchat_chat::state::State;

    const CLUSTER: ClusterId = ClusterId([1; 16]);
    const BOB: UserId = UserId { cluster: CLUSTER, number: 2 };
    const ROOM: ConversationId = ConversationId(1);

    /// Two users; the first has sent the second 100 messages.
    fn state() -> StateReader {
        let register = |name: &str, device| {
            Command::Register(Register {
                name: name.to_owned(),
                password_hash: String::new(),
                device: DeviceId([device; 16]),
                token_hash: [device; 32],
                device_key: Bytes::new(),
                session: LoginId::default(),
                invite: None,
                proof: Default::default(),
            })
        };
        let send = Command::Send(Send {
            device: DeviceId([1; 16]),
            epoch: 0,
            group: 0,
            first_number: 1,
            confirmed: 0,
            to: Target::User(BOB),
            bodies: vec![Body::text("x"); 100],
        });
        let mut state = State::default();
        let found = Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() };
        state.apply(1, &[found, register("alice", 1), register("bob", 2), send]);
        StateReader::fixed(state, LogIndex(1))
    }

    fn to(read: u64) -> [Advance; 1] {
        [Advance {
            user: BOB,
            conversation: ROOM,
            delivered: Seq(read),
            read: Seq(read),
            notes: None,
        }]
    }

    #[test]
    fn the_first_goes_at_once_then_five_a_second_until_they_are_applied() {
        let state = state();
        let mut marks = ReadMarkers::default();
        let start = Instant::now();
        marks.advance(&to(1));
        assert_eq!(marks.next(start), Some(start));
        assert_eq!(marks.due(start, &state), vec![to(1).to_vec()]);
        let mut commands = 0;
        for ms in 1..=1_000 {
            let now = start + Duration::from_millis(ms);
            marks.advance(&to(1 + ms / 20));
            for advances in marks.due(now, &state) {
                commands += 1;
                state.write(|r| r.state.apply(ms, &[Command::Marks(advances)]));
            }
        }
        assert_eq!(commands, 5);
        let end = start + Duration::from_secs(5);
        marks.due(end, &state).into_iter().for_each(|advances| {
            state.write(|r| r.state.apply(9, &[Command::Marks(advances)]));
        });
        let late = end + Duration::from_secs(5);
        assert_eq!(marks.due(late, &state), Vec::<Vec<Advance>>::new());
        assert_eq!(marks.next(late), None, "nothing is wanted any more");
        assert_eq!(state.read(|r| r.state.mark(ROOM, BOB).unwrap().read), Seq(51));
    }

    #[test]
    fn lost_markers_are_resubmitted_and_invalid_ones_dropped() {
        let state = state();
        let mut marks = ReadMarkers::default();
        let start = Instant::now();
        marks.advance(&to(7));
        let stranger = Advance { conversation: ConversationId(99), ..to(7)[0] };
        marks.advance(&[stranger]);
        assert_eq!(marks.due(start, &state), vec![to(7).to_vec()]);
        assert!(marks.due(start + RESUBMIT / 2, &state).is_empty());
        assert_eq!(marks.next(start), Some(start + RESUBMIT));
        assert_eq!(marks.due(start + RESUBMIT, &state), vec![to(7).to_vec()]);
    }
}
