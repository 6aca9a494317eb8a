//! Connects to one server, and sends requests that need no login.

use super::nat;
use super::security::Security;
use crate::connection::{ConnError, Reader, Writer, frames};
use crate::socket::{self, TcpStream};
use crate::tls::{self, Fingerprint, Stream};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::message::{ClientFeatures, Hello, Purpose, Reply, Request, Welcome};
use socket2::TcpKeepalive;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// Time limit for a DNS lookup if there is only one attempt: the system asks a second name server
/// after 5 s.
pub const DNS_TIMEOUT: Duration = Duration::from_secs(12);
/// A host that does not answer counts as gone after about four seconds.
const KEEPALIVE: TcpKeepalive = TcpKeepalive::new()
    .with_time(Duration::from_secs(2))
    .with_interval(Duration::from_secs(1))
    .with_retries(2);
/// If a name has several addresses, the next one is tried in parallel after this time.
const NEXT_ADDRESS: Duration = Duration::from_millis(250);

/// For how long an attempt waits for a server that has accepted the connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Patience {
    /// The server may be frozen.
    #[default]
    Short,
    /// The server is known to run, so it is silent only while it is full.
    Long,
}

/// Both directions of a connection.
#[derive(Debug)]
pub struct Conn {
    pub reader: Reader,
    pub writer: Writer,
    /// Key that the server's cluster has proved; `None` on a connection without TLS.
    pub authority: Option<Fingerprint>,
}

/// Connects to `address` (`host:port`). `time_limit` limits the connection and the TLS handshake,
/// but not the DNS lookup before them.
///
/// # Errors
/// The server cannot be reached in time, or does not have the key that `security` expects
/// ([`tls::KeyChanged::of`]).
pub async fn dial(address: &str, time_limit: Duration, security: Security) -> io::Result<Conn> {
    dial_with(Patience::Short, None, address, DNS_TIMEOUT, time_limit, security).await
}

/// Like [`dial`], from a given local address and with a time limit for the DNS lookup. With
/// patience, the handshake may take as much longer than `time_limit` as a full server keeps a
/// patient client.
///
/// # Errors
/// As for [`dial`]; or this machine has no such address.
pub async fn dial_with(
    patience: Patience,
    from: Option<IpAddr>,
    address: &str,
    dns_time_limit: Duration,
    time_limit: Duration,
    security: Security,
) -> io::Result<Conn> {
    let addresses = nat::addresses(address, dns_time_limit).await?;
    let begin = Instant::now();
    let timed_out = |_| io::ErrorKind::TimedOut;
    let stream = timeout(time_limit, connect_any(from, addresses)).await.map_err(timed_out)??;
    let mut left = time_limit.saturating_sub(begin.elapsed());
    if patience == Patience::Long {
        left = left.saturating_add(limits::PATIENT_QUEUE_TIME);
    }
    timeout(left, handshake(stream, patience, security)).await.map_err(timed_out)?
}

/// The second half of [`dial_with`]. The caller limits the time.
///
/// # Errors
/// As for [`tls::connect`].
pub async fn handshake(
    stream: TcpStream,
    patience: Patience,
    security: Security,
) -> io::Result<Conn> {
    let stream = match patience {
        _ if security.plain => Stream::from(stream),
        Patience::Short => tls::connect(stream, security.expected).await?,
        Patience::Long => tls::connect_patiently(stream, security.expected).await?,
    };
    let authority = stream.authority();
    let (reader, writer) = frames(stream, limits::FRAME_SERVER)?;
    Ok(Conn { reader, writer, authority })
}

/// Returns the first connection that succeeds. A silent address does not delay the others.
///
/// # Errors
/// That of the last address, if all fail.
pub async fn connect_any(
    from: Option<IpAddr>,
    mut addresses: Vec<SocketAddr>,
) -> io::Result<TcpStream> {
    addresses.retain(|to| from.is_none_or(|from| to.is_ipv4() == from.is_ipv4()));
    let mut left = addresses.into_iter();
    let mut tries: FuturesUnordered<_> =
        left.next().map(|to| connect(from, to)).into_iter().collect();
    let mut failed = io::Error::from(io::ErrorKind::AddrNotAvailable);
    loop {
        tokio::select! {
            Some(tried) = tries.next() => match tried {
                Ok(stream) => return Ok(stream),
                Err(why) => failed = why,
            },
            () = sleep(NEXT_ADDRESS), if !tries.is_empty() && left.len() > 0 => {}
            else => return Err(failed),
        }
        tries.extend(left.next().map(|to| connect(from, to)));
    }
}

async fn connect(from: Option<IpAddr>, to: SocketAddr) -> io::Result<TcpStream> {
    let stream = socket::connect(from, to).await?;
    // Without keepalive, a client that only receives would not notice a host that vanished.
    socket::set_options(&stream, |socket| socket.set_tcp_keepalive(&KEEPALIVE))?;
    Ok(stream)
}

/// Asks the question given by `purpose` over a connection that is being made. The answer may take
/// `time_limit`; `events_after` is as in [`Hello`]. Returns the answer and the key of the server's
/// cluster, as in [`Conn`].
///
/// # Errors
/// The server cannot be reached, or gives no valid answer in time.
pub async fn ask_over(
    conn: impl Future<Output = io::Result<Conn>>,
    purpose: Purpose,
    time_limit: Duration,
    events_after: Option<u64>,
) -> Result<(Reply, Option<Fingerprint>), ConnError> {
    let hello = Hello { purpose, events_after, ..hello() };
    exchange_hello(conn.await?, hello, time_limit).await
}

/// Fetches a server's welcome without logging in.
///
/// # Errors
/// As for [`ask_over`]; or the server accepts no clients at the moment.
pub async fn identify(
    conn: impl Future<Output = io::Result<Conn>>,
    time_limit: Duration,
) -> Result<(Welcome, Option<Fingerprint>), ConnError> {
    let device = Some(DeviceId(rand::random()));
    // Prevents a redirect: any server of the cluster will do.
    let hello = Hello { purpose: Purpose::Chat, device, placed: true, ..hello() };
    match exchange_hello(conn.await?, hello, time_limit).await? {
        (Reply::Welcome(welcome), key) => Ok((welcome, key)),
        (Reply::GoAway { text, .. }, _) => Err(io::Error::other(text).into()),
        _ => Err(io::Error::other("it accepts no clients at the moment").into()),
    }
}

pub const fn hello() -> Hello {
    Hello {
        min: rustchat_wire::VERSION,
        max: rustchat_wire::VERSION,
        features: ClientFeatures::empty(),
        purpose: Purpose::Where,
        device: None,
        placed: false,
        cluster: None,
        events_after: None,
    }
}

/// Sends a hello and waits for the answer.
async fn exchange_hello(
    mut conn: Conn,
    hello: Hello,
    time_limit: Duration,
) -> Result<(Reply, Option<Fingerprint>), ConnError> {
    conn.writer.push(&encode_request(&Request::Hello(hello)));
    let answer = async {
        conn.writer.flush_all().await?;
        conn.reader.next().await.map_err(explained)
    };
    let payload = timeout(time_limit, answer).await.map_err(io::Error::from)??;
    let payload = payload.ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?;
    Ok((decode_reply(payload)?, conn.authority))
}

/// Replaces TLS errors by readable messages.
fn explained(error: ConnError) -> ConnError {
    match error {
        ConnError::Io(error) => tls::explained(error).into(),
        other => other,
    }
}
