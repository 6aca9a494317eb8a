//! Everything that can happen to the chat: keys, client events, time, and the answers to effects.

use super::effect::Effect;
use super::model::ChatKey;
use super::model::conversation::tray::{AttachedFiles, LocalFile};
use super::model::transfers::Progress;
use super::model::viewer::Viewed;
use super::request::Answer;
use super::settings::{Graphics, Settings};
use crossterm::event::{KeyEvent, MouseEvent};
use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::messages::{Body, Run};
use rustchat_client_core::{ClientError, ClientEvent, LocalId, SearchError, SearchPart};

/// Input of `update`.
#[derive(Debug)]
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
    /// See [`rustchat_client_core::Client::has_threads`].
    HasThreads(bool),
    /// The answer to `Effect::Request`.
    Answer(Answer<Effect>),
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
    /// These messages, which have just arrived, are from this device.
    Sent(Run),
    /// Results of `SearchEffect::Start`.
    SearchPart {
        number: u32,
        part: Result<SearchPart, SearchError>,
    },
    File(FileMsg),
    /// Drafts cannot be saved, for this reason.
    SaveFailed(String),
    /// The user's settings were read again.
    Settings(Box<Result<Settings, String>>),
    /// The status text of an effect, which may be empty, or why it failed.
    EffectDone(Result<String, String>),
    /// The answer to `Effect::Compose`: the new text, or why there is none.
    Composed(Result<String, String>),
}

/// The answers to `FileEffect::Upload`.
#[derive(Clone, Debug)]
pub(crate) enum UploadStep {
    /// The command names these files.
    Found { files: Vec<LocalFile>, caption: String },
    /// The command may mean these files, with the caption of the last. Nothing is sent.
    Unclear(Vec<AttachedFiles>),
    /// The next file is in the outbox. It may come with a warning for the sender.
    Stored(Option<String>),
    /// The other files are not sent.
    Failed(String),
}

/// The answers to `FileEffect`, and what else concerns files.
#[derive(Clone, Debug)]
pub(crate) enum FileMsg {
    Upload {
        id: u64,
        step: UploadStep,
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
    /// The terminal has said which it is.
    Graphics(Graphics),
}
