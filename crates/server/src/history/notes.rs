//! Counts the messages that never count as unread, for read markers far behind a room's end. The
//! room's row remembers only the latest of them.

use super::History;
use rustchat_chat::command::Advance;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::SeqRange;
use rustchat_chat::limits;
use rustchat_chat::messages::Run;

impl History {
    /// The value for [`Advance::notes`]. `None` if apply needs none, or the history cannot be read.
    pub(crate) async fn notes_upto(&self, advance: Advance) -> Option<u64> {
        if !self.state.supports(Feature::SeenMentions) {
            return None;
        }
        let id = advance.conversation;
        let (mut notes, mut seqs) = self.state.read(|r| {
            let room = r.state.room(id)?;
            let (read, notes) = room.read_position(room.reader(advance.user)?);
            let is_needed = advance.read > read && !room.knows_notes_upto(advance.read);
            is_needed.then(|| (notes, SeqRange::new(read.next(), advance.read)))
        })?;
        while !seqs.is_empty() {
            let runs = self.runs(id, seqs, limits::PAGE_BYTES).await.ok()?;
            seqs.from = runs.last().map(Run::last_seq)?.next();
            for run in &runs {
                let quiet = run.bodies.iter().filter(|body| run.is_note(body) || body.is_change());
                notes += quiet.count() as u64;
            }
            tokio::task::yield_now().await;
        }
        Some(notes)
    }
}
