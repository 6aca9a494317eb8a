//! Clients send `PART` when a window is closed, so a private room is only hidden: the user would
//! need a new invitation after leaving it. Its messages are replayed when it comes back.

use super::Translator;
use crate::model::update::{Channel, Update};
use crate::names;
use crate::query::Query;
use rustchat_chat::ids::{ConversationId, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::rooms::RoomState;
use rustchat_chat::state::State;

/// Skipped messages that are held in memory at a time.
const STEP: u64 = 64;

impl Translator {
    pub(super) fn hide(&mut self, state: &State, room: &RoomState) {
        self.rooms.insert(room.row.id, Channel::Hidden(None));
        let part = self.line_of(state, self.user, "PART").param(&names::channel(room));
        self.out.reply(part.text("hidden until you reconnect; KICK yourself to leave the room"));
    }

    /// Notes messages that are not written, because the client is not in their channel.
    pub(super) fn skip(&mut self, run: &Run) {
        if self.keepalive.confirms
            && let Some(Channel::Hidden(skipped)) = self.rooms.get_mut(&run.conversation)
        {
            skipped.get_or_insert(run.seqs()).to = run.last_seq();
            self.keepalive.on_skipped(run.conversation, run.first_seq);
        }
    }

    /// Joins the client to a room that its user is in.
    pub(super) fn show(&mut self, id: ConversationId) {
        self.updates.push_back(Update::Room(id));
        if let Some(Channel::Hidden(Some(skipped))) = self.rooms.remove(&id) {
            self.updates.push_back(Update::Skipped(id, skipped));
        }
    }

    pub(super) fn write_skipped(&mut self, id: ConversationId, seqs: SeqRange) {
        let to = seqs.to.min(seqs.from + STEP);
        let query = Query::Messages(id, SeqRange::new(seqs.from, to));
        let Some(answer) = self.read(query) else { return };
        if answer.is_unavailable {
            // The gap stays for the next login.
            return;
        }
        if to < seqs.to {
            self.updates.push_front(Update::Skipped(id, SeqRange::new(to + 1, seqs.to)));
        } else {
            self.keepalive.on_filled(id);
        }
        for run in answer.runs.into_iter().rev() {
            self.updates.push_front(Update::Messages(run, 0));
        }
    }
}
