//! Arguments of `devices`, `irc`, `logout`, `ntfy` and `passwd`.

use crate::cli::shared_args::ConnectArgs;
use clap::{Args, Subcommand};
use rustchat_chat::text::units::duration;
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
    /// Print a link and a QR code that log a browser in, such as that of your phone
    #[command(alias = "create")]
    Add,
    /// Give a device another name than that of its machine
    Rename {
        /// ID of the device; its beginning is enough
        id: String,
        /// The new name
        name: String,
    },
    /// Log a device out
    Revoke {
        /// ID of the device; its beginning is enough
        id: String,
    },
}

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
#[command(mut_arg("password_file", |arg| arg.hide(true)))]
pub struct LogoutArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// Log out even if messages are unsent; they are lost, as are drafts
    #[arg(long, alias = "force")]
    pub accept_loss: bool,
}

#[derive(Clone, Debug, Args)]
#[command(mut_arg("register", |arg| arg.hide(true)))]
#[command(mut_arg("invite", |arg| arg.hide(true)))]
pub struct PasswdArgs {
    #[command(flatten)]
    pub connect: ConnectArgs,
    /// File with the new password in its first line [default: ask, twice]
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
        /// Do not send this client what it has missed; for relays and scripts
        #[arg(long)]
        no_replay: bool,
        #[command(flatten)]
        args: IrcArgs,
    },
    /// List your tokens
    List(IrcArgs),
    /// Revoke a token, and disconnect its client
    Revoke {
        /// The name from `rustchat irc add`
        name: String,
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
    /// Have your pushes sent to a topic, in place of any earlier one
    Subscribe(SubscribeArgs),
    /// Send a test, and report whether ntfy accepts it
    Test {
        /// Exit with code 75 if ntfy has not answered within this time [default: 45s]
        #[arg(long, value_name = "TIME", value_parser = duration)]
        within: Option<Duration>,
    },
    /// Show your subscription and the fate of its last push
    Show,
    /// End your subscription, whichever machine has made it
    Off,
}

#[derive(Clone, Debug, Args)]
pub struct SubscribeArgs {
    /// The URL of a topic, or of a server, where you get a random topic
    #[arg(default_value = "https://ntfy.sh")]
    pub url: String,
    /// File with an access token that may write to the topic
    #[arg(long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// Put the sender, the room and the text into pushes; the ntfy server can read them
    #[arg(long)]
    pub with_text: bool,
}
