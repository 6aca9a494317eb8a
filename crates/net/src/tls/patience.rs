//! How a client says that it will wait long for a full server. The server must learn it without the
//! cost of a handshake, so it is an ALPN name in the client's first record. A server selects no
//! protocol, so the name has no other effect.

use crate::socket::TcpStream;
use futures::FutureExt as _;
use tokio::task::coop::unconstrained;

pub(super) const PATIENT: &[u8] = b"rustchat-patient";
/// More than the first record of a client has.
const RECORD_BYTES: usize = 2048;

/// Whether the client has begun its handshake with [`connect_patiently`](super::connect_patiently).
/// Neither waits nor consumes anything.
pub fn is_patient(stream: &mut TcpStream) -> bool {
    let mut record = [0; RECORD_BYTES];
    // Without `unconstrained`, a task that asks for hundreds of streams in a row would find most of
    // them empty.
    let Some(Ok(length)) = unconstrained(stream.peek(&mut record)).now_or_never() else {
        return false;
    };
    record.windows(PATIENT.len()).take(length).any(|bytes| bytes == PATIENT)
}
