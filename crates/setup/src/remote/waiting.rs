//! Waits for servers that have been started.

use super::host::Host;
use crate::files::SERVICE;
use crate::protocol::{ClusterView, Gateways, Request};
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::units::show_duration;
use rustchat_cli_core::console::output::print_lines;
use rustchat_cli_core::outcome::{Failure, Kind};
use std::time::Duration;
use tokio::time::Instant;

/// The unit waits as long for a start.
pub(super) const START_TIME: Duration = Duration::from_secs(300);
/// Time for which a new server may be without a leader. With one, it may copy the history for any
/// time.
const CONTACT_TIME: Duration = Duration::from_secs(2 * 3600);
/// The status shows the effect of a reload within this time.
pub(super) const RELOAD_TIME: Duration = Duration::from_secs(2);
/// A CA usually issues a certificate within this time.
const ORDER_TIME: Duration = Duration::from_secs(45);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
const REPORT_INTERVAL: Duration = Duration::from_secs(60);

/// When to give up waiting.
pub(super) struct Deadline {
    within: Duration,
    since: Instant,
    /// The time begins anew whenever this server is seen with a leader.
    copying: Option<NodeId>,
}

impl Deadline {
    /// For a server that copies the history, which takes as long as the history is large.
    pub(super) fn of_copy(node_id: NodeId) -> Self {
        Self { within: CONTACT_TIME, since: Instant::now(), copying: Some(node_id) }
    }

    fn is_over(&mut self, view: &ClusterView) -> bool {
        if self.copying.and_then(|id| view.server(id)).is_some_and(|server| server.has_leader) {
            self.since = Instant::now();
        }
        self.since.elapsed() > self.within
    }
}

impl From<Duration> for Deadline {
    fn from(within: Duration) -> Self {
        Self { within, since: Instant::now(), copying: None }
    }
}

/// Polls the cluster from the first host. Fails at once if the service of any has failed.
pub(super) async fn until(
    hosts: &mut [Host],
    goal: &str,
    deadline: impl Into<Deadline>,
    is_reached: &dyn Fn(&ClusterView) -> bool,
) -> Result<ClusterView, Failure> {
    let mut deadline = deadline.into();
    let mut next_report = None;
    loop {
        let view = hosts[0].survey().await?;
        if is_reached(&view) {
            return Ok(view);
        }
        if deadline.is_over(&view) {
            let time = show_duration(deadline.within);
            let text = format!("waited {time} in vain until {goal}:\n{}", view.table);
            return Err(Failure::text(Kind::Again, text));
        }
        if next_report.is_none_or(|due| Instant::now() > due) {
            let table = if next_report.is_some() { view.table.as_str() } else { "" };
            print_lines(&format!("Waiting until {goal}\n{table}"))?;
            next_report = Some(Instant::now() + REPORT_INTERVAL);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        for host in &mut *hosts {
            host.execute(Request::CheckService).await?;
        }
    }
}

pub(super) const CERTIFICATE_ADVICE: &str =
    "a certificate is missing or wrong: see the status above, and docs/admin/gateways.md";

/// Prints the status once these servers have their certificates, and fails if one gets none.
pub(super) async fn for_gateways(hosts: &mut [Host]) -> Result<(), Failure> {
    // The cause of a failed order may have been corrected since an earlier run.
    let earlier = hosts[0].survey().await?;
    let view = order_again(hosts, &earlier).await?;
    print_lines(&format!("\n{}", view.table))?;
    if !hosts.iter().all(|host| view.has_usable_gateways(host.node.node_id)) {
        return Err(Failure::text(Kind::Again, format!("the chat runs, but {CERTIFICATE_ADVICE}")));
    }
    Ok(())
}

/// For servers that started one after the other. The first orders may have failed because the CA
/// asked a host that did not answer yet.
pub(super) async fn retry_certificates(hosts: &mut [Host]) -> Result<ClusterView, Failure> {
    let earlier = for_certificates(hosts).await?;
    order_again(hosts, &earlier).await
}

/// Waits until each server has its certificate, or has failed to get one.
pub(super) async fn for_certificates(hosts: &mut [Host]) -> Result<ClusterView, Failure> {
    let node_ids: Vec<_> = hosts.iter().map(|host| host.node.node_id).collect();
    let is_decided =
        |view: &ClusterView| node_ids.iter().all(|id| view.gateways(*id) != Gateways::Waiting);
    until(hosts, "the certificates are issued", START_TIME, &is_decided).await
}

/// A reload makes a server order its certificate again at once.
async fn order_again(hosts: &mut [Host], earlier: &ClusterView) -> Result<ClusterView, Failure> {
    let mut failed = Vec::new();
    for host in
        hosts.iter_mut().filter(|it| earlier.gateways(it.node.node_id) == Gateways::OrderFailed)
    {
        host.systemctl(&["reload", SERVICE]).await?;
        failed.push(host.node.node_id);
    }
    // The status shows the earlier failure until the new order succeeds.
    let end = Instant::now() + ORDER_TIME;
    let is_over = |view: &ClusterView| {
        Instant::now() > end || failed.iter().all(|id| view.gateways(*id) != Gateways::OrderFailed)
    };
    until(hosts, "the certificates are ordered again", START_TIME, &is_over).await?;
    for_certificates(hosts).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::ServerView;

    #[tokio::test(start_paused = true)]
    async fn a_copy_may_take_any_time_while_the_server_has_a_leader() {
        let view = |has_leader| {
            let server = ServerView { node_id: NodeId(4), has_leader, ..ServerView::default() };
            ClusterView { servers: vec![server], ..ClusterView::default() }
        };
        let mut copy = Deadline::of_copy(NodeId(4));
        let mut start = Deadline::from(START_TIME);
        tokio::time::advance(2 * CONTACT_TIME).await;
        assert!(start.is_over(&view(true)));
        assert!(!copy.is_over(&view(true)) && !copy.is_over(&view(false)));
        tokio::time::advance(2 * CONTACT_TIME).await;
        assert!(copy.is_over(&view(false)));
    }
}
