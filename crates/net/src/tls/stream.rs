//! A connection, encrypted or not, as a whole or as its two directions.

use super::{Fingerprint, node_name, server_name};
use crate::socket::{OwnedReadHalf, OwnedWriteHalf, TcpStream};
use rustchat_chat::ids::NodeId;
use rustls::client::verify_server_name;
use rustls::pki_types::CertificateDer;
use rustls::server::ParsedCertificate;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_rustls::TlsStream;

#[derive(Debug)]
pub enum Stream {
    /// Unencrypted. Both sides must be configured for it.
    Plain(TcpStream),
    /// TLS 1.3.
    Tls(Box<TlsStream<TcpStream>>),
    /// TLS 1.3 within a connection that another cluster relays.
    Within(Box<TlsStream<Stream>>),
}

impl From<TcpStream> for Stream {
    fn from(stream: TcpStream) -> Self {
        Self::Plain(stream)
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

    /// What the other side proved.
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
        match self {
            Self::Plain(stream) => {
                let (read, write) = stream.into_split();
                (ReadHalf::Plain(read), WriteHalf::Plain(write))
            }
            Self::Tls(stream) => {
                let (read, write) = tokio::io::split(*stream);
                (ReadHalf::Tls(read), WriteHalf::Tls(write))
            }
            Self::Within(stream) => {
                let (read, write) = tokio::io::split(*stream);
                (ReadHalf::Within(read), WriteHalf::Within(write))
            }
        }
    }

    /// Joins the two directions again; `None` if they are not of the same connection.
    pub fn join(read: ReadHalf, write: WriteHalf) -> Option<Self> {
        match (read, write) {
            (ReadHalf::Plain(read), WriteHalf::Plain(write)) => {
                read.reunite(write).ok().map(Self::Plain)
            }
            (ReadHalf::Tls(read), WriteHalf::Tls(write)) => {
                read.is_pair_of(&write).then(|| Self::Tls(Box::new(read.unsplit(write))))
            }
            (ReadHalf::Within(read), WriteHalf::Within(write)) => {
                read.is_pair_of(&write).then(|| Self::Within(Box::new(read.unsplit(write))))
            }
            _ => None,
        }
    }
}

/// Used by the TLS connection within this one.
impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_read(cx, into),
            Self::Tls(stream) => Pin::new(stream).poll_read(cx, into),
            Self::Within(stream) => Pin::new(stream).poll_read(cx, into),
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_write(cx, bytes),
            Self::Tls(stream) => Pin::new(stream).poll_write(cx, bytes),
            Self::Within(stream) => Pin::new(stream).poll_write(cx, bytes),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_flush(cx),
            Self::Tls(stream) => Pin::new(stream).poll_flush(cx),
            Self::Within(stream) => Pin::new(stream).poll_flush(cx),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_shutdown(cx),
            Self::Tls(stream) => Pin::new(stream).poll_shutdown(cx),
            Self::Within(stream) => Pin::new(stream).poll_shutdown(cx),
        }
    }
}

/// What the other side of a connection proved.
#[derive(Clone, Debug)]
pub enum Proof {
    /// Nothing, on a plain connection.
    NoneNeeded,
    /// That it holds this certificate, which was checked; `None` if it sent none.
    Certificate(Option<CertificateDer<'static>>),
}

impl Proof {
    /// Whether the other side is the node with this ID. Always true on a plain connection, which
    /// proves nothing.
    pub fn is_node(&self, node_id: u32) -> bool {
        let Self::Certificate(presented) = self else { return true };
        let parsed =
            presented.as_ref().and_then(|presented| ParsedCertificate::try_from(presented).ok());
        let name = server_name(&node_name(NodeId(node_id))).ok();
        parsed.zip(name).is_some_and(|(parsed, name)| verify_server_name(&parsed, &name).is_ok())
    }
}

/// The receiving direction of a [`Stream`].
#[derive(Debug)]
pub enum ReadHalf {
    Plain(OwnedReadHalf),
    Tls(tokio::io::ReadHalf<TlsStream<TcpStream>>),
    Within(tokio::io::ReadHalf<TlsStream<Stream>>),
}

/// The sending direction of a [`Stream`].
#[derive(Debug)]
pub enum WriteHalf {
    Plain(OwnedWriteHalf),
    Tls(tokio::io::WriteHalf<TlsStream<TcpStream>>),
    Within(tokio::io::WriteHalf<TlsStream<Stream>>),
}

/// Rewords the library's error for a connection that ended without a TLS closure, because people
/// read it: the connection was cut, or the other process died.
fn explain_eof(error: io::Error) -> io::Error {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => io::Error::new(error.kind(), "closed unexpectedly"),
        _ => error,
    }
}

impl AsyncRead for ReadHalf {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(half) => Pin::new(half).poll_read(cx, into),
            Self::Tls(half) => Pin::new(half).poll_read(cx, into).map_err(explain_eof),
            Self::Within(half) => Pin::new(half).poll_read(cx, into).map_err(explain_eof),
        }
    }
}

impl AsyncWrite for WriteHalf {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Self::Plain(half) => Pin::new(half).poll_write(cx, bytes),
            Self::Tls(half) => Pin::new(half).poll_write(cx, bytes),
            Self::Within(half) => Pin::new(half).poll_write(cx, bytes),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(half) => Pin::new(half).poll_flush(cx),
            Self::Tls(half) => Pin::new(half).poll_flush(cx),
            Self::Within(half) => Pin::new(half).poll_flush(cx),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(half) => Pin::new(half).poll_shutdown(cx),
            Self::Tls(half) => Pin::new(half).poll_shutdown(cx),
            Self::Within(half) => Pin::new(half).poll_shutdown(cx),
        }
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        pieces: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Self::Plain(half) => Pin::new(half).poll_write_vectored(cx, pieces),
            Self::Tls(half) => Pin::new(half).poll_write_vectored(cx, pieces),
            Self::Within(half) => Pin::new(half).poll_write_vectored(cx, pieces),
        }
    }

    fn is_write_vectored(&self) -> bool {
        match self {
            Self::Plain(half) => half.is_write_vectored(),
            Self::Tls(half) => half.is_write_vectored(),
            Self::Within(half) => half.is_write_vectored(),
        }
    }
}
