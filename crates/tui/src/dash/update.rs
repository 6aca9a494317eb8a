//! Updates the dashboard. Pure: answers and the time arrive as messages.

use super::cluster::ClusterView;
use super::effect::DashEffect;
use super::keys::press;
use super::model::Dashboard;
use crossterm::event::KeyEvent;
use rustchat_report::NodeReport;
use rustchat_report::reason::Reason;

/// Interval between two requests to a node, in milliseconds.
const POLL_MS: u64 = 500;
/// The interval while the leader is missing or in doubt: an election takes only milliseconds.
const FAST_MS: u64 = 100;

/// Input of [`update`].
#[derive(Clone, Debug)]
pub(crate) enum DashMsg {
    /// The current Unix time in milliseconds.
    Now(u64),
    /// Like `Now`, and also asks the nodes that are due.
    Poll(u64),
    /// A node's answer, or why there is none.
    Answer(Box<NodeReport>),
    /// The result of a change to the cluster, or of writing a file.
    Notice(Result<String, String>),
    Key(KeyEvent),
}

/// Changes the model and returns the effects.
pub(crate) fn update(model: &mut Dashboard, msg: DashMsg) -> Vec<DashEffect> {
    match msg {
        DashMsg::Now(now_ms) => {
            model.state.refresh(now_ms);
            Vec::new()
        }
        DashMsg::Poll(now_ms) => {
            model.state.refresh(now_ms);
            questions(&mut model.state, false)
        }
        DashMsg::Answer(row) => {
            model.state.answer(*row);
            questions(&mut model.state, true)
        }
        DashMsg::Notice(result) => {
            model.settings.notice = Some(result);
            Vec::new()
        }
        DashMsg::Key(key) => press(model, key),
    }
}

/// Asks nodes that have no request in progress: those that are due, or with `only_new` only those
/// that were never asked.
fn questions(state: &mut ClusterView, only_new: bool) -> Vec<DashEffect> {
    let is_changing = state.nodes.iter().any(|node| !node.transient_roles.is_empty());
    // A node that others have just lost may be dead, which its old answer does not show.
    let unsure = state.judgement.reasons.contains(&Reason::PartialPartition);
    let quick = state.judgement.known_leader.is_none() || is_changing || unsure;
    let pause = if quick { FAST_MS } else { POLL_MS };
    let now_ms = state.now_ms;
    let mut asks = Vec::new();
    for node in state.nodes.iter_mut().filter(|node| !node.asking) {
        let is_due = match node.asked_ms {
            0 => !only_new || node.is_new(),
            asked_ms => !only_new && asked_ms + pause <= now_ms,
        };
        if is_due {
            node.asking = true;
            node.asked_ms = now_ms;
            let after = node.row.node_id.and_then(|node_id| state.timeline.last_id(node_id));
            asks.push(DashEffect::Ask(node.row.addr.clone(), after.unwrap_or(0)));
        }
    }
    asks
}
