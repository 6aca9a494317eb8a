//! How many replies a message has. Without a current count of the servers, the loaded replies are
//! counted.

use super::Chat;
use super::message::Message;
use super::reply_counts::ReplyCount;
use rustchat_chat::ids::Seq;
use std::ops::Range;

/// At most this many loaded replies are counted, because that happens for every frame.
const MOST_LOADED: usize = 200;

impl Chat {
    /// Counts the replies to a message among the messages up to `last_seq`.
    pub(crate) fn reply_count(&self, seq: Seq, message: &Message) -> ReplyCount {
        let counted = self.thread_sizes.of(seq);
        if counted.is_exact {
            return counted;
        }
        if message.is_quiet() || message.thread_parent().is_some() {
            // It begins no thread, unless the servers have said so.
            return ReplyCount { is_exact: counted.replies == 0, ..counted };
        }
        let loaded: Vec<_> = self.messages.replies_to(message.id).take(MOST_LOADED).collect();
        let is_exact =
            loaded.len() < MOST_LOADED && self.messages.gaps(seq..self.last_seq.next()).is_empty();
        let present = loaded.iter().filter(|(_, reply)| !self.is_gone(reply)).count() as u64;
        let replies = if is_exact { present } else { present.max(counted.replies) };
        ReplyCount { replies, is_exact }
    }

    /// Whether a request is in flight while one of these messages lacks an exact count.
    pub(crate) fn awaits_reply_counts(&self, seqs: Range<Seq>) -> bool {
        self.thread_sizes.is_asking()
            && self.messages.range(seqs).any(|(seq, it)| !self.reply_count(*seq, it).is_exact)
    }
}
