//! Counts the mentions and the other unread messages of which the user wants to hear.

use super::Chat;
use super::attention::Notified;
use super::pins::Pins;
use super::read_state::UnreadAgain;
use rustchat_chat::ids::Seq;
use rustchat_chat::limits;
use rustchat_chat::rows::{Notify, RoomRole};
use rustchat_wire::message::Details;

impl Chat {
    pub(crate) fn set_details(&mut self, details: &Details, now_ms: u64) {
        self.attention.set_mentions(&details.mentions);
        self.attention.has_unlisted_mentions = details.has_unlisted_mentions;
        self.attention.seen.on_reported(&details.seen_mentions);
        self.attention.synced_mute_ms =
            details.muted_until_ms.filter(|until_ms| *until_ms > now_ms);
        self.pins = Pins::new(details.pins.clone());
        if let Some(room) = &mut self.room {
            room.detail_switches = details.switches;
        }
        let mark = details.unread_mark.map(|it| UnreadAgain { first: it.first, count: it.count });
        self.read.mark.on_reported(mark.unwrap_or_default(), now_ms);
        self.listing.favourite.on_reported(details.is_favourite, now_ms);
    }

    /// Unread messages that mention the user or answer them. With an invitation, at least one.
    pub(crate) fn mentions(&self) -> u64 {
        let Some(room) = &self.room else { return 0 };
        let count = match self.attention.has_details {
            _ if !self.is_live() => 0,
            true => self.mentions_after(self.read.upto),
            false => room.mentions + self.mentions_after(room.counted_to),
        };
        count.max(u64::from(room.info.role == RoomRole::Invited))
    }

    /// A number of unread mentions for display, with a `+` if some may not be listed.
    pub(crate) fn mention_label(&self, count: u64) -> String {
        // Without details, as in the offline cache, only the description's capped count is known.
        let is_capped = !self.attention.has_details
            && self.room.as_ref().is_some_and(|room| room.mentions >= limits::ROOM_MENTIONS as u64);
        format!(
            "{count}{}",
            if is_capped || self.attention.has_unlisted_mentions { "+" } else { "" }
        )
    }

    /// Unread mentions after this message.
    pub(crate) fn mentions_after(&self, seq: Seq) -> u64 {
        self.unread_mentions().filter(|mention| *mention > seq).count() as u64
    }

    /// The mentions after the read marker that the user has neither seen nor dismissed, in order.
    pub(crate) fn unread_mentions(&self) -> impl Iterator<Item = Seq> {
        let later = self.attention.mentioned().range(self.read.upto.next()..).copied();
        let is_gone = |seq| self.messages.get(&seq).is_some_and(|it| self.is_never_unread(it));
        // Details arrive before their message.
        let arrived = later.take_while(|seq| *seq <= self.last_seq);
        arrived.filter(move |seq| !self.attention.seen.contains(*seq) && !is_gone(*seq))
    }

    /// Unread messages that match the user's notification settings.
    pub(crate) fn alerts(&self) -> u64 {
        match self.room.as_ref().map(|room| room.info.notify) {
            _ if self.attention.mute_end_ms().is_some() => 0,
            None | Some(Notify::All) => self.unread().max(self.mentions()),
            Some(Notify::Mentions) => self.mentions().saturating_add(self.read.mark.get().count),
            Some(Notify::Nothing) => 0,
        }
    }

    /// Counts the messages that the user was not notified of. The alerts may also rise without a
    /// new message, as when a room is no longer muted, and stay despite one: not all mentions are
    /// kept.
    pub(crate) fn unnotified(&self) -> u64 {
        let Notified { alerts, last_seq } = self.attention.notified;
        if self.alerts() == 0 || self.last_seq <= last_seq && self.is_joined() {
            return 0;
        }
        self.alerts().saturating_sub(alerts).max(self.mentions_after(last_seq))
    }

    pub(crate) fn set_notified(&mut self) {
        self.attention.notified = Notified { alerts: self.alerts(), last_seq: self.last_seq };
    }
}
