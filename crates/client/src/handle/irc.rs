//! Tokens for IRC clients.

use super::Client;
use crate::ClientError;
use crate::requests::{Answer, Question};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{IrcAccess, NewToken};

impl Client {
    #[doc(hidden)]
    pub async fn add_token(&self, token: NewToken) -> Result<(), ClientError> {
        self.ask(Question::NewToken(token)).await.map(drop)
    }

    #[doc(hidden)]
    pub async fn irc_access(&self) -> Result<IrcAccess, ClientError> {
        match self.ask(Question::IrcAccess).await? {
            Answer::IrcAccess(access) => Ok(access),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }
}
