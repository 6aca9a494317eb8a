//! Options that say where a stopped server keeps its data.

use super::installed::Machine;
use super::last_store::Server;
use crate::config::founded::{self, absolute};
use crate::config::settings::{Given, Origin, Sources};
use crate::config::{Nodes, StoreUrl, secrets};
use crate::console::output::warn;
use crate::outcome::{Failure, Kind};
use crate::shared_args::node_id_parser;
use crate::stores;
use clap::Args;
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_store::check::DataLocation;
use rustchat_store::location::DatabaseLocation;
use rustchat_store::{NO_MONGODB, Store, StoreError, embedded};
use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::task::spawn_blocking;

#[derive(Clone, Debug, Default, Args)]
pub struct DataLocationArgs {
    #[command(flatten)]
    pub store: StoreLocationArgs,
    /// Node ID of the server in nodes.conf [default: detected from this machine's addresses]
    #[arg(long, value_name = "ID", value_parser = node_id_parser())]
    pub node: Option<NodeId>,
    /// File that lists the cluster's servers [env: RUSTCHAT_NODES] [default: the installed server's
    /// nodes.conf, otherwise ./nodes.conf]
    #[arg(long, value_name = "FILE")]
    pub nodes: Option<PathBuf>,
}

/// The options of `serve` that choose a store.
#[derive(Clone, Debug, Default, Args)]
pub struct StoreLocationArgs {
    /// Data directory of the stopped server [default: the same as for `serve`]
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// Storage backend: `embedded`, or a database URL [default: from the server's settings]
    #[arg(long, value_name = "STORE")]
    pub store: Option<String>,
    /// Read the database URL from the first line of this file, to keep the URL secret
    #[arg(long, value_name = "FILE", conflicts_with = "store")]
    pub store_file: Option<PathBuf>,
    /// The server's configuration file [env: RUSTCHAT_CONFIG]
    /// [default: /etc/rustchat/rustchat.toml]
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
}

/// The data of a stopped server.
pub struct ServerData {
    pub location: DataLocation,
    /// Options that name it from any directory of this machine. Passwords are left out.
    pub options: Vec<String>,
}

impl DataLocationArgs {
    pub fn machine(&self) -> Result<Machine, Failure> {
        let config = self.store.config.as_deref();
        let machine = Machine::of_server(config, self.nodes.as_deref())?;
        if config.is_none() && self.store.data.is_none() && !self.store.names_store() {
            machine.check_is_own_cluster()?;
        }
        Ok(machine)
    }

    /// Like [`Self::find`], for a command that only reads: `--data` may also name a copy or the old
    /// data of any server, whatever the settings are.
    pub fn find_to_read(&self) -> Result<ServerData, Failure> {
        match &self.store.data {
            Some(dir) if !self.store.names_store() && !ran_with_database(dir) => {
                Ok(self.directory(dir.clone()))
            }
            _ => self.find(),
        }
    }

    /// Finds the directory or database that `serve` would use with the same options. Fails if
    /// another one may be meant.
    pub fn find(&self) -> Result<ServerData, Failure> {
        let machine = self.machine()?;
        let nodes = machine.nodes()?;
        let store = self.store.choose(&machine, &nodes)?;
        let own = machine.own(&nodes, self.node);
        if let Some(dir) = &self.store.data
            && !ran_with_database(dir)
        {
            match store.value {
                StoreUrl::Mongo(_) if !self.store.names_store() => {
                    return Err(ambiguous(dir, &store));
                }
                // A directory knows whose it is.
                StoreUrl::Embedded if own.is_err() => return Ok(self.directory(dir.clone())),
                _ => {}
            }
        }
        let node_id = own?.node_id;
        let data = self.store.data.clone().map_or_else(|| machine.data(&nodes, node_id), Ok);
        // A database needs no directory, and so no home.
        if let Ok(data) = &data {
            let keys = machine.keys();
            let server = Server { cluster: &nodes.cluster, node_id, data, keys: keys.as_deref() };
            if let Some(warning) = server.compare(&store)? {
                warn(&warning);
            }
        }
        match &store.value {
            StoreUrl::Embedded => {
                let dir = data?;
                if self.store.data.is_none() {
                    machine.check_is_of(node_id)?;
                    check_is_not_elsewhere(&dir, machine.last_data(&nodes, node_id))?;
                }
                Ok(self.directory(dir))
            }
            StoreUrl::Mongo(_) if cfg!(not(feature = "mongodb")) => {
                Err(Failure::config(NO_MONGODB))
            }
            StoreUrl::Mongo(url) => Ok(ServerData {
                location: DataLocation::Database(DatabaseLocation {
                    url: url.clone(),
                    cluster_name: nodes.cluster.clone(),
                    cluster: nodes.cluster_id.map(ClusterId),
                    node_id,
                }),
                options: self.database_options(&machine, node_id, &store),
            }),
        }
    }

    fn directory(&self, dir: PathBuf) -> ServerData {
        let mut options = vec!["--data".to_owned(), path(&dir)];
        if self.store.names_store() {
            options.extend(["--store".to_owned(), StoreUrl::Embedded.to_string()]);
        }
        ServerData { location: DataLocation::Directory(dir), options }
    }

    fn database_options(
        &self,
        machine: &Machine,
        node_id: NodeId,
        store: &Given<StoreUrl>,
    ) -> Vec<String> {
        let config = machine.settings.as_ref().and_then(|settings| settings.file.as_deref());
        let source = match (&self.store.store_file, &store.origin) {
            (Some(file), _) => ("--store-file", Some(path(file))),
            (None, Origin::Flag(_) | Origin::Variable(_)) => {
                ("--store", Some(store.value.to_string()))
            }
            (None, _) => ("--config", config.map(path)),
        };
        let node = ("--node", Some(node_id.to_string()));
        let all = [node, ("--nodes", machine.file.as_deref().map(path)), source];
        all.into_iter()
            .filter_map(|(flag, value)| Some([flag.to_owned(), value?]))
            .flatten()
            .collect()
    }
}

impl StoreLocationArgs {
    pub const fn names_store(&self) -> bool {
        self.store.is_some() || self.store_file.is_some()
    }

    fn choose(&self, machine: &Machine, nodes: &Nodes) -> Result<Given<StoreUrl>, Failure> {
        let flag = match (&self.store, &self.store_file) {
            (Some(url), _) if secrets::is_masked(url) => match machine.store(nodes) {
                Ok(own) if own.value.to_string() == *url => return Ok(own),
                _ if std::io::stdin().is_terminal() => {
                    ("store", rpassword::prompt_password(format!("The whole URL of {url}: "))?)
                }
                _ => ("store", url.clone()),
            },
            (Some(url), _) => ("store", url.clone()),
            (None, Some(file)) => ("store_file", file.display().to_string()),
            (None, None) => return machine.store(nodes),
        };
        let flags = vec![flag];
        let given =
            Sources { file: Some("/dev/null".into()), flags, ..Sources::default() }.load()?;
        given.store.ok_or_else(|| Failure::text(Kind::Bug, "the store's option was not read"))
    }
}

/// Whether the server with this data directory last kept its data in a database.
pub fn ran_with_database(dir: &Path) -> bool {
    founded::of_database(dir).exists()
}

fn ambiguous(dir: &Path, store: &Given<StoreUrl>) -> Failure {
    Failure::config(format!(
        "with these options, `serve` keeps its data in {} ({}), not in {}. For the database, leave \
         out --data. For the directory, add --store embedded, here and to `serve`",
        store.value,
        store.origin,
        dir.display()
    ))
}

/// The service may get its directory from a flag or a variable, which other commands do not see.
fn check_is_not_elsewhere(dir: &Path, last: Option<PathBuf>) -> Result<(), Failure> {
    match last {
        Some(last) if embedded::holds_data(&last) && !embedded::holds_data(dir) => {
            Err(Failure::config(format!(
                "the server last ran with the data in {}, not in {}: choose one with --data",
                last.display(),
                dir.display()
            )))
        }
        _ => Ok(()),
    }
}

fn path(path: &Path) -> String {
    absolute(path).display().to_string()
}

/// Converts an error of a store. A store that is in use, or belongs to another server, is not a
/// configuration error here: the command refuses to touch it.
pub fn refused(error: StoreError) -> Failure {
    match error {
        StoreError::NotOurs(text) => Failure::text(Kind::Refused, text),
        other => other.into(),
    }
}

/// The node ID in a stopped server's data, which must be undamaged.
pub fn node_id_at(location: &DataLocation) -> Result<NodeId, Failure> {
    let survey = stores::survey(location).map_err(refused)?;
    match survey.broken {
        None => Ok(survey.identity.node_id),
        Some(broken) => Err(Failure::text(Kind::Data, broken)),
    }
}

/// Opens a stopped server's store for `work`, and closes it also after a failure.
pub async fn with_store<T>(
    location: &DataLocation,
    node_id: NodeId,
    work: impl AsyncFnOnce(Arc<dyn Store>) -> Result<T, Failure>,
) -> Result<T, Failure> {
    let store: Arc<dyn Store> = match location {
        DataLocation::Directory(dir) => {
            let dir = dir.clone();
            let opened = spawn_blocking(move || embedded::open(&dir, node_id, None)).await;
            Arc::new(opened.map_err(std::io::Error::other)?.map_err(refused)?)
        }
        DataLocation::Database(database) => {
            let database = DatabaseLocation { node_id, ..database.clone() };
            stores::mongo().map_err(refused)?.open(&database).await.map_err(refused)?
        }
    };
    let result = work(Arc::clone(&store)).await;
    let closed = store.close().await;
    let value = result?;
    closed?;
    Ok(value)
}
