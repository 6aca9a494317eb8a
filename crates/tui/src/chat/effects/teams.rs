//! Reads and changes teams.

use crate::chat::effect::{MemberQuery, MembersFor, TeamsEffect};
use crate::chat::msg::Msg;
use rustchat_chat::command::Attribute;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::{Client, ClientError};
use rustchat_wire::message::TeamInfo;

pub(super) async fn run(client: Client, request: TeamsEffect) -> Msg {
    if let TeamsEffect::Replace { team, members } = request.clone()
        && let Err(why) = client.set_attribute(Attribute::TeamMembers { team, members }).await
    {
        return Msg::Teams { request, result: Err(why) };
    }
    Msg::Teams { request, result: all(&client).await }
}

async fn all(client: &Client) -> Result<Vec<TeamInfo>, ClientError> {
    if !client.has_paging() {
        return Err(ClientError::Refused(Refusal::OldServers));
    }
    Ok(client.push_info().await?.teams)
}

/// Removes teams from the mentioned names. One may be newer than the screen's list.
pub(super) async fn remove_from(client: &Client, query: &mut MemberQuery) {
    if let MembersFor::Mentions(_) = query.purpose
        && let Ok(teams) = all(client).await
    {
        query.names.retain(|name| teams.iter().all(|team| team.name != *name));
    }
}
