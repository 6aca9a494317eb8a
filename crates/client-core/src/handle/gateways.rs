//! Tokens and addresses for the user's other programs: IRC clients and browsers.

use super::Client;
use crate::ClientError;
use crate::requests::{Answer, Question};
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{IrcAccess, IrcServer, NewToken};

impl Client {
    pub async fn add_token(&self, token: NewToken) -> Result<(), ClientError> {
        self.ask(Question::NewToken(token)).await.map(drop)
    }

    pub async fn irc_access(&self) -> Result<IrcAccess, ClientError> {
        match self.ask(Question::IrcAccess).await? {
            Answer::IrcAccess(access) => Ok(access),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    /// The addresses of the page for browsers, the one to give to people first.
    pub async fn web_urls(&self) -> Result<Vec<String>, ClientError> {
        match self.ask(Question::WebUrls).await? {
            Answer::WebUrls(urls) => Ok(urls),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    /// The servers that offer IRC, and the hosts of those that did not say.
    pub async fn irc_servers(&self) -> Result<(Vec<IrcServer>, Vec<String>), ClientError> {
        match self.ask(Question::IrcServers).await? {
            Answer::IrcServers { servers, unknown } => Ok((servers, unknown)),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }
}
