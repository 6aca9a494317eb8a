//! Finds the servers that have not applied a revocation. Such a server still lets the revoked
//! device in, so every command that takes access away names them.

use rustchat_admin_api::Answer;
use rustchat_chat::ids::NodeId;
use rustchat_server::administration::AdminServices;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long a server that answers may take to catch up.
const CATCH_UP_TIME: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The members that are not known to have applied all that this server has.
pub(crate) struct Unapplied(Vec<NodeId>);

impl Unapplied {
    pub(crate) async fn find(admin: &AdminServices) -> Self {
        let deadline = Instant::now() + CATCH_UP_TIME;
        let next = admin.server.node.next_index();
        let members = admin.server.servers().into_iter().map(|member| member.node_id);
        let mut behind: Vec<_> = members.filter(|id| *id != admin.server.node_id).collect();
        while !behind.is_empty() {
            let mut is_catching_up = false;
            for status in admin.member_statuses().await {
                // A server from before a restore or a recovery counts the entries of another log.
                if Some((status.cluster, status.generation)) != admin.server.state.identity() {
                    continue;
                }
                if status.applied.0 + 1 >= next.0 {
                    behind.retain(|id| *id != status.node_id);
                }
                is_catching_up |= behind.contains(&status.node_id);
            }
            if !is_catching_up || Instant::now() >= deadline {
                break;
            }
            sleep(POLL_INTERVAL).await;
        }
        Self(behind)
    }

    pub(crate) fn node_ids(&self) -> Vec<String> {
        self.0.iter().map(NodeId::to_string).collect()
    }

    /// Adds the servers to the answer's warning.
    pub(crate) fn warn_in<T>(&self, mut answer: Answer<T>) -> Answer<T> {
        let servers = match self.node_ids().as_slice() {
            [] => return answer,
            [one] => format!("server {one} has"),
            all => format!("servers {} have", all.join(", ")),
        };
        answer.warn(format!(
            "{servers} not confirmed this change. A server that is cut off accepts revoked \
             devices for up to 24 hours: if it is running, stop it until `rustchat status` can \
             reach it"
        ));
        answer
    }
}

/// The answer to a command that has taken access away, with the servers that still grant it.
pub(crate) async fn naming_unapplied<T>(admin: &AdminServices, answer: Answer<T>) -> Answer<T> {
    Unapplied::find(admin).await.warn_in(answer)
}
