//! Everything that an update asks the program to do.

use super::model::ChatKey;
use super::model::conversation::tray::Upload;
use super::model::list::Collection;
use super::model::memory::Memory;
use super::model::viewer::Canvas;
use image::RgbImage;
use rustchat_chat::command::{Attribute, RoomAction};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, UserId};
use rustchat_chat::messages::Body;
use rustchat_chat::rows::{RoomRole, UnreadMark};
use rustchat_chat::text::message_link::MessageLink;
use rustchat_client_core::export::ExportRequest;
use rustchat_client_core::{LocalId, PresenceSettings, Recipient, SearchQuery};
use std::path::PathBuf;
use std::sync::Arc;

/// Work for the program after an update.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// Store messages in the outbox and send them, in this order.
    Write {
        chat: ChatKey,
        to: Recipient,
        bodies: Vec<Body>,
    },
    /// Withdraw waiting messages.
    Withdraw {
        ids: Vec<LocalId>,
        /// Put the text of the last one into the input of this conversation.
        edit: Option<ChatKey>,
    },
    /// Send failed messages again.
    Retry(Vec<LocalId>),
    /// Find out which user has this name.
    Lookup {
        /// Returned with the answer.
        chat: ChatKey,
        /// In lower case.
        name: String,
    },
    Join {
        /// Returned with the answer.
        chat: ChatKey,
        /// With the `#`.
        name: String,
    },
    Create {
        /// Returned with the answer.
        chat: ChatKey,
        /// With the `#`.
        name: String,
        topic: String,
        private: bool,
    },
    ChangeRoom {
        room: ConversationId,
        order: RoomOrder,
        /// Stands before the reason of a failure. Returned with the answer.
        command: String,
    },
    /// Invite these users, each on their own.
    Invite {
        room: ConversationId,
        names: Vec<String>,
    },
    /// List the rooms whose names contain `search`.
    Rooms {
        search: String,
        purpose: RoomsFor,
    },
    /// List the members of a room.
    Members {
        room: ConversationId,
    },
    FindMembers(MemberQuery),
    /// Request a page of history, from `from` to `to` inclusive, and its later changes.
    History {
        /// Returned with the page.
        chat: ChatKey,
        conversation: ConversationId,
        from: Seq,
        to: Seq,
        /// Whether to read through a quorum.
        current: bool,
    },
    /// Request a message that another one refers to, and its changes.
    Quote {
        /// Returned with the answer.
        chat: ChatKey,
        conversation: ConversationId,
        message: MessageId,
    },
    /// Request the messages for a list.
    Collect(Collection),
    /// Request a message with all its replies.
    Thread {
        conversation: ConversationId,
        message: MessageId,
        /// The conversation's last sequence number. Returned with the answer.
        as_of: Seq,
    },
    SetAttribute {
        attribute: Attribute,
        /// Status text shown on success.
        done: String,
    },
    /// Acknowledge or take an urgent message.
    Acknowledge {
        attribute: Attribute,
        /// Names the message in the outcome, such as `bob in #ops`.
        origin: String,
    },
    MarkUnread {
        /// Returned with the answer.
        chat: ChatKey,
        mark: UnreadMark,
    },
    SetFavourite {
        /// Returned with the answer.
        chat: ChatKey,
        conversation: ConversationId,
        on: bool,
    },
    /// Request the URL of a page, with which the link begins.
    MakeLink(MessageLink),
    /// Look for a link's message where the link says, and then in these conversations.
    FollowLink {
        link: MessageLink,
        others: Vec<ConversationId>,
    },
    Push(PushEffect),
    Teams(TeamsEffect),
    /// Search or export messages.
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
    /// Open this link in the browser.
    OpenLink(String),
    /// Ask the servers where a message is saved.
    Inspect {
        /// Returned with the answer.
        chat: ChatKey,
        conversation: ConversationId,
        seq: Seq,
    },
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

/// The purpose of a request for a list of rooms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RoomsFor {
    /// The open list.
    List,
    /// The first screen of a user without conversations.
    Welcome,
    /// Completing this input.
    Completion(String),
}

/// Asks for the roles of some people in some rooms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MemberQuery {
    pub rooms: Vec<ConversationId>,
    pub names: Vec<String>,
    pub purpose: MembersFor,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MembersFor {
    Whois(UserId),
    /// They were mentioned in this conversation.
    Mentions(ChatKey),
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
}

/// A request that is answered with all teams.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TeamsEffect {
    /// For completion and highlighting.
    Refresh,
    /// Show this team, or all.
    Show(Option<String>),
    Replace {
        team: String,
        members: Vec<String>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PushEffect {
    /// Describe the user's subscriptions.
    Show,
    /// Send a test to each of them.
    Test,
    /// Warn if the servers cannot do all that an urgent message asks for.
    Check,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RoomOrder {
    /// A change of settings, or of the user's own role.
    Action {
        action: RoomAction,
        /// Status text shown on success; empty if the timeline shows the change.
        done: String,
    },
    /// A change of somebody's role.
    Role { name: String, change: RoleChange, done: String },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RoleChange {
    Invite,
    /// With a reason, which may be empty.
    Remove(String),
    Ban,
    Unban,
    Set(RoomRole),
}

impl RoleChange {
    pub(super) fn action(self, user: UserId) -> RoomAction {
        let role = match self {
            Self::Remove(reason) if !reason.is_empty() => {
                return RoomAction::Remove { user, reason };
            }
            Self::Invite => RoomRole::Invited,
            Self::Remove(_) | Self::Unban => RoomRole::None,
            Self::Ban => RoomRole::Banned,
            Self::Set(role) => role,
        };
        RoomAction::SetRole { user, role }
    }
}

/// An operation of the search or the export.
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
    /// Write a conversation to a new file.
    Export { order: ExportRequest, file: PathBuf },
    /// Write this export of the loaded messages to a new file.
    ExportLoaded { text: String, file: PathBuf },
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
    /// List the paths that begin with `path`.
    Complete {
        /// The input before the cursor. Returned with the answer.
        input: String,
        path: String,
    },
    /// Find out whether this text names files.
    Examine(String),
    /// Find the files that `text` names, or else read an image from the clipboard.
    Attach {
        chat: ChatKey,
        text: String,
        image_name: String,
    },
    Save {
        message: MessageId,
        to: Destination,
    },
    /// Save this machine's copy of a file that is not sent.
    SaveUnsent {
        id: LocalId,
        to: Destination,
    },
    /// Load this message's file for the viewer, and stop loading the previous one.
    View(Option<MessageId>),
    /// As `View`, whatever the file contains.
    ViewAsText(MessageId),
    /// Make a picture of this message's image.
    Draw {
        message: MessageId,
        pixels: Arc<RgbImage>,
        canvas: Canvas,
    },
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
