//! Arguments of `rustchat user`.

use super::user_file::args::SheetArgs;
use crate::cli::administer::values::OnOff;
use crate::cli::shared_args::CallArgs;
use clap::{Args, Subcommand};
use rustchat_chat::name::UserName;
use rustchat_chat::text::units::duration;
use std::path::PathBuf;
use std::time::Duration;

/// The default for links, as for invitations.
const VALID: &str = "7d";

/// The user that a command is about.
#[derive(Clone, Debug, Args)]
pub struct NamedArgs {
    /// Name of the user
    #[arg(value_name = "NAME", value_parser = UserName::fold)]
    pub name: UserName,
    #[command(flatten)]
    pub call: CallArgs,
}

#[derive(Clone, Debug, Subcommand)]
pub enum UserCommand {
    /// Add a user and print their password, whoever may register
    #[command(alias = "create")]
    Add(AddUserArgs),
    /// Add all users of a list, or none, and print their passwords or links as CSV
    Import(ImportArgs),
    /// Print new links for all who have not chosen a password yet, and end their earlier ones
    Links(LinksArgs),
    /// List all users and bots, and note who has not logged in for 30 days
    List {
        /// Only people who have never logged in, or not for this long; also those whom push misses
        #[arg(long, value_name = "TIME", num_args = 0..=1, default_missing_value = "30d")]
        #[arg(value_parser = duration)]
        absent: Option<Duration>,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Show a user's account and rooms
    Show(NamedArgs),
    /// Log a user out everywhere and refuse their logins; rooms and messages stay
    Disable(NamedArgs),
    /// Let a disabled user log in again
    Enable(NamedArgs),
    /// Delete a user's name, password, devices, tokens and memberships; cannot be undone
    Delete {
        #[command(flatten)]
        who: NamedArgs,
        /// Delete all that the user has written, too
        #[arg(long)]
        messages: bool,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
    /// Give a user another name, with which they log in again; rooms and messages stay
    Rename {
        #[command(flatten)]
        who: NamedArgs,
        /// The new name
        #[arg(value_name = "NEW", value_parser = UserName::fold)]
        new: UserName,
    },
    /// Give a user a new password, print it, and log their devices out
    ResetPassword {
        #[command(flatten)]
        who: NamedArgs,
        /// File with the new password in its first line [default: a random one]
        #[arg(long, value_name = "FILE")]
        new_password_file: Option<PathBuf>,
        /// Keep the user's devices logged in
        #[arg(long)]
        keep_devices: bool,
        /// Print a link instead, which works once, and with which the user chooses the password
        #[arg(long, conflicts_with = "new_password_file")]
        link: bool,
        /// How long the link is valid: 90m (minutes), 12h, 7d, 2w
        #[arg(long, value_name = "TIME", default_value = VALID, value_parser = duration)]
        #[arg(requires = "link")]
        valid: Duration,
    },
    /// List a user's devices, tokens and hooks
    Devices(NamedArgs),
    /// Log a device of a user out, or revoke a token or hook
    Revoke {
        #[command(flatten)]
        who: NamedArgs,
        /// Label of the device, or at least 4 digits of its ID, as in `user devices`
        #[arg(value_name = "DEVICE", required_unless_present = "all")]
        which: Option<String>,
        /// Revoke all of them
        #[arg(long, conflicts_with = "which")]
        all: bool,
    },
    /// Grant or withdraw the operator role, which allows admin commands from any machine
    Operator {
        #[command(flatten)]
        who: NamedArgs,
        /// Whether the user is an operator
        #[arg(value_enum, value_name = "on|off")]
        role: OnOff,
    },
    /// Mark an account as one for emergencies, which `user import --disable-missing` spares
    Emergency {
        #[command(flatten)]
        who: NamedArgs,
        /// Whether it is an emergency account
        #[arg(value_enum, value_name = "on|off")]
        mark: OnOff,
    },
    /// Print a user's account, devices, conversations and messages, one JSON object per line
    Export {
        #[command(flatten)]
        who: NamedArgs,
        /// Also write the files of these messages, each as DIR/MESSAGE-ID/NAME
        #[arg(long, value_name = "DIR")]
        files: Option<PathBuf>,
    },
}

#[derive(Clone, Debug, Args)]
pub struct AddUserArgs {
    #[command(flatten)]
    pub who: NamedArgs,
    /// The name that others see beside the user name
    #[arg(long, value_name = "TEXT")]
    pub full_name: Option<String>,
    /// File with the password in its first line [default: a random one]
    #[arg(long, value_name = "FILE")]
    pub new_password_file: Option<PathBuf>,
    /// Print a link instead, which works once, and with which the user chooses the password
    #[arg(long, conflicts_with = "new_password_file")]
    pub link: bool,
    /// How long the link is valid: 90m (minutes), 12h, 7d, 2w
    #[arg(long, value_name = "TIME", default_value = VALID, value_parser = duration)]
    #[arg(requires = "link")]
    pub valid: Duration,
}

#[derive(Clone, Debug, Args)]
pub struct ImportArgs {
    /// A directory's export or your own list, as CSV, .xlsx, .xls or .ods; - for standard input.
    /// Inactive people, guests and bots are skipped
    pub file: PathBuf,
    /// Only print what would happen
    #[arg(long)]
    pub dry_run: bool,
    /// Leave out the rows of users who exist, instead of refusing the file
    #[arg(long)]
    pub skip_existing: bool,
    /// Also disable the people whom the file lacks or lists as inactive, except bots and emergency
    /// accounts. Users who exist are no error
    #[arg(long)]
    pub disable_missing: bool,
    /// Disable them even if they are more than a tenth of all, or the file looks incomplete
    #[arg(long, requires = "disable_missing")]
    pub yes: bool,
    /// Instead of a password, give each user a link that works once, where they choose their own
    #[arg(long, alias = "link")]
    pub links: bool,
    /// How long the links are valid: 90m (minutes), 12h, 7d, 2w
    #[arg(long, value_name = "TIME", default_value = VALID, value_parser = duration)]
    #[arg(requires = "links")]
    pub valid: Duration,
    /// Write the list to this new file, which only you can read
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    #[command(flatten)]
    pub sheet: SheetArgs,
    #[command(flatten)]
    pub call: CallArgs,
}

#[derive(Clone, Debug, Args)]
pub struct LinksArgs {
    /// The file that was imported, for the mail addresses, which servers do not have
    pub file: Option<PathBuf>,
    /// Only for those whose link has ended; the valid links stay
    #[arg(long)]
    pub expired: bool,
    /// Only print who would get a link
    #[arg(long)]
    pub dry_run: bool,
    /// How long the links are valid: 90m (minutes), 12h, 7d, 2w
    #[arg(long, value_name = "TIME", default_value = VALID, value_parser = duration)]
    pub valid: Duration,
    /// Write the list to this new file, which only you can read
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    #[command(flatten)]
    pub sheet: SheetArgs,
    #[command(flatten)]
    pub call: CallArgs,
}
