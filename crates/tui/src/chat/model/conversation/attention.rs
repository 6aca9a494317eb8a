//! The mentions of a conversation, whether it is muted, and how far the user was notified of it.

use super::seen::SeenMentions;
use rustchat_chat::ids::Seq;
use rustchat_chat::limits;
use std::collections::BTreeSet;

/// The state of a conversation when the user was last notified of it, or saw it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Notified {
    pub alerts: u64,
    pub last_seq: Seq,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Attention {
    /// The server reports mentions, pins and the unread mark.
    pub has_details: bool,
    /// The last messages that mention the user or answer them.
    mentioned: BTreeSet<Seq>,
    /// So many mentions are unread that the server may have left out the oldest.
    pub has_unlisted_mentions: bool,
    pub seen: SeenMentions,
    /// The end of a mute on this machine alone. Unix time in milliseconds; 0 if there is none.
    pub muted_until_ms: u64,
    /// The end of the mute that the servers store for all devices.
    pub synced_mute_ms: Option<u64>,
    /// The last message that had arrived at the user's last input.
    pub input_upto: Seq,
    /// When a message last arrived from another user. Unix time in milliseconds.
    pub arrived_ms: u64,
    pub notified: Notified,
}

impl Attention {
    pub(crate) const fn mentioned(&self) -> &BTreeSet<Seq> {
        &self.mentioned
    }

    pub(super) fn set_mentions(&mut self, seqs: &[Seq]) {
        self.mentioned = seqs.iter().copied().collect();
    }

    /// Records a mention that was found in a text, because the server reports none.
    pub(crate) fn guess_mention(&mut self, seq: Seq) {
        self.mentioned.insert(seq);
        if self.mentioned.len() > limits::UNREAD_MENTIONS {
            self.mentioned.pop_first();
        }
    }

    pub(crate) fn mute_end_ms(&self) -> Option<u64> {
        self.synced_mute_ms.max(Some(self.muted_until_ms).filter(|until_ms| *until_ms > 0))
    }

    pub(crate) fn end_expired_mute(&mut self, now_ms: u64) {
        self.synced_mute_ms.take_if(|until_ms| *until_ms <= now_ms);
        if self.muted_until_ms <= now_ms {
            self.muted_until_ms = 0;
        }
    }

    pub(super) fn forget(&mut self) {
        self.mentioned.clear();
        self.has_unlisted_mentions = false;
        self.seen = SeenMentions::default();
        self.input_upto = Seq::ZERO;
        self.notified = Notified::default();
    }
}
