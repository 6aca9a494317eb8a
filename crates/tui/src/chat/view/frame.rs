//! The size and the columns of the timeline.

use crate::cells;
use crate::chat::model::{Chat, Model};
use crate::chat::settings::Reading;
use crate::chat::text::lines::{LineKind, MarkedLine};
use ratatui::layout::Rect;
use rustchat_chat::ids::Seq;

/// Stands in for a sequence number: the block after the last message.
pub(super) const TAIL: Seq = Seq::MAX;
/// From this width of the terminal on, names are beside the texts and not above them.
const WIDE_TERMINAL: u16 = 100;
/// The same for the timeline, which the side columns can make narrow.
const WIDE_TIMELINE: u16 = 76;
/// Cells for a time and a name together. A longer name has a row of its own.
const TIME_AND_NAME: usize = 17;
/// Cells for the sign of a message, and the space after it.
const SIGN: usize = 3;

/// The columns of a conversation's timeline, in cells.
#[derive(Clone, Copy, Debug)]
pub(super) struct Columns {
    /// Width of the names beside the texts; `None` if they are above them.
    pub name: Option<usize>,
    /// The start of texts. Nothing that a user writes is further left, except for long links.
    pub text: usize,
    /// Width of the texts.
    pub width: usize,
}

impl Columns {
    /// The column in which this line begins.
    pub(super) fn of(self, line: &MarkedLine) -> usize {
        if line.kind == LineKind::Link { 0 } else { self.text }
    }
}

/// Everything that the timeline depends on, besides the conversation.
#[derive(Clone, Copy)]
pub(crate) struct Frame<'a> {
    pub(super) model: &'a Model,
    /// Cells in a row.
    pub(super) width: usize,
    /// Rows in the window.
    pub(super) height: usize,
    pub(super) reading: Reading,
    /// Shows texts as written and without indentation, for selecting with the mouse.
    pub(super) bare: bool,
    /// Names are beside the texts.
    pub(super) is_wide: bool,
}

impl<'a> Frame<'a> {
    pub(crate) fn new(model: &'a Model, area: Rect) -> Self {
        let bare = model.settings.panes.bare;
        let reading = model.settings.reading;
        let written = Reading { markdown: false, folds: false, ..reading };
        Self {
            model,
            width: usize::from(area.width),
            height: usize::from(area.height),
            reading: if bare { written } else { reading },
            bare,
            is_wide: !bare && model.terminal.size.0 >= WIDE_TERMINAL && area.width >= WIDE_TIMELINE,
        }
    }

    pub(super) fn columns(&self, chat: &Chat) -> Columns {
        if self.bare {
            return Columns { name: None, text: 0, width: self.width };
        }
        let name = self.is_wide.then(|| self.name_width(chat));
        let text =
            name.map_or(0, |name| 1 + self.model.settings.clock.width() + 1 + name + 1) + SIGN;
        Columns { name, text, width: self.width.saturating_sub(text + 1).max(1) }
    }

    fn name_width(&self, chat: &Chat) -> usize {
        let most = TIME_AND_NAME - self.model.settings.clock.width();
        if chat.room.is_some() {
            // A fixed width, so that texts do not shift when members join or leave.
            return most;
        }
        let names =
            chat.roster.members.iter().map(|m| m.name.as_str()).chain([self.model.name.as_str()]);
        names.map(cells::width).max().unwrap_or(0).min(most)
    }

    pub(super) fn time(&self, at_ms: u64) -> String {
        self.model.settings.clock.text(&self.model.local(at_ms))
    }

    pub(super) fn date(&self, at_ms: u64) -> String {
        self.model.local(at_ms).strftime("%a %-d %b %Y").to_string()
    }
}
