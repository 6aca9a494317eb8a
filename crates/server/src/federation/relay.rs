//! Relays connections between clusters: guests here to their home cluster, and devices of local
//! users that connect through another cluster.

use super::links::RelayedDevice;
use crate::context::ServerContext;
use crate::login_limits::LoginPermit;
use bytes::Bytes;
use rustchat_chat::limits;
use rustchat_chat::link::Link;
use rustchat_federation::copy::copy_both;
use rustchat_federation::guest_access::{
    GuestCredentials, GuestError, connect_home, distrusted, verify_guest,
};
use rustchat_federation::guest_slots::GuestSlot;
use rustchat_net::connection::{ConnError, Reader, Writer, whole};
use rustchat_net::tls::Stream;
use rustchat_wire::client::{decode_client, encode_server};
use rustchat_wire::message::{Challenge, ClientMsg, DeviceCertificate, ServerMsg};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::time::timeout;

/// Time for a rejected guest to read the answer.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// Delay before a guest that is sent away reconnects, in milliseconds.
const RETRY_AFTER_MS: u32 = 1_000;

/// Relays a guest to its home cluster until it disconnects. Its device must sign `challenge`.
/// `permit` is held until the guest is authenticated.
///
/// # Errors
/// The connection to the guest or to its cluster is lost, or the guest sends an invalid message.
pub(crate) async fn relay(
    ctx: &ServerContext,
    (mut reader, mut writer): (Reader, Writer),
    challenge: Challenge,
    mut permit: LoginPermit,
) -> Result<(), ConnError> {
    let first = permit.run(reader.next()).await;
    let Some(frame) = first.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))?? else {
        return Ok(());
    };
    let ClientMsg::Visit { certificate, signature } = decode_client(frame)? else {
        let answer = GuestError::Unproven("it sent no certificate").answer();
        return reject(reader, writer, &answer).await;
    };
    // From here on the guest waits for this server, so its login time does not run.
    permit.set_busy(true);
    let (link, slot, home) = match authorize(ctx, &certificate, &signature, &challenge).await {
        Ok(all) => all,
        Err(answer) => return reject(reader, writer, &answer).await,
    };
    drop(permit);
    writer.push(&encode_server(&ServerMsg::Visiting));
    let guest = timeout(CLOSE_TIMEOUT, whole(reader, writer)).await;
    let guest = guest.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))??;
    let mut draining = ctx.draining.clone();
    tokio::select! {
        carried = copy_both(guest, home) => carried?,
        () = distrusted(ctx, link.cluster) => {}
        Ok(_) = draining.wait_for(|draining| *draining) => {}
        () = ctx.stop.cancelled() => {}
    }
    drop(slot);
    Ok(())
}

/// Checks a guest and connects it to its home cluster. The error is the answer to a rejected guest.
async fn authorize(
    ctx: &ServerContext,
    certificate: &DeviceCertificate,
    signature: &Bytes,
    challenge: &Challenge,
) -> Result<(Link, GuestSlot, Stream), ServerMsg> {
    if *ctx.draining.borrow() {
        let text = "this server is drained".to_owned();
        return Err(ServerMsg::GoAway { retry_after_ms: RETRY_AFTER_MS, text });
    }
    let proof = GuestCredentials { certificate, signature };
    let link = verify_guest(ctx, proof, challenge, SystemTime::now()).map_err(|no| no.answer())?;
    let slot = ctx.guests.acquire(link.number, certificate.user);
    let slot = slot.ok_or_else(|| GuestError::Full.answer())?;
    let home = ctx
        .stop
        .run_until_cancelled(connect_home(ctx, &ctx.link_statuses, &link, certificate.user))
        .await;
    let stops = || ServerMsg::GoAway {
        retry_after_ms: RETRY_AFTER_MS,
        text: "this server is stopping".to_owned(),
    };
    let home = home.ok_or_else(stops)?.map_err(|no| no.answer())?;
    Ok((link, slot, home))
}

/// Sends the answer, then waits for the guest to close: closing with data unread would reset the
/// connection and lose the answer.
async fn reject(
    mut reader: Reader,
    mut writer: Writer,
    answer: &ServerMsg,
) -> Result<(), ConnError> {
    tracing::debug!(?answer, "a guest is refused");
    let told = async {
        writer.push(&encode_server(answer));
        writer.finish().await?;
        while reader.next().await?.is_some() {}
        Ok(())
    };
    timeout(CLOSE_TIMEOUT, told).await.unwrap_or(Ok(()))
}

/// A device of a local user that connects through another cluster.
pub(crate) struct RelayedClient {
    /// The TLS connection with the device. The other cluster cannot read it.
    pub stream: Stream,
    /// Its permit until it has logged in, as for any other client.
    pub permit: LoginPermit,
    /// Its slot among the devices that the other cluster relays.
    pub slot: GuestSlot,
}

/// Accepts a relayed device as if it had connected here directly; `None` if there is no room. It
/// counts towards the limits for the address of the other cluster's server.
///
/// # Errors
/// The device does not speak TLS, disconnects or takes too long.
pub(crate) async fn accept_relayed(
    ctx: &Arc<ServerContext>,
    relayed: RelayedDevice,
    peer: SocketAddr,
) -> Result<Option<RelayedClient>, ConnError> {
    let RelayedDevice { user, by, connection: (reader, writer) } = relayed;
    let (Some(tls), Some(slot)) = (&ctx.tls, ctx.relayed.acquire(by.number, user)) else {
        return Ok(None);
    };
    let Some(permit) = ctx.pending_logins.acquire(peer.ip()) else { return Ok(None) };
    let accepted = async { Ok(tls.accept_within(whole(reader, writer).await?).await?) };
    let accepted = permit.run(timeout(limits::LOGIN_TIME, accepted)).await;
    let late = || ConnError::from(io::Error::from(io::ErrorKind::TimedOut));
    let stream: Result<Stream, ConnError> = accepted.map_err(|_| late())?.map_err(|_| late())?;
    Ok(Some(RelayedClient { stream: stream?, permit, slot }))
}
