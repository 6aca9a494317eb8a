//! Finds the messages of threads through the stores' index of replies.
//!
//! A reply is indexed under its thread's root. One that stores no root, such as one from before
//! format 8, is indexed under the message that it answers. A thread is therefore found by following
//! the index until it gives nothing new, which usually takes two lookups.

use super::{History, HistoryError, Locator};
use futures::StreamExt;
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::shards::{Slots, ranges, slot_of};
use rustchat_store::damage::unless_damaged;
use rustchat_store::{REPLIES_PER_READ, replies};
use rustchat_wire::peer::history::{Read, Span};
use std::collections::BTreeMap;

/// A chain of replies without roots is followed back this far.
const LONGEST_CHAIN: usize = 1000;
/// IDs that one request to another server names.
const PARENTS_PER_READ: usize = 1024;

/// The first message of a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Root {
    pub id: MessageId,
    /// `None` if the conversation does not have the message, or no longer.
    pub seq: Option<Seq>,
}

#[derive(Debug, Default)]
pub(crate) struct Threads {
    /// The replies and their tombstones under each root, in order. They are runs of one message,
    /// without their texts.
    pub replies: BTreeMap<MessageId, Vec<Run>>,
    /// Servers that store a part of the conversation did not answer, or there are too many replies.
    pub is_incomplete: bool,
}

impl History {
    /// The root of the thread that a message begins or belongs to.
    pub(crate) async fn root_of(
        &self,
        locator: &mut Locator,
        conversation: ConversationId,
        mut id: MessageId,
    ) -> Result<Root, HistoryError> {
        let mut child: Option<Root> = None;
        for _ in 0..LONGEST_CHAIN {
            let found = locator.find(self, id).await?.filter(|it| it.conversation == conversation);
            let Some(found) = found else { return Ok(Root { id, seq: None }) };
            // A sender can name a message that does not exist yet, and so make a cycle.
            if let Some(child) = child.filter(|child| child.seq <= Some(found.seq)) {
                return Ok(child);
            }
            child = Some(Root { id, seq: Some(found.seq) });
            let parent = match found.body.thread_parent() {
                None if found.body.is_deleted() => self.thread_of_deleted(conversation, id).await?,
                parent => parent,
            };
            let Some(parent) = parent else { break };
            id = parent;
        }
        Ok(child.unwrap_or(Root { id, seq: None }))
    }

    /// The tombstone of a reply that stored no root has none either, but its deletion has.
    pub(crate) async fn thread_of_deleted(
        &self,
        conversation: ConversationId,
        id: MessageId,
    ) -> Result<Option<MessageId>, HistoryError> {
        let deletions = self.store.deletions(&[id]).await?.into_iter();
        let first = deletions.filter(|it| it.conversation == conversation).map(|it| it.seq).min();
        let Some(seq) = first else { return Ok(None) };
        let deletion = self.message(conversation, seq).await?;
        Ok(deletion.and_then(|run| run.bodies.first()?.metadata().thread))
    }

    /// The replies to these roots up to the seq `last`. Nothing is hidden, so they are not for
    /// readers.
    pub(crate) async fn threads(
        &self,
        conversation: ConversationId,
        roots: &[Root],
        last: Seq,
    ) -> Result<Threads, HistoryError> {
        let removed = self.state.read(|r| r.state.removed_upto(conversation));
        let first_root = roots.iter().map(|root| root.seq.unwrap_or_default()).min();
        let seqs = SeqRange::new(first_root.unwrap_or(last).max(removed).next(), last);
        // For each message in a thread: the root, and the seq that its replies must follow.
        let mut members: BTreeMap<MessageId, (MessageId, Seq)> =
            roots.iter().map(|root| (root.id, (root.id, root.seq.unwrap_or_default()))).collect();
        let mut parents: Vec<MessageId> = members.keys().copied().collect();
        let mut threads = Threads::default();
        while !parents.is_empty() && !seqs.is_empty() {
            let asked = parents.split_off(parents.len().saturating_sub(PARENTS_PER_READ));
            let limit = limits::THREAD_REPLIES.saturating_sub(members.len());
            for run in self.replies(conversation, seqs, asked, limit, &mut threads).await? {
                let Some(body) = run.bodies.first() else { continue };
                let parent = body.thread_parent().and_then(|parent| members.get(&parent).copied());
                let Some((root, after)) = parent.filter(|(_, after)| run.first_seq > *after) else {
                    continue;
                };
                // A deletion links the replies to its message to the thread.
                let (id, seq) = match (body.kind, body.refers_to) {
                    (BodyKind::Deletion, Some(deleted)) => (deleted, after),
                    _ => (run.id(0), run.first_seq),
                };
                if members.insert(id, (root, seq)).is_none() {
                    parents.push(id);
                }
                if !body.is_change() {
                    threads.replies.entry(root).or_default().push(run);
                }
            }
        }
        threads.replies.values_mut().for_each(|runs| runs.sort_by_key(|run| run.first_seq));
        Ok(threads)
    }

    /// About `limit` of the messages that are indexed under these parents, in order.
    async fn replies(
        &self,
        conversation: ConversationId,
        mut seqs: SeqRange,
        mut parents: Vec<MessageId>,
        limit: usize,
        threads: &mut Threads,
    ) -> Result<Vec<Run>, HistoryError> {
        // The stores look consecutive IDs up together.
        parents.sort_unstable();
        let mut all = Vec::new();
        while !seqs.is_empty() {
            if all.len() >= limit {
                threads.is_incomplete = true;
                break;
            }
            let mut page = ReplyPage::new(conversation, seqs);
            let held = self.holding().held;
            let own = unless_damaged(replies(&*self.store, conversation, seqs, &parents).await)?;
            if let Some(own) = own {
                page.add(own, held & self.holding().held);
            }
            if !page.missing.is_empty() {
                let span = Span { conversation, from: seqs.from, to: seqs.to, max_bytes: 0 };
                let request = self.request(Read::Replies(span, parents.clone()));
                let mut answers = self.holders()?.ask_all(&request);
                while !page.missing.is_empty()
                    && let Some(answer) = answers.next().await
                {
                    answer.into_iter().for_each(|it| page.add(it.matches, it.held_slots));
                }
            }
            threads.is_incomplete |= !page.missing.is_empty();
            seqs.from = page.upto.next();
            all.extend(page.into_runs());
        }
        Ok(all)
    }
}

/// Merges the replies that several servers have found.
struct ReplyPage {
    conversation: ConversationId,
    runs: Vec<Run>,
    /// The slots for which no server has answered yet.
    missing: Slots,
    /// All answers are complete up to this seq.
    upto: Seq,
}

impl ReplyPage {
    fn new(conversation: ConversationId, seqs: SeqRange) -> Self {
        let missing = ranges(seqs).map(|seqs| slot_of(conversation, seqs.from)).collect();
        Self { conversation, runs: Vec::new(), missing, upto: seqs.to }
    }

    fn add(&mut self, runs: Vec<Run>, held: Slots) {
        if runs.len() >= REPLIES_PER_READ
            && let Some(last) = runs.last()
        {
            self.upto = self.upto.min(last.first_seq);
        }
        let new = self.missing & held;
        let is_new = |run: &Run| new.contains(slot_of(self.conversation, run.first_seq));
        self.runs.extend(runs.into_iter().filter(is_new));
        self.missing = self.missing - held;
    }

    fn into_runs(mut self) -> Vec<Run> {
        self.runs.retain(|run| run.first_seq <= self.upto);
        self.runs.sort_by_key(|run| run.first_seq);
        self.runs
    }
}
