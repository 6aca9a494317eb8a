//! Emoji by their names, such as `:rocket:`.

use rustchat_chat::text::markup;
use std::borrow::Cow;
use unicode_segmentation::UnicodeSegmentation;

/// Maximum number of completion candidates.
const NAMES: usize = 50;

/// If `before` ends with the name of an emoji between colons, returns the length of that end and
/// the emoji. Names count only at the start of a word, so that `10:30:15` and `std::io::` stay, and
/// not in code.
pub(crate) fn ending(before: &str) -> Option<(usize, &'static str)> {
    let name = before.strip_suffix(':')?;
    let (left, name) = name.rsplit_once(':')?;
    let is_alone = left.chars().next_back().is_none_or(|c| c.is_whitespace() || c == '(');
    if !is_alone || name.len() < 2 || markup::ends_in_code(left) {
        return None;
    }
    let emoji = emojis::get_by_shortcode(name)?;
    Some((before.len() - left.len(), emoji.as_str()))
}

/// The reaction that was typed: an emoji by its name, or any text.
///
/// # Errors
/// No emoji has this name.
pub fn reaction(text: &str) -> Result<&str, String> {
    let Some(name) = text.strip_prefix(':') else { return Ok(text) };
    let name = name.strip_suffix(':').unwrap_or(name);
    let is_name = |c: char| c.is_ascii_alphanumeric() || "_+-".contains(c);
    match emojis::get_by_shortcode(name) {
        Some(emoji) => Ok(emoji.as_str()),
        // Such as `:)`.
        None if !name.is_empty() && !name.chars().all(is_name) => Ok(text),
        None => Err(format!("No emoji is called {name:?}. Tab completes their names")),
    }
}

/// Emoji whose names begin with `start`, with their names: the shortest first.
pub(crate) fn beginning(start: &str) -> Vec<(&'static str, &'static str)> {
    let named =
        emojis::iter().flat_map(|emoji| emoji.shortcodes().map(move |name| (name, emoji.as_str())));
    let mut found: Vec<_> = named.filter(|(name, _)| name.starts_with(start)).collect();
    found.sort_unstable_by_key(|(name, _)| (name.len(), *name));
    found.truncate(NAMES);
    found
}

/// Replaces emoji by their names, for terminals that cannot draw them.
pub(crate) fn spelled(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len());
    for grapheme in text.graphemes(true) {
        let emoji = if grapheme.is_ascii() { None } else { emojis::get(grapheme) };
        match emoji.and_then(|emoji| emoji.shortcodes().next()) {
            Some(name) => out.extend([":", name, ":"]),
            None => out.push_str(grapheme),
        }
    }
    Cow::Owned(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_between_colons_become_emoji_where_they_are_words() {
        assert_eq!(ending("launch :rocket:"), Some((8, "🚀")));
        assert_eq!(ending(":+1:"), Some((4, "👍")));
        for text in ["launch :rocket", "a:rocket:", "10:30:", "std::io:", ":nonsense:", "::", ":x:"]
        {
            assert_eq!(ending(text), None, "{text}");
        }
    }

    #[test]
    fn a_reaction_is_an_emoji_or_a_word() {
        for (typed, sent) in
            [(":+1:", "👍"), (":rocket", "🚀"), ("👍", "👍"), ("done", "done"), (":)", ":)")]
        {
            assert_eq!(reaction(typed), Ok(sent));
        }
        for typed in [":", "::", ":nonsense:"] {
            assert!(reaction(typed).is_err(), "{typed}");
        }
    }

    #[test]
    fn names_are_found_by_their_beginning() {
        assert!(beginning("rock").contains(&("rocket", "🚀")));
        assert!(beginning("nonsense").is_empty());
        assert_eq!(beginning("").len(), NAMES);
    }

    #[test]
    fn emoji_are_spelled_and_other_text_stays() {
        assert_eq!(spelled("up 🚀, 日本 é"), "up :rocket:, 日本 é");
        assert!(matches!(spelled("plain"), Cow::Borrowed(_)));
    }
}
