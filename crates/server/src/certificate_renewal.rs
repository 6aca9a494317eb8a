//! Watches a server's certificate while it runs: renews it if this machine can, loads one that an
//! administrator renewed, and warns before it expires.

use super::gateway::GatewayReporter;
use super::handle::ServerHandle;
use rustchat_chat::limits;
use rustchat_net::tls::{KeysError, PublicCertificate, TlsIdentity};
use rustchat_os::clock::now_ms;
use std::sync::Arc;
use tokio::time::sleep;

const DAY_MS: u64 = 24 * 3600 * 1000;
/// The server warns from this many days before the certificate expires.
const EXPIRING_DAYS: u64 = 30;

/// Watches the server's keys until the server stops.
pub(super) async fn run(server: ServerHandle) {
    let Some(identity) = server.keys.clone() else { return };
    let alone = server.servers().len() == 1;
    let mut warned_days = None;
    let mut failed = None;
    loop {
        let again = Arc::clone(&identity);
        match rustchat_os::threads::spawn_blocking(move || renew_if_due(&again, alone)).await {
            Ok(renewed) => report(renewed, &identity, &mut failed),
            Err(why) => tracing::error!(%why, "cannot check the server's certificate"),
        }
        let keys = identity.keys();
        let days_left = keys.until_ms.saturating_sub(now_ms()) / DAY_MS;
        if days_left < EXPIRING_DAYS && warned_days != Some(days_left) {
            warned_days = Some(days_left);
            tracing::warn!(
                days = days_left,
                "the server's certificate expires on {}: run `rustchat keys renew {}` \
                 on the machine with the cluster's key",
                keys.last_valid_day(),
                server.node_id
            );
        }
        sleep(limits::KEYS_POLL_INTERVAL).await;
    }
}

/// Renews the certificate if possible and loads a new one. Returns whether there was one.
fn renew_if_due(identity: &TlsIdentity, alone: bool) -> Result<bool, KeysError> {
    let renewed = identity.renew(alone, rustchat_os::clock::system_time());
    // Reload even if the renewal failed: an administrator may have put a new certificate there.
    let taken = identity.reload()?;
    renewed.map(|_| taken)
}

/// Logs the result; the same failure only once.
fn report(renewed: Result<bool, KeysError>, identity: &TlsIdentity, failed: &mut Option<String>) {
    match renewed {
        Ok(true) => {
            tracing::info!(
                until = identity.keys().last_valid_day(),
                "the renewed certificate is in use"
            );
            *failed = None;
        }
        Ok(false) => *failed = None,
        Err(why) => {
            let why = why.to_string();
            if failed.as_ref() != Some(&why) {
                tracing::error!(why, "the server keeps its old certificate");
                *failed = Some(why);
            }
        }
    }
}

/// Loads a certificate of the gateways whenever its files change, and warns daily before it
/// expires. Files that cannot be used do not stop the server: the cluster needs its vote.
pub(super) async fn follow_public(
    certificate: Arc<PublicCertificate>,
    gateways: Arc<GatewayReporter>,
) {
    let wording = certificate.wording();
    let mut failed = None;
    let mut warned_on_day = None;
    loop {
        let again = Arc::clone(&certificate);
        let loaded = rustchat_os::threads::spawn_blocking(move || {
            again.load(rustchat_os::clock::system_time())
        })
        .await;
        let loaded = match loaded {
            Ok(loaded) => loaded.map_err(|why| why.to_string()),
            Err(why) => Err(why.to_string()),
        };
        match &loaded {
            Ok(true) => tracing::info!("{}", wording.renewed),
            Err(why) if failed.as_ref() != Some(why) => {
                tracing::error!(why, "{}", wording.unusable);
            }
            _ => {}
        }
        failed = loaded.err();
        gateways.log_changes();
        let today = now_ms() / DAY_MS;
        if let Some(warning) = certificate.expiry_warning(now_ms() / 1000)
            && warned_on_day.replace(today) != Some(today)
        {
            tracing::warn!("{warning}: renew it");
        }
        sleep(limits::KEYS_POLL_INTERVAL).await;
    }
}
