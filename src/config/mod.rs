//! Reads `nodes.conf`, a server's own settings and those of the chat, and finds the directories on
//! this machine.

pub(crate) mod chat_settings;
pub(crate) mod dirs;
pub(crate) mod founded;
pub(crate) mod own_node;
pub mod secrets;
pub mod settings;

mod nodes;
mod toml_table;

pub(crate) use nodes::parse;
use std::net::IpAddr;
use std::path::Path;

/// Default TCP port for clients.
pub(crate) const SINGLE_CLIENT_PORT: u16 = 7101;
/// Default TCP port for the other servers.
pub(crate) const SINGLE_PEER_PORT: u16 = 7201;
/// Default HTTP port for probes and metrics.
pub(crate) const SINGLE_ADMIN_PORT: u16 = 7301;
/// Default UDP port for discovery.
pub(crate) const DISCOVERY_PORT: u16 = 7100;
/// Name of a single-server cluster that was started without `nodes.conf`.
const SINGLE_NAME: &str = "single";
const UNCLEAR_URL: &str = "the store's URL is not valid, and is not shown because it may hold a \
    password. Check its host and port, and percent-encode special characters in passwords: ? as \
    %3F, @ as %40, / as %2F, : as %3A, & as %26, % as %25";

/// The contents of `nodes.conf`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Nodes {
    /// The cluster's name, shown to users and used in `bob@name`.
    pub cluster: String,
    /// Cluster ID, if known. It keeps the servers from initializing a second cluster.
    pub cluster_id: Option<[u8; 16]>,
    /// UDP port on which clients ask for the leader.
    pub discovery: u16,
    /// Where the servers keep their data, unless their own settings say otherwise.
    pub store: StoreUrl,
    /// From 1 to 9 servers, in the order of the file.
    pub nodes: Vec<Node>,
}

/// One server in `nodes.conf`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    /// Node ID, 1 to 999.
    pub node_id: u32,
    /// Address for clients and the other servers: `public`, else `host`.
    pub host: String,
    /// Address to listen on: `listen`, else `host`.
    pub listen: String,
    /// TCP port for clients.
    pub client: u16,
    /// TCP port for the other servers.
    pub peer: u16,
    /// HTTP port for probes and metrics.
    pub admin: Option<u16>,
}

/// Where a server keeps its data.
#[derive(Clone, Default, PartialEq, Eq)]
pub enum StoreUrl {
    /// In its data directory.
    #[default]
    Embedded,
    /// In the MongoDB database with this URL.
    Mongo(String),
}

impl StoreUrl {
    /// Parses `embedded` or `mongodb://…`.
    pub fn parse(text: &str) -> Result<Self, String> {
        let rest = ["mongodb://", "mongodb+srv://"].iter().find_map(|p| text.strip_prefix(p));
        match rest {
            _ if text == "embedded" => Ok(Self::Embedded),
            Some(_) if secrets::masked(text).is_none() => Err(UNCLEAR_URL.to_owned()),
            Some(rest) if !rest.trim_start_matches('/').is_empty() => Ok(Self::Mongo(text.into())),
            _ => Err(format!(
                "{:?} is not a store; write \"embedded\" or \"mongodb://HOST:PORT/DATABASE\"",
                secrets::shown(text)
            )),
        }
    }
}

impl StoreUrl {
    /// The same MongoDB server with the given database. Fails if the URL names a database already.
    pub(crate) fn with_database(&self, name: &str) -> Result<Self, String> {
        let Self::Mongo(url) = self else { return Ok(Self::Embedded) };
        let (base, options) =
            url.split_once('?').map_or((url.as_str(), None), |(b, o)| (b, Some(o)));
        let base = base.trim_end_matches('/');
        let after_scheme = base.split_once("://").map_or(base, |(_, rest)| rest);
        if after_scheme.contains('/') {
            return Err(format!(
                "{:?} names a database; leave it out, each server gets one of its own",
                secrets::shown(url)
            ));
        }
        let options = options.map(|options| format!("?{options}")).unwrap_or_default();
        Ok(Self::Mongo(format!("{base}/{name}{options}")))
    }
}

impl std::fmt::Display for StoreUrl {
    /// Leaves out passwords.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Embedded => f.write_str("embedded"),
            Self::Mongo(url) => f.write_str(&secrets::shown(url)),
        }
    }
}

impl std::fmt::Debug for StoreUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Display::fmt(self, f)
    }
}

/// An error in the configuration. It may quote a store's URL that stands in the wrong place.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    /// An error in a line of a file. The text says what to write instead.
    #[error("{file}:{line}: {}", secrets::hidden_in(.text))]
    Line {
        /// The path, as given.
        file: String,
        /// From 1.
        line: usize,
        text: String,
    },
    #[error("{}: {text}", secrets::hidden_in(.file))]
    File {
        /// The path, as given.
        file: String,
        text: String,
    },
    /// An invalid setting from a flag, a variable or a credential.
    #[error("{origin}: {}", secrets::hidden_in(.text))]
    Setting { origin: settings::Origin, text: String },
    /// This machine is none of the servers in `nodes.conf`, or could be several.
    #[error("{0}")]
    NodeId(String),
    /// No server has an address of this machine, although all host names could be resolved.
    #[error("{0}")]
    Elsewhere(String),
    /// A host name cannot be resolved at present.
    #[error("{0}")]
    Unresolved(String),
    #[error("no home directory: set HOME, or name a directory with {0}")]
    NoHome(&'static str),
}

impl ConfigError {
    /// Whether the error may resolve itself: host names resolve once there is a network. Without
    /// one, a resolver may also report that a name does not exist.
    #[must_use]
    pub(crate) const fn is_temporary(&self) -> bool {
        matches!(self, Self::Unresolved(_))
    }
}

/// Reads and checks a `nodes.conf`. Returns only the first error.
pub fn read(file: &Path) -> Result<Nodes, ConfigError> {
    let empty = || ConfigError::File { file: file.display().to_string(), text: "no reason".into() };
    read_with_all_errors(file).map_err(|all| all.into_iter().next().unwrap_or_else(empty))
}

/// Reads and checks a `nodes.conf`. Returns all errors.
pub(crate) fn read_with_all_errors(file: &Path) -> Result<Nodes, Vec<ConfigError>> {
    let name = file.display().to_string();
    let bytes = std::fs::read(file)
        .map_err(|why| vec![ConfigError::File { file: name.clone(), text: why.to_string() }])?;
    let text = nodes::decode(&name, &bytes).map_err(|why| vec![why])?;
    nodes::parse(&name, &text)
}

/// The line of a `nodes.conf` with `key` of the server with node ID `node_id`, or of the whole
/// cluster; `None` if there is no such line or the file cannot be read.
#[must_use]
pub(crate) fn nodes_line(file: &Path, node_id: Option<u32>, key: &str) -> Option<usize> {
    nodes::line(&nodes::decode("", &std::fs::read(file).ok()?).ok()?, node_id, key)
}

/// The configuration of `serve` without `nodes.conf`: a single-server cluster on this machine.
#[must_use]
pub fn single() -> Nodes {
    let host = IpAddr::from([127, 0, 0, 1]).to_string();
    let node = Node {
        node_id: 1,
        listen: host.clone(),
        host,
        client: SINGLE_CLIENT_PORT,
        peer: SINGLE_PEER_PORT,
        admin: Some(SINGLE_ADMIN_PORT),
    };
    Nodes {
        cluster: SINGLE_NAME.into(),
        cluster_id: None,
        discovery: DISCOVERY_PORT,
        store: StoreUrl::Embedded,
        nodes: vec![node],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_is_embedded_or_a_database() {
        assert_eq!(StoreUrl::parse("embedded"), Ok(StoreUrl::Embedded));
        assert!(matches!(StoreUrl::parse("mongodb://h:1/d"), Ok(StoreUrl::Mongo(_))));
        for bad in ["", "disk", "mongodb://", "mongodb:///", "http://h/", "Embedded"] {
            assert!(StoreUrl::parse(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_database_is_put_into_a_url_that_names_none() {
        let mongo = |url: &str| StoreUrl::Mongo(url.to_owned());
        for (url, with) in [
            ("mongodb://h:1", "mongodb://h:1/d"),
            ("mongodb://u:p@h:1,i:2/?replicaSet=r", "mongodb://u:p@h:1,i:2/d?replicaSet=r"),
        ] {
            assert_eq!(mongo(url).with_database("d"), Ok(mongo(with)));
        }
        assert_eq!(StoreUrl::Embedded.with_database("d"), Ok(StoreUrl::Embedded));
        let error = mongo("mongodb://u:secret@h:1/taken").with_database("d").unwrap_err();
        assert!(!error.contains("secret"), "{error}");
    }

    #[test]
    fn no_error_shows_a_password() {
        let error = StoreUrl::parse("postgres://alice:secret@db.example/chat").unwrap_err();
        assert!(!error.contains("secret") && error.contains("db.example"), "{error}");
    }
}
