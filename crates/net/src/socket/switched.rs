//! Sockets that are either real or simulated, so that one build serves all tests.

use futures::FutureExt;
use std::cell::Cell;
use std::io::{self, IoSlice};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Evaluates the same expression for either kind of socket.
macro_rules! either {
    ($socket:expr, $inner:ident => $body:expr) => {
        match $socket {
            Self::Real($inner) => $body,
            Self::Simulated($inner) => $body,
        }
    };
}

/// Says how many of the bytes from one address to another may be written now.
type Pacer = fn(SocketAddr, SocketAddr, usize, &Context<'_>) -> Poll<usize>;

thread_local! {
    /// The arguments of [`reset_connection`].
    static RESET: Cell<Option<(IpAddr, IpAddr, u16)>> = const { Cell::new(None) };
    static PACER: Cell<Pacer> = const { Cell::new(|_, _, bytes, _| Poll::Ready(bytes)) };
}

/// Lets `pacer` limit each write to a simulated socket. turmoil has no bandwidth.
pub fn pace_writes(pacer: Pacer) {
    PACER.set(pacer);
}

/// Makes the next read fail that a simulated machine does on a connection with another one, which
/// has this port at either end. turmoil has no such fault.
pub fn reset_connection(reader: IpAddr, other: IpAddr, port: u16) {
    RESET.set(Some((reader, other, port)));
}

fn takes_reset(own: SocketAddr, other: SocketAddr) -> bool {
    let is_due = [own.port(), other.port()].map(|port| Some((own.ip(), other.ip(), port)));
    is_due.contains(&RESET.get()) && RESET.take().is_some()
}

pub enum TcpListener {
    Real(tokio::net::TcpListener),
    Simulated(turmoil::net::TcpListener),
}

#[derive(Debug)]
pub enum TcpStream {
    Real(tokio::net::TcpStream),
    Simulated(turmoil::net::TcpStream),
}

#[derive(Debug)]
pub enum OwnedReadHalf {
    Real(tokio::net::tcp::OwnedReadHalf),
    Simulated(turmoil::net::tcp::OwnedReadHalf),
}

#[derive(Debug)]
pub enum OwnedWriteHalf {
    Real(tokio::net::tcp::OwnedWriteHalf),
    Simulated(turmoil::net::tcp::OwnedWriteHalf),
}

impl TcpListener {
    pub(super) fn simulated(address: SocketAddr) -> io::Result<Self> {
        // A simulated machine has one address besides loopback, and binds only to all at once.
        let bind = turmoil::net::TcpListener::bind((Ipv4Addr::UNSPECIFIED, address.port()));
        bind.now_or_never().ok_or(io::ErrorKind::WouldBlock)?.map(Self::Simulated)
    }

    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        match self {
            Self::Real(listener) => {
                let (stream, peer) = listener.accept().await?;
                Ok((TcpStream::Real(stream), peer))
            }
            Self::Simulated(listener) => {
                let (stream, peer) = listener.accept().await?;
                Ok((TcpStream::Simulated(stream), peer))
            }
        }
    }

    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        either!(self, listener => listener.local_addr())
    }
}

impl TcpStream {
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        either!(self, stream => stream.local_addr())
    }

    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        either!(self, stream => stream.peer_addr())
    }

    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        either!(self, stream => stream.set_nodelay(nodelay))
    }

    pub async fn peek(&mut self, into: &mut [u8]) -> io::Result<usize> {
        either!(self, stream => stream.peek(into).await)
    }

    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        match self {
            Self::Real(stream) => {
                let (read, write) = stream.into_split();
                (OwnedReadHalf::Real(read), OwnedWriteHalf::Real(write))
            }
            Self::Simulated(stream) => {
                let (read, write) = stream.into_split();
                (OwnedReadHalf::Simulated(read), OwnedWriteHalf::Simulated(write))
            }
        }
    }
}

impl From<tokio::net::TcpStream> for TcpStream {
    fn from(stream: tokio::net::TcpStream) -> Self {
        Self::Real(stream)
    }
}

impl OwnedReadHalf {
    pub fn reunite(self, write: OwnedWriteHalf) -> io::Result<TcpStream> {
        let stream = match (self, write) {
            (Self::Real(read), OwnedWriteHalf::Real(write)) => {
                read.reunite(write).ok().map(TcpStream::Real)
            }
            (Self::Simulated(read), OwnedWriteHalf::Simulated(write)) => {
                read.reunite(write).ok().map(TcpStream::Simulated)
            }
            _ => None,
        };
        stream.ok_or_else(|| io::ErrorKind::InvalidInput.into())
    }
}

macro_rules! readable {
    ($($socket:ty),*) => {$(
        impl AsyncRead for $socket {
            fn poll_read(
                self: Pin<&mut Self>,
                cx: &mut Context<'_>,
                into: &mut ReadBuf<'_>,
            ) -> Poll<io::Result<()>> {
                if let Self::Simulated(socket) = &*self
                    && takes_reset(socket.local_addr()?, socket.peer_addr()?)
                {
                    return Poll::Ready(Err(io::ErrorKind::ConnectionReset.into()));
                }
                either!(self.get_mut(), socket => Pin::new(socket).poll_read(cx, into))
            }
        }
    )*};
}

macro_rules! writable {
    ($($socket:ty),*) => {$(
        impl AsyncWrite for $socket {
            fn poll_write(
                self: Pin<&mut Self>,
                cx: &mut Context<'_>,
                mut bytes: &[u8],
            ) -> Poll<io::Result<usize>> {
                if let Self::Simulated(socket) = &*self {
                    let from = socket.local_addr()?;
                    let to = socket.peer_addr()?;
                    let allowed = ready!(PACER.get()(from, to, bytes.len(), cx));
                    bytes = bytes.get(..allowed).unwrap_or(bytes);
                }
                either!(self.get_mut(), socket => Pin::new(socket).poll_write(cx, bytes))
            }

            fn poll_write_vectored(
                self: Pin<&mut Self>,
                cx: &mut Context<'_>,
                pieces: &[IoSlice<'_>],
            ) -> Poll<io::Result<usize>> {
                if let Self::Simulated(_) = &*self
                    && let Some(first) = pieces.iter().find(|piece| !piece.is_empty())
                {
                    return self.poll_write(cx, first);
                }
                either!(self.get_mut(), socket => Pin::new(socket).poll_write_vectored(cx, pieces))
            }

            fn is_write_vectored(&self) -> bool {
                either!(self, socket => socket.is_write_vectored())
            }

            fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
                either!(self.get_mut(), socket => Pin::new(socket).poll_flush(cx))
            }

            fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
                either!(self.get_mut(), socket => Pin::new(socket).poll_shutdown(cx))
            }
        }
    )*};
}

readable!(TcpStream, OwnedReadHalf);
writable!(TcpStream, OwnedWriteHalf);
