//! Options that several commands share: which cluster to connect to, and as which user.

use clap::builder::{FalseyValueParser, TypedValueParser};
use clap::{Args, value_parser};
use rustchat_chat::ids::NodeId;
use rustchat_net::tls::Fingerprint;
use std::path::PathBuf;

/// How a client finds its cluster, and which user it logs in as.
#[derive(Clone, Debug, Args)]
pub struct ConnectArgs {
    /// Your user name, and the cluster where you are registered; at any other cluster you are a
    /// guest [default: the last one on this machine]
    #[arg(long, value_name = "NAME[@CLUSTER]")]
    pub user: Option<String>,
    /// Server to connect to, instead of searching the local network (may be repeated)
    #[arg(long, value_name = "HOST:PORT")]
    pub server: Vec<String>,
    /// Name or ID of the cluster
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// File with the password in its first line [default: ask]
    #[arg(long, value_name = "FILE", env = "RUSTCHAT_PASSWORD_FILE")]
    pub password_file: Option<PathBuf>,
    /// Register the user first if the name is not taken
    #[arg(long)]
    pub register: bool,
    /// Invitation code for registering, if the cluster requires one
    #[arg(long, value_name = "CODE", env = "RUSTCHAT_INVITE", hide_env_values = true)]
    pub invite: Option<String>,
    /// Directory for device data and unsent messages [default: the user's state directory]
    #[arg(long, value_name = "DIR", env = "RUSTCHAT_STATE")]
    pub state: Option<PathBuf>,
    /// UDP port for finding the cluster on the local network
    #[arg(long, value_name = "PORT", env = "RUSTCHAT_DISCOVERY", default_value_t = 7100)]
    pub discovery: u16,
    /// Trust a cluster on another machine at first contact, without comparing its key
    #[arg(long, conflicts_with = "fingerprint")]
    pub trust_new: bool,
    #[command(flatten)]
    pub trust: TrustArgs,
    /// Your settings [default: ~/.config/rustchat/chat.toml if it exists]
    #[arg(long, value_name = "FILE", env = "RUSTCHAT_CHAT_CONFIG")]
    pub config: Option<PathBuf>,
}

/// Which cluster key to trust.
#[derive(Clone, Debug, Default, Args)]
pub struct TrustArgs {
    /// Key that the cluster must have, as printed by `rustchat keys show`
    #[arg(long, value_name = "SHA256:…")]
    pub fingerprint: Option<Fingerprint>,
    /// Do not use TLS; the servers must run with the same option
    #[arg(long, env = "RUSTCHAT_INSECURE_PLAIN", value_parser = FalseyValueParser::new())]
    pub insecure_plain: bool,
}

/// Which servers to ask.
#[derive(Clone, Debug, Args)]
pub struct TargetArgs {
    /// File that lists the servers of the cluster [env: RUSTCHAT_NODES] [default: ./nodes.conf,
    /// else that of the installed server]
    #[arg(long, value_name = "FILE")]
    pub nodes: Option<PathBuf>,
    /// Server to ask, by its client port (may be repeated)
    #[arg(long, value_name = "HOST:PORT")]
    pub node: Vec<String>,
    #[command(flatten)]
    pub trust: TrustArgs,
}

/// How to find a cluster if no server is named.
#[derive(Clone, Debug, Args)]
pub struct SeekArgs {
    /// Name of the cluster, if several answer on the network
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// UDP port for finding the cluster if no server is named
    #[arg(long, value_name = "PORT", env = "RUSTCHAT_DISCOVERY", default_value_t = 7100)]
    pub discovery: u16,
}

/// Parses a node ID, with the errors that clap gives for an integer.
pub(super) fn node_id_parser() -> impl TypedValueParser<Value = NodeId> {
    value_parser!(u32).map(NodeId)
}
