//! The translator's queries for stored history.

use rustchat_chat::ids::{ConversationId, LogIndex, MessageId, Seq, SeqRange};
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::rooms::note::Note;

/// A history read on behalf of the logged-in user.
#[derive(Clone, Copy, Debug)]
pub enum Query {
    /// The last seq that each conversation had at this log index.
    SeqsAt(LogIndex),
    /// The last seq that the conversation had at this time.
    SeqAtTime(ConversationId, u64),
    Messages(ConversationId, SeqRange),
    /// The user's reactions to a message.
    OwnReactions(ConversationId, MessageId),
    /// The note about the user's invitation to a room, or about the end of their membership.
    OwnNote(ConversationId),
    History(Selection),
}

/// The result of a query: seqs or messages.
#[derive(Debug, Default)]
pub struct QueryResult {
    pub seqs: Vec<(ConversationId, Seq)>,
    /// In order of seq, one for each message.
    pub runs: Vec<Run>,
    /// The conversations that `seqs` lacks, because the servers that hold them do not answer.
    pub unavailable: Vec<ConversationId>,
    /// The whole query has failed, because the servers that hold its messages do not answer.
    pub is_unavailable: bool,
}

/// A position in a conversation's history.
#[derive(Clone, Copy, Debug)]
pub enum Anchor {
    Start,
    End,
    Message(MessageId),
    Seq(Seq),
    /// Milliseconds of UNIX time.
    Time(u64),
}

/// The messages that a `CHATHISTORY` command asks for.
#[derive(Clone, Copy, Debug)]
pub struct Selection {
    pub conversation: ConversationId,
    pub from: Anchor,
    /// The messages between the anchors that are nearest to `from`; with `None`, those around it.
    pub towards: Option<Anchor>,
    pub limit: usize,
    /// Includes joins, topics, modes and reactions.
    pub events: bool,
    pub deletions: bool,
}

impl Selection {
    /// Whether the client is shown this body. Others must not count towards the limit, because
    /// clients treat a short page as the end of the history.
    pub fn includes(&self, body: &Body) -> bool {
        match body.kind {
            BodyKind::Deleted => false,
            BodyKind::Deletion => self.deletions,
            BodyKind::Reaction => self.events,
            BodyKind::Note => {
                self.events && !matches!(Note::of(body), None | Some(Note::Invited(_)))
            }
            _ => true,
        }
    }
}

/// Whether a message in a page counts towards the limit. The specification exempts redactions.
pub fn is_counted(message: &Run) -> bool {
    message.bodies.iter().all(|body| body.kind != BodyKind::Deletion)
}
