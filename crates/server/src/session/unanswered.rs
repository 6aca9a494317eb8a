//! Finds the reports that nobody acknowledged a user's urgent messages, in a range of messages that
//! was skipped. The state has only the time of such a report, and not its seq.

use crate::history::{History, HistoryError};
use crate::irc::history::Readable;
use crate::state_reader::StateReader;
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, LogIndex, SeqRange, UserId};
use rustchat_chat::messages::Run;
use rustchat_wire::client::encode_reply;
use rustchat_wire::message::Reply;

/// Returns an encoded push of the reports that were committed at these times, if there are any.
pub(super) async fn reports(
    history: &History,
    state: &StateReader,
    (user, conversation): (UserId, ConversationId),
    seqs: SeqRange,
    mut times_ms: Vec<u64>,
) -> Result<Option<Bytes>, HistoryError> {
    times_ms.sort_unstable();
    times_ms.dedup();
    let is_report = |run: &Run| {
        run.sender == user && run.bodies.iter().any(|body| body.metadata().is_unanswered)
    };
    let readable = Readable::new(history, state, user, conversation).within(seqs);
    let mut runs = Vec::new();
    for at_ms in times_ms {
        runs.extend(readable.committed_at(at_ms).await?.into_iter().filter(is_report));
    }
    Ok((!runs.is_empty()).then(|| encode_reply(&Reply::Push { runs, index: LogIndex::ZERO })))
}
