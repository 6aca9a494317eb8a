//! The guard's file: two slots, written alternately, each with a sequence number and a checksum, so
//! that a torn write leaves the other slot intact.

use crate::Identity;
use crate::record::{LogId, Vote};
use rustchat_chat::ids::{ClusterId, LogIndex, RaftId};
use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

/// Size of a slot in bytes: one page, so that writing a slot never touches the other.
const SLOT: usize = 4096;
const MAGIC: &[u8; 8] = b"rcguard1";

/// The least that the log must hold.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LogPromises {
    /// `None` until the cluster is initialized.
    pub(super) cluster: Option<ClusterId>,
    /// The cluster's generation.
    pub(super) generation: u64,
    /// The directory's incarnation: see [`Identity`].
    pub(super) incarnation: [u8; 16],
    /// The last saved vote.
    pub(super) vote: Option<Vote>,
    /// Index of the first entry, if the log ever had one.
    pub(super) start: Option<LogIndex>,
    pub(super) purged: Option<LogId>,
    /// The last entry known to be on disk.
    pub(super) last: Option<LogId>,
}

impl LogPromises {
    /// The promises of an empty log.
    pub(super) fn fresh(identity: &Identity) -> Self {
        let mut promises = Self::default();
        promises.set_identity(identity);
        promises
    }

    /// Copies the identity's cluster, generation and incarnation.
    pub(super) const fn set_identity(&mut self, identity: &Identity) {
        self.cluster = identity.cluster;
        self.generation = identity.generation;
        self.incarnation = identity.incarnation;
    }

    fn encode(&self, out: &mut Vec<u8>) {
        option(out, self.cluster.as_ref(), |out, id| out.extend(id.0));
        out.extend(self.generation.to_be_bytes());
        out.extend(self.incarnation);
        option(out, self.vote.as_ref(), |out, vote| {
            out.extend(vote.term.to_be_bytes());
            out.extend(vote.node.0.to_be_bytes());
            out.push(u8::from(vote.committed));
        });
        option(out, self.start.as_ref(), |out, index| out.extend(index.0.to_be_bytes()));
        for id in [&self.purged, &self.last] {
            option(out, id.as_ref(), |out, id| {
                out.extend(id.term.to_be_bytes());
                out.extend(id.index.0.to_be_bytes());
            });
        }
    }

    fn decode(input: &mut &[u8]) -> Option<Self> {
        Some(Self {
            cluster: read_option(input, |input| take(input).map(ClusterId))?,
            generation: number(input)?,
            incarnation: take(input)?,
            vote: read_option(input, |input| {
                let term = number(input)?;
                let node = number(input)?;
                Some(Vote { term, node: RaftId(node), committed: take::<1>(input)? == [1] })
            })?,
            start: read_option(input, number)?.map(LogIndex),
            purged: read_option(input, log_id)?,
            last: read_option(input, log_id)?,
        })
    }
}

fn option<T>(out: &mut Vec<u8>, value: Option<&T>, encode: impl FnOnce(&mut Vec<u8>, &T)) {
    out.push(u8::from(value.is_some()));
    if let Some(value) = value {
        encode(out, value);
    }
}

fn take<const N: usize>(input: &mut &[u8]) -> Option<[u8; N]> {
    let (part, rest) = input.split_first_chunk()?;
    *input = rest;
    Some(*part)
}

fn number(input: &mut &[u8]) -> Option<u64> {
    take(input).map(u64::from_be_bytes)
}

fn log_id(input: &mut &[u8]) -> Option<LogId> {
    Some(LogId { term: number(input)?, index: LogIndex(number(input)?) })
}

fn read_option<T>(
    input: &mut &[u8],
    decode: impl FnOnce(&mut &[u8]) -> Option<T>,
) -> Option<Option<T>> {
    match take::<1>(input)? {
        [0] => Some(None),
        [1] => decode(input).map(Some),
        _ => None,
    }
}

pub(super) struct SlotFile {
    file: File,
    sequence: u64,
}

impl SlotFile {
    /// Creates the file with `promises`; the caller syncs the directory.
    pub(super) fn create(path: &Path, promises: &LogPromises) -> io::Result<Self> {
        let file = OpenOptions::new().create(true).truncate(true).write(true).open(path)?;
        file.set_len(2 * SLOT as u64)?;
        let mut slots = Self { file, sequence: 0 };
        slots.write(promises)?;
        slots.file.sync_all()?;
        Ok(slots)
    }

    /// Opens the file and reads the newer slot; `None` if neither is readable.
    pub(super) fn open(path: &Path) -> io::Result<Option<(Self, LogPromises)>> {
        let Some((sequence, promises)) = Self::read(path)? else { return Ok(None) };
        let file = OpenOptions::new().write(true).open(path)?;
        Ok(Some((Self { file, sequence }, promises)))
    }

    /// Reads the newer slot; `None` if neither is readable.
    pub(super) fn read(path: &Path) -> io::Result<Option<(u64, LogPromises)>> {
        let bytes = std::fs::read(path)?;
        Ok(bytes.chunks(SLOT).take(2).filter_map(read_slot).max_by_key(|(sequence, _)| *sequence))
    }

    /// Writes the promises into the older slot and syncs it.
    pub(super) fn write(&mut self, promises: &LogPromises) -> io::Result<()> {
        self.sequence += 1;
        let mut slot = Vec::with_capacity(SLOT);
        slot.extend(MAGIC);
        slot.extend(self.sequence.to_be_bytes());
        promises.encode(&mut slot);
        // 0.1.0 has a list here, which it never uses. It reads the zeros as an empty one.
        slot.resize(SLOT - 4, 0);
        slot.extend(crc32fast::hash(&slot).to_be_bytes());
        self.file.write_all_at(&slot, (self.sequence % 2) * SLOT as u64)?;
        self.file.sync_data()
    }
}

fn read_slot(slot: &[u8]) -> Option<(u64, LogPromises)> {
    let (mut body, sum) = slot.split_last_chunk::<4>()?;
    if slot.len() != SLOT || u32::from_be_bytes(*sum) != crc32fast::hash(body) {
        return None;
    }
    if take(&mut body)? != *MAGIC {
        return None;
    }
    Some((number(&mut body)?, LogPromises::decode(&mut body)?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use rand::RngExt;
    use rand::rngs::StdRng;
    use rustchat_testing::fuzz::{self, fuzz};

    fn marks(n: u64) -> LogPromises {
        LogPromises {
            cluster: Some(ClusterId([1; 16])),
            generation: 2,
            incarnation: [3; 16],
            vote: Some(Vote { term: n, node: RaftId(1001), committed: n.is_multiple_of(2) }),
            start: Some(LogIndex(5)),
            purged: (n > 3).then_some(LogId { term: 1, index: LogIndex(4) }),
            last: Some(LogId { term: n, index: LogIndex(10 + n) }),
        }
    }

    #[test]
    fn the_newer_slot_wins_and_a_torn_one_leaves_the_other() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("guard");
        let mut file = SlotFile::create(&path, &LogPromises::default()).unwrap();
        for n in 1..8 {
            file.write(&marks(n)).unwrap();
            assert_eq!(SlotFile::open(&path).unwrap().unwrap().1, marks(n));
        }
        let good = std::fs::read(&path).unwrap();
        // The last write has sequence number 8 and is in slot 0.
        for at in [0, 9, 100, SLOT - 1] {
            let mut bad = good.clone();
            bad[at] ^= 0x10;
            std::fs::write(&path, &bad).unwrap();
            assert_eq!(SlotFile::open(&path).unwrap().unwrap().1, marks(6), "byte {at}");
            bad[SLOT + at] ^= 0x10;
            std::fs::write(&path, &bad).unwrap();
            assert!(SlotFile::open(&path).unwrap().is_none(), "byte {at} of both");
        }
        for cut in [0, 1, SLOT - 1] {
            std::fs::write(&path, &good[..cut]).unwrap();
            assert!(SlotFile::open(&path).unwrap().is_none(), "cut at {cut}");
        }
    }

    #[test]
    #[ignore = "slow: tests/all"]
    fn fuzzed_bytes_cause_no_panic_or_large_allocation() {
        let whole = |rng: &mut StdRng| {
            let mut body = rng.random::<u64>().to_be_bytes().to_vec();
            marks(rng.random()).encode(&mut body);
            Bytes::from(body)
        };
        fuzz("fuzzed_bytes_cause_no_panic_or_large_allocation", |rng| {
            let bytes = fuzz::bytes(rng, whole);
            let mut read = None;
            let allocated = allocation_counter::measure(|| {
                read = number(&mut &bytes[..]).and_then(|_| LogPromises::decode(&mut &bytes[8..]));
                std::hint::black_box(read_slot(&bytes));
            });
            let peak = allocated.bytes_max;
            assert!(peak <= 8 * (bytes.len() as u64 + 512), "{peak} bytes for {}", bytes.len());
            if let Some(promises) = read {
                let mut again = Vec::new();
                promises.encode(&mut again);
                assert_eq!(LogPromises::decode(&mut &again[..]), Some(promises));
            }
        });
    }
}
