//! Finds the cluster and the server that a command is about: by `--nodes`, else `RUSTCHAT_NODES`,
//! else `./nodes.conf`, else the configuration file of the server that is installed here.

use super::setting_args::SettingArgs;
use super::unit::Unit;
use crate::config::dirs::keys_beside;
use crate::config::founded::{self, Founded, absolute};
use crate::config::settings::{
    BackupSettings, DEFAULT_FILE, Given, Origin, Settings, Sources, variable,
};
use crate::config::{self, ConfigError, Node, Nodes, StoreUrl, own_node};
use crate::outcome::Failure;
use rustchat_chat::ids::NodeId;
use rustchat_net::socket::is_missing;
use rustchat_wire::message::host_port;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};

/// The program that the systemd unit starts.
pub const PROGRAM: &str = "/usr/bin/rustchat";
/// Configuration directory of an installed server.
pub const CONFIG_DIR: &str = "/etc/rustchat";
/// The systemd unit's directory for data.
pub const STATE_DIR: &str = "/var/lib/rustchat";
const NODES_VARIABLE: &str = "RUSTCHAT_NODES";

/// The files and settings on this machine about a cluster and its own server.
pub struct Machine {
    /// The `nodes.conf` to use.
    pub file: Option<PathBuf>,
    /// The valid settings of the configuration file, if that applies.
    pub settings: Option<Settings>,
    /// Without these settings: those of the environment that say where the data is.
    variables: Option<Settings>,
    /// Errors in the settings. Commands that only query a running server ignore them.
    errors: Vec<ConfigError>,
}

/// When the configuration file is used.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Applies {
    Always,
    /// Only with the `nodes.conf` that it names.
    ToOwnCluster,
}

impl Machine {
    /// `given` is the value of `--nodes`.
    pub fn find(given: Option<&Path>) -> Result<Self, Failure> {
        Self::configured_by(None, given)
    }

    /// The server that is installed here, whatever cluster the command is about.
    pub(crate) fn installed() -> Result<Self, Failure> {
        Self::of(None, &sources(None), Applies::Always)
    }

    /// Like [`Self::find`], with the value of `--config`.
    pub(crate) fn configured_by(
        config: Option<&Path>,
        given: Option<&Path>,
    ) -> Result<Self, Failure> {
        Self::of(named_file(given), &sources(config), Applies::ToOwnCluster)
    }

    /// The server that `serve` would run with these values of `--config` and `--nodes`.
    pub fn of_server(config: Option<&Path>, given: Option<&Path>) -> Result<Self, Failure> {
        let sources = sources(config);
        let named = given_or_variable(given).or_else(|| Some(sources.nodes()?.value));
        Self::of(given_or_here(named), &sources, Applies::Always)
    }

    fn of(named: Option<PathBuf>, sources: &Sources, applies: Applies) -> Result<Self, Failure> {
        let plain = |file| {
            let (variables, errors) = location_variables(sources).load_valid();
            Ok(Self { file, settings: None, variables: Some(variables), errors })
        };
        // `/dev/null` turns the configuration file off.
        if sources.file().is_none_or(|file| file.exists() && !file.is_file()) {
            return plain(named);
        }
        let (settings, errors) = sources.load_valid();
        let own = settings.nodes.as_ref().map(|nodes| nodes.value.clone());
        match (named, own) {
            (Some(named), own)
                if applies == Applies::ToOwnCluster
                    && own.as_deref().map(absolute) != Some(absolute(&named)) =>
            {
                plain(Some(named))
            }
            (None, None) if !errors.iter().all(is_of_credential) => Err(errors.into()),
            (named, own) => {
                Ok(Self { file: named.or(own), settings: Some(settings), variables: None, errors })
            }
        }
    }

    fn setting<T: Clone>(&self, pick: fn(&Settings) -> &Option<Given<T>>) -> Option<T> {
        self.given(pick).map(|given| given.value)
    }

    fn given<T: Clone>(&self, pick: fn(&Settings) -> &Option<Given<T>>) -> Option<Given<T>> {
        pick(self.settings.as_ref().or(self.variables.as_ref())?).clone()
    }

    pub fn nodes(&self) -> Result<Nodes, Failure> {
        Ok(self.file.as_deref().map_or_else(|| Ok(config::single()), config::read)?)
    }

    /// This machine's server. `given` is the value of `--node`.
    pub fn own<'n>(&self, nodes: &'n Nodes, given: Option<NodeId>) -> Result<&'n Node, Failure> {
        Ok(own_node::find(nodes, given.or(self.setting(|s| &s.node)), &own_node::System)?)
    }

    /// Like [`Self::own`], but only if the configuration tells without a DNS lookup.
    pub(crate) fn configured_node(&self) -> Option<Node> {
        // A pipe could not be read a second time.
        let file = self.file.as_deref().filter(|file| file.is_file())?;
        let nodes = config::read(file).ok()?.nodes;
        let given = self.setting(|s| &s.node);
        let is_only_one = nodes.len() == 1 && self.settings.is_some();
        nodes.into_iter().find(|node| match (given, node.listen.parse::<IpAddr>()) {
            (Some(node_id), _) => node.node_id == node_id,
            (None, Ok(ip)) if ip.is_unspecified() => is_only_one,
            (None, Ok(ip)) => !is_missing(ip),
            (None, Err(_)) => false,
        })
    }

    /// The client address of this machine's server, or of the first one if it has none or several.
    pub fn own_address(&self) -> Result<String, Failure> {
        let nodes = self.nodes()?;
        match self.own(&nodes, None) {
            Ok(own) => Ok(local_client_address(own)),
            Err(why) => {
                nodes.nodes.first().map(|first| host_port(&first.host, first.client)).ok_or(why)
            }
        }
    }

    /// The directory of the keys; `None` for a cluster of one that keeps them beside its data.
    pub fn keys(&self) -> Option<PathBuf> {
        self.setting(|s| &s.keys).or_else(|| self.file.as_deref().map(keys_beside))
    }

    /// Whether the installed server runs without TLS.
    pub(crate) fn is_plain(&self) -> bool {
        self.settings.as_ref().is_some_and(|settings| settings.insecure_plain.value)
    }

    /// Fails on any error in the settings, since it may hide where the data is.
    pub fn store(&self, nodes: &Nodes) -> Result<Given<StoreUrl>, Failure> {
        if !self.errors.is_empty() {
            return Err(self.errors.clone().into());
        }
        Ok(self.given(|s| &s.store).unwrap_or_else(|| Given {
            value: nodes.store.clone(),
            origin: config::nodes_origin(self.file.as_deref(), None, "store"),
        }))
    }

    /// The settings of the nightly backup job; `None` if no configuration file applies. Fails if the
    /// file has one that cannot be used. An error in another setting must not stop the backups.
    pub fn backup(&self) -> Result<Option<BackupSettings>, Failure> {
        let Some(settings) = &self.settings else { return Ok(None) };
        let text = settings.file.as_ref().and_then(|file| std::fs::read_to_string(file).ok());
        let BackupSettings { recipients, compress, copy } = &settings.backup;
        let is_lost = |line: &str| match line.split('=').next().unwrap_or_default().trim() {
            "backup_recipients" => recipients.origin == Origin::Default,
            "backup_compress" => compress.origin == Origin::Default,
            "backup_copy" => copy.origin == Origin::Default,
            misspelled => misspelled.starts_with("backup"),
        };
        if !self.errors.iter().all(is_of_credential)
            && text.unwrap_or_default().lines().any(is_lost)
        {
            return Err(self.errors.clone().into());
        }
        Ok(Some(settings.backup.clone()))
    }

    /// Fails if the settings are those of another `nodes.conf`, and no variable names the data.
    pub(crate) fn check_is_own_cluster(&self) -> Result<(), Failure> {
        let origins = [
            self.given(|s| &s.data).map(|data| data.origin),
            self.given(|s| &s.store).map(|store| store.origin),
        ];
        if origins.iter().any(|origin| matches!(origin, Some(Origin::Variable(_)))) {
            return Ok(());
        }
        match self.setting(|s| &s.nodes) {
            Some(own) if config::read(&own).ok() != Some(self.nodes()?) => {
                Err(Failure::config(format!(
                    "this nodes.conf is not the installed server's, {}, whose settings `serve` \
                     would use with it: name the data with --data DIR, --store URL or --config FILE",
                    own.display()
                )))
            }
            _ => Ok(()),
        }
    }

    /// Fails if the data directory in the settings belongs to a server other than `node_id`.
    pub(crate) fn check_is_of(&self, node_id: NodeId) -> Result<(), Failure> {
        match self.setting(|s| &s.node) {
            Some(own) if own != node_id && self.setting(|s| &s.data).is_some() => {
                let text = format!("the settings are those of server {own}");
                Err(Failure::usage(format!("{text}: name the directory of server {node_id}")))
            }
            _ => Ok(()),
        }
    }

    /// The data directory of a server on this machine.
    pub fn data(&self, nodes: &Nodes, node_id: NodeId) -> Result<PathBuf, Failure> {
        if let Some(dir) = self.setting(|s| &s.data) {
            return Ok(dir);
        }
        // A unit may name the directory by a flag or a variable, which no other process sees.
        if self.settings.is_some()
            && let Some(dir) = self.last_data(nodes, node_id)
        {
            return Ok(dir);
        }
        if self.is_service() {
            return Ok(Path::new(STATE_DIR).join(&nodes.cluster).join(node_id.to_string()));
        }
        Ok(config::dirs::data(&nodes.cluster, node_id)?)
    }

    /// The directory of the embedded store that a server last ran with.
    pub(crate) fn last_data(&self, nodes: &Nodes, node_id: NodeId) -> Option<PathBuf> {
        let record = Founded::read(&founded::beside_keys(&self.keys()?, node_id))?;
        (record.cluster == nodes.cluster && record.data.is_absolute()).then_some(record.data)
    }

    /// Whether the server is the one that the systemd unit starts.
    pub fn is_service(&self) -> bool {
        let file = self.settings.as_ref().and_then(|settings| settings.file.as_deref());
        // The directory may be lost with its disk.
        let is_installed = || Path::new(STATE_DIR).is_dir() || Unit::installed().is_some();
        file.map(absolute) == Some(absolute(DEFAULT_FILE.as_ref())) && is_installed()
    }

    /// Admin addresses of the servers that may run on this machine.
    pub fn admin_addresses(&self) -> Result<Vec<String>, Failure> {
        match self.setting(|s| &s.admin) {
            Some(Some(at)) => return Ok(vec![on_loopback(Some(reachable(at.ip())), at.port())]),
            Some(None) => {
                let text = "this machine's server has admin = \"off\": give it an address such as \
                            \"127.0.0.1:7301\", or run this on another server";
                return Err(Failure::config(text));
            }
            None => {}
        }
        let mut nodes = self.nodes()?.nodes;
        let own = self.setting(|s| &s.node);
        nodes.sort_by_key(|node| Some(node.node_id) != own);
        let address = |node: &Node| Some(on_loopback(node.listen.parse().ok(), node.admin?));
        let mut all: Vec<String> = nodes.iter().filter_map(address).collect();
        all.dedup();
        if all.is_empty() {
            return Err(Failure::config(
                "no server in nodes.conf has an admin port: add admin = 7301",
            ));
        }
        Ok(all)
    }
}

/// The settings that the installed server reads. `RUSTCHAT_NODES` chooses a cluster for one
/// command, so it is left out.
pub fn sources(config: Option<&Path>) -> Sources {
    let config = config.map(Path::to_path_buf);
    let mut sources = SettingArgs { config, ..SettingArgs::default() }.sources();
    sources.environment.retain(|(name, _)| name != NODES_VARIABLE);
    sources
}

/// The settings of backups that variables give.
pub fn backup_variables() -> BackupSettings {
    Sources { file: Some("/dev/null".into()), ..sources(None) }.load_valid().0.backup
}

/// Only the variables that tell `serve` where its data is.
fn location_variables(sources: &Sources) -> Sources {
    let names = ["node", "data", "store", "store_file", "keys"].map(variable);
    let mut environment = sources.environment.clone();
    environment.retain(|(name, _)| names.contains(name));
    Sources { file: Some("/dev/null".into()), environment, ..Sources::default() }
}

/// Only root reads the credential, and other users do not need it to find the cluster.
fn is_of_credential(error: &ConfigError) -> bool {
    matches!(error, ConfigError::Setting { origin: Origin::Credential(_), .. })
}

/// The `nodes.conf` that was given, else that of the environment, else the one in the current
/// directory.
pub fn named_file(given: Option<&Path>) -> Option<PathBuf> {
    given_or_here(given_or_variable(given))
}

fn given_or_variable(given: Option<&Path>) -> Option<PathBuf> {
    // Read by hand: clap would report a conflict with the arguments, and reject an empty value.
    let variable = std::env::var_os(NODES_VARIABLE).filter(|file| !file.is_empty());
    given.map(Path::to_path_buf).or_else(|| variable.map(PathBuf::from))
}

/// The file given, else the `nodes.conf` in the current directory.
pub(crate) fn given_or_here(given: Option<PathBuf>) -> Option<PathBuf> {
    given.or_else(|| Some(PathBuf::from("nodes.conf")).filter(|here| here.is_file()))
}

/// The client address of a server for its own machine. `host` may be the address of a router, which
/// does not forward from the inside.
pub(crate) fn local_client_address(node: &Node) -> String {
    match node.listen.parse() {
        Ok(ip) => SocketAddr::new(reachable(ip), node.client).to_string(),
        Err(_) => host_port(&node.listen, node.client),
    }
}

/// The address at which this machine reaches its own listener on `ip`.
pub fn reachable(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) if is_missing(Ipv6Addr::LOCALHOST.into()) => {
            Ipv4Addr::LOCALHOST.into()
        }
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => Ipv6Addr::LOCALHOST.into(),
        other => other,
    }
}

/// A server accepts admin commands on its own address if that is a loopback one, else on 127.0.0.1.
fn on_loopback(ip: Option<IpAddr>, port: u16) -> String {
    let ip = ip.filter(IpAddr::is_loopback).unwrap_or(Ipv4Addr::LOCALHOST.into());
    SocketAddr::new(ip, port).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn machine(dir: &Path, settings: &str, named: Option<&str>) -> Result<Machine, Failure> {
        for name in ["nodes.conf", "other.conf"] {
            std::fs::write(dir.join(name), include_str!("../../../../nodes.conf")).unwrap();
        }
        let file = dir.join("rustchat.toml");
        std::fs::write(&file, format!("nodes = \"nodes.conf\"\n{settings}")).unwrap();
        let sources = Sources { file: Some(file), ..Sources::default() };
        Machine::of(named.map(|name| dir.join(name)), &sources, Applies::ToOwnCluster)
    }

    #[test]
    fn the_installed_settings_apply_to_their_own_cluster_only() {
        let dir = tempfile::tempdir().unwrap();
        let settings = "node = 3\ndata = \"/srv/3\"\nkeys = \"/k\"\nadmin = \"10.0.0.3:9\"";
        for named in [None, Some("./nodes.conf")] {
            let own = machine(dir.path(), settings, named).unwrap();
            assert_eq!(own.own_address().unwrap(), "127.0.0.1:7103");
            assert_eq!(own.admin_addresses().unwrap(), ["127.0.0.1:9"]);
            assert_eq!(own.keys(), Some("/k".into()));
            assert_eq!(own.data(&own.nodes().unwrap(), NodeId(3)).unwrap(), Path::new("/srv/3"));
        }
        let other = machine(dir.path(), settings, Some("other.conf")).unwrap();
        assert_eq!(other.own_address().unwrap(), "127.0.0.1:7101");
        assert_eq!(other.admin_addresses().unwrap().len(), 3);
        assert_eq!(other.keys(), Some(dir.path().join("keys")));
    }

    #[test]
    fn a_mistake_in_the_settings_stops_only_commands_on_the_data() {
        let dir = tempfile::tempdir().unwrap();
        let own = machine(dir.path(), "node = 2\ndate = \"/srv/2\"", None).unwrap();
        assert_eq!(own.admin_addresses().unwrap()[0], "127.0.0.1:7302");
        let why = own.store(&own.nodes().unwrap()).unwrap_err().to_string();
        assert!(why.contains("rustchat.toml:3"), "{why}");
        assert!(machine(dir.path(), "[", None).is_err(), "nothing says which cluster is meant");
    }
}
