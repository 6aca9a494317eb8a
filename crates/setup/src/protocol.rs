//! The requests of `setup` to its agent on a host, and the answers. Each is a line of JSON. Both
//! ends are of one version, so these types may change.

use super::files::{HostFile, HostFiles, as_base64};
use rustchat_backup::recovery::plan::MergedPlans;
use rustchat_chat::ids::NodeId;
use rustchat_chat::shards::Slot;
use rustchat_cli_core::config::settings::Applies;
use rustchat_wire::code::GatewayState;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::{self, Read};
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
    /// Answers whether the directory has data.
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
    /// The same, but its backup replaces that of the previous test.
    TestBackup,
    /// Fails with the end of the server's log if its service has given up.
    CheckService,
    /// Restarts the service, and answers once its old process has ended.
    Restart,
    /// Answers with the certificate of the cluster's CA, as PEM.
    Authority,
    /// Answers with [`Validation`], and changes nothing.
    ValidateChange(Change),
    /// Fails unless the server would find data in the database with this URL.
    CheckDatabase(String),
    /// Writes the files, and keeps the previous ones until [`Self::CommitChange`].
    ApplyChange(Change),
    RollBackChange,
    CommitChange,
    /// Tells the server to expect no backup copies, unless a copy command is set.
    ForgetRemovedCopy,
    /// Answers with the recovery plan of the stopped server.
    Plan,
    /// Answers with the JSON of `recover quorum`.
    Recover {
        plans: MergedPlans,
        cluster: String,
    },
    RecordRepair(Option<Repair>),
    /// Starts a further backup, which [`Self::Receive`] fills.
    BeginReceiving,
    Receive(Chunk),
    /// Runs `rustchat backup` with these arguments and the received backups. Answers with its JSON.
    Consume(Vec<String>),
    /// Backs up the stopped server, for [`Self::Send`].
    BeginSending,
    /// Answers with the next [`Chunk`], which is empty at the end.
    Send,
}

/// A piece of a backup.
#[derive(Deserialize, Serialize)]
pub(crate) struct Chunk(#[serde(with = "as_base64")] pub Vec<u8>);

impl Chunk {
    /// Each chunk costs a round trip, and must fit into one answer.
    const BYTES: u64 = 4 << 20;

    pub(crate) fn read(from: impl Read) -> io::Result<Self> {
        let mut bytes = Vec::new();
        from.take(Self::BYTES).read_to_end(&mut bytes)?;
        Ok(Self(bytes))
    }
}

/// A change of a server's configuration.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(crate) struct Change {
    /// `None` deletes a file.
    pub files: BTreeMap<PathBuf, Option<HostFile>>,
    /// The files as they were when the change was planned.
    pub expected: HostFiles,
    pub effect: Effect,
}

/// The actions that put a change into effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub(crate) struct Effect {
    pub restart: bool,
    pub reload: bool,
    pub backup: bool,
}

impl Effect {
    pub(crate) fn of(applies: Applies) -> Self {
        Self {
            restart: applies == Applies::Restart,
            reload: applies == Applies::Reload,
            backup: applies == Applies::NextBackup,
        }
    }

    pub(crate) const fn and(self, other: Self) -> Self {
        Self {
            restart: self.restart || other.restart,
            reload: self.reload || other.reload,
            backup: self.backup || other.backup,
        }
    }
}

/// A part of the JSON of `config check`.
#[derive(Deserialize, Serialize)]
pub(crate) struct Validation {
    pub errors: Vec<String>,
    pub warnings: Vec<String>,
    /// `None` if there are errors.
    pub gateways: Option<BTreeMap<String, Value>>,
}

impl Validation {
    pub(crate) fn has_unusable_gateway(&self) -> bool {
        let mut all = self.gateways.iter().flat_map(BTreeMap::values);
        all.any(|gateway| gateway["state"] == GatewayState::Unusable.code())
    }
}

/// A repair that has begun on a host. Its data alone does not show how far it has come.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) enum Repair {
    /// The server lacks the shards of these other survivors.
    Merge { donors: Vec<NodeId> },
    /// `cluster` is the ID of the new cluster, once the data is complete.
    Restore { backup: String, cluster: Option<String> },
}

impl Repair {
    pub(crate) fn is_restore_of(&self, wanted: &str) -> bool {
        matches!(self, Self::Restore { backup, .. } if backup == wanted)
    }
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
    /// A change of the settings is neither committed nor rolled back.
    pub pending_change: Option<Effect>,
    pub repair: Option<Repair>,
    /// The settings were written after the server had started, so it may not use them yet.
    pub has_newer_settings: bool,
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
#[derive(Clone, Default, Deserialize, Serialize)]
pub(crate) struct ClusterView {
    /// The output of `status`.
    pub table: String,
    /// The cluster ID; `None` if no server answers.
    pub cluster: Option<String>,
    pub generation: u64,
    pub leader: Option<NodeId>,
    pub members: Vec<Member>,
    /// Servers that do not answer, or that a recovery or restore has left behind, are left out.
    pub servers: Vec<ServerView>,
    pub is_settled: bool,
    /// A server of an earlier version keeps the format of the data from rising.
    pub is_upgrading: bool,
    /// The names of the federated clusters that this one trusts.
    pub links: Vec<String>,
}

#[derive(Clone, Deserialize, Serialize)]
pub(crate) struct Member {
    pub node_id: NodeId,
    pub host: String,
    pub is_voter: bool,
}

#[derive(Clone, Default, Deserialize, Serialize)]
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
    pub has_failed_reload: bool,
    /// The voters, as far as this server knows.
    pub voters: Vec<NodeId>,
    /// Its shards; `None` if it has the whole history.
    pub shards: Option<Vec<Slot>>,
    pub gateways: Gateways,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize, Serialize)]
pub(crate) enum Gateways {
    #[default]
    Usable,
    /// The first certificate is being ordered.
    Waiting,
    OrderFailed,
    Unusable,
}

impl ClusterView {
    pub(crate) fn server(&self, node_id: NodeId) -> Option<&ServerView> {
        self.servers.iter().find(|server| server.node_id == node_id)
    }

    pub(crate) fn member(&self, node_id: NodeId) -> Option<&Member> {
        self.members.iter().rfind(|member| member.node_id == node_id)
    }

    pub(crate) fn gateways(&self, node_id: NodeId) -> Gateways {
        self.server(node_id).map_or(Gateways::Waiting, |server| server.gateways)
    }

    pub(crate) fn has_usable_gateways(&self, node_id: NodeId) -> bool {
        self.gateways(node_id) == Gateways::Usable
    }

    pub(crate) fn is_ready(&self, node_id: NodeId) -> bool {
        self.server(node_id).is_some_and(|server| server.obstacles.is_empty())
    }
}
