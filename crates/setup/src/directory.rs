//! The directory that `setup` has made for a cluster, for the commands that change its servers.

use super::files::{NODES, PUBLIC};
use super::web::WebPlan;
use super::{nodes_text, server};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::{self, Node, Nodes};
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::machine::web_certificate;
use rustchat_cli_core::outcome::Failure;
use rustchat_net::tls::{self, KeysError};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

const CLUSTER_KEY: &str = "keys/cluster.key";

pub(crate) struct ClusterDirectory {
    pub path: PathBuf,
    /// The text of `nodes.conf`, with the changes that are not saved yet.
    pub text: String,
    pub nodes: Nodes,
    pub web: WebPlan,
}

impl ClusterDirectory {
    pub(crate) fn find(given: Option<&Path>) -> Result<Self, Failure> {
        let path = locate(given)?;
        let file = path.join(NODES);
        let nodes = config::read(&file)?;
        let text = fs::read_to_string(&file).map_err(|why| failed(&file, &why))?;
        let text = text.trim_start_matches('\u{feff}').to_owned();
        Ok(Self { web: WebPlan::read(&path)?, path, text, nodes })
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
        let file = self.path.join(NODES);
        rustchat_os::files::replace(&file, self.text.as_bytes(), PUBLIC)
            .map_err(|why| failed(&file, &why))
    }
}

/// The directory that was given, else the only one here that has a cluster's key.
fn locate(given: Option<&Path>) -> Result<PathBuf, Failure> {
    let has_key = |dir: &PathBuf| dir.join(CLUSTER_KEY).is_file();
    let here = given.unwrap_or(Path::new(".")).to_path_buf();
    if has_key(&here) {
        return Ok(here);
    }
    let entries = fs::read_dir(&here).into_iter().flatten().flatten();
    let below: Vec<_> = entries.map(|entry| entry.path()).filter(has_key).collect();
    match below.as_slice() {
        [only] if given.is_none() => Ok(only.clone()),
        _ => Err(Failure::usage(format!(
            "{} has no {CLUSTER_KEY}: name the directory that `rustchat setup` made with --dir",
            shell::path(&here)
        ))),
    }
}
