//! Remembers in a cluster directory that the cluster was recovered or restored. Servers from before
//! that may come back, and form a majority of their own. They have the same keys, so only this
//! record tells commands which servers are the real ones.

use crate::config::Nodes;
use crate::machine::archive::failed;
use crate::machine::installed::Machine;
use crate::machine::toml_file;
use crate::outcome::{Failure, Kind};
use rustchat_chat::ids::LogIndex;
use rustchat_wire::status::Status;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::Path;

/// Stands beside `nodes.conf`.
const FILE: &str = "recovered.toml";

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct Lineage {
    pub cluster_id: String,
    pub generation: u64,
    /// The hosts that have not joined since.
    pub left_behind: BTreeSet<String>,
}

impl Lineage {
    /// `None` also if `nodes` has the ID of another cluster, because of a later restore.
    pub fn read(dir: &Path, nodes: &Nodes) -> Result<Option<Self>, Failure> {
        let record: Option<Self> = toml_file::read(&dir.join(FILE))?;
        Ok(record.filter(|record| record.is_of(nodes)))
    }

    /// The record beside the `nodes.conf` that a command uses.
    pub fn beside(machine: &Machine) -> Result<Option<Self>, Failure> {
        match machine.file.as_deref().and_then(Path::parent) {
            Some(dir) if dir.join(FILE).exists() => Self::read(dir, &machine.nodes()?),
            _ => Ok(None),
        }
    }

    pub fn is_of(&self, nodes: &Nodes) -> bool {
        nodes.cluster_id.is_none_or(|id| hex::encode(id) == self.cluster_id)
    }

    pub fn save(&self, dir: &Path) -> Result<(), Failure> {
        let file = dir.join(FILE);
        let values = toml::to_string(self).map_err(|why| Failure::new(Kind::Bug, why))?;
        let text = format!(
            "# Commands in this directory ignore the servers of earlier clusters.\n{values}"
        );
        rustchat_os::files::replace(&file, text.as_bytes(), rustchat_os::files::SHARED)
            .map_err(|why| failed(&file, &why))
    }

    /// Whether a server that has data belongs to this cluster or a later generation of it.
    pub fn includes(&self, status: &Status) -> bool {
        // A joining server knows the members before its first snapshot has arrived.
        status.members.is_empty()
            || status.applied == LogIndex::default()
            || (status.cluster.to_string() == self.cluster_id
                && status.generation >= self.generation)
    }
}
