//! Outputs of the session.

use crate::requests::Answer;
use crate::{ClientError, ClientEvent};
use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, ConversationId, Seq};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{DeviceCertificate, OutcomeRun, Request, ServerAddress};
use std::collections::BTreeMap;

/// The driver's actions, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send this message to the server.
    Send(Request),
    /// Pass this event to the program.
    Event(ClientEvent),
    /// Every message up to this send number has its outcome.
    Confirmed(u64),
    /// The message with this send number was refused permanently.
    Refused { number: u64, refusal: Refusal },
    /// The cluster has accepted messages for a room of another one.
    Accepted { first_number: u64, count: u64 },
    /// Whether the other cluster has appended or refused the messages
    /// that were accepted for its rooms.
    RoomOutcomes(RoomOutcomes),
    /// Logged in. The server knows the device's messages up to this send number.
    Settle(u64),
    /// Save the device's token, or delete it.
    SaveToken(Option<Bytes>),
    /// Save the certificate that the cluster issued for the device.
    SaveCertificate(DeviceCertificate),
    /// A server has named its cluster, and credentials are about to be sent.
    CheckKey { cluster: ClusterId, name: String },
    /// Remember this cluster and its servers.
    SaveCluster(ClusterDescription),
    /// The server belongs to another one than the device. Search again.
    WrongCluster,
    /// The cluster continues from an earlier state. See [`ClientEvent::Restored`].
    Restored {
        /// True after a restore from a backup, false after a recovery from the data of one server.
        backup: bool,
        /// Time of the restore or recovery, in milliseconds of UNIX time.
        began_ms: u64,
    },
    /// The saved positions belong to an earlier generation of the cluster.
    ClearPositions,
    /// On this device, messages begin after these sequence numbers.
    SaveStartPositions(BTreeMap<ConversationId, Seq>),
    /// Replace the device, and send the messages without an outcome again. Send numbers of the old
    /// device may belong to messages that this cluster has lost but other clusters have.
    ReplaceDevice,
    /// The answer to the question with this handle.
    Answer(u64, Result<Answer, ClientError>),
    /// Connect to this server instead.
    Redirect(ServerAddress),
    /// Drop the connection and find another one, not before `retry_ms`.
    Close {
        /// Milliseconds; `None` leaves it to the backoff.
        retry_ms: Option<u64>,
        /// The reason, as text for people.
        why: String,
    },
    /// Wait longer before the next attempt.
    ServerFull,
    /// A retry would not help: end the client.
    Failed(ClientError),
}

/// Messages for rooms of other clusters, as the server describes them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoomOutcomes {
    /// Messages that the other cluster has not appended to their room yet, refused ones, and those
    /// that it appended after the user had left.
    pub outcomes: Vec<OutcomeRun>,
    /// All messages that are not listed were appended.
    pub is_complete: bool,
}

/// A cluster, as its servers describe it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterDescription {
    pub cluster: ClusterId,
    pub name: String,
    /// Its current generation.
    pub generation: u64,
    /// Addresses of its servers.
    pub servers: Vec<ServerAddress>,
}
