//! Copies bytes between two connections, in each direction at the pace of the receiver. The bytes
//! are encrypted end to end, between the guest and its own cluster.

use rustchat_chat::limits;
use rustchat_net::connection::explain_eof;
use rustchat_net::tls::{ReadHalf, Stream, WriteHalf};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;

/// When one side has ended, the other one has this long to send the rest.
const HALF_CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Copies until either side ends, sends nothing for `limits::CLIENT_SILENCE`, or reads nothing for
/// `limits::CLIENT_WRITE_TIMEOUT`. Buffers at most `limits::COPY_BUFFER` bytes in each direction.
///
/// # Errors
/// Reading from or writing to one side failed or timed out.
pub async fn copy_both(guest: Stream, home: Stream) -> io::Result<()> {
    let (from_guest, to_guest) = guest.split();
    let (from_home, to_home) = home.split();
    let mut there = std::pin::pin!(copy_one(from_guest, to_home));
    let mut back = std::pin::pin!(copy_one(from_home, to_guest));
    tokio::select! {
        ended = &mut there => {
            ended?;
            timeout(HALF_CLOSE_TIMEOUT, back).await.unwrap_or(Ok(()))
        }
        ended = &mut back => {
            ended?;
            timeout(HALF_CLOSE_TIMEOUT, there).await.unwrap_or(Ok(()))
        }
    }
}

async fn copy_one(from: ReadHalf, to: WriteHalf) -> io::Result<()> {
    pump(from, to, limits::CLIENT_SILENCE, limits::CLIENT_WRITE_TIMEOUT).await
}

async fn pump(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    silence: Duration,
    stuck: Duration,
) -> io::Result<()> {
    // On the heap, so that the buffer does not enlarge the task's future.
    let mut buffer = vec![0; limits::COPY_BUFFER];
    loop {
        let count = timeout(silence, from.read(&mut buffer)).await?.map_err(explain_eof)?;
        if count == 0 {
            return timeout(HALF_CLOSE_TIMEOUT, to.shutdown()).await?;
        }
        let given = async {
            to.write_all(&buffer[..count]).await?;
            to.flush().await
        };
        timeout(stuck, given).await??;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_net::socket::{self, TcpStream};

    async fn pair() -> (TcpStream, TcpStream) {
        let listener = socket::listen(([127, 0, 0, 1], 0).into()).unwrap();
        let near = socket::connect(None, listener.local_addr().unwrap()).await.unwrap();
        (near, listener.accept().await.unwrap().0)
    }

    #[tokio::test]
    async fn all_bytes_come_through_both_ways_and_the_end_does_too() {
        let (mut device, guest) = pair().await;
        let (home, mut server) = pair().await;
        let carried = tokio::spawn(copy_both(guest.into(), home.into()));
        let sent: Vec<u8> = (0..200_000_u32).map(|n| n.to_le_bytes()[0]).collect();
        let mut received = vec![0; sent.len()];
        let (written, read) =
            tokio::join!(device.write_all(&sent), server.read_exact(&mut received));
        written.unwrap();
        read.unwrap();
        assert_eq!(received, sent);
        server.write_all(b"good bye").await.unwrap();
        drop(server);
        let mut last = Vec::new();
        device.read_to_end(&mut last).await.unwrap();
        assert_eq!(last, b"good bye");
        drop(device);
        carried.await.unwrap().unwrap();
    }

    #[tokio::test]
    async fn a_guest_that_stops_reading_is_bounded_and_times_out() {
        let (mut server, from_home) = tokio::io::duplex(1024);
        let (to_guest, guest) = tokio::io::duplex(1024);
        let stuck = Duration::from_millis(50);
        let carried = tokio::spawn(pump(from_home, to_guest, limits::CLIENT_SILENCE, stuck));
        let mut taken = 0;
        // The relay reads until its buffer is full, then closes the connection.
        while let Ok(count) = server.write(&[7; 512]).await {
            taken += count;
        }
        assert!(taken <= limits::COPY_BUFFER + 2 * 1024, "{taken} bytes were taken");
        let error = carried.await.unwrap().unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
        drop(guest);
    }

    #[tokio::test]
    async fn a_silent_side_times_out() {
        let (from, _other) = tokio::io::duplex(64);
        let (to, _guest) = tokio::io::duplex(64);
        let silence = Duration::from_millis(10);
        let error = pump(from, to, silence, limits::CLIENT_WRITE_TIMEOUT).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }
}
