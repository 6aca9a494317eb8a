//! Reads and changes teams.

use crate::chat::request::Request;
use rustchat_chat::command::Attribute;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::{Client, ClientError};
use rustchat_wire::message::TeamInfo;

/// Lists all teams.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Teams;

impl Request for Teams {
    type Output = Result<Vec<TeamInfo>, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        if !client.has_paging() {
            return Err(ClientError::Refused(Refusal::OldServers));
        }
        Ok(client.push_info().await?.teams)
    }
}

/// Replaces the members of a team, and then lists all teams.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReplaceTeam {
    pub team: String,
    pub members: Vec<String>,
}

impl Request for ReplaceTeam {
    type Output = Result<Vec<TeamInfo>, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        let Self { team, members } = self;
        client.set_attribute(Attribute::TeamMembers { team, members }).await?;
        Teams.run(client).await
    }
}
