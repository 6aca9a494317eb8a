//! The interface through which federation reads and changes this cluster.

use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::command::{Command, Import};
use rustchat_chat::ids::{ClusterId, ConversationId, MessageId, NodeId, UserId};
use rustchat_chat::links::{Link, LinkFeatures, LinkNumber};
use rustchat_chat::name::UserName;
use rustchat_net::tls::NodeKeys;
use rustchat_wire::files::{FilePart, FileRange, GuestFileRange};
use rustchat_wire::presence::LinkPresence;
use std::sync::Arc;
use tokio::sync::watch;

/// Identity of this cluster and node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalIdentity {
    pub cluster: ClusterId,
    pub name: String,
    pub generation: u64,
    pub node_id: NodeId,
    /// The features that all nodes of this cluster support, see [`Link::features`].
    pub features: LinkFeatures,
}

/// This cluster's state, as far as this node has applied the log, and a way to propose commands.
#[async_trait]
pub trait LocalCluster: Send + Sync + 'static {
    /// `None` until the cluster is founded.
    fn identity(&self) -> Option<LocalIdentity>;

    /// Those of [`Self::identity`]; none until the cluster is founded.
    fn features(&self) -> LinkFeatures {
        self.identity().map_or(LinkFeatures::empty(), |own| own.features)
    }

    /// This node's keys. Without them there are no links.
    fn keys(&self) -> Option<Arc<NodeKeys>>;

    /// Another cluster, by its current ID.
    fn link(&self, cluster: ClusterId) -> Option<Link>;

    /// The reported former IDs that are new and may be recorded.
    fn new_former_ids(&self, _cluster: ClusterId, _reported: &[ClusterId]) -> Vec<ClusterId> {
        Vec::new()
    }

    /// The user of this cluster with this name.
    fn user(&self, name: &UserName) -> Option<(UserId, UserName)>;

    /// Whether this cluster registered the user.
    fn is_user(&self, user: UserId) -> bool;

    /// Encoded exports to another cluster, beginning with the value that contains `from`; `None` if
    /// they cannot be read.
    async fn exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Option<Vec<(u64, Bytes)>>;

    /// A part of a file, as the other cluster may read it. The error says why that is not possible.
    async fn file(&self, _link: LinkNumber, _range: FileRange) -> Result<FilePart, String> {
        Ok(FilePart::default())
    }

    /// Like [`Self::file`], for a file that a third cluster has.
    async fn guest_file(
        &self,
        _link: LinkNumber,
        _range: GuestFileRange,
    ) -> Result<FilePart, String> {
        Ok(FilePart::default())
    }

    /// Whether a third cluster may keep one of these messages of the other cluster's users if they
    /// are deleted now; `None` if that cannot be checked now.
    async fn check_deletions(
        &self,
        _link: LinkNumber,
        _room: ConversationId,
        _messages: &[MessageId],
    ) -> Option<bool> {
        None
    }

    /// Waits until this node has applied everything that a majority had at the time of the call;
    /// false if that is not possible now.
    async fn catch_up(&self) -> bool;

    /// Adds the metadata that only this cluster's history has. May drop items from the end.
    async fn annotate(&self, _import: &mut Import) {}

    /// Proposes a command; false if it is not accepted now.
    fn propose(&self, command: &Command) -> bool;

    /// Signals each change of a link's row, including new exports.
    fn changed(&self) -> watch::Receiver<u64>;

    /// The presence of local users who have a conversation with a user of the other cluster.
    fn presence(&self, _link: &Link) -> LinkPresence {
        LinkPresence::default()
    }

    /// Handles the presence that the other cluster reports for its users.
    fn on_presence(&self, _link: &Link, _presence: &LinkPresence) {}
}
