//! Draws the search over the timeline. The lists beside it stay.

use super::names::Names;
use super::{Painter, urgent};
use crate::chat::model::Model;
use crate::chat::model::conversation::preview::unjoined_label;
use crate::chat::model::overlay::Layer;
use crate::chat::model::search::{Hit, SearchProgress};
use crate::chat::model::urgent::without_marker;
use crate::theme::Role;
use crate::{cells, paint};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use rustchat_chat::search::Pattern;
use rustchat_chat::text::printable;

/// Cells of the widest date, such as `2026-12`.
const DATE: usize = 7;
/// Cells for a result's time, author and text. With fewer, the text has a row of its own.
const BESIDE_TITLE: usize = 53;
/// Hints on the query syntax, shown while there are no results.
const HINTS: [&str; 8] = [
    "Type words, or parts of words.",
    "from:bob  in:#ops  after:2h  before:2026-12-01",
    "narrow the search, and work without words, too.",
    "",
    "\"two words\" in quotes are searched as a phrase.",
    "word:INC-42 finds INC-42, but not INC-420.",
    "-from:bob  -in:#alerts  leave messages out.",
    "Public rooms that you are not in are searched, too.",
];
/// The syntax in one line.
const SYNTAX: &str = "word:db1  from:bob  -from:bob  in:#ops  -in:#ops  after:2h";

/// The line below the results: what they lack, or else the syntax. `None` unless the search is open.
pub(super) fn hint(model: &Model) -> Option<String> {
    let text = model.search.caveat.map_or(SYNTAX, |caveat| caveat.text());
    model.overlays.has(Layer::Search).then(|| text.to_owned())
}

impl Painter<'_> {
    pub(crate) fn search(&self, buf: &mut Buffer) {
        let search = &self.model.search;
        let header = self.layout.header;
        let area = self.layout.timeline;
        for part in [header, area] {
            paint::fill(buf, part, self.style(Role::Text));
        }
        let x =
            paint::put(buf, header, (header.x + 1, header.y), "search", self.style(Role::Title));
        let keys = match search.hits.is_empty() {
            true => "Esc closes",
            false => "Enter opens the message, Esc closes",
        };
        self.search_toggles(buf);
        // Without a line below the header, the toggles take the place of the keys.
        let fits = usize::from(header.right().saturating_sub(x)) > keys.len() + 2;
        if fits && self.layout.header_rule.is_some() {
            let right = Rect { width: header.width - 1, ..header };
            paint::put_right(buf, right, header.y, keys, self.style(Role::Dim));
        }
        if search.progress == SearchProgress::Nothing {
            for (y, hint) in (area.top()..area.bottom()).zip(HINTS) {
                paint::put(buf, area, (area.x + 2, y), hint, self.style(Role::Dim));
            }
            return;
        }
        let page = page(self.model, area);
        let height = hit_height(self.model, area);
        let unjoined: Vec<_> = search.rooms.values().map(|it| format!("#{}", it.name)).collect();
        let titles = self.model.chats.iter().map(|chat| &chat.title).chain(&unjoined);
        let names: Names<'_> = titles.map(String::as_str).collect();
        let first = search.selected / page * page;
        let shown = search.hits.iter().enumerate().skip(first).take(page);
        for (y, (at, hit)) in (area.top()..area.bottom() - 1).step_by(height.into()).zip(shown) {
            self.hit(buf, Rect { y, height, ..area }, hit, &names, at == search.selected);
        }
        self.long_failure(buf, area);
        let line = self.style(Role::Rule);
        paint::rule(buf, area, area.bottom() - 1, &self.progress(), line, self.style(Role::Dim));
    }

    /// Draws an error in full if the last row cuts it off.
    fn long_failure(&self, buf: &mut Buffer, area: Rect) {
        let search = &self.model.search;
        let SearchProgress::Failed(why) = &search.progress else { return };
        let rows = cells::wrap(why, usize::from(area.width).saturating_sub(4));
        if rows.len() > 1 && search.hits.is_empty() {
            for (y, row) in (area.top()..area.bottom() - 1).zip(rows) {
                paint::put(buf, area, (area.x + 2, y), &row, self.style(Role::Error));
            }
        }
    }

    fn hit(&self, buf: &mut Buffer, row: Rect, hit: &Hit, names: &Names<'_>, is_selected: bool) {
        let style = |role| self.style(if is_selected { Role::Selected } else { role });
        if is_selected {
            paint::fill(buf, row, style(Role::Selected));
            paint::put(buf, row, (row.x, row.y), ">", style(Role::Selected));
        }
        paint::put(buf, row, (row.x + 2, row.y), &self.day(hit.at_ms), style(Role::Dim));
        let width = DATE.max(self.model.settings.clock.width());
        let mut x = row.x + 3 + u16::try_from(width).unwrap_or(0);
        let most = usize::from(row.width / 4);
        let (title, author) = hit.origin(self.model);
        // Omit the conversation's name if it is the author's, as in most direct conversations.
        let title = title.filter(|title| *title != author);
        if let Some(title) = title {
            x = paint::put(
                buf,
                row,
                (x, row.y),
                &names.shorten(&title, 2 * most),
                style(Role::Dim),
            ) + 1;
        }
        if let Some(label) = hit.label(self.model) {
            x = paint::put(buf, row, (x, row.y), &format!("({label})"), style(Role::Dim)) + 1;
        }
        let author = format!("{}:", cells::clip(&author, most));
        x = paint::put(buf, row, (x, row.y), &author, style(Role::Own)) + 1;
        if row.height > 1 {
            x = row.x + 4;
        }
        let y = row.bottom() - 1;
        let available = |x: u16| usize::from(row.right().saturating_sub(x));
        if let Some(badge) = hit.urgency.map(urgent::badge) {
            x = paint::put(buf, row, (x, y), &badge.text, self.style(badge.role)) + 1;
        }
        let parts = excerpt(
            without_marker(hit.urgency, &hit.text),
            &self.model.search.pattern,
            available(x),
        );
        for (part, role) in parts.iter().zip([Role::Text, Role::Title, Role::Text]) {
            x = paint::put(buf, row, (x, y), &cells::clip(part, available(x)), style(role));
        }
    }

    /// The time for a message from today, the day for one from this year, else year and month.
    fn day(&self, at_ms: u64) -> String {
        let at = self.model.local(at_ms);
        let now = self.model.local(self.model.now_ms);
        if at.date() == now.date() {
            return self.model.settings.clock.text(&at).trim_start().to_owned();
        }
        at.strftime(if at.year() == now.year() { "%-d %b" } else { "%Y-%m" }).to_string()
    }

    fn progress(&self) -> String {
        let search = &self.model.search;
        let found = match search.hits.len() {
            0 => "nothing found".to_owned(),
            count => format!("{count} found"),
        };
        match &search.progress {
            SearchProgress::Nothing => String::new(),
            SearchProgress::Looking(_) if search.next_pattern.is_some() => "searching …".to_owned(),
            SearchProgress::Looking(0) => format!("{found} so far, searching …"),
            SearchProgress::Looking(at_ms) => {
                format!("{found} so far, searching before {} …", self.day(*at_ms))
            }
            SearchProgress::Done { more: false } => found,
            SearchProgress::Done { more: true } => format!("{found}; there may be older ones"),
            SearchProgress::Offline => format!("offline: {found} on this machine"),
            SearchProgress::Failed(why) => why.clone(),
        }
    }
}

/// A text on one line, cut so that its first match is in view: the text before the match, the
/// match, and the rest. The rest may be too long.
fn excerpt(text: &str, pattern: &Pattern, available: usize) -> [String; 3] {
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let line = printable(&line);
    let at = pattern.find(&line).unwrap_or(0..0);
    let (before, rest) = line.split_at(at.start);
    let (found, rest) = rest.split_at(at.end - at.start);
    let most = available / 3;
    let mut front = before.to_owned();
    if cells::width(before) > most {
        let mut used = 1;
        let all: Vec<_> = cells::graphemes(before).collect();
        let shown = all.iter().rev().take_while(|(_, width)| {
            used += width;
            used <= most
        });
        let shown = shown.count();
        let end: String = all[all.len() - shown..].iter().map(|(grapheme, _)| *grapheme).collect();
        front = format!("…{end}");
    }
    [front, found.to_owned(), rest.to_owned()]
}

impl Hit {
    /// The name of its conversation, and that of its author.
    pub(crate) fn origin(&self, model: &Model) -> (Option<String>, String) {
        let chat = model.chats.by_id(self.conversation);
        let author = match chat {
            _ if Some(self.sender) == model.me => model.name.clone(),
            Some(chat) if self.sender_name.is_empty() => chat.roster.name_of(self.sender),
            _ => self.sender_name.clone(),
        };
        let unjoined = || Some(format!("#{}", model.search.rooms.get(&self.conversation)?.name));
        (chat.map(|chat| chat.title.clone()).or_else(unjoined), author)
    }

    /// Marks a hit in a room that the user has not joined.
    pub(crate) fn label(&self, model: &Model) -> Option<&'static str> {
        let is_archived = match model.chats.by_id(self.conversation) {
            Some(chat) if chat.is_live() => return None,
            Some(chat) => chat.is_archived(),
            None => model.search.rooms.get(&self.conversation)?.is_archived,
        };
        Some(unjoined_label(is_archived))
    }
}

fn hit_height(model: &Model, timeline: Rect) -> u16 {
    let titles = model.chats.iter().map(|chat| cells::width(&chat.title));
    let unjoined = model.search.rooms.values();
    let labelled = unjoined.map(|it| format!("#{} ({})", it.name, unjoined_label(it.is_archived)));
    let title = titles.chain(labelled.map(|text| cells::width(&text))).max().unwrap_or(0);
    if usize::from(timeline.width) < title + BESIDE_TITLE && timeline.height > 2 { 2 } else { 1 }
}

/// Number of results in view: the last row shows the progress.
pub(crate) fn page(model: &Model, timeline: Rect) -> usize {
    usize::from(timeline.height.saturating_sub(1) / hit_height(model, timeline)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rustchat_chat::scripts::seeds;

    fn pattern(word: &str) -> Pattern {
        Pattern::new(&[word.to_owned()]).unwrap()
    }

    #[test]
    fn the_match_is_in_view() {
        let text = "after the deploy of 1.4\nthe disk of db2 is full again";
        let [before, found, rest] = excerpt(text, &pattern("DISK"), 30);
        assert_eq!(
            (before.as_str(), found.as_str(), rest.as_str()),
            ("… 1.4 the ", "disk", " of db2 is full again")
        );
        assert_eq!(excerpt("Straße", &pattern("ss"), 30), ["Stra", "ß", "e"]);
        assert_eq!(excerpt("a b", &Pattern::default(), 30), ["", "", "a b"]);
    }

    #[test]
    fn no_text_is_cut_within_a_character() {
        const PARTS: [&str; 6] = ["disk", "日本", "👩‍💻", "e\u{301}", " ", "x\u{1b}[2J"];
        seeds(2_000, |rng| {
            let parts = (0..rng.random_range(0..30)).map(|_| PARTS[rng.random_range(0..6)]);
            let text: String = parts.collect();
            let available = rng.random_range(0..60);
            let [before, found, _] = excerpt(&text, &pattern("disk"), available);
            assert_eq!(found == "disk", text.contains("disk"), "{text:?}");
            assert!(cells::width(&before) <= (available / 3).max(1), "{before:?} in {available}");
        });
    }
}
