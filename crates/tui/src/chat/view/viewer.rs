//! Draws the full-screen view of a file.

use super::hints::action_keys;
use super::layout::{RULE_MARGIN, viewer_area};
use super::{Painter, files};
use crate::chat::model::Model;
use crate::chat::model::pager::Pager;
use crate::chat::model::viewer::{Picture, Viewed, Viewer};
use crate::theme::Role;
use crate::{cells, paint};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

impl Painter<'_> {
    pub(super) fn viewer(&self, buf: &mut Buffer, screen: Rect, viewer: &Viewer) {
        let area = viewer_area(self.model);
        let detail: String =
            details(&viewer.content, area).iter().flat_map(|it| [" · ", it]).collect();
        let keys = keys(
            self.model,
            &viewer.content,
            usize::from(screen.width).saturating_sub(RULE_MARGIN),
        );
        let free = usize::from(screen.width).saturating_sub(cells::width(&detail) + 4);
        let title = files::short_name(&viewer.file.name, free) + &detail;
        let flash = self.model.flash.as_ref().map(|flash| flash.text.clone());
        let status = Rect { y: screen.bottom() - 1, height: 1, ..screen };
        let above = Rect { height: screen.height - 1, ..screen };
        self.overlay(buf, above, &title, &flash.unwrap_or(keys));
        paint::fill(buf, status, self.style(Role::Text));
        self.status_items(buf, status);
        let note = match &viewer.content {
            Viewed::Text(pager) => return self.pager(buf, area, pager),
            Viewed::Image(image) => match &image.picture {
                Some(picture) => return copy(picture, buf),
                None => "Drawing …".to_owned(),
            },
            Viewed::Loading(_) if !self.model.ready() => "Waiting for a server …".to_owned(),
            Viewed::Loading(progress) => files::bar(*progress),
            Viewed::Binary => {
                "This is neither a text nor a PNG, JPEG, GIF or WebP image".to_owned()
            }
            Viewed::Nothing(why) => why.clone(),
        };
        let rows = cells::wrap(&note, usize::from(area.width) - 4);
        for (y, row) in (area.y + 1..).zip(rows) {
            paint::put(buf, area, (area.x + 2, y), &row, self.style(Role::Text));
        }
    }

    fn pager(&self, buf: &mut Buffer, area: Rect, pager: &Pager) {
        let pattern = pager.pattern();
        for (y, row) in (area.y..).zip(pager.rows(area.as_size())) {
            let mut x = area.x;
            let mut rest = row.as_str();
            while let Some(found) = pattern.as_ref().and_then(|pattern| pattern.find(rest))
                && !found.is_empty()
                && x < area.right()
            {
                x = paint::put(buf, area, (x, y), &rest[..found.start], self.style(Role::Text));
                x = paint::put(buf, area, (x, y), &rest[found.clone()], self.style(Role::Selected));
                rest = &rest[found.end..];
            }
            paint::put(buf, area, (x, y), rest, self.style(Role::Text));
            if cells::width(&row) > usize::from(area.width) {
                paint::put_right(buf, area, y, "›", self.style(Role::Unread));
            }
        }
    }
}

/// The parts of the title after the name.
fn details(content: &Viewed, area: Rect) -> Vec<String> {
    let mut details = Vec::new();
    match content {
        Viewed::Text(pager) => {
            let of = if pager.is_cut { " of its beginning" } else { "" };
            details.push(format!("{}%{of}", pager.percent(area.as_size())));
            details.extend(pager.formats.iter().copied().map(str::to_owned));
        }
        Viewed::Image(image) => {
            details.push(format!("{}×{}", image.size.0, image.size.1));
            if image.is_animated {
                details.push("first frame of an animation".to_owned());
            }
            if image.zoom.factor > 1 {
                details.push(format!("zoom {}×", image.zoom.factor));
            }
        }
        Viewed::Loading(_) | Viewed::Binary | Viewed::Nothing(_) => {}
    }
    details
}

/// Names the keys, or shows the end of the query in `width` cells.
fn keys(model: &Model, content: &Viewed, width: usize) -> String {
    let name = |first: &str, shortcuts: &[(char, &str)]| {
        [vec![first.to_owned()], action_keys(model, shortcuts)].concat().join(", ")
    };
    match content {
        Viewed::Text(Pager { typed: Some(query), .. }) => {
            let query = cells::expand(query, &mut 0);
            let hidden = (cells::width(&query) + "Search: _".len()).saturating_sub(width);
            format!("Search: {}_", cells::skip(&query, hidden))
        }
        Viewed::Text(_) => name("Esc closes, typing searches", &[('n', "next"), ('s', "saves")]),
        Viewed::Image(_) => name("Esc closes, arrows move", &[('+', "zooms"), ('s', "saves")]),
        Viewed::Binary | Viewed::Nothing(_) => {
            name("Esc closes, Enter shows it as text anyway", &[('s', "saves")])
        }
        Viewed::Loading(_) => name("Esc closes", &[('s', "saves")]),
    }
}

/// The cells bypass [`paint`]: they are made from pixels, and hold nothing else of the file.
fn copy(picture: &Picture, buf: &mut Buffer) {
    if buf.area.intersection(picture.cells.area) == picture.cells.area {
        picture.cells.area.positions().for_each(|at| buf[at] = picture.cells[at].clone());
    }
}
