//! Fills a template with the values of a document.
//!
//! | in a template | stands for |
//! |---|---|
//! | `{a.b}` | the field `b` of the field `a`; through a list, that of each item |
//! | `{.b}` | the field `b` of the subject |
//! | `{$}` | the value of the header that names the event |
//! | `{a=x}`, `{a=x*}` | nothing, but `a` must be `x`, or begin with it |
//! | `one \| two` | the first alternative that has all its values |

use crate::reading::Sourced;
use crate::texts::{join, shortened};
use crate::value::Value;

/// A value is cut to about three rows of the chat screen.
const VALUE_BYTES: usize = 200;
/// Paths that are named as the source of a text.
const SOURCES: usize = 4;
/// Digits of a commit's hash that are shown.
const HASH_DIGITS: usize = 8;

/// How much of a value is shown.
#[derive(Clone, Copy)]
pub(super) enum Extent {
    FirstLine,
    /// The beginning, with its lines joined.
    Excerpt,
    Whole,
}

#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    pub document: &'a Value,
    pub subject: &'a Value,
    pub event_name: &'a str,
}

struct Filled<'a> {
    text: String,
    /// The values that the text has in full.
    shown: Vec<&'a Value>,
}

impl<'a> Scope<'a> {
    pub(super) fn matches(&self, template: &str) -> bool {
        self.choose(template, Extent::FirstLine).is_some()
    }

    /// Takes the values that are shown in full. Empty if no alternative has all its values.
    pub(super) fn fill(&self, template: &str, extent: Extent) -> String {
        let Some(filled) = self.choose(template, extent) else { return String::new() };
        for value in filled.shown {
            value.take();
        }
        filled.text
    }

    /// Like [`Self::fill`], with the paths of the values.
    pub(super) fn sourced(&self, template: &str) -> Sourced {
        let Some(filled) = self.choose(template, Extent::Whole) else { return Sourced::default() };
        let shown = filled.shown.iter().take(SOURCES);
        let paths = join(shown.filter_map(|value| self.document.path_to(value)), ", ");
        Sourced::new(&filled.text, if paths.is_empty() { "the kind of event" } else { &paths })
    }

    /// The values at a path, with the items of a list in its place.
    pub(super) fn find(&self, path: &str) -> Vec<&'a Value> {
        let start = if path.starts_with('.') { self.subject } else { self.document };
        let mut values = vec![start];
        for name in path.trim_start_matches('.').split('.') {
            values = values.into_iter().flat_map(|value| value[name].items_or_self()).collect();
        }
        values
    }

    fn choose(&self, template: &str, extent: Extent) -> Option<Filled<'a>> {
        template.split('|').find_map(|alternative| self.resolve(alternative.trim(), extent))
    }

    fn resolve(&self, alternative: &str, extent: Extent) -> Option<Filled<'a>> {
        let mut parts = alternative.split('{');
        let mut filled = Filled { text: parts.next()?.to_owned(), shown: Vec::new() };
        for part in parts {
            let (placeholder, literal) = part.split_once('}')?;
            let (path, expected) = placeholder.split_once('=').unwrap_or((placeholder, ""));
            let values = self.find(path);
            let text = match path {
                "$" => self.event_name.to_owned(),
                _ => join(values.iter().map(|value| value.peek()), ", "),
            };
            // Uptime Kuma's URL is `https://` for a monitor that has none.
            if text.is_empty() || text == "https://" {
                return None;
            }
            if expected.is_empty() {
                let shortened = shorten(&text, extent);
                if shortened == text {
                    filled.shown.extend(values);
                }
                filled.text += &shortened;
            } else if !is_expected(&text, expected) {
                return None;
            }
            filled.text += literal;
        }
        Some(filled)
    }
}

fn is_expected(text: &str, expected: &str) -> bool {
    expected.strip_suffix('*').map_or(text == expected, |start| text.starts_with(start))
}

fn shorten(text: &str, extent: Extent) -> String {
    let is_hash = matches!(text.len(), 40 | 64) && text.bytes().all(|it| it.is_ascii_hexdigit());
    if is_hash {
        return text[..HASH_DIGITS].to_owned();
    }
    let branch_or_tag =
        text.strip_prefix("refs/heads/").or_else(|| text.strip_prefix("refs/tags/"));
    let text = branch_or_tag.unwrap_or(text);
    let line = match extent {
        Extent::FirstLine => text.lines().next().unwrap_or_default().trim_end().to_owned(),
        Extent::Excerpt => join(text.split_whitespace().take(VALUE_BYTES), " "),
        Extent::Whole => return text.to_owned(),
    };
    shortened(&line, VALUE_BYTES)
}
