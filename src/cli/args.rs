//! The list of commands, as clap parses it. The arguments of a command stand beside its code.

use super::administer::backup::args::BackupCommand;
pub use super::administer::dash::DashArgs;
use super::administer::drill::DrillArgs;
pub use super::administer::events::{EventsArgs, KindName};
use super::administer::hooks::{BotCommand, HookCommand};
use super::administer::invitations::InviteArgs;
use super::administer::links::LinkCommand;
use super::administer::login_policy::LoginPolicyArgs;
use super::administer::members::args::{DrainArgs, LeaderCommand, MemberCommand};
use super::administer::push::PushCommand;
use super::administer::registration::RegistrationArgs;
use super::administer::rooms::args::RoomsCommand;
use super::administer::space::{QuotaArgs, RetentionArgs};
pub use super::administer::status::{Goal, StatusArgs};
use super::administer::teams::TeamCommand;
use super::administer::users::args::UserCommand;
use super::bench::args::JobArgs;
use super::chat::account::args::{
    DevicesArgs, FactorArgs, IrcCommand, LogoutArgs, NtfyArgs, PasswdArgs,
};
use super::chat::account::off_duty::OffDutyArgs;
pub use super::chat::args::ChatArgs;
use super::chat::download::DownloadArgs;
use super::chat::export::ExportArgs;
use super::chat::search::SearchArgs;
use super::repair::health::HealthArgs;
use super::repair::recover::args::RecoverCommand;
pub use super::repair::store::{StoreArgs, StoreCommand};
use super::repair::support_bundle::collect::SupportBundleArgs;
use super::start::config::ConfigCommand;
pub use super::start::demo::DemoArgs;
use super::start::keys::KeysCommand;
use super::start::selftest::args::SelftestCommand;
pub use super::start::server::serve::ServeArgs;
use clap::{Args, Parser, Subcommand};
use clap_complete::Shell;
use rustchat_cli_core::machine::setting_args::AFTER_HELP;
use rustchat_cli_core::shared_args::CallArgs;
pub use rustchat_cli_core::shared_args::{AdminArgs, ConnectArgs, SeekArgs, TargetArgs, TrustArgs};
use rustchat_setup::args::SetupArgs;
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
    /// Run a server. Without a nodes.conf, it runs as a single-server cluster
    #[command(after_help = AFTER_HELP)]
    Serve(Box<ServeArgs>),
    /// Open the terminal client, or send and receive messages from scripts with --send and --tail
    Chat(Box<ChatArgs>),
    /// Search the messages that you have access to, newest first
    Search(SearchArgs),
    /// Export a conversation as a timeline, with cluster events interleaved between the messages
    Export(ExportArgs),
    /// Download the file attached to a message
    Download(DownloadArgs),
    /// List, add, rename and revoke your devices
    #[command(alias = "device")]
    Devices(DevicesArgs),
    /// Create, list and revoke the tokens that your IRC clients log in with
    #[command(subcommand)]
    Irc(IrcCommand),
    /// Get push notifications on your phone through the ntfy app
    Ntfy(NtfyArgs),
    /// Stop all pages and push notifications until a given time
    Offduty(OffDutyArgs),
    /// Log out: revoke this device and delete its local data
    Logout(LogoutArgs),
    /// Change your password and log out your other devices
    Passwd(PasswdArgs),
    /// Show or set up your second factor: codes from an authenticator app
    Factor(FactorArgs),
    /// Show a live dashboard of the servers and their elections, updated twice a second
    Dash(DashArgs),
    /// Print the status of every server
    Status(StatusArgs),
    /// Run health checks on the local server, or on the first server you specify, and print one
    /// line per check
    Health(HealthArgs),
    /// Manage cluster membership: list, add, promote and remove servers
    #[command(subcommand, alias = "members")]
    Member(MemberCommand),
    /// Show the leader, or transfer leadership to another server
    #[command(subcommand)]
    Leader(LeaderCommand),
    /// Drain a server before you stop it: move its clients and leadership to other servers
    Drain {
        /// Drain the server even if it holds the last live replica of a shard. That shard is
        /// unreadable while the server is stopped
        #[arg(long, alias = "force")]
        yes: bool,
        #[command(flatten)]
        args: DrainArgs,
    },
    /// Return a drained server to service
    Undrain(DrainArgs),
    /// Show or set the registration policy: open, by invitation only, or closed
    Registration(RegistrationArgs),
    /// Show or set who needs a second factor, and the minimum length of new passwords
    LoginPolicy(LoginPolicyArgs),
    /// Create, list and revoke invitation codes. Each code lets one new user register
    #[command(alias = "invites")]
    Invite(InviteArgs),
    /// Add, import, list, disable and delete users, reset passwords, and grant the operator role
    #[command(subcommand, alias = "users")]
    User(UserCommand),
    /// Add, list, change, archive and delete rooms, and manage their members
    #[command(subcommand, alias = "room")]
    Rooms(RoomsCommand),
    /// Show or set message retention limits for the cluster or for a room
    Retention(RetentionArgs),
    /// Show or set per-user storage quotas
    Quota(QuotaArgs),
    /// Create, list and revoke incoming webhooks, which let monitoring systems and other tools post
    /// to a room
    #[command(subcommand, alias = "hooks")]
    Hook(HookCommand),
    /// Manage bot accounts, which log in with a token instead of a password
    #[command(subcommand, alias = "bots")]
    Bot(BotCommand),
    /// Manage teams: named lists of people, such as @oncall
    #[command(subcommand, alias = "teams")]
    Team(TeamCommand),
    /// Check, pause and resume push notifications
    #[command(subcommand)]
    Push(PushCommand),
    /// Run a paging drill: send an urgent test message to a room and report who acknowledges it.
    /// Exits with code 1 unless everyone gets a push notification and acknowledges
    Drill(DrillArgs),
    /// Manage federation: list other clusters and choose which ones to trust
    #[command(subcommand, alias = "links")]
    Link(LinkCommand),
    /// Show cluster events (elections, membership, disks, federation links) and the audit log
    Events(EventsArgs),
    /// Check that the data on all servers is consistent
    Verify(CallArgs),
    /// Take a guided tour of a three-server cluster on this machine. Its data is deleted on exit
    /// unless you pass --keep
    Demo(DemoArgs),
    /// Run benchmarks against temporary servers or a running cluster
    #[command(subcommand)]
    Bench(JobArgs),
    /// Set up a new cluster: install the servers over SSH, or create an installation archive for
    /// each server
    Setup(SetupArgs),
    /// Test whether this machine's disk or network meets a server's requirements
    #[command(subcommand)]
    Selftest(SelftestCommand),
    /// Collect status, events, settings, metrics and logs for a bug report, without secrets
    SupportBundle(SupportBundleArgs),
    /// Manage the cluster's TLS keys and certificates, and show which clusters this machine trusts
    #[command(subcommand, alias = "key")]
    Keys(KeysCommand),
    /// Print the protocol definition (a protobuf FileDescriptorSet), for generating clients in
    /// other languages
    Proto {
        /// Print the descriptors as the JavaScript module that the web UI imports
        #[arg(long, hide = true)]
        javascript: bool,
        /// Print the web UI's emoji module instead
        #[arg(long, hide = true, conflicts_with = "javascript")]
        emoji: bool,
    },
    /// Inspect a server's data while the server is stopped
    Store(StoreArgs),
    /// Validate a server's configuration, or show its effective settings
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Print a shell completion script
    Completions(CompletionsArgs),
    /// Print the main man page, or write a man page for each command to a directory
    Man(ManArgs),
    /// Create, inspect, verify and restore backups
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Disaster recovery: restart the cluster from one server after quorum is permanently lost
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
    /// Output directory for the man pages. If omitted, the main man page is printed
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
