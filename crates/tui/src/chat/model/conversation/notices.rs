//! Lines from the program in a conversation. Related failover events share one line.

use rustchat_chat::ids::Seq;
use rustchat_client_core::LocalId;
use std::ops::Deref;

/// Events this close together share one notice, in milliseconds.
const MERGE_WINDOW_MS: u64 = 60_000;
/// Parts shown of such a notice. Longer ones keep the first part and the newest ones.
const MERGED_PARTS: usize = 6;
/// Notices kept per conversation.
const NOTICES: usize = 50;

/// A line from the program in a conversation, such as a failover or the answer to a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Notice {
    /// Sequence number of the message it follows.
    pub after: Seq,
    /// The newest unsent own message at that time; the notice stays below it, too.
    pub below: Option<LocalId>,
    /// When the last part was added. Unix time in milliseconds.
    pub at_ms: u64,
    /// Later related events are appended here.
    pub parts: Vec<String>,
    /// Whether later events may be appended.
    pub folds: bool,
}

impl Notice {
    fn is_continued_by(&self, next: &Self) -> bool {
        self.folds
            && next.folds
            && (self.after, self.below) == (next.after, next.below)
            && next.at_ms.saturating_sub(self.at_ms) < MERGE_WINDOW_MS
    }

    fn append(&mut self, next: Self) {
        if self.parts.ends_with(&next.parts) {
            return;
        }
        self.at_ms = next.at_ms;
        self.parts.extend(next.parts);
        if self.parts.len() > MERGED_PARTS {
            self.parts.splice(1..=2, ["…".to_owned()]);
        }
    }
}

/// Oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notices(Vec<Notice>);

impl Notices {
    pub(crate) fn add(&mut self, notice: Notice) {
        match self.0.last_mut() {
            Some(last) if last.is_continued_by(&notice) => last.append(notice),
            _ => self.0.push(notice),
        }
        if self.0.len() > NOTICES {
            self.0.remove(0);
        }
    }

    /// The notices below an unsent message stay below it.
    pub(crate) fn on_committed(&mut self, id: LocalId, seq: Seq) {
        for notice in self.0.iter_mut().filter(|notice| notice.below >= Some(id)) {
            notice.after = notice.after.max(seq);
        }
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}

impl Deref for Notices {
    type Target = [Notice];

    fn deref(&self) -> &[Notice] {
        &self.0
    }
}
