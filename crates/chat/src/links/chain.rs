//! The hash chain over the exports, by which a cluster notices that another one's history changed.

use super::{ChainHash, Export, MarkedMessage, RoomUpdate};
use crate::ids::{MessageId, UserId};
use crate::messages::{Body, Run};
use crate::rooms::note::role_word;

/// Extends the chain hash `before` by one export. Uses BLAKE3 with a key derived for this purpose,
/// over fixed fields and lengths, so that different exports never hash the same bytes:
///
/// ```text
/// before (32) ‖ kind (1) ‖ fields, in the order of the struct; numbers as u64, big-endian;
/// a user as cluster (16) ‖ number; a text and a list with its length before it;
/// a body as kind ‖ length ‖ data ‖ 0, or 1 ‖ origin (16) ‖ device (16) ‖ group ‖ number;
/// a marker's message as 0, or 1 ‖ device (16) ‖ number; a boolean as 1 or 0;
/// a room update with its kind (1) first; a role as its word, a refusal as its code
/// ```
///
/// An export with deleted messages keeps its original hash, so that the chain stays valid.
pub fn chain_hash(before: &ChainHash, export: &Export) -> ChainHash {
    let mut hash = Hasher(blake3::Hasher::new_derive_key("rustchat 2026 chain of exports v1"));
    hash.bytes(before);
    match export {
        Export::Messages(m) => {
            hash.bytes(&[1]);
            hash.user(m.sender);
            hash.text(m.name.as_bytes());
            hash.user(m.to);
            hash.bytes(&m.origin.0);
            hash.bytes(&m.device.0);
            hash.number(m.first_number);
            hash.number(m.at_ms);
            hash.number(m.bodies.len() as u64);
            m.bodies.iter().for_each(|body| hash.body(body));
        }
        Export::Marks(m) => {
            hash.bytes(&[2]);
            hash.user(m.reader);
            hash.user(m.writer);
            hash.marked_message(m.delivered);
            hash.marked_message(m.read);
        }
        Export::Room(room) => {
            hash.bytes(&[3]);
            hash.number(room.began_ms);
            hash.number(room.room.0);
            hash.room_update(&room.update);
        }
        Export::Deleted { hash, .. } | Export::DeletedInRoom { hash, .. } => return *hash,
    }
    *hash.0.finalize().as_bytes()
}

struct Hasher(blake3::Hasher);

impl Hasher {
    fn bytes(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    fn number(&mut self, number: u64) {
        self.bytes(&number.to_be_bytes());
    }

    fn text(&mut self, text: &[u8]) {
        self.number(text.len() as u64);
        self.bytes(text);
    }

    fn user(&mut self, user: UserId) {
        self.bytes(&user.cluster.0);
        self.number(user.number);
    }

    fn marked_message(&mut self, message: Option<MarkedMessage>) {
        self.bytes(&[u8::from(message.is_some())]);
        if let Some(MarkedMessage { device, number }) = message {
            self.bytes(&device.0);
            self.number(number);
        }
    }

    fn room_update(&mut self, update: &RoomUpdate) {
        match update {
            RoomUpdate::Settings(s) => {
                self.bytes(&[1]);
                self.text(s.name.as_bytes());
                self.text(s.topic.as_bytes());
                let switches = [s.moderated, s.archived, s.shared_history, s.is_open];
                self.bytes(&switches.map(u8::from));
            }
            RoomUpdate::Posted { run, members, may_mention_all: _, is_relayed: _ } => {
                self.bytes(&[2]);
                self.run(run);
                self.number(*members);
            }
            RoomUpdate::Role { user, role, answers } => {
                self.bytes(&[3]);
                self.user(*user);
                self.text(role_word(*role).as_bytes());
                self.bytes(&answers.0);
            }
            RoomUpdate::Refused { device, first_number, count, refusal } => {
                self.bytes(&[4]);
                self.bytes(&device.0);
                self.number(*first_number);
                self.number(*count);
                self.number(u64::from(refusal.code()));
            }
            RoomUpdate::Written(run) => {
                self.bytes(&[5]);
                self.run(run);
            }
            RoomUpdate::Renamed { user, name } => {
                self.bytes(&[7]);
                self.user(*user);
                self.text(name.as_bytes());
            }
            RoomUpdate::TurnedDown(messages) => {
                self.bytes(&[8]);
                self.user(messages.to);
                self.bytes(&messages.origin.0);
                self.bytes(&messages.device.0);
                self.number(messages.first_number);
                self.number(messages.count);
                self.number(u64::from(messages.refusal.code()));
            }
            RoomUpdate::Moved { user, name, joins, change } => {
                self.bytes(&[6]);
                self.user(*user);
                self.text(name.as_bytes());
                self.bytes(&[u8::from(*joins)]);
                self.bytes(&change.0);
            }
            RoomUpdate::Erased { messages } => {
                self.bytes(&[9]);
                self.number(messages.len() as u64);
                messages.iter().for_each(|id| self.message_id(id));
            }
            RoomUpdate::Absent { users } => {
                self.bytes(&[10]);
                self.number(users.len() as u64);
                users.iter().for_each(|user| self.user(*user));
            }
        }
    }

    fn run(&mut self, run: &Run) {
        self.number(run.conversation.0);
        self.number(run.first_seq.0);
        self.number(run.at_ms);
        self.user(run.sender);
        self.text(run.sender_name.as_bytes());
        self.bytes(&run.origin.0);
        self.bytes(&run.device.0);
        self.number(u64::from(run.group));
        self.number(run.first_number);
        self.number(run.bodies.len() as u64);
        run.bodies.iter().for_each(|body| self.body(body));
    }

    fn body(&mut self, body: &Body) {
        self.number(u64::from(body.kind.code()));
        self.text(body.data());
        self.bytes(&[u8::from(body.refers_to.is_some())]);
        if let Some(id) = &body.refers_to {
            self.message_id(id);
        }
    }

    fn message_id(&mut self, id: &MessageId) {
        self.bytes(&id.origin.0);
        self.bytes(&id.device.0);
        self.number(u64::from(id.group));
        self.number(id.number);
    }
}
