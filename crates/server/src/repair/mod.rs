//! Repairs this server's history once a read has met damage. The server serves and votes meanwhile.
//!
//! A round has the store get rid of the damaged bytes, reads the whole history, and copies what is
//! unreadable or missing from the other servers. The repair ends with a round that meets no damage.

mod round;

use crate::handle::ServerHandle;
use crate::history::History;
use round::{Obstacle, Round};
use rustchat_report::reason::Reason;
use rustchat_store::StoreError;
use rustchat_wire::code::EventKind;
use std::mem::discriminant;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The pause between two rounds doubles within these bounds, since each reads the whole history.
const SHORTEST_PAUSE: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(3600);
/// If rounds still meet damage when the pause has grown to this, the repair is reported as stuck.
const STUCK_PAUSE: Duration = Duration::from_secs(60);

/// The damage, for the server's status.
pub(crate) fn finding(server: &ServerHandle) -> Option<(Reason, String)> {
    server.store.damage().get()?;
    let obstacle = server.state.integrity.repair_obstacle.lock().clone();
    let next = obstacle.unwrap_or_else(|| "the repair is running".to_owned());
    Some((Reason::HistoryDamaged, format!("a part of its history is damaged; {next}")))
}

/// Runs until the server stops.
pub(crate) async fn run(server: ServerHandle, history: History) {
    let own = server.clone();
    let work = async move {
        loop {
            own.store.damage().wait().await;
            if let Err(error) = repair(&own, &history).await {
                return Some(error);
            }
        }
    };
    server.run_upkeep("repair", Box::pin(work)).await;
}

async fn repair(server: &ServerHandle, history: &History) -> Result<(), StoreError> {
    let text = "a part of this server's history is damaged";
    server.node.record_event(EventKind::Storage, false, text.to_owned());
    let reported = &server.state.integrity.repair_obstacle;
    let mut pause = SHORTEST_PAUSE;
    let mut situation = None;
    loop {
        let before = circumstances(server);
        let Err(obstacle) = (Round { server, history }).run().await else { break };
        let new = (discriminant(&obstacle), server.node.request_peers());
        if situation.as_ref() != Some(&new) {
            situation = Some(new);
            pause = SHORTEST_PAUSE;
        }
        *reported.lock() = match obstacle {
            Obstacle::Store(error) if !error.is_temporary() => return Err(error),
            Obstacle::Unconfirmed if pause < STUCK_PAUSE => None,
            obstacle => Some(obstacle.to_string()),
        };
        let end = Instant::now() + pause;
        pause = (pause * 2).min(LONGEST_PAUSE);
        sleep(SHORTEST_PAUSE).await;
        while Instant::now() < end && circumstances(server) == before {
            sleep(SHORTEST_PAUSE).await;
        }
    }
    *reported.lock() = None;
    let text = "this server's history is repaired";
    server.node.record_event(EventKind::Storage, true, text.to_owned());
    Ok(())
}

/// Changes when a round may get further: with another server, a removal, or more space.
fn circumstances(server: &ServerHandle) -> impl PartialEq + use<> {
    let removals = server.state.read(|r| r.state.removals());
    let space = server.store.disk().map(|(disk, _)| disk.free / disk.reserve().max(1));
    (server.node.request_peers(), removals, space)
}
