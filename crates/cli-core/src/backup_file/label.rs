//! Records in the clear header of an encrypted backup what it lacks, because the rotation has no
//! private key. `age` ignores stanzas that it does not know.

use age::{EncryptError, Recipient};
use age_core::format::{FileKey, Stanza};
use hex::FromHex;
use rustchat_backup::Header;
use rustchat_chat::shards::Slots;
use std::collections::HashSet;
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;

const TAG: &str = "rustchat";
/// More than a header with 500 post-quantum recipients.
const HEADER_BYTES: u64 = 1 << 20;

/// Describes the data that is missing from a backup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Omissions {
    pub without_files: bool,
    /// The slots that are missing, or in which the cluster has lost messages.
    pub slots: Slots,
    /// See [`Header::incomplete_version`].
    pub incomplete_version: Option<u64>,
}

impl Omissions {
    pub fn of(header: &Header) -> Self {
        Self {
            without_files: header.without_files,
            slots: header.missing_slots.iter().chain(&header.incomplete_slots).copied().collect(),
            incomplete_version: header.incomplete_version,
        }
    }

    /// Whether the backup certainly lacks no messages of an `earlier` one. A slot can lose messages
    /// a second time, so equal slots are not enough.
    pub fn has_messages_of(self, earlier: Self) -> bool {
        (self.slots - earlier.slots).is_empty()
            && self.incomplete_version.is_none_or(|own| earlier.incomplete_version == Some(own))
    }

    /// Reads the label of an encrypted backup. `None` if it is unreadable, or from 0.4.0 or older.
    pub fn of_encrypted(backup: &Path) -> Option<Self> {
        let lines = BufReader::new(File::open(backup).ok()?.take(HEADER_BYTES)).lines();
        let mut header = lines.map_while(Result::ok).take_while(|line| !line.starts_with("---"));
        header.find_map(|line| match line.split(' ').collect::<Vec<_>>()[..] {
            ["->", TAG, files, slots, version, ..] => Some(Self {
                without_files: files != "with-files",
                slots: Slots(FromHex::from_hex(slots).ok()?),
                incomplete_version: version.parse().ok(),
            }),
            _ => None,
        })
    }
}

/// A recipient whose stanza is followed by the label.
pub(super) struct Labelled {
    pub recipient: Box<dyn Recipient>,
    pub omissions: Omissions,
}

impl Recipient for Labelled {
    fn wrap_file_key(&self, key: &FileKey) -> Result<(Vec<Stanza>, HashSet<String>), EncryptError> {
        let (mut stanzas, properties) = self.recipient.wrap_file_key(key)?;
        let Omissions { without_files, slots, incomplete_version } = self.omissions;
        let files = if without_files { "without-files" } else { "with-files" };
        let version = incomplete_version.map_or("no-loss".to_owned(), |it| it.to_string());
        let args = vec![files.to_owned(), hex::encode(slots.0), version];
        stanzas.push(Stanza { tag: TAG.to_owned(), args, body: Vec::new() });
        Ok((stanzas, properties))
    }
}
