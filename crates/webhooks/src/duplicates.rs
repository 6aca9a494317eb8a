//! Tells a copy of a request from a new event, by the posts that the hook remembers in the
//! replicated state. Of "down", "up", "down" the third is new although it repeats the first, so
//! content without an identity is a copy only of the post that was shown last. Groups of alerts
//! do not count for this: their sender may notify the same hook in a second format.
//!
//! An alert may be resolved beside other members of its group, and so under another subject. After
//! a post that may have done so, the alert is new again.

use super::hashing::combine;
use super::request::{AlertGroup, Key};
use rustchat_chat::rows::RecentPost;

/// Set in the subjects of groups of alerts, and clear in those of content without an identity.
const ALERTS: u64 = 1;
/// Each time that the same alerts fire again, their key rises by one, up to this many times.
const RETURNS: u64 = 1 << 16;

/// The ID under which the hook remembers a post. Its lower half says which alerts it resolves.
pub const fn post_id(key: Key, random: u64) -> u64 {
    match key {
        Key::Alerts { group: AlertGroup { hash, resolved: Some(resolved), .. }, .. } => {
            (random << 32) | ((hash as u64) << 16) | resolved as u64
        }
        _ => random,
    }
}

/// Submitted with a post. Apply drops the post if the last one about its subject had its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    pub subject: u64,
    pub key: u64,
}

impl Identity {
    /// For a post that is always shown. `id` is random.
    pub const fn unique(key: Key, id: u64) -> Self {
        Self { subject: if matches!(key, Key::Alerts { .. }) { subject(key) } else { id }, key: id }
    }

    /// Whether apply would drop a post with this identity.
    pub fn is_posted(self, posts: &[RecentPost], now_ms: u64) -> bool {
        last_about(posts, self.subject)
            .is_some_and(|last| last.key == self.key && now_ms < last.until_ms)
    }
}

/// The subject of the posts with this key, unless they are [unique](Identity::unique).
pub const fn subject(key: Key) -> u64 {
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
pub fn identify(key: Key, posts: &[RecentPost], now_ms: u64) -> Option<Identity> {
    let subject = subject(key);
    let last = last_about(posts, subject);
    let open = last.filter(|last| now_ms < last.until_ms);
    match key {
        Key::Alerts { key, group, .. } => {
            match last.filter(|last| last.key.wrapping_sub(key) < RETURNS) {
                Some(same) if was_resolved(posts, subject, group) => {
                    Some(Identity { subject, key: same.key.wrapping_add(1) })
                }
                Some(_) if open.is_some() => None,
                _ => Some(Identity { subject, key }),
            }
        }
        Key::Event(key) => {
            open.is_none_or(|last| last.key != key).then_some(Identity { subject, key })
        }
        Key::Content(_) if open.is_some() && last_shown(posts) == Some(subject) => None,
        Key::Content(_) => {
            Some(Identity { subject, key: combine([subject, last.map_or(0, |last| last.key)]) })
        }
    }
}

/// The identity with which a copy is posted after all, and the time of the post that it repeats.
/// `None` for an event, whose sender says that it is the same.
pub fn repost(key: Key, posts: &[RecentPost]) -> Option<(Identity, u64)> {
    let subject = subject(key);
    let last = last_about(posts, subject)?;
    let key = match key {
        Key::Event(_) => return None,
        Key::Alerts { .. } => last.key.wrapping_add(1),
        Key::Content(_) => combine([subject, last.key]),
    };
    Some((Identity { subject, key }, last.at_ms))
}

/// The identity of the attachment with this index, once the post with `subject` is among `posts`.
/// All copies of a request get the same one, and a later event with the same content another. Like
/// a group of alerts, an attachment does not count as the post that was shown last.
pub fn of_attachment(posts: &[RecentPost], subject: u64, index: usize) -> Option<Identity> {
    let post = last_about(posts, subject)?;
    let own = combine([subject, post.key, post.until_ms, index as u64]);
    Some(Identity { subject: own | ALERTS, key: own & !ALERTS })
}

fn last_about(posts: &[RecentPost], subject: u64) -> Option<&RecentPost> {
    posts.iter().rfind(|post| post.subject == subject)
}

/// The posts that apply has not dropped, the newest first.
fn shown(posts: &[RecentPost]) -> impl Iterator<Item = &RecentPost> {
    posts.iter().enumerate().rev().filter_map(|(at, post)| {
        let last = last_about(&posts[..at], post.subject);
        last.is_none_or(|last| last.key != post.key).then_some(post)
    })
}

/// The subject of the last post that was shown, apart from groups of alerts.
fn last_shown(posts: &[RecentPost]) -> Option<u64> {
    shown(posts).find(|post| !is_alerts(post)).map(|post| post.subject)
}

/// Whether a firing alert may have been resolved since the last shown post about this subject.
fn was_resolved(posts: &[RecentPost], subject: u64, group: AlertGroup) -> bool {
    let Some(firing) = group.firing else { return false };
    let mut later = shown(posts).take_while(|post| post.subject != subject);
    later.any(|post| {
        let hash = (post.id >> 16) as u16;
        let resolved = post.id as u16;
        let may_overlap = resolved == firing || [resolved, firing].contains(&AlertGroup::SEVERAL);
        is_alerts(post) && hash == group.hash && may_overlap
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rustchat_chat::command::{
        AccountCommand, AddToken, ChangeRoom, Command, HookPost, Requester, RoomAction,
    };
    use rustchat_chat::ids::{ChangeId, ConversationId, Format};
    use rustchat_chat::messages::Body;
    use rustchat_chat::refusal::Refusal;
    use rustchat_chat::scripts::{CLUSTER, device, seeds, user};
    use rustchat_chat::state::State;

    const OPS: ConversationId = ConversationId(1);
    /// The number of the bot, and of its hook's device.
    const BOT: u8 = 1;
    const WINDOW_MS: u64 = 300_000;

    /// A cluster in which a bot has a hook in `#ops`.
    fn cluster_with_hook() -> State {
        let by = Requester::Operator;
        let change = ChangeId([1; 16]);
        let action = RoomAction::Create { name: "ops".into(), topic: String::new(), private: true };
        let token = AddToken {
            by,
            change,
            user: user(BOT.into()),
            device: device(BOT),
            token_hash: [BOT; 32],
            label: String::new(),
            no_replay: false,
            calls: Default::default(),
            hook: Some(OPS),
            code: None,
            operator_device: None,
        };
        let commands = [
            Command::InitCluster { cluster: CLUSTER, name: "west".into() },
            Command::SetFormat(Format::CURRENT),
            Command::ChangeRoom(ChangeRoom { by, change, room: OPS, action }),
            Command::Account(AccountCommand::AddBot { name: "alerts".into(), after: 0 }),
            Command::Account(AccountCommand::AddToken(token)),
        ];
        let mut state = State::default();
        state.apply(0, &commands);
        state
    }

    /// Returns whether the post was appended to the room.
    fn post(state: &mut State, id: u64, subject: u64, key: u64) -> Result<bool, Refusal> {
        apply(state, &command(id, subject, key)).unwrap()
    }

    fn command(id: u64, subject: u64, key: u64) -> HookPost {
        HookPost {
            device: device(BOT),
            token_hash: [BOT; 32],
            id,
            subject,
            key,
            window_ms: WINDOW_MS,
            only_if_first: false,
            alert: None,
            report: None,
            bodies: vec![Body::text("disk full")],
        }
    }

    fn apply(state: &mut State, post: &HookPost) -> Option<Result<bool, Refusal>> {
        let before = state.last_seq(OPS);
        state.apply(0, &[Command::Account(AccountCommand::HookPost(post.clone()))]);
        Some(state.hook_outcome(post)?.map(|()| state.last_seq(OPS) > before))
    }

    #[test]
    fn a_post_that_ignores_all_earlier_ones_counts_only_if_they_make_no_difference() {
        let alerts = ["A", "a", "AB", "ab"].map(|letters| notification("db", letters));
        let keys = [&alerts[..], &[Key::Event(7), Key::Content(256), Key::Content(512)]].concat();
        seeds(20, |rng| {
            let mut state = cluster_with_hook();
            for step in 0..20 {
                let request = keys[rng.random_range(0..keys.len())];
                let id = post_id(request, rng.random());
                let informed = identify(request, state.recent_posts(device(BOT)), 0);
                let blind = identify(request, &[], 0).unwrap();
                let first =
                    HookPost { only_if_first: true, ..command(id, blind.subject, blind.key) };
                if let Some(outcome) = apply(&mut state, &first) {
                    assert_eq!((outcome, informed), (Ok(true), Some(blind)));
                    continue;
                }
                assert!(step > 0 && state.is_preceded(&first));
                if let Some(Identity { subject, key }) = informed {
                    assert_eq!(post(&mut state, id, subject, key), Ok(true));
                }
            }
        });
    }

    /// A capital letter is an alert that fires, a small one the same alert when it is resolved.
    fn notification(group: &str, letters: &str) -> Key {
        let alert = |letter: char| {
            serde_json::json!({
                "status": if letter.is_uppercase() { "firing" } else { "resolved" },
                "labels": { "host": letter.to_ascii_lowercase() },
                "startsAt": "2030-01-01T00:00:00Z",
            })
        };
        let alerts: Vec<_> = letters.chars().map(alert).collect();
        let body = serde_json::json!({ "groupKey": group, "alerts": alerts }).to_string().into();
        crate::read(&crate::Request { body, ..Default::default() }).unwrap().key
    }

    #[test]
    fn an_alert_that_fires_again_is_shown_once_however_it_was_resolved() {
        seeds(5, |rng| {
            let mut state = cluster_with_hook();
            for (step, (group, letters, is_new)) in [
                ("db", "A", true),
                ("db", "AB", true),
                ("web", "ce", true),
                ("db", "Ab", true),
                ("db", "A", false),
                ("db", "ab", true),
                ("db", "A", true),
                ("db", "A", false),
                ("db", "ab", false),
                ("db", "aD", true),
                ("db", "A", true),
                ("db", "a", true),
                ("db", "A", true),
                ("db", "A", false),
            ]
            .into_iter()
            .enumerate()
            {
                let request = notification(group, letters);
                let identity =
                    identify(request, state.recent_posts(device(BOT)), state.meta().last_at_ms);
                assert_eq!(identity.is_some(), is_new, "step {step}");
                let Some(Identity { subject, key }) = identity else { continue };
                // Two servers have got it at once.
                for is_shown in [true, false] {
                    let id = post_id(request, rng.random());
                    assert_eq!(post(&mut state, id, subject, key), Ok(is_shown), "step {step}");
                }
            }
        });
    }

    #[test]
    fn a_text_is_shown_once_whenever_it_differs_from_the_last_one_shown() {
        seeds(100, |rng| {
            let mut state = cluster_with_hook();
            let mut last_shown = None;
            for _ in 0..30 {
                // Copies of one or two texts are on their way at once, and are applied in any order.
                let texts = [0; 2].map(|_| rng.random_range(0..3_u64) << 8);
                let posts = state.recent_posts(device(BOT));
                let now_ms = state.meta().last_at_ms;
                let identities = texts.map(|text| identify(Key::Content(text), posts, now_ms));
                let mut missing: Vec<_> =
                    texts.into_iter().filter(|it| last_shown != Some(*it)).collect();
                missing.dedup();
                for at in [0, 1, rng.random_range(0..2), rng.random_range(0..2)] {
                    let Some(Identity { subject, key }) = identities[at] else { continue };
                    if post(&mut state, rng.random(), subject, key).unwrap() {
                        assert_eq!(missing.remove(0), texts[at]);
                        last_shown = Some(texts[at]);
                    }
                }
                assert!(missing.is_empty(), "{missing:?}");
            }
            let text = Key::Content(last_shown.unwrap());
            let later_ms = state.meta().last_at_ms + WINDOW_MS;
            assert!(identify(text, state.recent_posts(device(BOT)), later_ms).is_some());
        });
    }
}
