//! Relays connections between clusters: guests here to their home cluster, and devices of local
//! users that connect through another cluster.

use super::handle::Federation;
use super::links::RelayedDevice;
use crate::listener::{Connection, close};
use crate::login_limits::{LoginPermit, PendingLogins};
use crate::placement::Dismissal;
use bytes::Bytes;
use rustchat_chat::limits;
use rustchat_chat::links::Link;
use rustchat_federation::copy::copy_both;
use rustchat_federation::guest_access::{
    GuestCredentials, GuestError, connect_home, distrusted, verify_guest,
};
use rustchat_federation::guest_slots::{GuestSlot, GuestSlots};
use rustchat_net::connection::{ConnError, Reader, Writer, into_stream};
use rustchat_net::tls::{self, Stream};
use rustchat_wire::client::{decode_request, encode_reply};
use rustchat_wire::message::{Challenge, DeviceCertificate, Reply, Request};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::timeout;

/// Time for a rejected guest to read the answer.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// Delay before a guest that is sent away reconnects, in milliseconds.
const RETRY_AFTER_MS: u32 = 1_000;

/// The services that relayed connections share, in both directions.
pub(crate) struct Relay {
    pub federation: Arc<Federation>,
    /// Devices of other clusters' users that are guests here.
    pub guests: GuestSlots,
    /// Devices of local users that other clusters relay to this server.
    pub relayed: GuestSlots,
    /// TLS for client connections, if enabled.
    pub tls: Option<tls::Server>,
    pub pending_logins: PendingLogins,
    /// Only a drain concerns guests: their messages do not pass this server's log.
    pub dismissal: watch::Receiver<Option<Dismissal>>,
}

/// Relays a guest to its home cluster until it disconnects. Its device must sign `challenge`.
/// `permit` is held until the guest is authenticated.
///
/// # Errors
/// The connection to the guest or to its cluster is lost, or the guest sends an invalid message.
pub(crate) async fn serve_guest(
    relay: &Relay,
    Connection { mut reader, mut writer }: Connection,
    challenge: Challenge,
    mut permit: LoginPermit,
) -> Result<(), ConnError> {
    let first = permit.run(reader.next()).await;
    let Some(frame) = first.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))?? else {
        return Ok(());
    };
    let Request::Visit { certificate, signature } = decode_request(frame)? else {
        let answer = GuestError::Unproven("it sent no certificate").answer();
        return reject(reader, writer, &answer).await;
    };
    // From here on the guest waits for this server, so its login time does not run.
    permit.set_busy(true);
    let (link, slot, home) = match authorize(relay, &certificate, &signature, &challenge).await {
        Ok(all) => all,
        Err(answer) => return reject(reader, writer, &answer).await,
    };
    drop(permit);
    writer.push(&encode_reply(&Reply::Visiting));
    let guest = timeout(CLOSE_TIMEOUT, into_stream(reader, writer)).await;
    let guest = guest.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))??;
    let mut dismissal = relay.dismissal.clone();
    tokio::select! {
        carried = copy_both(guest, home) => carried?,
        () = distrusted(&*relay.federation, link.cluster) => {}
        Ok(_) = dismissal.wait_for(|why| *why == Some(Dismissal::Drained)) => {}
        () = relay.federation.server.stop.cancelled() => {}
    }
    drop(slot);
    Ok(())
}

/// Checks a guest and connects it to its home cluster. The error is the answer to a rejected guest.
#[expect(clippy::result_large_err, reason = "it runs once per connection")]
async fn authorize(
    relay: &Relay,
    certificate: &DeviceCertificate,
    signature: &Bytes,
    challenge: &Challenge,
) -> Result<(Link, GuestSlot, Stream), Reply> {
    if *relay.dismissal.borrow() == Some(Dismissal::Drained) {
        let text = Dismissal::Drained.text().to_owned();
        return Err(Reply::GoAway { retry_after_ms: RETRY_AFTER_MS, text });
    }
    let proof = GuestCredentials { certificate, signature };
    let link =
        verify_guest(&*relay.federation, proof, challenge, rustchat_os::clock::system_time())
            .map_err(|no| no.answer())?;
    let slot = relay.guests.acquire(link.number, certificate.user);
    let slot = slot.ok_or_else(|| GuestError::Full.answer())?;
    let home = relay
        .federation
        .server
        .stop
        .run_until_cancelled(connect_home(
            &*relay.federation,
            &relay.federation.link_statuses,
            &link,
            certificate.user,
        ))
        .await;
    let stops = || Reply::GoAway {
        retry_after_ms: RETRY_AFTER_MS,
        text: "this server is stopping".to_owned(),
    };
    let home = home.ok_or_else(stops)?.map_err(|no| no.answer())?;
    Ok((link, slot, home))
}

async fn reject(mut reader: Reader, mut writer: Writer, answer: &Reply) -> Result<(), ConnError> {
    tracing::debug!(?answer, "a guest is refused");
    writer.push(&encode_reply(answer));
    timeout(CLOSE_TIMEOUT, close(&mut reader, &mut writer)).await.unwrap_or(Ok(()))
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

/// Accepts a relayed device as if it had connected here directly; `None` if a limit is reached. It
/// counts towards the limits for the address of the other cluster's server.
///
/// # Errors
/// The device does not speak TLS, disconnects or takes too long.
pub(crate) async fn accept_relayed(
    relay: &Relay,
    relayed: RelayedDevice,
    peer: SocketAddr,
) -> Result<Option<RelayedClient>, ConnError> {
    let RelayedDevice { user, by, connection: Connection { reader, writer } } = relayed;
    let Some(tls) = &relay.tls else { return Ok(None) };
    let Some(slot) = relay.relayed.acquire(by.number, user) else { return Ok(None) };
    let Some(permit) = relay.pending_logins.acquire(peer.ip()) else { return Ok(None) };
    let accepted = async { Ok(tls.accept_within(into_stream(reader, writer).await?).await?) };
    let accepted = permit.run(timeout(limits::LOGIN_TIME, accepted)).await;
    let late = || ConnError::from(io::Error::from(io::ErrorKind::TimedOut));
    let stream: Result<Stream, ConnError> = accepted.map_err(|_| late())?.map_err(|_| late())?;
    Ok(Some(RelayedClient { stream: stream?, permit, slot }))
}
