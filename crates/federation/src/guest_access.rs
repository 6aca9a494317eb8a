//! Guests: devices of another cluster's users. Checks their credentials, and connects them with
//! their own cluster, which decides everything else. Their traffic is encrypted for that cluster.

use super::dial::{self, LinkConnection, LinkConnectionError};
use super::link_statuses::LinkStatuses;
use super::local_cluster::LocalCluster;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use ring::signature::{ED25519, UnparsedPublicKey};
use rustchat_chat::ids::{ClusterId, UserId};
use rustchat_chat::limits;
use rustchat_chat::links::Link;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::printable;
use rustchat_net::connection::{ConnError, into_stream};
use rustchat_net::tls::{Fingerprint, Hint, Stream};
use rustchat_wire::link::{LinkAnswer, LinkAsk, LinkReason};
use rustchat_wire::message::{Challenge, DeviceCertificate, Reply, ServerAddress};
use rustchat_wire::proof;
use std::time::{Duration, SystemTime};

/// Why a guest cannot be served.
#[derive(Debug, PartialEq, Eq)]
pub enum GuestError {
    /// The guest's cluster is not linked to this one, or not trusted. Only an administrator can
    /// change that.
    NotLinked,
    /// The certificate has expired. The device must log in to its own cluster for a new one.
    Expired,
    /// The guest's cluster did not sign this certificate, or the device does not hold the key in
    /// it.
    Unproven(&'static str),
    /// The guest's cluster refuses connections that this cluster relays.
    HomeRefuses(String),
    /// The guest's cluster cannot be reached now.
    HomeUnreachable(String),
    /// Too many guests of that cluster or of that user are here already.
    Full,
}

impl GuestError {
    /// The answer to the guest.
    pub fn answer(&self) -> Reply {
        let (refusal, text) = match self {
            Self::NotLinked => {
                let text = "your cluster is not linked to this one";
                (Refusal::NotLinked, text.to_owned())
            }
            Self::Expired => {
                let text = "your device's certificate has expired: log in to your own cluster once";
                (Refusal::BadCredentials, text.to_owned())
            }
            Self::Unproven(what) => {
                let text = format!("this device cannot prove that it is from your cluster: {what}");
                (Refusal::BadCredentials, text)
            }
            Self::HomeRefuses(why) => (
                Refusal::NotLinked,
                format!("your cluster accepts no users through this one: {why}"),
            ),
            Self::HomeUnreachable(why) => (Refusal::Unreachable, why.clone()),
            Self::Full => (
                Refusal::Overloaded,
                "too many users of other clusters are connected here".to_owned(),
            ),
        };
        Reply::SessionRefused { refusal, text }
    }
}

/// A guest's credentials.
#[derive(Clone, Copy, Debug)]
pub struct GuestCredentials<'a> {
    /// The certificate from the guest's cluster.
    pub certificate: &'a DeviceCertificate,
    /// The device's signature of this server's challenge.
    pub signature: &'a [u8],
}

/// Checks the credentials of a guest that got this challenge. Returns the guest's cluster.
///
/// # Errors
/// See [`GuestError`].
pub fn verify_guest(
    local: &dyn LocalCluster,
    credentials: GuestCredentials<'_>,
    challenge: &Challenge,
    now: SystemTime,
) -> Result<Link, GuestError> {
    let certificate = credentials.certificate;
    let me = local.identity().ok_or(GuestError::NotLinked)?;
    let link = local
        .link(certificate.cluster)
        .filter(|link| link.is_trusted() && link.owns(certificate.user));
    let link = link.ok_or(GuestError::NotLinked)?;
    let key = Hint::verify(
        &proof::certificate(certificate),
        certificate.node_id,
        &certificate.signature,
        now,
    );
    if key != Some(link.key.into()) {
        return Err(GuestError::Unproven("the certificate is not signed by that cluster"));
    }
    let since = now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    if since >= Duration::from_millis(certificate.until_ms) {
        return Err(GuestError::Expired);
    }
    let text = proof::visit(me.cluster, challenge, certificate.cluster);
    let own =
        UnparsedPublicKey::new(&ED25519, certificate.key).verify(&text, credentials.signature);
    own.map(|()| link).map_err(|_| GuestError::Unproven("it does not have the certificate's key"))
}

/// Connects a device of this user to a server of its own cluster. That server has authenticated
/// only this cluster, which relays the connection.
///
/// # Errors
/// See [`GuestError`].
pub async fn connect_home(
    local: &dyn LocalCluster,
    statuses: &LinkStatuses,
    link: &Link,
    user: UserId,
) -> Result<Stream, GuestError> {
    let home_unreachable = |why: &dyn std::fmt::Display| {
        GuestError::HomeUnreachable(format!(
            "{} cannot be reached from here: {why}",
            printable(&link.alias)
        ))
    };
    let refused = |error: LinkConnectionError| match error.reason() {
        Some(LinkReason::Busy | LinkReason::Generation) | None => home_unreachable(&error),
        Some(_) => GuestError::HomeRefuses(printable(&error.to_string()).into_owned()),
    };
    let mut connection = connect_cluster(local, statuses, link).await.map_err(refused)?;
    let servers = connection.welcome.servers.iter().take(limits::LINK_SERVERS);
    let servers = servers.map(ServerAddress::for_clients).collect();
    statuses.update(link.number, |status| status.servers = servers);
    match connection.ask(&LinkAsk::Relay(user), limits::LINK_ANSWER).await.map_err(refused)? {
        LinkAnswer::Relayed => {}
        other => return Err(refused(dial::unexpected_answer(&other))),
    }
    let conn = connection.into_conn();
    into_stream(conn.reader, conn.writer).await.map_err(|error: ConnError| home_unreachable(&error))
}

/// Connects to the address in the link's row, or else to another known server of that cluster,
/// because the row may be out of date.
async fn connect_cluster(
    local: &dyn LocalCluster,
    statuses: &LinkStatuses,
    link: &Link,
) -> Result<LinkConnection, LinkConnectionError> {
    let error = match dial::connect(local, link).await {
        Err(error @ (LinkConnectionError::Unreachable(_) | LinkConnectionError::Timeout)) => error,
        other => return other,
    };
    let others = statuses.of(link.number).servers;
    let key = Fingerprint::from(link.key);
    let others = others.iter().filter(|address| **address != link.address);
    let attempts = others.map(|address| dial::dial(local, address, key, Some(link.cluster)));
    let mut attempts: FuturesUnordered<_> = attempts.collect();
    while let Some(connection) = attempts.next().await {
        if connection.is_ok() {
            return connection;
        }
    }
    Err(error)
}

/// Waits until this cluster's administrator no longer trusts the other one.
pub async fn distrusted(local: &dyn LocalCluster, cluster: ClusterId) {
    let mut changed = local.changed();
    while local.link(cluster).is_some_and(|link| link.is_trusted()) {
        if changed.changed().await.is_err() {
            return;
        }
    }
}

#[cfg(test)]
mod tests;
