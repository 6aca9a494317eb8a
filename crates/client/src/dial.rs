//! Connects to one server, and sends requests that need no login.

use crate::codec::{decode_server, encode_client};
use crate::connection::{ConnError, Reader, Writer, frames};
use crate::convert::{Convert, convert};
use crate::frames::{ClientMsg, Hello, Purpose, ServerMsg, Welcome};
use crate::security::Security;
use crate::shared::{DeviceId, Fingerprint};
use crate::stream::Stream;
use rustchat_chat::limits::FRAME_SERVER;
use rustchat_net as net;
use rustchat_net::dial::DNS_TIMEOUT;
use std::io;
use std::net::IpAddr;
use std::time::Duration;

/// For how long an attempt waits for a server that has accepted the connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Patience {
    /// The server may be frozen.
    #[default]
    Short,
    /// The server is known to run, so it is silent only while it is full.
    Long,
}

convert!(enum Patience = net::dial::Patience { Short, Long });

/// Both directions of a connection.
#[derive(Debug)]
pub struct Conn {
    pub reader: Reader,
    pub writer: Writer,
    /// Key that the server's cluster has proved; `None` on a connection without TLS.
    pub authority: Option<Fingerprint>,
}

impl Conn {
    async fn from_inner(conn: net::dial::Conn) -> io::Result<Self> {
        let stream = net::connection::into_stream(conn.reader, conn.writer).await;
        let stream = match stream.map_err(io::Error::other)? {
            net::tls::Stream::Plain(stream) => Stream::Plain(stream),
            net::tls::Stream::Tls(stream) => Stream::Tls(stream),
            // Dialling makes no relayed connection.
            _ => return Err(io::ErrorKind::Unsupported.into()),
        };
        let (reader, writer) = frames(stream, FRAME_SERVER)?;
        Ok(Self { reader, writer, authority: conn.authority })
    }

    /// Sends a hello and waits for the answer. The inner crates cannot, since a program may have
    /// built this connection from the released types.
    async fn exchange(
        mut self,
        hello: Hello,
        time_limit: Duration,
    ) -> Result<(ServerMsg, Option<Fingerprint>), ConnError> {
        self.writer.push(&encode_client(&ClientMsg::Hello(hello)));
        let answer = async {
            self.writer.flush_all().await?;
            match self.reader.next().await {
                Err(ConnError::Io(error)) => Err(net::tls::explained(error).into()),
                other => other,
            }
        };
        let payload = tokio::time::timeout(time_limit, answer).await.map_err(io::Error::from)??;
        let payload = payload.ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?;
        Ok((decode_server(payload)?, self.authority))
    }
}

/// Connects to `address` (`host:port`). `time_limit` limits the connection and the TLS handshake,
/// but not the DNS lookup before them.
///
/// # Errors
/// The server cannot be reached in time, or does not have the key that `security` expects
/// ([`crate::stream::KeyChanged::of`]).
pub async fn dial(address: &str, time_limit: Duration, security: Security) -> io::Result<Conn> {
    dial_from(None, address, time_limit, security).await
}

/// Like [`dial`], from a given local address.
///
/// # Errors
/// As for [`dial`]; or this machine has no such address.
pub async fn dial_from(
    from: Option<IpAddr>,
    address: &str,
    time_limit: Duration,
    security: Security,
) -> io::Result<Conn> {
    dial_with_timeouts(from, address, DNS_TIMEOUT, time_limit, security).await
}

/// Like [`dial_from`], with separate time limits for the DNS lookup and the connection. For callers
/// that retry.
///
/// # Errors
/// See [`dial_from`].
pub async fn dial_with_timeouts(
    from: Option<IpAddr>,
    address: &str,
    dns_time_limit: Duration,
    time_limit: Duration,
    security: Security,
) -> io::Result<Conn> {
    dial_with(Patience::Short, from, address, dns_time_limit, time_limit, security).await
}

/// Like [`dial_with_timeouts`]. With patience, the handshake may take as much longer than
/// `time_limit` as a full server keeps a patient client.
///
/// # Errors
/// See [`dial_from`].
pub async fn dial_with(
    patience: Patience,
    from: Option<IpAddr>,
    address: &str,
    dns_time_limit: Duration,
    time_limit: Duration,
    security: Security,
) -> io::Result<Conn> {
    let conn = net::dial::dial_with(
        patience.convert(),
        from,
        address,
        dns_time_limit,
        time_limit,
        security.convert(),
    );
    Conn::from_inner(Box::pin(conn).await?).await
}

/// Connects to a server and asks the question given by `purpose`. Connecting and answering may each
/// take `time_limit`; `events_after` is as in [`Hello`]. Returns the answer and the key of the
/// server's cluster, as in [`Conn`].
///
/// # Errors
/// The server cannot be reached, or gives no valid answer in time.
pub async fn ask(
    address: &str,
    purpose: Purpose,
    time_limit: Duration,
    events_after: Option<u64>,
    security: Security,
) -> Result<(ServerMsg, Option<Fingerprint>), ConnError> {
    let conn = dial(address, time_limit, security);
    ask_over(conn, purpose, time_limit, events_after).await
}

/// Like [`ask`], over a connection that is being made.
///
/// # Errors
/// As for [`ask`].
pub async fn ask_over(
    conn: impl Future<Output = io::Result<Conn>>,
    purpose: Purpose,
    time_limit: Duration,
    events_after: Option<u64>,
) -> Result<(ServerMsg, Option<Fingerprint>), ConnError> {
    conn.await?.exchange(Hello { purpose, events_after, ..hello() }, time_limit).await
}

/// Fetches a server's welcome without logging in.
///
/// # Errors
/// As for [`ask`]; or the server accepts no clients at the moment.
pub async fn identify(
    conn: impl Future<Output = io::Result<Conn>>,
    time_limit: Duration,
) -> Result<(Welcome, Option<Fingerprint>), ConnError> {
    let device = Some(DeviceId(rand::random()));
    // Prevents a redirect: any server of the cluster will do.
    let hello = Hello { purpose: Purpose::Chat, device, placed: true, ..hello() };
    match conn.await?.exchange(hello, time_limit).await? {
        (ServerMsg::Welcome(welcome), key) => Ok((welcome, key)),
        (ServerMsg::GoAway { text, .. }, _) => Err(io::Error::other(text).into()),
        _ => Err(io::Error::other("it accepts no clients at the moment").into()),
    }
}

pub const fn hello() -> Hello {
    Hello {
        min: rustchat_wire::VERSION,
        max: rustchat_wire::VERSION,
        features: 0,
        purpose: Purpose::Where,
        device: None,
        placed: false,
        cluster: None,
        events_after: None,
    }
}
