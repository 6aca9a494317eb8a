//! Reads earlier messages, with or without the changes that were made to them later.

use super::Client;
use crate::ClientError;
use crate::requests::{Answer, Question};
use rustchat_chat::ids::{ConversationId, MessageId, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;

impl Client {
    /// Returns these messages of a conversation. `current` makes it a quorum read.
    ///
    /// # Errors
    /// The user is not in that conversation, no answer in time, or the client has ended.
    pub async fn history(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        current: bool,
    ) -> Result<Vec<Run>, ClientError> {
        self.page(conversation, seqs, current, false).await
    }

    /// Like [`Client::history`], followed by what is needed to show these messages as they are now:
    /// the last edit and the reactions of each, if their seqs are later. Deleted messages are
    /// tombstones in any page. Servers before version 0.3.0 send no later changes.
    ///
    /// # Errors
    /// As for [`Client::history`].
    pub async fn history_with_changes(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        current: bool,
    ) -> Result<Vec<Run>, ClientError> {
        self.page(conversation, seqs, current, true).await
    }

    /// Returns one message of a conversation, such as the one that another message replies to.
    ///
    /// # Errors
    /// There is no such message for this user, some servers are not upgraded yet, no answer in
    /// time, or the client has ended.
    pub async fn message(
        &self,
        conversation: ConversationId,
        message: MessageId,
    ) -> Result<Run, ClientError> {
        let question = Question::Message { conversation, message, with_changes: false };
        let first = self.ask_for_runs(question).await?.into_iter().next();
        first.ok_or(ClientError::Refused(Refusal::NoSuchMessage))
    }

    /// Like [`Client::message`], followed by its changes as in [`Client::history_with_changes`].
    ///
    /// # Errors
    /// As for [`Client::message`].
    pub async fn message_with_changes(
        &self,
        conversation: ConversationId,
        message: MessageId,
    ) -> Result<Vec<Run>, ClientError> {
        let question = Question::Message { conversation, message, with_changes: true };
        let runs = Some(self.ask_for_runs(question).await?).filter(|runs| !runs.is_empty());
        runs.ok_or(ClientError::Refused(Refusal::NoSuchMessage))
    }

    async fn page(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
        current: bool,
        with_changes: bool,
    ) -> Result<Vec<Run>, ClientError> {
        let question = Question::History { conversation, seqs, current, with_changes };
        let runs = self.ask_for_runs(question).await?;
        if let Some(recent) = &self.shared.recent {
            let (page, _changes) =
                runs.split_at(runs.partition_point(|run| run.first_seq <= seqs.to));
            recent.record_history(page);
        }
        Ok(runs)
    }

    pub(super) async fn ask_for_runs(&self, question: Question) -> Result<Vec<Run>, ClientError> {
        match self.ask(question).await? {
            Answer::History(runs) => Ok(runs),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }
}
