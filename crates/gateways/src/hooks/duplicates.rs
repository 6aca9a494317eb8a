//! Tells a copy of a request from a new event, by the posts that the hook remembers in the
//! replicated state. Of "down", "up", "down" the third is new although it repeats the first, so
//! content without an identity is a copy only of the post that was shown last. Groups of alerts
//! do not count for this: their sender may notify the same hook in a second format.

use super::{Key, combine};
use rustchat_chat::write::RecentPost;

/// Set in the subjects of groups of alerts, and clear in those of content without an identity.
const ALERTS: u64 = 1;

/// Submitted with a post. Apply drops the post if the last one about its subject had its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    pub subject: u64,
    pub key: u64,
}

impl Identity {
    /// For a post that is always shown. `id` is random.
    #[must_use]
    pub const fn unique(key: Key, id: u64) -> Self {
        Self { subject: if matches!(key, Key::Alerts { .. }) { subject(key) } else { id }, key: id }
    }
}

const fn subject(key: Key) -> u64 {
    match key {
        Key::Event(key) => key,
        Key::Alerts { subject, .. } => subject | ALERTS,
        Key::Content(content) => content & !ALERTS,
    }
}

/// Events, and all texts posted by version 0.2.0, are their own subject.
const fn is_alerts(post: &RecentPost) -> bool {
    post.subject != post.key && post.subject & ALERTS != 0
}

/// `None` if the request is a copy. `posts` must include all that were acknowledged before the
/// request arrived. Copies that are on their way at the same time get the same identity.
#[must_use]
pub fn identify(key: Key, posts: &[RecentPost], now_ms: u64) -> Option<Identity> {
    let subject = subject(key);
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

/// The subject of the last post that apply has not dropped, apart from groups of alerts.
fn last_shown(mut posts: &[RecentPost]) -> Option<u64> {
    loop {
        let (post, earlier) = posts.split_last()?;
        let is_new = || last_about(earlier, post.subject).is_none_or(|last| last.key != post.key);
        if !is_alerts(post) && is_new() {
            return Some(post.subject);
        }
        posts = earlier;
    }
}
