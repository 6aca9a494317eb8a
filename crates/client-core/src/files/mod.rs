//! Files, as far as they need no server.
//!
//! ```text
//! new_file     what a program wants to send → its copy and its description
//! spool        the copies of the files that wait
//! destination  where a file is saved
//! line         when a part may travel, and its size
//! ```
//!
//! The outbox has a file's message (`outbox/files.rs`). `handle/uploads.rs` and
//! `handle/downloads.rs` move the bytes.

mod destination;
mod error;
mod line;
mod new_file;
mod spool;

pub(crate) use destination::Destination;
pub use error::FileError;
pub(crate) use line::{Direction, FIRST_WINDOW, Line, Permit, Route};
pub use new_file::NewFile;
pub(crate) use spool::{Spool, free_copies};

use crate::ClientError;

/// Runs work that blocks on the disk outside the async threads.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, FileError> + Send + 'static,
) -> Result<T, FileError> {
    rustchat_os::threads::spawn_blocking(work).await.unwrap_or(Err(ClientError::Closed.into()))
}
