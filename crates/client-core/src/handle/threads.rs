//! Reads threads and counts their replies.

use super::Client;
use crate::ClientError;
use crate::requests::{Answer, Question};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{ReplyCounts, Thread};
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

// These limit the scan that replaces the index of servers before version 0.5.0.
/// A chain of replies is followed back this far.
const THREAD_DEPTH: usize = 100;
/// A thread ends after this many messages and changes.
const THREAD_MESSAGES: usize = 5_000;
/// Messages that are read at a time to find a thread.
const THREAD_STEP: u64 = 2_000;

impl Client {
    /// Whether the last server had threads, groups, seen mentions and invitees who can read.
    pub fn has_threads(&self) -> bool {
        self.shared.has_threads.load(Ordering::Relaxed)
    }

    /// The whole thread that a message begins or belongs to: the root, the replies and their
    /// changes, in order of seq.
    ///
    /// # Errors
    /// As for [`Client::message`].
    pub async fn thread(
        &self,
        conversation: ConversationId,
        message: MessageId,
    ) -> Result<Thread, ClientError> {
        let mut thread = match self.thread_page(conversation, message, Seq::ZERO).await {
            Err(ClientError::Refused(Refusal::OldServers)) => {
                let runs = self.scan_for_thread(conversation, message).await?;
                let root = runs.first().map_or(message, |run| run.id(0));
                let upto = runs.last().map_or(Seq::ZERO, Run::last_seq);
                let is_incomplete = runs.len() >= THREAD_MESSAGES;
                return Ok(Thread { root, runs, upto, is_incomplete, ..Thread::default() });
            }
            first_page => first_page?,
        };
        while let Some(after) = thread.more_after {
            let mut page = self.thread_page(conversation, message, after).await?;
            thread.runs.append(&mut page.runs);
            thread.is_incomplete |= page.is_incomplete;
            thread.more_after = page.more_after.filter(|next| *next > after);
        }
        thread.runs.sort_by_key(|run| run.first_seq);
        Ok(thread)
    }

    /// The sizes of the threads that begin at these seqs, at most `limits::FETCH_MESSAGES` of them.
    ///
    /// # Errors
    /// Not all servers are upgraded, no answer in time, or the client has ended.
    pub async fn reply_counts(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
    ) -> Result<ReplyCounts, ClientError> {
        match self.ask(Question::ReplyCounts { conversation, seqs }).await? {
            Answer::ReplyCounts(counts) => Ok(counts),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    async fn thread_page(
        &self,
        conversation: ConversationId,
        message: MessageId,
        after: Seq,
    ) -> Result<Thread, ClientError> {
        match self.ask(Question::Thread { conversation, message, after }).await? {
            Answer::Thread(page) => Ok(page),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    /// Reads the conversation from the thread's first message on.
    async fn scan_for_thread(
        &self,
        conversation: ConversationId,
        message: MessageId,
    ) -> Result<Vec<Run>, ClientError> {
        let mut first = self.message(conversation, message).await?;
        let mut ids = BTreeSet::from([message]);
        while let Some(parent) = first.bodies.first().and_then(|body| body.refers_to)
            && ids.len() < THREAD_DEPTH
            && ids.insert(parent)
        {
            match self.message(conversation, parent).await {
                Ok(run) if run.first_seq < first.first_seq => first = run,
                // The other replies to a message that is hidden or gone still belong together.
                Ok(_) | Err(ClientError::Refused(Refusal::NoSuchMessage)) => break,
                Err(error) => return Err(error),
            }
        }
        let mut from = first.first_seq.next();
        let mut thread = vec![first];
        while thread.len() < THREAD_MESSAGES {
            let seqs = SeqRange::new(from, from.saturating_add(THREAD_STEP - 1));
            let page = self.read(conversation, seqs, false).await?;
            let Some(last) = page.last() else { break };
            from = last.last_seq().next();
            for run in &page {
                for (offset, body) in run.bodies.iter().enumerate() {
                    if body.kind != BodyKind::Note
                        && body.refers_to.is_some_and(|id| ids.contains(&id))
                    {
                        ids.insert(run.id(offset as u64));
                        thread.push(run.part(offset, 1));
                    }
                }
            }
        }
        Ok(thread)
    }
}
