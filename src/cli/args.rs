//! Command line arguments, as clap parses them.

use super::account::args::{DevicesArgs, IrcCommand, LogoutArgs, PasswdArgs};
use super::backup::args::BackupArgs;
use super::bench::args::BenchArgs;
use super::config::ConfigArgs;
use super::export::ExportArgs;
use super::keys::KeysArgs;
use super::manual::{CompletionsArgs, ManArgs};
use super::operate::args::{
    DrainArgs, HealthArgs, InviteArgs, LeaderArgs, LinkArgs, MemberArgs, OperatorArgs,
    RegistrationArgs, VerifyArgs,
};
use super::operate::hooks::{BotCommand, HookCommand};
use super::operate::room_args::RoomsArgs;
use super::operate::space::{QuotaArgs, RetentionArgs};
use super::operate::user_args::UserArgs;
use super::recover::args::RecoverArgs;
use super::search::SearchArgs;
use super::selftest::SelftestArgs;
use super::setting_args::{AFTER_HELP, SettingArgs};
use super::setup::SetupArgs;
use super::support_bundle::SupportBundleArgs;
use clap::builder::FalseyValueParser;
use clap::{ArgGroup, Args, Parser, Subcommand};
use rustchat_chat::ids::MessageId;
use rustchat_chat::units::duration;
use rustchat_net::tls::Fingerprint;
use std::path::PathBuf;
use std::time::Duration;

/// A chat that stays up when machines die.
#[derive(Debug, Parser)]
#[command(name = "rustchat", version, propagate_version = true, max_term_width = 100)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run a server; without a nodes.conf it is a cluster of one
    #[command(after_help = AFTER_HELP)]
    Serve(Box<ServeArgs>),
    /// Chat in the terminal, or from scripts with --send and --tail
    Chat(Box<ChatArgs>),
    /// Search the messages that you may read, newest first
    Search(SearchArgs),
    /// Write a conversation to a file, with the cluster's events between its messages
    Export(ExportArgs),
    /// List your devices, or revoke one
    Devices(DevicesArgs),
    /// Connect your IRC clients: create, list and revoke their tokens
    #[command(subcommand)]
    Irc(IrcCommand),
    /// Revoke this device and delete its data on this machine
    Logout(LogoutArgs),
    /// Change your password; your other devices are logged out
    Passwd(PasswdArgs),
    /// Show the servers and their elections live, updated every half second
    Dash(DashArgs),
    /// Print the status of every server
    Status(StatusArgs),
    /// Check the health of one server, one line per check
    Health(HealthArgs),
    /// List the members of the cluster; add, promote and remove servers
    Member(MemberArgs),
    /// Show the leader, or transfer leadership to another server
    Leader(LeaderArgs),
    /// Move a server's clients and its leadership to other servers before you stop it
    Drain {
        /// Even if it has the last live copy of some history, which nobody can read once it stops
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        args: DrainArgs,
    },
    /// Return a drained server to service
    Undrain(DrainArgs),
    /// Show or set who may register: anybody, users with an invitation, or nobody
    Registration(RegistrationArgs),
    /// Print an invitation code, with which one new user may register
    Invite(InviteArgs),
    /// List, disable, rename, export and delete users; reset passwords; name operators
    User(UserArgs),
    /// List, create, change and archive rooms, and manage their members
    Rooms(RoomsArgs),
    /// Show or set how long messages are kept, in the cluster or in a room
    Retention(RetentionArgs),
    /// Show or set how much space the messages of a user may take
    Quota(QuotaArgs),
    /// Create, list and revoke webhooks, by which monitoring and other programs post into a room
    #[command(subcommand)]
    Hook(HookCommand),
    /// Create a user for a program, with a token instead of a password
    #[command(subcommand)]
    Bot(BotCommand),
    /// List other clusters, and choose which ones to trust
    Link(LinkArgs),
    /// Print the history of elections, members, disks and links, and the audit trail
    Events(EventsArgs),
    /// Check that all servers have the same data
    Verify(VerifyArgs),
    /// Try it out: three servers on this machine and a chat; removed on exit unless --keep
    Demo(DemoArgs),
    /// Run benchmarks, on temporary servers or on a running cluster
    Bench(BenchArgs),
    /// Set up a new cluster: nodes.conf, keys, invitations, and one archive for each server
    Setup(SetupArgs),
    /// Measure whether this machine's disk or network is good enough for a server
    Selftest(SelftestArgs),
    /// Collect status, events, settings, metrics and logs for a bug report, without secrets
    SupportBundle(SupportBundleArgs),
    /// Create the keys of a cluster and its servers; show which clusters this machine trusts
    Keys(KeysArgs),
    /// Print the protocol's descriptors (a protobuf FileDescriptorSet) for other languages
    Proto,
    /// Inspect a server's data while the server is stopped
    Store(StoreArgs),
    /// Check a server's configuration, or show the settings in effect
    Config(ConfigArgs),
    /// Print a shell completion script
    Completions(CompletionsArgs),
    /// Print the manual, or write one page per command into a directory
    Man(ManArgs),
    /// Back up a cluster to a file, inspect a backup, or start a new cluster from one
    Backup(BackupArgs),
    /// Continue with one server after a majority is permanently lost
    Recover(RecoverArgs),
}

#[derive(Clone, Debug, Args)]
pub struct ServeArgs {
    /// Move this server's data aside, once, and join again as a new member: for data that is
    /// damaged or that the other servers refuse
    #[arg(long)]
    pub rejoin: bool,
    /// Start a new, empty cluster although this server already belongs to one; use it on all
    /// servers
    #[arg(long, conflicts_with = "rejoin")]
    pub new: bool,
    /// Stop when standard input closes, so that the server does not outlive its parent process
    #[arg(long, hide = true)]
    pub until_stdin_closes: bool,
    /// Size of one log file in bytes, for tests
    #[arg(long, hide = true, value_name = "BYTES")]
    pub log_file_bytes: Option<usize>,
    #[command(flatten)]
    pub settings: SettingArgs,
}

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

#[derive(Clone, Debug, Args)]
#[command(group(ArgGroup::new("scripted").args(["send", "tail"])))]
#[command(group(
    ArgGroup::new("about").args(["reply_to", "edit", "delete", "react"]).conflicts_with("tail")
))]
pub struct ChatArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Write one line for each event, and read lines, instead of drawing a screen: for screen
    /// readers and simple terminals
    #[arg(long)]
    pub plain: bool,
    /// Colour theme: auto, dark, light, mono or plain [default: what suits the terminal]
    #[arg(long, value_name = "THEME", env = "RUSTCHAT_THEME")]
    pub theme: Option<String>,
    /// Send standard input to this user or '#room', one message per line; succeeds once all are
    /// committed
    #[arg(long, value_name = "TO", conflicts_with = "tail")]
    pub send: Option<String>,
    /// Print messages as they arrive, unread ones first; with a name, only those of the chat with
    /// that user or in that '#room'
    #[arg(long, value_name = "CONVERSATION", num_args = 0..=1)]
    pub tail: Option<Option<String>>,
    /// With --send or --tail: print one JSON object per message, and for each change of a room
    #[arg(long)]
    pub json: bool,
    /// With --tail: continue where the same command last stopped on this machine, whatever was read
    /// on other devices; prints each message once, for logs and bots
    #[arg(long, requires = "tail")]
    pub all: bool,
    /// With --tail: also send each line of standard input, until it ends; with --json a line may be
    /// an object. Own messages are not printed
    #[arg(long, requires = "tail", conflicts_with = "send")]
    pub pipe: bool,
    /// With --tail: stop after N messages; later ones stay unread
    #[arg(long, value_name = "N", requires = "tail", value_parser = clap::value_parser!(u64).range(1..))]
    pub count: Option<u64>,
    /// With --send: send all of standard input as one message, line breaks included
    #[arg(long, requires = "send")]
    pub whole: bool,
    /// With --send: reply to the message with this ID, as --json prints it
    #[arg(long, value_name = "ID", value_parser = message_id, requires = "send")]
    pub reply_to: Option<MessageId>,
    /// With --send: replace your message with this ID by standard input
    #[arg(long, value_name = "ID", value_parser = message_id, requires = "send")]
    pub edit: Option<MessageId>,
    /// With --send: delete the message with this ID; reads no standard input
    #[arg(long, value_name = "ID", value_parser = message_id, requires = "send")]
    pub delete: Option<MessageId>,
    /// With --send: react to the message with this ID with a short text or an emoji
    #[arg(long, value_name = "ID", value_parser = message_id, requires = "send")]
    pub react: Option<MessageId>,
    /// Exit with code 75 if --send has not finished, or --tail has not connected, within this time
    #[arg(long, value_name = "TIME", value_parser = duration, requires = "scripted")]
    pub within: Option<Duration>,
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

#[derive(Clone, Debug, Args)]
pub struct DashArgs {
    #[command(flatten)]
    pub target: TargetArgs,
    #[command(flatten)]
    pub seek: SeekArgs,
    /// Print one plain frame and exit with the same codes as `status`
    #[arg(long)]
    pub once: bool,
    /// Allow changes: T transfer, D drain, M promote, X remove; each asks for confirmation. Changes
    /// go to this admin address of a server on this machine [default: from nodes.conf]
    #[arg(long, value_name = "HOST:PORT", num_args = 0..=1, conflicts_with_all = ["once", "replay"])]
    pub admin: Option<Option<String>>,
    /// Record all answers in this new file, one JSON object per line
    #[arg(long, value_name = "FILE", conflicts_with_all = ["once", "replay"])]
    pub record: Option<PathBuf>,
    /// Replay a recorded file instead of asking servers; with --once, print its last frame
    #[arg(long, value_name = "FILE", conflicts_with_all = ["node", "nodes"])]
    pub replay: Option<PathBuf>,
    /// Colour theme: auto, dark, light, mono or plain [default: what suits the terminal]
    #[arg(long, value_name = "THEME", env = "RUSTCHAT_THEME")]
    pub theme: Option<String>,
    #[command(flatten)]
    pub operator: super::operate::args::OperatorArgs,
}

#[derive(Clone, Debug, Args)]
pub struct StatusArgs {
    #[command(flatten)]
    pub target: TargetArgs,
    #[command(flatten)]
    pub seek: SeekArgs,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// How long to wait for the answer of a server
    #[arg(long, value_name = "TIME", default_value = "2s", value_parser = duration)]
    pub timeout: Duration,
    /// Print again every second until interrupted; with --json, one document per line
    #[arg(long, conflicts_with = "wait")]
    pub watch: bool,
    /// Wait for this condition, then print once: healthy, leader, settled (the history has all its
    /// copies and does not move), or applied=N (by every voter)
    #[arg(long, value_name = "WHAT", value_parser = goal)]
    pub wait: Option<Goal>,
    /// Time limit for --wait; when it is over, the exit code is 75
    #[arg(long, value_name = "TIME", default_value = "1m", value_parser = duration, requires = "wait")]
    pub within: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Goal {
    Healthy,
    /// There is a leader with a majority.
    Leader,
    /// The history has all its copies, on the servers that are planned to hold them.
    Settled,
    /// Every voter has applied the log up to this index.
    Applied(u64),
}

#[derive(Clone, Debug, Args)]
pub struct EventsArgs {
    #[command(flatten)]
    pub target: TargetArgs,
    #[command(flatten)]
    pub seek: SeekArgs,
    /// Print one JSON object per line
    #[arg(long)]
    pub json: bool,
    /// Keep printing new events until interrupted
    #[arg(long)]
    pub follow: bool,
    /// Only events of this last period: 1h, 15m, 90s
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub since: Option<Duration>,
    /// Only events of these kinds [default: all]
    #[arg(long, value_name = "KIND", value_enum, value_delimiter = ',')]
    pub kind: Vec<KindName>,
    /// Admin address of a server on this machine, for the audit trail [default: from nodes.conf]
    #[arg(long, value_name = "HOST:PORT")]
    pub admin: Vec<String>,
    #[command(flatten)]
    pub operator: OperatorArgs,
    /// How long to wait for the answer of a server
    #[arg(long, value_name = "TIME", default_value = "2s", value_parser = duration)]
    pub timeout: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum KindName {
    /// Elections, leaders, and why leadership changed
    Election,
    /// Members added or removed, servers started, stopped or drained
    Member,
    /// Disks and databases
    Disk,
    /// Links to other clusters
    Link,
    /// The audit trail, for administrators: admin, login and refused; without --since, of one day
    Audit,
    /// Admin commands
    Admin,
    /// Logins and registrations
    Login,
    /// Logins and admin commands that were not allowed
    Refused,
}

#[derive(Clone, Debug, Args)]
pub struct DemoArgs {
    /// Your user name in the demo
    #[arg(long, value_name = "NAME", default_value = "alice")]
    pub user: String,
    /// Keep the servers' data on exit
    #[arg(long)]
    pub keep: bool,
}

#[derive(Clone, Debug, Args)]
pub struct StoreArgs {
    #[command(subcommand)]
    pub command: StoreCommand,
}

#[derive(Clone, Debug, Subcommand)]
pub enum StoreCommand {
    /// Check the data for damage; changes nothing
    Check {
        /// Also print the contents, one line per user, conversation and message
        #[arg(long)]
        dump: bool,
        /// Data directory of a stopped server [default: where `serve` keeps it]
        #[arg(conflicts_with_all = ["store", "node", "nodes"])]
        dir: Option<PathBuf>,
        /// `embedded`, or the URL of a database, as given to `serve` [default: from nodes.conf]
        #[arg(long, value_name = "STORE")]
        store: Option<String>,
        /// Node ID of the server in nodes.conf [default: found by this machine's addresses]
        #[arg(long, value_name = "ID")]
        node: Option<u32>,
        /// File that lists the servers of the cluster [env: RUSTCHAT_NODES] [default: ./nodes.conf,
        /// else that of the installed server]
        #[arg(long, value_name = "FILE")]
        nodes: Option<PathBuf>,
    },
}

fn message_id(text: &str) -> Result<MessageId, String> {
    MessageId::parse(text).ok_or_else(|| format!("{text:?} is not the ID of a message"))
}

/// Parses `healthy`, `leader`, `settled` or `applied=N`.
fn goal(text: &str) -> Result<Goal, String> {
    let index = text.strip_prefix("applied=").and_then(|index| index.parse().ok());
    match (text, index) {
        ("healthy", _) => Ok(Goal::Healthy),
        ("leader", _) => Ok(Goal::Leader),
        ("settled", _) => Ok(Goal::Settled),
        (_, Some(index)) => Ok(Goal::Applied(index)),
        _ => {
            Err(format!("unknown condition {text:?}; write healthy, leader, settled or applied=N"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }

    #[test]
    fn goals_are_read() {
        assert_eq!(goal("healthy"), Ok(Goal::Healthy));
        assert_eq!(goal("leader"), Ok(Goal::Leader));
        assert_eq!(goal("applied=42"), Ok(Goal::Applied(42)));
        for bad in ["", "applied", "applied=", "applied=-1", "Leader"] {
            assert!(goal(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn tail_takes_a_conversation_or_none() {
        let tail = |line: &str| match Cli::try_parse_from(line.split(' ')) {
            Ok(Cli { command: Command::Chat(chat) }) => Some(chat.tail),
            _ => None,
        };
        assert_eq!(tail("rustchat chat --user a"), Some(None));
        assert_eq!(tail("rustchat chat --user a --tail --json"), Some(Some(None)));
        assert_eq!(tail("rustchat chat --user a --tail bob"), Some(Some(Some("bob".into()))));
        assert_eq!(tail("rustchat chat --user a --tail --send bob"), None);
    }

    #[test]
    fn one_message_is_named_by_its_id() {
        let is_valid = |end: &str| {
            let line = format!("rustchat chat --user a {end}");
            Cli::try_parse_from(line.split(' ')).is_ok()
        };
        let id = MessageId { number: 7, ..MessageId::default() };
        assert!(is_valid(&format!("--send bob --edit {id}")));
        assert!(!is_valid(&format!("--send bob --edit {id} --delete {id}")));
        assert!(!is_valid(&format!("--tail bob --react {id}")));
        assert!(!is_valid("--send bob --reply-to 7"));
    }
}
