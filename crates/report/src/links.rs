//! The state of links to other clusters, combined from all nodes: the link's data comes from the
//! node that has applied most, the connection's state from the leader, and the other cluster's
//! position from whichever node that cluster pulls from.

use super::NodeReport;
use rustchat_chat::text::printable;
use rustchat_wire::code::{LinkConnection, LinkTrust};
use rustchat_wire::status::{LinkView, Status, Undelivered};
use std::time::Duration;

/// A cluster that has sent no announcement for this long is silent.
const SILENT: Duration = Duration::from_secs(180);
/// A direct message that was turned down is a problem for this time; its count stays.
const UNDELIVERED: Duration = Duration::from_secs(900);

/// The state of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkCondition {
    /// The cluster was discovered; no administrator has decided about it.
    Seen,
    /// Not heard from for a while. If it is not trusted, it will be forgotten.
    Silent,
    /// Trusted; it is not known yet whether the cluster can be reached.
    Trusted,
    /// Connected: messages go both ways.
    Up,
    /// The cluster cannot be reached.
    Down,
    /// Nothing is imported from it until an administrator resumes the link.
    Stopped,
    /// An administrator has revoked the trust.
    Distrusted,
}

impl LinkCondition {
    /// The state as displayed and in JSON.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Seen => "seen",
            Self::Silent => "silent",
            Self::Trusted => "trusted",
            Self::Up => "up",
            Self::Down => "down",
            Self::Stopped => "stopped",
            Self::Distrusted => "distrusted",
        }
    }
}

/// A link as seen by the whole cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkState {
    pub state: LinkCondition,
    /// The link's data, with the leader's connection state and the highest position that the other
    /// cluster has received.
    pub view: LinkView,
    /// Exports that the other cluster has not received yet; `None` if it has not reported its
    /// position.
    pub queued: Option<u64>,
    /// Time since it last received exports, while some are queued; zero if none are. `None` if
    /// unknown.
    pub oldest: Option<Duration>,
    /// Time since the cluster was last heard from.
    pub heard: Duration,
    /// Number of local users' messages that the other cluster has turned down.
    pub refused: u64,
    /// Whether either cluster has recently turned down a direct message of the other.
    pub has_undelivered: bool,
}

impl LinkState {
    /// Whether the link is trusted, including stopped links.
    pub fn is_open(&self) -> bool {
        matches!(self.view.trust.known(), Some(LinkTrust::Trusted | LinkTrust::Stopped))
    }

    /// Whether a trusted cluster cannot be reached.
    pub fn is_down(&self) -> bool {
        self.view.trust == LinkTrust::Trusted
            && matches!(self.state, LinkCondition::Down | LinkCondition::Silent)
    }

    /// Describes the messages that the two clusters have turned down, if any.
    pub fn turned_down(&self) -> Option<String> {
        let name = printable(self.name());
        let there = self.refused;
        let here = self.view.turned_down;
        let there = (there > 0).then(|| format!("messages from here turned down there: {there}"));
        let here = (here > 0).then(|| format!("messages and updates turned down here: {here}"));
        let both: Vec<_> = there.into_iter().chain(here).collect();
        (!both.is_empty()).then(|| format!("{name}: {}", both.join("; ")))
    }

    /// The cluster's local name (the one after `@`), or the name that it announces.
    pub fn name(&self) -> &str {
        if self.view.name.is_empty() { &self.view.announced } else { &self.view.name }
    }
}

/// All links, in the order of the log.
pub fn links(rows: &[NodeReport]) -> Vec<LinkState> {
    let fresh = || rows.iter().filter_map(NodeReport::fresh);
    let newest = fresh().max_by_key(|s| (s.generation, s.applied, s.term));
    let Some(newest) = newest else { return Vec::new() };
    newest.clusters.iter().map(|view| link(newest, view, fresh())).collect()
}

/// The links as seen by a single node.
pub fn of_node(status: &Status) -> Vec<LinkState> {
    let alone = || std::iter::once(status);
    status.clusters.iter().map(|view| link(status, view, alone())).collect()
}

fn link<'a>(
    newest: &Status,
    view: &LinkView,
    all: impl Iterator<Item = &'a Status> + Clone,
) -> LinkState {
    let mut merged = view.clone();
    let others = || {
        let of = |s: &'a Status| s.clusters.iter().find(|v| v.cluster == view.cluster);
        all.clone().filter_map(of)
    };
    // Only the leader pulls. For a moment two nodes may believe that they lead, so the best state
    // wins.
    if let Some(pulls) = others().max_by_key(|v| rank(v.line.known())) {
        merged.line.clone_from(&pulls.line);
        merged.round_trip_us = pulls.round_trip_us;
        merged.theirs = pulls.theirs;
        if merged.trust == LinkTrust::Trusted {
            merged.why.clone_from(&pulls.why);
        }
    }
    merged.taken = others().filter_map(|v| v.taken).max();
    merged.taken_ms = others().filter_map(|v| v.taken_ms).min();
    merged.broken = others().map(|v| v.broken).sum();
    let queued = merged.taken.map(|taken| merged.exported.saturating_sub(taken));
    let oldest = queued.and_then(|queued| match queued {
        0 => Some(Duration::ZERO),
        _ => merged.taken_ms.map(Duration::from_millis),
    });
    let heard = Duration::from_millis(newest.now_ms.saturating_sub(view.heard_at_ms));
    let Undelivered { refused, last_ms } = view.undelivered.unwrap_or_default();
    let since = Duration::from_millis(newest.now_ms.saturating_sub(last_ms));
    let has_undelivered = last_ms > 0 && since < UNDELIVERED;
    let state = state(&merged, heard);
    LinkState { state, view: merged, queued, oldest, heard, refused, has_undelivered }
}

fn state(view: &LinkView, heard: Duration) -> LinkCondition {
    match view.trust.known() {
        Some(LinkTrust::Trusted) => match view.line.known() {
            Some(LinkConnection::Up) => LinkCondition::Up,
            _ if heard > SILENT => LinkCondition::Silent,
            Some(LinkConnection::Down) => LinkCondition::Down,
            _ => LinkCondition::Trusted,
        },
        Some(LinkTrust::Stopped) => LinkCondition::Stopped,
        Some(LinkTrust::Distrusted) => LinkCondition::Distrusted,
        _ if heard > SILENT => LinkCondition::Silent,
        _ => LinkCondition::Seen,
    }
}

const fn rank(line: Option<LinkConnection>) -> u8 {
    match line {
        Some(LinkConnection::Up) => 3,
        Some(LinkConnection::Down) => 2,
        Some(LinkConnection::Connecting) => 1,
        Some(LinkConnection::Idle) | None => 0,
    }
}
