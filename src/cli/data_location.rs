//! Options that say where a stopped server keeps its data.

use super::connect_args::node_id_parser;
use super::installed::Machine;
use super::outcome::{Failure, Kind};
use super::output::warn;
use crate::config::StoreUrl;
use crate::config::founded::absolute;
use clap::Args;
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_server::mongo::DatabaseLocation;
use rustchat_store::check::DataLocation;
use rustchat_store::{NO_MONGODB, StoreError};
use std::path::{Path, PathBuf};

#[derive(Clone, Debug, Default, Args)]
pub struct DataLocationArgs {
    /// Data directory of the server [default: where `serve` keeps it]
    #[arg(long, value_name = "DIR", conflicts_with = "store")]
    pub data: Option<PathBuf>,
    /// `embedded`, or the URL of a database, as given to `serve` [default: from nodes.conf]
    #[arg(long, value_name = "STORE")]
    pub store: Option<String>,
    /// Node ID of the server in nodes.conf [default: found by this machine's addresses]
    #[arg(long, value_name = "ID", value_parser = node_id_parser())]
    pub node: Option<NodeId>,
    /// File that lists the servers of the cluster [env: RUSTCHAT_NODES] [default: ./nodes.conf,
    /// else that of the installed server]
    #[arg(long, value_name = "FILE")]
    pub nodes: Option<PathBuf>,
}

impl DataLocationArgs {
    /// Returns the directory or database that `serve` would use with the same options.
    pub fn find(&self) -> Result<DataLocation, Failure> {
        find(self.data.as_deref(), self.store.as_deref(), self.node, self.nodes.as_deref())
    }

    /// Options that name `location` from any directory of this machine. Passwords are left out.
    pub(super) fn options(&self, location: &DataLocation) -> Vec<String> {
        let path = |path: &Path| absolute(path).display().to_string();
        let node_id = match location {
            DataLocation::Directory(dir) => return vec!["--data".to_owned(), path(dir)],
            DataLocation::Database(database) => database.node_id,
        };
        let nodes = super::installed::named_file(self.nodes.as_deref());
        let all = [
            ("--node", Some(node_id.to_string())),
            ("--nodes", nodes.as_deref().map(path)),
            ("--store", self.store.clone().map(|url| StoreUrl::Mongo(url).to_string())),
        ];
        all.into_iter()
            .filter_map(|(flag, value)| Some([flag.to_owned(), value?]))
            .flatten()
            .collect()
    }
}

/// Returns `dir`, or the directory or database that `serve` would use with the same options.
pub(super) fn find(
    dir: Option<&Path>,
    store: Option<&str>,
    node: Option<NodeId>,
    nodes: Option<&Path>,
) -> Result<DataLocation, Failure> {
    if let Some(dir) = dir {
        return Ok(DataLocation::Directory(dir.to_owned()));
    }
    let machine = Machine::find(nodes)?;
    let nodes = machine.nodes()?;
    let own = machine.own(&nodes, node)?;
    let store = match store.map(StoreUrl::parse) {
        Some(store) => store.map_err(|why| Failure::usage(format!("--store: {why}")))?,
        None => machine.store(&nodes)?,
    };
    Ok(match store {
        StoreUrl::Embedded => {
            machine.check_is_of(own.node_id)?;
            let dir = machine.data(&nodes, own.node_id)?;
            if machine.settings.is_none()
                && super::installed::sources()
                    .nodes()
                    .is_some_and(|own| Some(own.value) != machine.file)
            {
                let text =
                    "this nodes.conf is not the installed server's, so the data directory is";
                warn(&format!("{text} {}", dir.display()));
            }
            DataLocation::Directory(dir)
        }
        StoreUrl::Mongo(_) if cfg!(not(feature = "mongodb")) => {
            return Err(Failure::config(NO_MONGODB));
        }
        StoreUrl::Mongo(url) => DataLocation::Database(DatabaseLocation {
            url,
            cluster_name: nodes.cluster.clone(),
            cluster: nodes.cluster_id.map(ClusterId),
            node_id: own.node_id,
        }),
    })
}

/// Converts an error of a store. A store that is in use, or belongs to another server, is not a
/// configuration error here: the command refuses to touch it.
#[must_use]
pub(super) fn refused(error: StoreError) -> Failure {
    match error {
        StoreError::NotOurs(text) => Failure::text(Kind::Refused, text),
        other => other.into(),
    }
}
