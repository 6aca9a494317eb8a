//! Compares whole files with the checksums that `fjall` has recorded. Reading the rows would miss
//! damage in cached blocks and in removed values, which a compaction still meets.

use crate::StoreError;
use crate::embedded::failure::{closed, failed};
use fjall::{AbstractTree as _, Keyspace};
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use xxhash_rust::xxh3::Xxh3Default;

const READ_BYTES: usize = 256 << 10;

pub(super) fn check(keyspace: &Keyspace, is_closing: &AtomicBool) -> Result<(), StoreError> {
    let version = keyspace.tree.current_version();
    let tables = version.iter_tables().map(|table| (table.path.as_path(), table.checksum()));
    let blobs = version.blob_files.iter().map(|file| (file.path(), file.checksum()));
    for (path, recorded) in tables.chain(blobs) {
        if is_closing.load(Ordering::Relaxed) {
            return Err(closed());
        }
        if checksum(path).map_err(|error| failed(error.into()))? != recorded.into_u128() {
            return Err(StoreError::Damaged(format!("{} has a wrong checksum", path.display())));
        }
    }
    Ok(())
}

fn checksum(path: &Path) -> io::Result<u128> {
    let mut file = File::open(path)?;
    let mut hasher = Xxh3Default::new();
    let mut buffer = vec![0; READ_BYTES];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(hasher.digest128()),
            count => hasher.update(&buffer[..count]),
        }
    }
}
