//! A small state machine: every item of every entry becomes a message of one conversation, so that
//! history, state and hash are real.

use crate::machine::{Committed, Machine};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{
    ClusterId, ConversationId, DeviceId, Format, LogIndex, Seq, SeqRange, UserId,
};
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::rows::{Conversation, Meta, SentIndex, Write};
use rustchat_store::{Store, StoreError};
use rustchat_wire::record::{Checkpoint, Row};
use rustchat_wire::stored;
use std::sync::Arc;

const CONVERSATION: ConversationId = ConversationId(1);
const FOUND: &[u8] = b"found ";
const FORMAT: &[u8] = b"format ";

pub(super) struct TestMachine {
    store: Arc<dyn Store>,
    meta: Option<Meta>,
    last_seq: Seq,
    checkpoint: Checkpoint,
    cluster: ClusterId,
    /// Set: the first founding item has no effect, as if its proposal was lost.
    pub(super) misses_founding: bool,
}

impl TestMachine {
    pub(super) async fn load(store: Arc<dyn Store>) -> Self {
        let cluster = ClusterId(rand::random());
        let checkpoint = Checkpoint::default();
        let mut machine = Self {
            store,
            meta: None,
            last_seq: Seq::ZERO,
            checkpoint,
            cluster,
            misses_founding: false,
        };
        machine.reload().await.unwrap();
        machine
    }

    fn conversation(&self) -> Write {
        Write::Conversation(Conversation {
            id: CONVERSATION,
            members: Vec::new(),
            last_seq: self.last_seq,
            last_at_ms: 0,
            trail: Vec::new(),
            space: Default::default(),
        })
    }

    fn one(&mut self, entry: &Committed) -> Vec<Write> {
        let mut bodies = Vec::new();
        let mut writes = Vec::new();
        for item in &entry.items {
            if let Some(id) = item.strip_prefix(FOUND) {
                if std::mem::take(&mut self.misses_founding) {
                    continue;
                }
                let cluster = ClusterId(id.try_into().unwrap());
                let meta =
                    Meta { cluster, generation: 1, format: Format::FIRST, ..Meta::default() };
                self.meta.get_or_insert(meta);
            } else if let Some(format) = item.strip_prefix(FORMAT) {
                let format = Format(u32::from_be_bytes(format.try_into().unwrap()));
                self.meta.as_mut().expect("a cluster").format = format;
            } else {
                bodies.push(Body::new(BodyKind::Note, item.clone(), None));
                continue;
            }
            writes.extend(self.meta.clone().map(Write::Meta));
        }
        if bodies.is_empty() {
            return writes;
        }
        let run = Run {
            conversation: CONVERSATION,
            first_seq: self.last_seq.next(),
            at_ms: entry.at_ms,
            sender: UserId::default(),
            sender_name: String::new(),
            origin: ClusterId::default(),
            device: DeviceId::default(),
            group: 0,
            first_number: self.last_seq.next().0,
            bodies,
        };
        self.last_seq = run.last_seq();
        writes.push(Write::SentIndex(SentIndex {
            device: run.device,
            group: run.group,
            first_number: run.first_number,
            last_number: self.last_seq.0,
            conversation: CONVERSATION,
            first_seq: run.first_seq,
            at_ms: run.at_ms,
        }));
        writes.push(Write::History { conversation: CONVERSATION, runs: vec![run] });
        writes.push(self.conversation());
        writes
    }
}

#[async_trait]
impl Machine for TestMachine {
    async fn apply(&mut self, entries: Vec<Committed>) -> Result<(), StoreError> {
        let mut all = Vec::new();
        let mut rows = Vec::new();
        for entry in entries {
            assert!(Some(entry.id) > self.checkpoint.applied, "applied twice: {entry:?}");
            let writes = self.one(&entry);
            let new: Vec<Row> =
                writes.iter().flat_map(|w| stored::rows(entry.id.index, w)).collect();
            self.checkpoint.hash = stored::next_hash(&self.checkpoint.hash, &new);
            self.checkpoint.applied = Some(entry.id);
            if let Some(membership) = entry.membership {
                self.checkpoint.membership = membership;
                self.checkpoint.membership_id = Some(entry.id);
            }
            all.extend(writes);
            rows.extend(new);
        }
        self.store.commit(self.checkpoint.clone(), all, rows).await
    }

    fn checkpoint(&self) -> Checkpoint {
        self.checkpoint.clone()
    }

    fn state_rows(&self) -> Vec<Row> {
        let meta = self.meta.clone().map(Write::Meta);
        let writes = meta.into_iter().chain([self.conversation()]);
        writes.flat_map(|w| stored::rows(LogIndex::ZERO, &w)).collect()
    }

    async fn reload(&mut self) -> Result<(), StoreError> {
        self.checkpoint = self.store.checkpoint();
        for write in self.store.load().await? {
            match write {
                Write::Meta(meta) => self.meta = Some(meta),
                Write::Conversation(c) => self.last_seq = c.last_seq,
                other => panic!("not written by this machine: {other:?}"),
            }
        }
        Ok(())
    }

    fn founding_item(&self) -> Bytes {
        [FOUND, &self.cluster.0].concat().into()
    }

    fn format_item(&self, format: Format) -> Bytes {
        [FORMAT, &format.0.to_be_bytes()].concat().into()
    }

    fn format(&self) -> Format {
        self.meta.as_ref().map_or(Format::ZERO, |meta| meta.format)
    }

    fn identity(&self) -> Option<(ClusterId, u64)> {
        self.meta.as_ref().map(|meta| (meta.cluster, meta.generation))
    }
}

/// All messages in order, up to the conversation's last one, because later ones are invisible.
pub(super) async fn applied_texts(store: &dyn Store) -> Vec<Bytes> {
    let last = store.load().await.unwrap().into_iter().find_map(|write| match write {
        Write::Conversation(c) => Some(c.last_seq),
        _ => None,
    });
    let last = last.unwrap_or_default();
    let mut next = Seq::FIRST;
    let mut applied_texts = Vec::new();
    while next <= last {
        let page = store.history(CONVERSATION, SeqRange::new(next, last), 1 << 20).await.unwrap();
        assert!(!page.is_empty(), "message {next} of {last} is missing");
        for (_, value) in page {
            for run in stored::decode_runs(value).unwrap().0 {
                assert_eq!(run.first_seq, next, "a gap, or a repeat");
                next += run.count();
                applied_texts.extend(run.bodies.into_iter().map(|body| body.data().clone()));
            }
        }
    }
    applied_texts
}
