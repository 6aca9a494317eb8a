//! A fault's exclusive use of a server.

use crate::chance::pick;
use crate::cluster::{Cluster, Server, Trouble};
use std::rc::Rc;
use std::time::Duration;

/// Keeps other faults and the service manager away from a server.
pub(super) struct Claim(pub &'static Server);

impl Claim {
    pub(super) fn any(cluster: &Cluster) -> Option<Self> {
        Self::one_of(cluster, cluster.servers())
    }

    pub(super) fn one_of(cluster: &Cluster, servers: Vec<&'static Server>) -> Option<Self> {
        if cluster.is_reserved.get() {
            return None;
        }
        pick(servers.into_iter().filter(|server| !server.is_claimed.get())).map(Self::of)
    }

    pub(super) fn of(server: &'static Server) -> Self {
        server.is_claimed.set(true);
        Self(server)
    }

    /// Waits for all servers; `None` if another fault does.
    pub(super) async fn all(cluster: &Cluster) -> Option<Vec<Self>> {
        if cluster.is_reserved.replace(true) {
            return None;
        }
        while cluster.servers().iter().any(|server| server.is_claimed.get()) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        cluster.is_reserved.set(false);
        Some(cluster.servers().into_iter().map(Self::of).collect())
    }

    /// The trouble that `status` must report, unless the server may not be a member.
    pub(super) fn trouble(
        &self,
        cluster: &'static Cluster,
        what: &str,
        notice_s: u64,
    ) -> Option<Rc<Trouble>> {
        let text = format!("{} {what}", self.0.machine.name);
        note!("fault: {text}");
        self.0
            .is_member()
            .then(|| Trouble::new(cluster, vec![self.0], text, Duration::from_secs(notice_s)))
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        self.0.is_claimed.set(false);
    }
}
