//! The events that a client reports to its program.

use crate::conversations::{ConversationInfo, MarkEntry};
use crate::convert::{Convert, convert};
use crate::error::ClientError;
use crate::messages::{Body, Run, Target};
use crate::refusal::Refusal;
use crate::servers::ClusterState;
use crate::shared::{ConversationId, MessageId, NodeId, UserId};
use rustchat_client_core as inner;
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
        /// Sequence number of the first message in the conversation. 0 in a room of another
        /// cluster: that cluster orders the messages, which then appear as `Messages`.
        first_seq: u64,
        /// Time of the commit, in milliseconds of UNIX time.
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
        had: BTreeMap<ConversationId, u64>,
    },
    /// The messages without an outcome got new send numbers. This is the full list.
    Renumbered(Vec<Outgoing>),
}

convert!(partial ClientEvent = inner::ClientEvent {
    Connection(value),
    Cluster(value),
    Conversation(value),
    Messages(value),
    Queued(value),
    Committed { first_number, count, id, conversation, first_seq, at_ms },
    Refused { number, refusal },
    Marked(value),
    Restored { backup, began_ms, had = positions },
    Renumbered(value),
} from {
    Self::Accepted { first_number, count, id, conversation, at_ms, .. } => {
        ClientEvent::Committed { first_number, count, id, conversation, first_seq: 0, at_ms }
    },
    _ => return None,
});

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
        /// Node ID of the server.
        seat: u32,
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

convert!(enum Connection = inner::Connection {
    Discovering,
    Connecting { to },
    Ready { server, seat = node_id, cluster, user, via },
    Away { home, via, retry_ms },
    Waiting { retry_ms, why },
    Failed(value),
});

/// A server of another cluster that relays the connection to the user's home cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Via {
    /// Name of the other cluster.
    pub cluster: String,
    /// Node ID of the server in that cluster.
    pub seat: u32,
}

convert!(struct Via = inner::Via { cluster, seat = node_id });

impl Via {
    /// [`Via::seat`] with its type.
    #[must_use]
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.seat)
    }
}

/// A message sent from this device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outgoing {
    /// Send number. Together with the device ID it identifies the message.
    pub number: u64,
    pub to: Target,
    pub body: Body,
}

convert!(struct Outgoing = inner::Outgoing { number, to, body });
