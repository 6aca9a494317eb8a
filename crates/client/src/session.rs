//! Client side of the protocol without I/O: messages and the current time go in, [`Output`]s come
//! out. A session outlives its connections: across reconnects, the user's messages keep their order
//! and conversations have no gaps.

use crate::config::Account;
use crate::convert::{Convert, convert};
use crate::error::ClientError;
use crate::event::{ClientEvent, Outgoing, Via};
use crate::frames::{
    ACCOUNTS, ClientMsg, DeviceCertificate, EDITS, Hello, OutcomeRun, PRESENCE, READ_ONLY, ROOMS,
    ServerMsg, WARNINGS,
};
use crate::key::DeviceKey;
use crate::messages::Run;
use crate::refusal::Refusal;
use crate::servers::ServerAddress;
use crate::shared::{ClusterId, ConversationId, DeviceId, Seq};
use crate::unnamed::{Answer, Question, StartPositions};
use crate::users::{Presence, PresenceSettings};
use bytes::Bytes;
use rustchat_chat as chat;
use rustchat_client_core as inner;
use rustchat_wire::message::Request;
use std::collections::BTreeMap;
use std::panic::{RefUnwindSafe, UnwindSafe};

/// The bits of a hello that make a server send only frames that [`ServerMsg`] has.
const RELEASED_FEATURES: u64 = ROOMS | EDITS | PRESENCE | ACCOUNTS | WARNINGS | READ_ONLY;

/// Identity and credentials of a client.
#[derive(Clone)]
pub struct Identity {
    /// Name, password, and whether to register.
    pub account: Account,
    pub device: DeviceId,
    /// The device's token, if it has one.
    pub token: Option<Bytes>,
    /// The device's key pair, if it has one.
    pub key: Option<DeviceKey>,
    /// The cluster that the device belongs to.
    pub cluster: Option<ClusterId>,
    /// Cluster generation in which the device was last used; `None` means the first.
    pub generation: Option<u64>,
    /// Every message up to this send number has its outcome.
    pub done: u64,
    /// Sequence numbers up to which earlier processes have handled messages.
    pub had: BTreeMap<ConversationId, u64>,
}

convert!(struct Identity = inner::session::SessionIdentity {
    account, device, token, key, cluster, generation, done, had = positions,
});

/// The driver's actions, in order. The names of the variants are released and cannot change, so
/// the comment of each says what it means.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send this message to the server.
    Send(ClientMsg),
    /// Pass this event to the program.
    Event(ClientEvent),
    /// Every message up to this send number has its outcome.
    Confirmed(u64),
    /// The message with this send number was refused permanently.
    Refused(u64, Refusal),
    /// The cluster has accepted messages for a room of another one: the first send number, and how
    /// many.
    Accepted(u64, u64),
    /// Record the room outcomes: whether the other cluster has appended or refused the messages
    /// that were accepted for its rooms.
    Unplaced(UnplacedMessages),
    /// Logged in. The server knows the device's messages up to this send number.
    Settle(u64),
    /// Save the device's token, or delete it.
    Token(Option<Bytes>),
    /// Save the certificate that the cluster issued for the device.
    Certificate(DeviceCertificate),
    /// Check the key: a server has named its cluster, and credentials are about to be sent.
    Met { cluster: ClusterId, name: String },
    /// Remember this cluster and its servers.
    Known(Known),
    /// Wrong cluster: the server belongs to another one than the device. Search again.
    Renew,
    /// Restored: the cluster continues from an earlier state. See [`ClientEvent::Restored`].
    Began {
        /// True after a restore from a backup, false after a recovery from the data of one server.
        restored: bool,
        /// Time of the restore or recovery, in milliseconds of UNIX time.
        began_ms: u64,
    },
    /// Clear the saved positions: they belong to an earlier generation of the cluster.
    ForgetHad,
    /// Save the start positions: on this device, messages begin after these sequence numbers.
    Begins(BTreeMap<ConversationId, u64>),
    /// Replace the device, and send the messages without an outcome again. Send numbers of the old
    /// device may belong to messages that this cluster has lost but other clusters have.
    RenewKeeping,
    /// The answer to the question with this handle.
    Reply(u64, Result<Answer, ClientError>),
    /// Connect to this server instead.
    Redirect(ServerAddress),
    /// Drop the connection and find another one, not before `retry_ms`.
    Close {
        /// Milliseconds; `None` leaves it to the backoff.
        retry_ms: Option<u64>,
        /// The reason, as text for people.
        why: String,
    },
    /// Server full: wait longer before the next attempt.
    Crowded,
    /// A retry would not help: end the client.
    Failed(ClientError),
}

impl Convert<Option<Output>> for inner::session::Output {
    fn convert(self) -> Option<Output> {
        #![allow(unreachable_patterns, reason = "the inner type may get more variants")]
        Some(match self {
            Self::Send(Request::Hello(hello)) => {
                let mut hello: Hello = hello.convert();
                hello.features &= RELEASED_FEATURES;
                Output::Send(ClientMsg::Hello(hello))
            }
            Self::Send(request) => Output::Send(request.convert()?),
            Self::Event(event) => Output::Event(event.convert()?),
            Self::Confirmed(upto) => Output::Confirmed(upto),
            Self::Refused { number, refusal, .. } => Output::Refused(number, refusal.convert()),
            Self::Accepted { first_number, count, .. } => Output::Accepted(first_number, count),
            Self::RoomOutcomes(outcomes) => Output::Unplaced(outcomes.convert()),
            Self::Settle(last) => Output::Settle(last),
            Self::SaveToken(token) => Output::Token(token),
            Self::SaveCertificate(certificate) => Output::Certificate(certificate.convert()),
            Self::CheckKey { cluster, name, .. } => Output::Met { cluster, name },
            Self::SaveCluster(cluster) => Output::Known(cluster.convert()),
            Self::WrongCluster => Output::Renew,
            Self::Restored { backup, began_ms, .. } => Output::Began { restored: backup, began_ms },
            Self::ClearPositions => Output::ForgetHad,
            Self::SaveStartPositions(positions) => Output::Begins(positions.convert()),
            Self::ReplaceDevice => Output::RenewKeeping,
            Self::Answer(handle, answer) => Output::Reply(handle, answer.convert()),
            Self::Redirect(to) => Output::Redirect(to.convert()),
            Self::Close { retry_ms, why, .. } => Output::Close { retry_ms, why },
            Self::ServerFull => Output::Crowded,
            Self::Failed(error) => Output::Failed(error.convert()),
            _ => return None,
        })
    }
}

/// Messages for rooms of other clusters, as the server describes them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnplacedMessages {
    /// Messages that the other cluster has not appended to their room yet, refused ones, and those
    /// that it appended after the user had left.
    pub outcomes: Vec<OutcomeRun>,
    /// All messages that are not listed were appended.
    pub is_complete: bool,
}

convert!(struct UnplacedMessages <- inner::session::RoomOutcomes { outcomes, is_complete });

/// A cluster, as its servers describe it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Known {
    pub cluster: ClusterId,
    pub name: String,
    /// Its current generation.
    pub generation: u64,
    /// Addresses of its servers.
    pub servers: Vec<ServerAddress>,
}

convert!(struct Known <- inner::session::ClusterDescription { cluster, name, generation, servers });

/// State machine for the client side of the protocol.
pub struct Session {
    inner: inner::session::Session,
}

convert!(handle Session = inner::session::Session);

// A panic leaves the data behind its locks usable.
impl UnwindSafe for Session {}
impl RefUnwindSafe for Session {}

impl Session {
    /// Creates a session without a connection.
    #[must_use]
    pub fn new(identity: Identity) -> Self {
        inner::session::Session::new(identity.convert()).convert()
    }

    /// Messages continue at these positions instead of at the user's read markers. Only valid at
    /// the start.
    #[must_use]
    pub fn starting_at(self, positions: Option<StartPositions>) -> Self {
        self.inner.starting_at(positions.convert()).convert()
    }

    /// Takes the next output.
    pub fn pop(&mut self) -> Option<Output> {
        std::iter::from_fn(|| self.inner.pop()).find_map(Convert::convert)
    }

    /// True while messages flow.
    #[must_use]
    pub fn is_live(&self) -> bool {
        self.inner.is_live()
    }

    /// True while the server can commit messages. Messages written at other times stay on this
    /// device, where they can be withdrawn.
    #[must_use]
    pub fn takes_messages(&self) -> bool {
        self.inner.takes_messages()
    }

    /// True if the server has said that the cluster accepts edits, deletions and reactions.
    #[must_use]
    pub const fn has_edits(&self) -> bool {
        self.inner.has_edits()
    }

    /// Sets whether messages are waiting that have no send number yet.
    pub const fn hold(&mut self, holds: bool) {
        self.inner.hold(holds);
    }

    /// True if messages have flowed at any time.
    #[must_use]
    pub const fn has_been_live(&self) -> bool {
        self.inner.has_been_live()
    }

    #[must_use]
    pub fn user_name(&self) -> &str {
        self.inner.user_name()
    }

    /// Address (`host:port`) of the server.
    #[must_use]
    pub fn server(&self) -> &str {
        self.inner.server()
    }

    /// True while there is a connection.
    #[must_use]
    pub fn is_up(&self) -> bool {
        self.inner.is_up()
    }

    /// True until the server has answered the hello.
    pub fn is_greeting(&self) -> bool {
        self.inner.is_greeting()
    }

    /// Ends the client with an error that a retry would not fix.
    pub fn on_fatal_error(&mut self, error: ClientError) {
        self.inner.on_fatal_error(error.convert());
    }

    /// Bytes of messages held back because earlier ones are missing.
    #[must_use]
    pub const fn held_bytes(&self) -> usize {
        self.inner.held_bytes()
    }

    /// Sets the other cluster that relays the next connection; `None` for a direct one.
    pub fn set_relay(&mut self, via: Option<Via>) {
        self.inner.set_relay(via.convert());
    }

    /// Requests a device certificate, if the server issues them.
    pub fn certify(&mut self, now: u64) {
        self.inner.certify(now);
    }

    /// Starts the protocol on a new connection to `server` (`host:port`). With `no_redirect` the
    /// client asks to stay there, for example because a redirect led there.
    pub fn on_connected(&mut self, now: u64, server: String, no_redirect: bool) {
        self.inner.on_connected(now, server, no_redirect);
    }

    /// Handles the loss of the connection.
    pub fn on_lost(&mut self) {
        self.inner.on_lost();
    }

    /// Queues messages for sending, in order of their send numbers.
    pub fn queue(&mut self, now: u64, messages: Vec<Outgoing>) {
        self.inner.queue(now, messages.convert());
    }

    /// Asks the server a question. The answer comes as [`Output::Reply`].
    pub fn ask(&mut self, now: u64, handle: u64, question: Question) {
        self.inner.ask(now, handle, question.convert());
    }

    /// Drops a question whose answer is no longer needed.
    pub fn forget(&mut self, handle: u64) {
        self.inner.forget(handle);
    }

    #[must_use]
    pub fn device(&self) -> DeviceId {
        self.inner.device()
    }

    /// Suspends the server timeout while the client is not reading from the socket.
    pub fn on_reading_paused(&mut self, now: u64) {
        self.inner.on_reading_paused(now);
    }

    /// Sends pending markers at once, because the client ends.
    pub fn on_end(&mut self) {
        self.inner.on_end();
    }

    /// Handles everything that is due at the time `now`.
    pub fn on_tick(&mut self, now: u64) {
        self.inner.on_tick(now);
    }

    /// Time at which [`Session::on_tick`] has something to do.
    #[must_use]
    pub fn wake(&self) -> Option<u64> {
        self.inner.wake()
    }

    /// Handles a message from the server.
    pub fn on_msg(&mut self, now: u64, message: ServerMsg) {
        self.inner.on_reply(now, message.convert());
    }

    /// Switches to a new device identity and forgets everything about the previous cluster. Only
    /// valid before the session was live.
    pub fn renewed(&mut self, device: DeviceId, key: Option<DeviceKey>) {
        self.inner.replace_device(device, key.convert());
    }

    /// Like [`Session::renewed`], but keeps the messages without an outcome.
    pub fn renewed_keeping(&mut self, device: DeviceId, key: Option<DeviceKey>) {
        self.inner.replace_device_keeping_messages(device, key.convert());
    }

    /// Advances the user's own delivery and read markers.
    pub fn mark(&mut self, now: u64, id: ConversationId, delivered: u64, read: u64) {
        let markers = chat::rows::MarkerPair { delivered: Seq(delivered), read: Seq(read) };
        self.inner.set_markers(now, id, markers);
    }

    /// True if this user wrote the run, so that no delivery marker is needed.
    #[must_use]
    pub fn is_own(&self, run: &Run) -> bool {
        run.sender == self.inner.user()
    }

    pub fn set_presence(&mut self, settings: PresenceSettings) {
        self.inner.set_presence(settings.convert());
    }

    /// Reports that the user is writing, if others may know it. May be called on every keystroke.
    pub fn on_writing(&mut self, now: u64, conversation: ConversationId) {
        self.inner.on_writing(now, conversation);
    }

    /// The presence of other users, if it has changed since the last call.
    pub fn take_presence(&mut self) -> Option<Presence> {
        self.inner.take_presence().convert()
    }

    #[deprecated(since = "0.2.0", note = "renamed to `on_fatal_error`")]
    pub fn on_hopeless(&mut self, error: ClientError) {
        self.on_fatal_error(error);
    }

    #[deprecated(since = "0.2.0", note = "renamed to `set_relay`")]
    pub fn comes_by(&mut self, via: Option<Via>) {
        self.set_relay(via);
    }

    #[deprecated(since = "0.2.0", note = "renamed to `on_reading_paused`")]
    pub fn on_deaf(&mut self, now: u64) {
        self.on_reading_paused(now);
    }
}
