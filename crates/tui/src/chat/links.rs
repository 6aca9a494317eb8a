//! Links in messages. Only `http` and `https` count.

use super::model::Chat;
use linkify::{LinkFinder, LinkKind};
use std::ops::Range;

const SCHEMES: [&str; 2] = ["http://", "https://"];

/// The links in a text, as byte ranges in order.
#[must_use]
pub fn find(text: &str) -> Vec<Range<usize>> {
    if !text.contains("://") {
        return Vec::new();
    }
    let is_web = |link: &str| {
        SCHEMES.iter().any(|scheme| {
            link.get(..scheme.len()).is_some_and(|start| start.eq_ignore_ascii_case(scheme))
        })
    };
    let mut finder = LinkFinder::new();
    finder.kinds(&[LinkKind::Url]);
    let links = finder.links(text).filter(|link| is_web(link.as_str()));
    links.map(|link| link.start()..link.end()).collect()
}

/// The `n`-th link of a conversation, counted from 1 and from the end.
#[must_use]
pub(super) fn nth_last(chat: &Chat, n: usize) -> Option<&str> {
    let messages = chat.messages.iter().rev().filter(|(seq, _)| chat.may_be_target(**seq));
    let texts = messages.filter_map(|(_, message)| chat.text_of(message));
    let mut links = texts.flat_map(|text| {
        let found = find(text).into_iter().rev();
        found.filter_map(move |range| text.get(range))
    });
    links.nth(n.checked_sub(1)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn links(text: &str) -> Vec<&str> {
        find(text).into_iter().map(|range| &text[range]).collect()
    }

    #[test]
    fn links_end_where_a_reader_would_end_them() {
        for (text, found) in [
            ("see https://example.org/a?b=c#d.", vec!["https://example.org/a?b=c#d"]),
            ("(http://example.org/x_(y))", vec!["http://example.org/x_(y)"]),
            (
                "HTTPS://example.org, http://b.example",
                vec!["HTTPS://example.org", "http://b.example"],
            ),
            (
                "[here](https://example.org/1) `https://example.org/2`",
                vec!["https://example.org/1", "https://example.org/2"],
            ),
            ("two\nhttps://example.org/a\nhttps", vec!["https://example.org/a"]),
        ] {
            assert_eq!(links(text), found, "{text}");
        }
    }

    #[test]
    fn nothing_but_the_web_is_a_link() {
        for text in [
            "file:///etc/passwd",
            "ssh://example.org/x",
            "javascript://example.org/%0aalert(1)",
            "xhttp://example.org",
            "mailto:bob@example.org",
            "example.org",
            "http://",
            "://",
        ] {
            assert_eq!(links(text), [""; 0], "{text}");
        }
    }
}
