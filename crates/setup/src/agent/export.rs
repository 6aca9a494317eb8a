//! Reads the configuration of the agent's server, for a server that is to be like it.

use super::service::output_of;
use crate::files::{
    BACKUP_SERVICE, BACKUP_TIMER, HostFile, HostFiles, NODES, SERVICE, SETTINGS, UNIT_CHANGES,
};
use crate::protocol::Installation;
use crate::values::dotted;
use rustchat_cli_core::config::StoreUrl;
use rustchat_cli_core::config::settings::DEFAULT_FILE;
use rustchat_cli_core::machine::archive::{PRIVATE, failed};
use rustchat_cli_core::machine::effective_config::Effective;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, sources};
use rustchat_cli_core::machine::service_user;
use rustchat_cli_core::machine::unit::Unit;
use rustchat_cli_core::outcome::Failure;
use rustchat_net::tls::WEB_FILE;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The settings that name a file which the server reads.
const FILE_SETTINGS: [&str; 4] = ["tls_cert", "tls_key", "store_file", "https_roots"];

pub(super) async fn run() -> Result<Installation, Failure> {
    let effective = Effective::load(&sources(None))?;
    // A database that only the unit names would be copied with it, and then have two servers.
    effective.compare_store()?;
    let settings = dotted(read_text(DEFAULT_FILE.as_ref())?.parse().map_err(Failure::config)?);
    let dir = Path::new(CONFIG_DIR);
    let nodes = effective.file.map_or_else(|| dir.join(NODES), |file| file.value);

    let mut files = HostFiles::new();
    for path in unit_files().into_iter().filter(|path| path.is_file()) {
        files.insert(path.clone(), read(&path)?);
    }
    files.insert(dir.join(SETTINGS), read(DEFAULT_FILE.as_ref())?);
    files.insert(dir.join(NODES), read(&nodes)?);
    let named = FILE_SETTINGS.iter().filter_map(|key| settings.get(*key)?.as_str());
    let named = named.map(|name| (dir.join(name), dir.join(name)));
    let web = (effective.keys.value.join(WEB_FILE), dir.join("keys").join(WEB_FILE));
    for (from, to) in named.chain([web]).filter(|(from, _)| from.is_file()) {
        files.insert(to, HostFile::private(read(&from)?.bytes));
    }
    Ok(Installation {
        node_id: effective.own.node_id,
        host: effective.own.host,
        nodes: read_text(&nodes)?,
        settings,
        files,
        database: match effective.store.value {
            StoreUrl::Mongo(url) => Some(url),
            StoreUrl::Embedded => None,
        },
        has_backup_timer: output_of("systemctl", ["is-enabled", BACKUP_TIMER]).await.is_ok(),
    })
}

/// The administrator's changes of the units, and the files that they name. Not all of them exist.
fn unit_files() -> Vec<PathBuf> {
    let mut units = Vec::new();
    for name in [SERVICE, BACKUP_SERVICE, BACKUP_TIMER] {
        let whole = Path::new(UNIT_CHANGES).join(name);
        let drop_ins = fs::read_dir(whole.with_added_extension("d"));
        units.extend(drop_ins.into_iter().flatten().flatten().map(|entry| entry.path()));
        units.push(whole);
    }
    let texts = units.iter().filter_map(|path| fs::read_to_string(path).ok());
    let named: Vec<_> = texts.flat_map(|text| Unit(text).files()).collect();
    [units, named].concat()
}

fn read_text(path: &Path) -> Result<String, Failure> {
    let text = fs::read_to_string(path).map_err(|why| failed(path, &why))?;
    Ok(text.trim_start_matches('\u{feff}').to_owned())
}

fn read(path: &Path) -> Result<HostFile, Failure> {
    let bytes = fs::read(path).map_err(|why| failed(path, &why))?;
    let metadata = fs::metadata(path)?;
    let is_open = |path: &Path| fs::metadata(path).is_ok_and(|it| it.mode() & 0o004 != 0);
    if path.ancestors().all(is_open) {
        return Ok(HostFile::public(bytes));
    }
    let is_for_service = service_user::user()
        .is_some_and(|user| user.uid == metadata.uid() || user.gid == metadata.gid());
    Ok(HostFile { bytes, mode: PRIVATE, is_for_service })
}
