//! Posts of webhooks. Their senders have no send numbers and may call several servers at once, so
//! apply numbers the messages and recognizes repeats by their keys.

use crate::changes::Changes;
use crate::command::HookPost;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, UserId};
use crate::messages::sends::fits;
use crate::messages::{Body, BodyKind};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::{Device, RecentPost, RoomRole};
use crate::state::State;

/// Maximum number of posts that a hook remembers. Its row is written with each post, so this bounds
/// that cost.
pub(crate) const RECENT_POSTS: usize = 512;
/// A post is remembered at least this long, which is longer than a server keeps resubmitting it.
const REMEMBER_MS: u64 = 60_000;

impl State {
    /// The hooks that are not revoked, each with its room.
    pub fn hooks(&self) -> impl Iterator<Item = (&Device, ConversationId)> {
        let valid = self.devices.values().map(|device| &device.row).filter(|row| !row.revoked);
        valid.filter_map(|row| Some((row, row.hook()?)))
    }

    pub(crate) fn hooks_in(&self, room: ConversationId) -> Vec<DeviceId> {
        let all = (room, DeviceId([0; 16]))..=(room, DeviceId([u8::MAX; 16]));
        self.room_hooks.range(all).map(|(_, hook)| *hook).collect()
    }

    /// The room into which the hook with this token may post now.
    pub fn hook_room(&self, id: DeviceId, token_hash: [u8; 32]) -> Result<ConversationId, Refusal> {
        // `blake3::Hash` compares in constant time.
        let is_right = |row: &&Device| blake3::Hash::from_bytes(row.token_hash) == token_hash;
        let row = self.device(id).map(|device| &device.row).filter(|row| !row.revoked);
        let row = row.filter(is_right).ok_or(Refusal::UnknownDevice)?;
        let room = row.hook().ok_or(Refusal::UnknownDevice)?;
        self.active_user(row.user)?;
        self.may_hook(row.user, room).map(|()| room)
    }

    /// Checks whether a bot's hook may post in a room. The bot need not be a member, so it reads
    /// nothing and never inherits the room.
    pub(crate) fn may_hook(&self, bot: UserId, id: ConversationId) -> Result<(), Refusal> {
        match self.room(id).filter(|room| room.row.name.is_some()) {
            None => Err(Refusal::NoSuchConversation),
            Some(room) if room.row.original.is_some() => Err(Refusal::LocalOnly),
            Some(room) if room.row.is(Switch::Archived) => Err(Refusal::Archived),
            Some(room) if room.role(bot) == RoomRole::Banned => Err(Refusal::Banned),
            Some(_) => Ok(()),
        }
    }

    /// The posts that a hook remembers, oldest first.
    pub fn recent_posts(&self, hook: DeviceId) -> &[RecentPost] {
        let token = self.device(hook).and_then(|device| device.row.token.as_ref());
        token.map_or(&[], |token| &token.posts)
    }

    /// The post's result, derived from the state; `None` while it can still be applied. A post that
    /// was dropped as a repeat has succeeded.
    pub fn hook_outcome(&self, post: &HookPost) -> Option<Result<(), Refusal>> {
        if self.recent_posts(post.device).iter().any(|recent| recent.id == post.id) {
            return Some(Ok(()));
        }
        let is_valid = |body: &Body| fits(body) && body.kind != BodyKind::Note && !body.is_change();
        let has_text = !post.bodies.is_empty() && post.bodies.iter().all(is_valid);
        let refusal = self.hook_room(post.device, post.token_hash).err();
        let is_lost =
            |body: &Body| self.meta.is_upload(body) && self.sent_file(post.device, body).is_none();
        let lost = post.bodies.iter().any(is_lost).then_some(Refusal::UploadGone);
        refusal.or((!has_text).then_some(Refusal::BodySize)).or(lost).map(Err)
    }

    /// Whether the post must be the first about its subject, and the hook remembers one.
    pub fn is_preceded(&self, post: &HookPost) -> bool {
        post.only_if_first
            && self.supports(Feature::FirstPosts)
            && self.recent_posts(post.device).iter().any(|recent| recent.subject == post.subject)
    }

    pub(crate) fn hook_post(&mut self, changes: &mut Changes, post: &HookPost) {
        if self.hook_outcome(post).is_some() || self.is_preceded(post) {
            return;
        }
        let at_ms = self.meta.last_at_ms;
        let Some(device) = self.devices.get_mut(&post.device) else { return };
        let (Some(room), Some(token)) = (device.row.hook(), &mut device.row.token) else { return };
        let is_new = remember(&mut token.posts, post, at_ms);
        device.row.seen_at_ms = at_ms;
        changes.devices.insert(post.device);
        if is_new {
            self.post_alert(changes, room, post);
        }
    }
}

/// Adds a post to the recent ones. Returns false if it repeats the last one about its subject.
fn remember(posts: &mut Vec<RecentPost>, post: &HookPost, at_ms: u64) -> bool {
    let HookPost { id, subject, key, window_ms, .. } = *post;
    let last = posts.iter().rfind(|recent| recent.subject == subject);
    let repeated = last.filter(|last| last.key == key && at_ms < last.until_ms).copied();
    // Repeats do not extend the window, or a reminder every minute would never be posted.
    let until_ms = repeated.map_or(at_ms.saturating_add(window_ms), |last| last.until_ms);
    for earlier in posts.iter_mut().filter(|recent| recent.subject == subject) {
        earlier.until_ms = 0;
    }
    posts.retain(|recent| at_ms < recent.until_ms.max(recent.at_ms.saturating_add(REMEMBER_MS)));
    posts.push(RecentPost { id, subject, key, at_ms, until_ms });
    posts.drain(..posts.len().saturating_sub(RECENT_POSTS));
    repeated.is_none()
}
