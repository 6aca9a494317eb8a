//! HTTP requests over the simulated network.

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::http::request::Builder;
use hyper_util::rt::TokioIo;
use std::net::SocketAddr;
use std::time::Duration;

/// Returns the status and the body; `None` if the outcome is unknown.
pub(crate) async fn request(
    to: SocketAddr,
    request: Builder,
    body: Vec<u8>,
    limit: Duration,
) -> Option<(u16, Bytes)> {
    let exchange = async {
        let stream = TokioIo::new(turmoil::net::TcpStream::connect(to).await.ok()?);
        let (mut sender, connection) = hyper::client::conn::http1::handshake(stream).await.ok()?;
        let request = request.header("host", to.to_string()).body(Full::new(Bytes::from(body)));
        let answer = async move {
            let answer = sender.send_request(request.unwrap()).await.ok()?;
            Some((answer.status().as_u16(), answer.collect().await.ok()?.to_bytes()))
        };
        tokio::join!(answer, connection).0
    };
    tokio::time::timeout(limit, exchange).await.ok()?
}
