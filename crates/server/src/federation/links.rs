//! Gives the links to other clusters access to this server's state, and runs them while it leads.

use super::handle::Federation;
use super::{imported_replies, remnants};
use crate::listener::Connection;
use crate::succession::is_copy;
use crate::{files, presence};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::command::{AddRemoteUser, Command, Import};
use rustchat_chat::ids::{ClusterId, ConversationId, MessageId, UserId};
use rustchat_chat::limits;
use rustchat_chat::links::{Link, LinkFeatures, LinkNumber};
use rustchat_chat::name::UserName;
use rustchat_chat::state::State;
use rustchat_federation::{LocalCluster, LocalIdentity, dial, pull_loop, serve};
use rustchat_net::connection::ConnError;
use rustchat_net::tls::NodeKeys;
use rustchat_store::disk::DiskSpace;
use rustchat_wire::files::{FilePart, FileRange, GuestFileRange};
use rustchat_wire::link::{LinkAnswer, LinkAsk, LinkReason};
use rustchat_wire::message::Challenge;
use rustchat_wire::presence::LinkPresence;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::watch;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

/// Why a user of another cluster was not found.
#[derive(Debug)]
pub(crate) enum LookupError {
    /// This cluster has no link of that name.
    NotLinked,
    /// The other cluster has no user of that name.
    Nobody,
    /// The other cluster, or a majority of this one, does not answer.
    Unreachable(String),
}

#[async_trait]
impl LocalCluster for Federation {
    fn identity(&self) -> Option<LocalIdentity> {
        let (cluster, generation) = self.server.state.identity()?;
        let format = self.server.state.read(|r| r.state.meta().format);
        Some(LocalIdentity {
            cluster,
            name: self.server.cluster_name.clone(),
            generation,
            node_id: self.server.node_id,
            features: LinkFeatures::of(format),
        })
    }

    fn keys(&self) -> Option<Arc<NodeKeys>> {
        self.server.current_keys()
    }

    fn link(&self, cluster: ClusterId) -> Option<Link> {
        self.server.state.read(|r| r.state.link(cluster).cloned())
    }

    fn new_former_ids(&self, cluster: ClusterId, reported: &[ClusterId]) -> Vec<ClusterId> {
        self.server.state.read(|r| r.state.new_former_ids(cluster, reported))
    }

    fn user(&self, name: &UserName) -> Option<(UserId, UserName)> {
        self.server.state.read(|r| r.state.user_named(name).map(|u| (u.id, u.name.clone())))
    }

    fn is_user(&self, user: UserId) -> bool {
        self.server.state.read(|r| r.state.is_local(user) && r.state.user(user).is_some())
    }

    async fn exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Option<Vec<(u64, Bytes)>> {
        let page = self.history.visible_exports(link, from, max_bytes).await;
        page.inspect_err(|error| tracing::error!(%error, "exports could not be read")).ok()
    }

    async fn file(&self, link: LinkNumber, range: FileRange) -> Result<FilePart, String> {
        files::for_cluster(self, link, range).await.map_err(|error| error.to_string())
    }

    async fn guest_file(
        &self,
        link: LinkNumber,
        range: GuestFileRange,
    ) -> Result<FilePart, String> {
        files::of_guest(self, link, range).await.map_err(|error| error.to_string())
    }

    async fn check_deletions(
        &self,
        link: LinkNumber,
        room: ConversationId,
        messages: &[MessageId],
    ) -> Option<bool> {
        remnants::check_for_guest(self, link, room, messages).await
    }

    async fn catch_up(&self) -> bool {
        self.server.node.read_barrier().await.is_ok()
    }

    async fn annotate(&self, import: &mut Import) {
        imported_replies::annotate(&self.history, &self.server.state, import).await;
    }

    fn propose(&self, command: &Command) -> bool {
        // While the disks are full, an import is dropped and pulled again later.
        let must_wait = matches!(command, Command::Import(_))
            && self.server.node.disk_space() != DiskSpace::Enough;
        !must_wait && self.server.submit(command).is_ok()
    }

    fn changed(&self) -> watch::Receiver<u64> {
        self.server.state.linked()
    }

    fn presence(&self, link: &Link) -> LinkPresence {
        presence::for_link(&self.server.state, &self.presence, link)
    }

    fn on_presence(&self, link: &Link, presence: &LinkPresence) {
        presence::on_link(&self.server.state, &self.presence, link, presence);
    }
}

/// Pulls from every trusted cluster while this node leads.
pub(crate) async fn pull_all(federation: Arc<Federation>, tasks: TaskTracker) {
    let mut running: BTreeMap<ClusterId, DropGuard> = BTreeMap::new();
    let mut status = federation.server.node.status();
    let mut changed = federation.changed();
    loop {
        let leads = status.borrow_and_update().leads_with_quorum;
        // A restored copy must not act for the original cluster.
        let copy = federation.server.state.identity().is_some_and(|(cluster, _)| is_copy(cluster));
        changed.mark_unchanged();
        let trusted: Vec<ClusterId> = federation.server.state.read(|r| {
            let links = r.state.links().filter(|link| leads && !copy && link.is_trusted());
            links.filter(|link| !link.address.is_empty()).map(|link| link.cluster).collect()
        });
        running.retain(|cluster, _| trusted.contains(cluster));
        for cluster in trusted {
            running.entry(cluster).or_insert_with(|| {
                let stop = federation.server.stop.child_token();
                tasks.spawn(pull_one(Arc::clone(&federation), cluster, stop.clone()));
                stop.drop_guard()
            });
        }
        tokio::select! {
            () = federation.server.stop.cancelled() => return,
            changed = status.changed() => if changed.is_err() { return },
            changed = changed.changed() => if changed.is_err() { return },
        }
    }
}

async fn pull_one(federation: Arc<Federation>, cluster: ClusterId, stop: CancellationToken) {
    let mut changed = federation.changed();
    let pulls = async {
        // `pull_loop::run` ends when the cluster is no longer trusted, which may change again.
        loop {
            pull_loop::run(&*federation, &federation.link_statuses, cluster).await;
            if changed.changed().await.is_err() {
                return;
            }
        }
    };
    stop.run_until_cancelled(pulls).await;
    if let Some(link) = federation.link(cluster) {
        federation.link_statuses.update(link.number, |now| now.connection = Default::default());
    }
}

/// A device of a local user that another cluster relays to this server.
pub(crate) struct RelayedDevice {
    /// The device's user, as the other cluster claims.
    pub user: UserId,
    /// The cluster that relays the device.
    pub by: Link,
    /// The connection, on which the device has sent nothing yet.
    pub connection: Connection,
}

/// Serves a connection from another cluster until it closes, or until the other cluster uses it to
/// relay a device.
pub(crate) async fn serve(
    federation: &Federation,
    Connection { mut reader, mut writer }: Connection,
    challenge: Challenge,
    on_authenticated: impl FnOnce(),
) -> Result<Option<RelayedDevice>, ConnError> {
    reader.set_limit(limits::FRAME_BEFORE_LOGIN);

    let served = serve::run(
        federation,
        &federation.link_statuses,
        &mut reader,
        &mut writer,
        &challenge,
        on_authenticated,
    );
    match federation.server.stop.run_until_cancelled(served).await {
        Some(Ok(serve::SessionEnd::Relay { user, by })) => {
            Ok(Some(RelayedDevice { user, by, connection: Connection { reader, writer } }))
        }
        Some(Ok(serve::SessionEnd::Over)) | None => Ok(None),
        Some(Err(error)) => Err(error),
    }
}

/// Finds the user `name` of the cluster that is called `alias` here. Asks the other cluster for
/// unknown users and adds them to this cluster's log.
pub(crate) async fn find(
    federation: &Federation,
    name: &UserName,
    alias: &str,
) -> Result<UserId, LookupError> {
    let find_here = |state: &State| state.user_by_name(name, Some(alias));
    if let Some(user) = federation.server.state.read(|r| find_here(&r.state)) {
        return Ok(user);
    }
    let link = federation.server.state.read(|r| r.state.link_by_alias(alias).cloned());
    let link = link.filter(Link::is_open).ok_or(LookupError::NotLinked)?;
    let unreachable =
        |why: dial::LinkConnectionError| LookupError::Unreachable(format!("{alias}: {why}"));
    let mut connection = dial::connect(federation, &link).await.map_err(unreachable)?;
    let ask = LinkAsk::Resolve(name.to_string());
    let user = match connection.ask(&ask, limits::LINK_ANSWER).await.map_err(unreachable)? {
        LinkAnswer::Resolved { user, .. } if link.owns(user) => user,
        LinkAnswer::Refused(refused) if refused.reason == LinkReason::NoSuchUser => {
            return Err(LookupError::Nobody);
        }
        other => return Err(unreachable(dial::unexpected_answer(&other))),
    };
    let cluster = link.cluster;
    let name = name.to_string();
    if federation.server.node_status().leader.is_none() {
        return Err(LookupError::Unreachable("this cluster has no leader now".to_owned()));
    }
    let add = [Command::AddRemoteUser(AddRemoteUser { cluster, user, name })];
    let added = federation.server.propose_until(&add, limits::LINK_COMMIT, find_here).await;
    added.ok_or_else(|| LookupError::Unreachable("this cluster did not commit in time".to_owned()))
}
