//! Writes many conversations as the user alice, remembers what was acknowledged, and compares that
//! with what a server serves.

use super::SOON;
use crate::harness::{Cluster, Raw, wait_until};
use bytes::Bytes;
use rustchat_chat::command::{RoomAction, Target};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, MessageId, Seq};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, BodyKind};
use rustchat_wire::message::{ClientFeatures, Credentials, Cursor, Fetch, Reply, Request, SendRun};
use std::collections::BTreeMap;

const DEVICE: DeviceId = DeviceId([0xa1; 16]);

/// Messages by conversation and seq, without the notes of rooms.
pub type Messages = BTreeMap<(ConversationId, Seq), (MessageId, Body)>;

pub struct History {
    /// The conversations; `fill` names them `r000`, `r001` and so on.
    pub rooms: Vec<ConversationId>,
    /// Every server must serve these.
    pub messages: Messages,
    origin: ClusterId,
    token: Bytes,
    sent: u64,
}

impl History {
    /// Registers alice, with the password that `Cluster::person` gives her.
    pub fn empty(cluster: &Cluster, node_id: u32) -> Self {
        let name = "alice".to_owned();
        let password = "the password of alice".to_owned();
        let own = Credentials { name, password, ..Credentials::default() };
        // A registration whose connection was lost may have succeeded.
        let mut tries = [Request::Register(own.clone()), Request::Login(own)].into_iter().cycle();
        let (origin, token) = wait_until(SOON, "alice registers", || {
            let mut raw = Raw::connect(cluster.address(node_id), DEVICE);
            raw.try_send(&tries.next()?).ok()?;
            loop {
                if let Reply::Authenticated { token, .. } = answer(&mut raw)? {
                    return Some((raw.challenge.0, token));
                }
            }
        });
        Self { rooms: Vec::new(), messages: Messages::new(), origin, token, sent: 0 }
    }

    /// Creates public rooms with `each` messages. Up to 256 of them lie in different slots.
    pub fn fill(cluster: &Cluster, rooms: u32, each: usize) -> Self {
        let node_id = cluster.running()[0];
        let mut history = Self::empty(cluster, node_id);
        let mut raw = history.connect(cluster, node_id);
        for requests in (1..=rooms).collect::<Vec<_>>().chunks(limits::REQUESTS) {
            for &request in requests {
                let name = format!("r{:03}", request - 1);
                let action = RoomAction::Create { name, topic: String::new(), private: false };
                raw.send(&Request::ChangeRoom { request, room: ConversationId(0), action });
            }
            for _ in requests {
                raw.until("a new room", |message| match message {
                    Reply::RequestRefused { refusal, .. }
                    | Reply::SessionRefused { refusal, .. } => panic!("no room: {refusal}"),
                    other => matches!(other, Reply::Done { .. }).then_some(()),
                });
            }
        }
        raw.send(&Request::Rooms { request: 1, search: String::new(), after: String::new() });
        history.rooms = raw.until("the list of rooms", |message| match message {
            Reply::RoomList { rooms, .. } => Some(rooms.iter().map(|room| room.id).collect()),
            _ => None,
        });
        history.write(cluster, node_id, each);
        history
    }

    /// A session of alice on exactly this server. It replaces her previous one.
    #[track_caller]
    pub fn connect(&self, cluster: &Cluster, node_id: u32) -> Raw {
        self.connect_with(cluster, node_id, ClientFeatures::ROOMS | ClientFeatures::EDITS)
    }

    /// The same as a client with these feature bits.
    #[track_caller]
    pub fn connect_with(&self, cluster: &Cluster, node_id: u32, features: ClientFeatures) -> Raw {
        wait_until(SOON, &format!("alice logs in at server {node_id}"), || {
            let mut raw = Raw::connect_with(cluster.address(node_id), DEVICE, features);
            let name = "alice".to_owned();
            let token = self.token.clone();
            raw.try_send(&Request::Token { name, token, signature: Bytes::new() }).ok()?;
            while !matches!(answer(&mut raw)?, Reply::Authenticated { .. }) {}
            let have = self.rooms.iter().map(|room| (*room, self.last_seq(*room))).collect();
            let cluster = raw.challenge.0;
            let generation = raw.generation;
            let cursor = Cursor { cluster, generation, positions: Vec::new() };
            raw.try_send(&Request::Resume { cursor, have }).ok()?;
            while !matches!(answer(&mut raw)?, Reply::Ready(_)) {}
            Some(raw)
        })
    }

    pub fn last_seq(&self, room: ConversationId) -> Seq {
        self.messages
            .range((room, Seq::ZERO)..=(room, Seq::MAX))
            .next_back()
            .map_or(Seq::ZERO, |(key, _)| key.1)
    }

    /// Writes `each` more messages to every room.
    pub fn write(&mut self, cluster: &Cluster, node_id: u32, each: usize) {
        self.write_to(cluster, node_id, &self.rooms.clone(), each);
    }

    /// Writes unique texts of 100 bytes that begin like `message 0000017`.
    pub fn write_to(
        &mut self,
        cluster: &Cluster,
        node_id: u32,
        to: &[ConversationId],
        each: usize,
    ) {
        let to = to.iter().flat_map(|room| vec![Target::Conversation(*room); each]);
        let text = |number| Body::text(format!("message {number:07} {}", "-".repeat(84)));
        let bodies: Vec<_> = to.zip((self.sent + 1..).map(text)).collect();
        self.send(cluster, node_id, &bodies);
    }

    /// Deletes the oldest remaining text of every room.
    pub fn delete_oldest(&mut self, cluster: &Cluster, node_id: u32) {
        let deletion = |room: &ConversationId| {
            let mut all = self.messages.range((*room, Seq::ZERO)..=(*room, Seq::MAX));
            let (_, (id, _)) = all.find(|(_, (_, body))| body.has_content())?;
            Some((Target::Conversation(*room), Body::deletion(*id)))
        };
        let deletions: Vec<_> = self.rooms.iter().filter_map(deletion).collect();
        self.send(cluster, node_id, &deletions);
    }

    /// Sends short bodies of any kind, and waits until all are committed.
    pub fn send(&mut self, cluster: &Cluster, node_id: u32, bodies: &[(Target, Body)]) {
        let mut session = None;
        for frame in bodies.chunks(limits::ENTRY_MESSAGES) {
            let before = self.sent;
            wait_until(SOON, "the messages are acknowledged", || {
                let mut raw = session.take().unwrap_or_else(|| self.connect(cluster, node_id));
                self.try_send(&mut raw, &frame[(self.sent - before) as usize..])?;
                session = Some(raw);
                Some(())
            });
        }
    }

    fn try_send(&mut self, raw: &mut Raw, bodies: &[(Target, Body)]) -> Option<()> {
        let confirmed = self.sent;
        let mut next = self.sent + 1;
        let mut runs = Vec::new();
        for run in bodies.chunk_by(|one, other| one.0 == other.0) {
            let bodies = run.iter().map(|(_, body)| body.clone()).collect();
            runs.push(SendRun { group: 0, first_number: next, to: run[0].0, bodies });
            next += run.len() as u64;
        }
        raw.try_send(&Request::Send { runs, confirmed }).ok()?;
        while self.sent + 1 < next {
            let Reply::Ack(ack) = answer(raw)? else { continue };
            for run in ack.outcomes {
                let Outcome::Committed { conversation, first_seq, .. } = run.outcome else {
                    panic!("not committed: {run:?}");
                };
                for number in self.sent + 1..run.first_number + u64::from(run.count) {
                    let body = bodies[(number - confirmed - 1) as usize].1.clone();
                    self.record((conversation, first_seq + (number - run.first_number)), body);
                }
            }
        }
        Some(())
    }

    fn record(&mut self, (room, seq): (ConversationId, Seq), body: Body) {
        if body.kind == BodyKind::Deletion {
            for (_, (id, earlier)) in self.messages.range_mut((room, Seq::ZERO)..(room, seq)) {
                let is_edit = earlier.kind == BodyKind::Edit && earlier.refers_to == body.refers_to;
                if Some(*id) == body.refers_to || is_edit {
                    *earlier = earlier.deleted();
                }
            }
        }
        if !self.rooms.contains(&room) {
            self.rooms.push(room);
        }
        self.sent += 1;
        let id = MessageId { origin: self.origin, device: DEVICE, group: 0, number: self.sent };
        self.messages.insert((room, seq), (id, body));
    }

    /// Reads all conversations page by page through this server.
    #[track_caller]
    pub fn read(&self, cluster: &Cluster, node_id: u32) -> Messages {
        wait_until(SOON, &format!("server {node_id} serves the history"), || {
            let mut raw = self.connect(cluster, node_id);
            let mut all = Messages::new();
            for room in &self.rooms {
                all.extend(fetch(&mut raw, *room, self.last_seq(*room))?);
            }
            Some(all)
        })
    }

    /// Asserts that this server serves exactly the acknowledged messages.
    #[track_caller]
    pub fn check(&self, cluster: &Cluster, node_id: u32) {
        let served = self.read(cluster, node_id);
        for key in self.messages.keys().chain(served.keys()) {
            assert_eq!(served.get(key), self.messages.get(key), "{key:?} at server {node_id}");
        }
    }

    /// The same for every running server.
    #[track_caller]
    pub fn check_all(&self, cluster: &Cluster) {
        for node_id in cluster.running() {
            self.check(cluster, node_id);
        }
    }
}

/// Reads a conversation up to a seq. `None` if the server asks to try again.
pub fn fetch(raw: &mut Raw, conversation: ConversationId, to: Seq) -> Option<Messages> {
    let mut from = Seq::FIRST;
    let mut all = Messages::new();
    while from <= to {
        let fetch =
            Fetch { request: 1, conversation, from, to, current: false, with_changes: false };
        raw.try_send(&Request::Fetch(fetch)).ok()?;
        let runs = loop {
            if let Reply::History { runs, .. } = answer(raw)? {
                break runs;
            }
        };
        from = runs.last().map_or(to, |run| run.last_seq()) + 1;
        for run in runs {
            for (body, n) in
                run.bodies.iter().zip(0..).filter(|(body, _)| body.kind != BodyKind::Note)
            {
                let twice =
                    all.insert((conversation, run.first_seq + n), (run.id(n), body.clone()));
                assert_eq!(twice, None, "served twice");
            }
        }
    }
    Some(all)
}

/// The next message, unless the server refuses a request or ends the session.
fn answer(raw: &mut Raw) -> Option<Reply> {
    match raw.try_receive() {
        failure @ (Err(_)
        | Ok(
            Reply::RequestRefused { .. }
            | Reply::SessionRefused { .. }
            | Reply::Busy { .. }
            | Reply::GoAway { .. },
        )) => {
            eprintln!("alice got {failure:?}");
            None
        }
        Ok(message) => Some(message),
    }
}
