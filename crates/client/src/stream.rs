//! A connection, encrypted or not, as a whole or as its two directions.

use crate::convert::{Convert, convert, error_like};
use crate::shared::{Fingerprint, NodeId, OwnedReadHalf, OwnedWriteHalf, TcpStream};
use rustchat_net as net;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_rustls::TlsStream;
use tokio_rustls::rustls::pki_types::CertificateDer;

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
    #[must_use]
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
    #[must_use]
    pub fn authority(&self) -> Option<Fingerprint> {
        Fingerprint::of_certificate(self.presented()?.last()?)
    }

    #[must_use]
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
    #[must_use]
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
    #[must_use]
    pub fn join(read: ReadHalf, write: WriteHalf) -> Option<Self> {
        match (read, write) {
            (ReadHalf::Plain(read), WriteHalf::Plain(write)) => {
                net::socket::reunite(read, write).map(Self::Plain)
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

/// The identity that the other side of a connection has proved.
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
    #[must_use]
    pub fn is_node(&self, node_id: u32) -> bool {
        let Self::Certificate(presented) = self else { return true };
        net::tls::Proof::Certificate(presented.clone()).is_node(NodeId(node_id))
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

/// The server belongs to another cluster than expected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyChanged {
    pub expected: Fingerprint,
    pub found: Fingerprint,
}

convert!(struct KeyChanged = net::tls::KeyChanged { expected, found });

error_like!(KeyChanged, net::tls::KeyChanged);

impl KeyChanged {
    /// Extracts this cause from an error of a connection.
    #[must_use]
    pub fn of(error: &io::Error) -> Option<Self> {
        net::tls::KeyChanged::of(error).convert()
    }
}
