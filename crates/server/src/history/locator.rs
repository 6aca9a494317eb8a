//! Finds messages by their IDs.

use super::values::{ALL_SEQS, Values, runs_in};
use super::{History, HistoryError, seq_in};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::messages::{Body, Run};
use rustchat_store::{Store, reliable_page};
use std::collections::BTreeMap;

/// Rows that were read are forgotten once they have more bytes.
const CACHE_BYTES: usize = 1 << 20;

pub(crate) struct Located {
    pub conversation: ConversationId,
    pub seq: Seq,
    pub at_ms: u64,
    pub body: Body,
}

/// Keeps the rows that it has read: many changes in a row often concern messages of one entry.
#[derive(Default)]
pub(crate) struct Locator {
    /// By the ID of their first message.
    runs: BTreeMap<MessageId, Run>,
    bytes: usize,
}

impl Locator {
    /// Adds messages that need not be read again.
    pub(super) fn add(&mut self, runs: impl IntoIterator<Item = Run>) {
        self.runs.extend(runs.into_iter().map(|run| (run.id(0), run)));
    }

    /// Finds a message in this server's store, which may hold only a part of the history.
    pub(super) async fn find_here(
        &mut self,
        store: &dyn Store,
        id: MessageId,
    ) -> Result<Option<Located>, HistoryError> {
        if self.get(id).is_none()
            && let Some(sent) = store.sent_index(id.device, id.group, id.number).await?
        {
            let seq = seq_in(sent, id);
            let seqs = SeqRange::new(seq, seq);
            self.add_values(reliable_page(store, sent.conversation, seqs, 1).await?)?;
        }
        Ok(self.get(id))
    }

    /// Finds a message in the whole history.
    pub(crate) async fn find(
        &mut self,
        history: &History,
        id: MessageId,
    ) -> Result<Option<Located>, HistoryError> {
        if self.get(id).is_none()
            && let Some(sent) = history.sent_index(id.device, id.group, id.number).await?
        {
            let seq = seq_in(sent, id);
            self.add_values(history.page(sent.conversation, SeqRange::new(seq, seq), 1).await?)?;
        }
        Ok(self.get(id))
    }

    fn add_values(&mut self, values: Values) -> Result<(), HistoryError> {
        if self.bytes > CACHE_BYTES {
            *self = Self::default();
        }
        self.bytes += values.iter().map(|(_, value)| value.len()).sum::<usize>();
        self.add(runs_in(values, ALL_SEQS)?);
        Ok(())
    }

    fn get(&self, id: MessageId) -> Option<Located> {
        let (first, run) = self.runs.range(..=id).next_back()?;
        let offset = id.number.checked_sub(first.number)?;
        let body = run.bodies.get(usize::try_from(offset).ok()?)?;
        let conversation = run.conversation;
        let seq = run.first_seq + offset;
        (run.id(offset) == id).then(|| Located {
            conversation,
            seq,
            at_ms: run.at_ms,
            body: body.clone(),
        })
    }
}
