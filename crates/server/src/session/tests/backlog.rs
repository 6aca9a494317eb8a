//! What a session pushes of a backlog: everything to a script, and the newest messages to an
//! interactive client, which is told of the rest.

use super::fixture::{Server, block_on};
use super::login::{hello, let_in, register, welcomed_after};
use crate::hub::{Mailbox, SessionEvent};
use crate::session::{Failure, Output, Query, QueryResult, Session, unanswered};
use rand::RngExt;
use rand::seq::IndexedRandom;
use rustchat_chat::command::{
    ChangeRoom, Command, Requester, RoomAction, Send, SessionRef, Target,
};
use rustchat_chat::ids::{ChangeId, ClusterId, ConversationId, DeviceId, Format, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::push::PushCommand;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::scripts::seeds;
use rustchat_wire::client::decode_reply;
use rustchat_wire::message::{ClientFeatures, Cursor, Hello, Reply, Request};
use std::collections::BTreeMap;
use tokio::time::Instant;

const CLUSTER: ClusterId = ClusterId([7; 16]);
const ALICE: u8 = 1;
const BOB: u8 = 2;
const SCRIPT: ClientFeatures = ClientFeatures::ROOMS.union(ClientFeatures::EDITS);
const INTERACTIVE: ClientFeatures = SCRIPT.union(ClientFeatures::NEWEST_FIRST);

fn user(who: u8) -> UserId {
    UserId { cluster: CLUSTER, number: who.into() }
}

struct Chat {
    server: Server,
    /// The rooms of Alice and Bob, and then their direct conversation.
    all: Vec<ConversationId>,
    changes: u128,
}

impl Chat {
    fn new(rooms: u64) -> Self {
        let mut server = Server::new(1);
        server.append(Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() });
        server.append(Command::SetFormat(Format::CURRENT));
        server.append(register("alice", ALICE));
        server.append(register("bob", BOB));
        let all = (1..=rooms + 1).map(ConversationId).collect();
        let mut chat = Self { server, all, changes: 0 };
        for room in (1..=rooms).map(ConversationId) {
            let name = format!("room-{}", room.0);
            chat.change(room, RoomAction::Create { name, topic: String::new(), private: false });
            for who in [ALICE, BOB] {
                chat.change(room, RoomAction::SetRole { user: user(who), role: RoomRole::Member });
            }
        }
        chat.send(ALICE, Target::User(user(BOB)), vec![Body::text("hello")]);
        chat
    }

    fn change(&mut self, room: ConversationId, action: RoomAction) {
        self.changes += 1;
        let change = ChangeId(self.changes.to_be_bytes());
        let by = Requester::Operator;
        self.server.append(Command::ChangeRoom(ChangeRoom { by, change, room, action }));
    }

    fn send(&mut self, who: u8, to: Target, bodies: Vec<Body>) {
        let device = DeviceId([who; 16]);
        let sent = self.server.state.read(|r| r.state.sent(device, 0).map(|it| it.last_number));
        let confirmed = sent.unwrap_or(0);
        let first_number = confirmed + 1;
        let send = Send { device, epoch: 0, group: 0, first_number, confirmed, to, bodies };
        self.server.append(Command::Send(send));
    }

    /// Alice posts messages of this size in one entry.
    fn post(&mut self, id: ConversationId, count: usize, bytes: usize) {
        self.send(ALICE, Target::Conversation(id), vec![Body::text("x".repeat(bytes)); count]);
    }

    fn last_seqs(&self) -> BTreeMap<ConversationId, Seq> {
        let last = |id| self.server.state.read(|r| r.state.last_seq(id).unwrap());
        self.all.iter().map(|id| (*id, last(*id))).collect()
    }
}

/// Bob's session. Checks that each message is either pushed or skipped, once and in order.
struct Online {
    session: Session,
    mailbox: Mailbox,
    /// The last seq that was pushed or skipped.
    upto: BTreeMap<ConversationId, Seq>,
    last_pushed: BTreeMap<ConversationId, Seq>,
    described: BTreeMap<ConversationId, Seq>,
    skipped: BTreeMap<ConversationId, u64>,
    pushed_bytes: usize,
    reports: Vec<Run>,
    queries: Vec<Query>,
    are_replicas_down: bool,
}

impl Online {
    fn new(chat: &Chat, features: ClientFeatures, upto: BTreeMap<ConversationId, Seq>) -> Self {
        let mut session = welcomed_after(&chat.server, Hello { features, ..hello(BOB) });
        let_in(&chat.server, &mut session, BOB);
        let mailbox = chat.server.hub.attach();
        mailbox.finish_login(user(BOB), DeviceId([BOB; 16]), u64::MAX);
        let cursor = Cursor { cluster: CLUSTER, generation: 1, positions: Vec::new() };
        let have = upto.clone().into_iter().collect();
        session.on_frame(Request::Resume { cursor, have }, Instant::now());
        Self {
            session,
            mailbox,
            upto,
            last_pushed: BTreeMap::new(),
            described: BTreeMap::new(),
            skipped: BTreeMap::new(),
            pushed_bytes: 0,
            reports: Vec::new(),
            queries: Vec::new(),
            are_replicas_down: false,
        }
    }

    /// Handles the events. With a full output buffer, the session is given no pushes.
    fn take_events(&mut self, is_buffer_full: bool) {
        while let Some(mut delivery) = self.mailbox.try_next() {
            for event in &mut delivery.events {
                if is_buffer_full && let SessionEvent::Posted(posted) = event {
                    posted.push = None;
                }
            }
            self.session.on_events(delivery, Instant::now());
        }
        if self.mailbox.take_behind() {
            self.session.on_behind(Instant::now());
        }
    }

    /// Answers the open queries, and lets the session continue. Returns whether it asks again.
    fn step(&mut self, chat: &Chat) -> bool {
        for query in std::mem::take(&mut self.queries) {
            self.answer(chat, query);
        }
        while self.session.advance(Instant::now()) {}
        for output in self.session.outputs() {
            match output {
                Output::Ask(query) => self.queries.push(query),
                Output::Send(reply) => self.receive(reply),
                Output::Encoded(frame) => {
                    self.pushed_bytes += frame.len();
                    self.receive(decode_reply(frame).unwrap());
                }
                _ => {}
            }
        }
        !self.queries.is_empty()
    }

    fn run(&mut self, chat: &Chat) {
        self.take_events(false);
        while self.step(chat) {}
    }

    fn answer(&mut self, chat: &Chat, query: Query) {
        let Server { history, state, .. } = &chat.server;
        let answer = match query {
            Query::Page(page) if self.are_replicas_down => {
                QueryResult::Page(page.conversation, Err(Failure::NoHolder))
            }
            Query::Page(page) => {
                QueryResult::Page(page.conversation, Ok(block_on(history.pushes(page)).unwrap()))
            }
            Query::UnansweredReports { user, conversation, seqs, ended_ms } => {
                let push =
                    unanswered::reports(history, state, (user, conversation), seqs, ended_ms);
                QueryResult::UnansweredReports(block_on(push).unwrap())
            }
            other => panic!("{other:?}"),
        };
        self.session.on_answer(answer, Instant::now());
    }

    fn receive(&mut self, reply: Reply) {
        match reply {
            Reply::Conversations(infos) => {
                let rooms = infos.iter().filter(|info| info.room.is_some());
                self.described.extend(rooms.map(|info| (info.id, info.last_seq)));
            }
            Reply::Skipped { conversation: id, from, to, .. } => {
                assert_eq!(self.upto.insert(id, to), Some(from.previous()));
                assert!(self.described.get(&id).is_none_or(|counted| *counted >= to));
                *self.skipped.entry(id).or_default() += to.next().since(from);
            }
            Reply::Push { runs, .. } => runs.into_iter().for_each(|run| self.on_run(run)),
            _ => {}
        }
    }

    fn on_run(&mut self, run: Run) {
        if run.bodies[0].metadata().is_unanswered {
            return self.reports.push(run);
        }
        let before = self.upto.insert(run.conversation, run.last_seq());
        assert_eq!(before, Some(run.first_seq.previous()));
        self.last_pushed.insert(run.conversation, run.last_seq());
    }
}

#[test]
fn an_interactive_client_gets_the_end_of_any_backlog_within_the_budget() {
    seeds(20, |rng| {
        let mut chat = Chat::new(rng.random_range(1..40));
        let have = chat.last_seqs();
        let most_bytes = *[10, 200, 3000].choose(rng).unwrap();
        for id in chat.all.clone() {
            for _ in 0..rng.random_range(1..12) {
                chat.post(id, rng.random_range(1..30), rng.random_range(1..=most_bytes));
            }
        }
        let mut interactive = Online::new(&chat, INTERACTIVE, have.clone());
        interactive.run(&chat);
        assert_eq!(interactive.last_pushed, chat.last_seqs());
        // Each conversation keeps its last message, and a push that is cut needs its header again.
        let allowance = chat.all.len() * (most_bytes + 200);
        assert!(interactive.pushed_bytes <= limits::CATCH_UP_BYTES + allowance);

        let mut script = Online::new(&chat, SCRIPT, have);
        script.run(&chat);
        assert_eq!((script.upto, script.skipped), (chat.last_seqs(), BTreeMap::new()));
    });
}

#[test]
fn small_gaps_are_pushed_completely_beside_a_huge_one() {
    let mut chat = Chat::new(2);
    let have = chat.last_seqs();
    let [busy, quiet, direct] = chat.all[..] else { panic!() };
    (0..20).for_each(|_| chat.post(busy, 100, 10));
    chat.post(quiet, 20, 10);
    chat.post(direct, 100, 10);
    let mut bob = Online::new(&chat, INTERACTIVE, have);
    bob.run(&chat);
    let pushed_in_busy = limits::CATCH_UP_MESSAGES - 120;
    assert_eq!(bob.skipped, BTreeMap::from([(busy, 2000 - pushed_in_busy)]));
}

#[test]
fn a_session_that_falls_behind_accounts_for_every_message_and_ends_at_the_newest() {
    seeds(20, |rng| {
        let mut chat = Chat::new(rng.random_range(1..6));
        let features = *[INTERACTIVE, INTERACTIVE, SCRIPT].choose(rng).unwrap();
        let mut bob = Online::new(&chat, features, chat.last_seqs());
        for _ in 0..200 {
            let id = *chat.all.choose(rng).unwrap();
            match rng.random_range(0..10) {
                0..6 => chat.post(id, rng.random_range(1..120), rng.random_range(1..400)),
                6..8 => bob.take_events(rng.random()),
                8 => bob.session.on_behind(Instant::now()),
                _ => drop(bob.step(&chat)),
            }
        }
        chat.all.clone().into_iter().for_each(|id| chat.post(id, 1, 10));
        bob.run(&chat);
        assert_eq!(bob.last_pushed, chat.last_seqs());
        assert_eq!(bob.skipped.is_empty(), features == SCRIPT);
    });
}

#[test]
fn only_an_interactive_client_gets_new_messages_past_a_backlog_whose_replicas_are_down() {
    for features in [INTERACTIVE, SCRIPT] {
        let mut chat = Chat::new(1);
        let have = chat.last_seqs();
        let room = chat.all[0];
        chat.post(room, 5, 10);
        let mut bob = Online::new(&chat, features, have.clone());
        bob.are_replicas_down = true;
        bob.run(&chat);
        assert_eq!(bob.upto, have, "a skip would empty the offline cache for nothing");
        chat.post(room, 1, 10);
        bob.run(&chat);
        assert_eq!(bob.upto, if features == SCRIPT { have } else { chat.last_seqs() });
    }
}

#[test]
fn a_skipped_report_that_nobody_acknowledged_still_reaches_the_sender() {
    for index in 0..2 {
        let mut chat = Chat::new(1);
        let conversation = chat.all[index];
        let mut urgent = Body::text("[!urgent] @alice the disk is full");
        urgent.interpret(false);
        chat.send(BOB, Target::Conversation(conversation), vec![urgent]);
        let have = chat.last_seqs();
        let seq = have[&conversation];
        chat.post(conversation, 10, 10);
        let rounds = chat.server.state.read(|r| r.state.urgent(conversation, seq).unwrap().rounds);
        for round in 1..=rounds {
            chat.server.append(Command::Push(PushCommand::NextRound { conversation, seq, round }));
        }
        (0..5).for_each(|_| chat.post(conversation, 100, 10));
        let mut bob = Online::new(&chat, INTERACTIVE, have);
        bob.run(&chat);
        assert_eq!(bob.reports.len(), 1);
        assert!(bob.reports[0].first_seq <= seq + bob.skipped[&conversation]);
    }
}

#[test]
fn a_script_gets_everything_since_its_user_accepted_an_invitation() {
    let mut chat = Chat::new(1);
    let mut bob = Online::new(&chat, SCRIPT, chat.last_seqs());
    bob.run(&chat);
    let room = ConversationId(3);
    let create = RoomAction::Create { name: "late".into(), topic: String::new(), private: true };
    chat.change(room, create);
    for (who, role) in [(ALICE, RoomRole::Owner), (BOB, RoomRole::Invited)] {
        chat.change(room, RoomAction::SetRole { user: user(who), role });
    }
    bob.run(&chat);
    let last_seq = |chat: &Chat| chat.server.state.read(|r| r.state.last_seq(room).unwrap());
    bob.upto.insert(room, last_seq(&chat));
    // The system message about joining moves Bob's read marker before his session sees the room.
    let by = SessionRef { device: DeviceId([BOB; 16]), epoch: 2 };
    chat.server.append(Command::ChangeRoom(ChangeRoom {
        by: Requester::User { user: user(BOB), by },
        change: ChangeId([u8::MAX; 16]),
        room,
        action: RoomAction::SetRole { user: user(BOB), role: RoomRole::Member },
    }));
    bob.run(&chat);
    assert_eq!(bob.last_pushed.get(&room), Some(&last_seq(&chat)));
}
