//! Model of a cluster as one client sees it: the real state machine behind a simple server, which
//! chooses at random whatever a server is free to choose.

use bytes::Bytes;
use rand::Rng;
use rand::rngs::StdRng;
use rustchat_chat::command::{
    Advance, ChangeRoom, Command, Register, Requester, RoomAction, Send, Target,
};
use rustchat_chat::event::{Event, Outcome};
use rustchat_chat::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, LoginId, Position, Seq, UserId,
};
use rustchat_chat::message::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::RoomState;
use rustchat_chat::state::{ConversationState, FORMAT, State};
use rustchat_chat::write::{Kind, MarkerPair, RoomMember, RoomRole, Write};
use rustchat_wire::message::{
    Ack, ClientMsg, ConversationInfo, Cursor, Fetch, Member, OutcomeRun, Ready, RoomInfo, SendRun,
    ServerAddress, ServerMsg, Welcome,
};
use std::collections::BTreeMap;

pub(super) const CLUSTER: ClusterId = ClusterId([1; 16]);
pub(super) const ALICE: DeviceId = DeviceId([0xa; 16]);
const BOB: DeviceId = DeviceId([0xb; 16]);
/// Messages per page of history. Few, so that the tests need several pages.
const PAGE: u64 = 7;

/// What a server knows about its one connection.
#[derive(Default)]
struct Conn {
    live: bool,
    /// The last sequence number pushed, per conversation.
    pushed: BTreeMap<ConversationId, u64>,
}

pub(super) struct Cluster {
    pub state: State,
    pub history: BTreeMap<ConversationId, Vec<Run>>,
    pub alice: UserId,
    pub bob: UserId,
    index: u64,
    now: u64,
    /// Bob's last send number.
    bob_sent: u64,
    /// Minimum size of each of Bob's messages, in bytes.
    pub bob_bytes: usize,
    conn: Conn,
    /// Commands of the client that wait for the next entry.
    waiting: Vec<Command>,
    /// Bob's room, if [`Cluster::open_room`] has created it.
    pub room: ConversationId,
    /// Commands about the room that wait for the next entry.
    in_room: Vec<Command>,
    changes: u128,
    /// Servers lose commands and are sometimes busy.
    pub unreliable: bool,
    /// Number of fetches received.
    pub fetches: u64,
    pub out: Vec<ServerMsg>,
}

impl Cluster {
    pub(super) fn new() -> Self {
        let mut cluster = Self {
            state: State::default(),
            history: BTreeMap::new(),
            alice: UserId { cluster: CLUSTER, number: 1 },
            bob: UserId { cluster: CLUSTER, number: 2 },
            index: 0,
            now: 0,
            bob_sent: 0,
            bob_bytes: 0,
            conn: Conn::default(),
            waiting: Vec::new(),
            room: ConversationId::default(),
            in_room: Vec::new(),
            changes: 0,
            unreliable: false,
            fetches: 0,
            out: Vec::new(),
        };
        let register = |name: &str, device| {
            Command::Register(Register {
                name: name.into(),
                password_hash: String::new(),
                device,
                token_hash: [0; 32],
                device_key: Bytes::new(),
                session: LoginId::default(),
                invite: None,
            })
        };
        let found = Command::InitCluster { cluster: CLUSTER, name: "west".into() };
        cluster.apply(&[found, register("alice", ALICE), register("bob", BOB)], None);
        cluster
    }

    pub(super) fn welcome(&self) -> ServerMsg {
        ServerMsg::Welcome(Welcome {
            version: 1,
            cluster: CLUSTER,
            cluster_name: "west".into(),
            generation: 1,
            seat: 1,
            servers: vec![ServerAddress::default()],
            ..Welcome::default()
        })
    }

    /// Resets the server's side of the connection.
    pub(super) fn disconnect(&mut self) {
        self.conn = Conn::default();
        self.waiting.clear();
        self.out.clear();
    }

    pub(super) fn on_msg(&mut self, message: ClientMsg, rng: &mut StdRng) {
        match message {
            ClientMsg::Hello(_) => self.out.push(self.welcome()),
            ClientMsg::Token { .. } | ClientMsg::Login(_) | ClientMsg::Register(_) => {
                let user = self.alice;
                let name = "alice".into();
                let token = Bytes::from_static(b"token");
                self.out.push(ServerMsg::Authenticated { user, name, token });
            }
            ClientMsg::Resume { have, .. } => self.resume(&have.into_iter().collect()),
            ClientMsg::Ping(token) => self.out.push(ServerMsg::Pong(token)),
            _ if !self.conn.live => {}
            ClientMsg::Send { runs, confirmed } => self.take(runs, confirmed, rng),
            ClientMsg::Mark(marks) => {
                let advance = marks.iter().map(|m| Advance {
                    user: self.alice,
                    conversation: m.conversation,
                    delivered: m.delivered_seq(),
                    read: m.read_seq(),
                });
                self.waiting.push(Command::Marks(advance.collect()));
            }
            ClientMsg::Fetch(fetch) => self.fetch(fetch),
            ClientMsg::Lookup { .. }
            | ClientMsg::Devices { .. }
            | ClientMsg::Revoke { .. }
            | ClientMsg::ChangePassword(_)
            | ClientMsg::NewToken { .. }
            | ClientMsg::IrcAccess { .. }
            | ClientMsg::Certify { .. }
            | ClientMsg::ChangeRoom { .. }
            | ClientMsg::Rooms { .. }
            | ClientMsg::Members { .. }
            | ClientMsg::FetchMessage { .. }
            | ClientMsg::Search(_)
            | ClientMsg::StopSearch { .. }
            | ClientMsg::SetPresence { .. }
            | ClientMsg::Writing(_)
            | ClientMsg::Visit { .. } => {}
        }
    }

    fn take(&mut self, runs: Vec<SendRun>, confirmed: u64, rng: &mut StdRng) {
        if self.unreliable && rng.random_bool(0.05) {
            return self.out.push(ServerMsg::Busy { retry_after_ms: rng.random_range(0..400) });
        }
        for run in runs {
            // A forwarded command may be lost when the leader fails.
            if self.unreliable && rng.random_bool(0.1) {
                continue;
            }
            self.waiting.push(Command::Send(Send {
                device: ALICE,
                epoch: 0,
                group: run.group,
                first_number: run.first_number,
                confirmed,
                to: run.to,
                bodies: run.bodies,
            }));
        }
    }

    /// Bob writes, as part of the next entry.
    pub(super) fn bob_says(&mut self, count: u64) {
        let width = self.bob_bytes;
        let text = |n| format!("{:width$}", format!("bob {}", self.bob_sent + n + 1));
        let bodies = (0..count).map(|n| Body::text(text(n)));
        self.waiting.push(Command::Send(Send {
            device: BOB,
            epoch: 0,
            group: 0,
            first_number: self.bob_sent + 1,
            confirmed: self.bob_sent,
            to: Target::User(self.alice),
            bodies: bodies.collect(),
        }));
        self.bob_sent += count;
    }

    /// Creates a room with Bob as its owner.
    pub(super) fn open_room(&mut self, private: bool) {
        self.room = ConversationId::new(0, self.state.meta().last_conversation + 1);
        let name = "ops".to_owned();
        let topic = String::new();
        let create = self.change_room(RoomAction::Create { name, topic, private });
        let user = self.bob;
        let role = RoomRole::Owner;
        let join = self.change_room(RoomAction::SetRole { user, role });
        self.apply(&[Command::SetFormat(FORMAT), create, join], None);
    }

    fn change_room(&mut self, action: RoomAction) -> Command {
        self.changes += 1;
        let by = Requester::Operator;
        let change = ChangeId(self.changes.to_be_bytes());
        Command::ChangeRoom(ChangeRoom { by, change, room: self.room, action })
    }

    /// An administrator adds Alice to the room or removes her, as part of the next entry.
    pub(super) fn set_alice_role(&mut self, role: RoomRole) {
        let change = self.change_room(RoomAction::SetRole { user: self.alice, role });
        self.in_room.push(change);
    }

    /// Bob writes in the room, as part of the next entry.
    pub(super) fn bob_says_in_room(&mut self, count: u64) {
        self.in_room.push(Command::Send(Send {
            device: BOB,
            epoch: 0,
            group: 0,
            first_number: self.bob_sent + 1,
            confirmed: self.bob_sent,
            to: Target::Conversation(self.room),
            bodies: (0..count).map(|_| Body::text("bob in the room")).collect(),
        }));
        self.bob_sent += count;
    }

    /// Alice's row in the room, if she is in it.
    pub(super) fn alice_in_room(&self, id: ConversationId) -> Option<&RoomMember> {
        self.state.room(id)?.present_member(self.alice)
    }

    /// Another device of Alice reads all messages.
    pub(super) fn alice_reads_elsewhere(&mut self) {
        let all = self.state.conversations_of(self.alice).map(|direct| Advance {
            user: self.alice,
            conversation: direct.row.id,
            delivered: direct.row.last_seq,
            read: direct.row.last_seq,
        });
        self.waiting.push(Command::Marks(all.collect()));
    }

    /// Commits the waiting commands.
    pub(super) fn commit(&mut self, now: u64, rng: &mut StdRng) {
        self.now = now;
        let mut commands = std::mem::take(&mut self.in_room);
        commands.append(&mut self.waiting);
        if !commands.is_empty() {
            self.apply(&commands, Some(rng));
        }
    }

    fn apply(&mut self, commands: &[Command], rng: Option<&mut StdRng>) {
        self.index += 1;
        let applied = self.state.apply(self.now, commands);
        for write in applied.writes {
            if let Write::History { conversation, runs } = write {
                self.history.entry(conversation).or_default().extend(runs);
            }
        }
        if let Some(rng) = rng
            && self.conn.live
        {
            applied.events.into_iter().for_each(|event| self.tell(event, rng));
        }
    }

    fn tell(&mut self, event: Event, rng: &mut StdRng) {
        match event {
            Event::Outcome { device: ALICE, first_number, count, outcome, .. } => {
                let count = u32::try_from(count).unwrap();
                self.ack(vec![OutcomeRun { first_number, count, outcome }], None);
            }
            Event::Repeated { device: ALICE, first_number, count, .. } => {
                let outcomes = self.outcomes(first_number, count);
                self.ack(outcomes, None);
            }
            Event::Expected { device: ALICE, next, .. } => self.ack(Vec::new(), Some(next)),
            Event::Opened { conversation } => self.tell_conversation(conversation),
            Event::RoleChanged { room, user } if user == self.alice => {
                // Messages are pushed from the point where Alice joined.
                let since = self.alice_in_room(room).map_or(Seq::ZERO, |member| member.since);
                let room = self.state.room(room).unwrap();
                let info = room_info(room, self.alice, since);
                self.out.push(ServerMsg::Conversations(vec![info]));
            }
            Event::Posted { conversation, runs } if self.state.room(conversation).is_some() => {
                if let Some(member) = self.alice_in_room(conversation) {
                    let runs = runs.iter().filter_map(|run| cut(run, member.since.0, u64::MAX));
                    let runs = runs.collect();
                    let index = self.index;
                    self.out.push(ServerMsg::Push { runs, index });
                }
            }
            Event::Posted { conversation, runs } => {
                let pushed = self.conn.pushed.entry(conversation).or_default();
                let own = runs.iter().all(|run| run.device == ALICE);
                let last = runs.last().unwrap().last_seq();
                *pushed = (*pushed).max(last);
                if !own || rng.random_bool(0.1) {
                    self.out.push(ServerMsg::Push { runs, index: self.index });
                }
            }
            Event::Marked { .. } => {}
            _ => {}
        }
    }

    fn tell_conversation(&mut self, id: ConversationId) {
        let infos = self.state.conversation(id).map(info).into_iter().collect();
        self.out.push(ServerMsg::Conversations(infos));
    }

    /// Returns what the state still knows about numbers that had their outcome before.
    fn outcomes(&self, first: u64, count: u64) -> Vec<OutcomeRun> {
        let number = |n: u64| -> Option<OutcomeRun> {
            let refused = self.state.sent(ALICE, 0)?.refusals.iter().find(|r| r.0 == n);
            let outcome = match refused {
                Some((_, refusal)) => Outcome::Refused(*refusal),
                None => self.committed(n)?,
            };
            Some(OutcomeRun { first_number: n, count: 1, outcome })
        };
        (first..first + count).filter_map(number).collect()
    }

    pub(super) fn committed(&self, number: u64) -> Option<Outcome> {
        let mut runs = self.history.values().flatten().filter(|run| run.device == ALICE);
        let within =
            |run: &&Run| (run.first_number..run.first_number + run.count()).contains(&number);
        runs.find(within).map(|run| Outcome::Committed {
            conversation: run.conversation,
            first_seq: run.first_seq + number - run.first_number,
            at_ms: run.at_ms,
        })
    }

    fn ack(&mut self, outcomes: Vec<OutcomeRun>, expected: Option<u64>) {
        let upto = self.state.sent(ALICE, 0).map_or(0, |sent| sent.last_number);
        let index = self.index;
        self.out.push(ServerMsg::Ack(Ack { group: 0, upto, outcomes, expected, index }));
    }

    fn resume(&mut self, positions: &BTreeMap<ConversationId, u64>) {
        self.conn.live = true;
        let mut infos: Vec<_> = self.state.conversations_of(self.alice).map(info).collect();
        if let Some(member) = self.alice_in_room(self.room) {
            let last = positions.get(&self.room).copied().map_or(member.read, Seq);
            let room = self.state.room(self.room).unwrap();
            infos.push(room_info(room, self.alice, (last + 1).max(member.visible_from)));
        }
        let last = self.state.sent(ALICE, 0).map_or(0, |sent| sent.last_number);
        if !infos.is_empty() {
            self.out.push(ServerMsg::Conversations(infos.clone()));
        }
        self.out.push(ServerMsg::Ready(Ready {
            sends: vec![(0, last)],
            window: 16,
            window_bytes: 4096,
            cursor: Cursor {
                cluster: CLUSTER,
                generation: 1,
                positions: vec![Position { group: 0, index: self.index }],
            },
        }));
        for info in infos {
            let read = info.members.iter().find(|m| m.user == self.alice).map_or(0, |m| m.read);
            let from = positions.get(&info.id).copied().unwrap_or(read) + 1;
            let mut from = info.room.map_or(from, |room| room.pushed_from);
            while from <= info.last_seq {
                let to = info.last_seq.min(from + PAGE - 1);
                let runs = self.page(info.id, from, to);
                self.out.push(ServerMsg::Push { runs, index: self.index });
                from = to + 1;
            }
        }
    }

    fn fetch(&mut self, fetch: Fetch) {
        self.fetches += 1;
        let Fetch { request, conversation, from, to, .. } = fetch;
        let first = match self.state.conversation(conversation) {
            Some(_) => Some(1),
            None => self.alice_in_room(conversation).map(|member| member.visible_from.0),
        };
        let Some(first) = first else {
            let refusal = Refusal::NoSuchConversation;
            let text = String::new();
            return self.out.push(ServerMsg::Refused { request, refusal, text });
        };
        let from = from.max(first);
        let last = self.state.last_seq(conversation).unwrap_or_default().0;
        let to = to.min(from + PAGE - 1).min(last);
        let runs = self.page(conversation, from, to);
        self.out.push(ServerMsg::History { request, conversation, from, to, runs });
    }

    fn page(&self, id: ConversationId, from: u64, to: u64) -> Vec<Run> {
        let runs = self.history.get(&id).into_iter().flatten();
        runs.filter_map(|run| cut(run, from, to)).collect()
    }
}

/// The part of a run within `from..=to`.
pub(super) fn cut(run: &Run, from: u64, to: u64) -> Option<Run> {
    let first = run.first_seq.max(from);
    let last = run.last_seq().min(to);
    if first > last {
        return None;
    }
    let skip = usize::try_from(first - run.first_seq).unwrap();
    let count = usize::try_from(last - first + 1).unwrap();
    let bodies = run.bodies[skip..skip + count].to_vec();
    let first_number = run.first_number + first - run.first_seq;
    Some(Run { first_seq: first, first_number, bodies, ..run.clone() })
}

fn info(direct: &ConversationState) -> ConversationInfo {
    let member = |user: &UserId| {
        let MarkerPair { delivered, read } = direct.marks.get(user).copied().unwrap_or_default();
        let name = user.number.to_string();
        let role = RoomRole::None;
        Member { user: *user, name, delivered: delivered.0, read: read.0, role }
    };
    ConversationInfo {
        id: direct.row.id,
        kind: Kind::Direct,
        members: direct.row.members.iter().map(member).collect(),
        last_seq: direct.row.last_seq.0,
        title: String::new(),
        last_at_ms: direct.row.last_at_ms,
        room: None,
    }
}

fn room_info(room: &RoomState, user: UserId, pushed_from: Seq) -> ConversationInfo {
    let own = room.present_member(user).cloned().unwrap_or_default();

    ConversationInfo {
        id: room.row.id,
        kind: Kind::Room,
        members: Vec::new(),
        last_seq: room.row.last_seq.0,
        title: "ops".to_owned(),
        last_at_ms: room.row.last_at_ms,
        room: Some(RoomInfo {
            role: own.role,
            visible_from: own.visible_from.0,
            pushed_from: pushed_from.0,
            read: own.read.0,
            since: own.since.0,
            ..RoomInfo::default()
        }),
    }
}
