//! The state that is saved for the next start: drafts, sent texts and favourites.

use super::conversation::read_state::UnreadAgain;
use super::conversation::tray::{Blob, Tray};
use crate::chat::settings::PresenceChoice;
use rustchat_chat::ids::Seq;
use rustchat_chat::limits;
use rustchat_client_core::PresenceSettings;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Maximum number of conversations saved.
const CONVERSATIONS: usize = 4_096;
/// Maximum bytes of sent texts saved. The newest conversations come first.
pub(crate) const SENT_BYTES: usize = 16 * limits::BODY_BYTES;
/// Saves once typing has paused for this long.
const PAUSE_MS: u64 = 400;
/// Saves at least this often while typing goes on.
const TYPING_MS: u64 = 1_500;
/// Key of the text written while no conversation is open.
pub(super) const HOME: &str = "home";

/// Saved state of one conversation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SavedChat {
    pub title: String,
    /// The conversation ID; empty before the first message.
    pub id: String,
    /// The ID before a restore, which queued messages may still have.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub former_id: Option<u64>,
    pub starred: bool,
    /// It differs from `starred` until a server has that, also in the files of version 0.3.0.
    pub starred_on_servers: bool,
    pub closed: bool,
    /// When the newest message arrived. Unix time in milliseconds.
    pub latest_ms: u64,
    pub draft: String,
    #[serde(skip_serializing_if = "Tray::is_empty")]
    pub tray: Tray,
    /// ID of the message that the draft answers; empty if there is none.
    pub answers: String,
    /// `answers` is the root of a thread, and is not quoted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unquoted: bool,
    /// Newest last.
    pub sent: Vec<String>,
    /// 0 unless it is muted on this machine alone.
    pub muted_until_ms: u64,
    /// The servers' mute, which applies until one of them answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub synced_mute_ms: Option<u64>,
    /// Only while no server has it.
    pub unread_again: UnreadAgain,
    /// The read marker stops before these, also until a server has reported the mentions.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unread_mentions: Vec<Seq>,
    /// Only those that no server has.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub seen_mentions: Vec<Seq>,
}

impl SavedChat {
    pub(crate) const fn has_draft(&self) -> bool {
        !self.draft.is_empty() || !self.tray.is_empty()
    }
}

/// Everything that is saved, by conversation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Memory {
    /// ID of the user whose conversations these are; empty if it is not known.
    pub user: String,
    pub conversations: BTreeMap<String, SavedChat>,
    /// By ID, the conversations of other users of the same name: in other clusters, or earlier ones.
    pub namesakes: BTreeMap<String, BTreeMap<String, SavedChat>>,
    /// Key of the conversation that was open last; empty if there was none.
    pub open: String,
    /// Others may not see that the user is online or writing.
    pub hides_presence: bool,
    /// The user does not want to see who is online or writing.
    pub ignores_presence: bool,
}

impl Memory {
    /// Makes `conversations` those of this user. If theirs was not known, they stay.
    pub(crate) fn switch_to(&mut self, user: &str) {
        if user.is_empty() || user == self.user {
            return;
        }
        let previous = std::mem::replace(&mut self.user, user.to_owned());
        if !previous.is_empty() {
            let own = self.namesakes.remove(user).unwrap_or_default();
            self.namesakes.insert(previous, std::mem::replace(&mut self.conversations, own));
        }
    }

    /// With those of namesakes.
    pub(crate) fn all_chats(&mut self) -> impl Iterator<Item = &mut SavedChat> {
        let users = self.namesakes.values_mut().chain([&mut self.conversations]);
        users.flat_map(BTreeMap::values_mut)
    }

    pub(crate) fn blobs(&mut self) -> impl Iterator<Item = &mut Blob> {
        self.all_chats().flat_map(|saved| saved.tray.blobs())
    }

    /// Drops the oldest entries, so that the file stays small. Drafts stay.
    pub(crate) fn trim(&mut self) {
        let mut order: Vec<_> = self.conversations.iter_mut().collect();
        order.sort_by_key(|(_, saved)| (!saved.has_draft(), Reverse(saved.latest_ms)));
        let gone: Vec<_> =
            order.iter().skip(CONVERSATIONS).map(|(key, _)| (*key).clone()).collect();
        let mut free_bytes = SENT_BYTES;
        for (_, saved) in order {
            let fits = saved.sent.iter().rev().take_while(|text| {
                let fits = text.len() <= free_bytes;
                free_bytes = if fits { free_bytes - text.len() } else { 0 };
                fits
            });
            let surplus = saved.sent.len() - fits.count();
            saved.sent.drain(..surplus);
        }
        gone.iter().for_each(|key| drop(self.conversations.remove(key)));
    }
}

impl PresenceChoice {
    /// Applies the options that are set. The others keep the user's last choice on this machine.
    pub(crate) fn apply(self, memory: &mut Memory) {
        memory.hides_presence = self.me.map_or(memory.hides_presence, |shown| !shown);
        memory.ignores_presence = self.others.map_or(memory.ignores_presence, |shown| !shown);
    }
}

/// The presence settings saved on this machine.
pub(crate) const fn presence_settings(memory: &Memory) -> PresenceSettings {
    PresenceSettings { visible: !memory.hides_presence, others: !memory.ignores_presence }
}

/// The times of the first and the last change since the state was last saved.
#[derive(Clone, Copy, Debug)]
struct Unsaved {
    first_ms: u64,
    last_ms: u64,
}

#[derive(Debug, Default)]
pub(crate) struct SavedState {
    /// State saved by earlier processes that no conversation has taken over yet.
    pub memory: Memory,
    /// The state as it was loaded, until the user's ID shows whether it is theirs.
    pub(super) restored: Memory,
    unsaved: Option<Unsaved>,
}

impl SavedState {
    pub(super) const fn is_behind(&self) -> bool {
        self.unsaved.is_some()
    }

    pub(super) fn on_change(&mut self, now_ms: u64) {
        let first_ms = self.unsaved.map_or(now_ms, |unsaved| unsaved.first_ms);
        self.unsaved = Some(Unsaved { first_ms, last_ms: now_ms });
    }

    /// Returns true once typing has paused, and regularly while it goes on. The caller then saves.
    pub(crate) fn poll(&mut self, now_ms: u64) -> bool {
        let is_due = |unsaved: &mut Unsaved| {
            now_ms.saturating_sub(unsaved.last_ms) >= PAUSE_MS
                || now_ms.saturating_sub(unsaved.first_ms) >= TYPING_MS
        };
        self.unsaved.take_if(is_due).is_some()
    }
}
