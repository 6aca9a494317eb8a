//! Collects messages from all over the history: the user's mentions, and a room's pins.

use super::Client;
use crate::ClientError;
use crate::requests::Question;
use futures::future::try_join_all;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Pin;
use std::cmp::Reverse;

/// Mentions of each room that are fetched at a time.
const MENTIONS_AT_ONCE: usize = 4;

impl Client {
    /// The newest messages in rooms that mention the user or answer them, at most `limit`, the
    /// newest first. Each is a run of its own, and has its last text.
    ///
    /// # Errors
    /// The server is older than version 0.3.0, no answer in time, or the client has ended.
    pub async fn mentions(&self, limit: usize) -> Result<Vec<Run>, ClientError> {
        let details = self.details().ok_or(ClientError::Refused(Refusal::OldServers))?;
        let mut rooms: Vec<_> = details.into_iter().map(|(id, it)| (id, it.mentions)).collect();
        let mut found: Vec<Run> = Vec::new();
        while !rooms.is_empty() {
            let next = rooms.iter_mut().flat_map(|(id, seqs)| {
                let newest = seqs.split_off(seqs.len().saturating_sub(MENTIONS_AT_ONCE));
                newest.into_iter().map(|seq| self.text_at(*id, seq))
            });
            found.extend(try_join_all(next).await?.into_iter().flatten());
            found.sort_by_key(|run| Reverse((run.at_ms, run.conversation, run.first_seq)));
            // A room with a mention that is too old has no others that are new enough.
            let too_old = found.split_off(limit.min(found.len()));
            let is_done = |id| too_old.iter().any(|run| run.conversation == id);
            rooms.retain(|(id, seqs)| !seqs.is_empty() && !is_done(*id));
        }
        Ok(found)
    }

    /// The pinned messages of a room, the last pinned first. Each is a run of its own, and has its
    /// last text. There are none before the first login, and with a server before version 0.3.0.
    ///
    /// # Errors
    /// No answer in time, or the client has ended.
    pub async fn pins(&self, room: ConversationId) -> Result<Vec<Run>, ClientError> {
        let details = self.shared.details.lock().as_ref().and_then(|all| all.get(&room).cloned());
        self.pinned_texts(room, details.unwrap_or_default().pins).await
    }

    /// Like [`Client::pins`], for the pins from [`Client::preview_room`].
    ///
    /// # Errors
    /// No answer in time, or the client has ended.
    pub async fn pinned_texts(
        &self,
        room: ConversationId,
        pins: Vec<Pin>,
    ) -> Result<Vec<Run>, ClientError> {
        let pins = pins.into_iter().rev();
        let texts =
            pins.map(async |pin| last_text(self.message_with_changes(room, pin.message).await));
        Ok(try_join_all(texts).await?.into_iter().flatten().collect())
    }

    async fn text_at(&self, id: ConversationId, seq: Seq) -> Result<Option<Run>, ClientError> {
        last_text(self.read(id, SeqRange::new(seq, seq), true).await)
    }

    /// Unlike [`Client::history`], leaves the cache of recent messages alone.
    pub(super) async fn read(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        with_changes: bool,
    ) -> Result<Vec<Run>, ClientError> {
        self.ask_for_runs(Question::History { conversation, seqs, current: false, with_changes })
            .await
    }
}

/// The first message of an answer, with the text of its last edit. `None` if it is no text, or the
/// user can no longer read it.
fn last_text(answer: Result<Vec<Run>, ClientError>) -> Result<Option<Run>, ClientError> {
    let runs = match answer {
        Err(ClientError::Refused(
            Refusal::NoSuchMessage
            | Refusal::NotMember
            | Refusal::Banned
            | Refusal::NoSuchConversation,
        )) => return Ok(None),
        answer => answer?,
    };
    let edit = runs.iter().flat_map(|run| &run.bodies).rfind(|body| body.kind == BodyKind::Edit);
    Ok(runs.first().and_then(|run| {
        let mut message = run.part(0, 1);
        let body = message.bodies.first_mut().filter(|body| body.kind == BodyKind::Text)?;
        if let Some(edit) = edit {
            body.apply_edit(edit);
        }
        Some(message)
    }))
}
