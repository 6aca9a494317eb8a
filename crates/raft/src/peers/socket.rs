//! The options of a socket between two servers.

use rustchat_chat::limits;
use rustchat_net::socket::{TcpStream, set_options};

/// Limits the unsent data in the kernel, which urgent frames cannot overtake, and how long the
/// kernel keeps data for a dead server, which would otherwise be minutes.
pub(super) fn prepare(stream: &TcpStream) -> std::io::Result<()> {
    set_options(stream, |socket| {
        #[cfg(target_os = "linux")]
        {
            socket.set_tcp_notsent_lowat(
                u32::try_from(limits::PEER_SMALL_FRAGMENT).unwrap_or(u32::MAX),
            )?;
            socket.set_tcp_user_timeout(Some(limits::PEER_TCP_USER_TIMEOUT))?;
        }
        #[cfg(not(target_os = "linux"))]
        socket.set_send_buffer_size(2 * limits::PEER_FRAGMENT)?;
        Ok(())
    })
}
