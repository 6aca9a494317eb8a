//! Messages that wait to be sent, as a program sees them.

use crate::FileError;
use rustchat_chat::command::Target;
use rustchat_chat::files::FileInfo;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;

/// Recipient of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Recipient {
    /// A user or conversation whose ID is known.
    Known(Target),
    /// A user by name, `bob` or `bob@east`, or a room, `#ops`. Looked up once a server answers.
    Named(String),
}

impl From<Target> for Recipient {
    fn from(to: Target) -> Self {
        Self::Known(to)
    }
}

impl From<String> for Recipient {
    fn from(name: String) -> Self {
        Self::Named(name)
    }
}

impl From<&str> for Recipient {
    fn from(name: &str) -> Self {
        Self::Named(name.to_owned())
    }
}

/// Identifies a written message on this device. Stays the same when the program restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LocalId(pub u64);

/// A message of this device that has no outcome yet, or that failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitingMessage {
    /// ID to pass to [`Client::withdraw`](super::Client::withdraw).
    pub id: LocalId,
    /// The recipient, as given when the message was written.
    pub to: Recipient,
    pub body: Body,
    /// When the message was written, in milliseconds of UNIX time; 0 if unknown.
    pub written_ms: u64,
    pub state: WaitingState,
}

/// Result of [`Client::write_file`](super::Client::write_file).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenFile {
    pub id: LocalId,
    pub info: FileInfo,
    /// For the sender, if GPS data may remain in the file.
    pub warning: Option<String>,
}

/// The file of a [`WaitingMessage`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitingFile {
    /// That of its message.
    pub id: LocalId,
    pub to: Recipient,
    pub info: FileInfo,
    /// Bytes that a majority has on disk, as far as this process knows.
    pub stored: u64,
    /// Why its message has [failed](WaitingState::Failed). Says more than the refusal there.
    pub failure: Option<FileError>,
}

/// The progress of a waiting message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitingState {
    /// Only this device has the message, so it can be withdrawn.
    Held,
    /// A server may have the message under this send number, so it can no longer be withdrawn.
    Sent {
        /// The send number, as in [`Outgoing`](super::Outgoing) and the events.
        number: u64,
    },
    /// The cluster has the message, for a room of another cluster, which has not appended it to the
    /// room yet.
    Accepted { number: u64 },
    /// The message cannot be delivered. Its text is kept until it is withdrawn or retried.
    Failed(Refusal),
}

/// Result of [`Client::withdraw`](super::Client::withdraw).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Withdrawal {
    /// The message will not be sent. Contains the message.
    Withdrawn(WaitingMessage),
    /// Too late: a server may have the message, or it was delivered.
    TooLate,
}
