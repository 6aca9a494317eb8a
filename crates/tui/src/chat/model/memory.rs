//! What is saved for the next start: drafts, sent texts and stars.

use super::attention::UnreadAgain;
use crate::chat::settings::PresenceChoice;
use rustchat_chat::limits;
use rustchat_client::PresenceSettings;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Maximum number of conversations saved.
const CONVERSATIONS: usize = 4_096;
/// Maximum bytes of sent texts saved. The newest conversations come first.
pub(crate) const SENT_BYTES: usize = 16 * limits::BODY_BYTES;
/// Key of the text written while no conversation is open.
pub(super) const HOME: &str = "home";

/// Saved state of one conversation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SavedChat {
    pub title: String,
    /// The conversation ID; empty before the first message.
    pub id: String,
    pub starred: bool,
    pub closed: bool,
    /// When the newest message arrived. Unix time in milliseconds.
    pub latest_ms: u64,
    pub draft: String,
    /// ID of the message that the draft answers; empty if there is none.
    pub answers: String,
    /// Newest last.
    pub sent: Vec<String>,
    /// 0 if not muted.
    pub muted_until_ms: u64,
    /// Only while no server has it.
    pub unread_again: UnreadAgain,
}

/// Everything that is saved, by conversation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Memory {
    pub conversations: BTreeMap<String, SavedChat>,
    /// Key of the conversation that was open last; empty if there was none.
    pub open: String,
    /// Others may not see that the user is online or writing.
    pub hides_presence: bool,
    /// The user does not want to see who is online or writing.
    pub ignores_presence: bool,
}

impl Memory {
    /// Keeps texts that could not be sent. The Up key recalls them while no conversation is open.
    pub(crate) fn keep(&mut self, texts: Vec<String>) {
        self.conversations.entry(HOME.to_owned()).or_default().sent.extend(texts);
    }

    /// Drops the oldest entries, so that the file stays small. Drafts stay.
    pub(crate) fn trim(&mut self) {
        let mut order: Vec<_> = self.conversations.iter_mut().collect();
        order.sort_by_key(|(_, saved)| (saved.draft.is_empty(), Reverse(saved.latest_ms)));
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
#[must_use]
pub(crate) const fn presence_settings(memory: &Memory) -> PresenceSettings {
    PresenceSettings { visible: !memory.hides_presence, others: !memory.ignores_presence }
}
