//! Commands for a user's account: devices, IRC tokens, ntfy, off duty, logout, password and
//! second factor.

pub(crate) mod args;

pub(crate) mod devices;
pub(crate) mod factor;
pub(crate) mod irc;
mod irc_settings;
mod link;
pub(crate) mod logout;
pub(crate) mod ntfy;
pub(crate) mod off_duty;
pub(crate) mod passwd;
mod revocation;

use super::connect::ask_password;
use super::login_notice::LoginNotice;
use super::queued_before::QueuedBefore;
use super::second_factor::SecondFactor;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::push::PagingWarning;
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::{
    Client, ClientConfig, ClientError, ClientEvent, Connection, LoginFactor, StartOptions,
};
use rustchat_wire::invitation::INVALID_LINK;
use rustchat_wire::message::Security;
use std::ops::Deref;
use std::time::Duration;
use tokio::time::timeout;

/// Time limit for a login.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(30);

/// A logged-in client. It also sends the messages that earlier runs have queued, and reports those
/// that were rejected when it is dropped.
pub(super) struct AccountClient {
    client: Client,
    queued_before: QueuedBefore,
}

impl AccountClient {
    pub(super) async fn close(self) {
        self.client.clone().close().await;
    }

    /// For a command that discards the queued messages, and so need not report them.
    fn discarding_queued(mut self) -> Client {
        self.queued_before = QueuedBefore::default();
        self.client.clone()
    }
}

impl Deref for AccountClient {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.client
    }
}

impl Drop for AccountClient {
    fn drop(&mut self) {
        self.queued_before.warn_of_failed(&self.client);
    }
}

/// The user's devices that have a push subscription. Servers before 0.4.0 report none.
async fn subscribed(client: &Client) -> Vec<DeviceId> {
    let subscriptions = client.push_info().await.map(|info| info.subscriptions).unwrap_or_default();
    subscriptions.iter().map(|subscription| subscription.device).collect()
}

/// Tells a user who has revoked devices of servers that may not know of it, and of access to other
/// accounts that is left. Account commands do not read the server's own warnings.
async fn warn_after_revocation(client: &Client) {
    if let Some(warning) = client.cluster_state().revocation_warning() {
        warn(&warning);
    }
    if client.security().await.is_ok_and(|security| security.has_left_access) {
        warn(Security::LEFT_ACCESS);
    }
}

/// Revokes a device, which may be the client's own, and warns if that ends a push subscription.
async fn revoke_device(client: Client, device: DeviceId) -> Result<(), ClientError> {
    let ends_push = subscribed(&client).await.contains(&device);
    if device == client.device() {
        client.log_out().await?;
    } else {
        client.revoke(device).await?;
        warn_after_revocation(&client).await;
    }
    if ends_push {
        warn(&PagingWarning::SubscriptionEnded.to_string());
    }
    Ok(())
}

/// Logs in, and asks for the password and a code if they are needed. Messages that arrive are left
/// unread.
async fn log_in(config: ClientConfig, args: &ConnectArgs) -> Result<AccountClient, Failure> {
    let mut factor = SecondFactor::new(args, &config.account.name);
    log_in_with(config, args, &mut factor).await
}

/// Like [`log_in`], for a command that needs another code afterwards.
async fn log_in_with(
    mut config: ClientConfig,
    args: &ConnectArgs,
    factor: &mut SecondFactor,
) -> Result<AccountClient, Failure> {
    config.account.register = false;
    log_in_or_register(config, args, factor).await
}

/// Like [`log_in_with`], but follows `--register` and `--link`.
async fn log_in_or_register(
    mut config: ClientConfig,
    args: &ConnectArgs,
    factor: &mut SecondFactor,
) -> Result<AccountClient, Failure> {
    loop {
        match factor.log_in(async |input| log_in_once(config.clone(), input).await).await? {
            Err(ClientError::PasswordNeeded) if config.account.password.is_none() => {
                ask_password(args, &mut config.account).await?;
            }
            result => return result.map_err(|why| login_failure(why, &config)),
        }
    }
}

/// Explains a failed login. Servers refuse a link with the code for invitations.
pub(super) fn login_failure(error: ClientError, config: &ClientConfig) -> Failure {
    match error {
        ClientError::Refused(Refusal::InvitationInvalid) if config.account.uses_link() => {
            Failure::text(Kind::Auth, INVALID_LINK)
        }
        ClientError::Timeout => {
            Failure::text(Kind::Again, "not logged in within 30 s; try again later")
        }
        other => other.into(),
    }
}

/// Logs in once, within the time limit.
pub(super) async fn log_in_once(
    config: ClientConfig,
    factor: LoginFactor,
) -> Result<AccountClient, ClientError> {
    timeout(LOGIN_TIMEOUT, try_log_in(config, factor)).await.unwrap_or(Err(ClientError::Timeout))
}

/// Logs in once, without a time limit.
pub(super) async fn try_log_in(
    config: ClientConfig,
    factor: LoginFactor,
) -> Result<AccountClient, ClientError> {
    let options = StartOptions::new().device_name(rustchat_net::dns::host_name()).factor(factor);
    let (client, mut events) = Client::start_with(config, &options)?;
    let client = AccountClient { queued_before: QueuedBefore::of(&client), client };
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
