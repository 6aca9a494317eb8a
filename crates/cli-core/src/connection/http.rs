//! Requests to the admin API: on the admin port of a server on this machine or over SSH, or as an
//! operator on the client port of any server.

use super::error::Error;
use super::login::OperatorLogin;
use super::tunnel::Tunnel;
use crate::console::progress::Meter;
use hyper::body::{Bytes, Incoming};
use hyper::{Response, StatusCode};
use rustchat_admin::read_answer;
use rustchat_admin_api::progress::{MEDIA_TYPE, SUPPORT_HEADER};
use rustchat_admin_api::{Empty, Request, SCRUB, VERIFY};
use rustchat_chat::limits;
use rustchat_net::admin::{Connection, next_part, read_body};
use serde_json::Value;
use std::net::SocketAddr;
use std::time::Duration;
use std::{fmt, io};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::timeout;

/// Connect timeout. The server runs on this machine.
const CONNECT: Duration = Duration::from_secs(2);
/// Timeout for looking up a server's host name.
pub const DNS_TIMEOUT: Duration = Duration::from_secs(15);
/// Timeout for the start of the answer. A command that takes longer streams its progress.
pub const ANSWER: Duration = Duration::from_secs(60);

/// A server's address for admin commands, as `host:port`.
#[derive(Clone)]
pub enum Endpoint {
    /// The server's admin port.
    Local(String),
    /// The server's client port, which needs an operator's login.
    Remote(String, &'static OperatorLogin),
    /// The admin port on another host.
    Ssh(Tunnel),
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Local(address) | Self::Remote(address, _) => f.write_str(address),
            Self::Ssh(tunnel) => f.write_str(&tunnel.host),
        }
    }
}

fn after(why: io::Error) -> Error {
    Error::After(why.to_string())
}

/// An answer whose body is still to be read.
pub struct HttpResponse {
    pub status: StatusCode,
    response: Response<Incoming>,
}

impl HttpResponse {
    /// The next part of the body; `None` at its end.
    pub async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        next_part(self.response.body_mut()).await.map_err(after)
    }

    pub async fn bytes(self) -> Result<Bytes, Error> {
        timeout(ANSWER, read_body(self.response.into_body()))
            .await
            .map_err(|_| late())?
            .map_err(after)
    }
}

fn late() -> Error {
    Error::After("no answer in time".to_owned())
}

/// The JSON document that the server answers with, whatever its status. `limit` is for the start of
/// the answer. A long command then shows its progress, and fails only if the server falls silent.
pub async fn ask(at: &Endpoint, request: &Request, limit: Duration) -> Result<Value, Error> {
    let mut meter = None;
    let mut limit = limit;
    // Servers up to 0.4 are silent until these commands are done.
    if [SCRUB, VERIFY].contains(&request.path.as_str()) && !streams_progress(at, limit).await? {
        limit = limits::BACKUP_TIME;
        meter = Some(Meter::step("waiting for the server, whose version reports no progress"));
    }
    let reply = open(at, request, limit).await?;
    let show = |progress| {
        meter.get_or_insert_with(|| Meter::step("")).set(progress);
        Ok(())
    };
    let (status, answer) = read_answer(reply.response, show).await.map_err(after)?;
    serde_json::from_slice(&answer).map_err(|_| {
        let text = match status {
            StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED if answer.is_empty() => {
                unknown_there(status)
            }
            // The request has a key or an order of a later version.
            StatusCode::UNPROCESSABLE_ENTITY => unknown_there(status),
            _ => format!("{status}: {}", String::from_utf8_lossy(&answer).trim()),
        };
        // A client error means that this server did not understand the command, or that this is no
        // admin port.
        if status.is_client_error() { Error::Refused(text) } else { Error::After(text) }
    })
}

async fn streams_progress(at: &Endpoint, limit: Duration) -> Result<bool, Error> {
    let reply = open(at, &Request::get("/livez", &Empty {}), limit).await?;
    let is_supported = reply.response.headers().contains_key(SUPPORT_HEADER);
    // The connection can be reused only after the body has been read.
    reply.bytes().await?;
    Ok(is_supported)
}

fn unknown_there(status: StatusCode) -> String {
    format!(
        "the server does not know it ({status}). Upgrade that server to version {}; `rustchat \
         status` shows which one it runs",
        env!("CARGO_PKG_VERSION")
    )
}

/// Gets a page of text.
pub async fn page(at: &Endpoint, path: &str) -> Result<String, Error> {
    let reply = open(at, &Request::get(path, &Empty {}), ANSWER).await?;
    let status = reply.status;
    let answer = reply.bytes().await?;
    let text = String::from_utf8_lossy(&answer).into_owned();
    if status.is_success() { Ok(text) } else { Err(Error::Refused(format!("{status}: {text}"))) }
}

/// Like [`ask`], for an answer of any kind and size.
pub async fn open(
    at: &Endpoint,
    request: &Request,
    limit: Duration,
) -> Result<HttpResponse, Error> {
    let path = &request.path;
    let body = request.body.as_ref();
    let accept = Some(MEDIA_TYPE);
    let answer = match at {
        Endpoint::Local(address) => {
            let connected = connect(address).await;
            let mut connection = connected.map_err(|why| Error::Connect(why.to_string()))?;
            timeout(limit, connection.send_accepting(address, path, body, accept)).await
        }
        Endpoint::Remote(address, login) => {
            // Boxed: a TLS handshake would enlarge the future of every command.
            let mut session = Box::pin(login.session(address)).await?;
            let answer =
                timeout(limit, session.connection.send_accepting(address, path, body, accept))
                    .await;
            if let Ok(Ok(_)) = answer {
                login.keep(session).await;
            }
            answer
        }
        Endpoint::Ssh(tunnel) => {
            let session = Box::pin(tunnel.session()).await;
            let mut session = session.map_err(|why| Error::Connect(why.to_string()))?;
            let answer =
                timeout(limit, session.connection.send_accepting("127.0.0.1", path, body, accept))
                    .await;
            if let Ok(Ok(_)) = answer {
                Tunnel::keep(session).await;
            }
            answer
        }
    };
    let answer = answer.map_err(|_| late())?.map_err(after)?;
    Ok(HttpResponse { status: answer.status(), response: answer })
}

async fn connect(address: &str) -> io::Result<Connection> {
    // A resolver tries the second name server only after 5 s.
    let addresses = timeout(DNS_TIMEOUT, lookup_host(address)).await;
    let addresses = addresses.map_err(|_| io::Error::other("the name servers do not answer"))?;
    let addresses: Vec<SocketAddr> = addresses?.collect();
    let stream = timeout(CONNECT, TcpStream::connect(addresses.as_slice())).await;
    let stream = stream.map_err(|_| io::Error::other("no connection in time"))??;
    Connection::over(stream).await
}
