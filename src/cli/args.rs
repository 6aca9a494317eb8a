//! The list of commands, as clap parses it. The arguments of a command stand beside its code.

use super::account::args::{DevicesArgs, IrcCommand, LogoutArgs, PasswdArgs};
use super::backup::args::BackupArgs;
use super::bench::args::BenchArgs;
pub use super::chat_args::ChatArgs;
use super::config::ConfigArgs;
pub use super::connect_args::{AdminArgs, ConnectArgs, SeekArgs, TargetArgs, TrustArgs};
pub use super::dash::DashArgs;
pub use super::demo::DemoArgs;
use super::download::DownloadArgs;
pub use super::events::{EventsArgs, KindName};
use super::export::ExportArgs;
use super::keys::KeysArgs;
use super::operate::args::{
    CallArgs, DrainArgs, HealthArgs, LeaderArgs, LinkArgs, MemberArgs, RegistrationArgs,
};
use super::operate::hooks::{BotCommand, HookCommand};
use super::operate::invitations::InviteArgs;
use super::operate::room_args::RoomsArgs;
use super::operate::space::{QuotaArgs, RetentionArgs};
use super::operate::user_args::UserArgs;
use super::recover::args::RecoverArgs;
use super::search::SearchArgs;
use super::selftest::args::SelftestArgs;
pub use super::serve::ServeArgs;
use super::setting_args::AFTER_HELP;
use super::setup::args::SetupArgs;
pub use super::status::{Goal, StatusArgs};
pub use super::store::{StoreArgs, StoreCommand};
use super::support_bundle::collect::SupportBundleArgs;
use clap::{Args, Parser, Subcommand};
use clap_complete::Shell;
use std::path::PathBuf;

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
    /// Save the file of a message
    Download(DownloadArgs),
    /// List your devices, or rename or revoke one
    #[command(alias = "device")]
    Devices(DevicesArgs),
    /// Connect your IRC clients: add, list and revoke their tokens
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
    /// Check the health of this machine's server or of the first one named, one line per check
    Health(HealthArgs),
    /// List the members of the cluster; add, promote and remove servers
    #[command(alias = "members")]
    Member(MemberArgs),
    /// Show the leader, or transfer leadership to another server
    Leader(LeaderArgs),
    /// Move a server's clients and its leadership to other servers before you stop it
    Drain {
        /// Even if it has the last live copy of some history, which nobody can read once it stops
        #[arg(long, alias = "force")]
        yes: bool,
        #[command(flatten)]
        args: DrainArgs,
    },
    /// Return a drained server to service
    Undrain(DrainArgs),
    /// Show or set who may register: anybody, users with an invitation, or nobody
    Registration(RegistrationArgs),
    /// Add, list and revoke invitation codes, each of which lets one new user register
    #[command(alias = "invites")]
    Invite(InviteArgs),
    /// Add, import, list, disable and delete users; reset passwords; name operators
    #[command(alias = "users")]
    User(UserArgs),
    /// Add, list, change, archive and delete rooms, and manage their members
    #[command(alias = "room")]
    Rooms(RoomsArgs),
    /// Show or set how long messages are kept, in the cluster or in a room
    Retention(RetentionArgs),
    /// Show or set how much space the messages of a user may take
    Quota(QuotaArgs),
    /// Add, list and revoke webhooks, by which monitoring and other programs post into a room
    #[command(subcommand, alias = "hooks")]
    Hook(HookCommand),
    /// Add a user for a program, with a token instead of a password
    #[command(subcommand, alias = "bots")]
    Bot(BotCommand),
    /// List other clusters, and choose which ones to trust
    #[command(alias = "links")]
    Link(LinkArgs),
    /// Print the history of elections, members, disks and links, and the audit trail
    Events(EventsArgs),
    /// Check that all servers have the same data
    Verify(CallArgs),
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
    #[command(alias = "key")]
    Keys(KeysArgs),
    /// Print the protocol's descriptors (a protobuf FileDescriptorSet) for other languages
    Proto {
        /// Print them as the module that the page for browsers imports
        #[arg(long, hide = true)]
        javascript: bool,
    },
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
pub struct CompletionsArgs {
    /// Shell to print the script for
    #[arg(value_enum)]
    pub shell: Shell,
}

#[derive(Clone, Debug, Args)]
pub struct ManArgs {
    /// Directory for the pages, one per command; without it, the main page is printed
    #[arg(value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;
    use rustchat_chat::ids::MessageId;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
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
