//! Connects a guest to its home cluster through a server of another cluster. The client shows that
//! server its device certificate. The server then relays an inner TLS connection, which only the
//! home cluster can read.

use super::device::Device;
use super::key::DeviceKey;
use super::server_finder::ServerFinder;
use super::{ClientError, Via};
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_net::connection::{ConnError, frames, into_stream};
use rustchat_net::dial::{self, Conn};
use rustchat_net::tls::{self, Fingerprint, KeyChanged};
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::message::{
    DeviceCertificate, Hello, Purpose, Reply, Request, ServerAddress, Welcome,
};
use std::io;
use std::time::{Duration, SystemTime};
use tokio::time::timeout;

/// Time limit for the other server's welcome, and for the TLS handshake with the home cluster.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);
/// Time limit for the relay. Longer than the other cluster tries to reach the home cluster.
const RELAY_TIMEOUT: Duration = Duration::from_secs(12);

/// The credentials of a guest, and the key that its home cluster must prove.
#[derive(Clone, Debug)]
pub(super) struct GuestPass {
    pub home: ClusterId,
    /// Name of the home cluster.
    pub name: String,
    /// Key of the home cluster, as remembered from a direct connection. No other key is ever
    /// accepted through another cluster.
    pub key: Fingerprint,
    /// Certificate from the home cluster for this device.
    pub certificate: DeviceCertificate,
    /// Key pair of this device.
    pub own: DeviceKey,
}

/// A relayed connection to the home cluster.
#[derive(Debug)]
pub(super) struct HomeConnection {
    pub conn: Conn,
    /// The server that relays the connection.
    pub via: Via,
    /// ID of the cluster that relays the connection.
    pub cluster: ClusterId,
    /// The key that this cluster has proved.
    pub key: Option<Fingerprint>,
    /// Addresses (`host:port`) of its servers.
    pub servers: Vec<String>,
}

/// Why there is no relayed connection.
#[derive(Debug)]
pub(super) enum GuestError {
    /// Retry: the other cluster's server was lost or is busy.
    Lost(String),
    /// Retry: the cluster with this name cannot reach the home cluster at the moment.
    Away(String),
    /// Another server of that cluster has free capacity.
    Redirect(ServerAddress),
    /// Permanent: reported to the user.
    Fatal(ClientError),
}

impl From<ConnError> for GuestError {
    fn from(error: ConnError) -> Self {
        Self::Lost(error.to_string())
    }
}

impl From<io::Error> for GuestError {
    fn from(error: io::Error) -> Self {
        Self::Lost(error.to_string())
    }
}

/// Asks a server of another cluster to relay a connection to the home cluster. `conn` leads to a
/// server whose key is trusted; `no_redirect` asks it to serve this client.
///
/// # Errors
/// See [`GuestError`].
pub(super) async fn connect_home(
    to: String,
    mut conn: Conn,
    no_redirect: bool,
    pass: GuestPass,
    finder: ServerFinder,
) -> Result<HomeConnection, GuestError> {
    let key = conn.authority;
    let welcome = send_hello(&mut conn, no_redirect, &pass).await?;
    finder
        .check_key(&to, welcome.cluster, &welcome.cluster_name, key)
        .map_err(GuestError::Fatal)?;
    if welcome.cluster == pass.home || welcome.former.contains(&pass.home) {
        return Err(GuestError::Lost("this is the home cluster".to_owned()));
    }
    let signature = pass.own.sign_visit(welcome.cluster, &welcome.challenge, pass.home);
    let certificate = pass.certificate.clone();
    conn.writer.push(&encode_request(&Request::Visit { certificate, signature }));
    match next(&mut conn, RELAY_TIMEOUT).await? {
        Reply::Visiting => {}
        other => return Err(refused(other, &welcome.cluster_name, &pass)),
    }
    let servers = welcome.servers.iter().map(ServerAddress::for_clients).collect();
    let via = Via { cluster: welcome.cluster_name, node_id: welcome.node_id };
    let conn = within(conn, &to, &pass).await?;
    Ok(HomeConnection { conn, via, cluster: welcome.cluster, key, servers })
}

async fn send_hello(
    conn: &mut Conn,
    no_redirect: bool,
    pass: &GuestPass,
) -> Result<Welcome, GuestError> {
    conn.writer.push(&encode_request(&Request::Hello(Hello {
        purpose: Purpose::Visit,
        placed: no_redirect,
        cluster: Some(pass.home),
        ..dial::hello()
    })));
    match next(conn, HANDSHAKE_TIMEOUT).await? {
        Reply::Welcome(welcome) => Ok(welcome),
        Reply::Redirect(to) => Err(GuestError::Redirect(to)),
        other => Err(refused(other, "this cluster", pass)),
    }
}

async fn next(conn: &mut Conn, time_limit: Duration) -> Result<Reply, GuestError> {
    let received = async {
        conn.writer.flush_all().await?;
        let frame = conn.reader.next().await?.ok_or(io::ErrorKind::UnexpectedEof);
        Ok::<_, ConnError>(decode_reply(frame.map_err(io::Error::from)?)?)
    };
    let received = timeout(time_limit, received).await;
    Ok(received.map_err(|_| GuestError::Lost("the server does not answer".to_owned()))??)
}

/// Translates an answer that denies the connection.
fn refused(answer: Reply, via: &str, pass: &GuestPass) -> GuestError {
    match answer {
        Reply::SessionRefused { refusal: Refusal::Unreachable, .. } => {
            GuestError::Away(via.to_owned())
        }
        Reply::SessionRefused { refusal: Refusal::Overloaded, text, .. }
        | Reply::GoAway { text, .. } => GuestError::Lost(text),
        Reply::Busy { .. } => GuestError::Lost("the server is busy".to_owned()),
        Reply::SessionRefused { refusal, text, .. } => {
            let why = if text.is_empty() { refusal.to_string() } else { text };
            GuestError::Fatal(ClientError::NoGuest {
                via: via.to_owned(),
                home: pass.name.clone(),
                why,
            })
        }
        _ => GuestError::Lost("the server does not follow the protocol".to_owned()),
    }
}

/// Opens the connection to the home cluster inside the one to the other cluster.
async fn within(conn: Conn, to: &str, pass: &GuestPass) -> Result<Conn, GuestError> {
    let outer = into_stream(conn.reader, conn.writer).await?;
    let inner = timeout(HANDSHAKE_TIMEOUT, tls::connect_within(outer, pass.key)).await;
    let inner =
        inner.map_err(|_| GuestError::Lost("the home cluster does not answer".to_owned()))?;
    let inner = inner.map_err(|error| match KeyChanged::of(&error) {
        Some(KeyChanged { expected, found }) => {
            let server = format!("{} through {to}", pass.name);
            GuestError::Fatal(ClientError::KeyChanged { server, expected, found })
        }
        None => error.into(),
    })?;
    let authority = inner.authority();
    let (reader, writer) = frames(inner, limits::FRAME_SERVER)?;
    Ok(Conn { reader, writer, authority })
}

/// True if a persistent device has no certificate, or one that expires soon. Guests need one.
pub(super) fn lacks_certificate(device: &Device) -> bool {
    let now = rustchat_os::clock::system_time()
        .duration_since(SystemTime::UNIX_EPOCH)
        .unwrap_or_default();
    let lasts = |until_ms| Duration::from_millis(until_ms) > now + limits::CERTIFICATE_RENEW;
    device.is_persistent()
        && !device.valid_certificate().is_some_and(|certificate| lasts(certificate.until_ms))
}
