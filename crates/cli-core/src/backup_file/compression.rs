//! Compresses backups with Zstandard, and decompresses them. The files are ordinary `zstd` files.

use std::io::{self, Cursor, ErrorKind, Read, Write};
use zstd::stream::{read, write};

/// The default of the `zstd` tool. It compresses faster than a server sends.
const LEVEL: i32 = 3;
/// A file can make the decoder allocate at most 2 to this power in bytes: 128 MiB, as in the `zstd`
/// tool. A file of [`LEVEL`] needs 2 MiB.
const MAX_WINDOW_LOG: u32 = 27;

/// Compresses a stream piece by piece.
pub struct Compressor(write::Encoder<'static, Vec<u8>>);

impl Compressor {
    pub fn new() -> io::Result<Self> {
        let mut encoder = write::Encoder::new(Vec::new(), LEVEL)?;
        // For `zstd --test`. A backup has checksums of its own.
        encoder.include_checksum(true)?;
        Ok(Self(encoder))
    }

    /// Returns the output that is ready, which may be none.
    pub fn compress(&mut self, bytes: &[u8]) -> io::Result<Vec<u8>> {
        self.0.write_all(bytes)?;
        Ok(std::mem::take(self.0.get_mut()))
    }

    /// Returns the rest of the output.
    pub fn finish(self) -> io::Result<Vec<u8>> {
        self.0.finish()
    }
}

/// Decompresses `from` while it is read, if it is compressed.
pub(super) fn decompress(mut from: Box<dyn Read + Send>) -> io::Result<Box<dyn Read + Send>> {
    let mut magic = Vec::new();
    from.by_ref().take(4).read_to_end(&mut magic)?;
    // The second is a skippable frame, with which `pzstd` begins its files.
    let is_compressed =
        matches!(magic[..], [0x28, 0xb5, 0x2f, 0xfd] | [0x50..=0x5f, 0x2a, 0x4d, 0x18]);
    let whole = Cursor::new(magic).chain(from);
    if !is_compressed {
        return Ok(Box::new(whole));
    }
    let mut decoder = read::Decoder::new(whole)?;
    decoder.window_log_max(MAX_WINDOW_LOG)?;
    Ok(Box::new(Decompressed(decoder)))
}

/// Reports bad data as `InvalidData` or `UnexpectedEof`, which tells it from a failing disk.
struct Decompressed<R>(R);

impl<R: Read> Read for Decompressed<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).map_err(|error| match error.kind() {
            ErrorKind::UnexpectedEof => io::Error::new(error.kind(), "it ends too early"),
            // The decoder's kind. No error of the operating system has it.
            ErrorKind::Other => io::Error::new(
                ErrorKind::InvalidData,
                format!("it cannot be decompressed ({error}): try `zstd --decompress` on it"),
            ),
            _ => error,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    fn compressed(bytes: &[u8], piece: usize) -> Vec<u8> {
        let mut compressor = Compressor::new().unwrap();
        let mut all: Vec<u8> =
            bytes.chunks(piece).flat_map(|piece| compressor.compress(piece).unwrap()).collect();
        all.extend(compressor.finish().unwrap());
        all
    }

    fn read(from: impl Read + Send + 'static) -> Result<Vec<u8>, ErrorKind> {
        let mut all = Vec::new();
        let read = decompress(Box::new(from)).and_then(|mut from| from.read_to_end(&mut all));
        read.map(|_| all).map_err(|error| error.kind())
    }

    #[test]
    fn every_truncation_and_every_change_of_the_content_is_reported_as_damage() {
        for seed in 0..20 {
            let mut rng = StdRng::seed_from_u64(seed);
            let length = rng.random_range(1..300_000);
            let text: Vec<u8> = (0..length).map(|_| rng.random_range(b'a'..b'e')).collect();
            let file = compressed(&text, rng.random_range(1..70_000));
            assert_eq!(read(Cursor::new(file.clone())).as_ref(), Ok(&text), "seed {seed}");
            assert_eq!(read(Cursor::new(text.clone())).as_ref(), Ok(&text), "seed {seed}");

            let at = rng.random_range(4..file.len());
            for end in [at, file.len() - 1] {
                let cut = read(Cursor::new(file[..end].to_vec()));
                assert_eq!(cut, Err(ErrorKind::UnexpectedEof), "seed {seed}");
            }
            let mut changed = file;
            changed[at] ^= 1 << rng.random_range(0..8);
            match read(Cursor::new(changed)) {
                // A few bits of a frame have no effect on its content.
                Ok(content) => assert!(content == text, "seed {seed}"),
                Err(kind) => {
                    assert!(matches!(kind, ErrorKind::InvalidData | ErrorKind::UnexpectedEof));
                }
            }
        }
    }

    #[test]
    fn a_file_that_needs_too_much_memory_is_rejected() {
        let with_window = |log: u32| {
            let mut file = compressed(b"text", 1);
            file[5] = u8::try_from((log - 10) << 3).unwrap();
            read(Cursor::new(file))
        };
        assert_eq!(with_window(MAX_WINDOW_LOG), Ok(b"text".to_vec()));
        assert_eq!(with_window(MAX_WINDOW_LOG + 1), Err(ErrorKind::InvalidData));
    }

    #[test]
    fn a_failed_read_is_not_reported_as_damage() {
        let unreadable = std::fs::File::open(std::env::temp_dir()).unwrap();
        let start = compressed(b"text", 1)[..8].to_vec();
        assert_eq!(read(Cursor::new(start).chain(unreadable)), Err(ErrorKind::IsADirectory));
    }
}
