//! Stores messages that were copied from other servers, and deletes those that retention has
//! removed or that other servers hold now.

use super::batches::MessageBatches;
use super::documents::{exports, messages};
use super::fence;
use super::fields::{EXPORTS, MESSAGES, WRITTEN, int, number};
use super::flush::Flush;
use super::store::Mongo;
use async_trait::async_trait;
use mongodb::bson::doc;
use rustchat_chat::ids::{ConversationId, LogIndex, MessageId, Seq, SeqRange};
use rustchat_store::record::Row;
use rustchat_store::{Extent, Remains, Removal, StoreError, Upkeep, UpkeepStore};

#[async_trait]
impl UpkeepStore for Mongo {
    fn upkeep(&self) -> &Upkeep {
        &self.upkeep
    }

    async fn adopt(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        let bytes = rows.iter().map(|row| row.value.len() as u64).sum();
        self.space.send_modify(|space| space.take(bytes));
        self.flush.adopt(&rows).await
    }

    async fn remove(&self, removal: Removal) -> Result<(), StoreError> {
        self.flush.remove(&removal).await
    }

    async fn remains(
        &self,
        conversation: ConversationId,
        upto: Seq,
    ) -> Result<Remains, StoreError> {
        self.flush.state.persist().await?;
        let mut remains = Remains::default();
        let filter = doc! { "_id": messages::keys(conversation, SeqRange::new(Seq::ZERO, upto)) };
        for document in self.flush.db.find_until(MESSAGES, filter, "_id", |_| false).await?.0 {
            let entry = number(&document, "entry").map(LogIndex);
            let id = document.get_str("id").ok().and_then(MessageId::parse);
            remains.messages.extend(entry.map(|entry| (entry, Vec::from_iter(id))));
        }
        Ok(remains)
    }
}

impl Flush {
    /// See [`UpkeepStore::adopt`].
    async fn adopt(&self, rows: &[Row]) -> Result<(), StoreError> {
        let names = self.settled().await?;
        let mut batches = MessageBatches::of(rows.iter(), Some(&names));
        // Written backwards: readers detect a row that lacks its first message, but not one that
        // lacks its last.
        while let Some(mut documents) = batches.next_back()? {
            for document in &mut documents {
                let position = messages::position_of(document)?;
                if names.is_read(position.conversation, position.sender, position.seq) {
                    document.insert("read", true);
                }
            }
            self.put_messages(documents).await?;
        }
        fence::put(&self.db, &self.lease, EXPORTS, exports::documents_in(rows.iter())?).await
    }

    /// See [`UpkeepStore::remove`]. The messages are deleted last, because their exports
    /// are found through them.
    async fn remove(&self, removal: &Removal) -> Result<(), StoreError> {
        // The state's documents must record the removal or the released slots first; see
        // `may_be_partial`.
        drop(self.settled().await?);
        self.clear(&removal.cleared).await?;
        let number = self.lease.number();
        match removal.extent {
            Extent::Upto(id, upto) => {
                let filter = doc! { "_id": messages::keys(id, SeqRange::new(Seq::ZERO, upto)) };
                fence::sweep(&self.db, MESSAGES, filter, number).await
            }
            Extent::Spans { conversation, ref spans, applied } => {
                let filter = |seqs: &SeqRange| {
                    doc! {
                        "_id": messages::keys(conversation, *seqs),
                        "entry": { "$lte": int(applied.0) }, WRITTEN: fence::before(number),
                    }
                };
                self.db.delete(MESSAGES, spans.iter().map(filter).collect()).await
            }
        }
    }
}
