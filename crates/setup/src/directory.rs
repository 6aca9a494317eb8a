//! The directory that `setup` has made for a cluster, for the commands that change its servers.

use super::configuration::{Installation, Snapshot, web_certificate_file};
use super::files::{AUTHORITY, LARGEST_ARCHIVE, NODES, PUBLIC, SETTINGS, placed};
use super::values::{Values, dotted};
use super::web::{self, Certificate, WebPlan};
use super::{nodes_text, server};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::{self, Node, Nodes, StoreUrl};
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::archive::{self, PRIVATE, failed};
use rustchat_cli_core::machine::installed::{CONFIG_DIR, STATE_DIR};
use rustchat_cli_core::machine::web_certificate;
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_net::tls::{self, KeysError, WEB_FILE, web_authority};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

const CLUSTER_KEY: &str = "keys/cluster.key";
/// A [`Snapshot`], with private keys and passwords.
const SERVERS: &str = "servers.json";

pub(crate) struct ClusterDirectory {
    pub path: PathBuf,
    /// The text of `nodes.conf`, with the changes that are not saved yet.
    pub text: String,
    pub nodes: Nodes,
    pub web: WebPlan,
    /// The servers as the file listed them when it was read.
    pub saved_nodes: Nodes,
    /// The configuration of each server when a command last saw it.
    pub saved: Snapshot,
}

impl ClusterDirectory {
    pub(crate) fn find(given: Option<&Path>) -> Result<Self, Failure> {
        let path = locate(given)?;
        let file = path.join(NODES);
        let nodes = config::read(&file)?;
        let text = fs::read_to_string(&file).map_err(|why| failed(&file, &why))?;
        let text = text.trim_start_matches('\u{feff}').to_owned();
        let web = WebPlan::read(&path)?;
        let saved = read_snapshot(&path.join(SERVERS))?;
        Ok(Self { web, saved, saved_nodes: nodes.clone(), path, text, nodes })
    }

    pub(crate) fn cluster_key(&self) -> Result<String, Failure> {
        Ok(tls::authority_of(&self.path.join("keys"))?.to_string())
    }

    pub(crate) fn node(&self, node_id: NodeId) -> Result<&Node, Failure> {
        self.nodes.nodes.iter().find(|node| node.node_id == node_id).ok_or_else(|| {
            let file = shell::path(&self.path.join(NODES));
            Failure::usage(format!("{file} has no server {node_id}: choose one that it lists"))
        })
    }

    pub(crate) fn archive(&self, node_id: NodeId) -> PathBuf {
        self.path.join(server::archive_name(&self.nodes.cluster, node_id))
    }

    /// The first ID above all that are listed or that an archive had.
    pub(crate) fn next_id(&self) -> NodeId {
        let mut next = self.nodes.nodes.iter().map(|node| node.node_id.0).max().unwrap_or(0) + 1;
        while self.archive(NodeId(next)).exists() {
            next += 1;
        }
        NodeId(next)
    }

    pub(crate) fn set_text(&mut self, text: String) -> Result<(), Failure> {
        self.nodes = nodes_text::parse(&text)?;
        self.text = text;
        Ok(())
    }

    /// Makes the keys that this server lacks, and writes `nodes.conf`.
    pub(crate) fn save_with_keys(&self, node_id: NodeId) -> Result<(), Failure> {
        // This may fail for want of a key, and must then leave the list of servers as it was.
        let issued = self.web.issue(&self.path, &self.nodes)?;
        if let Some(warning) = issued.as_ref().and_then(web_certificate::left_out) {
            warn(&warning);
        }
        match tls::make_node(&self.path.join("keys"), node_id, false, SystemTime::now()) {
            Ok(_) | Err(KeysError::Exists(_)) => {}
            Err(why) => return Err(why.into()),
        }
        self.save_nodes()
    }

    pub(crate) fn has_private_key(&self) -> bool {
        self.path.join(CLUSTER_KEY).is_file()
    }

    pub(crate) fn can_provide_key(&self, node_id: NodeId) -> bool {
        self.has_private_key() || tls::node_file(&self.path.join("keys"), node_id).is_file()
    }

    /// Makes a key for a server that is about to be installed. The one here may have expired.
    pub(crate) fn make_key(&self, node_id: NodeId) -> Result<(), Failure> {
        let keys = self.path.join("keys");
        if self.has_private_key() {
            tls::make_node(&keys, node_id, true, SystemTime::now())?;
        }
        Ok(())
    }

    /// Takes the list of servers and the setup choices from an installed server.
    pub(crate) fn learn(&mut self, from: &Installation) -> Result<(), Failure> {
        let theirs = nodes_text::parse(&from.nodes)?;
        let addresses = |of: &Nodes| of.nodes.iter().map(Node::address).collect::<Vec<_>>();
        if addresses(&theirs) != addresses(&self.nodes)
            || (theirs.cluster_id, theirs.discovery)
                != (self.nodes.cluster_id, self.nodes.discovery)
        {
            self.set_text(from.nodes.clone())?;
        }
        self.learn_choices(from);
        Ok(())
    }

    /// Keeps the old choices if `setup` could not give a new server the same.
    pub(crate) fn learn_choices(&mut self, from: &Installation) {
        let web = WebPlan::of(from);
        let has_authority = self.path.join("keys").join(web_authority::AUTHORITY_FILE).exists();
        let is_repeatable = match web.certificate {
            Certificate::Off => true,
            Certificate::Own if !has_authority => false,
            _ => web::has_own_url(from),
        };
        if is_repeatable {
            self.web = web;
        }
    }

    /// Writes the list of servers, the choices, and the configurations of the listed servers.
    pub(crate) fn save(&mut self, mut installations: Vec<Installation>) -> Result<(), Failure> {
        installations.retain(|it| self.nodes.nodes.iter().any(|node| node.node_id == it.node_id));
        self.saved.servers = installations;
        self.saved.servers.sort_by_key(|installation| installation.node_id);
        let json = serde_json::to_vec(&self.saved).map_err(|why| Failure::new(Kind::Bug, why))?;
        self.write(SERVERS, &json, PRIVATE)?;
        if self.web != WebPlan::read(&self.path)? {
            let text = toml::to_string(&self.web).map_err(|why| Failure::new(Kind::Bug, why))?;
            self.write(web::FILE, text.as_bytes(), PUBLIC)?;
        }
        self.save_nodes()?;
        self.saved.servers.iter().try_for_each(|installation| self.update_archive(installation))
    }

    fn save_nodes(&self) -> Result<(), Failure> {
        // A database's URL may have a password.
        let mode = if self.nodes.store == StoreUrl::Embedded { PUBLIC } else { PRIVATE };
        self.write(NODES, self.text.as_bytes(), mode)
    }

    fn write(&self, name: &str, bytes: &[u8], mode: u32) -> Result<(), Failure> {
        let file = self.path.join(name);
        rustchat_os::files::replace(&file, bytes, mode).map_err(|why| failed(&file, &why))
    }

    fn read_archive(&self, node_id: NodeId) -> Option<archive::Files> {
        archive::read(fs::File::open(self.archive(node_id)).ok()?, LARGEST_ARCHIVE).ok()
    }

    /// A server that is installed by hand from its archive must not get outdated settings.
    fn update_archive(&self, installation: &Installation) -> Result<(), Failure> {
        let Some(old) = self.read_archive(installation.node_id) else { return Ok(()) };
        let mut files = old.clone();
        files.insert(NODES.to_owned(), self.text.clone().into());
        let settings = (SETTINGS.to_owned(), Path::new(CONFIG_DIR).join(SETTINGS));
        for (name, path) in [settings, (format!("keys/{WEB_FILE}"), web_certificate_file())] {
            files.extend(installation.files.get(&path).map(|file| (name, file.bytes.clone())));
        }
        if files == old {
            return Ok(());
        }
        let drafts = tempfile::tempdir_in(&self.path)?;
        let draft = drafts.path().join("archive");
        archive::write(&draft, &files)?;
        Ok(fs::rename(draft, self.archive(installation.node_id))?)
    }

    /// The configuration of the first installation, for a directory from version 0.4 or earlier.
    pub(crate) fn first_day_installations(&self) -> Result<Vec<Installation>, Failure> {
        let read = |node: &Node| self.first_day_installation(node.node_id);
        let all: Vec<_> = self.nodes.nodes.iter().filter_map(read).collect();
        if all.is_empty() {
            let text = "neither the backup nor this directory has the servers' settings: restore it by \
                        hand, as docs/admin/recovery.md says";
            return Err(Failure::text(Kind::Refused, text));
        }
        Ok(all)
    }

    fn first_day_installation(&self, node_id: NodeId) -> Option<Installation> {
        let mut files = self.read_archive(node_id)?;
        let text = |name: &str| str::from_utf8(files.get(name)?).ok();
        let settings: Values = dotted(text(SETTINGS)?.parse().ok()?);
        let first_nodes = nodes_text::parse(text(NODES)?).ok()?.nodes;
        let host = first_nodes.into_iter().find(|node| node.node_id == node_id)?.host;

        files.retain(|name, _| !name.starts_with("keys/"));
        let web = fs::read(self.path.join("keys").join(WEB_FILE)).ok();
        files.extend(web.map(|bytes| (format!("keys/{WEB_FILE}"), bytes)));
        let mut files = placed(files, CONFIG_DIR.as_ref());
        let data = settings.get("data").and_then(toml::Value::as_str).map(Path::new);
        if let Some(data) = data.filter(|data| !data.starts_with(STATE_DIR)) {
            // The setting is ROOT/CLUSTER/ID, and the unit needs access to ROOT.
            files.extend(server::data_drop_in(data.ancestors().nth(2).unwrap_or(data)));
        }
        Some(Installation {
            node_id,
            host,
            nodes: self.text.clone(),
            settings,
            files,
            has_backup_timer: true,
            ..Installation::default()
        })
    }
}

fn read_snapshot(file: &Path) -> Result<Snapshot, Failure> {
    let bytes = match fs::read(file) {
        Err(why) if why.kind() == std::io::ErrorKind::NotFound => return Ok(Snapshot::default()),
        bytes => bytes.map_err(|why| failed(file, &why))?,
    };
    serde_json::from_slice(&bytes).map_err(|why| {
        let advice = "restore it from a copy, or delete it";
        Failure::text(Kind::Data, format!("{} is damaged ({why}): {advice}", file.display()))
    })
}

/// The current directory if it is this cluster's, else a new one in it.
pub(crate) fn default_path(cluster: &str) -> PathBuf {
    let here = PathBuf::from(".");
    // If its nodes.conf is broken, the command must report that.
    let is_ours = config::read(NODES.as_ref()).ok().is_none_or(|nodes| nodes.cluster == cluster);
    if is_ours && is_cluster_directory(&here) { here } else { format!("rustchat-{cluster}").into() }
}

/// The private key may be lost. A server's own configuration directory does not count.
fn is_cluster_directory(dir: &Path) -> bool {
    let has = |name| dir.join(name).is_file();
    has(CLUSTER_KEY) || (has(AUTHORITY) && has(NODES) && !has(SETTINGS))
}

/// The directory that was given, else the only cluster directory here.
fn locate(given: Option<&Path>) -> Result<PathBuf, Failure> {
    let here = given.unwrap_or(Path::new(".")).to_path_buf();
    if is_cluster_directory(&here) {
        return Ok(here);
    }
    let entries = fs::read_dir(&here).into_iter().flatten().flatten();
    let below: Vec<_> =
        entries.map(|entry| entry.path()).filter(|it| is_cluster_directory(it)).collect();
    match below.as_slice() {
        [only] if given.is_none() => Ok(only.clone()),
        _ => Err(Failure::usage(format!(
            "{} has no {CLUSTER_KEY}: name the directory that `rustchat setup` made with --dir. If \
             that is lost, run `rustchat setup connect HOST`",
            shell::path(&here)
        ))),
    }
}
