//! The changes to the cluster that the dashboard offers, and the confirmation before each: it shows
//! the resulting quorum and asks for the node's name.

use super::cluster::ClusterView;
use futures::future::BoxFuture;
use rustchat_chat::ids::NodeId;
use rustchat_report::NodeReport;
use std::sync::Arc;

/// A change, with the ID of the node that it is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterAction {
    /// Make this node the leader.
    Transfer(NodeId),
    /// Give this node no new clients and no leadership.
    Drain(NodeId),
    /// Undo [`ClusterAction::Drain`].
    Undrain(NodeId),
    /// Make this learner a voter.
    Promote(NodeId),
    /// Remove this node from the cluster.
    Remove(NodeId),
}

/// Carries out a change. Returns what was done, or why it failed, as text for the user.
pub type ActionRunner =
    Arc<dyn Fn(ClusterAction) -> BoxFuture<'static, Result<String, String>> + Send + Sync>;

impl ClusterAction {
    pub const fn node_id(self) -> NodeId {
        match self {
            Self::Transfer(node_id)
            | Self::Drain(node_id)
            | Self::Undrain(node_id)
            | Self::Promote(node_id)
            | Self::Remove(node_id) => node_id,
        }
    }

    pub(crate) fn title(self) -> String {
        let node_id = self.node_id();
        match self {
            Self::Transfer(_) => format!("Hand leadership over to n{node_id}"),
            Self::Drain(_) => format!("Drain n{node_id}: no new clients, no leadership"),
            Self::Undrain(_) => {
                format!("Undrain n{node_id}: it accepts clients and may lead again")
            }
            Self::Promote(_) => format!("Promote n{node_id} to a voter"),
            Self::Remove(_) => format!("Remove n{node_id} from the cluster permanently"),
        }
    }
}

/// The confirmation before a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Dialog {
    pub action: ClusterAction,
    pub typed: String,
}

impl Dialog {
    pub(crate) const fn new(action: ClusterAction) -> Self {
        Self { action, typed: String::new() }
    }

    /// Whether the node's name was typed.
    pub(crate) fn is_confirmed(&self) -> bool {
        self.typed == format!("n{}", self.action.node_id())
    }
}

/// The quorum now and after the change, one line each, and whether the line is a warning.
pub(crate) fn consequence(state: &ClusterView, action: ClusterAction) -> Vec<(String, bool)> {
    let judgement = &state.judgement;
    let Some(voters) = judgement.voters else {
        return vec![("No server answers: the quorum is unknown.".into(), false)];
    };
    let row = state.rows.iter().find(|row| row.node_id == Some(action.node_id()));
    let lives = row.and_then(NodeReport::fresh).is_some();
    let live = judgement.answered;
    let (then_voters, then_live) = match action {
        ClusterAction::Promote(_) => (voters + 1, live + u32::from(lives)),
        ClusterAction::Remove(_) if votes(state, action.node_id()) => {
            (voters.saturating_sub(1), live.saturating_sub(u32::from(lives)))
        }
        _ => (voters, live),
    };
    let line = |when: &str, voters: u32, live: u32| {
        let needed = voters / 2 + 1;
        let lose = live.checked_sub(needed);
        let text = lose.map_or("NO QUORUM".to_owned(), |n| format!("can lose {n}"));
        (format!("{when} {needed} of {voters} needed, {live} live, {text}"), lose.is_none())
    };
    let mut lines =
        vec![line("Quorum now: ", voters, live), line("Quorum then:", then_voters, then_live)];
    if !lives {
        lines.push((format!("n{} does not answer.", action.node_id()), true));
    }
    lines.extend(history(state, action));
    lines
}

/// The effect of the change on a sharded history.
fn history(state: &ClusterView, action: ClusterAction) -> Option<(String, bool)> {
    let shards = rustchat_report::shards::sharded(&state.rows)?;
    let own = shards.server(action.node_id())?;
    let (slots, text, warns) = match action {
        ClusterAction::Remove(_) if own.is_up => {
            (own.held, "to hand over first; keep dash open", false)
        }
        ClusterAction::Remove(_) => (own.held & shards.unreachable(), "without a live copy", true),
        ClusterAction::Drain(node_id) => {
            (shards.last_copies(node_id), "without another live copy", true)
        }
        _ => return None,
    };
    (!slots.is_empty())
        .then(|| (format!("History:     {} of its slots {text}", slots.len()), warns))
}

/// Whether the node votes, according to the most up-to-date member list.
fn votes(state: &ClusterView, node_id: NodeId) -> bool {
    let members = state.rows.iter().filter_map(NodeReport::fresh).max_by_key(|s| s.applied);
    let members = members.map(|s| s.members.as_slice()).unwrap_or_default();
    let with_node_id = members.iter().filter(|m| m.server.node_id == node_id);
    members.is_empty() || with_node_id.clone().any(|m| m.voter)
}
