//! IRC clients on real translators, sessions, hubs and stores, with a log that loses and repeats
//! commands and with connections that break. One client sends nonsense.

use super::fixture::{Server, block_on};
use crate::hub::Mailbox;
use crate::irc::bridge::Bridge;
use crate::irc::history;
use crate::irc::positions::ReplayPosition;
use crate::placement::Destination;
use crate::session::futile::futile;
use crate::session::outcomes::outcomes;
use crate::session::{Output, Query, QueryResult, Session};
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rustchat_chat::command::{AccountCommand, ChangeUser, Command, Register, UserAction};
use rustchat_chat::ids::{ClusterId, Format, LoginId, NodeId, Seq, SeqRange, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::BodyKind;
use rustchat_chat::scripts::seeds;
use rustchat_irc::input::Message;
use rustchat_irc::token::DeviceToken;
use rustchat_irc::{Action, Translator};
use rustchat_raft::SubmitError;
use rustchat_wire::client::encode_reply;
use rustchat_wire::message::{ClusterState, Reply};
use rustchat_wire::stored::decode_runs;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;
use std::time::Duration;
use tokio::time::Instant;

const NAMES: [&str; 3] = ["alice", "bob", "mallory"];
const MALLORY: usize = 2;
const CAPS: &str = "batch labeled-response echo-message message-tags draft/read-marker \
    away-notify extended-join extended-monitor setname";
const COMMANDS: &str = "JOIN PART KICK MODE TOPIC INVITE NAMES LIST WHO WHOIS WHOWAS NICK AWAY \
    PRIVMSG NOTICE TAGMSG REDACT BATCH MARKREAD CHATHISTORY HELP ISON USERHOST REGISTER PASS ü \
    MONITOR SETNAME LUSERS";
const WORDS: &str = "#ops #ops #x #x,#y # alice mallory nobody bob/east * +b -o +imt-v LATEST 9 \
    timestamp=1970-01-01T00:00:09.000Z msgid=1 %tnr,1 :a\x1b : \x01 \0 é, nickserv + S +B 0";

fn token(who: usize) -> DeviceToken {
    DeviceToken::new([who as u8 + 1; 16], [7; 32])
}

struct Connection {
    server: usize,
    bridge: Bridge,
    mailbox: Mailbox,
    queries: Vec<Query>,
    /// Labels without an answer, and the IDs that have arrived.
    labels: BTreeSet<String>,
    ids: BTreeSet<String>,
}

struct World<'a> {
    rng: &'a mut StdRng,
    servers: [Server; 2],
    connections: [Option<Connection>; 3],
    /// The texts that each client has read, by message ID.
    seen: [BTreeMap<String, String>; 3],
    log: Vec<Vec<Command>>,
    submitted: VecDeque<Command>,
    now: Instant,
    healthy: bool,
    count: u64,
}

impl<'a> World<'a> {
    fn new(rng: &'a mut StdRng) -> Self {
        let register = |(who, name): (usize, &str)| {
            Command::Register(Register {
                name: name.to_owned(),
                password_hash: "hash".to_owned(),
                device: token(who).device,
                token_hash: *blake3::hash(&token(who).secret).as_bytes(),
                device_key: Default::default(),
                session: LoginId([1; 16]),
                invite: None,
                proof: Default::default(),
            })
        };
        let found = Command::InitCluster { cluster: ClusterId([7; 16]), name: "west".to_owned() };
        let users = NAMES.into_iter().enumerate().map(register).collect();
        Self {
            rng,
            servers: [1, 2].map(Server::new),
            connections: Default::default(),
            seen: Default::default(),
            log: vec![vec![found, Command::SetFormat(Format::CURRENT)], users],
            submitted: VecDeque::new(),
            now: Instant::now(),
            healthy: true,
            count: 0,
        }
    }

    fn fails(&mut self, often: f64) -> bool {
        !self.healthy && self.rng.random_bool(often)
    }

    fn connect(&mut self, who: usize) -> Connection {
        let server = self.rng.random_range(0..2);
        let context = self.servers[server].context(1);
        let mailbox = self.servers[server].hub.attach();
        let cluster = ClusterState { leader: Some(NodeId(1)), term: 1, live: 2, voters: 2 };
        let session = Session::new(context.clone(), cluster, self.rng.random(), self.now);
        let mut translator = Translator::new("west.rustchat".into(), [0; 16], self.now.into_std());
        let name = NAMES[who];
        let token = token(who).text();
        let login = format!("CAP REQ :{CAPS}\nPASS {token}\nNICK {name}\nUSER u 0 * u\nCAP END\n");
        translator.on_bytes(login.as_bytes());
        let bridge = Bridge::new(translator, session, context);
        let queries = Vec::new();
        Connection { server, bridge, mailbox, queries, labels: [].into(), ids: [].into() }
    }

    fn send(&mut self, who: usize, line: &str) {
        self.count += 1;
        if let Some(connection) = &mut self.connections[who] {
            connection.labels.insert(self.count.to_string());
            let line = format!("@label={} {line}\r\n", self.count);
            connection.bridge.translator.on_bytes(line.as_bytes());
        }
    }

    fn any(&mut self, words: &'static str) -> &'static str {
        words.split(' ').collect::<Vec<_>>().choose(self.rng).unwrap()
    }

    fn step(&mut self) {
        self.now += Duration::from_millis(self.rng.random_range(0..150));
        let who = self.rng.random_range(0..NAMES.len());
        match self.rng.random_range(0..50) {
            0 => self.connections[who] = None,
            1 => self.servers[who % 2].hub.mark_all_behind(),
            2..12 if who == MALLORY => {
                let count = self.rng.random_range(0..5);
                let params: Vec<_> = (0..count).map(|_| self.any(WORDS)).collect();
                let line = format!("{} {}", self.any(COMMANDS), params.join(" "));
                self.send(who, &line);
            }
            2..12 => {
                let target = *["#ops", "#ops", "#x", NAMES[1 - who]].choose(self.rng).unwrap();
                self.send(who, &format!("PRIVMSG {target} :text {}", self.count));
            }
            12..18 => self.commit(),
            18..30 => while self.servers[who % 2].apply(&self.log) && self.rng.random() {},
            _ => self.drive(who),
        }
    }

    fn commit(&mut self) {
        let mut entry = Vec::new();
        while let Some(command) = self.submitted.pop_front() {
            let copies = if self.fails(0.1) { self.rng.random_range(0..3) } else { 1 };
            entry.extend(std::iter::repeat_n(command, copies));
        }
        self.log.extend(Some(entry).filter(|entry| !entry.is_empty()));
    }

    fn drive(&mut self, who: usize) {
        let mut connection = self.connections[who].take().unwrap_or_else(|| self.connect(who));
        while !self.fails(0.02) {
            let advanced = connection.bridge.advance(&mut connection.mailbox, self.now, u64::MAX);
            if !self.act(&mut connection) && !advanced && !self.answer(&mut connection) {
                break;
            }
        }
        // Unread lines are lost with the connection.
        while !self.fails(0.2) && self.read_line(who, &mut connection) {}
        self.connections[who] = Some(connection).filter(|c| !c.bridge.translator.is_closed());
    }

    fn act(
        &mut self,
        Connection { server, bridge, mailbox, queries, .. }: &mut Connection,
    ) -> bool {
        for action in bridge.translator.actions() {
            match bridge.on_action(action, self.now) {
                Some(Action::Read(user, query)) => {
                    let Server { history, state, .. } = &self.servers[*server];
                    let answer = block_on(history::answer(history, state, user, query));
                    bridge.translator.on_answer(answer.unwrap());
                }
                Some(Action::Replayed(device, index, gaps)) => {
                    let command = ReplayPosition { index, gaps }.command(device);
                    self.submitted.push_back(Command::Account(command));
                }
                _ => {}
            }
        }
        let outputs = bridge.session.outputs();
        let has_outputs = !outputs.is_empty();
        for output in outputs {
            match output {
                Output::Submit(command) if self.fails(0.1) => {
                    let error =
                        *[SubmitError::Busy, SubmitError::NoLeader].choose(self.rng).unwrap();
                    bridge.session.on_submit_failed(&command, error, self.now);
                }
                Output::Submit(command) => self.submitted.push_back(command),
                Output::Marks(marks) => self.submitted.push_back(Command::Marks(marks)),
                Output::Ask(query) => queries.push(query),
                Output::BeginLogin(device) => mailbox.begin_login(device),
                Output::FinishLogin { user, device, epoch } => {
                    mailbox.finish_login(user, device, epoch)
                }
                other => bridge.on_output(other),
            }
        }
        has_outputs
    }

    fn answer(&mut self, connection: &mut Connection) -> bool {
        let Some(query) = connection.queries.pop_if(|_| !self.fails(0.3)) else { return false };
        let Server { history, state, .. } = &self.servers[connection.server];
        let answer = match query {
            Query::Destination { .. } => QueryResult::Destination(Destination::Here, None),
            Query::Page(request) => {
                let page = block_on(history.pushes(request));
                QueryResult::Page(request.conversation, Ok(page.unwrap()))
            }
            Query::Outcomes { device, from, to, target } => {
                let found = block_on(outcomes(history, state, device, from, to, target));
                QueryResult::Outcomes(Ok(found.unwrap()))
            }
            Query::Futile(user, changes) => {
                QueryResult::Futile(Ok(block_on(futile(history, state, user, &changes)).unwrap()))
            }
            Query::Rooms(list) => {
                QueryResult::Request(encode_reply(&state.read(|r| list.answer(&r.state))))
            }
            Query::Lookup { request, .. } => {
                let refusal = rustchat_chat::refusal::Refusal::NoSuchUser;
                let text = String::new();
                QueryResult::Request(encode_reply(&Reply::RequestRefused {
                    request,
                    refusal,
                    text,
                }))
            }
            other => panic!("{other:?} was not asked for by any client"),
        };
        connection.bridge.on_answer(answer, self.now);
        true
    }

    fn read_line(&mut self, who: usize, connection: &mut Connection) -> bool {
        let translator = &mut connection.bridge.translator;
        let Some(end) = memchr::memchr(b'\r', translator.output()) else { return false };
        let line = String::from_utf8(translator.output()[..end].to_vec()).unwrap();
        translator.on_written(end + 2);
        let message = Message::parse(line.as_bytes());
        assert!(message.flaw.is_none() && !line.contains(['\n', '\x1b']), "{line:?}");
        if let Some(label) = message.tag("label") {
            assert!(connection.labels.remove(&label), "answered twice: {line}");
        }
        if message.command == "PING" {
            translator.on_bytes(format!("PONG :{}\n", message.param(0)).as_bytes());
        } else if who != MALLORY && message.param(1).starts_with("text ") {
            let id = message.tag("msgid").unwrap();
            assert!(connection.ids.insert(id.clone()), "twice on one connection: {line}");
            self.seen[who].insert(id, message.param(1).to_owned());
        }
        true
    }

    /// Stops all faults until every command has its answer.
    fn heal(&mut self) {
        self.healthy = true;
        let mut rounds = 0;
        let mut quiet = 0;
        while quiet < 6 {
            self.now += Duration::from_millis(500);
            self.commit();
            self.servers.iter_mut().for_each(|server| while server.apply(&self.log) {});
            (0..NAMES.len()).for_each(|who| self.drive(who));
            let is_idle = |c: &Connection| c.labels.is_empty() && c.bridge.session.is_idle();
            let is_quiet = self.connections.iter().all(|c| c.as_ref().is_some_and(is_idle));
            rounds += 1;
            quiet = if is_quiet { quiet + 1 } else { 0 };
            assert!(rounds < 400, "a command got no answer");
        }
        self.healthy = false;
    }

    /// Commits a rename of bob, who must have been renamed `count` times before.
    fn rename_bob(&mut self, count: u64) {
        let user = UserId { cluster: ClusterId([7; 16]), number: 2 };
        let action = UserAction::Rename(format!("bob{count}"));
        let change = ChangeUser { user, version: count, action };
        self.log.push(vec![Command::Account(AccountCommand::ChangeUser(change))]);
    }

    /// Whether alice's connection ends now because of a missed rename.
    fn disconnects_alice(&mut self) -> bool {
        let mut alice = self.connections[0].take().unwrap();
        while alice.bridge.advance(&mut alice.mailbox, self.now, u64::MAX) | self.act(&mut alice) {}
        let output = String::from_utf8_lossy(alice.bridge.translator.output());
        let is_told = output.contains("ERROR :nicks have changed");
        assert_eq!(is_told, alice.bridge.translator.is_closed(), "{output}");
        self.connections[0] = Some(alice);
        is_told
    }

    /// The texts of alice and bob that are stored, by message ID.
    fn stored(&self) -> BTreeMap<String, String> {
        let Server { store, state, .. } = &self.servers[0];
        let ids: Vec<_> = state.read(|r| {
            let alice = r.state.device(token(0).device).unwrap().row.user;
            r.state.listed_after(alice, Bound::Unbounded).map(|listed| listed.id()).collect()
        });
        let values = |id| {
            block_on(store.history(id, SeqRange::new(Seq::FIRST, Seq(1 << 40)), usize::MAX))
                .unwrap()
        };
        let runs = ids.into_iter().flat_map(values).flat_map(|(_, v)| decode_runs(v).unwrap().0);
        let mut texts = BTreeMap::new();
        for run in runs.filter(|run| run.device != token(MALLORY).device) {
            for (offset, body) in (0..).zip(&run.bodies).filter(|(_, b)| b.kind == BodyKind::Text) {
                let text = String::from_utf8_lossy(body.data()).into_owned();
                texts.insert(run.id(offset).to_string(), text);
            }
        }
        texts
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn irc_clients_miss_nothing_and_every_label_is_answered_once() {
    seeds(100, |rng| {
        let mut world = World::new(rng);
        world.heal();
        (0..NAMES.len()).for_each(|who| world.send(who, "JOIN #ops"));
        world.heal();
        (0..500).for_each(|_| world.step());
        world.heal();
        let stored = world.stored();
        assert_eq!(stored.values().collect::<BTreeSet<_>>().len(), stored.len(), "stored twice");
        assert_eq!(world.seen[0], stored);
        assert_eq!(world.seen[1], stored);
    });
}

#[test]
fn a_client_is_disconnected_if_a_snapshot_skips_a_rename() {
    seeds(1, |rng| {
        let mut world = World::new(rng);
        world.heal();
        let mut leader = Server::new(3);
        for has_rename in [false, true] {
            if has_rename {
                world.rename_bob(0);
            }
            while leader.apply(&world.log) {}
            world.servers.iter_mut().for_each(|server| server.install_snapshot(&leader));
            assert_eq!(world.disconnects_alice(), has_rename);
        }
    });
}

#[test]
fn a_client_is_disconnected_if_its_queue_of_renames_overflows() {
    seeds(1, |rng| {
        let mut world = World::new(rng);
        world.heal();
        let most = limits::SESSION_RENAMES as u64;
        for (renames, overflows) in [(0..most, false), (most..2 * most + 1, true)] {
            renames.for_each(|count| world.rename_bob(count));
            world.servers.iter_mut().for_each(|server| while server.apply(&world.log) {});
            assert_eq!(world.disconnects_alice(), overflows);
        }
    });
}
