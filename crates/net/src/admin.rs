//! Connections to the admin API of a server: HTTP on its admin port, or on its client port after a
//! login.

use super::dial::{self, Conn};
use super::security::Security;
use crate::connection::{ConnError, into_stream};
use crate::tls::Fingerprint;
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::{Method, Response, header};
use hyper_util::rt::TokioIo;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::message::{ClientFeatures, Hello, Purpose, Reply, Request, Welcome};
use serde_json::Value;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::timeout;

/// Time limit for connecting, and again for the welcome.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// A login waits for a quorum read and for its turn at the password check.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(20);
/// Time limit for each part of a body.
const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// Largest body that is read into memory, in bytes.
pub const MAX_BODY: usize = 16 << 20;

#[derive(Debug, thiserror::Error)]
pub enum LoginError {
    /// Another server may work.
    #[error(transparent)]
    Unreachable(#[from] io::Error),
    #[error("it is busy, or has seen too many wrong passwords: try again in {} s", .0.div_ceil(1000))]
    Busy(u32),
    #[error("{1}")]
    Refused(Refusal, String),
}

impl From<ConnError> for LoginError {
    fn from(error: ConnError) -> Self {
        Self::Unreachable(io::Error::other(error))
    }
}

/// A connection to a client port that waits for the login.
pub struct Greeted {
    conn: Conn,
    pub welcome: Welcome,
}

impl Greeted {
    pub async fn connect(address: &str, security: Security) -> Result<Self, LoginError> {
        let mut conn = dial::dial(address, CONNECT_TIMEOUT, security).await?;
        let features = ClientFeatures::SECOND_FACTOR;
        let hello = Request::Hello(Hello { purpose: Purpose::Admin, features, ..dial::hello() });
        match exchange(&mut conn, &hello, CONNECT_TIMEOUT).await? {
            Reply::Welcome(welcome) => Ok(Self { conn, welcome }),
            other => Err(error_of(other)),
        }
    }

    /// The key that the server's cluster has proved; `None` without TLS.
    pub const fn key(&self) -> Option<Fingerprint> {
        self.conn.authority
    }

    pub async fn log_in(mut self, login: &Request) -> Result<Connection, LoginError> {
        match exchange(&mut self.conn, login, LOGIN_TIMEOUT).await? {
            Reply::AdminAccepted => {
                Ok(Connection::over(into_stream(self.conn.reader, self.conn.writer).await?).await?)
            }
            other => Err(error_of(other)),
        }
    }
}

async fn exchange(conn: &mut Conn, message: &Request, limit: Duration) -> io::Result<Reply> {
    conn.writer.push(&encode_request(message));
    timeout(limit, conn.writer.flush_all()).await??;
    match timeout(limit, conn.reader.next()).await {
        Ok(Ok(Some(payload))) => decode_reply(payload).map_err(io::Error::other),
        Ok(_) => Err(io::Error::other("it closed the connection, as version 0.1.0 does")),
        Err(_) => Err(io::ErrorKind::TimedOut.into()),
    }
}

fn error_of(message: Reply) -> LoginError {
    match message {
        Reply::SessionRefused { refusal, text } => LoginError::Refused(refusal, text),
        Reply::Busy { retry_after_ms } => LoginError::Busy(retry_after_ms),
        Reply::GoAway { text, .. } => io::Error::other(text).into(),
        _ => io::Error::other("it does not follow the protocol").into(),
    }
}

/// An HTTP connection. It closes when this and the last answer are dropped.
pub struct Connection(SendRequest<Full<Bytes>>);

impl Connection {
    pub async fn over(
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    ) -> io::Result<Self> {
        let (sender, driver) = handshake(TokioIo::new(stream)).await.map_err(io::Error::other)?;
        // Connection errors are reported to the affected request.
        tokio::spawn(driver);
        Ok(Self(sender))
    }

    /// Whether it is still open, and accepts another request.
    pub async fn is_ready(&mut self) -> bool {
        matches!(timeout(CONNECT_TIMEOUT, self.0.ready()).await, Ok(Ok(())))
    }

    /// Sends `body` as a POST, or a GET if there is none. The caller sets the timeout.
    pub async fn send(
        &mut self,
        host: &str,
        path: &str,
        body: Option<&Value>,
    ) -> io::Result<Response<Incoming>> {
        self.send_accepting(host, path, body, None).await
    }

    /// Like [`Self::send`], with a media type for the header `Accept`.
    pub async fn send_accepting(
        &mut self,
        host: &str,
        path: &str,
        body: Option<&Value>,
        accept: Option<&str>,
    ) -> io::Result<Response<Incoming>> {
        let mut request = hyper::Request::builder();
        if let Some(media_type) = accept {
            request = request.header(header::ACCEPT, media_type);
        }
        let request = request
            .method(if body.is_some() { Method::POST } else { Method::GET })
            .uri(path)
            .header(header::HOST, host)
            .header(header::CONTENT_TYPE, "application/json")
            .body(Full::new(body.map(|body| Bytes::from(body.to_string())).unwrap_or_default()))
            .map_err(io::Error::other)?;
        self.0.send_request(request).await.map_err(io::Error::other)
    }
}

/// The next part of a body; `None` at its end.
pub async fn next_part(body: &mut Incoming) -> io::Result<Option<Bytes>> {
    let frame = timeout(READ_TIMEOUT, body.frame()).await?.transpose().map_err(io::Error::other)?;
    Ok(frame.map(|frame| frame.into_data().unwrap_or_default()))
}

pub async fn read_body(mut body: Incoming) -> io::Result<Bytes> {
    let mut all = Vec::new();
    while let Some(part) = next_part(&mut body).await? {
        if all.len() + part.len() > MAX_BODY {
            return Err(io::Error::other("the answer is too long"));
        }
        all.extend_from_slice(&part);
    }
    Ok(all.into())
}
