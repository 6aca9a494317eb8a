//! Adds the roots and the earlier writers of their threads to the replies from another cluster, as a
//! session does for local replies.

use crate::history::{History, PLACING_TIME, ThreadFinder};
use crate::state_reader::StateReader;
use rustchat_chat::command::Import;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::MessageId;
use rustchat_chat::links::{Export, LinkNumber, RoomExport};
use tokio::time::{Instant, timeout_at};

/// Writers that one import lists. It must still fit into a log entry.
const LISTED_WRITERS: usize = 4096;

/// Annotates the replies of an import. If that takes too much time or space, the import ends early,
/// and the remaining items are pulled again.
pub(super) async fn annotate(history: &History, state: &StateReader, import: &mut Import) {
    let link = state.read(|r| r.state.link(import.cluster).map(|link| link.number));
    let Some(link) = link else { return };
    if !state.supports(Feature::Threads) {
        return;
    }
    let deadline = Instant::now() + PLACING_TIME;
    let mut annotator = Annotator { finder: ThreadFinder::new(history), state, link, listed: 0 };
    for index in 0..import.items.len() {
        if let Export::Room(room) | Export::DeletedInRoom { room, .. } = &mut import.items[index]
            && !annotator.annotate(room, deadline).await
        {
            // The first item is imported in any case, so that the link makes progress.
            return import.items.truncate(index.max(1));
        }
    }
}

struct Annotator<'a> {
    finder: ThreadFinder<'a>,
    state: &'a StateReader,
    link: LinkNumber,
    listed: usize,
}

impl Annotator<'_> {
    /// Returns false if the time or the space has run out.
    async fn annotate(&mut self, export: &mut RoomExport, deadline: Instant) -> bool {
        let room = self.state.read(|r| r.state.room_of_export(self.link, export));
        let Some((room, run)) = room.zip(export.run_mut()) else { return true };
        // Only this cluster may say who follows a thread here.
        for body in run.bodies.iter_mut().filter(|body| body.has_metadata()) {
            body.edit_metadata(|metadata| metadata.thread_writers.clear());
        }
        // The same function translates an ID from the owner of a copy, and back.
        let (state, link) = (self.state, self.link);
        let translated = |id: MessageId| {
            state.read(|r| if r.state.is_copy(room) { r.state.translated(link, id) } else { id })
        };
        for body in &mut run.bodies {
            let Some(parent) = body.thread_of_text() else { continue };
            let found = timeout_at(deadline, self.finder.thread(room, translated(parent))).await;
            let mut thread = match found {
                Ok(Ok(thread)) => thread,
                Ok(Err(error)) => {
                    tracing::warn!(%error, "the thread of an imported reply could not be read");
                    continue;
                }
                Err(_) => return false,
            };
            thread.writers.retain(|user| state.read(|r| r.state.is_local(*user)));
            self.listed += thread.writers.len();
            if self.listed > LISTED_WRITERS {
                return false;
            }
            body.edit_metadata(|metadata| {
                // A reply from before format 8 names only the message that it answers.
                if thread.root.seq.is_some() {
                    metadata.thread = Some(translated(thread.root.id));
                }
                metadata.thread_writers = thread.writers;
            });
        }
        true
    }
}
