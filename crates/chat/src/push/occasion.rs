//! The reasons for a push.

use crate::ids::{ConversationId, Seq};

/// The reason for a push. A smaller value is sent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Occasion {
    Urgent {
        conversation: ConversationId,
        seq: Seq,
        round: u32,
    },
    /// Nobody has acknowledged the user's urgent message, or a bot's in a room that the user owns.
    Unanswered {
        conversation: ConversationId,
        seq: Seq,
    },
    /// An urgent message was deleted after its text had been pushed.
    Withdrawn {
        conversation: ConversationId,
        seq: Seq,
    },
    /// A guess keeps this webhook message from paging the user.
    Caution {
        conversation: ConversationId,
        seq: Seq,
    },
    Test {
        at_ms: u64,
    },
    Unread {
        conversation: ConversationId,
        upto: Seq,
    },
}

/// A push about an urgent message that waits in a subscription's row, because it must outlast the
/// message's record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QueuedPush {
    pub kind: QueuedKind,
    pub conversation: ConversationId,
    pub seq: Seq,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QueuedKind {
    Unanswered,
    Withdrawn,
    Caution,
}

impl QueuedPush {
    pub const fn occasion(self) -> Occasion {
        let Self { kind, conversation, seq } = self;
        match kind {
            QueuedKind::Unanswered => Occasion::Unanswered { conversation, seq },
            QueuedKind::Caution => Occasion::Caution { conversation, seq },
            QueuedKind::Withdrawn => Occasion::Withdrawn { conversation, seq },
        }
    }

    /// One push per conversation is enough to make the user look there.
    pub(crate) fn replaces(self, older: Self) -> bool {
        self.kind != QueuedKind::Withdrawn && Self { seq: older.seq, ..self } == older
    }
}
