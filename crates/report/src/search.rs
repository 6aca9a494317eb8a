//! A server's search index in words and as JSON.

use rustchat_chat::text::printable;
use rustchat_wire::status::SearchIndexStatus;
use serde_json::{Value, json};

/// Reading fewer messages does not slow a search noticeably.
const USUAL_UNINDEXED: u64 = 50_000;

/// The line in `rustchat status`, if searches on this server are slow.
pub(crate) fn line(server: &str, index: &SearchIndexStatus) -> Option<String> {
    let unindexed = Some(index.unindexed).filter(|count| *count > USUAL_UNINDEXED)?;
    let why = match index.obstacle.as_str() {
        "" => "the index is being built".to_owned(),
        obstacle => format!("the index cannot grow, because {}", printable(obstacle)),
    };
    Some(format!("searches are slower on {server}: {unindexed} messages are not indexed; {why}"))
}

pub(crate) fn document(index: &SearchIndexStatus) -> Value {
    json!({
        "bytes": index.bytes,
        "obstacle": Some(&index.obstacle).filter(|obstacle| !obstacle.is_empty()),
        "unindexed_messages": index.unindexed,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_large_backlog_is_reported() {
        let line = |unindexed, obstacle: &str| {
            line("n1", &SearchIndexStatus { bytes: 0, unindexed, obstacle: obstacle.to_owned() })
        };
        assert_eq!(line(USUAL_UNINDEXED, ""), None);
        let start = "searches are slower on n1: 90000 messages are not indexed; the index";
        assert_eq!(line(90_000, ""), Some(format!("{start} is being built")));
        assert_eq!(
            line(90_000, "the disk is nearly full"),
            Some(format!("{start} cannot grow, because the disk is nearly full"))
        );
    }
}
