//! Everything that an update asks the program to do.

use super::model::ChatKey;
use super::model::conversation::tray::Upload;
use super::model::memory::Memory;
use super::request::{AnyRequest, Handler, Request};
use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::messages::Body;
use rustchat_client_core::{PresenceSettings, Recipient, SearchQuery};

/// Work for the program after an update.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// Store messages in the outbox and send them, in this order.
    Write {
        chat: ChatKey,
        to: Recipient,
        bodies: Vec<Body>,
    },
    /// Run a request, and pass its output to its handler. See [`Effect::request`].
    Request(AnyRequest<Self>),
    /// Start or stop a search.
    Search(SearchEffect),
    /// Send, save or show a file.
    File(FileEffect),
    /// Report how far the user has read.
    Mark {
        conversation: ConversationId,
        /// Sequence number of the last message read.
        read: Seq,
    },
    /// Change the presence settings.
    SetPresence(PresenceSettings),
    /// The user is writing in this conversation.
    Writing(ConversationId),
    /// Save this for the next start.
    Remember(Memory),
    /// Carry out a terminal operation other than drawing.
    Display(DisplayChange),
    /// Let the user change this text in their editor.
    Compose(String),
    /// Connect to another server.
    Reconnect,
    /// Redraw every cell.
    Redraw,
    /// Return the terminal to the shell until the user comes back.
    Suspend,
    Quit,
}

impl Effect {
    /// Runs a request. A later update passes its output to `handler`.
    pub(crate) fn request<R: Request>(request: R, handler: impl Handler<R::Output, Self>) -> Self {
        Self::Request(AnyRequest::new(request, handler))
    }
}

/// A terminal operation other than drawing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DisplayChange {
    /// Set the title. An empty one restores the original title.
    Title(String),
    /// Notify the user of new messages.
    Notify(Notification),
    /// Put this text into the clipboard.
    Copy(String),
    /// Turn mouse reporting on or off. While it is off, the mouse selects text.
    Mouse(bool),
    /// Draw with this theme; `None` picks one that suits the terminal. The name is valid.
    Theme(Option<String>),
    /// Read the settings again.
    Reload,
}

/// A notification. Its texts are printable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Notification {
    /// The conversation, or the program's name if there are several.
    pub title: String,
    pub text: String,
    pub kind: NotificationKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NotificationKind {
    Conversation,
    /// It covers several conversations.
    Summary,
    /// A round of an urgent message.
    Urgent,
    /// Nobody has acknowledged an urgent message of the user.
    Unanswered,
    /// A new device, wrong codes, or a missing second factor.
    Security,
}

/// An operation of the search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SearchEffect {
    /// Start a search, and cancel the previous one.
    Start {
        /// Returned with the results.
        number: u32,
        query: SearchQuery,
    },
    /// End the search.
    Stop,
}

/// An operation on files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum FileEffect {
    /// Store files in the outbox and send them.
    Upload {
        to: Recipient,
        upload: Upload,
    },
    /// Stop reading the files of the upload with this ID.
    Discard(u64),
    Save {
        message: MessageId,
        to: Destination,
    },
    /// Load this message's file for the viewer, and stop loading the previous one.
    View(Option<MessageId>),
    /// As `View`, whatever the file contains.
    ViewAsText(MessageId),
}

/// The place in which a file is saved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Destination {
    /// A new file or a directory. It may begin with `~`.
    Path(String),
    Downloads,
    /// As `Downloads`, and the desktop opens it.
    Desktop,
}
