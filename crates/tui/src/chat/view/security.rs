//! The banner that warns of a new device, of wrong codes, or of a missing second factor.

use super::Painter;
use crate::theme::Role;
use crate::{cells, paint};
use ratatui::buffer::Buffer;

impl Painter<'_> {
    /// Draws nothing while an urgent message has the banner.
    pub(super) fn security_banner(&self, buf: &mut Buffer) {
        let alerts = self.model.security_alerts();
        let Some((first, others)) = alerts.split_first() else { return };
        if !self.model.awaiting().is_empty() {
            return;
        }
        let area = self.layout.banner;
        let style = self.style(Role::Drill);
        paint::fill(buf, area, style);
        let more = if others.is_empty() { String::new() } else { format!("+{} · ", others.len()) };
        let end = paint::put_right(buf, area, area.y, &format!("  {more}{} ", first.action), style);
        let text = cells::clip(&first.text, usize::from(end.saturating_sub(area.x + 1)));
        paint::put(buf, area, (area.x + 1, area.y), &text, style);
    }
}
