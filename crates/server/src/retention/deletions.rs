//! While this server leads, looks up the messages that new deletions in rooms refer to, and
//! proposes their seqs. From then on they do not count as unread.

use super::POLL_INTERVAL;
use super::pages::Pages;
use crate::handle::ServerHandle;
use crate::history::{History, HistoryError, Locator};
use rustchat_chat::command::{Command, ResolveDeletions};
use rustchat_chat::ids::{ConversationId, SYSTEM_GROUP, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::BodyKind;
use rustchat_chat::rooms::deleted::merged;
use rustchat_chat::state::State;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// A command that is not applied after this time is made again.
const TIMEOUT: Duration = Duration::from_secs(5);

pub(super) async fn run(server: &ServerHandle, history: &History) {
    let status = server.node.status();
    loop {
        if !status.borrow().leads_with_quorum {
            sleep(POLL_INTERVAL).await;
            continue;
        }
        let (rooms, applied) =
            server.state.read(|r| (r.state.unresolved_deletions().collect::<Vec<_>>(), r.applied));
        let mut has_failed = !server.node.wait_applied(applied, TIMEOUT).await;
        for (room, seqs) in rooms {
            match look_up(server, history, room, seqs).await {
                Ok(found) => propose(server, found).await,
                Err(error) => {
                    tracing::debug!(%error, %room, "cannot look up deleted messages now");
                    has_failed = true;
                }
            }
        }
        if has_failed {
            sleep(POLL_INTERVAL).await;
        } else {
            drop(timeout(POLL_INTERVAL, server.state.deleted.notified()).await);
        }
    }
}

/// Looks at the deletions in the first page of these seqs.
async fn look_up(
    server: &ServerHandle,
    history: &History,
    room: ConversationId,
    seqs: SeqRange,
) -> Result<ResolveDeletions, HistoryError> {
    let removed = server.state.read(|r| r.state.removed_upto(room));
    if seqs.from <= removed {
        return Ok(ResolveDeletions { room, upto: removed, deleted: Vec::new() });
    }
    let runs = history.read(room, seqs, limits::PAGE_BYTES).await?;
    let upto = runs.last().ok_or(HistoryError::NoHolder)?.last_seq();
    let mut locator = Locator::default();
    let mut deleted = Vec::new();
    for body in runs.iter().flat_map(|run| &run.bodies) {
        // Notes and changes have never counted.
        let target =
            body.changed().filter(|id| body.kind == BodyKind::Deletion && id.group != SYSTEM_GROUP);
        if let Some(id) = target
            && let Some(found) = locator.find(history, id).await?
            && found.conversation == room
            && !found.body.is_change()
        {
            deleted.push(SeqRange::new(found.seq, found.seq));
        }
    }
    Ok(ResolveDeletions { room, upto, deleted: merged(deleted.iter()) })
}

async fn propose(server: &ServerHandle, found: ResolveDeletions) {
    let ResolveDeletions { room, upto, .. } = found;
    let status = server.node.status();
    let is_over = |state: &State| {
        let open = state.room(room).and_then(|room| room.row.unresolved_deletions);
        (open.is_none_or(|open| open.from > upto) || !status.borrow().leads_with_quorum)
            .then_some(())
    };
    server.propose_until(&[Command::ResolveDeletions(found)], TIMEOUT, is_over).await;
}
