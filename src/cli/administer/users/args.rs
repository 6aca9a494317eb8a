//! Arguments of `rustchat user`.

use super::sweep::point_in_time;
use crate::cli::administer::values::OnOff;
use clap::{Args, Subcommand};
use rustchat_chat::name::UserName;
use rustchat_chat::text::units::duration;
use rustchat_cli_core::shared_args::CallArgs;
use rustchat_import::args::SheetArgs;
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
    /// Create a user and print their password. Works under any registration policy
    #[command(alias = "create")]
    Add(AddUserArgs),
    /// Import users from a file (all or none), and print their passwords or login links as CSV
    Import(ImportArgs),
    /// Print new login links for all users who have not chosen a password yet, and revoke their
    /// previous links
    Links(LinksArgs),
    /// List all users and bots, and flag users who have not logged in for 30 days
    List {
        /// List only people who have never logged in, or have not logged in for this long. Also
        /// report people whom push notifications do not reach
        #[arg(long, value_name = "TIME", num_args = 0..=1, default_missing_value = "30d")]
        #[arg(value_parser = duration)]
        absent: Option<Duration>,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Show a user's account and rooms
    Show(NamedArgs),
    /// Disable a user (offboarding): log out all their devices and reject new logins. Their rooms
    /// and messages are kept
    Disable(NamedArgs),
    /// Allow a disabled user to log in again
    Enable(NamedArgs),
    /// Delete a user's name, password, devices, tokens and room memberships. This cannot be undone
    Delete {
        #[command(flatten)]
        who: NamedArgs,
        /// Also delete all of the user's messages
        #[arg(long)]
        messages: bool,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
    /// Rename a user, who must then log in again with the new name. Their rooms and messages are
    /// kept
    Rename {
        #[command(flatten)]
        who: NamedArgs,
        /// New user name
        #[arg(value_name = "NEW", value_parser = UserName::fold)]
        new: UserName,
    },
    /// Reset a user's password, print the new password, and log out their devices. Their second
    /// factor is kept
    ResetPassword {
        #[command(flatten)]
        who: NamedArgs,
        /// Read the new password from the first line of this file [default: a random password]
        #[arg(long, value_name = "FILE")]
        new_password_file: Option<PathBuf>,
        /// Keep the user's devices logged in
        #[arg(long)]
        keep_devices: bool,
        /// Instead of a password, print a one-time login link that lets the user choose their own
        #[arg(long, conflicts_with = "new_password_file")]
        link: bool,
        /// How long the login link is valid: 90m (minutes), 12h, 7d, 2w
        #[arg(long, value_name = "TIME", default_value = VALID, value_parser = duration)]
        #[arg(requires = "link")]
        valid: Duration,
    },
    /// List a user's devices, tokens and webhooks
    Devices(NamedArgs),
    /// Log out one of a user's devices, or revoke a token or webhook. With --everybody, revoke all
    /// that were added recently
    Revoke(RevokeArgs),
    /// Remove a user's second factor and recovery codes. First verify that the request comes from
    /// that user
    ResetFactor(NamedArgs),
    /// Grant or revoke the operator role, which lets a user run admin commands from any machine
    Operator {
        #[command(flatten)]
        who: NamedArgs,
        /// Whether the user is an operator
        #[arg(value_enum, value_name = "on|off")]
        role: OnOff,
    },
    /// Mark a user as an emergency (break-glass) account, which `user import --disable-missing`
    /// never disables
    Emergency {
        #[command(flatten)]
        who: NamedArgs,
        /// Whether the user is an emergency account
        #[arg(value_enum, value_name = "on|off")]
        mark: OnOff,
    },
    /// Export a user's account, devices, conversations and messages, one JSON object per line
    Export {
        #[command(flatten)]
        who: NamedArgs,
        /// Also save the messages' file attachments, each as DIR/MESSAGE-ID/NAME
        #[arg(long, value_name = "DIR")]
        files: Option<PathBuf>,
    },
}

#[derive(Clone, Debug, Args)]
pub struct RevokeArgs {
    /// Name of the user
    #[arg(value_name = "NAME", value_parser = UserName::fold, required_unless_present = "everybody")]
    pub name: Option<UserName>,
    /// Label of the device, or at least the first 4 digits of its ID, as shown by `user devices`
    #[arg(value_name = "DEVICE", required_unless_present_any = ["all", "everybody"])]
    pub which: Option<String>,
    /// Revoke all of the user's devices, tokens and webhooks
    #[arg(long, conflicts_with = "which")]
    pub all: bool,
    /// Also revoke the devices, tokens, links and webhooks that the device has added, directly or
    /// through other devices [default: list them, and ask in a terminal]
    #[arg(long)]
    pub with_descendants: bool,
    /// Revoke the devices, tokens and login links that any user got since --added-since. Bots and
    /// webhooks are only listed
    #[arg(long, requires = "added_since", conflicts_with_all = ["name", "all", "with_descendants"])]
    pub everybody: bool,
    /// With --everybody: 6h or 2d (ago), '2027-01-05 14:30' (UTC) or 2027-01-05T15:30+01:00
    #[arg(long, value_name = "TIME", value_parser = point_in_time)]
    #[arg(requires = "everybody", conflicts_with = "name")]
    pub added_since: Option<u64>,
    /// With --everybody: show what would be revoked without changing anything
    #[arg(long, requires = "everybody", conflicts_with = "name")]
    pub dry_run: bool,
    #[command(flatten)]
    pub call: CallArgs,
}

#[derive(Clone, Debug, Args)]
pub struct AddUserArgs {
    #[command(flatten)]
    pub who: NamedArgs,
    /// Display name, shown next to the user name
    #[arg(long, value_name = "TEXT")]
    pub full_name: Option<String>,
    /// Read the password from the first line of this file [default: a random password]
    #[arg(long, value_name = "FILE")]
    pub new_password_file: Option<PathBuf>,
    /// Instead of a password, print a one-time login link that lets the user choose their own
    #[arg(long, conflicts_with = "new_password_file")]
    pub link: bool,
    /// How long the login link is valid: 90m (minutes), 12h, 7d, 2w
    #[arg(long, value_name = "TIME", default_value = VALID, value_parser = duration)]
    #[arg(requires = "link")]
    pub valid: Duration,
}

#[derive(Clone, Debug, Args)]
pub struct ImportArgs {
    /// Export from a user directory, or your own list, as CSV, .xlsx, .xls or .ods (- for standard
    /// input). Inactive people, guests and bots are skipped
    pub file: PathBuf,
    /// Show what would happen without changing anything
    #[arg(long)]
    pub dry_run: bool,
    /// Skip users who already exist, instead of rejecting the file
    #[arg(long)]
    pub skip_existing: bool,
    /// Also disable users who are missing from the file or listed as inactive (offboarding). Bots
    /// and emergency accounts are exempt. Existing users in the file do not cause an error
    #[arg(long)]
    pub disable_missing: bool,
    /// With --disable-missing: proceed even if more than one user and more than 10% of users would be
    /// disabled, or the file looks incomplete
    #[arg(long, requires = "disable_missing")]
    pub yes: bool,
    /// Instead of a password, give each user a one-time login link that lets them choose their own
    #[arg(long, alias = "link")]
    pub links: bool,
    /// How long the login links are valid: 90m (minutes), 12h, 7d, 2w
    #[arg(long, value_name = "TIME", default_value = VALID, value_parser = duration)]
    #[arg(requires = "links")]
    pub valid: Duration,
    /// Write the passwords or login links to this new file, readable only by you
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Start the CSV with a byte order mark, which Excel needs to read names such as Müller
    #[arg(long)]
    pub bom: bool,
    #[command(flatten)]
    pub sheet: SheetArgs,
    #[command(flatten)]
    pub call: CallArgs,
}

#[derive(Clone, Debug, Args)]
pub struct LinksArgs {
    /// The file that you imported. It supplies the email addresses, which the servers do not store
    pub file: Option<PathBuf>,
    /// Replace only expired login links, and keep the valid ones
    #[arg(long)]
    pub expired: bool,
    /// Show who would get a login link without changing anything
    #[arg(long)]
    pub dry_run: bool,
    /// How long the login links are valid: 90m (minutes), 12h, 7d, 2w
    #[arg(long, value_name = "TIME", default_value = VALID, value_parser = duration)]
    pub valid: Duration,
    /// Write the login links to this new file, readable only by you
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Start the CSV with a byte order mark, which Excel needs to read names such as Müller
    #[arg(long)]
    pub bom: bool,
    #[command(flatten)]
    pub sheet: SheetArgs,
    #[command(flatten)]
    pub call: CallArgs,
}
