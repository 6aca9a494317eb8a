//! Listens on an address that may not exist yet, or that an exiting process still holds.

use super::config::ServeError;
use super::liveness::Liveness;
use rustchat_chat::limits;
use rustchat_net::listener::{ListenAddress, Listener};
use std::io::ErrorKind::{AddrInUse, AddrNotAvailable};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

/// Pause between two attempts.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);
/// The same warning is logged again after this time.
const WARNING_INTERVAL: Duration = Duration::from_secs(600);

/// Listens on `listen` as soon as that is possible; `None` if the server is stopped first. `what`
/// names the purpose of the address in messages.
///
/// # Errors
/// An error that waiting does not resolve.
pub(super) async fn bind(
    what: &'static str,
    listen: &ListenAddress,
    stop: &CancellationToken,
    liveness: &watch::Sender<Liveness>,
) -> Result<Option<Listener>, ServeError> {
    let mut warned_at: Option<Instant> = None;
    loop {
        let bound = Listener::bind(listen);
        let address = listen.current();
        let error = match bound {
            Ok(listener) => {
                if warned_at.is_some() {
                    tracing::info!(%address, "now listening for {what}");
                    liveness.send_modify(|liveness| liveness.unavailable = None);
                }
                return Ok(Some(listener));
            }
            Err(error) => error,
        };
        let why = match error.kind() {
            AddrInUse => {
                format!("another process listens on {address}: end it, or choose another port")
            }
            AddrNotAvailable => format!(
                "this machine does not have the address {address} yet: behind a router or in a \
                 container write listen = \"0.0.0.0\" in nodes.conf"
            ),
            _ => return Err(ServeError::Listen { what, address, error }),
        };
        if warned_at.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL) {
            tracing::warn!("cannot listen for {what} yet: {why}");
            warned_at = Some(Instant::now());
        }
        liveness.send_modify(|liveness| {
            // Keepalives need not be more frequent than this.
            if liveness.at.is_none_or(|at| at.elapsed() >= limits::LIVENESS_INTERVAL) {
                liveness.beats += 1;
                liveness.at = Some(Instant::now());
            }
            liveness.unavailable = Some(why);
        });
        if stop.run_until_cancelled(sleep(RETRY_INTERVAL)).await.is_none() {
            return Ok(None);
        }
    }
}
