//! Arguments of `devices`, `factor`, `irc`, `logout`, `ntfy` and `passwd`.

use clap::{Args, Subcommand};
use rustchat_chat::text::units::duration;
use rustchat_cli_core::shared_args::ConnectArgs;
use std::path::PathBuf;
use std::time::Duration;

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
#[command(mut_args(|arg| arg.global(true)))]
pub struct DevicesArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// The same as `devices revoke`
    #[arg(long, value_name = "ID", hide = true)]
    pub revoke: Option<String>,
    #[command(subcommand)]
    pub command: Option<DevicesCommand>,
}

#[derive(Clone, Debug, Subcommand)]
pub enum DevicesCommand {
    /// List your devices
    List,
    /// Print a login link and a QR code for logging in to the web UI, for example on your phone
    #[command(alias = "create")]
    Add,
    /// Rename a device. By default, a device is named after its machine
    Rename {
        /// Device ID, or a prefix of it
        id: String,
        /// New device name
        name: String,
    },
    /// Log out a device, and cancel the unused links and tokens that it has created
    Revoke {
        /// Device ID, or a prefix of it
        id: String,
        /// Also revoke the devices and tokens that it has added, directly or through others
        #[arg(long)]
        with_descendants: bool,
    },
}

#[derive(Clone, Debug, Args)]
#[command(mut_args(|arg| arg.global(true)))]
pub struct FactorArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
    #[command(subcommand)]
    pub command: Option<FactorCommand>,
}

#[derive(Clone, Copy, Debug, Subcommand)]
pub enum FactorCommand {
    /// Show whether you have a second factor, and how many recovery codes are left
    Show,
    /// Turn the second factor on with a QR code, or replace it and your recovery codes
    Setup,
    /// Turn the second factor off
    Remove,
    /// Give a code on this device, so that it can sign your operator logins
    Confirm,
}

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
#[command(mut_arg("password_file", |arg| arg.hide(true)))]
#[command(mut_arg("code", |arg| arg.hide(true)))]
pub struct LogoutArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Log out even if there are unsent messages. Unsent messages and drafts are lost
    #[arg(long, alias = "force")]
    pub accept_loss: bool,
}

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
pub struct PasswdArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Read the new password from the first line of this file [default: prompt twice]
    #[arg(long, value_name = "FILE")]
    pub new_password_file: Option<PathBuf>,
    /// Keep your other devices logged in
    #[arg(long)]
    pub keep_devices: bool,
}

#[derive(Clone, Debug, Subcommand)]
pub enum IrcCommand {
    /// Create a token for one IRC client, and print the settings for common clients
    #[command(alias = "create")]
    Add {
        /// A name for the client, such as `phone`
        name: String,
        /// Do not replay missed messages to this client. Useful for relays and scripts
        #[arg(long)]
        no_replay: bool,
        #[command(flatten)]
        args: IrcArgs,
    },
    /// List your IRC tokens
    List(IrcArgs),
    /// Revoke a token, and disconnect its client
    Revoke {
        /// Name that you gave the client in `rustchat irc add`
        name: String,
        /// Also revoke the devices and tokens that were added with this token
        #[arg(long)]
        with_descendants: bool,
        #[command(flatten)]
        args: IrcArgs,
    },
}

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
pub struct IrcArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
#[command(mut_args(|arg| arg.global(true)))]
pub struct NtfyArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    #[command(subcommand)]
    pub command: Option<NtfyCommand>,
}

#[derive(Clone, Debug, Subcommand)]
pub enum NtfyCommand {
    /// Send your push notifications to an ntfy topic. Replaces any previous topic
    Subscribe(SubscribeArgs),
    /// Send a test notification, and report whether ntfy accepts it
    Test {
        /// Exit with code 75 if ntfy has not responded within this time [default: 45s]
        #[arg(long, value_name = "TIME", value_parser = duration)]
        within: Option<Duration>,
    },
    /// Show your subscription and the result of the last push notification
    Show,
    /// Unsubscribe, even if you subscribed from another machine
    Off,
}

#[derive(Clone, Debug, Args)]
pub struct SubscribeArgs {
    /// URL of an ntfy topic, or URL of an ntfy server to use a random topic there
    #[arg(default_value = "https://ntfy.sh")]
    pub url: String,
    /// File containing an access token with write permission for the topic
    #[arg(long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// Include the sender, room and message text in notifications. The ntfy server can read them
    #[arg(long)]
    pub with_text: bool,
}
