//! The list of commands, as clap parses it. The arguments of a command stand beside its code.

use super::administer::backup::args::BackupCommand;
pub use super::administer::dash::DashArgs;
use super::administer::drill::DrillArgs;
pub use super::administer::events::{EventsArgs, KindName};
use super::administer::hooks::{BotCommand, HookCommand};
use super::administer::invitations::InviteArgs;
use super::administer::links::LinkCommand;
use super::administer::members::args::{DrainArgs, LeaderCommand, MemberCommand};
use super::administer::push::PushCommand;
use super::administer::registration::RegistrationArgs;
use super::administer::rooms::args::RoomsCommand;
use super::administer::space::{QuotaArgs, RetentionArgs};
pub use super::administer::status::{Goal, StatusArgs};
use super::administer::users::args::UserCommand;
use super::bench::args::JobArgs;
use super::chat::account::args::{DevicesArgs, IrcCommand, LogoutArgs, NtfyArgs, PasswdArgs};
pub use super::chat::args::ChatArgs;
use super::chat::download::DownloadArgs;
use super::chat::export::ExportArgs;
use super::chat::search::SearchArgs;
use super::machine::setting_args::AFTER_HELP;
use super::repair::health::HealthArgs;
use super::repair::recover::args::RecoverCommand;
pub use super::repair::store::{StoreArgs, StoreCommand};
use super::repair::support_bundle::collect::SupportBundleArgs;
use super::shared_args::CallArgs;
pub use super::shared_args::{AdminArgs, ConnectArgs, SeekArgs, TargetArgs, TrustArgs};
use super::start::config::ConfigCommand;
pub use super::start::demo::DemoArgs;
use super::start::keys::KeysCommand;
use super::start::selftest::args::SelftestCommand;
pub use super::start::server::serve::ServeArgs;
use super::start::setup::args::SetupArgs;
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
    /// Get pushes on your phone through the app ntfy
    Ntfy(NtfyArgs),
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
    #[command(subcommand, alias = "members")]
    Member(MemberCommand),
    /// Show the leader, or transfer leadership to another server
    #[command(subcommand)]
    Leader(LeaderCommand),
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
    #[command(subcommand, alias = "users")]
    User(UserCommand),
    /// Add, list, change, archive and delete rooms, and manage their members
    #[command(subcommand, alias = "room")]
    Rooms(RoomsCommand),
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
    /// Check, pause and resume push notifications
    #[command(subcommand)]
    Push(PushCommand),
    /// Call the people in a room for practice, and report whom it reaches; exits with 1 if not all
    Drill(DrillArgs),
    /// List other clusters, and choose which ones to trust
    #[command(subcommand, alias = "links")]
    Link(LinkCommand),
    /// Print the history of elections, members, disks and links, and the audit trail
    Events(EventsArgs),
    /// Check that all servers have the same data
    Verify(CallArgs),
    /// Try it out: three servers on this machine and a chat; removed on exit unless --keep
    Demo(DemoArgs),
    /// Run benchmarks, on temporary servers or on a running cluster
    #[command(subcommand)]
    Bench(JobArgs),
    /// Set up a new cluster: install its servers over SSH, or make an archive for each
    Setup(SetupArgs),
    /// Measure whether this machine's disk or network is good enough for a server
    #[command(subcommand)]
    Selftest(SelftestCommand),
    /// Collect status, events, settings, metrics and logs for a bug report, without secrets
    SupportBundle(SupportBundleArgs),
    /// Create the keys of a cluster and its servers; show which clusters this machine trusts
    #[command(subcommand, alias = "key")]
    Keys(KeysCommand),
    /// Print the protocol's descriptors (a protobuf FileDescriptorSet) for other languages
    Proto {
        /// Print them as the module that the page for browsers imports
        #[arg(long, hide = true)]
        javascript: bool,
        /// Print the page's module of emoji instead
        #[arg(long, hide = true, conflicts_with = "javascript")]
        emoji: bool,
    },
    /// Inspect a server's data while the server is stopped
    Store(StoreArgs),
    /// Check a server's configuration, or show the settings in effect
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Print a shell completion script
    Completions(CompletionsArgs),
    /// Print the manual, or write one page per command into a directory
    Man(ManArgs),
    /// Back up a cluster to a file, inspect a backup, or start a new cluster from one
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Continue with one server after a majority is permanently lost
    #[command(subcommand)]
    Recover(RecoverCommand),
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
        assert!(is_valid(&format!("--send bob --edit https://a.example/#message={id}&in=1a")));
        assert!(!is_valid(&format!("--send bob --edit {id} --delete {id}")));
        assert!(!is_valid(&format!("--tail bob --react {id}")));
        assert!(!is_valid("--send bob --reply-to 7"));
    }

    #[test]
    fn every_option_for_a_time_accepts_a_unit() {
        let mut commands = vec![Cli::command()];
        let mut tried = 0;
        while let Some(command) = commands.pop() {
            commands.extend(command.get_subcommands().cloned());
            for option in command.get_arguments() {
                let value = match option.get_value_names().map(|names| names[0].as_str()) {
                    Some("TIME" | "AGE" | "MS" | "SECONDS") => "2m",
                    Some("DAYS") => "2w",
                    _ => continue,
                };
                let alone = clap::Arg::new("time").value_parser(option.get_value_parser().clone());
                let parsed =
                    clap::Command::new("it").arg(alone).try_get_matches_from(["it", value]);
                assert!(parsed.is_ok(), "{command} {}", option.get_id());
                tried += 1;
            }
        }
        assert!(tried > 30, "only {tried} options");
    }
}
