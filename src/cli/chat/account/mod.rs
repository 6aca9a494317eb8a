//! Commands for a user's account: devices, IRC tokens, ntfy, off duty, logout and password.

pub(crate) mod args;

pub(crate) mod devices;
pub(crate) mod irc;
mod irc_settings;
mod link;
pub(crate) mod logout;
pub(crate) mod ntfy;
pub(crate) mod off_duty;
pub(crate) mod passwd;

use super::connect::ask_password;
use super::login_notice::LoginNotice;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::push::PagingWarning;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::{
    Client, ClientConfig, ClientError, ClientEvent, Connection, StartOptions,
};
use std::time::Duration;
use tokio::time::timeout;

/// Time limit for a login.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(30);

/// The user's devices that have a push subscription. Servers before 0.4.0 report none.
async fn subscribed(client: &Client) -> Vec<DeviceId> {
    let subscriptions = client.push_info().await.map(|info| info.subscriptions).unwrap_or_default();
    subscriptions.iter().map(|subscription| subscription.device).collect()
}

/// Revokes a device, which may be the client's own, and warns if that ends a push subscription.
async fn revoke_device(client: Client, device: DeviceId) -> Result<(), ClientError> {
    let ends_push = subscribed(&client).await.contains(&device);
    if device == client.device() {
        client.log_out().await?;
    } else {
        client.revoke(device).await?;
    }
    if ends_push {
        warn(&PagingWarning::SubscriptionEnded.to_string());
    }
    Ok(())
}

/// Logs in. If a password is needed, asks for it as `asks` describes, or fails if that is `None`.
/// Messages that arrive are left unread.
async fn log_in(mut config: ClientConfig, asks: Option<&ConnectArgs>) -> Result<Client, Failure> {
    config.account.register = false;
    loop {
        match log_in_once(config.clone()).await? {
            Err(ClientError::PasswordNeeded) if config.account.password.is_none() => {
                let Some(args) = asks else { return Err(ClientError::PasswordNeeded.into()) };
                ask_password(args, &mut config.account).await?;
            }
            result => return Ok(result?),
        }
    }
}

/// Logs in once, within the time limit.
async fn log_in_once(config: ClientConfig) -> Result<Result<Client, ClientError>, Failure> {
    let late = |_| Failure::text(Kind::Again, "not logged in within 30 s; try again later");
    timeout(LOGIN_TIMEOUT, try_log_in(config)).await.map_err(late)
}

/// Logs in once, without a time limit.
pub(super) async fn try_log_in(config: ClientConfig) -> Result<Client, ClientError> {
    let options = StartOptions::new().device_name(rustchat_net::dns::host_name());
    let (client, mut events) = Client::start_with(config, &options)?;
    client.mark_by_hand();
    let mut notice = LoginNotice::default();
    while let Some(event) = events.recv().await {
        notice.on_event(&client, &event);
        match event {
            // Nobody reads the events from here on, so messages that arrive are not stored.
            ClientEvent::Connection(Connection::Ready { .. }) => return Ok(client),
            ClientEvent::Connection(Connection::Failed(why)) => {
                client.close().await;
                return Err(why);
            }
            ClientEvent::Connection(Connection::Waiting { why, .. }) => {
                tracing::debug!(%why, "no connection yet");
            }
            _ => {}
        }
    }
    Err(ClientError::Closed)
}
