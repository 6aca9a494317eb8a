//! Reads and writes the bytes of an IRC connection.

use rustchat_chat::limits;
use rustchat_net::connection::explain_eof;
use rustchat_net::tls::{ReadHalf, WriteHalf};
use std::future::poll_fn;
use std::io;
use std::mem::MaybeUninit;
use std::pin::Pin;
use tokio::io::{AsyncRead, AsyncWriteExt, ReadBuf};

/// Reads through a buffer on the stack, so that a waiting connection holds none. Returns nothing at
/// the end of the stream. Cancel-safe.
pub(super) async fn read(reader: &mut ReadHalf) -> io::Result<Vec<u8>> {
    poll_fn(|cx| {
        let mut space = [const { MaybeUninit::uninit() }; limits::READ_STEP];
        let mut space = ReadBuf::uninit(&mut space);
        Pin::new(&mut *reader).poll_read(cx, &mut space).map_ok(|()| space.filled().to_vec())
    })
    .await
}

/// Writes some of the bytes and returns their number; without any, flushes. Cancel-safe.
pub(super) async fn write(writer: &mut WriteHalf, bytes: &[u8]) -> io::Result<usize> {
    if bytes.is_empty() {
        return writer.flush().await.map(|()| 0);
    }
    match writer.write(bytes).await? {
        0 => Err(io::ErrorKind::WriteZero.into()),
        count => Ok(count),
    }
}

/// Sends the last bytes, then waits for the client to close: closing while it still sends would
/// reset the connection and lose them.
pub(super) async fn close(
    reader: &mut ReadHalf,
    writer: &mut WriteHalf,
    last: &[u8],
) -> io::Result<()> {
    writer.write_all(last).await?;
    writer.shutdown().await?;
    while !read(reader).await.map_err(explain_eof)?.is_empty() {}
    Ok(())
}
