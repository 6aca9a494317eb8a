//! The configuration of installed servers, from which lost servers are rebuilt.
//!
//! The cluster directory and encrypted nightly backups store a `Snapshot` as JSON, so later
//! versions must be able to read these types.

use crate::files::{
    BACKUP_SERVICE, BACKUP_TIMER, HostFile, HostFiles, NODES, SERVICE, SETTINGS, UNIT_CHANGES,
};
use crate::values::{COPY_SETTING, Values, dotted};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::StoreUrl;
use rustchat_cli_core::config::settings::{DEFAULT_FILE, declaration};
use rustchat_cli_core::machine::archive::{PRIVATE, failed};
use rustchat_cli_core::machine::installed::{CONFIG_DIR, Machine};
use rustchat_cli_core::machine::service_user;
use rustchat_cli_core::machine::unit::Unit;
use rustchat_cli_core::outcome::Failure;
use rustchat_net::tls::{self, WEB_FILE};
use rustchat_os::clock::now_ms;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

#[derive(Clone, Default, Deserialize, Serialize)]
pub(crate) struct Snapshot {
    pub servers: Vec<Installation>,
}

/// The configuration of an installed server, without its node key.
#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct Installation {
    /// When it was read, in milliseconds of UNIX time.
    pub at_ms: u64,
    pub node_id: NodeId,
    pub host: String,
    /// The fingerprint of the cluster's CA.
    pub cluster_key: Option<String>,
    /// The text of `nodes.conf`.
    pub nodes: String,
    pub nodes_modified_s: i64,
    pub settings: Values,
    /// Settings, certificates, credentials, and changes of the units.
    pub files: HostFiles,
    /// Files that only root can read, which a nightly backup therefore lacks.
    pub unreadable: BTreeSet<PathBuf>,
    /// The URL of its database, with the secrets.
    pub database: Option<String>,
    pub has_backup_timer: bool,
}

/// The configuration of this machine's server, for an encrypted backup. It contains secrets.
pub fn of_this_server() -> Option<Vec<u8>> {
    let own = Installation { has_backup_timer: true, ..Installation::read().ok()? };
    serde_json::to_vec(&Snapshot { servers: vec![own] }).ok()
}

/// The files that these settings refer to. Only those in the configuration directory count for
/// the copy command, whose other paths may be programs and destinations.
pub(crate) fn named_files(settings: &Values) -> Vec<PathBuf> {
    let text = |key: &str| settings.get(key)?.as_str();
    let is_separator = |c: char| c.is_whitespace() || "\"'=;&|<>()`".contains(c);
    let words = text(COPY_SETTING).unwrap_or_default().split(is_separator);
    let of_copy = words.filter(|word| Path::new(word).parent() == Some(CONFIG_DIR.as_ref()));
    let keys = settings.keys().filter(|key| declaration(key).is_some_and(|it| it.is_file));
    let names = keys.filter_map(|key| text(key)).chain(of_copy);
    names.map(|name| Path::new(CONFIG_DIR).join(name)).collect()
}

pub(crate) fn web_certificate_file() -> PathBuf {
    Path::new(CONFIG_DIR).join("keys").join(WEB_FILE)
}

impl Installation {
    /// Reads this machine's configuration. Invalid values do not stop it, so they can be corrected.
    pub(crate) fn read() -> Result<Self, Failure> {
        let dir = Path::new(CONFIG_DIR);
        let settings = dotted(read_text(DEFAULT_FILE.as_ref())?.parse().map_err(Failure::config)?);
        let machine = Machine::of_server(Some(DEFAULT_FILE.as_ref()), None)?;
        let nodes = machine.nodes()?;
        let own = machine.own(&nodes, None)?;
        let nodes_file = machine.file.clone().unwrap_or_else(|| dir.join(NODES));
        let keys = machine.keys().unwrap_or_else(|| dir.join("keys"));
        let mut installation = Self {
            at_ms: now_ms(),
            node_id: own.node_id,
            host: own.host.clone(),
            cluster_key: tls::authority_of(&keys).ok().map(|key| key.to_string()),
            nodes: read_text(&nodes_file)?,
            nodes_modified_s: fs::metadata(&nodes_file)?.mtime(),
            database: match machine.store(&nodes).map(|store| store.value) {
                Ok(StoreUrl::Mongo(url)) => Some(url),
                _ => None,
            },
            ..Self::default()
        };
        installation.add(DEFAULT_FILE.as_ref(), dir.join(SETTINGS), read)?;
        installation.add(&nodes_file, dir.join(NODES), read)?;
        for path in unit_files() {
            installation.add(&path, path.clone(), read)?;
        }
        let read_private = |path: &Path| fs::read(path).map(HostFile::private);
        for path in named_files(&settings) {
            installation.add(&path, path.clone(), read_private)?;
        }
        installation.add(&keys.join(WEB_FILE), web_certificate_file(), read_private)?;
        Ok(Self { settings, ..installation })
    }

    pub(crate) fn has_store_url(&self, file: &HostFile) -> bool {
        let text = encoding_rs::UTF_8.decode(&file.bytes).0;
        self.database.as_ref().is_some_and(|url| text.trim().starts_with(url))
    }

    /// The lines of the changed units and of their environment files, without comments.
    pub(crate) fn unit_lines(&self) -> impl Iterator<Item = (&Path, &str)> {
        let texts = self
            .files
            .iter()
            .filter_map(|(path, file)| Some((path, str::from_utf8(&file.bytes).ok()?)));
        let units = texts.clone().filter(|(path, _)| path.starts_with(UNIT_CHANGES));
        let named: Vec<_> = units.flat_map(|(_, text)| Unit(text.to_owned()).files()).collect();
        let texts =
            texts.filter(move |(path, _)| path.starts_with(UNIT_CHANGES) || named.contains(path));
        let lines =
            texts.flat_map(|(path, text)| text.lines().map(move |line| (path.as_path(), line)));
        lines.filter(|(_, line)| !line.trim_start().starts_with(['#', ';']))
    }

    fn add(
        &mut self,
        from: &Path,
        to: PathBuf,
        read: fn(&Path) -> io::Result<HostFile>,
    ) -> Result<(), Failure> {
        use io::ErrorKind::{IsADirectory, NotFound, PermissionDenied};
        match read(from) {
            Ok(file) => drop(self.files.insert(to, file)),
            Err(why) if matches!(why.kind(), NotFound | IsADirectory) => {}
            Err(why) if why.kind() == PermissionDenied => drop(self.unreadable.insert(to)),
            Err(why) => return Err(failed(from, &why)),
        }
        Ok(())
    }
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

fn read(path: &Path) -> io::Result<HostFile> {
    let bytes = fs::read(path)?;
    let metadata = fs::metadata(path)?;
    let is_open = |path: &Path| fs::metadata(path).is_ok_and(|it| it.mode() & 0o004 != 0);
    if path.ancestors().all(is_open) {
        return Ok(HostFile::public(bytes));
    }
    let is_for_service = service_user::user()
        .is_some_and(|user| user.uid == metadata.uid() || user.gid == metadata.gid());
    Ok(HostFile { bytes, mode: PRIVATE, is_for_service })
}
