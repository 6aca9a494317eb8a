//! Reads and writes frames over a byte stream. Both halves are cancel-safe, so they can be used in
//! `select!`.

use super::minimum_rate::MinimumRate;
use super::outgoing::Outgoing;
use crate::tls::{ReadHalf, Stream, WriteHalf};
use bytes::{Buf, Bytes};
use rustchat_chat::limits;
use rustchat_wire::WireError;
use rustchat_wire::framing::Decoder;
use std::future::poll_fn;
use std::io;
use std::mem::MaybeUninit;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::time::{Instant, timeout_at};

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

/// A TLS alert, read as the length of a frame: content type 21, version 3 (RFC 8446, section 5.1).
const ALERT: std::ops::Range<usize> = 0x1503_0000..0x1504_0000;

impl ConnError {
    fn of_frame(error: WireError) -> Self {
        match error {
            WireError::TooLong { length, .. } if ALERT.contains(&length) => Self::Encrypted,
            error => Self::Wire(error),
        }
    }
}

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
    let (read, write) = into_halves(reader, writer).await?;
    Stream::join(read, write).ok_or(ConnError::Truncated)
}

/// Like [`into_stream`], but leaves the two directions apart.
pub async fn into_halves<R, W: AsyncWrite + Unpin>(
    reader: FrameReader<R>,
    mut writer: FrameWriter<W>,
) -> Result<(R, W), ConnError> {
    writer.flush_all().await?;
    if !reader.decoder.is_empty() {
        return Err(ConnError::Early);
    }
    Ok((reader.inner, writer.inner))
}

/// The shortest time between two reports of [`Arrival::Partial`].
const PARTIAL_INTERVAL: Duration = Duration::from_millis(250);

/// The result of [`FrameReader::next_arrival`].
#[derive(Debug, PartialEq, Eq)]
pub enum Arrival {
    Frame(Bytes),
    /// Bytes that complete no frame. On a thin line, they may be the only sign of life for long.
    Partial,
    End,
}

/// Reads frames. An idle connection holds no buffer.
#[derive(Debug)]
pub struct FrameReader<R> {
    inner: R,
    decoder: Decoder,
    rate: Option<MinimumRate>,
    /// When [`Arrival::Partial`] was last returned.
    partial_at: Option<Instant>,
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    /// Reads payloads of at most `limit` bytes from `inner`.
    pub fn new(inner: R, limit: usize) -> Self {
        Self { inner, decoder: Decoder::new(limit), rate: None, partial_at: None }
    }

    /// Limits the time for receiving a frame (`limits::FRAME_TIME`, more for long frames). When it
    /// runs out, [`FrameReader::next`] fails with `TimedOut`.
    pub fn require_minimum_rate(&mut self) {
        self.rate = Some(MinimumRate::default());
    }

    /// Extends the deadline by a period in which this side did not read, since the sender did not
    /// cause that delay.
    pub fn extend_deadline(&mut self, unread: Duration) {
        if let Some(rate) = &mut self.rate {
            rate.extend_deadline(unread);
        }
    }

    /// Changes the limit, in bytes, from the next frame on.
    pub fn set_limit(&mut self, limit: usize) {
        self.decoder.set_limit(limit);
    }

    /// The next payload; `None` at the end of the stream. Cancel-safe. After an error the
    /// connection must be closed.
    pub async fn next(&mut self) -> Result<Option<Bytes>, ConnError> {
        loop {
            match self.next_arrival().await? {
                Arrival::Frame(payload) => return Ok(Some(payload)),
                Arrival::Partial => {}
                Arrival::End => return Ok(None),
            }
        }
    }

    /// Like [`FrameReader::next`], but also reports that a frame is still arriving.
    pub async fn next_arrival(&mut self) -> Result<Arrival, ConnError> {
        let mut has_read = false;
        loop {
            if let Some(payload) = self.buffered()? {
                return Ok(Arrival::Frame(payload));
            }
            if has_read && self.partial_at.is_none_or(|at| at.elapsed() >= PARTIAL_INTERVAL) {
                self.partial_at = Some(Instant::now());
                return Ok(Arrival::Partial);
            }
            if self.read_in_time().await? == 0 {
                let clean = self.decoder.is_empty();
                return if clean { Ok(Arrival::End) } else { Err(ConnError::Truncated) };
            }
            has_read = true;
        }
    }

    /// Returns a payload that has already arrived, without waiting.
    pub fn buffered(&mut self) -> Result<Option<Bytes>, ConnError> {
        let payload = self.decoder.next().map_err(ConnError::of_frame)?;
        if payload.is_some()
            && let Some(rate) = &mut self.rate
        {
            rate.on_frame(!self.decoder.is_empty());
        }
        Ok(payload)
    }

    async fn read_in_time(&mut self) -> io::Result<usize> {
        let end = self.rate.and_then(|rate| rate.deadline(self.decoder.announced_length()));
        let count = match end {
            None => self.read_some().await?,
            // Polls the read before the timer, so that bytes that have arrived still count.
            Some(end) => timeout_at(end, self.read_some()).await??,
        };
        if count > 0
            && let Some(rate) = &mut self.rate
        {
            rate.on_bytes(Instant::now());
        }
        Ok(count)
    }

    /// Reads once, through a buffer on the stack, so that a waiting connection uses no heap memory.
    async fn read_some(&mut self) -> io::Result<usize> {
        let Self { inner, decoder, .. } = self;
        poll_fn(|cx| {
            let mut buffer = [const { MaybeUninit::uninit() }; limits::READ_STEP];
            let mut buffer = ReadBuf::uninit(&mut buffer);
            Pin::new(&mut *inner).poll_read(cx, &mut buffer).map_ok(|()| {
                decoder.feed(buffer.filled());
                buffer.filled().len()
            })
        })
        .await
        .map_err(explain_eof)
    }
}

/// Rewords rustls's error for a connection that ended without a TLS closure, because people
/// read it: the connection was cut, or the other process died.
pub fn explain_eof(error: io::Error) -> io::Error {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => io::Error::new(error.kind(), "closed unexpectedly"),
        _ => error,
    }
}

/// Writes frames, and buffers what the stream has not accepted yet.
#[derive(Debug)]
pub struct FrameWriter<W> {
    inner: W,
    out: Outgoing,
    /// The stream needs a flush: it may still buffer accepted bytes, as a TLS stream does.
    dirty: bool,
}

impl<W: AsyncWrite + Unpin> FrameWriter<W> {
    pub fn new(inner: W) -> Self {
        Self { inner, out: Outgoing::default(), dirty: false }
    }

    /// Queues a payload as a frame without writing it. The caller must limit
    /// [`FrameWriter::pending`].
    pub fn push(&mut self, payload: &[u8]) {
        self.out.push(payload);
    }

    /// Like [`FrameWriter::push`], for a payload that may go to others, too: a large one is shared,
    /// not copied.
    pub fn push_shared(&mut self, payload: Bytes) {
        self.out.push_shared(payload);
    }

    /// Queued bytes that the stream has not accepted yet; 1 if it has accepted all but needs a
    /// flush.
    pub fn pending(&self) -> usize {
        self.out.remaining().max(usize::from(self.dirty))
    }

    /// Writes as much as the stream accepts, waiting until it accepts some, and returns the number
    /// of bytes. Returns 0 at once if nothing is pending, so check [`FrameWriter::pending`] before
    /// using it in `select!`. Cancel-safe.
    pub async fn flush_some(&mut self) -> io::Result<usize> {
        if self.out.has_remaining() {
            let written = self.inner.write_buf(&mut self.out).await?;
            if written == 0 {
                return Err(io::ErrorKind::WriteZero.into());
            }
            self.dirty = true;
            self.try_flush().await?;
            return Ok(written);
        }
        if self.dirty {
            self.inner.flush().await?;
            self.dirty = false;
        }
        Ok(0)
    }

    /// Flushes as much as possible without waiting.
    async fn try_flush(&mut self) -> io::Result<()> {
        let Self { inner, dirty, .. } = self;
        poll_fn(|cx| {
            let flushed = Pin::new(&mut *inner).poll_flush(cx)?;
            *dirty = flushed.is_pending();
            Poll::Ready(Ok(()))
        })
        .await
    }

    /// Writes everything that is queued. Cancel-safe: unwritten bytes stay queued.
    pub async fn flush_all(&mut self) -> io::Result<()> {
        while self.pending() > 0 {
            self.flush_some().await?;
        }
        Ok(())
    }

    /// Writes everything that is queued, then shuts down this direction.
    pub async fn finish(&mut self) -> io::Result<()> {
        self.flush_all().await?;
        self.inner.shutdown().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};
    use rustchat_wire::random;
    use std::time::Duration;
    use tokio::io::AsyncWriteExt;

    const LIMIT: usize = 100_000;

    fn frames_of(rng: &mut StdRng) -> Vec<Bytes> {
        (0..300).map(|_| random::blob(rng, 3000)).collect()
    }

    /// Both ends keep dropping their futures, as a session's `select!` does.
    #[tokio::test]
    async fn dropped_futures_lose_nothing() {
        let mut rng = StdRng::seed_from_u64(1);
        let sent = frames_of(&mut rng);
        let (near, far) = tokio::io::duplex(700);
        let mut writer = FrameWriter::new(near);
        let mut reader = FrameReader::new(far, LIMIT);
        let mut got = Vec::new();
        let mut next = sent.iter();
        let all = async {
            while got.len() < sent.len() {
                tokio::select! {
                    biased;
                    () = tokio::task::yield_now(), if rng.random_bool(0.5) => {
                        if writer.pending() < 10_000 && let Some(frame) = next.next() {
                            writer.push(frame);
                        }
                    }
                    frame = reader.next() => got.push(frame.unwrap().unwrap()),
                    n = writer.flush_some(), if writer.pending() > 0 => assert!(n.unwrap() > 0),
                    () = tokio::task::yield_now() => {}
                }
            }
        };
        tokio::time::timeout(Duration::from_secs(20), all).await.expect("all frames within 20 s");
        assert_eq!(got, sent);
        assert_eq!(writer.pending(), 0);
        writer.finish().await.unwrap();
        assert!(reader.next().await.unwrap().is_none(), "the end is the end");
    }

    #[tokio::test]
    async fn an_end_within_a_frame_is_an_error() {
        for part in [&[0_u8, 0][..], &[0, 0, 0, 5, 1, 2]] {
            let (mut near, far) = tokio::io::duplex(100);
            near.write_all(part).await.unwrap();
            drop(near);
            let error = FrameReader::new(far, LIMIT).next().await.unwrap_err();
            assert!(matches!(error, ConnError::Truncated), "{error}");
        }
    }

    #[tokio::test]
    async fn a_reader_that_waits_holds_no_memory() {
        let (near, far) = tokio::io::duplex(100_000);
        let mut writer = FrameWriter::new(near);
        let mut reader = FrameReader::new(far, LIMIT);
        writer.push(&[7; 50_000]);
        writer.flush_all().await.unwrap();
        assert_eq!(writer.out.capacity(), 0);
        assert_eq!(reader.next().await.unwrap().unwrap().len(), 50_000);
        tokio::select! {
            biased;
            frame = reader.next() => panic!("{frame:?}"),
            () = tokio::task::yield_now() => {}
        }
        assert_eq!(reader.decoder.capacity(), 0);
    }
}
