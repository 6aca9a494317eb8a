//! Loads the keys of a server that starts, creates them for a single-server cluster, and renews
//! them if this machine has the cluster's key.

use rustchat_chat::ids::NodeId;
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::effective_config::Effective;
use rustchat_cli_core::machine::unready::Unready;
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_net::tls::{self, KeysError, TlsIdentity, Validity};
use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

/// Loads the keys of the server; `None` if it uses no TLS. A single-server cluster creates missing
/// keys itself. `had_data` says that the server ran before, so it had keys.
///
/// # Errors
///
/// The keys are missing, damaged, or not valid yet.
pub(crate) fn of_server(
    running: &Effective,
    had_data: bool,
) -> Result<Option<Arc<TlsIdentity>>, Unready> {
    if running.settings.insecure_plain.value {
        return Ok(None);
    }
    let dir = &running.keys.value;
    let node_id = running.own.node_id;
    let file = tls::node_file(dir, node_id);
    let alone = running.nodes.nodes.len() == 1;
    if alone && matches!(file.try_exists(), Ok(false)) {
        make(running, dir, node_id)?;
    }
    let identity =
        TlsIdentity::load(&file, node_id).map_err(|why| unready(why, had_data, node_id))?;
    let now = SystemTime::now();
    match identity.renew(alone, now).and_then(|made| Ok(made && identity.reload()?)) {
        Ok(false) => {}
        Ok(true) => tracing::info!(until = identity.keys().last_valid_day(), "certificate renewed"),
        Err(why) => tracing::warn!(%why, "cannot renew the certificate"),
    }
    if let Some(why) = open_to_others(&file) {
        tracing::warn!("{why}");
    }
    let keys = identity.keys();
    let file = file.display();
    match keys.validity(now) {
        // With this clock, the certificates of the other servers would not be valid, either.
        Validity::NotYet if !alone => Err(Unready::Late(format!(
            "this machine's clock says {}, but the key in {file} is valid from {} on: is the clock \
             set yet?",
            tls::today(now),
            keys.first_valid_day()
        ))),
        Validity::NotYet | Validity::Expired => {
            let from = keys.first_valid_day();
            let until = keys.last_valid_day();
            tracing::error!(
                "nobody can connect: the certificate in {file} is valid from {from} until {until}. \
                 `rustchat keys renew {node_id}` creates a new one"
            );
            Ok(Some(identity))
        }
        Validity::Valid => Ok(Some(identity)),
    }
}

fn make(running: &Effective, dir: &Path, node_id: NodeId) -> Result<(), KeysError> {
    let now = SystemTime::now();
    match tls::make_keys(dir, &running.nodes.cluster, now) {
        Ok(_) | Err(KeysError::Exists(_)) => {}
        Err(why) => return Err(why),
    }
    tls::make_node(dir, node_id, false, now)?;
    tracing::info!(dir = %dir.display(), "made the keys of this cluster");
    Ok(())
}

/// Like [`of_server`], but creates nothing. Returns warnings.
pub(crate) fn check(running: &Effective) -> Result<Vec<String>, Failure> {
    let node_id = running.own.node_id;
    let alone = running.nodes.nodes.len() == 1;
    let file = tls::node_file(&running.keys.value, node_id);
    let made = alone && matches!(file.try_exists(), Ok(false));
    if running.settings.insecure_plain.value || made {
        return Ok(Vec::new());
    }
    let identity = TlsIdentity::load(&file, node_id).map_err(|why| failure(why, node_id))?;
    let keys = identity.keys();
    let from = keys.first_valid_day();
    let until = keys.last_valid_day();
    let mut warnings: Vec<String> = open_to_others(&file).into_iter().collect();
    let file = file.display();
    match keys.validity(SystemTime::now()) {
        Validity::Valid => {}
        Validity::NotYet => warnings.push(format!(
            "{file}: the certificate is valid only from {from}: is this machine's clock right?"
        )),
        Validity::Expired => warnings.push(format!(
            "{file}: the certificate expired on {until}: run `rustchat keys renew {node_id}`"
        )),
    }
    Ok(warnings)
}

/// A warning if other users may read the private key in the file.
fn open_to_others(file: &Path) -> Option<String> {
    let mode = fs::metadata(file).ok()?.mode();
    (mode & 0o004 != 0).then(|| {
        let file = shell::path(file);
        format!("every user of this machine can read the private key in {file}: chmod 600 {file}")
    })
}

fn unready(why: KeysError, had_data: bool, node_id: NodeId) -> Unready {
    match why {
        KeysError::Missing(file) if had_data => Unready::Late(format!(
            "{} is missing, though this server ran before: is its disk mounted?",
            file.display()
        )),
        KeysError::Io { .. } => Unready::Late(failure(why, node_id).to_string()),
        why => Unready::Wrong(failure(why, node_id)),
    }
}

fn failure(why: KeysError, node_id: NodeId) -> Failure {
    match why {
        KeysError::Missing(file) => Failure::text(
            Kind::Config,
            format!(
                "{} is missing: run `rustchat keys add {node_id}` on the machine with the \
                 cluster's keys (for a new cluster `rustchat keys init`), and copy the file here",
                file.display()
            ),
        ),
        KeysError::Io { file, error } if error.kind() == ErrorKind::PermissionDenied => {
            let uid = rustix::process::getuid().as_raw();
            let file = shell::path(&file);
            let text = format!("user {uid} may not read {file}: chown {uid} {file}");
            Failure::text(Kind::Config, text)
        }
        why => why.into(),
    }
}
