//! Reads and writes frames. Both halves are cancel-safe.

use crate::convert::{Convert, convert, error_like};
use crate::stream::{ReadHalf, Stream, WriteHalf};
use bytes::Bytes;
use rustchat_net as net;
use rustchat_wire as wire;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};

/// Why bytes could not be decoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WireError {
    /// The length prefix exceeds the current limit of the connection.
    TooLong { length: usize, limit: usize },
    /// The bytes are not valid protobuf of the expected type.
    Malformed(String),
    /// A field has an invalid value.
    Field(&'static str),
    /// A kind of message or command that this build does not know.
    Unknown(&'static str),
}

convert!(enum WireError = wire::WireError {
    TooLong { length, limit },
    Malformed(value),
    Field(value),
    Unknown(value),
} from {
    other => WireError::Malformed(other.to_string()),
});

error_like!(WireError, wire::WireError);

/// Why no more frames can be read from a connection.
#[derive(Debug, thiserror::Error)]
pub enum ConnError {
    /// The connection is lost; connect again.
    #[error("the connection failed: {0}")]
    Io(#[from] io::Error),
    /// The stream ended within a frame; connect again.
    #[error("the connection ended within a message")]
    Truncated,
    /// The peer sent data before its turn; close the connection.
    #[error("the other side sent data too early")]
    Early,
    /// The peer uses TLS; connect again with TLS.
    #[error("the other side speaks TLS: use it without --insecure-plain")]
    Encrypted,
    /// The peer violated the protocol; close the connection and ignore the rest.
    #[error(transparent)]
    Wire(#[from] WireError),
}

convert!(enum ConnError = net::connection::ConnError {
    Io(value), Truncated, Early, Encrypted, Wire(value),
} from {
    other => io::Error::other(other).into(),
});

pub type Reader = FrameReader<ReadHalf>;

pub type Writer = FrameWriter<WriteHalf>;

/// Splits a connection into a reader and a writer of frames. Turns off Nagle's algorithm, so that
/// small frames leave at once.
pub fn frames(stream: impl Into<Stream>, limit: usize) -> io::Result<(Reader, Writer)> {
    let stream = stream.into();
    stream.socket().set_nodelay(true)?;
    let (read, write) = stream.split();
    Ok((FrameReader::new(read, limit), FrameWriter::new(write)))
}

/// Joins reader and writer again, for bytes that are not frames. Writes all queued frames first.
///
/// # Errors
/// [`ConnError::Early`] if the peer has already sent more.
pub async fn into_stream(reader: Reader, writer: Writer) -> Result<Stream, ConnError> {
    let halves = net::connection::into_halves(reader.inner, writer.inner).await;
    let (read, write) = halves.map_err(Convert::<ConnError>::convert)?;
    Stream::join(read, write).ok_or(ConnError::Truncated)
}

#[derive(Debug)]
pub struct FrameReader<R> {
    inner: net::connection::FrameReader<R>,
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    /// Reads payloads of at most `limit` bytes from `inner`.
    pub fn new(inner: R, limit: usize) -> Self {
        Self { inner: net::connection::FrameReader::new(inner, limit) }
    }

    /// Limits the time for receiving a frame (`limits::FRAME_TIME`, more for long frames). When it
    /// runs out, [`FrameReader::next`] fails with `TimedOut`.
    pub fn require_minimum_rate(&mut self) {
        self.inner.require_minimum_rate();
    }

    /// Extends the deadline by a period in which this side did not read, since the sender did not
    /// cause that delay.
    pub fn extend_deadline(&mut self, unread: Duration) {
        self.inner.extend_deadline(unread);
    }

    /// Changes the limit, in bytes, from the next frame on.
    pub fn set_limit(&mut self, limit: usize) {
        self.inner.set_limit(limit);
    }

    /// The next payload; `None` at the end of the stream. Cancel-safe. After an error the
    /// connection must be closed.
    pub async fn next(&mut self) -> Result<Option<Bytes>, ConnError> {
        self.inner.next().await.convert()
    }

    /// Returns a payload that has already arrived, without waiting.
    pub fn buffered(&mut self) -> Result<Option<Bytes>, ConnError> {
        self.inner.buffered().convert()
    }

    #[deprecated(since = "0.2.0", note = "renamed to `require_minimum_rate`")]
    pub fn hurry(&mut self) {
        self.require_minimum_rate();
    }

    #[deprecated(since = "0.2.0", note = "renamed to `extend_deadline`")]
    pub fn excuse(&mut self, unread: Duration) {
        self.extend_deadline(unread);
    }
}

#[derive(Debug)]
pub struct FrameWriter<W> {
    inner: net::connection::FrameWriter<W>,
}

impl<W: AsyncWrite + Unpin> FrameWriter<W> {
    pub fn new(inner: W) -> Self {
        Self { inner: net::connection::FrameWriter::new(inner) }
    }

    /// Queues a payload as a frame without writing it. The caller must limit
    /// [`FrameWriter::pending`].
    pub fn push(&mut self, payload: &[u8]) {
        self.inner.push(payload);
    }

    /// Like [`FrameWriter::push`], for a payload that may go to others, too: a large one is shared,
    /// not copied.
    pub fn push_shared(&mut self, payload: Bytes) {
        self.inner.push_shared(payload);
    }

    /// Queued bytes that the stream has not accepted yet; 1 if it has accepted all but needs a
    /// flush.
    #[must_use]
    pub fn pending(&self) -> usize {
        self.inner.pending()
    }

    /// Writes as much as the stream accepts, waiting until it accepts some, and returns the number
    /// of bytes. Returns 0 at once if nothing is pending, so check [`FrameWriter::pending`] before
    /// using it in `select!`. Cancel-safe.
    pub async fn flush_some(&mut self) -> io::Result<usize> {
        self.inner.flush_some().await
    }

    /// Writes everything that is queued. Cancel-safe: unwritten bytes stay queued.
    pub async fn flush_all(&mut self) -> io::Result<()> {
        self.inner.flush_all().await
    }

    /// Writes everything that is queued, then shuts down this direction.
    pub async fn finish(&mut self) -> io::Result<()> {
        self.inner.finish().await
    }
}
