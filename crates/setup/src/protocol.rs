//! The requests of `setup` to its agent on a host, and the answers. Each is a line of JSON. Both
//! ends are of one version, so these types may change.

use super::files::HostFiles;
use rustchat_chat::ids::NodeId;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The agent's first answer.
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

#[derive(Deserialize, Serialize)]
pub(crate) enum Request {
    /// Answers with milliseconds of UNIX time.
    Clock,
    /// Answers with [`HostState`].
    Inspect {
        node_id: NodeId,
    },
    /// Answers whether the directory has any.
    HasData(PathBuf),
    /// Sends `greeting` to all who connect, until [`Self::StopListening`].
    Listen {
        host: String,
        port: u16,
        greeting: String,
    },
    StopListening,
    /// Answers with [`crate::probe::network_id`].
    NetworkId,
    /// Answers with a list of [`crate::probe::Finding`].
    Probe(Vec<Probe>),
    /// Answers with [`ClusterView`].
    Survey,
    /// Answers with [`crate::configuration::Installation`].
    Export,
    /// Installs the program that the agent runs, with the service's user and units.
    InstallProgram,
    /// It fails if one of the files exists with other contents.
    InstallFiles {
        files: HostFiles,
        data: PathBuf,
    },
    ReplaceNodes(String),
    /// Only the service's user may read them.
    ReplaceCertificate(HostFiles),
    /// Lets the installed server join again, while its service is stopped.
    Rejoin,
    /// Runs the agent's own program with these arguments.
    Rustchat(Vec<String>),
    Systemctl(Vec<String>),
    /// Runs the service of the nightly backup once.
    BackUp,
    /// Fails with the end of the server's log if its service has given up.
    CheckService,
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) struct HostState {
    pub has_systemd: bool,
    /// The settings are installed last, so they mark a complete installation.
    pub has_settings: bool,
    pub cluster_key: Option<String>,
    pub has_node_key: bool,
    /// The server has been a member of a cluster that existed.
    pub was_member: bool,
    /// The service has a process.
    pub is_running: bool,
    pub installed_version: Option<String>,
    pub is_program_installed: bool,
    pub is_program_running: bool,
    /// The installed program belongs to a package, and the agent's does not.
    pub needs_package: bool,
}

#[derive(Clone, Deserialize, Serialize)]
pub(crate) struct Probe {
    pub host: String,
    pub port: u16,
    /// `None` if a server has the port.
    pub greeting: Option<String>,
    /// Whether the client will not try a second address of the host.
    pub needs_every_address: bool,
    /// The setting that would let the port accept IPv6, if it does not.
    pub ipv6_setting: Option<String>,
}

/// The cluster, as seen from one host.
#[derive(Default, Deserialize, Serialize)]
pub(crate) struct ClusterView {
    /// The output of `status`.
    pub table: String,
    pub leader: Option<NodeId>,
    pub members: Vec<Member>,
    /// Servers that do not answer are left out.
    pub servers: Vec<ServerView>,
    pub is_settled: bool,
    /// A server of an earlier version keeps the format of the data from rising.
    pub is_upgrading: bool,
}

#[derive(Deserialize, Serialize)]
pub(crate) struct Member {
    pub node_id: NodeId,
    pub host: String,
    pub is_voter: bool,
}

#[derive(Deserialize, Serialize)]
pub(crate) struct ServerView {
    pub node_id: NodeId,
    pub version: String,
    pub has_joined: bool,
    pub has_leader: bool,
    pub is_voter: bool,
    /// The checks of `health` that fail.
    pub obstacles: Vec<String>,
    pub has_all_copies: bool,
    pub has_last_copy: bool,
    pub is_drained: bool,
    pub gateways: Gateways,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
pub(crate) enum Gateways {
    Usable,
    /// The first certificate is being ordered.
    Waiting,
    Unusable,
}

impl ClusterView {
    pub(crate) fn server(&self, node_id: NodeId) -> Option<&ServerView> {
        self.servers.iter().find(|server| server.node_id == node_id)
    }

    pub(crate) fn member(&self, node_id: NodeId) -> Option<&Member> {
        self.members.iter().rfind(|member| member.node_id == node_id)
    }

    pub(crate) fn is_ready(&self, node_id: NodeId) -> bool {
        self.server(node_id).is_some_and(|server| server.obstacles.is_empty())
    }
}
