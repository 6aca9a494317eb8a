//! Revokes another device or a token, and deals with the access that it has created.

use super::{revoke_device, subscribed};
use rustchat_chat::ids::DeviceId;
use rustchat_chat::push::PagingWarning;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::time::rfc3339;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::prompt::{can_ask, confirm};
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_client_core::{Client, ClientError};
use rustchat_wire::message::DeviceSummary;
use serde::Serialize;

/// The user's choice for the descendants of a revoked device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Descendants {
    Revoke,
    Ask,
    Keep,
}

impl Descendants {
    pub(super) fn of(with_descendants: bool, as_json: bool) -> Self {
        match (with_descendants, can_ask() && !as_json) {
            (true, _) => Self::Revoke,
            (false, true) => Self::Ask,
            (false, false) => Self::Keep,
        }
    }
}

/// The keys that a revocation adds to the output of `--json`.
#[derive(Debug, Default, Serialize)]
pub(super) struct Revocation {
    cancelled: Vec<Entry>,
    descendants: Vec<Entry>,
    descendants_revoked: bool,
}

#[derive(Debug, Serialize)]
struct Entry {
    added: String,
    added_by: Option<String>,
    id: String,
    name: String,
    token: bool,
}

/// Revokes a device, which may be revoked already. Reports the rest on standard error.
pub(super) async fn revoke(
    client: &Client,
    device: DeviceId,
    choice: Descendants,
) -> Result<Revocation, Failure> {
    let before = match client.descendants(device).await {
        Err(ClientError::Refused(Refusal::OldServers)) => {
            return revoke_at_old_servers(client, device, choice).await;
        }
        before => before?,
    };
    // Before any question, so that the device cannot add more while the user reads it.
    revoke_device(client.clone(), device).await?;
    let left = client.descendants(device).await?;
    let is_cancelled = |it: &&DeviceSummary| it.is_unused && left.iter().all(|l| l.id != it.id);
    let cancelled: Vec<_> = before.iter().filter(is_cancelled).collect();
    for unused in &cancelled {
        warn(&format!("cancelled, since it was never used: {}", describe(unused)));
    }
    let descendants_revoked = !left.is_empty() && offer(client, device, &left, choice).await?;
    Ok(Revocation {
        cancelled: cancelled.into_iter().map(entry).collect(),
        descendants: left.iter().map(entry).collect(),
        descendants_revoked,
    })
}

async fn revoke_at_old_servers(
    client: &Client,
    device: DeviceId,
    choice: Descendants,
) -> Result<Revocation, Failure> {
    revoke_device(client.clone(), device).await?;
    if choice == Descendants::Revoke {
        let text = format!(
            "{} is revoked, but not what it added: servers before version 0.5.0 do not record \
             that. Run `rustchat passwd` to revoke all your other devices and tokens",
            device.short()
        );
        return Err(Failure::text(Kind::Unavailable, text));
    }
    Ok(Revocation::default())
}

/// Lists the descendants, and returns whether it has revoked them.
async fn offer(
    client: &Client,
    device: DeviceId,
    descendants: &[DeviceSummary],
    choice: Descendants,
) -> Result<bool, Failure> {
    warn(&format!("{} has added these, directly or through others:", device.short()));
    descendants.iter().for_each(|it| warn(&format!("  {}", describe(it))));
    let is_wanted = match choice {
        Descendants::Revoke => true,
        Descendants::Ask => confirm("Revoke them too (yes/no)? ".to_owned()).await?,
        Descendants::Keep => false,
    };
    if !is_wanted {
        warn(&format!(
            "they still have access. To revoke them: rustchat devices revoke {} --with-descendants",
            device.short()
        ));
        return Ok(false);
    }
    let subscribed = subscribed(client).await;
    client.revoke_with_descendants(device).await?;
    warn("they are revoked too");
    if descendants.iter().any(|it| subscribed.contains(&it.id)) {
        warn(&PagingWarning::SubscriptionEnded.to_string());
    }
    Ok(true)
}

fn describe(device: &DeviceSummary) -> String {
    let kind = if device.is_token { "token" } else { "device" };
    let added = rfc3339(device.added_at_ms);
    format!("{} {kind} {:?}, added {added}", device.id.short(), device.name)
}

fn entry(device: &DeviceSummary) -> Entry {
    Entry {
        added: rfc3339(device.added_at_ms),
        added_by: device.added_by.map(|id| id.to_string()),
        id: device.id.to_string(),
        name: device.name.clone(),
        token: device.is_token,
    }
}
