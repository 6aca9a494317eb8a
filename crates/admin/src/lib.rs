//! Administers a running server over HTTP: probes, metrics and admin commands. The admin port, by
//! default on loopback only, stays up while the server waits for its database. Probes never ask
//! other servers. Operators reach the same routes over the client port. Start at `routes`.

mod access;
mod audit;
mod backup;
mod backup_job;
mod backup_notes;
mod caller;
mod command_line;
mod drill_report;
mod drills;
mod file_limits;
mod hand_over;
mod hook_calls;
mod hook_test;
mod hooks;
mod http;
mod links;
mod metrics;
mod monitoring;
mod open_pages;
mod orders;
mod peers;
mod preflight;
mod probes;
mod progress;
mod propose;
mod push;
mod push_keys;
mod recording;
mod reply;
mod retention;
mod rooms;
mod route;
mod routes;
mod teams;
mod unapplied;
mod users;
mod verify;

#[cfg(test)]
mod tests;

pub use caller::IDENTIFIES_LOCAL_USERS;
pub use metrics::install_metrics;
pub use progress::read_answer;

use async_trait::async_trait;
use rustchat_net::tls::Stream;
use rustchat_server::administration::{AdminLogin, AdminServices, AdminState, Administration};
use std::net::SocketAddr;

/// The administration for [`rustchat_server::run`].
#[derive(Default)]
pub struct Admin {
    scrub_lock: retention::ScrubLock,
}

#[async_trait]
impl Administration for Admin {
    async fn serve(&self, stream: Stream, peer: SocketAddr, login: AdminLogin, state: AdminState) {
        http::serve(stream, peer, login, state, self.scrub_lock.clone()).await;
    }

    async fn run_with_port(&self) {
        metrics::run_upkeep().await;
    }

    async fn run_with_node(&self, services: &AdminServices) {
        tokio::join!(backup_notes::spread(services), backup_job::replicate(services));
    }
}
