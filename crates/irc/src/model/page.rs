//! The ends of a full page of history.

use crate::query::Anchor;
use rustchat_chat::ids::Seq;
use rustchat_chat::messages::Run;

/// Many messages can have the same millisecond. A client that continues at the time of a page's
/// end would skip the rest of them, so that time stands for the message there.
pub(crate) struct PageEnds {
    oldest: End,
    newest: End,
}

struct End {
    at_ms: u64,
    seq: Seq,
}

impl PageEnds {
    pub(crate) const fn new(oldest: &Run, newest: &Run) -> Self {
        Self {
            oldest: End { at_ms: oldest.at_ms, seq: oldest.first_seq },
            newest: End { at_ms: newest.at_ms, seq: newest.first_seq },
        }
    }

    /// The anchor for a request that continues this page.
    pub(crate) fn continued(&self, from: Anchor, towards: Anchor) -> Option<Anchor> {
        let Anchor::Time(time) = from else { return None };
        let end = match towards {
            Anchor::Start => &self.oldest,
            Anchor::Time(limit) if limit < time => &self.oldest,
            Anchor::Time(_) | Anchor::End => &self.newest,
            Anchor::Message(_) | Anchor::Seq(_) => return None,
        };
        (end.at_ms == time).then_some(Anchor::Seq(end.seq))
    }
}
