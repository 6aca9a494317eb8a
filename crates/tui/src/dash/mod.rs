//! The dashboard: asks every node for its own status, and shows the answers.

pub mod admin;
mod cluster;
mod effect;
mod figures;
mod gateways;
mod graphs;
mod head;
mod history;
mod keys;
mod links;
mod model;
mod panes;
mod player;
pub mod record;
mod run;
mod settings;
mod shards;
mod table;
#[cfg(test)]
mod tests;
mod update;
pub mod view;
mod views;

pub use model::Dashboard;
pub use run::{Setup, run};

use rustchat_net::security::Security;
use rustchat_net::survey;
use rustchat_report::judge::Verdict;
use std::time::Duration;
use update::{DashMsg, update};

/// Asks every node once, including those learned from the answers, and shows them in a single
/// frame. `time_limit` is the timeout for each node.
pub async fn ask(addresses: Vec<String>, time_limit: Duration, security: Security) -> Dashboard {
    let rows = survey::ask_and_confirm(addresses, time_limit, Some(0), security).await;
    let now_ms = rustchat_os::clock::now_ms();
    let mut model = Dashboard::new(rows.iter().map(|row| row.addr.clone()).collect(), now_ms);
    for row in rows {
        let addr = row.addr.clone();
        let node_id = row.node_id;
        drop(update(&mut model, DashMsg::Answer(Box::new(row))));
        // The ID of a node that does not answer comes from the other nodes.
        if let Some(node) = model.state.nodes.iter_mut().find(|node| node.row.addr == addr) {
            node.row.node_id = node.row.node_id.or(node_id);
        }
    }
    drop(update(&mut model, DashMsg::Now(now_ms)));
    model
}

/// The end of a recording, for a single frame.
pub fn replayed(rounds: Vec<record::Round>) -> Dashboard {
    let mut player = player::Player::new(rounds);
    let mut model = player.model();
    player.finish(&mut model);
    model
}

pub const fn verdict(model: &Dashboard) -> Verdict {
    model.state.judgement.verdict
}
