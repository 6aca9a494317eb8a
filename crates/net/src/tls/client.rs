//! The client's side of TLS: it accepts only servers of the cluster whose authority it expects, or
//! finds out which authority a server has.

use super::patience::PATIENT;
use super::{Fingerprint, PROVIDER, SERVER_NAME, Stream, identity, server_name};
use crate::socket::TcpStream;
use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::version::TLS13;
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, OtherError, SignatureScheme};
use std::io;
use std::io::ErrorKind::{ConnectionReset, UnexpectedEof};
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::{TlsConnector, TlsStream};

/// The server belongs to another cluster than expected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("its cluster has the key {found}, not {expected}")]
pub struct KeyChanged {
    pub expected: Fingerprint,
    pub found: Fingerprint,
}

impl KeyChanged {
    /// Extracts this cause from an error of [`connect`].
    pub fn of(error: &io::Error) -> Option<Self> {
        error.get_ref()?.downcast_ref().copied()
    }

    fn within(error: &rustls::Error) -> Option<Self> {
        match error {
            rustls::Error::InvalidCertificate(CertificateError::Other(OtherError(error))) => {
                error.downcast_ref::<Self>().copied()
            }
            _ => None,
        }
    }
}

/// Connects to a server of the `expected` cluster, or of any cluster if none is given.
/// [`Stream::authority`] then tells which one it is. The caller limits the time.
///
/// # Errors
/// The server does not speak TLS, has disconnected, cannot prove that it belongs to the cluster
/// whose certificate it sends, or belongs to another one ([`KeyChanged::of`]).
pub async fn connect(
    stream: impl Into<TcpStream>,
    expected: Option<Fingerprint>,
) -> io::Result<Stream> {
    Ok(Stream::Tls(Box::new(handshake(stream.into(), expected, None).await?)))
}

/// Like [`connect`], and asks a full server to keep the connection until it has room.
///
/// # Errors
/// See [`connect`].
pub async fn connect_patiently(
    stream: TcpStream,
    expected: Option<Fingerprint>,
) -> io::Result<Stream> {
    Ok(Stream::Tls(Box::new(handshake(stream, expected, Some(PATIENT)).await?)))
}

/// Like [`connect`], but within a connection that another cluster relays and cannot read.
///
/// # Errors
/// See [`connect`].
pub async fn connect_within(stream: Stream, expected: Fingerprint) -> io::Result<Stream> {
    Ok(Stream::Within(Box::new(handshake(stream, Some(expected), None).await?)))
}

async fn handshake<S: AsyncRead + AsyncWrite + Unpin>(
    stream: S,
    expected: Option<Fingerprint>,
    alpn: Option<&[u8]>,
) -> io::Result<TlsStream<S>> {
    let mut config =
        ClientConfig::builder_with_details(PROVIDER.clone(), Arc::new(super::WallClock))
            .with_protocol_versions(&[&TLS13])
            .map_err(io::Error::other)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(Verifier { expected }))
            .with_no_client_auth();
    config.resumption = Resumption::disabled();
    config.enable_sni = false;
    config.alpn_protocols.extend(alpn.map(Vec::from));
    let name = server_name(SERVER_NAME).map_err(io::Error::other)?;
    let connected = TlsConnector::from(Arc::new(config)).connect(name, stream).await;
    let explain = |error| explained(error, expected.is_none());
    Ok(connected.map_err(explain)?.into())
}

/// Adds the most likely cause to an error. Suggests `--insecure-plain` only for a `new` cluster,
/// for which no key is expected.
fn explained(error: io::Error, new: bool) -> io::Error {
    let kind = error.kind();
    let cause = error.get_ref().and_then(|e| e.downcast_ref::<rustls::Error>());
    // rustls would display this cause with `Debug`.
    if let Some(changed) = cause.and_then(KeyChanged::within) {
        return io::Error::new(kind, changed);
    }
    if let Some(text) = cause.and_then(super::validity_advice) {
        return io::Error::new(kind, text);
    }
    let text = match cause {
        Some(rustls::Error::InvalidMessage(_)) => "the server does not use TLS",
        // A server at its connection limit also closes the connection.
        None if matches!(kind, UnexpectedEof | ConnectionReset) => {
            "the server is full, or does not use TLS"
        }
        _ => return error,
    };
    let hint = match new {
        true => " (for a server with --insecure-plain, use the same option here)",
        false => "",
    };
    io::Error::new(kind, format!("{text}{hint}: {error}"))
}

#[derive(Debug)]
struct Verifier {
    expected: Option<Fingerprint>,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        // The server also sends its authority's certificate, whose key is the one to compare.
        let authority = intermediates.last().ok_or(CertificateError::UnknownIssuer)?;
        let found = Fingerprint::of_certificate(authority).ok_or(CertificateError::BadEncoding)?;
        if let Some(expected) = self.expected.filter(|expected| *expected != found) {
            let changed = OtherError(Arc::new(KeyChanged { expected, found }));
            return Err(CertificateError::Other(changed).into());
        }
        let verifier = identity::verifier(authority)?;
        verifier.verify_server_cert(end_entity, &[], server_name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, cert, dss, &PROVIDER.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, cert, dss, &PROVIDER.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        PROVIDER.signature_verification_algorithms.supported_schemes()
    }
}
