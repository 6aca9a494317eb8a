//! Records in the clear header of an encrypted backup what it lacks, because the rotation has no
//! private key. `age` ignores stanzas that it does not know.

use age::{EncryptError, Recipient};
use age_core::format::{FileKey, Stanza};
use rustchat_backup::Header;
use std::collections::{BTreeSet, HashSet};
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
    /// The number of slots that are missing, or in which the cluster has lost messages.
    pub slots: usize,
}

impl Omissions {
    pub fn of(header: &Header) -> Self {
        let slots =
            BTreeSet::from_iter(header.missing_slots.iter().chain(&header.incomplete_slots));
        Self { without_files: header.without_files, slots: slots.len() }
    }

    /// Reads the label of an encrypted backup. `None` if it is unreadable, or from 0.4.0 or older.
    pub fn of_encrypted(backup: &Path) -> Option<Self> {
        let lines = BufReader::new(File::open(backup).ok()?.take(HEADER_BYTES)).lines();
        let mut header = lines.map_while(Result::ok).take_while(|line| !line.starts_with("---"));
        header.find_map(|line| match line.split(' ').collect::<Vec<_>>()[..] {
            ["->", TAG, files, slots, ..] => {
                Some(Self { without_files: files != "with-files", slots: slots.parse().ok()? })
            }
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
        let files = if self.omissions.without_files { "without-files" } else { "with-files" };
        let args = vec![files.to_owned(), self.omissions.slots.to_string()];
        stanzas.push(Stanza { tag: TAG.to_owned(), args, body: Vec::new() });
        Ok((stanzas, properties))
    }
}
