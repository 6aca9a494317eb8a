//! Records in the clear header of an encrypted backup whether it has uploaded files, because the
//! rotation has no private key. `age` ignores stanzas that it does not know.

use age::{EncryptError, Recipient};
use age_core::format::{FileKey, Stanza};
use std::collections::HashSet;
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;

const TAG: &str = "rustchat";
/// More than a header with 500 post-quantum recipients.
const HEADER_BYTES: u64 = 1 << 20;

const fn argument(has_files: bool) -> &'static str {
    if has_files { "with-files" } else { "without-files" }
}

/// A recipient whose stanza is followed by the label.
pub(super) struct Labelled {
    pub recipient: Box<dyn Recipient>,
    pub has_files: bool,
}

impl Recipient for Labelled {
    fn wrap_file_key(&self, key: &FileKey) -> Result<(Vec<Stanza>, HashSet<String>), EncryptError> {
        let (mut stanzas, properties) = self.recipient.wrap_file_key(key)?;
        let args = vec![argument(self.has_files).to_owned()];
        stanzas.push(Stanza { tag: TAG.to_owned(), args, body: Vec::new() });
        Ok((stanzas, properties))
    }
}

/// Whether an encrypted backup has files. `None` if it is unreadable, or from 0.4.0 or older.
pub fn has_files_by_label(backup: &Path) -> Option<bool> {
    let lines = BufReader::new(File::open(backup).ok()?.take(HEADER_BYTES)).lines();
    lines.map_while(Result::ok).take_while(|line| !line.starts_with("---")).find_map(|line| {
        [true, false]
            .into_iter()
            .find(|has_files| line == format!("-> {TAG} {}", argument(*has_files)))
    })
}
