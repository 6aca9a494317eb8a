//! Links in messages. Only `http` and `https` count.

use linkify::{LinkFinder, LinkKind};
use std::ops::Range;

const SCHEMES: [&str; 2] = ["http://", "https://"];

/// The links in a text, as byte ranges in order.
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
