//! Files on a server. Their chunks are history, so the rest of the server stores, moves, backs up
//! and removes them like messages; see [`rustchat_chat::files`].
//!
//! ```text
//! uploads    parts of clients and webhooks → one queue → chunks in the log, at the server's rate
//! reading    a range of a file → its chunks, from this server or their holders
//! access     whether a user or another cluster may read a file, and which cluster has it
//! ```

mod access;
mod reading;
mod uploads;

pub(crate) use access::{Downloads, for_cluster};
pub(crate) use reading::{FileError, read};
pub(crate) use uploads::Uploads;
