//! Positions of the parts of the chat screen, for every terminal size.

use crate::chat::model::Model;
use ratatui::layout::Rect;

/// Smallest supported size. On a smaller terminal, the screen only says so.
pub(super) const SMALLEST: (u16, u16) = (40, 8);
/// From this width on, the list of conversations is shown.
const WITH_SIDEBAR: u16 = 60;
/// From this width on, the list of members is shown: in rooms, and if there are more than two.
const WITH_MEMBERS: u16 = 100;
const SIDEBAR: u16 = 22;
/// Below this width, the list of conversations is narrower.
const WIDE: u16 = 76;
const NARROW_SIDEBAR: u16 = 16;
const MEMBERS: u16 = 16;
/// Maximum rows of the input.
const INPUT: u16 = 8;
/// Cells before the text of the input.
pub(super) const PROMPT: u16 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Layout {
    /// The list of conversations.
    pub sidebar: Option<Rect>,
    pub header: Rect,
    pub timeline: Rect,
    pub members: Option<Rect>,
    /// The line below the messages, which also shows hints and errors.
    pub rule: Rect,
    /// Connection, unread and queued messages.
    pub status: Rect,
    pub input: Rect,
}

/// Width of the input's text, in cells.
#[must_use]
pub(crate) fn input_width(model: &Model) -> usize {
    usize::from(model.size.0.saturating_sub(PROMPT + 1))
}

impl Layout {
    /// The layout for the model's terminal size; `None` if that is too small.
    #[must_use]
    pub(crate) fn of(model: &Model) -> Option<Self> {
        let (w, h) = model.size;
        if w < SMALLEST.0 || h < SMALLEST.1 {
            return None;
        }
        let rows = model.editor().rows(input_width(model)).0.len();
        let most = INPUT.min(h - 6);
        let input = u16::try_from(rows).unwrap_or(most).clamp(1, most);
        let panes = model.settings.panes;
        let sidebar = match w {
            _ if panes.bare || panes.no_list => 0,
            WIDE.. => SIDEBAR,
            WITH_SIDEBAR.. => NARROW_SIDEBAR,
            _ => 0,
        };
        let many = model.current().is_some_and(|chat| match chat.role() {
            Some(role) => role.is_present(),
            None => chat.members.len() > 2,
        });
        let members = if w >= WITH_MEMBERS && many && !panes.bare { MEMBERS } else { 0 };
        let body = h - input - 2;
        let middle = w - sidebar - members;
        let some = |rect: Rect| (rect.width > 0).then_some(rect);
        Some(Self {
            sidebar: some(Rect::new(0, 0, sidebar, body)),
            header: Rect::new(sidebar, 0, middle, 1),
            timeline: Rect::new(sidebar, 1, middle, body - 1),
            members: some(Rect::new(w - members, 0, members, body)),
            rule: Rect::new(0, body, w, 1),
            status: Rect::new(0, body + 1, w, 1),
            input: Rect::new(0, body + 2, w, input),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::tz::TimeZone;

    #[test]
    fn the_parts_fill_every_screen_without_overlap() {
        for w in 1..=160 {
            for h in 1..=60 {
                let mut model = Model::new("alice".into(), TimeZone::UTC, (w, h), 0);
                model.home.set(&"x\n".repeat(usize::from(h)));
                let Some(l) = Layout::of(&model) else {
                    assert!(w < 40 || h < 8, "{w}x{h}");
                    continue;
                };
                let parts = [Some(l.header), Some(l.timeline), Some(l.rule), Some(l.status)];
                let parts = parts.into_iter().chain([Some(l.input), l.sidebar, l.members]);
                let cells: u32 = parts.flatten().map(|r| r.area()).sum();
                assert_eq!(cells, u32::from(w) * u32::from(h), "{w}x{h}");
                assert!(l.timeline.height >= 2 && l.timeline.width >= 38, "{w}x{h}");
                assert!(l.members.is_none(), "nobody is there");
                assert_eq!(l.sidebar.is_some(), w >= 60);
            }
        }
    }
}
