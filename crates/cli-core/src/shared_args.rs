//! Options that several commands share: which cluster to connect to, and as which user.

use super::codes::PastedLink;
use clap::Args;
use clap::builder::{FalseyValueParser, TypedValueParser};
use rustchat_chat::ids::NodeId;
use rustchat_net::security::Security;
use rustchat_net::tls::Fingerprint;
use std::path::PathBuf;

/// The heading of the options that help names only briefly.
pub const CONNECTION: &str = "Connection";

/// How a client finds its cluster, and which user it logs in as.
#[derive(Clone, Debug, Args)]
pub struct ConnectArgs {
    /// Your user name, optionally with your home cluster. On any other cluster, you log in as a
    /// guest [default: the last user on this machine]
    #[arg(long, value_name = "NAME[@CLUSTER]")]
    pub user: Option<String>,
    /// Server to connect to, instead of using discovery on the local network (may be repeated)
    #[arg(long, value_name = "HOST:PORT", help_heading = CONNECTION)]
    pub server: Vec<String>,
    /// Name or ID of the cluster
    #[arg(long, value_name = "NAME", help_heading = CONNECTION)]
    pub cluster: Option<String>,
    /// Read the password from the first line of this file [default: prompt]
    #[arg(long, value_name = "FILE", env = "RUSTCHAT_PASSWORD_FILE", help_heading = CONNECTION)]
    pub password_file: Option<PathBuf>,
    /// Code from your authenticator app, or a recovery code, if the server asks for one (may be
    /// repeated) [default: prompt]
    #[arg(long, value_name = "CODE", env = "RUSTCHAT_CODE", hide_env_values = true)]
    #[arg(value_delimiter = ',', help_heading = CONNECTION)]
    pub code: Vec<String>,
    /// Register the user first if the name is not taken
    #[arg(long)]
    pub register: bool,
    /// Invitation code for registering, if the cluster requires one
    #[arg(long, value_name = "CODE", env = "RUSTCHAT_INVITE", hide_env_values = true)]
    pub invite: Option<String>,
    /// For `chat`: use this login link or code from your administrator to choose a password and log
    /// in
    #[arg(long, value_name = "LINK", value_parser = PastedLink::parse, help_heading = CONNECTION)]
    pub link: Option<PastedLink>,
    /// Directory for device data and unsent messages [default: the user's state directory]
    #[arg(long, value_name = "DIR", env = "RUSTCHAT_STATE", help_heading = CONNECTION)]
    pub state: Option<PathBuf>,
    /// UDP port for cluster discovery on the local network
    #[arg(long, value_name = "PORT", env = "RUSTCHAT_DISCOVERY", default_value_t = 7100)]
    #[arg(help_heading = CONNECTION)]
    pub discovery: u16,
    /// Trust a remote cluster on first use, without verifying its key fingerprint
    #[arg(long, conflicts_with = "fingerprint", help_heading = CONNECTION)]
    pub trust_new: bool,
    #[command(flatten)]
    pub trust: TrustArgs,
    /// Client configuration file [default: ~/.config/rustchat/chat.toml if it exists]
    #[arg(long, value_name = "FILE", env = "RUSTCHAT_CHAT_CONFIG", help_heading = CONNECTION)]
    pub config: Option<PathBuf>,
}

/// Which cluster key to trust.
#[derive(Clone, Debug, Default, Args)]
pub struct TrustArgs {
    /// Expected key fingerprint of the cluster, as printed by `rustchat keys show`
    #[arg(long, value_name = "SHA256:…", help_heading = CONNECTION)]
    pub fingerprint: Option<Fingerprint>,
    /// Disable TLS. The servers must run with the same option
    #[arg(long, env = "RUSTCHAT_INSECURE_PLAIN", value_parser = FalseyValueParser::new())]
    #[arg(help_heading = CONNECTION)]
    pub insecure_plain: bool,
}

/// How an administrator reaches the cluster. Some variables are read by hand, in
/// `super::targets`, because other options override them.
#[derive(Clone, Debug, Default, Args)]
pub struct AdminArgs {
    /// Host and client port of a server (may be repeated). Commands that make changes also need
    /// --operator [env: RUSTCHAT_OPERATOR_SERVER] [default: from nodes.conf]
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',', help_heading = CONNECTION)]
    pub server: Vec<String>,
    /// File that lists the cluster's servers [env: RUSTCHAT_NODES] [default: ./nodes.conf,
    /// otherwise the installed server's nodes.conf]
    #[arg(long, value_name = "FILE", help_heading = CONNECTION)]
    pub nodes: Option<PathBuf>,
    #[command(flatten)]
    pub trust: TrustArgs,
    /// Expected key fingerprint of your own cluster
    #[arg(long, value_name = "SHA256:…", hide = true)]
    pub server_fingerprint: Option<Fingerprint>,
    /// Log in on the client port as this user, who must have the operator role
    #[arg(long, value_name = "NAME", env = "RUSTCHAT_OPERATOR", help_heading = CONNECTION)]
    pub operator: Option<String>,
    /// Read the operator's password from the first line of this file [default: prompt]
    #[arg(long, value_name = "FILE", env = "RUSTCHAT_OPERATOR_PASSWORD_FILE")]
    #[arg(help_heading = CONNECTION)]
    pub operator_password_file: Option<PathBuf>,
    /// Admin port of a server on this machine (may be repeated). No login is required
    /// [env: RUSTCHAT_ADMIN_ADDRESS] [default: from nodes.conf]
    #[arg(long, value_name = "HOST:PORT", help_heading = CONNECTION)]
    pub admin: Vec<String>,
}

/// The same, for commands that ask every server and need no login.
#[derive(Clone, Debug, Args)]
pub struct TargetArgs {
    #[command(flatten)]
    pub admin: AdminArgs,
    /// The same as --server
    #[arg(long, value_name = "HOST:PORT", hide = true)]
    pub node: Vec<String>,
}

/// How to find a cluster if no server is named.
#[derive(Clone, Debug, Args)]
pub struct SeekArgs {
    /// Name of the cluster, if discovery finds more than one
    #[arg(long, value_name = "NAME", help_heading = CONNECTION)]
    pub cluster: Option<String>,
    /// UDP port for cluster discovery, used if you do not specify a server
    #[arg(long, value_name = "PORT", env = "RUSTCHAT_DISCOVERY", default_value_t = 7100)]
    #[arg(help_heading = CONNECTION)]
    pub discovery: u16,
}

/// Parses a node ID, also as tables show it: `2` or `n2`.
pub fn node_id_parser() -> impl TypedValueParser<Value = NodeId> {
    |text: &str| text.strip_prefix('n').unwrap_or(text).parse().map(NodeId)
}

impl TrustArgs {
    pub const fn security(&self) -> Security {
        Security { plain: self.insecure_plain, expected: self.fingerprint, trust_new: false }
    }
}

/// The connection and the output format of a command.
#[derive(Clone, Debug, Args)]
pub struct CallArgs {
    /// Print JSON
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub admin: AdminArgs,
}
