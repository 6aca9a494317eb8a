//! A client that the demo operates: the bot, or a user in the sample incident.

use anyhow::bail;
use rustchat_chat::command::Target;
use rustchat_chat::ids::UserId;
use rustchat_chat::messages::{Body, Run};
use rustchat_client_core::{
    Client, ClientConfig, ClientError, ClientEvent, Connection, StartOptions,
};
use tokio::sync::mpsc::Receiver;

pub(super) struct Participant {
    pub client: Client,
    pub user: UserId,
    events: Receiver<ClientEvent>,
}

impl Participant {
    pub(super) async fn log_in(config: ClientConfig) -> anyhow::Result<Self> {
        let options = StartOptions::new().report_details(true);
        let (client, mut events) = Client::start_with(config, &options)?;
        loop {
            let event = next_event(&mut events).await?;
            if let ClientEvent::Connection(Connection::Ready { user, .. }) = event {
                return Ok(Self { client, user, events });
            }
        }
    }

    pub(super) async fn next_event(&mut self) -> Result<ClientEvent, ClientError> {
        next_event(&mut self.events).await
    }

    /// Sends a message, and returns it once the cluster has committed it and pushed it back.
    /// `on_other` gets the messages that arrive before it.
    pub(super) async fn post(
        &mut self,
        to: Target,
        body: Body,
        mut on_other: impl FnMut(&Run),
    ) -> anyhow::Result<Run> {
        let number = self.client.send(to, body).await?;
        let device = self.client.device();
        let is_it = |run: &Run| run.device == device && run.first_number == number;
        loop {
            let run = self.wait_for(|_| true).await?;
            if is_it(&run) {
                return Ok(run);
            }
            on_other(&run);
        }
    }

    /// Returns the next messages that match. Fails if a message of this client is rejected.
    pub(super) async fn wait_for(&mut self, matches: impl Fn(&Run) -> bool) -> anyhow::Result<Run> {
        loop {
            match self.next_event().await? {
                ClientEvent::Messages(run) if matches(&run) => return Ok(run),
                ClientEvent::Refused { refusal, .. } => bail!(ClientError::Refused(refusal)),
                _ => {}
            }
        }
    }
}

async fn next_event(events: &mut Receiver<ClientEvent>) -> Result<ClientEvent, ClientError> {
    match events.recv().await {
        Some(ClientEvent::Connection(Connection::Failed(why))) => Err(why),
        Some(event) => Ok(event),
        None => Err(ClientError::Closed),
    }
}
