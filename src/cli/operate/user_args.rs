//! Arguments of `rustchat user` and `rustchat invite`.

use super::args::AdminArgs;
use super::room_args::Switch;
use clap::{Args, Subcommand};
use rustchat_chat::name::UserName;
use rustchat_chat::units::duration;
use std::path::PathBuf;
use std::time::Duration;

#[derive(Clone, Debug, Args)]
pub struct UserArgs {
    #[command(subcommand)]
    pub command: UserCommand,
}

/// Where a command goes, and how its answer is printed.
#[derive(Clone, Debug, Args)]
pub struct CallArgs {
    /// Print JSON
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub admin: AdminArgs,
}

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
    /// List all users and bots
    List(CallArgs),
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
        role: Switch,
    },
    /// Print a user's account, devices, conversations and messages, one JSON object per line
    Export(NamedArgs),
}

#[derive(Clone, Debug, Subcommand)]
pub enum InviteCommand {
    /// List the invitations that can still be used
    List(CallArgs),
    /// Make an invitation invalid
    Revoke {
        /// Its code, or its ID as in `invite list`
        #[arg(value_name = "CODE|ID")]
        which: String,
        #[command(flatten)]
        call: CallArgs,
    },
}

#[derive(Clone, Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct InviteArgs {
    #[command(subcommand)]
    pub command: Option<InviteCommand>,
    /// How long the invitation is valid: 90m (minutes), 12h, 7d, 2w
    #[arg(long, value_name = "TIME", default_value = "7d", value_parser = duration)]
    pub valid: Duration,
    #[command(flatten)]
    pub admin: AdminArgs,
}
