//! Adds the roots and the earlier writers of their threads to the replies from another cluster, as a
//! session does for local replies.

use crate::history::{FoundThread, History, PLACING_TIME, ThreadFinder};
use crate::state_reader::StateReader;
use rustchat_chat::command::Import;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, MessageId, UserId};
use rustchat_chat::links::{Export, LinkNumber, RoomExport};
use rustchat_chat::messages::Metadata;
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
            body.edit_metadata(Metadata::forget_writers);
        }
        let mut is_in_time = true;
        for body in &mut run.bodies {
            let Some(parent) = body.thread_of_text() else { continue };
            let parent = self.translated(room, parent);
            let found = timeout_at(deadline, self.finder.thread(room, parent)).await;
            is_in_time &= found.is_ok();
            let thread = found.ok().and_then(Result::ok);
            // A reply from before format 8 names only the message that it answers.
            let root = thread.as_ref().map(|it| it.root).filter(|root| root.seq.is_some());
            let root = root.map(|root| self.translated(room, root.id));
            let writers = thread.and_then(|thread| self.local_writers(thread));
            self.listed += writers.as_ref().map_or(0, Vec::len);
            let writers = writers.filter(|it| it.is_empty() || self.listed <= LISTED_WRITERS);
            body.edit_metadata(|metadata| {
                metadata.thread = root.or(metadata.thread);
                // The reply's writer cannot be warned across the link, so apply notifies everyone
                // who may have written in the thread.
                metadata.has_unknown_writers = writers.is_none();
                metadata.thread_writers = writers.unwrap_or_default();
            });
        }
        is_in_time && self.listed <= LISTED_WRITERS
    }

    /// Translates an ID from the owner of a copied room, or back.
    fn translated(&self, room: ConversationId, id: MessageId) -> MessageId {
        self.state
            .read(|r| if r.state.is_copy(room) { r.state.translated(self.link, id) } else { id })
    }

    /// The local users who wrote in a thread. `None` if it could not be read completely.
    fn local_writers(&self, thread: FoundThread) -> Option<Vec<UserId>> {
        let FoundThread { mut writers, is_incomplete: false, .. } = thread else { return None };
        self.state.read(|r| writers.retain(|user| r.state.is_local(*user)));
        Some(writers)
    }
}
