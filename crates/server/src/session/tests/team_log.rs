//! Generates the log of a talkative team, whose rooms change their members and settings.

use super::login::register;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rustchat_chat::command::{
    ChangeRoom, Command, Requester, RoomAction, RoomSetting, Send, SessionRef, Target,
};
use rustchat_chat::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, Format, MessageId, UserId,
};
use rustchat_chat::messages::Body;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::state::State;

const CLUSTER: ClusterId = ClusterId([7; 16]);
const PEOPLE: [&str; 5] = ["alice", "bob", "carol", "dave", "erin"];
/// Alice creates them, with these IDs. The last one is private.
pub(super) const ROOMS: [ConversationId; 3] =
    [ConversationId(1), ConversationId(2), ConversationId(3)];
const WORDS: [&str; 9] =
    ["x", "box", "Look", "looking", "**look** at", "alice", "al", "lice", "障害です"];

pub(super) fn user(number: u8) -> UserId {
    UserId { cluster: CLUSTER, number: number.into() }
}

pub(super) fn change_room(
    rng: &mut StdRng,
    number: u8,
    room: ConversationId,
    action: RoomAction,
) -> Command {
    let by = SessionRef { device: DeviceId([number; 16]), epoch: 1 };
    let by = Requester::User { user: user(number), by };
    Command::ChangeRoom(ChangeRoom { by, change: ChangeId(rng.random()), room, action })
}

#[derive(Default)]
struct Team {
    state: State,
    log: Vec<Vec<Command>>,
    /// The number of messages that each person has sent.
    sent: [u64; PEOPLE.len()],
    /// Each text with its writer and target.
    texts: Vec<(u8, Target, MessageId)>,
}

impl Team {
    fn push(&mut self, command: Command) {
        let entry = vec![command];
        self.state.apply(0, &entry);
        self.log.push(entry);
    }

    fn send(&mut self, number: u8, to: Target, body: Body) -> MessageId {
        let device = DeviceId([number; 16]);
        let sent = &mut self.sent[usize::from(number) - 1];
        let confirmed = std::mem::replace(sent, *sent + 1);
        let first_number = confirmed + 1;
        let bodies = vec![body];
        self.push(Command::Send(Send {
            device,
            epoch: 1,
            group: 0,
            first_number,
            confirmed,
            to,
            bodies,
        }));
        MessageId { origin: CLUSTER, device, group: 0, number: first_number }
    }

    fn act(&mut self, rng: &mut StdRng) {
        // Alice stays the owner of all rooms.
        let number = rng.random_range(2..=5);
        let room = *ROOMS.choose(rng).unwrap();
        let text = WORDS.sample(rng, 2).copied().collect::<Vec<_>>().join(" ");
        let earlier = self.texts.choose(rng).copied();
        let set_role = |role| RoomAction::SetRole { user: user(number), role };
        match (rng.random_range(0..20), earlier) {
            (0..3, _) => self.push(change_room(rng, number, room, set_role(RoomRole::Member))),
            (3, _) => {
                let roles = [RoomRole::Invited, RoomRole::Banned, RoomRole::None];
                let action = set_role(*roles.choose(rng).unwrap());
                self.push(change_room(rng, 1, room, action));
            }
            (4, _) => {
                let switches = [Switch::Private, Switch::SharedHistory, Switch::Archived];
                let is_on = rng.random_bool(0.4);
                let setting = RoomSetting::Switch(*switches.choose(rng).unwrap(), is_on);
                let version = self.state.room(room).unwrap().row.version;
                self.push(change_room(rng, 1, room, RoomAction::Set { setting, version }));
            }
            (5..8, Some((writer, to, id))) => drop(self.send(writer, to, Body::edit(text, id))),
            (8, Some((writer, to, id))) => drop(self.send(writer, to, Body::deletion(id))),
            (choice, _) => {
                let writer = if rng.random() { 1 } else { number };
                let other = Target::User(user(rng.random_range(1..=5)));
                let to = if choice < 11 { other } else { Target::Conversation(room) };
                let id = self.send(writer, to, Body::text(text));
                self.texts.push((writer, to, id));
            }
        }
    }
}

/// A log of the newest format, in which people act this many times.
pub(super) fn team_log(rng: &mut StdRng, actions: usize) -> Vec<Vec<Command>> {
    let mut team = Team::default();
    team.push(Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() });
    team.push(Command::SetFormat(Format::CURRENT));
    for (number, name) in (1..).zip(PEOPLE) {
        team.push(register(name, number));
    }
    for room in ROOMS {
        let name = format!("room-{}", room.0);
        let create = RoomAction::Create { name, topic: String::new(), private: room == ROOMS[2] };
        team.push(change_room(rng, 1, room, create));
    }
    for _ in 0..actions {
        team.act(rng);
    }
    team.log
}
