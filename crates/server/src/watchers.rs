//! Background tasks of a server: they submit markers, answer discovery requests, record disk
//! trouble, and notify sessions of drains, of lag and of a new leader.

use super::gateway::Gateways;
use super::handle::{ServerHandle, cluster_state};
use super::listener::ClientListener;
use super::placement::{Dismissal, closes_gateways};
use super::read_markers::MarkerQueue;
use super::status::{self, StatusReporter};
use crate::history::History;
use crate::succession::is_copy;
use rustchat_chat::command::Command;
use rustchat_chat::limits;
use rustchat_net::discovery::answer::{self, Announcement};
use rustchat_report::reason::Reason;
use rustchat_wire::code::EventKind;
use rustchat_wire::message::ClusterState;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

/// How often the data disk is checked.
const DISK_POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Disk trouble is over when it was not seen for this long.
const DISK_RECOVERED_AFTER: Duration = Duration::from_secs(30);
/// The reasons that concern the disk.
const DISK_REASONS: [Reason; 3] = [Reason::DiskFull, Reason::DiskLow, Reason::SlowDisk];

/// Markers do not wait longer for an exact unread count. Apply then estimates it.
const COUNTING_TIME: Duration = Duration::from_millis(500);

/// Submits markers when they are due. It pauses after each time, so that later ones go together.
pub(super) async fn marks(server: ServerHandle, history: History, markers: Arc<MarkerQueue>) {
    let MarkerQueue { pending, wake } = &*markers;
    loop {
        let due = pending.lock().due(Instant::now(), &server.state);
        let submitted = !due.is_empty();
        for mut advances in due {
            let counts = advances.iter_mut().map(async |advance| {
                let counted = tokio::time::timeout(COUNTING_TIME, history.notes_upto(*advance));
                advance.notes = counted.await.ok().flatten();
            });
            futures::future::join_all(counts).await;
            if let Err(error) = server.submit(&Command::Marks(advances)) {
                tracing::debug!(%error, "read markers will be submitted again");
            }
        }
        let next = pending.lock().next(Instant::now());
        match next {
            _ if submitted => sleep(limits::MARKS_INTERVAL).await,
            None => wake.notified().await,
            Some(next) => {
                tokio::select! {
                    () = wake.notified() => {}
                    () = sleep_until(next) => {}
                }
            }
        }
    }
}

/// Answers UDP discovery requests while this server leads.
pub(super) async fn discovery(server: ServerHandle, port: u16) {
    let announcement = || {
        if !server.node.status().borrow().leads_with_quorum {
            return None;
        }
        // A restored copy must not attract clients of the original cluster.
        let (cluster, generation) =
            server.state.identity().filter(|(cluster, _)| !is_copy(*cluster))?;
        let leader = server.address(server.node_id)?;
        let cluster_name = server.cluster_name.clone();
        let members = server.servers();
        let keys = server.current_keys();
        let far_apart = server.is_far_apart();
        Some(Announcement { cluster_name, cluster, generation, leader, members, far_apart, keys })
    };
    answer::run(port, announcement, server.stop.clone()).await;
}

/// Records in the event history when disk trouble begins and when it is over.
pub(super) async fn disk(reporter: Arc<StatusReporter>) {
    let mut troubles = DiskProblems::default();
    loop {
        sleep(DISK_POLL_INTERVAL).await;
        let status = status::current(&reporter);
        let now = DISK_REASONS.into_iter().filter(|reason| reason.is_reported_by(&status));
        for (reason, begins) in troubles.on_check(now.collect(), Instant::now()) {
            let code = reason.code();
            let advice = reason.advice();
            let text = if begins { format!("{code}: {advice}") } else { format!("{code} is over") };
            reporter.server.node.record_event(EventKind::Disk, !begins, text);
        }
    }
}

/// Current disk trouble, and when each kind was last seen.
#[derive(Default)]
struct DiskProblems(BTreeMap<Reason, Instant>);

impl DiskProblems {
    /// Returns what has begun (`true`) and what is over (`false`). Trouble is over only after
    /// [`DISK_RECOVERED_AFTER`], since a disk is slow now and then.
    fn on_check(&mut self, seen: Vec<Reason>, now: Instant) -> Vec<(Reason, bool)> {
        let begun = |reason: &Reason| self.0.insert(*reason, now).is_none();
        let mut changes: Vec<_> = seen.into_iter().filter(begun).map(|r| (r, true)).collect();
        self.0.retain(|reason, last| {
            let stays = now.duration_since(*last) < DISK_RECOVERED_AFTER;
            if !stays {
                changes.push((*reason, false));
            }
            stays
        });
        changes
    }
}

/// Tells the sessions when the server sends its clients away, or accepts them again. The gateways
/// cannot redirect their clients, so they close instead.
pub(super) async fn dismissal(
    server: ServerHandle,
    now: watch::Sender<Option<Dismissal>>,
    gateways: Gateways<ClientListener>,
) {
    /// In a cluster, the status changes many times in each of these intervals, unless the consensus
    /// thread is blocked, as by a frozen file system. A pause of the whole process is one interval.
    const INTERVAL: Duration = Duration::from_millis(500);
    const STUCK_AFTER: Duration = Duration::from_secs(2);

    let mut status = server.node.status();
    let mut unchanged = 0_u32;
    let mut are_closed = false;
    loop {
        let why = {
            let status = status.borrow_and_update();
            let is_dispensable = status.live > status.voters / 2 + 1;
            let stuck_for = if is_dispensable { INTERVAL * unchanged } else { Duration::ZERO };
            are_closed = closes_gateways(&status, stuck_for, are_closed);
            if stuck_for >= STUCK_AFTER { Some(Dismissal::Slow) } else { Dismissal::of(&status) }
        };
        gateways.set_closed(are_closed);
        let is_new = now.send_if_modified(|sent| std::mem::replace(sent, why) != why);
        if is_new && why.is_some_and(Dismissal::is_unhealthy) {
            tracing::warn!("this server is behind the others, and sends its clients to them");
        }
        unchanged = match tokio::time::timeout(INTERVAL, status.changed()).await {
            Ok(Ok(())) => 0,
            Ok(Err(_)) => return,
            Err(_) => unchanged.saturating_add(1),
        };
    }
}

/// Tells the sessions when the leader changes, and logs the cluster's ID once it is founded.
pub(super) async fn cluster(server: ServerHandle, now: watch::Sender<ClusterState>) {
    let mut status = server.node.status();
    let mut is_founded = server.state.identity().is_some() || server.node.knows_cluster_id();
    loop {
        let state = cluster_state(&status.borrow_and_update());
        now.send_if_modified(|sent| std::mem::replace(sent, state) != state);
        if !is_founded && let Some((cluster, _)) = server.state.identity() {
            is_founded = true;
            tracing::info!(
                name = server.cluster_name,
                id = %cluster,
                "the cluster is founded: put cluster_id = \"{cluster}\" into nodes.conf, so that \
                 no server ever founds a second one",
            );
        }
        if status.changed().await.is_err() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_trouble_and_recovery_are_each_reported_once() {
        let mut troubles = DiskProblems::default();
        let begin = Instant::now();
        let at = |s| begin + Duration::from_secs(s);
        let slow = || vec![Reason::SlowDisk];
        assert_eq!(troubles.on_check(vec![], at(0)), []);
        assert_eq!(troubles.on_check(slow(), at(2)), [(Reason::SlowDisk, true)]);
        assert_eq!(troubles.on_check(vec![], at(4)), [], "it may only pause");
        assert_eq!(troubles.on_check(slow(), at(6)), []);
        let both = vec![Reason::DiskFull, Reason::SlowDisk];
        assert_eq!(troubles.on_check(both, at(8)), [(Reason::DiskFull, true)]);
        let over = troubles.on_check(vec![], at(40));
        assert_eq!(over, [(Reason::DiskFull, false), (Reason::SlowDisk, false)]);
        assert_eq!(troubles.on_check(vec![], at(42)), []);
    }
}
