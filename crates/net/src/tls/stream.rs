//! A connection, encrypted or not, as a whole or as its two directions.

use super::{Fingerprint, node_name, server_name};
use crate::socket::{self, OwnedReadHalf, OwnedWriteHalf, TcpStream};
use rustchat_chat::ids::NodeId;
use rustls::client::verify_server_name;
use rustls::pki_types::CertificateDer;
use rustls::server::ParsedCertificate;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_rustls::TlsStream;
use tokio_util::either::Either;

#[derive(Debug)]
pub enum Stream {
    /// Unencrypted. Both sides must be configured for it.
    Plain(TcpStream),
    /// TLS 1.3.
    Tls(Box<TlsStream<TcpStream>>),
    /// TLS 1.3 within a connection that another cluster relays.
    Within(Box<TlsStream<Stream>>),
}

pub type ReadHalf = Either<OwnedReadHalf, tokio::io::ReadHalf<Stream>>;
/// A plain one ends its direction when it is dropped. So the other side reads an orderly end, not
/// a reset, even if some of its bytes were never read.
pub type WriteHalf = Either<OwnedWriteHalf, tokio::io::WriteHalf<Stream>>;

impl From<TcpStream> for Stream {
    fn from(stream: TcpStream) -> Self {
        Self::Plain(stream)
    }
}

#[cfg(feature = "simulation")]
impl From<tokio::net::TcpStream> for Stream {
    fn from(stream: tokio::net::TcpStream) -> Self {
        Self::Plain(TcpStream::Real(stream))
    }
}

impl Stream {
    pub fn socket(&self) -> &TcpStream {
        match self {
            Self::Plain(stream) => stream,
            Self::Tls(stream) => stream.get_ref().0,
            Self::Within(stream) => stream.get_ref().0.socket(),
        }
    }

    /// The certificates that the other side sent, its own first.
    fn presented(&self) -> Option<&[CertificateDer<'static>]> {
        match self {
            Self::Plain(_) => None,
            Self::Tls(stream) => stream.get_ref().1.peer_certificates(),
            Self::Within(stream) => stream.get_ref().1.peer_certificates(),
        }
    }

    /// The authority whose certificate the other side sent, which was checked; `None` if it sent
    /// none.
    pub fn authority(&self) -> Option<Fingerprint> {
        Fingerprint::of_certificate(self.presented()?.last()?)
    }

    pub fn proof(&self) -> Proof {
        match self {
            Self::Plain(_) => Proof::NoneNeeded,
            Self::Tls(_) | Self::Within(_) => {
                let presented = self.presented().and_then(<[_]>::first);
                Proof::Certificate(presented.cloned())
            }
        }
    }

    /// Splits the connection into its two directions, for a task that uses both at once.
    pub fn split(self) -> (ReadHalf, WriteHalf) {
        if let Self::Plain(stream) = self {
            let (read, write) = stream.into_split();
            return (Either::Left(read), Either::Left(write));
        }
        let (read, write) = tokio::io::split(self);
        (Either::Right(read), Either::Right(write))
    }

    /// Joins the two directions again; `None` if they are not of the same connection.
    pub fn join(read: ReadHalf, write: WriteHalf) -> Option<Self> {
        match (read, write) {
            (Either::Left(read), Either::Left(write)) => {
                socket::reunite(read, write).map(Self::Plain)
            }
            (Either::Right(read), Either::Right(write)) if read.is_pair_of(&write) => {
                Some(read.unsplit(write))
            }
            _ => None,
        }
    }

    fn transport(self: Pin<&mut Self>) -> Pin<&mut dyn Transport> {
        let transport: &mut dyn Transport = match self.get_mut() {
            Self::Plain(stream) => stream,
            Self::Tls(stream) => stream,
            Self::Within(stream) => stream,
        };
        Pin::new(transport)
    }
}

trait Transport: AsyncRead + AsyncWrite + Unpin {}

impl<T: AsyncRead + AsyncWrite + Unpin> Transport for T {}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.transport().poll_read(cx, into)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.transport().poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        pieces: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.transport().poll_write_vectored(cx, pieces)
    }

    fn is_write_vectored(&self) -> bool {
        match self {
            Self::Plain(stream) => stream.is_write_vectored(),
            Self::Tls(stream) => stream.is_write_vectored(),
            Self::Within(stream) => stream.is_write_vectored(),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.transport().poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.transport().poll_shutdown(cx)
    }
}

/// The identity that the other side of a connection has proved.
#[derive(Clone, Debug)]
pub enum Proof {
    /// None, on a plain connection.
    NoneNeeded,
    /// It holds this certificate, which was checked; `None` if it sent none.
    Certificate(Option<CertificateDer<'static>>),
}

impl Proof {
    /// Whether the other side is the node with this ID. Always true on a plain connection, which
    /// proves nothing.
    pub fn is_node(&self, node_id: NodeId) -> bool {
        let Self::Certificate(presented) = self else { return true };
        let parsed =
            presented.as_ref().and_then(|presented| ParsedCertificate::try_from(presented).ok());
        let name = server_name(&node_name(node_id)).ok();
        parsed.zip(name).is_some_and(|(parsed, name)| verify_server_name(&parsed, &name).is_ok())
    }
}
