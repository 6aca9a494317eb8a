//! Two servers on one log, clients that connect and disconnect, and every fault between them.

use super::client::Client;
use crate::history::History;
use crate::hub::{Hub, Mailbox};
use crate::placement::Destination;
use crate::replica::Replica;
use crate::session::{Output, Query, QueryResult, Session, SessionContext, Verified, queries};
use crate::state_reader::StateReader;
use rand::Rng;
use rand::rngs::StdRng;
use rand::seq::{IndexedMutRandom, IndexedRandom};
use rustchat_chat::command::{Command, RoomAction, Target};
use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, LogIndex, NodeId, Seq, SeqRange, UserId,
};
use rustchat_chat::message::{KIND_NOTE, Run};
use rustchat_chat::note::Note;
use rustchat_chat::rooms::RoomState;
use rustchat_chat::state::FORMAT;
use rustchat_chat::write::RoomRole;
use rustchat_raft::{Committed, Machine, SubmitError};
use rustchat_store::Store;
use rustchat_store::memory::Memory;
use rustchat_store::record::LogId;
use rustchat_wire::client::decode_server;
use rustchat_wire::log::encode_command;
use rustchat_wire::message::{ClientMsg, ClusterState, ServerMsg};
use rustchat_wire::stored::decode_runs;
use std::collections::{BTreeSet, VecDeque};
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Runs a future on a store in memory, which never blocks.
pub(super) fn block_on<F: Future>(future: F) -> F::Output {
    thread_local! {
        static RUNTIME: tokio::runtime::Runtime =
            tokio::runtime::Builder::new_current_thread().build().unwrap();
    }
    RUNTIME.with(|runtime| runtime.block_on(future))
}

pub(super) struct Server {
    replica: Replica,
    pub hub: Hub,
    pub store: Arc<dyn Store>,
    pub history: History,
    pub state: StateReader,
    applied: usize,
}

impl Server {
    pub(super) fn new(node_id: u32) -> Self {
        let store: Arc<dyn Store> = Arc::new(Memory::new(NodeId(node_id)));
        let hub = Hub::default();
        let load = Replica::load(Arc::clone(&store), hub.clone(), "west".to_owned());
        let (replica, state) = block_on(load).unwrap();
        let history = History::local(Arc::clone(&store));
        Self { replica, hub, store, history, state, applied: 0 }
    }

    /// Applies the next entry of the log, if there is one.
    pub(super) fn apply(&mut self, log: &[Vec<Command>]) -> bool {
        let Some(commands) = log.get(self.applied) else { return false };
        let index = self.applied as u64 + 1;
        self.applied += 1;
        let entry = Committed {
            id: LogId { term: 1, index: LogIndex(index) },
            at_ms: 1_000 * index,
            items: commands.iter().map(encode_command).collect(),
            membership: None,
        };
        block_on(self.replica.apply(vec![entry])).unwrap();
        true
    }

    pub(super) fn context(&self, node_id: u32) -> Arc<SessionContext> {
        let state = self.state.clone();
        Arc::new(SessionContext {
            cluster_name: "west".to_owned(),
            node_id: NodeId(node_id),
            servers: Vec::new(),
            features: 0,
            state,
            presence: Default::default(),
        })
    }
}

/// A connection: the session, what its driver holds, and the messages in transit.
struct Link {
    server: usize,
    session: Session,
    mailbox: Mailbox,
    questions: Vec<Query>,
    up: VecDeque<ClientMsg>,
    down: VecDeque<ServerMsg>,
}

pub(super) struct World<'a> {
    rng: &'a mut StdRng,
    pub servers: Vec<Server>,
    pub clients: Vec<Client>,
    links: Vec<Option<Link>>,
    log: Vec<Vec<Command>>,
    /// Commands that were submitted and are not in the log. Some are lost.
    queue: VecDeque<Command>,
    now: Instant,
    healthy: bool,
}

impl<'a> World<'a> {
    pub(super) fn new(rng: &'a mut StdRng) -> Self {
        let found = Command::InitCluster { cluster: ClusterId([7; 16]), name: "west".to_owned() };
        // Carol's program is older than rooms.
        let users = [("alice", 1, true), ("bob", 2, true), ("carol", 3, false)];
        let clients = users.map(|(name, device, rooms)| Client::new(name, device, rooms));
        let mut world = Self {
            rng,
            servers: (1..=2).map(Server::new).collect(),
            clients: clients.into(),
            links: (0..3).map(|_| None).collect(),
            log: vec![vec![found, Command::SetFormat(FORMAT)]],
            queue: VecDeque::new(),
            now: Instant::now(),
            healthy: false,
        };
        world.servers.iter_mut().for_each(|server| while server.apply(&world.log) {});
        world
    }

    fn chance(&mut self, often: f64) -> bool {
        !self.healthy && self.rng.random_bool(often)
    }

    pub(super) fn step(&mut self) {
        self.now += Duration::from_millis(self.rng.random_range(0..60));
        let who = self.rng.random_range(0..self.clients.len());
        match self.rng.random_range(0..11) {
            0 => self.disturb(who),
            5 => self.change_room(who),
            1 | 2 => self.write(who),
            3 => self.commit(),
            4 => {
                let server = self.servers.choose_mut(self.rng);
                server.map(|server| server.apply(&self.log));
            }
            _ => self.drive(who),
        }
    }

    fn disturb(&mut self, who: usize) {
        let Some(link) = &mut self.links[who] else { return };
        match self.rng.random_range(0..6) {
            0 | 1 => self.links[who] = None,
            2 => {
                let term = self.rng.random_range(1..1_000);
                let cluster = ClusterState { leader: Some(1), term, live: 2, voters: 2 };
                link.session.on_cluster(cluster, self.now);
                self.act(who);
            }
            // All commands on the way to the leader are lost.
            3 => self.queue.clear(),
            _ => self.servers.iter().for_each(|server| server.hub.mark_all_behind()),
        }
    }

    fn write(&mut self, who: usize) {
        let users: Vec<UserId> = self.clients.iter().filter_map(|c| c.user).collect();
        let Some(&to) = users.choose(self.rng) else { return };
        let room = self.any_room();
        let room = if self.clients[who].knows_rooms { room } else { None };
        let to = match (self.rng.random_range(0..12), room) {
            (0, _) => Target::Conversation(ConversationId(999)),
            (1, _) => Target::Conversation(ConversationId(1)),
            (2..7, Some(room)) => Target::Conversation(room),
            _ => Target::User(to),
        };
        for _ in 0..self.rng.random_range(1..8) {
            self.clients[who].write(to);
        }
    }

    fn any_room(&mut self) -> Option<ConversationId> {
        let rooms = self.servers[0].state.read(|r| {
            let rooms = r.state.rooms_from(Bound::Unbounded);
            rooms.map(|room| room.row.id).collect::<Vec<_>>()
        });
        rooms.choose(self.rng).copied()
    }

    /// A client creates, joins or leaves a room, or invites or removes somebody.
    fn change_room(&mut self, who: usize) {
        let room = self.any_room();
        let users: Vec<UserId> = self.clients.iter().filter_map(|c| c.user).collect();
        let other = users.choose(self.rng).copied().unwrap_or_default();
        // Stands for the user who asks.
        let own = UserId::default();
        let (user, role) = match self.rng.random_range(0..12) {
            0..5 => (own, RoomRole::Member),
            5 | 6 => (own, RoomRole::None),
            7..9 => (other, RoomRole::Invited),
            9 | 10 => (other, RoomRole::None),
            _ => (other, RoomRole::Banned),
        };
        let action = if room.is_none() || self.rng.random_bool(0.1) {
            let name = ["ops", "lunch"][self.rng.random_range(0..2)].to_owned();
            RoomAction::Create { name, topic: String::new(), private: self.rng.random() }
        } else {
            RoomAction::SetRole { user, role }
        };
        let client = &mut self.clients[who];
        if let Some(link) = &mut self.links[who]
            && client.ready
            && client.knows_rooms
        {
            link.up.push_back(client.ask(room.unwrap_or_default(), action));
        }
    }

    /// Commits some of the submitted commands as one entry. Commands of different sessions mix.
    fn commit(&mut self) {
        let mut entry = Vec::new();
        for _ in 0..self.rng.random_range(1..8) {
            let Some(command) = self.queue.pop_front() else { break };
            if self.chance(0.05) {
                continue;
            }
            if self.chance(0.05) {
                entry.push(command.clone());
            }
            entry.push(command);
        }
        if !entry.is_empty() {
            self.log.push(entry);
        }
    }

    fn drive(&mut self, who: usize) {
        if self.links[who].is_none() {
            let server = self.rng.random_range(0..self.servers.len());
            let cluster = ClusterState { leader: Some(1), term: 1, live: 2, voters: 2 };
            let context = self.servers[server].context(server as u32 + 1);
            self.links[who] = Some(Link {
                server,
                session: Session::new(context, cluster, self.rng.random(), self.now),
                mailbox: self.servers[server].hub.attach(),
                questions: Vec::new(),
                up: VecDeque::from([self.clients[who].connect()]),
                down: VecDeque::new(),
            });
        }
        self.answer(who);
        for _ in 0..self.rng.random_range(1..4) {
            let Some(link) = &mut self.links[who] else { return };
            if let Some(message) = link.up.pop_front() {
                link.session.on_frame(message, self.now);
            }
            self.act(who);
        }
        self.deliver(who);
        self.listen(who);
    }

    fn answer(&mut self, who: usize) {
        let lazy = self.chance(0.3);
        let Some(link) = &mut self.links[who] else { return };
        if link.questions.is_empty() || lazy {
            return;
        }
        let at = self.rng.random_range(0..link.questions.len());
        let query = link.questions.remove(at);
        let server = &mut self.servers[link.server];
        let answer = match query {
            Query::Destination { .. } => QueryResult::Destination(Destination::Here, None),
            Query::Hash(_) => QueryResult::Hashed(Ok(("hash".to_owned(), self.rng.random()))),
            Query::Verify { name, .. } => {
                while server.apply(&self.log) {}
                let user = server.state.read(|r| r.state.user_named(&name).map(|u| u.id));
                let token = self.rng.random();
                QueryResult::Verified(Ok(user.map(|user| Verified { user, passwords: 0, token })))
            }
            Query::Barrier => {
                while server.apply(&self.log) {}
                QueryResult::Barrier(Ok(()))
            }
            Query::Applied(index) => {
                while server.state.read(|r| r.applied) < index && server.apply(&self.log) {}
                QueryResult::Applied(true)
            }
            Query::Page(request) => {
                let conversation = request.conversation;
                let page = block_on(queries::page(&server.history, request));
                QueryResult::Page(conversation, Ok(page.unwrap()))
            }
            Query::Outcomes { device, from, to } => {
                let found = queries::outcomes(&server.history, &server.state, device, from, to);
                QueryResult::Outcomes(Ok(block_on(found).unwrap()))
            }
            other => panic!("{other:?} was not asked for by any client"),
        };
        link.session.on_answer(answer, self.now);
        self.act(who);
    }

    fn deliver(&mut self, who: usize) {
        let lazy = self.chance(0.2);
        let slow = self.chance(0.3);
        let Some(link) = &mut self.links[who] else { return };
        link.session.on_tick(self.now);
        while let Some(delivery) = if lazy { None } else { link.mailbox.try_next() } {
            link.session.on_events(delivery, self.now);
        }
        if link.mailbox.take_behind() {
            link.session.on_behind(self.now);
        }
        while !slow && link.session.advance(self.now) {}
        if link.mailbox.replaced() {
            link.session.on_replaced();
        }
        self.act(who);
    }

    /// The client handles what it was sent.
    fn listen(&mut self, who: usize) {
        let Some(link) = &mut self.links[who] else { return };
        let client = &mut self.clients[who];
        while let Some(message) = link.down.pop_front() {
            link.up.extend(client.on(message));
        }
        link.up.extend(client.flush());
        if let Some(end) = &client.ended {
            let known = matches!(end, ServerMsg::GoAway { .. });
            assert!(known, "{} was refused: {end:?}", client.name);
            self.links[who] = None;
        }
    }

    fn act(&mut self, who: usize) {
        loop {
            let healthy = self.healthy;
            let Some(link) = &mut self.links[who] else { return };
            let outputs = link.session.outputs();
            if outputs.is_empty() {
                return;
            }
            for output in outputs {
                match output {
                    Output::Send(message) => link.down.push_back(message),
                    Output::Encoded(bytes) => link.down.push_back(decode_server(bytes).unwrap()),
                    Output::Submit(command) => {
                        let dice = if healthy { 9 } else { self.rng.random_range(0..30) };
                        match dice {
                            0 => {
                                link.session.on_submit_failed(&command, SubmitError::Busy, self.now)
                            }
                            1 => {
                                let error = SubmitError::NoLeader;
                                link.session.on_submit_failed(&command, error, self.now);
                            }
                            2 => {}
                            3 => self.queue.push_front(command),
                            _ => self.queue.push_back(command),
                        }
                    }
                    Output::Ask(query) => link.questions.push(query),
                    Output::BeginLogin(device) => link.mailbox.begin_login(device),
                    Output::FinishLogin { user, device, epoch } => {
                        link.mailbox.finish_login(user, device, epoch);
                    }
                    Output::WatchPresence(_) | Output::Show(..) | Output::Writing(_) => {}
                    Output::Marks(_) | Output::Close | Output::HandOff { .. } => {}
                    other => panic!("{other:?} was not asked for by any client"),
                }
            }
        }
    }

    /// Stops all faults and waits until every client is idle.
    pub(super) fn heal(&mut self) {
        self.healthy = true;
        for round in 0.. {
            self.now += Duration::from_millis(100);
            for who in 0..self.clients.len() {
                self.drive(who);
                while self.links[who].as_ref().is_some_and(|link| !link.questions.is_empty()) {
                    self.answer(who);
                }
            }
            while !self.queue.is_empty() {
                self.commit();
            }
            self.servers.iter_mut().for_each(|server| while server.apply(&self.log) {});
            let idle = |link: &Option<Link>| {
                link.as_ref().is_some_and(|l| l.session.is_idle() && l.up.is_empty())
            };
            let done = |c: &Client| c.outbox.is_empty() && c.asked.is_empty() && c.ready;
            let sent = self.clients.iter().all(done);
            if sent && round > 20 && self.links.iter().all(idle) {
                return;
            }
            assert!(round < 1_000, "no rest: {}", self.summary());
        }
    }

    fn summary(&self) -> String {
        let lines = self.clients.iter().zip(&self.links).map(|(client, link)| {
            let outbox: Vec<_> = client.outbox.keys().collect();
            let session = link.as_ref().map(|link| format!("{:?}", link.session));
            format!("\n{} {} {outbox:?} {:?} {session:?}", client.name, client.ready, client.ended)
        });
        lines.collect()
    }

    pub(super) fn check(&self) {
        let hash = |server: &Server| server.store.checkpoint().hash;
        assert_eq!(hash(&self.servers[0]), hash(&self.servers[1]));
        self.servers[0].state.read(|r| {
            for client in &self.clients {
                let numbers = client.outcomes.keys().copied();
                let sent = r.state.sent(client.device, 0).map_or(0, |sent| sent.last_number);
                assert!(numbers.eq(1..=sent), "{}: an outcome is missing", client.name);
                for conversation in r.state.conversations_of(client.user.unwrap()) {
                    let id = conversation.row.id;
                    let last = conversation.row.last_seq;
                    assert_same(client, id, &self.history(id, last), 1);
                }
                for room in r.state.rooms_from(Bound::Unbounded) {
                    self.check_room(client, room);
                }
            }
        });
    }

    fn history(&self, id: ConversationId, last_seq: Seq) -> Vec<Run> {
        let seqs = SeqRange::new(Seq::FIRST, last_seq);
        let values = block_on(self.servers[0].store.history(id, seqs, usize::MAX)).unwrap();
        values.into_iter().flat_map(|(_, value)| decode_runs(value).unwrap().0).collect()
    }

    /// Members have every message since they joined. Former members have none since they left.
    fn check_room(&self, client: &Client, room: &RoomState) {
        let id = room.row.id;
        let user = client.user.unwrap();
        let runs = self.history(id, room.row.last_seq);
        let leaves = |run: &&Run| match Note::of(&run.bodies[0]) {
            Some(Note::Left) => run.sender == user,
            Some(Note::Removed(name) | Note::Banned(name)) => name == client.name,
            _ => false,
        };
        let left = runs.iter().rfind(leaves).map_or(0, |run| run.first_seq);
        let seen = client.seen.get(&id).cloned().unwrap_or_default();
        let Some(member) = room.present_member(user) else {
            assert!(seen.keys().all(|seq| *seq < left), "{} saw more of {id}", client.name);
            assert_ne!(client.rooms.get(&id), Some(&true), "{} is not in {id}", client.name);
            return;
        };
        assert_eq!(client.rooms.get(&id), Some(&true), "{} is in {id}", client.name);
        let hidden = seen.range(left..member.visible_from.0.max(left)).next();
        assert_eq!(hidden, None, "{} was not in {id} then", client.name);
        if seen.range(member.since.0..).next().is_some() {
            assert_same(client, id, &runs, member.since.0);
        } else {
            assert_eq!(room.unread(member), 0, "{} heard nothing in {id}", client.name);
        }
    }
}

/// Checks that a client has all messages after its first one. Earlier ones are not pushed if the
/// user had read them before the device logged in. Neither are notes before own messages, which
/// count as read.
fn assert_same(client: &Client, id: ConversationId, runs: &[Run], since: u64) {
    let seen = client.seen.get(&id).into_iter().flat_map(|seen| seen.range(since..));
    let seen: Vec<(u64, (DeviceId, u64))> = seen.map(|(seq, message)| (*seq, *message)).collect();
    let from = seen.first().map_or(since, |first| first.0);
    let is_note = |run: &&Run| run.bodies[0].kind == KIND_NOTE;
    let notes: BTreeSet<u64> = runs.iter().filter(is_note).map(|run| run.first_seq).collect();
    let each = |run: &Run| {
        let first_seq = run.first_seq;
        let device = run.device;
        let first_number = run.first_number;
        (0..run.count()).map(move |k| (first_seq + k, (device, first_number + k)))
    };
    let messages = |all: Vec<(u64, (DeviceId, u64))>| -> Vec<_> {
        all.into_iter().filter(|(seq, _)| *seq >= from && !notes.contains(seq)).collect()
    };
    let stands = runs.iter().flat_map(each).collect();
    assert_eq!(messages(seen), messages(stands), "{} in {id}", client.name);
}
