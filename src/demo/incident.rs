//! Creates the sample incident, through the same interfaces that real users and tools use.

use super::accounts::{LoginLinks, Names, client_config, password};
use super::participant::Participant;
use super::servers::{Servers, address_of};
use super::tour::Tour;
use anyhow::{Context, bail};
use hyper::StatusCode;
use rustchat_admin_api::HOOKS;
use rustchat_admin_api::hooks::{AddRequest, Fields, HookRequest};
use rustchat_chat::command::{Attribute, RoomAction, Target};
use rustchat_chat::ids::{ConversationId, DeviceId, NodeId, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::{Pin, RoomRole};
use rustchat_client_core::{Client, ClientError, ClientEvent, NewFile};
use rustchat_net::admin::{Connection, read_body};
use rustchat_webhooks::secret::Credential;
use serde::Serialize;
use serde_json::json;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::sleep;
use tokio::try_join;

const ROOM: &str = "#incident";
const TOPIC: &str = "Sample data (!help, !web)";
const LOG: &str = include_str!("../../assets/demo/checkout.log");
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// The sample room, and the clients that stay logged in for the tour.
pub(super) struct Incident {
    pub room: ConversationId,
    pub bot: Participant,
    /// The user of the demo's own terminal.
    pub user: UserId,
    /// For the second user.
    pub login_links: LoginLinks,
}

/// Creates the accounts and the room, and posts the sample messages and the bot's first hint.
pub(super) async fn create(
    servers: &Servers,
    leader: NodeId,
    names: Names<'_>,
    web_url: String,
) -> anyhow::Result<Incident> {
    // Both on one server, so that it knows the webhook by the time the alert arrives.
    let admin = address_of(&servers.admin, leader).context("the demo has no admin port")?;
    let web = address_of(&servers.web, leader).context("the demo has no web UI")?;
    let register = async |name| {
        let registered = Participant::log_in(client_config(servers, name)?).await;
        registered.with_context(|| format!("registering {name}"))
    };
    let (mut user, mut second_user, mut colleague) =
        try_join!(register(names.user), register(names.second_user), register(names.colleague))?;
    retry(async || colleague.client.create_room(ROOM, TOPIC, false).await).await?;
    let mut bot = add_bot(servers, names.bot, admin).await.context("adding the bot")?;
    let join = async |client: &Client| retry(async || client.join_room(ROOM).await).await;
    let (room, ..) = try_join!(join(&user.client), join(&second_user.client), join(&bot.client))?;
    // As an owner, the user can try every command.
    let promotion = RoomAction::SetRole { user: user.user, role: RoomRole::Owner };
    colleague.client.change_room(room, promotion).await?;

    post_alert(names.webhook, admin, web).await.context("posting the alert")?;
    discuss(room, &mut second_user, &mut colleague).await.context("posting the messages")?;
    colleague.client.close().await;
    let hint = Body::text(Tour::new().hint(true));
    let hint = bot.post(Target::Conversation(room), hint, |_| {}).await?;
    // A room opens at its first unread message, which would hide the hint in a small terminal.
    mark_as_read(&mut user, &hint).await?;
    user.client.close().await;
    let login_links = LoginLinks { client: second_user.client, web_url, room };
    Ok(Incident { room, bot, user: user.user, login_links })
}

async fn mark_as_read(reader: &mut Participant, up_to: &Run) -> anyhow::Result<()> {
    let seq = up_to.last_seq();
    reader.wait_for(|run| run.last_seq() >= seq).await?;
    reader.client.mark(up_to.conversation, seq, seq);
    loop {
        if let ClientEvent::Marked(marker) = reader.next_event().await?
            && marker.user == Some(reader.user)
            && marker.read >= seq
        {
            return Ok(());
        }
    }
}

async fn add_bot(servers: &Servers, name: &str, admin: &str) -> anyhow::Result<Participant> {
    let request = HookRequest::AddBot { name: name.into(), token: password(servers, name)? };
    post_json(admin, HOOKS, &request).await?;
    let mut config = client_config(servers, name)?;
    config.account.register = false;
    // Without an outbox on disk, the bot's own syncs do not count towards the failover time.
    config.state_dir = None;
    Participant::log_in(config).await
}

/// Adds a webhook, and calls it with a body in Alertmanager's format.
async fn post_alert(name: &str, admin: &str, web: &str) -> anyhow::Result<()> {
    let (webhook, path) = Credential::new(DeviceId(rand::random()), rand::random());
    let request = HookRequest::Add(AddRequest {
        room: ROOM.into(),
        name: name.into(),
        id: webhook.device.to_string(),
        token_hash: blake3::Hash::from_bytes(webhook.token_hash).to_string(),
        base: None,
        mention: Vec::new(),
        urgent: false,
        fields: Fields::default(),
    });
    post_json(admin, HOOKS, &request).await?;
    let labels = json!({ "alertname": "CheckoutErrors", "severity": "critical" });
    let annotations = json!({ "summary": "34% of checkout requests return 502" });
    let alert = json!({
        "version": "4",
        "status": "firing",
        "groupKey": "sample",
        "commonLabels": labels,
        "commonAnnotations": annotations,
        "alerts": [{ "status": "firing", "labels": labels, "annotations": annotations }],
    });
    post_json(web, &path, &alert).await
}

/// Posts a log file, a thread and a pin. With the alert and the bot's greeting, they fill a
/// terminal of 24 rows.
async fn discuss(
    room: ConversationId,
    reporter: &mut Participant,
    owner: &mut Participant,
) -> anyhow::Result<()> {
    let to = Target::Conversation(room);
    let log = NewFile::from_bytes("checkout.log", LOG).caption("It began with the 1.42 deploy.");
    reporter.client.write_file(to, log).await?;
    let has_file = |run: &Run| run.bodies.iter().any(|body| body.file().is_some());
    let report = reporter.wait_for(has_file).await?.id(0);
    let diagnosis = Body::reply("1.42 shrinks the database pool. Rolling back.", report);
    let diagnosis = owner.post(to, diagnosis, |_| {}).await?;
    let pin = Pin { message: diagnosis.id(0), seq: diagnosis.first_seq };
    owner.client.set_attribute(Attribute::Pin { room, pin, on: true }).await?;
    reporter.post(to, Body::reply("Errors are down to 2%.", pin.message), |_| {}).await?;
    Ok(())
}

/// Retries while the server has no leader, or has not applied the room's creation.
async fn post_json(address: &str, path: &str, body: impl Serialize) -> anyhow::Result<()> {
    let body = serde_json::to_value(body)?;
    loop {
        let mut connection = Connection::over(TcpStream::connect(address).await?).await?;
        let response = connection.send(address, path, Some(&body)).await?;
        match response.status() {
            StatusCode::OK => return Ok(()),
            StatusCode::SERVICE_UNAVAILABLE | StatusCode::NOT_FOUND => sleep(RETRY_DELAY).await,
            status => {
                let answer = read_body(response.into_body()).await?;
                bail!("{status}: {}", String::from_utf8_lossy(&answer));
            }
        }
    }
}

/// Retries a request while the servers, which have just started, do not support rooms yet, or while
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
