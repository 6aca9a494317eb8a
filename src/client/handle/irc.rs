//! Tokens for IRC clients.

use super::Client;
use crate::chat::refusal::Refusal;
use crate::client::ClientError;
use crate::client::requests::{Answer, Question};
use crate::wire::message::{IrcAccess, NewToken};

impl Client {
    pub(crate) async fn add_token(&self, token: NewToken) -> Result<(), ClientError> {
        self.ask(Question::NewToken(token)).await.map(drop)
    }

    pub(crate) async fn irc_access(&self) -> Result<IrcAccess, ClientError> {
        match self.ask(Question::IrcAccess).await? {
            Answer::IrcAccess(access) => Ok(access),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }
}
