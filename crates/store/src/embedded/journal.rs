//! Repairs the tail of the state's journal after a power loss. `fjall` writes its journal without a
//! sync, so the last writes may be incomplete, with pages missing in any order; it drops some such
//! tails and refuses others. This truncates the newest journal after its last complete batch; the
//! missing entries are applied again from the log.

use crate::StoreError;
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufReader, Read, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::Xxh3;

/// Ends a batch; the last byte is the format version.
const TRAILER: [u8; 4] = *b"FJL\x03";
/// Upper bound for the length of a value; longer ones are damage.
const LONGEST: usize = 64 << 20;

/// Truncates a torn tail of the newest journal in `dir`.
///
/// # Errors
/// `Corrupt` if an older journal is damaged: the journals after it must not be applied.
pub(super) fn cut_torn_tail(dir: &Path) -> Result<(), StoreError> {
    let journals = journals(dir)?;
    let Some((newest, older)) = journals.split_last() else { return Ok(()) };
    for path in older {
        if let (_, false) = whole_batches(path)? {
            return Err(StoreError::needs_rejoin(format!("{} is damaged", path.display())));
        }
    }
    if let (good, false) = whole_batches(newest)? {
        tracing::warn!(
            path = %newest.display(), keep = good,
            "the state's journal ends in a torn write: truncating it; the log restores the rest"
        );
        let file = OpenOptions::new().write(true).open(newest)?;
        file.set_len(good)?;
        file.sync_all()?;
    }
    Ok(())
}

/// The journals, oldest first.
pub(super) fn journals(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    let files = match fs::read_dir(dir) {
        Ok(files) => files,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(error),
    };
    for file in files {
        let path = file?.path();
        let number = path.file_stem().and_then(|stem| stem.to_str()?.parse::<u64>().ok());
        if let (Some(number), true) = (number, path.extension().is_some_and(|e| e == "jnl")) {
            found.push((number, path));
        }
    }
    found.sort();
    Ok(found.into_iter().map(|(_, path)| path).collect())
}

/// Reads the complete batches, and returns where they end.
pub(super) fn end_of_batches(input: &mut BufReader<File>) -> io::Result<u64> {
    let mut end = 0;
    let mut buffer = Vec::new();
    while let Some(length) = batch(input, &mut buffer)? {
        end += length;
    }
    Ok(end)
}

/// Returns where the last complete batch ends, and whether only zeros follow, because `fjall`
/// preallocates the file.
fn whole_batches(path: &Path) -> io::Result<(u64, bool)> {
    let mut input = BufReader::with_capacity(1 << 16, File::open(path)?);
    let good = end_of_batches(&mut input)?;
    input.seek(SeekFrom::Start(good))?;
    let zeros = vec![0; 1 << 16];
    let mut buffer = zeros.clone();
    loop {
        let read = input.read(&mut buffer)?;
        if read == 0 {
            return Ok((good, true));
        }
        if buffer.get(..read) != zeros.get(..read) {
            return Ok((good, false));
        }
    }
}

/// Returns the length of the batch at this position; `None` if it is incomplete or damaged.
fn batch(input: &mut impl Read, buffer: &mut Vec<u8>) -> io::Result<Option<u64>> {
    buffer.clear();
    // Tag 1, number of rows, sequence number.
    if !take(input, buffer, 13)? || buffer.first() != Some(&1) {
        return Ok(None);
    }
    let Some(mut rows) = number(buffer, 1, 4) else { return Ok(None) };
    let mut length = 13;
    let mut sum = Xxh3::new();
    loop {
        buffer.clear();
        if !take(input, buffer, 1)? {
            return Ok(None);
        }
        let there = match buffer.first() {
            Some(2) if rows > 0 => take_row(input, buffer)?,
            Some(4) if rows > 0 => take(input, buffer, 8)?,
            Some(3) if rows == 0 => {
                let there = take(input, buffer, 12)?;
                let right = number(buffer, 1, 8) == Some(sum.digest() as usize)
                    && buffer.get(9..) == Some(&TRAILER);
                return Ok((there && right).then_some(length + 13));
            }
            _ => false,
        };
        if !there {
            return Ok(None);
        }
        rows -= 1;
        sum.update(buffer);
        length += buffer.len() as u64;
    }
}

/// Reads a row after its tag: value type, compression, keyspace, lengths of the key, the value and
/// the stored value, then key and value.
fn take_row(input: &mut impl Read, buffer: &mut Vec<u8>) -> io::Result<bool> {
    if !take(input, buffer, 20)? {
        return Ok(false);
    }
    match (number(buffer, 11, 2), number(buffer, 17, 4)) {
        (Some(key), Some(value)) if value <= LONGEST => take(input, buffer, key + value),
        _ => Ok(false),
    }
}

/// Reads `count` more bytes; false if the file ends first.
fn take(input: &mut impl Read, buffer: &mut Vec<u8>, count: usize) -> io::Result<bool> {
    let read = input.take(count as u64).read_to_end(buffer)?;
    Ok(read == count)
}

/// Reads a little-endian number of `bytes` bytes at position `at`.
fn number(buffer: &[u8], at: usize, bytes: usize) -> Option<usize> {
    let part = buffer.get(at..at + bytes)?;
    Some(part.iter().rev().fold(0, |number, byte| (number << 8) | usize::from(*byte)))
}

#[cfg(test)]
mod tests {
    use super::super::damage::{copy, open};
    use super::super::dir::STATE;
    use super::*;
    use crate::prelude::*;
    use crate::record::Checkpoint;
    use crate::samples::{Sample, take, texts};
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};
    use rustchat_chat::ids::LogIndex;
    use rustchat_chat::rows::Write;

    const ENTRIES: usize = 40;

    /// Fills a store; returns the state after each entry.
    async fn filled(dir: &Path) -> (Sample, Vec<(Checkpoint, Vec<Write>)>) {
        let store = open(dir).unwrap();
        let mut sample = Sample::new();
        let mut states = vec![(Checkpoint::default(), Vec::new())];
        for n in 0..ENTRIES {
            let text = "long ".repeat(n * 40);
            let step = if n == 0 { sample.found() } else { sample.send(&[&text]) };
            take(&store, step).await.unwrap();
            states.push((sample.checkpoint.clone(), store.load().await.unwrap()));
        }
        store.close().await.unwrap();
        // Removes most of the preallocated space, so that the file is copied faster.
        let path = journals(&dir.join(STATE)).unwrap().pop().unwrap();
        let (good, _) = whole_batches(&path).unwrap();
        OpenOptions::new().write(true).open(path).unwrap().set_len(good + 8192).unwrap();
        (sample, states)
    }

    /// Damages the used part of the journal as a power loss might, or worse.
    fn damage(dir: &Path, rng: &mut StdRng) -> String {
        let path = journals(&dir.join(STATE)).unwrap().pop().unwrap();
        let (good, whole) = whole_batches(&path).unwrap();
        assert!(whole && good > 10_000, "{good} bytes");
        let mut bytes = fs::read(&path).unwrap();
        let at = rng.random_range(0..good as usize);
        let what = match rng.random_range(0..4) {
            0 => {
                bytes[at] ^= 1 << rng.random_range(0..8);
                "bit"
            }
            1 => {
                bytes[at..].fill(0);
                "zero from"
            }
            2 => {
                let page = at & !4095;
                bytes[page..page + 4096].fill(0);
                "page"
            }
            _ => {
                bytes.truncate(at);
                "cut"
            }
        };
        fs::write(&path, bytes).unwrap();
        format!("{what} at {at} of {good}")
    }

    #[tokio::test]
    #[ignore = "slow: tests/all"]
    async fn a_torn_journal_is_truncated_and_the_log_has_the_rest() {
        let temp = tempfile::tempdir().unwrap();
        let whole = temp.path().join("whole");
        let (sample, states) = filled(&whole).await;
        let first = std::env::var("SEED").ok().and_then(|seed| seed.parse().ok()).unwrap_or(1_u64);
        let mut refused = 0;
        for seed in first..first + 40 {
            let dir = temp.path().join("torn");
            copy(&whole, &dir);
            let what = damage(&dir, &mut StdRng::seed_from_u64(seed));
            let store = match open(&dir) {
                Ok(store) => store,
                Err(StoreError::Corrupt(_)) => {
                    refused += 1;
                    fs::remove_dir_all(&dir).unwrap();
                    continue;
                }
                Err(other) => panic!("{what} (SEED={seed}): {other}"),
            };
            let checkpoint = store.checkpoint();
            let at = states.iter().position(|(written, _)| *written == checkpoint);
            let at = at.unwrap_or_else(|| panic!("{what} (SEED={seed}): {checkpoint:?}"));
            assert_eq!(store.load().await.unwrap(), states[at].1, "{what} (SEED={seed})");
            // The log still has every entry from there on: applying them again restores the state.
            assert_eq!(
                store.read(LogIndex(at as u64), LogIndex::MAX).await.unwrap().len(),
                ENTRIES - at
            );
            let mut again = Sample::new();
            for n in 0..ENTRIES {
                let text = "long ".repeat(n * 40);
                let step = if n == 0 { again.found() } else { again.send(&[&text]) };
                store.commit(step.checkpoint, step.writes, step.rows).await.unwrap();
            }
            assert_eq!(store.checkpoint(), sample.checkpoint);
            let page = store
                .history(sample.conversation(), crate::samples::ALL_SEQS, 1 << 24)
                .await
                .unwrap();
            assert_eq!(texts(page).len(), ENTRIES - 1, "{what} (SEED={seed})");
            store.close().await.unwrap();
            fs::remove_dir_all(&dir).unwrap();
        }
        assert_eq!(refused, 0, "nothing was written out of the journal yet, so all can be cut");
    }
}
