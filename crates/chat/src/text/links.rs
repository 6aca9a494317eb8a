//! Links in messages. Only `http` and `https` count.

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
