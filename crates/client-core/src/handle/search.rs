//! Searches on the server.

use super::{ANSWER, Client};
use crate::error::MEMBERS_ONLY;
use crate::requests::{Answer, Question, SearchPart};
use crate::shared::{AnswerSender, ClientShared, PendingQuestion};
use crate::{ClientError, SearchQuery};
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio::time::timeout;

/// Capacity of the result channel: all results, the end, and a few progress reports.
const PARTS: usize = limits::SEARCH_RESULTS + 8;

/// Why a search failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SearchError {
    /// The server has no search.
    #[error("the server is older than this program and cannot search: upgrade the servers")]
    Older,
    /// The server would ignore some of the conditions.
    #[error(
        "the server is too old to search for whole words, to exclude, or to search rooms that you \
         have not joined: search without these, or upgrade the servers"
    )]
    Unsupported,
    #[error(transparent)]
    Client(#[from] ClientError),
}

impl SearchError {
    /// Returns advice to append to the error message, or an empty string if there is none.
    pub const fn hint(&self) -> &'static str {
        let Self::Client(ClientError::Refused(refusal)) = self else { return "" };
        match refusal {
            Refusal::NoSuchConversation => ". Check the names after in: and -in:",
            Refusal::NoSuchUser => ". Check the names after from:, -from:, in: and -in:",
            Refusal::NotMember => MEMBERS_ONLY,
            _ => "",
        }
    }
}

/// A running search. Dropping it cancels the search.
pub struct Search {
    shared: Arc<ClientShared>,
    parts: mpsc::Receiver<Result<Answer, ClientError>>,
    is_over: bool,
    _turn: OwnedSemaphorePermit,
}

impl Search {
    /// The next part of the results; `None` after the end or an error. Results arrive as the server
    /// finds them. After a lost connection, the search resumes automatically.
    pub async fn next(&mut self) -> Option<Result<SearchPart, SearchError>> {
        if self.is_over {
            return None;
        }
        let part = match timeout(ANSWER, self.parts.recv()).await {
            Ok(Some(Ok(Answer::Search(part)))) => Ok(part),
            Ok(Some(Ok(_))) => Err(ClientError::Refused(Refusal::Protocol).into()),
            Ok(Some(Err(ClientError::Refused(Refusal::Version)))) => Err(SearchError::Older),
            Ok(Some(Err(ClientError::Refused(Refusal::OldServers)))) => {
                Err(SearchError::Unsupported)
            }
            Ok(Some(Err(error))) => Err(error.into()),
            Ok(None) => Err(self.shared.why_ended().into()),
            Err(_) => Err(ClientError::Timeout.into()),
        };
        self.is_over = !matches!(part, Ok(SearchPart::Found { .. }));
        Some(part)
    }
}

impl Drop for Search {
    fn drop(&mut self) {
        self.parts.close();
        self.shared.wake.notify_one();
    }
}

impl Client {
    /// Searches the messages of all conversations that the user may read. A client runs one search
    /// at a time; further ones wait.
    ///
    /// # Errors
    /// No connection in time, or the client has ended. Refusals come with the results.
    pub async fn search(&self, query: SearchQuery) -> Result<Search, ClientError> {
        let (answers, parts) = mpsc::channel(PARTS);
        let asking = async {
            let turns = Arc::clone(&self.questions.turns);
            let turn = turns.acquire_owned().await.map_err(|_| ClientError::Closed)?;
            let question = Question::Search(query);
            let answer = AnswerSender::Each(answers);
            let sent = self.questions.asked.send(PendingQuestion { question, answer }).await;
            sent.map_err(|_| self.shared.why_ended())?;
            let shared = self.shared.clone();
            Ok::<_, ClientError>(Search { shared, parts, is_over: false, _turn: turn })
        };
        timeout(ANSWER, asking).await.unwrap_or(Err(ClientError::Timeout))
    }
}
