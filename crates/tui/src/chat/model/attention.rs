//! What asks for the user's attention in a conversation: mentions, pins, and messages that they
//! have marked as unread. The server decides these, and reports them as details.

use super::Model;
use super::conversation::Chat;
use super::parts::ChatKey;
use rustchat_chat::ids::Seq;
use rustchat_chat::limits;
use rustchat_chat::rows::{Notify, RoomRole, UnreadMark};
use rustchat_client_core::Details;
use serde::{Deserialize, Serialize};

/// A mark that no server has taken is sent again after this time, in milliseconds.
const SEND_AGAIN_MS: u64 = 30_000;

/// Messages that count as unread again. Read markers never move back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UnreadAgain {
    /// Sequence number of the first one.
    pub first: Seq,
    pub count: u64,
}

/// Whether the servers have a conversation's [`UnreadAgain`]. Times are Unix time in milliseconds.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct MarkSync {
    /// It was changed here, and is to be sent from this time on.
    due_ms: Option<u64>,
    is_sending: bool,
    /// When it arrived from another device.
    pub received_ms: Option<u64>,
}

impl MarkSync {
    pub(super) const fn is_local(self) -> bool {
        self.due_ms.is_some() || self.is_sending
    }
}

impl Model {
    /// Applies the details that the server has sent for this conversation.
    pub(crate) fn apply_details(&mut self, key: ChatKey) {
        let Some(chat) = self.chats.iter_mut().find(|chat| chat.key == key) else { return };
        chat.has_details = self.details.is_some();
        if let Some((all, id)) = self.details.as_ref().zip(chat.id) {
            chat.set_details(all.get(&id).unwrap_or(&Details::default()), self.now_ms);
        }
    }
}

impl Chat {
    fn set_details(&mut self, details: &Details, now_ms: u64) {
        self.mentioned = details.mentions.iter().copied().collect();
        self.pins.clone_from(&details.pins);
        self.has_open_mentions = details.open_mentions;
        let mark = details.unread_mark.map(|it| UnreadAgain { first: it.first, count: it.count });
        if !self.mark_sync.is_local() && self.unread_again != mark.unwrap_or_default() {
            self.unread_again = mark.unwrap_or_default();
            self.mark_sync.received_ms = Some(now_ms);
        }
    }

    /// Records a mention that was found in a text, because the server reports none.
    pub(super) fn guess_mention(&mut self, seq: Seq) {
        self.mentioned.insert(seq);
        if self.mentioned.len() > 2 * limits::KEPT_MENTIONS {
            self.mentioned.pop_first();
        }
    }

    /// Unread messages that mention the user or answer them. An invitation counts as one.
    pub(crate) fn mentions(&self) -> u64 {
        let Some(room) = &self.room else { return 0 };
        match room.info.role {
            role if !role.is_present() => u64::from(role == RoomRole::Invited),
            _ if self.has_details => self.mentions_after(self.read),
            _ => room.mentions + self.mentions_after(room.counted_to),
        }
    }

    /// Unread mentions after this message.
    pub(crate) fn mentions_after(&self, seq: Seq) -> u64 {
        let later = self.mentioned.range(seq.max(self.read).next()..);
        // Details arrive before their message.
        later.take_while(|seq| **seq <= self.last_seq).count() as u64
    }

    /// Unread messages that match the user's notification settings.
    pub(crate) fn alerts(&self) -> u64 {
        match self.room.as_ref().map(|room| room.info.notify) {
            _ if self.muted_until_ms > 0 => 0,
            None | Some(Notify::All) => self.unread().max(self.mentions()),
            Some(Notify::Mentions) => self.mentions().saturating_add(self.unread_again.count),
            Some(Notify::Nothing) => 0,
        }
    }

    /// Marks messages as unread, or removes the mark, on all devices.
    pub(crate) fn set_unread_again(&mut self, again: UnreadAgain) {
        if self.unread_again != again {
            self.unread_again = again;
            self.mark_sync = MarkSync { due_ms: Some(0), received_ms: None, ..self.mark_sync };
        }
    }

    /// The mark to send now. Only one is on its way at a time, so that they stay in order.
    pub(crate) fn mark_to_send(&mut self, now_ms: u64) -> Option<UnreadMark> {
        let sync = &mut self.mark_sync;
        if !self.has_details || sync.is_sending {
            return None;
        }
        let conversation = self.id?;
        sync.due_ms.take_if(|due_ms| *due_ms <= now_ms)?;
        sync.is_sending = true;
        let UnreadAgain { first, count } = self.unread_again;
        Some(UnreadMark { conversation, first, count })
    }

    /// Ends the request for a mark. Unless it is settled, it is sent again later.
    pub(crate) fn on_mark_answered(&mut self, is_settled: bool, now_ms: u64) {
        self.mark_sync.is_sending = false;
        if !is_settled {
            self.mark_sync.due_ms.get_or_insert(now_ms + SEND_AGAIN_MS);
        }
    }
}
