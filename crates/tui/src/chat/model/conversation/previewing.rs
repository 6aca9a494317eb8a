//! Keeps a conversation up to date while it is a preview.

use super::Chat;
use super::pins::Pins;
use super::preview::Preview;
use super::room::Room;
use super::viewport::ThreadState;
use rustchat_chat::ids::{Seq, UserId};
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::{RoomInfo, RoomPreview};

impl Chat {
    pub(crate) const fn is_preview(&self) -> bool {
        self.preview.is_some()
    }

    /// Whether the servers push the conversation's messages.
    pub(crate) fn is_live(&self) -> bool {
        self.room.as_ref().is_none_or(|room| room.info.is_readable())
    }

    pub(crate) fn is_archived(&self) -> bool {
        self.room.as_ref().is_some_and(|room| room.is(Switch::Archived))
    }

    /// Whether it is a preview whose newest message is not loaded. Its last row is then a gap, and
    /// scrolling to that row must load the gap in order instead of skipping to the end.
    pub(crate) fn lacks_preview_end(&self) -> bool {
        let has_messages = self.first() <= self.last_seq && self.viewport.thread.is_none();
        self.is_preview() && has_messages && !self.messages.contains_key(&self.last_seq)
    }

    /// Applies a server's description. The view then loads the new messages like any gap.
    pub(crate) fn set_preview(&mut self, me: Option<UserId>, answer: RoomPreview, now_ms: u64) {
        let info = answer.room;
        // Only an event changes the user's role, because it also starts the pushed messages.
        let role = self.role().filter(|role| *role == RoomRole::Invited).unwrap_or(RoomRole::None);
        let room = RoomInfo { role, invitation: None, ..info.room.unwrap_or_default() };
        self.title = format!("#{}", info.title);
        self.listing.is_untitled = false;
        self.room = Some(Room::new(room, info.last_seq));
        self.pins = Pins::new(answer.pins);
        self.preview = Some(Preview::after_poll(now_ms, false));
        // The room's history setting or retention may hide more messages now.
        self.unload_hidden();
        if info.last_seq > self.last_seq {
            self.last_seq = info.last_seq;
            self.reload_threads();
        }
        self.set_read(me, self.last_seq);
        self.trim(me);
    }

    /// Drops the messages of a preview that is not open, because nothing keeps them up to date.
    pub(crate) fn suspend_preview(&mut self) {
        let Some(preview) = &mut self.preview else { return };
        preview.due_ms = None;
        if self.last_seq > Seq::ZERO {
            self.forget();
        }
    }

    /// Requests the open thread and the reply counts again, after messages that were not pushed.
    pub(crate) fn reload_threads(&mut self) {
        self.thread_sizes.invalidate();
        if let Some(thread) = &mut self.viewport.thread {
            thread.state = ThreadState::Unasked;
        }
    }
}
