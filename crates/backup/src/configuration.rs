//! Adds a server's configuration to a backup while the backup is written.
//!
//! The configuration is a further key in the last piece. Versions up to 0.4 ignore that key, so they
//! can still read the backup.

use crate::file::{PieceKind, Reader, Splitter, Writer};
use crate::manifest::Trailer;
use crate::{BackupError, damaged};
use rustchat_chat::limits;

/// The largest configuration in bytes. It takes twice as many in its piece.
pub const MAX_CONFIGURATION: usize = limits::BACKUP_PIECE / 4;

/// Passes the bytes of a backup through, and adds a configuration to them.
pub struct WithConfiguration {
    configuration: Vec<u8>,
    splitter: Splitter,
}

impl WithConfiguration {
    /// Returns `None` if the configuration is larger than [`MAX_CONFIGURATION`].
    pub fn new(configuration: Vec<u8>) -> Option<Self> {
        (configuration.len() <= MAX_CONFIGURATION)
            .then(|| Self { configuration, splitter: Splitter::new() })
    }

    /// Takes the next bytes of the backup. Returns those that are ready to be written.
    ///
    /// # Errors
    /// The backup is damaged.
    pub fn pass<'a>(&mut self, bytes: &'a [u8]) -> Result<&'a [u8], BackupError> {
        self.splitter.before_last(bytes)
    }

    /// Returns the rest of the backup.
    ///
    /// # Errors
    /// The backup is damaged or incomplete.
    pub fn finish(self) -> Result<Vec<u8>, BackupError> {
        let (previous, last) = self.splitter.finish();
        // The piece gets a new checksum, which must not cover up damage.
        let mut reader = Reader::after(previous, last.as_slice());
        let (_, payload) = reader.piece()?;
        reader.end()?;
        let mut trailer: Trailer = serde_json::from_slice(&payload).map_err(damaged)?;
        trailer.configuration = Some(hex::encode(self.configuration));
        let payload = serde_json::to_vec(&trailer).map_err(std::io::Error::other)?;
        Ok(Writer::after(previous).piece(PieceKind::Counts, &payload).into())
    }
}
