//! Opens a mutually authenticated connection to a server of another cluster, and sends requests on
//! it.

use super::local_cluster::{LocalCluster, LocalIdentity};
use bytes::Bytes;
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use rustchat_chat::links::{Link, LinkFeatures};
use rustchat_net::connection::ConnError;
use rustchat_net::dial::{self, Conn};
use rustchat_net::security::Security;
use rustchat_net::tls::Fingerprint;
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::link::{
    self, LinkAnswer, LinkAsk, LinkHello, LinkReason, LinkRefused, decode_answer, encode_ask,
};
use rustchat_wire::message::{ClientFeatures, Hello, Purpose, Reply, Request, Welcome};
use std::io;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// Why there is no connection to another cluster.
#[derive(Debug, thiserror::Error)]
pub enum LinkConnectionError {
    /// The other cluster cannot be reached, or has another key: try again later.
    #[error("{0}")]
    Unreachable(#[from] ConnError),
    /// The other cluster did not answer in time: connect again.
    #[error("it did not answer in time")]
    Timeout,
    /// The two clusters do not understand each other. The text is a whole reason.
    #[error("{0}")]
    Protocol(String),
    /// The other server is not serving now, for this reason: try again later.
    #[error("it is temporarily unavailable: {0}")]
    Unavailable(String),
    /// The other cluster refused the request.
    #[error("it refuses: {}", .0.text)]
    Refused(LinkRefused),
    /// This cluster has no ID yet, or this node has no keys.
    #[error("links need a cluster ID and TLS keys, and this server lacks one of them")]
    NotReady,
}

impl From<io::Error> for LinkConnectionError {
    fn from(error: io::Error) -> Self {
        Self::Unreachable(error.into())
    }
}

/// A connection to another cluster.
pub struct LinkConnection {
    conn: Conn,
    /// The other server's answer to the hello.
    pub welcome: Welcome,
    /// The other cluster's [`Link::features`]; none until this cluster is authenticated.
    pub features: LinkFeatures,
    /// How long the last answer took.
    pub round_trip: Duration,
}

/// Connects to a server of another cluster at `address`, verifies that its authority has `key`, and
/// authenticates this cluster to it. Takes at most `limits::LINK_CONNECT`.
///
/// # Errors
/// See [`LinkConnectionError`].
pub async fn dial(
    local: &dyn LocalCluster,
    address: &str,
    key: Fingerprint,
    cluster: Option<ClusterId>,
) -> Result<LinkConnection, LinkConnectionError> {
    let connected = async { authenticate(local, identify(address, key, cluster).await?).await };
    timeout(limits::LINK_CONNECT, connected).await.map_err(|_| LinkConnectionError::Timeout)?
}

/// Authenticates this cluster on a connection from [`identify`].
///
/// # Errors
/// See [`LinkConnectionError`].
pub(super) async fn authenticate(
    local: &dyn LocalCluster,
    mut connection: LinkConnection,
) -> Result<LinkConnection, LinkConnectionError> {
    let (me, keys) = local.identity().zip(local.keys()).ok_or(LinkConnectionError::NotReady)?;
    let welcome = &connection.welcome;
    let signed = link::signed(welcome.cluster, &welcome.challenge, me.cluster);
    let signature = Bytes::copy_from_slice(&keys.hint.sign(&signed));
    let LocalIdentity { cluster, name, generation, node_id, features } = me;

    let hello = LinkHello {
        min_version: link::VERSION,
        max_version: link::VERSION,
        features,
        cluster,
        name,
        generation,
        node_id,
        signature,
    };
    match connection.ask(&LinkAsk::Hello(hello), limits::LINK_CONNECT).await? {
        LinkAnswer::Hello { features, .. } => Ok(LinkConnection { features, ..connection }),
        other => Err(unexpected_answer(&other)),
    }
}

/// Connects to a server of another cluster and verifies that its authority has `key`, without
/// authenticating this cluster.
///
/// # Errors
/// See [`LinkConnectionError`].
pub async fn identify(
    address: &str,
    key: Fingerprint,
    cluster: Option<ClusterId>,
) -> Result<LinkConnection, LinkConnectionError> {
    probe_address(address, Security::of(Some(key)), cluster).await
}

/// Like [`identify`], but with any `security`, to find out which cluster is there.
///
/// # Errors
/// See [`LinkConnectionError`].
pub async fn probe_address(
    address: &str,
    security: Security,
    cluster: Option<ClusterId>,
) -> Result<LinkConnection, LinkConnectionError> {
    let begin = Instant::now();
    let mut conn = dial::dial(address, limits::LINK_CONNECT, security).await?;
    conn.writer.push(&encode_request(&Request::Hello(Hello {
        features: ClientFeatures::ALL_FORMER_IDS,
        purpose: Purpose::Link,
        placed: true,
        cluster,
        ..dial::hello()
    })));
    conn.writer.flush_all().await?;
    let payload = timeout(limits::LINK_CONNECT, conn.reader.next()).await;
    let payload = payload.map_err(|_| LinkConnectionError::Timeout)??;
    let payload = payload.ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?;
    match decode_reply(payload).map_err(ConnError::from)? {
        Reply::Welcome(welcome) => Ok(LinkConnection {
            conn,
            welcome,
            features: LinkFeatures::empty(),
            round_trip: begin.elapsed(),
        }),
        Reply::SessionRefused { text, .. } => {
            Err(LinkConnectionError::Protocol(format!("it refuses: {text}")))
        }
        Reply::GoAway { text, .. } => Err(LinkConnectionError::Unavailable(text)),
        Reply::Busy { .. } => {
            Err(LinkConnectionError::Unavailable("the server is busy".to_owned()))
        }
        _ => Err(LinkConnectionError::Protocol("its reply to the hello is unexpected".to_owned())),
    }
}

/// Connects to the other cluster of this link; see [`dial()`].
///
/// # Errors
/// See [`LinkConnectionError`].
pub async fn connect(
    local: &dyn LocalCluster,
    link: &Link,
) -> Result<LinkConnection, LinkConnectionError> {
    dial(local, &link.address, Fingerprint::from(link.key), Some(link.cluster)).await
}

impl LinkConnection {
    /// The fingerprint of the other side's certificate authority, as verified by TLS.
    pub const fn key(&self) -> Option<Fingerprint> {
        self.conn.authority
    }

    /// Sends a request and waits for the answer. After a failure the connection cannot be used any
    /// more.
    ///
    /// # Errors
    /// See [`LinkConnectionError`].
    pub async fn ask(
        &mut self,
        ask: &LinkAsk,
        time_limit: Duration,
    ) -> Result<LinkAnswer, LinkConnectionError> {
        let begin = Instant::now();
        self.conn.writer.push(&encode_ask(ask));
        let answer = async {
            self.conn.writer.flush_all().await?;
            let payload = self.conn.reader.next().await?;
            let payload = payload.ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?;
            decode_answer(payload).map_err(|error| {
                LinkConnectionError::Protocol(format!("its answer is invalid: {error}"))
            })
        };
        let answer =
            timeout(time_limit, answer).await.map_err(|_| LinkConnectionError::Timeout)??;
        self.round_trip = begin.elapsed();
        Ok(answer)
    }

    /// The underlying connection, for the use that a request has negotiated.
    pub fn into_conn(self) -> Conn {
        self.conn
    }
}

/// The error for a refusal, or for an answer of the wrong kind.
pub fn unexpected_answer(answer: &LinkAnswer) -> LinkConnectionError {
    match answer {
        LinkAnswer::Refused(refused) => LinkConnectionError::Refused(refused.clone()),
        _ => LinkConnectionError::Protocol("its answer does not match the request".to_owned()),
    }
}

impl LinkConnectionError {
    /// Why the other cluster refuses, if it does.
    pub fn reason(&self) -> Option<LinkReason> {
        match self {
            Self::Refused(refused) => Some(refused.reason),
            _ => None,
        }
    }
}
