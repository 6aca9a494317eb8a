//! Positions of the parts of the chat screen, for every terminal size.

use super::tray;
use crate::cells;
use crate::chat::model::Model;
use ratatui::layout::Rect;

/// Smallest supported size. On a smaller terminal, the screen only says so.
pub(super) const SMALLEST: (u16, u16) = (40, 8);
/// The width of the list of conversations, from each width of the terminal on.
const SIDEBARS: [(u16, u16); 3] = [(110, 24), (76, 22), (60, 16)];
const MEMBERS: u16 = 20;
/// Widest text of an overlay, in cells.
const OVERLAY: u16 = 90;
/// The members are not shown if they would leave less than this for the timeline.
const NARROWEST_TIMELINE: u16 = 38;
/// From this height on, a line separates the title from the messages.
const WITH_HEADER_RULE: u16 = 16;
/// With more rows than this above the input, the newest pin is shown.
const WITH_PIN: u16 = 6;
/// Maximum rows of a hint or an error that does not fit into the line below the messages.
const HINT: usize = 6;
/// Cells of that line that are not available for its text.
pub(super) const RULE_MARGIN: usize = 6;
/// Maximum rows of the files above the input.
const TRAY: u16 = 6;
/// Maximum rows of the input.
const INPUT: u16 = 8;
/// Cells before the text of the input.
pub(super) const PROMPT: u16 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Layout {
    /// The list of conversations.
    pub sidebar: Option<Rect>,
    pub header: Rect,
    /// The newest pin.
    pub pin: Option<Rect>,
    /// The line below the title, with the date of the topmost message.
    pub header_rule: Option<Rect>,
    pub timeline: Rect,
    pub members: Option<Rect>,
    /// The line below the messages, which also shows hints and errors.
    pub rule: Rect,
    /// The rows of a hint or an error that is too long for `rule`.
    pub hint: Option<Rect>,
    /// The urgent message that waits for the user, or a security alert. Empty without either.
    pub banner: Rect,
    /// Connection, unread and queued messages.
    pub status: Rect,
    /// The files that are not in the outbox yet. Empty without any.
    pub tray: Rect,
    pub input: Rect,
}

/// Width of the input's text, in cells.
pub(crate) fn input_width(model: &Model) -> usize {
    usize::from(model.terminal.size.0.saturating_sub(PROMPT + 1))
}

/// The area of a shown file: between its title, and its keys and the status line. Empty if the
/// terminal is too small.
pub(crate) fn viewer_area(model: &Model) -> Rect {
    let (w, h) = model.terminal.size;
    if is_too_small(model) { Rect::ZERO } else { Rect::new(0, 1, w, h - 3) }
}

const fn is_too_small(model: &Model) -> bool {
    model.terminal.size.0 < SMALLEST.0 || model.terminal.size.1 < SMALLEST.1
}

/// The rows of the current hint or error; none if it fits into the line below the messages.
pub(super) fn long_hint(model: &Model) -> Vec<String> {
    let width = usize::from(model.terminal.size.0);
    let text = model.flash.as_ref().map(|flash| &flash.text);
    let text = text.filter(|text| cells::width(text) + RULE_MARGIN > width);
    text.map(|text| cells::wrap(text, width.saturating_sub(2))).unwrap_or_default()
}

impl Layout {
    /// The layout for the model's terminal size; `None` if that is too small.
    pub(crate) fn of(model: &Model) -> Option<Self> {
        let (w, h) = model.terminal.size;
        if is_too_small(model) {
            return None;
        }
        let banner = u16::from(!model.awaiting().is_empty() || !model.security_alerts().is_empty());
        let spare = h - 5 - banner;
        let hint = cells::coordinate(long_hint(model).len().min(HINT)).min(spare - 1);
        let rows = model.editor().rows(input_width(model)).0.len();
        let input = cells::coordinate(rows).clamp(1, INPUT.min(spare - hint.max(1)));
        let panes = model.settings.panes;
        let sidebar = SIDEBARS.iter().find(|(from, _)| w >= *from && !panes.bare && !panes.no_list);
        let sidebar = sidebar.map_or(0, |(_, width)| *width);
        let has_members = model.chats.current().is_some_and(|chat| match chat.role() {
            Some(_) => chat.is_live(),
            None => !chat.roster.members.is_empty(),
        });
        let fits = w - sidebar >= NARROWEST_TIMELINE + MEMBERS;
        let members = if panes.members && has_members && fits && !panes.bare { MEMBERS } else { 0 };
        let tray = tray::rows(model, w.into(), TRAY.min(spare - input - hint).into());
        let tray = cells::coordinate(tray.len());
        let body = h - input - tray - hint - banner - 2;
        let header_rule = u16::from(h >= WITH_HEADER_RULE && body > 3);
        let pin = u16::from(
            body > WITH_PIN && model.chats.current().is_some_and(|it| !it.pins.is_empty()),
        );
        let top = 1 + pin + header_rule;
        let middle = w - sidebar - members;
        let some = |rect: Rect| (!rect.is_empty()).then_some(rect);
        Some(Self {
            sidebar: some(Rect::new(0, 0, sidebar, body)),
            header: Rect::new(sidebar, 0, middle, 1),
            pin: some(Rect::new(sidebar, 1, middle, pin)),
            header_rule: some(Rect::new(sidebar, 1 + pin, middle, header_rule)),
            timeline: Rect::new(sidebar, top, middle, body - top),
            members: some(Rect::new(w - members, 0, members, body)),
            rule: Rect::new(0, body, w, 1),
            hint: some(Rect::new(0, body + 1, w, hint)),
            banner: Rect::new(0, body + hint + 1, w, banner),
            status: Rect::new(0, body + hint + banner + 1, w, 1),
            tray: Rect::new(0, body + hint + banner + 2, w, tray),
            input: Rect::new(0, h - input, w, input),
        })
    }
}

/// Width of an overlay's text on a terminal with this many columns.
pub(super) fn text_width(columns: u16) -> u16 {
    columns.saturating_sub(2).min(OVERLAY)
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::tz::TimeZone;

    #[test]
    #[ignore = "slow: tests/all"]
    fn the_parts_fill_every_screen_without_overlap() {
        for w in 1..=160 {
            for h in 1..=60 {
                let mut model = Model::new("alice".into(), TimeZone::UTC, (w, h), 0);
                model.input.home.set(&"x\n".repeat(usize::from(h)));
                model.show_error("a long error ".repeat(usize::from(w % 20)));
                let Some(l) = Layout::of(&model) else {
                    assert!(w < 40 || h < 8, "{w}x{h}");
                    continue;
                };
                let parts = [Some(l.header), Some(l.timeline), Some(l.rule), Some(l.status)];
                let parts =
                    parts.into_iter().chain([Some(l.input), l.sidebar, l.header_rule, l.hint]);
                let cells: u32 = parts.flatten().map(|r| r.area()).sum();
                assert_eq!(cells, u32::from(w) * u32::from(h), "{w}x{h}");
                assert!(l.timeline.height >= 2 && l.timeline.width >= 38, "{w}x{h}");
                assert!(l.members.is_none(), "nobody is there");
                assert_eq!(l.sidebar.is_some(), w >= 60);
            }
        }
    }
}
