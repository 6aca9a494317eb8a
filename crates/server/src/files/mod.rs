//! Files on a server. Their chunks are history, so the rest of the server stores, moves, backs up
//! and removes them like messages; see [`rustchat_chat::files`].
//!
//! ```text
//! uploads    parts of clients and webhooks → one task → chunks in the log
//! schedule   the order and the pace of these chunks
//! reading    a range of a file → its chunks, from this server or their holders
//! linked     a range of a file → its bytes, from another cluster
//! downloads  runs the reads of both: each once for all its readers, and a few at a time
//! access     whether a user or another cluster may read a file, and which cluster has it
//! ```

mod access;
mod downloads;
mod error;
mod linked;
mod reading;
mod schedule;
mod uploads;

pub(crate) use access::{for_cluster, for_user, of_guest};
pub(crate) use downloads::Downloads;
pub use error::FileError;
pub(crate) use reading::read;
pub(crate) use uploads::Uploads;

pub(crate) fn sha256_of(content: &[u8]) -> [u8; 32] {
    ring::digest::digest(&ring::digest::SHA256, content).as_ref().try_into().unwrap_or_default()
}
