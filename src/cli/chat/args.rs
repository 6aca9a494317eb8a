//! Arguments of `rustchat chat`, also with `--send` and `--tail`.

use clap::{ArgGroup, Args};
use rustchat_chat::ids::MessageId;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_chat::text::units::duration;
use rustchat_cli_core::shared_args::ConnectArgs;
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
    /// Use line-based input and output instead of the full-screen interface, for screen readers and
    /// simple terminals
    #[arg(long)]
    pub plain: bool,
    /// Colour theme: auto, dark, light, mono or plain [default: detected from the terminal]
    #[arg(long, value_name = "THEME", env = "RUSTCHAT_THEME")]
    pub theme: Option<String>,
    /// Send standard input to this user or '#room', one message per line. Succeeds once all
    /// messages are committed
    #[arg(long, value_name = "TO", conflicts_with = "tail")]
    pub send: Option<String>,
    /// Print unread messages, then new messages as they arrive. Pass a user or '#room' to follow
    /// only that conversation
    #[arg(long, value_name = "CONVERSATION", num_args = 0..=1)]
    pub tail: Option<Option<String>>,
    /// With --send or --tail: print one JSON object per message or room change
    #[arg(long)]
    pub json: bool,
    /// With --tail: resume where the same command last stopped on this machine, regardless of what
    /// you have read on other devices. Prints each message once, which suits logs and bots
    #[arg(long, requires = "tail")]
    pub all: bool,
    /// With --tail: do not mark printed messages as read, so that they still trigger notifications,
    /// including push
    #[arg(long, requires = "tail", conflicts_with = "send")]
    pub leave_unread: bool,
    /// With --tail: also send each line of standard input, until end of file. With --json, a line
    /// may be a JSON object. Your own messages are not printed
    #[arg(long, requires = "tail", conflicts_with = "send")]
    pub pipe: bool,
    /// With --tail: exit after N messages. Later messages stay unread
    #[arg(long, value_name = "N", requires = "tail", value_parser = clap::value_parser!(u64).range(1..))]
    pub count: Option<u64>,
    /// With --send: send all of standard input as one message, line breaks included
    #[arg(long, requires = "send")]
    pub whole: bool,
    /// With --send: send all of standard input, or the file, as one urgent message, which pages its
    /// recipients until they acknowledge it. In a room, it pages the users it mentions
    #[arg(long, requires = "send", conflicts_with_all = ["edit", "delete", "react", "tail"])]
    pub urgent: bool,
    /// With --urgent: exit with code 1 if anyone cannot be paged. The message is still sent
    #[arg(long, requires = "urgent")]
    pub require_paged: bool,
    /// With --send: upload this file instead of sending lines of text (- for standard input)
    #[arg(long, value_name = "PATH", requires = "send")]
    #[arg(conflicts_with_all = ["whole", "edit", "delete", "react", "tail"])]
    pub file: Option<PathBuf>,
    /// With --file: the file name that recipients see [default: the original name, or stdin]
    #[arg(long, value_name = "NAME", requires = "file")]
    pub name: Option<String>,
    /// With --file: a message to send with the file
    #[arg(long, value_name = "TEXT", requires = "file")]
    pub caption: Option<String>,
    /// With --send: reply to the message with this ID (as printed by --json) or permalink
    #[arg(long, value_name = "ID", value_parser = message_id, requires = "send")]
    pub reply_to: Option<MessageId>,
    /// With --send: edit your message with this ID, replacing its text with standard input
    #[arg(long, value_name = "ID", value_parser = message_id, requires = "send")]
    pub edit: Option<MessageId>,
    /// With --send: delete the message with this ID. Standard input is not read
    #[arg(long, value_name = "ID", value_parser = message_id, requires = "send")]
    pub delete: Option<MessageId>,
    /// With --send: react to the message with this ID. The reaction, an emoji or short string, is
    /// read from standard input
    #[arg(long, value_name = "ID", value_parser = message_id, requires = "send")]
    pub react: Option<MessageId>,
    /// Timeout: exit with code 75 if --send has not finished, or --tail has not connected, within
    /// this time. If the cluster has no quorum, the timeout also applies to reaching --count
    #[arg(long, alias = "timeout", value_name = "TIME")]
    #[arg(value_parser = duration, requires = "scripted")]
    pub within: Option<Duration>,
}

pub(super) fn message_id(text: &str) -> Result<MessageId, String> {
    MessageLink::parse_or_id(text)
        .map(|link| link.message)
        .ok_or_else(|| format!("{text:?} is not the ID of a message, nor a link to one"))
}
