//! The pieces of a backup. Each ends with a checksum over itself and the checksum before it. A
//! damaged, missing, repeated or moved piece is therefore detected, and the last checksum covers
//! the whole file.
//!
//! ```text
//! "rustchat backup 1\n"
//! kind (1 byte), length (4, big-endian), payload, BLAKE3 (32)   for each piece:
//!   1 head (JSON) · 2 rows (a page of a snapshot) … · 3 counts (JSON), the last
//! ```

use crate::{BackupError, damaged};
use bytes::{BufMut, Bytes, BytesMut};
use rustchat_chat::limits;
use rustchat_store::record::Row;
use rustchat_wire::raft::SnapshotRows;
use std::io::{ErrorKind, Read};

const TITLE: &[u8] = b"rustchat backup 1\n";
const SUM: usize = 32;
/// The kind and the length of a piece.
const PREFIX: usize = 5;
const KEY: &str = "rustchat 2026 backup file v1";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PieceKind {
    /// Describes the backup.
    Head = 1,
    /// A page of rows.
    Rows = 2,
    /// The number of rows and messages.
    Counts = 3,
}

impl PieceKind {
    fn from_number(number: u8) -> Option<Self> {
        [Self::Head, Self::Rows, Self::Counts].into_iter().find(|kind| *kind as u8 == number)
    }
}

/// The checksum of all pieces so far.
struct RunningChecksum([u8; SUM]);

impl RunningChecksum {
    fn new() -> Self {
        Self(blake3::derive_key(KEY, TITLE))
    }

    fn next(&mut self, kind: u8, payload: &[u8]) -> [u8; SUM] {
        let mut hasher = blake3::Hasher::new_keyed(&self.0);
        hasher.update(&[kind]);
        hasher.update(&(payload.len() as u64).to_be_bytes());
        hasher.update(payload);
        self.0 = *hasher.finalize().as_bytes();
        self.0
    }
}

/// The place after a piece.
#[derive(Clone, Copy, Default)]
pub(crate) struct Position {
    checksum: [u8; SUM],
    pieces: u64,
}

/// Holds back the last piece of a backup that arrives in arbitrary parts. It verifies nothing.
pub(crate) struct Splitter {
    /// The bytes that are left of the title or of the current payload.
    to_skip: usize,
    /// The bytes between two payloads: a checksum, a kind and a length.
    gap: Vec<u8>,
    previous: Position,
    last: Vec<u8>,
}

impl Splitter {
    pub(crate) fn new() -> Self {
        // No checksum precedes the first piece.
        let gap = vec![0; SUM];
        Self { to_skip: TITLE.len(), gap, previous: Position::default(), last: Vec::new() }
    }

    /// Takes the next bytes, and returns those that come before the last piece.
    ///
    /// # Errors
    /// The last piece is too long.
    pub(crate) fn before_last<'a>(&mut self, bytes: &'a [u8]) -> Result<&'a [u8], BackupError> {
        let mut at = 0;
        while self.last.is_empty() {
            let skipped = self.to_skip.min(bytes.len() - at);
            self.to_skip -= skipped;
            at += skipped;
            let Some(&byte) = bytes.get(at) else { break };
            if self.gap.len() == SUM && byte == PieceKind::Counts as u8 {
                self.previous.checksum.copy_from_slice(&self.gap);
                break;
            }
            at += 1;
            self.gap.push(byte);
            if let Some(&[_kind, a, b, c, d]) = self.gap.get(SUM..) {
                self.to_skip = u32::from_be_bytes([a, b, c, d]) as usize;
                self.previous.pieces += 1;
                self.gap.clear();
            }
        }
        let (before, last) = bytes.split_at(at);
        if self.last.len() + last.len() > PREFIX + limits::BACKUP_PIECE + SUM {
            return Err(damaged("its last piece is too long"));
        }
        self.last.extend_from_slice(last);
        Ok(before)
    }

    /// Returns the bytes that were held back, and the place where they begin.
    pub(crate) fn finish(self) -> (Position, Vec<u8>) {
        (self.previous, self.last)
    }
}

pub(crate) struct Writer {
    chain: RunningChecksum,
    pub pieces: u64,
}

impl Writer {
    pub(crate) fn new() -> Self {
        Self { chain: RunningChecksum::new(), pieces: 0 }
    }

    /// Continues a backup.
    pub(crate) const fn after(Position { checksum, pieces }: Position) -> Self {
        Self { chain: RunningChecksum(checksum), pieces }
    }

    /// Encodes the next piece. The title precedes the first one.
    pub(crate) fn piece(&mut self, kind: PieceKind, payload: &[u8]) -> Bytes {
        let mut out = BytesMut::with_capacity(TITLE.len() + payload.len() + SUM + PREFIX);
        if self.pieces == 0 {
            out.put_slice(TITLE);
        }
        self.pieces += 1;
        let length = u32::try_from(payload.len()).unwrap_or(u32::MAX);
        out.put_u8(kind as u8);
        out.put_u32(length);
        out.put_slice(payload);
        out.put_slice(&self.chain.next(kind as u8, payload));
        out.freeze()
    }
}

/// Whether these first bytes of a backup are enough to read or reject its first piece.
pub(crate) fn has_first_piece(start: &[u8]) -> bool {
    let Some(&[_kind, a, b, c, d, ref rest @ ..]) = start.get(TITLE.len()..) else { return false };
    let length = u32::from_be_bytes([a, b, c, d]) as usize;
    length > limits::BACKUP_PIECE || rest.len() >= length + SUM
}

pub(crate) fn encode_rows(rows: Vec<Row>) -> Bytes {
    SnapshotRows { rows, ..SnapshotRows::default() }.encode()
}

/// Decodes a page of rows.
///
/// # Errors
/// The payload is not a page of rows.
pub(crate) fn decode_rows(payload: Bytes) -> Result<Vec<Row>, BackupError> {
    SnapshotRows::decode(payload).map(|page| page.rows).map_err(damaged)
}

/// Reads pieces, and returns each only if its checksum is right.
pub(crate) struct Reader<R> {
    from: R,
    chain: RunningChecksum,
    pub pieces: u64,
}

impl<R: Read> Reader<R> {
    /// Reads the title.
    ///
    /// # Errors
    /// The file is not a backup, or cannot be read.
    pub(crate) fn new(from: R) -> Result<Self, BackupError> {
        let mut reader = Self { from, chain: RunningChecksum::new(), pieces: 0 };
        let title = reader.take::<{ TITLE.len() }>()?;
        if title != TITLE {
            return Err(damaged("it does not begin as a backup of format 1"));
        }
        Ok(reader)
    }

    /// Reads the rest of a backup.
    pub(crate) const fn after(Position { checksum, pieces }: Position, from: R) -> Self {
        Self { from, chain: RunningChecksum(checksum), pieces }
    }

    fn take<const N: usize>(&mut self) -> Result<[u8; N], BackupError> {
        let mut bytes = [0; N];
        self.fill(&mut bytes)?;
        Ok(bytes)
    }

    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), BackupError> {
        self.from.read_exact(bytes).map_err(|error| match error.kind() {
            ErrorKind::UnexpectedEof => damaged("it ends too early"),
            _ => error.into(),
        })
    }

    /// Reads the next piece.
    ///
    /// # Errors
    /// The piece is damaged or missing, or cannot be read.
    pub(crate) fn piece(&mut self) -> Result<(PieceKind, Bytes), BackupError> {
        let number = self.pieces;
        let wrong = |what: &str| damaged(format_args!("piece {number} {what}"));
        let [kind] = self.take()?;
        let length = u32::from_be_bytes(self.take()?) as usize;
        let kind = PieceKind::from_number(kind).ok_or_else(|| wrong("has an unknown kind"))?;
        if length > limits::BACKUP_PIECE {
            return Err(wrong("is too long"));
        }
        // Not preallocated, because the length may be damaged.
        let mut payload = Vec::new();
        (&mut self.from).take(length as u64).read_to_end(&mut payload)?;
        if payload.len() < length {
            return Err(damaged("it ends too early"));
        }
        let sum = self.take::<SUM>()?;
        if sum != self.chain.next(kind as u8, &payload) {
            return Err(wrong("has a wrong checksum"));
        }
        self.pieces += 1;
        Ok((kind, payload.into()))
    }

    /// Checks that nothing follows the last piece.
    ///
    /// # Errors
    /// Something follows, or the file cannot be read.
    pub(crate) fn end(&mut self) -> Result<(), BackupError> {
        let mut more = [0; 1];
        match self.from.read(&mut more)? {
            0 => Ok(()),
            _ => Err(damaged("it has extra data after its end")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::StdRng;
    use rustchat_chat::ids::LogIndex;
    use rustchat_testing::fuzz::{self, fuzz};
    use rustchat_wire::{random, stored};

    fn whole(rng: &mut StdRng) -> Bytes {
        let rows = stored::rows(LogIndex(7), &random::write(rng));
        let mut writer = Writer::new();
        let pieces = [
            (PieceKind::Head, Bytes::from_static(b"{}")),
            (PieceKind::Rows, encode_rows(rows)),
            (PieceKind::Counts, Bytes::from_static(b"{}")),
        ];
        pieces.iter().flat_map(|(kind, payload)| writer.piece(*kind, payload)).collect()
    }

    /// Reads to the end and returns the number of pieces.
    fn read(bytes: &[u8]) -> Result<u64, BackupError> {
        let mut reader = Reader::new(bytes)?;
        loop {
            match reader.piece()? {
                (PieceKind::Head, _) => {}
                (PieceKind::Rows, payload) => drop(decode_rows(payload)?),
                (PieceKind::Counts, _) => return reader.end().map(|()| reader.pieces),
            }
        }
    }

    #[test]
    #[ignore = "slow: tests/all"]
    fn fuzzed_bytes_are_not_a_backup() {
        fuzz("fuzzed_bytes_are_not_a_backup", |rng| {
            let good = whole(rng);
            assert_eq!(read(&good).unwrap(), 3);
            let bytes = fuzz::bytes(rng, |_| good.clone());
            let mut found = None;
            let peak = allocation_counter::measure(|| found = Some(read(&bytes))).bytes_max;
            assert!(peak <= 64 * (bytes.len() as u64 + 4096), "{peak} bytes for {}", bytes.len());
            assert!(bytes == good || !matches!(found, Some(Ok(_))), "damage went unnoticed");
        });
    }
}
