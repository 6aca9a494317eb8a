//! Everything that can happen to the chat: keys, client events, time, and the answers to effects.

use super::effect::{MemberQuery, RoomsFor, TeamsEffect};
use super::model::ChatKey;
use super::model::conversation::tray::{AttachedFiles, LocalFile};
use super::model::list::Collection;
use super::model::transfers::Progress;
use super::model::viewer::{Picture, Viewed};
use super::settings::{Graphics, Settings};
use crossterm::event::{KeyEvent, MouseEvent};
use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::text::message_link::MessageLink;
use rustchat_client_core::{
    ClientError, ClientEvent, FoundUser, LocalId, Saved, SearchError, SearchPart,
};
use rustchat_wire::message::{ConversationInfo, Member, TeamInfo};
use std::sync::Arc;

/// Input of `update`.
#[derive(Clone, Debug)]
pub(crate) enum Msg {
    /// The current Unix time in milliseconds.
    Now(u64),
    Key(KeyEvent),
    /// A whole line, typed in plain mode.
    Line(String),
    Mouse(MouseEvent),
    Paste(String),
    /// The terminal's new columns and rows.
    Resize(u16, u16),
    /// Whether the terminal has focus.
    Focus(bool),
    Client(ClientEvent),
    /// See [`rustchat_client_core::Client::has_paging`].
    HasPaging(bool),
    /// The answer to `Effect::Teams`.
    Teams {
        request: TeamsEffect,
        result: Result<Vec<TeamInfo>, ClientError>,
    },
    /// The client stopped.
    Ended,
    /// Own messages were committed, with consecutive sequence numbers.
    Committed {
        ids: Vec<LocalId>,
        /// ID of the first message; the numbers of the others follow on.
        first: MessageId,
        conversation: ConversationId,
        /// Sequence number of the first message.
        first_seq: Seq,
        /// Unix time in milliseconds.
        at_ms: u64,
    },
    /// Texts could not be stored in the outbox, and are not sent.
    NotSent {
        chat: ChatKey,
        bodies: Vec<Body>,
        why: ClientError,
    },
    /// Waiting messages were withdrawn, except those that a server may already have.
    Withdrawn {
        taken: Vec<LocalId>,
        /// All of those had failed.
        had_failed: bool,
        /// How many could not be withdrawn.
        late: usize,
        /// The last one, for the input of this conversation.
        edit: Option<(ChatKey, Body)>,
    },
    /// The answer to `Effect::Lookup`.
    Found {
        chat: ChatKey,
        result: Result<FoundUser, ClientError>,
    },
    /// The answer to `Effect::History`.
    Page {
        chat: ChatKey,
        result: Result<Vec<Run>, ClientError>,
    },
    /// The answer to `Effect::Quote`.
    Quote {
        chat: ChatKey,
        message: MessageId,
        result: Result<Vec<Run>, ClientError>,
    },
    /// The answer to `Effect::Join`, or why `Effect::Create` failed.
    Joined {
        chat: ChatKey,
        result: Result<ConversationId, ClientError>,
    },
    /// The answer to `Effect::ChangeRoom`.
    RoomChanged {
        command: String,
        /// A status text, which may be empty, or why the change failed.
        result: Result<String, String>,
    },
    /// The answer to `Effect::Invite`.
    Invited {
        /// Each name, and why it was not invited.
        outcomes: Vec<(String, Result<(), String>)>,
    },
    /// The answer to `Effect::Rooms`.
    Rooms {
        search: String,
        purpose: RoomsFor,
        result: Result<Vec<ConversationInfo>, ClientError>,
    },
    /// The answer to `Effect::Members`.
    Members {
        room: ConversationId,
        result: Result<Vec<Member>, ClientError>,
    },
    /// The answer to `Effect::FindMembers`.
    FoundMembers {
        query: MemberQuery,
        result: Result<Vec<(ConversationId, Member)>, ClientError>,
    },
    /// These messages, which have just arrived, are from this device.
    Sent(Run),
    /// The answer to `Effect::Search`.
    Search(SearchMsg),
    File(FileMsg),
    /// The answer to `Effect::Collect`.
    Collected {
        of: Collection,
        result: Result<Vec<Run>, ClientError>,
    },
    /// The answer to `Effect::Thread`.
    Thread {
        message: MessageId,
        as_of: Seq,
        result: Result<Vec<Run>, ClientError>,
    },
    /// The answer to `Effect::MarkUnread`.
    MarkedUnread {
        chat: ChatKey,
        result: Result<(), ClientError>,
    },
    /// The answer to `Effect::SetFavourite`.
    FavouriteSet {
        chat: ChatKey,
        result: Result<(), ClientError>,
    },
    /// The answer to `Effect::MakeLink`.
    LinkMade {
        link: MessageLink,
        page: Option<String>,
    },
    /// The answer to `Effect::FollowLink`.
    LinkFollowed {
        message: MessageId,
        result: Result<LinkTarget, ClientError>,
    },
    /// `Effect::Acknowledge` has failed, as this sentence explains.
    NotAcknowledged(String),
    /// The lines that answer `Effect::Push`.
    Answer(Vec<String>),
    /// Drafts cannot be saved, for this reason.
    SaveFailed(String),
    /// The user's settings were read again.
    Settings(Box<Result<Settings, String>>),
    /// The status text of an effect, which may be empty, or why it failed.
    EffectDone(Result<String, String>),
    /// The answer to `Effect::Inspect`.
    Inspected {
        chat: ChatKey,
        /// Sequence number of the message.
        seq: Seq,
        saved: Saved,
    },
    /// The answer to `Effect::Compose`: the new text, or why there is none.
    Composed(Result<String, String>),
}

#[derive(Clone, Debug)]
pub(crate) enum LinkTarget {
    Message {
        conversation: ConversationId,
        seq: Seq,
        is_deleted: bool,
    },
    /// The link names a room of this name, which the user could join.
    Room(String),
    Missing,
}

/// The answers to `SearchEffect`.
#[derive(Clone, Debug)]
pub(crate) enum SearchMsg {
    Part {
        number: u32,
        part: Result<SearchPart, SearchError>,
    },
    /// The status text of an export, or why it failed.
    Exported(Result<String, String>),
}

/// The answers to `FileEffect::Upload`.
#[derive(Clone, Debug)]
pub(crate) enum UploadStep {
    /// The command names these files.
    Found { files: Vec<LocalFile>, caption: String },
    /// The command may mean these files, with the caption of the last. Nothing is sent.
    Unclear(Vec<AttachedFiles>),
    /// The next file is in the outbox.
    Stored,
    /// The other files are not sent.
    Failed(String),
}

/// The files that a text names.
#[derive(Clone, Debug, Default)]
pub(crate) struct Named {
    pub attachment: AttachedFiles,
    /// Why another of its paths cannot be attached.
    pub problem: Option<String>,
}

/// The answers to `FileEffect`, and what else concerns files.
#[derive(Clone, Debug)]
pub(crate) enum FileMsg {
    Upload {
        id: u64,
        step: UploadStep,
    },
    Completions {
        input: String,
        paths: Vec<String>,
    },
    /// A pasted text names these files.
    Examined(AttachedFiles),
    Attached {
        chat: ChatKey,
        result: Result<Named, String>,
    },
    Saving {
        message: MessageId,
        progress: Progress,
    },
    /// Says where the file went, or why it was not saved.
    Saved {
        message: MessageId,
        result: Result<String, String>,
    },
    Content {
        message: MessageId,
        content: Viewed,
    },
    Picture {
        message: MessageId,
        result: Result<Arc<Picture>, String>,
    },
    /// The terminal has said which it is.
    Graphics(Graphics),
}
