//! Initial state of a client: how its cluster was found, where messages begin, and the recent
//! conversations.

use super::ClientShared;
use crate::device::{Device, Known};
use crate::inbox::StartPositions;
use crate::recent::Recent;
use crate::{ClientConfig, ClientError, Finding, StartOptions};
use std::sync::Arc;
use std::time::Duration;

/// Interval for saving positions and recent conversations.
const KEPT_EVERY: Duration = Duration::from_secs(1);

/// Returns where messages begin, and the cache of recent conversations.
pub(super) fn places(
    config: &ClientConfig,
    device: &mut Device,
    options: &StartOptions,
) -> Result<(Option<StartPositions>, Option<Recent>), ClientError> {
    if options.reader.is_some() {
        return Ok((Some(device.places()), None));
    }
    match options.recent {
        None => Ok((None, None)),
        Some(false) => {
            let removed = device.remove_recent();
            removed.map_err(|why| ClientError::State(why.to_string()))?;
            Ok((None, None))
        }
        Some(true) => {
            let recent = device.open_recent(found_by(config, device));
            let at = recent.as_ref().map(|recent| recent.events().1);
            Ok((at.map(|at| StartPositions { at, complete: false }), recent))
        }
    }
}

/// Describes how the cluster is searched for if that might lead to another one than last time;
/// otherwise empty.
fn found_by(config: &ClientConfig, device: &Device) -> String {
    let Finding { servers, cluster, .. } = &config.finding;
    let state = config.state_dir.as_deref();
    let known = state.and_then(|dir| Known::load(dir, &config.account.name)).unwrap_or_default();
    let own = device.cluster.is_some_and(|id| id.to_string() == known.cluster);
    let same = own && servers.iter().all(|server| known.servers.contains(server));
    let servers = if same { String::new() } else { servers.join(" ") };
    let named = cluster.as_ref().filter(|name| !own || **name != known.name);
    [servers, named.cloned().unwrap_or_default()].join(" ").trim().to_owned()
}

/// Saves positions and recent conversations at regular intervals, for the next process.
pub(super) async fn keep_up(shared: Arc<ClientShared>) {
    loop {
        tokio::select! {
            () = shared.ended.cancelled() => return,
            () = tokio::time::sleep(KEPT_EVERY) => {}
        }
        let shared = shared.clone();
        drop(tokio::task::spawn_blocking(move || shared.device().keep_up()).await);
    }
}
