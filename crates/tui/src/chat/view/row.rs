//! The rows of the timeline: laid out, but not drawn yet.

use crate::cells;
use crate::chat::model::MessageState;
use crate::chat::text::lines::{LineKind, MarkedLine};
use crate::theme::Role;
use rustchat_chat::ids::{Seq, UserId};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Row {
    /// The beginning of the conversation.
    Start,
    /// The beginning of a day.
    Date(String),
    /// The line above the unread messages, with their number.
    Unread(u64),
    /// Messages that are not loaded: first and last sequence number.
    Gap(Seq, Seq),
    /// The author and the time above a message, where they do not fit beside it.
    Name {
        author: Author,
        time: String,
        /// Only in the bare view, which has no column for it.
        sign: Option<Sign>,
        selected: bool,
    },
    Text(TextRow),
    /// A line about changes of the room.
    Note {
        /// Only on the first line; empty if the time is not shown.
        time: Option<String>,
        text: String,
    },
    /// A line from the program.
    Notice(String),
}

impl Row {
    pub(super) const fn is_selected(&self) -> bool {
        matches!(
            self,
            Self::Name { selected: true, .. } | Self::Text(TextRow { selected: true, .. })
        )
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Author {
    /// `None` for the user.
    pub user: Option<UserId>,
    pub name: String,
}

/// The mark before the first line of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sign {
    State(MessageState),
    Mention,
}

/// Text that the program adds to a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Label {
    pub text: String,
    pub role: Role,
}

impl Label {
    pub(super) fn new(text: impl Into<String>, role: Role) -> Self {
        Self { text: text.into(), role }
    }
}

/// A line of a message.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TextRow {
    /// Beside the text; empty if it is not shown in this row.
    pub time: String,
    /// Beside the text.
    pub author: Option<Author>,
    pub sign: Option<Sign>,
    /// Of code, only the visible part.
    pub line: MarkedLine,
    /// The line of code continues beyond the left edge.
    pub has_more_left: bool,
    pub has_more_right: bool,
    /// These follow the text, such as reactions.
    pub labels: Vec<Label>,
    /// At the right edge: how many members have read the message.
    pub receipt: String,
    /// The message mentions the user.
    pub mention: bool,
    pub selected: bool,
    /// The message is deleted or refused.
    pub is_faint: bool,
}

impl TextRow {
    /// Cells from the start of the text to the end of the labels; `None` if nothing may follow.
    pub(super) fn used(&self) -> Option<usize> {
        let labels: usize = self.labels.iter().map(|label| cells::width(&label.text)).sum();
        (self.line.kind == LineKind::Prose).then_some(self.line.width() + labels)
    }
}
