//! Tells a copy of a request from a new event, by the posts that the hook remembers in the
//! replicated state. Of "down", "up", "down" the third is new although it repeats the first, so
//! content without an identity is a copy only of the post that was shown last.

use super::{Key, combine};
use crate::chat::write::RecentPost;

/// What a post is submitted with. Apply drops it if the last post about its subject had its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Identity {
    pub subject: u64,
    pub key: u64,
}

/// `None` if the request is a copy. `posts` must include all that were acknowledged before the
/// request arrived. Copies that are on their way at the same time get the same identity.
#[must_use]
pub(crate) fn identify(key: Key, posts: &[RecentPost], now_ms: u64) -> Option<Identity> {
    let subject = key.subject();
    let last = last_about(posts, subject);
    let open = last.filter(|last| now_ms < last.until_ms);
    match key {
        Key::Event(key) | Key::Alerts { key, .. } => {
            open.is_none_or(|last| last.key != key).then_some(Identity { subject, key })
        }
        Key::Content(_) if open.is_some() && last_shown(posts) == Some(subject) => None,
        Key::Content(_) => {
            Some(Identity { subject, key: combine([subject, last.map_or(0, |last| last.key)]) })
        }
    }
}

fn last_about(posts: &[RecentPost], subject: u64) -> Option<&RecentPost> {
    posts.iter().rfind(|post| post.subject == subject)
}

/// The subject of the last post that apply has not dropped.
fn last_shown(mut posts: &[RecentPost]) -> Option<u64> {
    loop {
        let (post, earlier) = posts.split_last()?;
        if last_about(earlier, post.subject).is_none_or(|before| before.key != post.key) {
            return Some(post.subject);
        }
        posts = earlier;
    }
}
