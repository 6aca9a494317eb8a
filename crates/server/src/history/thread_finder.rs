//! Finds the thread of a new reply and its earlier writers, before the reply is submitted. Apply
//! cannot do that, because the state holds no messages.

use super::{History, HistoryError, Locator, Root};
use rustchat_chat::ids::{ConversationId, MessageId, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, Run};
use std::collections::BTreeSet;
use std::time::Duration;

/// A reply does not wait longer for its thread. It is then indexed under the message that it answers,
/// and notifies the followers whom the state knows.
pub(crate) const PLACING_TIME: Duration = Duration::from_secs(2);

pub(crate) struct FoundThread {
    pub root: Root,
    /// The earlier writers. Empty in a direct conversation, and if the finder has listed them before.
    pub writers: Vec<UserId>,
    /// Some replies could not be read.
    pub is_incomplete: bool,
}

/// Looks up the messages that one batch refers to, and reads each thread once.
pub(crate) struct ThreadFinder<'a> {
    history: &'a History,
    locator: Locator,
    listed: BTreeSet<MessageId>,
}

impl<'a> ThreadFinder<'a> {
    pub(crate) fn new(history: &'a History) -> Self {
        Self { history, locator: Locator::default(), listed: BTreeSet::new() }
    }

    pub(crate) async fn body(&mut self, message: MessageId) -> Result<Option<Body>, HistoryError> {
        Ok(self.locator.find(self.history, message).await?.map(|found| found.body))
    }

    pub(crate) async fn root(
        &mut self,
        conversation: ConversationId,
        message: MessageId,
    ) -> Result<Root, HistoryError> {
        self.history.root_of(&mut self.locator, conversation, message).await
    }

    /// The thread that a reply to this message joins.
    pub(crate) async fn thread(
        &mut self,
        conversation: ConversationId,
        message: MessageId,
    ) -> Result<FoundThread, HistoryError> {
        let root = self.root(conversation, message).await?;
        let last = self.history.state.read(|r| Some(r.state.room(conversation)?.row.last_seq));
        let mut found = FoundThread { root, writers: Vec::new(), is_incomplete: false };
        if let Some(last) = last
            && self.listed.insert(root.id)
        {
            let mut threads = self.history.threads(conversation, &[root], last).await?;
            let replies = threads.replies.remove(&root.id).unwrap_or_default();
            found.writers = last_writers(&replies, limits::THREAD_WRITERS);
            found.is_incomplete = threads.is_incomplete;
        }
        Ok(found)
    }
}

/// The senders of the last replies, each once, the latest first.
pub(crate) fn last_writers(replies: &[Run], most: usize) -> Vec<UserId> {
    let mut known = BTreeSet::new();
    let senders = replies.iter().rev().map(|run| run.sender);
    senders.filter(|sender| known.insert(*sender)).take(most).collect()
}
