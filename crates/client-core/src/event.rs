//! The events that a client reports to its program.

use crate::error::ClientError;
use crate::feeds::{DetailsUpdate, PeopleUpdate};
use crate::presence::Presence;
use crate::waiting::{LocalId, WaitingFile, WaitingMessage};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, MessageId, NodeId, Seq, SeqRange, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{ClusterState, ConversationInfo, MarkEntry, Security};
use std::collections::BTreeMap;

/// Events of a client, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientEvent {
    /// The state of the connection changed.
    Connection(Connection),
    /// State of the cluster and its leader, as the server sees it.
    Cluster(ClusterState),
    /// A new conversation, or the full state of a known one, as after a login.
    Conversation(ConversationInfo),
    /// Messages, each exactly once and without gaps within a conversation: first the unread ones,
    /// then live ones. Messages of this device appear here too, after `Committed`.
    Messages(Run),
    /// These messages do not arrive as `Messages`, which continue after them. They may have edited
    /// or deleted earlier ones. Also sent at the start, for messages that the offline cache still
    /// lacks after a skip. Needs [`crate::StartOptions::newest_first`].
    Skipped { conversation: ConversationId, seqs: SeqRange },
    /// A message of this device is in the outbox. Also sent at start for messages of earlier
    /// processes.
    Queued(Outgoing),
    /// Messages of this device are committed.
    Committed {
        /// Send number of the first message.
        first_number: u64,
        count: u64,
        /// ID of the first message; the others have consecutive numbers.
        id: MessageId,
        /// The conversation that contains the messages.
        conversation: ConversationId,
        first_seq: Seq,
        /// Time of the commit, in milliseconds of UNIX time.
        at_ms: u64,
    },
    /// The cluster has messages of this device for a room of another cluster. That one gives them
    /// their seqs, with which they appear as `Messages`. The fields are those of `Committed`.
    Accepted {
        first_number: u64,
        count: u64,
        id: MessageId,
        conversation: ConversationId,
        at_ms: u64,
    },
    /// A message of this device was refused permanently.
    Refused {
        /// Send number of the message.
        number: u64,
        refusal: Refusal,
    },
    /// The delivery and read markers of a user moved.
    Marked(MarkEntry),
    /// The cluster continued from an earlier state. Messages that were shown may be gone or
    /// replaced by others. Unread messages are sent again; the rest is in the history.
    Restored {
        /// True after a restore from a backup, false after a recovery from the data of one server.
        backup: bool,
        /// Time of the restore, in milliseconds of UNIX time. Messages with an earlier time come
        /// from the restored data.
        began_ms: u64,
        /// Sequence number up to which this device had printed messages, per conversation.
        positions: BTreeMap<ConversationId, Seq>,
    },
    /// The messages without an outcome got new send numbers. This is the full list.
    Renumbered(Vec<Outgoing>),
    /// An untrusted text for people. A warning about a message precedes its outcome, at which a
    /// script may exit. One about an outage follows [`Connection::Waiting`].
    Warning(String),
    /// Mentions in messages of this device have notified nobody. Precedes the messages' outcome.
    /// Needs [`crate::StartOptions::read_invitations`].
    Unnotified {
        conversation: ConversationId,
        /// An untrusted text for people.
        text: String,
        /// The names of the users whom the sender could invite.
        invitees: Vec<String>,
    },
    /// Precedes the messages that cause it. Needs [`crate::StartOptions::report_details`].
    Details(DetailsUpdate),
    /// The state of the user's account, when it changes. Needs
    /// [`crate::StartOptions::watch_security`].
    Security(Security),
    /// Needs [`crate::Client::watch_people`].
    People(PeopleUpdate),
    /// Needs [`crate::PresenceSettings::others`].
    Presence(Presence),
    /// All waiting messages, at the start and after the events that change them. Changes are merged
    /// while such an event is unread. Needs [`crate::StartOptions::report_waiting`].
    ///
    /// At a login, an accepted message can leave the list before it arrives from its room.
    Waiting {
        messages: Vec<WaitingMessage>,
        files: Vec<WaitingFile>,
        /// See [`crate::StartOptions::confirm_after`].
        overdue: Vec<LocalId>,
    },
}

/// State of a client's connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Connection {
    /// Searching for the leader.
    Discovering,
    /// Connecting or logging in.
    Connecting {
        /// `host:port`.
        to: String,
    },
    /// Logged in; messages flow.
    Ready {
        /// `host:port` of the server.
        server: String,
        node_id: NodeId,
        cluster: String,
        user: UserId,
        /// Set if the user is a guest: the server of another cluster that relays the connection.
        via: Option<Via>,
    },
    /// The other cluster cannot reach the guest's home cluster at the moment. The client retries.
    Away {
        /// Name of the home cluster.
        home: String,
        /// Name of the other cluster.
        via: String,
        /// Milliseconds until the next attempt.
        retry_ms: u64,
    },
    /// Disconnected. The client retries.
    Waiting {
        /// Milliseconds until the next attempt.
        retry_ms: u64,
        /// The reason, as text for people.
        why: String,
    },
    /// The client has given up, for example after a wrong password, a taken name or a wrong
    /// cluster.
    Failed(ClientError),
}

/// A server of another cluster that relays the connection to the user's home cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Via {
    /// Name of the other cluster.
    pub cluster: String,
    /// Node ID of the server in that cluster.
    pub node_id: NodeId,
}

/// A message sent from this device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outgoing {
    /// Send number. Together with the device ID it identifies the message.
    pub number: u64,
    pub to: Target,
    pub body: Body,
}
