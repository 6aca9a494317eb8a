//! `rustchat team set --user`: replaces a team's members without admin rights.

use super::session::{Offline, ScriptClient, with_client};
use rustchat_admin_api::Answer;
use rustchat_admin_api::teams::{TeamChanged, members_text};
use rustchat_chat::command::Attribute;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::{Client, ClientError, ClientEvent};
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

/// A timer's run must end during an outage, or it would set an outdated list afterwards.
const TIME_LIMIT: Duration = Duration::from_secs(60);

pub(crate) async fn set(
    connect: &ConnectArgs,
    team: &UserName,
    members: &[UserName],
    json: bool,
) -> Outcome {
    let members: Vec<_> = members.iter().map(ToString::to_string).collect();
    with_client(async |started| {
        let work = async {
            let session = ScriptClient::start_reader(Offline::Wait, connect, started).await?;
            set_and_collect_warnings(session, team.as_str(), &members).await
        };
        let late =
            |_| Failure::text(Kind::Again, "the cluster has not confirmed the list: try again");
        let warnings = timeout(TIME_LIMIT, work).await.map_err(late)??;
        let answer = Answer::done(members_text(team.as_str(), &members));
        let answer = answer.with(TeamChanged { warnings });
        print(json, &answer, &answer.text)
    })
    .await
}

/// The server's warnings arrive before its answer. The session prints them.
async fn set_and_collect_warnings(
    mut session: ScriptClient,
    team: &str,
    members: &[String],
) -> Result<Vec<String>, Failure> {
    let client = session.client.clone();
    let mut request = pin!(request(&client, team, members));
    let text = |event| if let ClientEvent::Warning(text) = event { Some(text) } else { None };
    let mut warnings = Vec::new();
    let result = loop {
        tokio::select! {
            result = &mut request => break result,
            event = session.next() => warnings.extend(text(event?)),
        }
    };
    while let Some(event) = session.try_next()? {
        warnings.extend(text(event));
    }
    session.close().await;
    result?;
    Ok(warnings)
}

async fn request(client: &Client, team: &str, members: &[String]) -> Result<(), ClientError> {
    // A server that would not understand the attribute lists no teams.
    if client.push_info().await?.teams.iter().all(|known| known.name != team) {
        return Err(ClientError::Refused(Refusal::NoSuchTeam));
    }
    client
        .set_attribute(Attribute::TeamMembers { team: team.to_owned(), members: members.to_vec() })
        .await
}
