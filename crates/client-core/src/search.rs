//! Parses search queries such as `disk "no space" word:db1 from:bob -in:#alerts after:2h`.

mod saved;

use jiff::Timestamp;
use jiff::civil::{DateTime, Time};
use jiff::tz::TimeZone;
use rustchat_chat::limits;
use rustchat_chat::search::Pattern;
use rustchat_chat::text::units;

/// The conditions that can be typed, without the colon.
const KEYS: &[&str] = &["from", "in", "before", "after", "word", "-from", "-in"];
/// Those of version 0.4.0.
const RELEASED_KEYS: &[&str] = &["from", "in", "before", "after"];

/// The conditions of a search. Empty texts and zeros set no condition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SearchQuery {
    /// A matching text contains all of these. They may be parts of words and may have spaces; case,
    /// accents and typographic variants do not matter.
    pub words: Vec<String>,
    /// `name` or `name@cluster`.
    pub author: String,
    /// `#room`, or the name of the other user of a direct conversation.
    pub place: String,
    /// Committed at this time or later, in milliseconds of UNIX time.
    pub after_ms: u64,
    /// Committed before this time.
    pub before_ms: u64,
    /// Maximum number of results.
    pub limit: u32,
    /// Further words, which must not be parts of longer ones.
    pub whole_words: Vec<String>,
    pub excluded_authors: Vec<String>,
    pub excluded_places: Vec<String>,
    /// Leaves out the messages of bots and webhooks.
    pub hide_bots: bool,
    /// Also searches the public rooms that the user has not joined. Needs
    /// [`StartOptions::read_public_rooms`](crate::StartOptions::read_public_rooms).
    pub public_rooms: bool,
}

/// Why a text is not a valid query.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    #[error("type what to look for, such as: disk full from:bob in:#ops after:2h")]
    Empty,
    #[error("from: wants a name such as bob")]
    Author,
    #[error("in: wants a room such as #ops, or a name such as bob")]
    Place,
    #[error("word: wants a word such as db1")]
    Word,
    /// The value of this condition is not a time.
    #[error("{0}: wants a date such as 2026-12-01, or 2h")]
    Time(&'static str),
    /// This condition appears twice.
    #[error("{0}: can be given only once")]
    Twice(&'static str),
    #[error("after: must be earlier than before:")]
    Order,
    #[error("the search has too many words, or too long ones")]
    Long,
    /// A word that is empty once accents are removed.
    #[error("no text can contain {0}")]
    Nothing(String),
}

impl SearchQuery {
    /// Reads a typed query. Times such as `2h` and `2026-12-01` are resolved with `now_ms` and
    /// `zone`.
    ///
    /// # Errors
    /// See [`QueryError`], whose texts are for people.
    pub fn parse(text: &str, now_ms: u64, zone: &TimeZone) -> Result<Self, QueryError> {
        Self::parse_with(KEYS, text, now_ms, zone)
    }

    /// Like [`SearchQuery::parse`], but newer conditions are words, as in version 0.4.0.
    ///
    /// # Errors
    /// See [`QueryError`].
    pub fn parse_released(text: &str, now_ms: u64, zone: &TimeZone) -> Result<Self, QueryError> {
        Self::parse_with(RELEASED_KEYS, text, now_ms, zone)
    }

    fn parse_with(
        keys: &[&'static str],
        text: &str,
        now_ms: u64,
        zone: &TimeZone,
    ) -> Result<Self, QueryError> {
        let mut query = Self::default();
        for (key, value) in parts(keys, text) {
            match key {
                Some(key) => query.set(key, value, now_ms, zone)?,
                None => query.words.push(value.to_owned()),
            }
        }
        query.check()
    }

    /// Treats every word as if it had been typed with `word:`.
    #[must_use]
    pub fn with_whole_words(mut self) -> Self {
        self.whole_words.append(&mut self.words);
        self
    }

    /// The conditions on the text.
    pub fn pattern(&self) -> Pattern {
        Pattern::with_whole_words(&self.words, &self.whole_words).unwrap_or_default()
    }

    fn set(
        &mut self,
        key: &'static str,
        value: &str,
        now_ms: u64,
        zone: &TimeZone,
    ) -> Result<(), QueryError> {
        let name = value.trim_start_matches('@');
        let is_first = match key {
            "from" | "-from" if name.is_empty() => return Err(QueryError::Author),
            "in" | "-in" if name.is_empty() => return Err(QueryError::Place),
            "word" if value.trim().is_empty() => return Err(QueryError::Word),
            "word" | "-from" | "-in" => {
                match key {
                    "word" => self.whole_words.push(value.to_owned()),
                    "-from" => self.excluded_authors.push(name.to_owned()),
                    _ => self.excluded_places.push(name.to_owned()),
                }
                true
            }
            "from" => std::mem::replace(&mut self.author, name.to_owned()).is_empty(),
            "in" => std::mem::replace(&mut self.place, name.to_owned()).is_empty(),
            _ => {
                let at_ms = point_in_time(value, now_ms, zone).ok_or(QueryError::Time(key))?;
                let limit = if key == "after" { &mut self.after_ms } else { &mut self.before_ms };
                std::mem::replace(limit, at_ms.max(1)) == 0
            }
        };
        if is_first { Ok(()) } else { Err(QueryError::Twice(key)) }
    }

    fn check(self) -> Result<Self, QueryError> {
        if self == Self::default() {
            return Err(QueryError::Empty);
        }
        if self.before_ms > 0 && self.after_ms >= self.before_ms {
            return Err(QueryError::Order);
        }
        let words = || self.words.iter().chain(&self.whole_words);
        let bytes: usize = words().map(String::len).sum();
        let longest =
            words().count().max(self.excluded_authors.len()).max(self.excluded_places.len());
        if longest > limits::SEARCH_WORDS || bytes > limits::SEARCH_BYTES {
            return Err(QueryError::Long);
        }
        let is_nothing = |word: &&String| Pattern::new(std::slice::from_ref(*word)).is_none();
        let nothing = words().find(is_nothing).cloned();
        match nothing {
            Some(word) => Err(QueryError::Nothing(word)),
            None => Ok(self),
        }
    }
}

/// The parts of a query: words, and the values of conditions with their keys. Words and the value
/// of `word:` may be quoted. The last quote may be missing.
fn parts<'a>(keys: &[&'static str], text: &'a str) -> Vec<(Option<&'static str>, &'a str)> {
    let is_quote = |c: char| matches!(c, '"' | '“' | '”' | '„' | '＂');
    let mut parts = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let condition = rest.split_once([':', '：']).and_then(|(key, value)| {
            Some((*keys.iter().find(|valid| valid.eq_ignore_ascii_case(key))?, value))
        });
        let (key, value) = condition.map_or((None, rest), |(key, value)| (Some(key), value));
        let quoted = value.strip_prefix(is_quote).filter(|_| matches!(key, None | Some("word")));
        let body = quoted.unwrap_or(value);
        let end = match quoted {
            Some(_) => body.find(is_quote),
            None => body.find(char::is_whitespace),
        };
        let (part, after) = body.split_at(end.unwrap_or(body.len()));
        if key.is_some() || !part.trim().is_empty() {
            parts.push((key, part));
        }
        rest = after.strip_prefix(is_quote).unwrap_or(after).trim_start();
    }
    parts
}

/// Reads a time as people type it, in milliseconds of UNIX time: `2h` (ago), `14:30` (the last
/// one), `2026-12-01`, `2026-12-01T14:30` (both in `zone`) or RFC 3339.
pub fn point_in_time(text: &str, now_ms: u64, zone: &TimeZone) -> Option<u64> {
    if let Some(ago) = units::duration_with_unit(text) {
        return Some(now_ms.saturating_sub(u64::try_from(ago.as_millis()).ok()?));
    }
    let at = if let Ok(at) = text.parse::<Timestamp>() {
        at
    } else if let Ok(local) = text.parse::<DateTime>() {
        local.to_zoned(zone.clone()).ok()?.timestamp()
    } else {
        // jiff would read `23-05:30` as 23:00, and drop the rest as an offset.
        let (hour, rest) = text.split_once(':').filter(|(hour, _)| !hour.contains(['+', '-']))?;
        let zero = if hour.len() == 1 { "0" } else { "" };
        let time = format!("{zero}{hour}:{rest}").parse::<Time>().ok()?;
        let now = Timestamp::from_millisecond(i64::try_from(now_ms).ok()?).ok()?;
        let today = now.to_zoned(zone.clone()).date().to_datetime(time);
        let at = today.to_zoned(zone.clone()).ok()?.timestamp();
        let is_past = at <= now;
        if is_past { at } else { today.yesterday().ok()?.to_zoned(zone.clone()).ok()?.timestamp() }
    };
    u64::try_from(at.as_millisecond()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rand::rngs::StdRng;
    use rand::seq::SliceRandom;
    use rustchat_chat::scripts::seeds;

    /// 2026-12-24 12:00 in UTC.
    const NOW_MS: u64 = 1_798_113_600_000;
    const HOUR_MS: u64 = 3_600_000;

    /// Two hours east of UTC.
    fn east() -> TimeZone {
        TimeZone::fixed(jiff::tz::offset(2))
    }

    fn parse(text: &str) -> Result<SearchQuery, QueryError> {
        SearchQuery::parse(text, NOW_MS, &east())
    }

    #[test]
    fn times_are_read_as_people_write_them() {
        let midnight = NOW_MS - 14 * HOUR_MS;
        for (text, expected) in [
            ("2h", Some(NOW_MS - 2 * HOUR_MS)),
            ("1h30m", Some(NOW_MS - HOUR_MS * 3 / 2)),
            ("0s", Some(NOW_MS)),
            ("9999w", Some(0)),
            ("2026-12-24", Some(midnight)),
            ("2026-12-24T01:30", Some(midnight + HOUR_MS * 3 / 2)),
            ("2026-12-24 01:30:00", Some(midnight + HOUR_MS * 3 / 2)),
            ("2026-12-24T12:00:00Z", Some(NOW_MS)),
            ("2026-12-24T12:00:00.250+00:00", Some(NOW_MS + 250)),
            ("13:00", Some(NOW_MS - HOUR_MS)),
            ("15:00", Some(NOW_MS - 23 * HOUR_MS)),
            ("1y", Some(NOW_MS - 365 * 24 * HOUR_MS)),
            ("h", None),
            ("2", None),
            ("2x", None),
            ("yesterday", None),
            ("2026-13-01", None),
            ("", None),
            ("99999999999999999999h", None),
        ] {
            assert_eq!(point_in_time(text, NOW_MS, &east()), expected, "{text}");
        }
    }

    #[test]
    fn errors_say_what_to_type() {
        for (text, message) in [
            ("  ", "type what to look for, such as: disk full from:bob in:#ops after:2h"),
            ("\"\"", "type what to look for, such as: disk full from:bob in:#ops after:2h"),
            ("disk from: bob", "from: wants a name such as bob"),
            ("in:@", "in: wants a room such as #ops, or a name such as bob"),
            ("before:soon", "before: wants a date such as 2026-12-01, or 2h"),
            ("After:", "after: wants a date such as 2026-12-01, or 2h"),
            ("from:bob disk from:alice", "from: can be given only once"),
            ("after:1h before:2h", "after: must be earlier than before:"),
            ("\u{301}", "no text can contain \u{301}"),
            ("word ".repeat(17).as_str(), "the search has too many words, or too long ones"),
        ] {
            assert_eq!(parse(text).unwrap_err().to_string(), message, "{text}");
        }
    }

    #[test]
    fn terms_other_than_filters_are_search_words() {
        for (text, words) in [
            ("http://x error:5", &["http://x", "error:5"][..]),
            (
                "\"from:bob\" 5\" “two  words” \"open end",
                &["from:bob", "5\"", "two  words", "open end"],
            ),
            ("磁盘\u{3000}已满", &["磁盘", "已满"]),
        ] {
            assert_eq!(parse(text).unwrap().words, words, "{text}");
        }
        let typed = parse("FROM：@Bob@east in:#ops").unwrap();
        assert_eq!((typed.author.as_str(), typed.place.as_str()), ("Bob@east", "#ops"));
    }

    #[test]
    fn the_library_reads_newer_conditions_as_words() {
        let query = SearchQuery::parse_released("word:\"a b\" -from:bob in:#ops", NOW_MS, &east());
        let words = ["word:\"a", "b\"", "-from:bob"].map(str::to_owned).to_vec();
        assert_eq!(
            query,
            Ok(SearchQuery { words, place: "#ops".to_owned(), ..Default::default() })
        );
    }

    fn word(rng: &mut StdRng) -> String {
        const LETTERS: [char; 10] = ['a', 'B', 'é', 'ß', 'ж', '日', 'ש', ' ', ':', '#'];
        let letters = (0..rng.random_range(0..6)).map(|_| LETTERS[rng.random_range(0..10)]);
        // The leading letter keeps the word from being empty.
        std::iter::once('x').chain(letters).collect()
    }

    #[test]
    fn every_query_is_read_as_it_was_written() {
        seeds(2_000, |rng| {
            let mut expected = SearchQuery::default();
            let mut conditions = Vec::new();
            if rng.random() {
                expected.author = "bob".to_owned();
                conditions.push("from:bob".to_owned());
            }
            if rng.random() {
                expected.place = "#ops".to_owned();
                conditions.push("in:#ops".to_owned());
            }
            if rng.random() {
                let hours = rng.random_range(20..40);
                expected.after_ms = NOW_MS - hours * HOUR_MS;
                conditions.push(format!("after:{hours}h"));
            }
            if rng.random() {
                expected.before_ms = NOW_MS - 14 * HOUR_MS;
                conditions.push("before:2026-12-24".to_owned());
            }
            let count = rng.random_range(usize::from(conditions.is_empty())..5);
            expected.words = (0..count).map(|_| word(rng)).collect();
            let words = expected.words.iter().map(|word| match word.contains([' ', ':']) {
                true => format!("\"{word}\""),
                false => word.clone(),
            });
            // Conditions may appear anywhere; the words keep their order.
            let mut order = vec![true; count];
            order.extend(vec![false; conditions.len()]);
            order.shuffle(rng);
            let mut words = words.collect::<Vec<_>>();
            words.reverse();
            let typed = order.iter().map(|is_word| {
                let next = if *is_word { words.pop() } else { conditions.pop() };
                next.unwrap_or_default()
            });
            let typed = typed.collect::<Vec<_>>().join("  ");
            assert_eq!(parse(&typed), Ok(expected), "{typed}");
        });
    }
}
