//! Reads of threads.

use rustchat_chat::ids::{ConversationId, MessageId, Seq, UserId};
use rustchat_chat::messages::Run;

/// Requests the thread that a message begins or belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FetchThread {
    pub request: u32,
    pub conversation: ConversationId,
    pub message: MessageId,
    /// Only messages after this seq.
    pub after: Seq,
}

/// A page of a thread.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Thread {
    pub request: u32,
    pub root: MessageId,
    /// The root and the replies in order, then their last edits and their reactions. Each is a run
    /// of its own.
    pub runs: Vec<Run>,
    /// Set if there is another page, which begins after this seq.
    pub more_after: Option<Seq>,
    /// The conversation's last seq when the thread was read.
    pub upto: Seq,
    /// Replies notify the user.
    pub is_following: bool,
    /// Replies may be missing, because servers that store them did not answer.
    pub is_incomplete: bool,
}

/// Requests the sizes of the threads that begin at these seqs, both included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CountReplies {
    pub request: u32,
    pub conversation: ConversationId,
    pub from: Seq,
    pub to: Seq,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplyCounts {
    pub request: u32,
    /// The threads that have replies, in order of their roots.
    pub threads: Vec<ReplyCount>,
    /// The conversation's last seq when the replies were counted.
    pub upto: Seq,
    /// The counts are lower bounds, because servers that store replies did not answer.
    pub is_incomplete: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplyCount {
    /// Seq of the root.
    pub seq: Seq,
    pub root: MessageId,
    /// Without deleted ones.
    pub replies: u64,
    /// Commit time of the last reply, in milliseconds of UNIX time.
    pub last_at_ms: u64,
    /// The writers of the last replies, the latest first.
    pub writers: Vec<UserId>,
}
