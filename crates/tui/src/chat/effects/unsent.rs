//! Withdraws and retries messages in the outbox.

use crate::chat::request::Request;
use rustchat_chat::messages::Body;
use rustchat_client_core::{Client, ClientError, LocalId, WaitingState, Withdrawal};

/// Sends failed messages again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Retry(pub Vec<LocalId>);

impl Request for Retry {
    type Output = Result<(), ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        for id in self.0 {
            client.retry(id).await?;
        }
        Ok(())
    }
}

#[derive(Debug, Default)]
pub(crate) struct Withdrawn {
    pub taken: Vec<LocalId>,
    /// Whether all of those had failed.
    pub had_failed: bool,
    /// How many could not be withdrawn.
    pub late: usize,
    /// The last message that was withdrawn.
    pub last: Option<Body>,
}

/// Withdraws queued messages, except those that a server may already have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Withdraw(pub Vec<LocalId>);

impl Request for Withdraw {
    type Output = Result<Withdrawn, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        let mut done = Withdrawn { had_failed: true, ..Withdrawn::default() };
        for id in self.0 {
            match client.withdraw(id).await? {
                Withdrawal::Withdrawn(message) => {
                    done.taken.push(id);
                    done.had_failed &= matches!(message.state, WaitingState::Failed(_));
                    done.last = Some(message.body);
                }
                Withdrawal::TooLate => done.late += 1,
            }
        }
        Ok(done)
    }

    /// The answer may have the only copy of a text that the user wants to edit.
    fn output_if_abandoned(&self) -> Option<Self::Output> {
        Some(Err(ClientError::Timeout))
    }
}
