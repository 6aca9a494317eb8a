//! How many replies a message has. Without a current count of the servers, the loaded replies are
//! counted.

use super::Chat;
use super::message::Message;
use super::reply_counts::Counted;
use rustchat_chat::ids::Seq;

/// At most this many loaded replies are counted, because that happens for every frame.
const MOST_LOADED: usize = 200;

impl Chat {
    /// Such as `3 replies`, or `3+ replies` if there may be more; `None` unless the message begins
    /// a thread.
    pub(crate) fn replies_text(&self, seq: Seq, message: &Message) -> Option<String> {
        let Counted { replies: counted, is_exact, is_current } = self.thread_sizes.of(seq);
        let (count, may_be_more) = if is_exact && is_current || message.thread_parent().is_some() {
            (counted, false)
        } else {
            let loaded: Vec<_> = self.messages.replies_to(message.id).take(MOST_LOADED).collect();
            let has_all = loaded.len() < MOST_LOADED
                && self.messages.gaps(seq..self.last_seq.next()).is_empty();
            let present = loaded.iter().filter(|(_, reply)| !self.is_gone(reply)).count() as u64;
            if has_all { (present, false) } else { (present.max(counted), !is_exact) }
        };
        match (count, may_be_more) {
            (0, _) => None,
            (1, false) => Some("1 reply".to_owned()),
            (_, false) => Some(format!("{count} replies")),
            (_, true) => Some(format!("{count}+ replies")),
        }
    }
}
