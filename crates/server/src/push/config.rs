//! A server's settings for push, and what follows from them and the state.

use rustchat_chat::push::Endpoint;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_net::https::{HttpsClient, HttpsError, Proxy};
use rustchat_net::push::{self, Contact, Host, Hosts, Vapid};
use rustchat_os::threads::spawn_blocking;
use std::path::PathBuf;
use std::time::Duration;

#[derive(Clone, Debug)]
pub struct PushConfig {
    pub is_on: bool,
    pub hosts: Hosts,
    /// The ntfy servers for which no requests are reserved.
    pub unlimited: Hosts,
    pub contact: Contact,
    /// A message is pushed once it has stayed unread for this time.
    pub delay: Duration,
    /// The length of an urgent message's round. It also counts while push is off.
    pub urgent_interval: Duration,
    /// Further roots for the connections to the services.
    pub roots: Option<PathBuf>,
    pub proxy: Option<Proxy>,
}

impl Default for PushConfig {
    fn default() -> Self {
        Self {
            is_on: false,
            hosts: Hosts::default(),
            unlimited: Hosts::NONE,
            contact: Contact::default(),
            delay: Duration::from_secs(5),
            urgent_interval: Duration::from_secs(120),
            roots: None,
            proxy: None,
        }
    }
}

impl PushConfig {
    /// Whether this server would post to the endpoint.
    pub fn check(&self, endpoint: &Endpoint) -> Result<(), Refusal> {
        if !self.is_on {
            return Err(Refusal::PushOff);
        }
        endpoint.check()?;
        match Host::of(&endpoint.url.0) {
            Some(host) if !self.hosts.allows(&host) => Err(Refusal::PushHost),
            Some(_) if push::is_usable(endpoint) => Ok(()),
            _ => Err(Refusal::EndpointInvalid),
        }
    }

    /// Tests the way to a host. The caller checks that push is on and the host is listed.
    pub async fn probe(&self, host: &Host) -> Result<(), HttpsError> {
        push::probe(&self.client().await?, host).await
    }

    pub(super) async fn client(&self) -> Result<HttpsClient, HttpsError> {
        let Self { roots, proxy, .. } = self.clone();
        let made = spawn_blocking(move || HttpsClient::new(roots.as_deref(), proxy));
        made.await.map_err(|error| HttpsError::Tls(error.into()))?
    }
}

/// The key to which devices bind their subscriptions; `None` until a server has turned push on.
pub fn public_key(state: &State) -> Option<Vec<u8>> {
    Vapid::load(&state.meta().push.key.0).map(|key| key.public_key().to_vec())
}
