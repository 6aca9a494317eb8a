//! Arguments of `rustchat chat`, also with `--send` and `--tail`.

use crate::cli::shared_args::ConnectArgs;
use clap::{ArgGroup, Args};
use rustchat_chat::ids::MessageId;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_chat::text::units::duration;
use std::path::PathBuf;
use std::time::Duration;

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
    /// With --tail: do not mark what is printed as read, so that it still notifies and is pushed
    #[arg(long, requires = "tail", conflicts_with = "send")]
    pub leave_unread: bool,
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
    /// With --send: send all of standard input, or the file, as one message that rings until it is
    /// answered; in a room, it calls those whom it mentions
    #[arg(long, requires = "send", conflicts_with_all = ["edit", "delete", "react", "tail"])]
    pub urgent: bool,
    /// With --send: send this file instead of lines; - for standard input
    #[arg(long, value_name = "PATH", requires = "send")]
    #[arg(conflicts_with_all = ["whole", "edit", "delete", "react", "tail"])]
    pub file: Option<PathBuf>,
    /// With --file: the name that others see [default: the file's own, or stdin]
    #[arg(long, value_name = "NAME", requires = "file")]
    pub name: Option<String>,
    /// With --file: a text to go with it
    #[arg(long, value_name = "TEXT", requires = "file")]
    pub caption: Option<String>,
    /// With --send: reply to the message with this ID, as --json prints it, or with this link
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
    /// Exit with code 75 if --send has not finished, or --tail has not connected, within this time;
    /// without a majority, also if --count is not reached
    #[arg(long, alias = "timeout", value_name = "TIME")]
    #[arg(value_parser = duration, requires = "scripted")]
    pub within: Option<Duration>,
}

pub(super) fn message_id(text: &str) -> Result<MessageId, String> {
    MessageLink::parse_or_id(text)
        .map(|link| link.message)
        .ok_or_else(|| format!("{text:?} is not the ID of a message, nor a link to one"))
}
