//! The client for HTTPS services outside the cluster. Each request has its own connection and
//! limits on time and size. Redirects are returned, not followed.

mod proxy;
mod retry_after;
#[cfg(test)]
mod tests;
mod url;

pub use proxy::{Proxy, ProxyError, ProxyExceptions};
pub(crate) use retry_after::retry_after;

use self::url::host_port;
use crate::dial::{DNS_TIMEOUT, connect_any};
use crate::dns;
use crate::socket::TcpStream;
use crate::tls::WallClock;
use crate::tls::crypto_provider;
use bytes::Bytes;
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1::handshake;
use hyper::header::{HOST, HeaderValue, PROXY_AUTHORIZATION};
use hyper::upgrade::Upgraded;
use hyper::{Request, Response, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_util::either::Either;
use tokio_util::task::AbortOnDropHandle;

/// No error quotes a request's URL, whose path or query may be a secret.
#[derive(Debug, thiserror::Error)]
pub enum HttpsError {
    #[error("{}: {error}", file.display())]
    Roots { file: PathBuf, error: io::Error },
    #[error("the URL must begin with https:// and a host")]
    Url,
    #[error("cannot connect to {address}: {error}")]
    Connect { address: String, error: io::Error },
    #[error("the proxy answers {0}")]
    ProxyRefused(StatusCode),
    #[error("no known root has signed its certificate")]
    UnknownIssuer,
    #[error("TLS fails: {0}")]
    Tls(io::Error),
    #[error("HTTP fails: {0}")]
    Http(Box<dyn std::error::Error + Send + Sync>),
    #[error("no answer within {0:?}")]
    Timeout(Duration),
    #[error("the answer is longer than {0} bytes")]
    TooLong(usize),
}

impl From<hyper::Error> for HttpsError {
    fn from(error: hyper::Error) -> Self {
        Self::Http(error.into())
    }
}

#[derive(Clone, Copy, Debug)]
pub struct RequestLimits {
    /// It counts from the name's lookup to the answer's last byte.
    pub time: Duration,
    pub answer_bytes: usize,
}

/// Cheap to clone.
#[derive(Clone)]
pub struct HttpsClient {
    connector: TlsConnector,
    proxy: Option<Proxy>,
}

impl HttpsClient {
    /// Trusts Mozilla's roots, and those in the PEM file `further_roots`. Blocks to read it.
    pub fn new(further_roots: Option<&Path>, proxy: Option<Proxy>) -> Result<Self, HttpsError> {
        let mut roots = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.to_vec() };
        if let Some(file) = further_roots {
            add_roots(&mut roots, file)
                .map_err(|error| HttpsError::Roots { file: file.to_owned(), error })?;
        }
        let config =
            ClientConfig::builder_with_details(Arc::new(crypto_provider()), Arc::new(WallClock))
                .with_safe_default_protocol_versions()
                .map_err(|error| HttpsError::Tls(io::Error::other(error)))?
                .with_root_certificates(roots)
                .with_no_client_auth();
        Ok(Self { connector: Arc::new(config).into(), proxy })
    }

    /// Returns the answer, whatever its status.
    pub async fn send(
        &self,
        request: Request<Bytes>,
        limits: RequestLimits,
    ) -> Result<Response<Bytes>, HttpsError> {
        let answer = Box::pin(self.fetch(request, limits.answer_bytes));
        timeout(limits.time, answer).await.map_err(|_| HttpsError::Timeout(limits.time))?
    }

    async fn fetch(
        &self,
        request: Request<Bytes>,
        max_bytes: usize,
    ) -> Result<Response<Bytes>, HttpsError> {
        let target = target_of(request.uri())?;
        let (host, _) = dns::split(&target).ok_or(HttpsError::Url)?;
        let name = ServerName::try_from(host.to_owned()).map_err(|_| HttpsError::Url)?;
        let request = in_origin_form(request).ok_or(HttpsError::Url)?;
        let stream = match self.proxy.as_ref().filter(|proxy| proxy.is_used_for(&target)) {
            None => Either::Left(connect(&target).await?),
            Some(proxy) => Either::Right(tunnel(proxy, &target).await?),
        };
        let stream = self.connector.connect(name, stream).await.map_err(handshake_error)?;
        let (response, _driver) = exchange(stream, request).await?;
        let (head, body) = response.into_parts();
        match Limited::new(body, max_bytes).collect().await {
            Ok(body) => Ok(Response::from_parts(head, body.to_bytes())),
            Err(error) if error.is::<LengthLimitError>() => Err(HttpsError::TooLong(max_bytes)),
            Err(error) => Err(HttpsError::Http(error)),
        }
    }
}

/// The `host:port` of an https URL.
pub(crate) fn target_of(url: &Uri) -> Result<String, HttpsError> {
    host_port(url, "https", 443).ok_or(HttpsError::Url)
}

async fn tunnel(proxy: &Proxy, target: &str) -> Result<TokioIo<Upgraded>, HttpsError> {
    let mut request = Request::connect(target).header(HOST, target);
    if let Some(authorization) = proxy.authorization() {
        request = request.header(PROXY_AUTHORIZATION, authorization);
    }
    let request = request.body(Bytes::new()).map_err(|_| HttpsError::Url)?;
    let (response, _driver) = exchange(connect(&proxy.host_port).await?, request).await?;
    if !response.status().is_success() {
        return Err(HttpsError::ProxyRefused(response.status()));
    }
    Ok(TokioIo::new(hyper::upgrade::on(response).await?))
}

/// Moves the host from the URL into its header.
fn in_origin_form(mut request: Request<Bytes>) -> Option<Request<Bytes>> {
    let host = HeaderValue::from_str(request.uri().authority()?.as_str()).ok()?;
    request.headers_mut().insert(HOST, host);
    *request.uri_mut() = request.uri().path_and_query()?.to_string().parse().ok()?;
    Some(request)
}

fn add_roots(roots: &mut RootCertStore, file: &Path) -> io::Result<()> {
    let text = std::fs::read(file)?;
    match roots
        .add_parsable_certificates(CertificateDer::pem_slice_iter(&text).map_while(Result::ok))
    {
        (0, _) => Err(io::Error::other("it must hold certificates in PEM format")),
        _ => Ok(()),
    }
}

fn handshake_error(error: io::Error) -> HttpsError {
    match error.get_ref().and_then(|cause| cause.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(rustls::CertificateError::UnknownIssuer)) => {
            HttpsError::UnknownIssuer
        }
        _ => HttpsError::Tls(error),
    }
}

async fn connect(address: &str) -> Result<TcpStream, HttpsError> {
    let failed = |error| HttpsError::Connect { address: address.to_owned(), error };
    let addresses = dns::addresses(address, DNS_TIMEOUT).await.map_err(failed)?;
    let stream = connect_any(None, addresses).await.map_err(failed)?;
    stream.set_nodelay(true).map_err(failed)?;
    Ok(stream)
}

/// Sends one request. The connection is closed when the returned task is dropped.
async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    request: Request<Bytes>,
) -> hyper::Result<(Response<Incoming>, AbortOnDropHandle<hyper::Result<()>>)> {
    let (mut sender, connection) = handshake(TokioIo::new(stream)).await?;
    let driver = AbortOnDropHandle::new(tokio::spawn(connection.with_upgrades()));
    Ok((sender.send_request(request.map(Full::new)).await?, driver))
}
