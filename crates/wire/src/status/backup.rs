//! The nightly backup job in a server's status.

use crate::convert::conversion;
use crate::pb;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BackupJobStatus {
    /// The cluster remembers the keys to which its nightly backups are encrypted.
    pub is_encrypted: bool,
    /// The server's last job was given no keys, although earlier backups were encrypted.
    pub lacks_recipients: bool,
    /// When the copy command last succeeded, in milliseconds of UNIX time.
    pub copied_at_ms: Option<u64>,
    /// When the copy command last failed, unless it has succeeded since.
    pub copy_failed_at_ms: Option<u64>,
    /// How it failed, for people. Has no part of the command or of its output.
    pub copy_failure: String,
}

conversion!(struct BackupJobStatus = pb::BackupJobStatus {
    is_encrypted,
    lacks_recipients,
    copied_at_ms,
    copy_failed_at_ms,
    copy_failure,
});
