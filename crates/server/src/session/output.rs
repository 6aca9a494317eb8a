//! A session's requests to its driver, and the answers that it gets.

use super::futile::{Change, Checked};
use super::room_list::RoomListRequest;
use crate::history::{PageRequest, Pushes};
use crate::login_limits::passwords::PasswordError;
use crate::placement::Destination;
use crate::search::SearchOrder;
use bytes::Bytes;
use rustchat_chat::command::{Advance, ChangeFactor, Command, SessionRef, Target};
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, MessageId, Seq, SeqRange, UserId};
use rustchat_chat::messages::visibility::ReadAccess;
use rustchat_chat::name::{FullName, UserName};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::secret::Secret;
use rustchat_wire::files::{FileRange, UploadPart};
use rustchat_wire::message::{
    Challenge, ChangePassword, ClientFeatures, Fetch, OutcomeRun, Reply, ServerAddress,
};
use rustchat_wire::message::{CountReplies, FetchThread};
use rustchat_wire::presence::Writer;

/// An action for the driver. Actions must be executed in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Output {
    Send(Reply),
    /// Send this encoded message to the client.
    Encoded(Bytes),
    /// Submit this command to Raft. If Raft rejects it, call `Session::on_submit_failed`.
    Submit(Command),
    /// Answer this query with `Session::on_answer`.
    Ask(Query),
    /// The session is logging in as this device: send it the events of the device's logins.
    BeginLogin(DeviceId),
    /// The session is logged in.
    FinishLogin {
        user: UserId,
        device: DeviceId,
        /// The login's epoch. Sessions of the device with a smaller one end.
        epoch: u64,
    },
    /// Replicate these delivered and read markers.
    Marks(Vec<Advance>),
    /// Start this search, and send what it returns. It replaces the one before it.
    Search(SearchOrder),
    /// End the search with this request number, if it runs.
    StopSearch(u32),
    /// Whether to pass on presence updates, with `Session::on_presence`.
    WatchPresence(bool),
    /// Send the session all changes of the directory, and of the presence of the users in it.
    WatchPeople,
    /// Whether others may see that this user is online.
    Show(UserId, bool),
    /// Tell others that the user is writing.
    Writing(Writer),
    /// The connection is not for chat: give it to another handler.
    HandOff {
        /// The purpose of the connection.
        to: PeerKind,
        /// The bytes that the client must sign, as in the welcome.
        challenge: Challenge,
    },
    /// Close the connection after everything was sent.
    Close,
}

/// The purpose of a connection that is not for chat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PeerKind {
    /// A link from another cluster.
    Cluster,
    /// A device of another cluster's user, to be relayed there.
    Guest,
    /// Admin commands, from a client with these features.
    Operator(ClientFeatures),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Query {
    /// Which server the client should use.
    Destination {
        /// Whether another server sent the client here.
        placed: bool,
    },
    /// The leader. Answered with [`QueryResult::Message`].
    Where,
    /// The status of this server, with its events after this ID. Answered with
    /// [`QueryResult::Message`].
    Status(Option<u64>),
    /// Hash a new password, and create a token.
    Hash(String),
    /// Check the old password against the current state, and hash the new one.
    NewPassword {
        user: UserId,
        change: ChangePassword,
    },
    /// Check the password that comes with a change of the second factor.
    FactorPassword {
        request: u32,
        name: UserName,
        password: Secret<String>,
        command: Box<ChangeFactor>,
    },
    /// Check a password against the current state, and create a token.
    Verify {
        name: UserName,
        /// Must not be logged.
        password: String,
    },
    /// A quorum read. Answered when this server has applied everything that was committed.
    Barrier,
    /// Wait until this server has applied the index.
    Applied(LogIndex),
    /// Messages from the store.
    Page(PageRequest),
    /// The reports among skipped messages that nobody acknowledged the user's urgent messages, which
    /// ended at these times.
    UnansweredReports {
        user: UserId,
        conversation: ConversationId,
        seqs: SeqRange,
        ended_ms: Vec<u64>,
    },
    /// The outcomes of a device's messages `from..=to`, which it has sent to `target`.
    Outcomes {
        device: DeviceId,
        from: u64,
        to: u64,
        target: Target,
    },
    /// Find this user's changes that would have no effect, and the threads of their replies.
    Futile(UserId, Vec<Change>),
    /// A page of history for this user. Answered with [`QueryResult::Request`].
    History(ReadAccess, Fetch),
    /// A page of a thread for this user. Answered with [`QueryResult::Request`], like the next one.
    Thread(ReadAccess, FetchThread),
    ReplyCounts(ReadAccess, CountReplies),
    /// One message of a conversation. Answered with [`QueryResult::Request`].
    Message {
        request: u32,
        conversation: ConversationId,
        message: MessageId,
        access: ReadAccess,
        /// Seq of the first message that the user may read.
        first: Seq,
        with_changes: bool,
    },
    /// Store a part of an upload. Answered with [`QueryResult::Request`].
    Upload {
        user: UserId,
        by: SessionRef,
        part: Box<UploadPart>,
    },
    /// A part of a file. Answered with [`QueryResult::Request`].
    File {
        request: u32,
        access: ReadAccess,
        range: FileRange,
    },
    /// A certificate for a device. Answered with [`QueryResult::Request`].
    Certify {
        request: u32,
        user: UserId,
        device: DeviceId,
    },
    /// How the user's IRC clients connect. Answered with [`QueryResult::Request`].
    IrcAccess {
        request: u32,
        user: UserId,
    },
    /// The servers that offer IRC. Answered with [`QueryResult::Request`].
    IrcServers {
        request: u32,
    },
    /// List the members' URLs of the page. Answered with [`QueryResult::Request`].
    WebUrls {
        request: u32,
    },
    /// List rooms after a quorum read. Answered with [`QueryResult::Request`].
    Rooms(RoomListRequest),
    /// Find a user by name. Answered with [`QueryResult::Request`].
    Lookup {
        request: u32,
        name: FullName,
        /// The user who asks.
        user: UserId,
    },
}

/// Why a query failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    /// Overloaded: retry after this many milliseconds.
    Busy(u32),
    /// No majority answered in time.
    NoQuorum,
    /// No server that holds this part of the history answers.
    NoHolder,
    /// The store failed, or the server stops.
    Failed,
}

impl Failure {
    /// The answer to a request whose password could not be checked.
    pub(super) const fn refusal(self) -> Refusal {
        match self {
            Self::NoQuorum => Refusal::NoMajority,
            Self::Busy(_) => Refusal::Overloaded,
            Self::NoHolder | Self::Failed => Refusal::StoreUnavailable,
        }
    }
}

impl From<PasswordError> for Failure {
    fn from(error: PasswordError) -> Self {
        Self::Busy(error.retry_after_ms())
    }
}

/// A user whose password was correct.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Verified {
    pub user: UserId,
    /// How often the password had been changed when it was checked.
    pub passwords: u64,
    /// A new token for their device.
    pub token: [u8; 32],
}

/// The result of a request for a new password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PasswordChange {
    /// The old password is wrong.
    Wrong,
    /// The new password is already set, as after an answer that was lost.
    AlreadySet,
    /// The old password is right, and the new one is hashed.
    Hashed {
        /// How often the password had been changed when the old one was checked.
        passwords: u64,
        /// PHC string.
        password_hash: String,
    },
}

/// The outcomes of a device's messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Outcomes {
    /// In order.
    pub runs: Vec<OutcomeRun>,
    /// The last send number that they cover. Below the first requested one: none.
    pub upto: u64,
    pub applied: LogIndex,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum QueryResult {
    /// To `Destination`: the server to use, with its address if it is another one.
    Destination(Destination, Option<ServerAddress>),
    /// To `Where` and `Status`: the encoded message to send.
    Message(Bytes),
    /// To `Hash`: the PHC string and a token.
    Hashed(Result<(String, [u8; 32]), Failure>),
    /// To `Verify`: the user, if the password is correct.
    Verified(Result<Option<Verified>, Failure>),
    /// To `NewPassword`.
    NewPassword {
        request: u32,
        /// Whether the user's other devices stay logged in.
        keep_devices: bool,
        result: Result<PasswordChange, Failure>,
    },
    /// To `FactorPassword`.
    FactorPassword {
        request: u32,
        command: Box<ChangeFactor>,
        result: Result<Option<Verified>, Failure>,
    },
    /// To `Barrier`.
    Barrier(Result<(), Failure>),
    /// To `Applied`: whether the index was applied in time.
    Applied(bool),
    /// To `Page`.
    Page(ConversationId, Result<Pushes, Failure>),
    /// To `UnansweredReports`: an encoded push, if there are any and they could be read.
    UnansweredReports(Option<Bytes>),
    /// To `Outcomes`.
    Outcomes(Result<Outcomes, Failure>),
    /// To `Futile`.
    Futile(Result<Checked, Failure>),
    /// To `History`, `Message`, `Certify`, `Lookup`, and those about IRC and files: the encoded
    /// message.
    Request(Bytes),
    /// To `History` and `Message`: no server that holds the messages answers.
    NoHolder { request: u32 },
}
