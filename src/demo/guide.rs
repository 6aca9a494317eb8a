//! A second user of the demo, who creates a room and writes the welcome through the cluster itself.

use anyhow::{Context, bail};
use rustchat_chat::command::{RoomAction, Target};
use rustchat_chat::ids::UserId;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::RoomRole;
use rustchat_client_core::{Account, Client, ClientConfig, ClientError, ClientEvent, Connection};
use std::time::Duration;
use tokio::sync::mpsc::Receiver;
use tokio::time::{sleep, timeout};

/// Time limit for registering both users and for sending the welcome.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Retry interval while the servers do not support rooms yet.
const RETRY_DELAY: Duration = Duration::from_millis(50);
/// The room with both users in it.
pub(super) const ROOM: &str = "#lobby";
const TOPIC: &str = "try things out";

/// The guide's text, one message per line.
pub(super) struct Welcome {
    /// To the user alone.
    pub direct: String,
    /// In the room.
    pub room: String,
}

/// Registers the user in `config`, so that the chat can log in at once, and the user `guide`. Both
/// join the room, and the guide writes the welcome.
pub(super) async fn welcome(
    config: &ClientConfig,
    guide: &str,
    text: &Welcome,
) -> anyhow::Result<()> {
    timeout(TIMEOUT, prepare(config, guide, text)).await.context("no answer in time")?
}

async fn prepare(config: &ClientConfig, guide: &str, text: &Welcome) -> anyhow::Result<()> {
    let password = Some(format!("{:032x}", rand::random::<u128>()));
    let account = Account { name: guide.into(), password, register: true, invite: None };
    let finding = config.finding.clone();
    // The few events of this client fit into its queue.
    let (client, mut events) =
        Client::start(ClientConfig { account, state_dir: None, device: None, finding })?;
    ready(&mut events).await.with_context(|| format!("registering {guide}"))?;
    let create = async || client.create_room(ROOM, TOPIC, false).await;
    retry(create).await.with_context(|| format!("creating {ROOM}"))?;
    let name = &config.account.name;
    let user = register(config).await.with_context(|| format!("registering {name}"))?;
    let room = retry(async || client.join_room(ROOM).await).await?;
    // As an owner, the user can try out every command.
    client.change_room(room, RoomAction::SetRole { user, role: RoomRole::Owner }).await?;
    // The direct message goes last, so that its conversation is first in the list.
    let parts = [(Target::Conversation(room), &text.room), (Target::User(user), &text.direct)];
    for (to, text) in parts {
        for line in text.lines().filter(|line| !line.trim().is_empty()) {
            client.send(to, Body::text(line)).await?;
        }
    }
    client.flushed().await;
    if client.unfinished() > 0 {
        bail!("the client of {guide} stopped");
    }
    client.close().await;
    Ok(())
}

/// Registers the user, who then joins the room.
async fn register(config: &ClientConfig) -> anyhow::Result<UserId> {
    let (client, mut events) = Client::start(config.clone())?;
    let user = ready(&mut events).await?;
    retry(async || client.join_room(ROOM).await).await?;
    client.close().await;
    Ok(user)
}

/// Repeats a request while the servers, which have just started, do not support rooms yet, or while
/// one of them has not applied the room's creation.
async fn retry<T>(request: impl AsyncFn() -> Result<T, ClientError>) -> Result<T, ClientError> {
    loop {
        match request().await {
            Err(ClientError::Refused(Refusal::NotUpgraded | Refusal::NoSuchConversation)) => {
                sleep(RETRY_DELAY).await;
            }
            done => return done,
        }
    }
}

async fn ready(events: &mut Receiver<ClientEvent>) -> anyhow::Result<UserId> {
    while let Some(event) = events.recv().await {
        match event {
            ClientEvent::Connection(Connection::Ready { user, .. }) => return Ok(user),
            ClientEvent::Connection(Connection::Failed(why)) => bail!(why),
            _ => {}
        }
    }
    bail!("the client stopped")
}
