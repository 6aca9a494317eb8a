//! Removes the position from a PNG while it is read. Chunks without one stay byte for byte.
//! Metadata that cannot be checked is left out.

use super::position::{clear_exif, clear_xmp};
use flate2::read::ZlibDecoder;
use std::io::{self, Cursor, Read, Take};

const SIGNATURE: &[u8] = b"\x89PNG\r\n\x1a\n";
/// The length and the type of a chunk. The signature is as long.
const HEADER: usize = 8;
const CHECKSUM: usize = 4;
/// The longest keyword, with the zero after it.
const KEYWORD_BYTES: u64 = 80;
/// Bytes of one chunk that are read into memory, and of all that is decompressed from one image.
const METADATA_BYTES: u64 = 16 << 20;

/// A kind of chunk that can have a position.
#[derive(Clone, Copy)]
enum Metadata {
    Exif,
    Xmp,
    /// EXIF or XMP in hexadecimal digits.
    RawProfile,
    /// One field of a position, such as `exif:GPSLatitude`.
    Coordinate,
}

impl Metadata {
    fn of(kind: &[u8], start: &[u8]) -> Option<Self> {
        if !matches!(kind, b"tEXt" | b"zTXt" | b"iTXt") {
            return kind.eq_ignore_ascii_case(b"exif").then_some(Self::Exif);
        }
        let keyword = String::from_utf8_lossy(split_at_zero(start)?.0).to_ascii_lowercase();
        if ["gps", "latitude", "longitude"].iter().any(|word| keyword.contains(word)) {
            Some(Self::Coordinate)
        } else if keyword.starts_with("raw profile type") {
            Some(Self::RawProfile)
        } else {
            keyword.contains("xmp").then_some(Self::Xmp)
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Next {
    Signature,
    Chunk,
    End,
}

/// Passes on anything but a PNG unchanged.
pub struct WithoutPosition<R> {
    /// Goes out before more of `source`.
    ready: Cursor<Vec<u8>>,
    /// Its limit is the number of bytes that need no check.
    source: Take<R>,
    next: Next,
    /// Bytes that may still be decompressed.
    budget: u64,
    has_changed: bool,
}

impl<R: Read> WithoutPosition<R> {
    pub fn new(source: R) -> Self {
        Self {
            ready: Cursor::default(),
            source: source.take(0),
            next: Next::Signature,
            budget: METADATA_BYTES,
            has_changed: false,
        }
    }

    /// Reads the source, and returns whether the result would differ from it.
    pub fn changes(source: R) -> io::Result<bool> {
        let mut reader = Self::new(source);
        let mut start = Vec::new();
        reader.by_ref().take(HEADER as u64).read_to_end(&mut start)?;
        if start == SIGNATURE {
            io::copy(&mut reader, &mut io::sink())?;
        }
        Ok(reader.has_changed)
    }

    fn append(&mut self, bytes: u64, to: &mut Vec<u8>) -> io::Result<()> {
        self.source.set_limit(bytes);
        self.source.read_to_end(to)?;
        if self.source.limit() > 0 {
            self.next = Next::End;
        }
        Ok(())
    }

    /// Reads as much of the next chunk as its check needs, and returns the bytes to send for that.
    fn advance(&mut self) -> io::Result<Vec<u8>> {
        let mut chunk = Vec::new();
        self.append(HEADER as u64, &mut chunk)?;
        let &[length, kind] = chunk.as_chunks::<4>().0 else { return Ok(chunk) };
        if self.next == Next::Signature {
            self.next = Next::Chunk;
            self.source.set_limit(if chunk == SIGNATURE { 0 } else { u64::MAX });
            return Ok(chunk);
        }
        let length = u64::from(u32::from_be_bytes(length));
        self.append(length.min(KEYWORD_BYTES), &mut chunk)?;
        let rest = length.saturating_sub(KEYWORD_BYTES) + CHECKSUM as u64;
        self.source.set_limit(rest);
        let Some(metadata) = Metadata::of(&kind, &chunk[HEADER..]) else { return Ok(chunk) };
        let checked = self.check(kind, metadata, length, rest, &mut chunk)?;
        self.has_changed |= checked != chunk;
        Ok(checked)
    }

    /// Reads the `rest` of a chunk of metadata, and returns the bytes to send in its place.
    fn check(
        &mut self,
        kind: [u8; 4],
        metadata: Metadata,
        length: u64,
        rest: u64,
        chunk: &mut Vec<u8>,
    ) -> io::Result<Vec<u8>> {
        if length > METADATA_BYTES {
            return io::copy(&mut self.source, &mut io::sink()).map(|_| Vec::new());
        }
        self.append(rest, chunk)?;
        if self.next == Next::End {
            return Ok(Vec::new());
        }
        Ok(self.cleared(kind, metadata, chunk).unwrap_or_default())
    }

    /// A changed chunk is not compressed again, so that all clients send the same bytes.
    fn cleared(&mut self, kind: [u8; 4], metadata: Metadata, chunk: &[u8]) -> Option<Vec<u8>> {
        let (head, before) = self.unpack(kind, &chunk[HEADER..chunk.len() - CHECKSUM])?;
        let mut content = before.clone();
        match metadata {
            Metadata::Exif => clear_exif(&mut content),
            Metadata::Xmp => clear_xmp(&mut content),
            Metadata::RawProfile => clear_profile(&mut content)?,
            Metadata::Coordinate => return None,
        }
        if content == before {
            return Some(chunk.to_vec());
        }
        let body = [head, content].concat();
        let length = u32::try_from(body.len() - kind.len()).ok()?;
        Some([&length.to_be_bytes()[..], &body, &crc32fast::hash(&body).to_be_bytes()].concat())
    }

    /// The uncompressed form of a chunk: its type with the fields before the content, and the
    /// content.
    fn unpack(&mut self, kind: [u8; 4], data: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
        if kind.eq_ignore_ascii_case(b"exif") {
            return Some((kind.to_vec(), data.to_vec()));
        }
        let (keyword, rest) = split_at_zero(data)?;
        if &kind != b"iTXt" {
            let text = if &kind == b"zTXt" { self.inflate(rest.get(1..)?)? } else { rest.to_vec() };
            return Some(([b"tEXt", keyword, b"\0"].concat(), text));
        }
        let (&[compression, _], rest) = rest.split_first_chunk()?;
        let (language, rest) = split_at_zero(rest)?;
        let (translation, rest) = split_at_zero(rest)?;
        let text = if compression == 0 { rest.to_vec() } else { self.inflate(rest)? };
        Some(([b"iTXt", keyword, b"\0\0\0", language, b"\0", translation, b"\0"].concat(), text))
    }

    fn inflate(&mut self, compressed: &[u8]) -> Option<Vec<u8>> {
        let mut text = Vec::new();
        let result = ZlibDecoder::new(compressed).take(self.budget).read_to_end(&mut text);
        self.budget -= text.len() as u64;
        (result.is_ok() && self.budget > 0).then_some(text)
    }
}

impl<R: Read> Read for WithoutPosition<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let length = self.ready.read(buffer)?;
            if length > 0 || buffer.is_empty() || self.next == Next::End {
                return Ok(length);
            }
            if self.source.limit() > 0 {
                return self.source.read(buffer);
            }
            self.ready = Cursor::new(self.advance()?);
        }
    }
}

fn split_at_zero(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let at = bytes.iter().position(|byte| *byte == 0)?;
    Some((&bytes[..at], &bytes[at + 1..]))
}

/// The text has an empty line, a name, a length, and then lines of digits. `None` if it does not.
fn clear_profile(text: &mut [u8]) -> Option<()> {
    let lines = text.strip_prefix(b"\n")?.splitn(3, |byte| *byte == b'\n').nth(2)?;
    let start = text.len() - lines.len();
    let digits: Vec<u8> = lines.iter().copied().filter(|it| !it.is_ascii_whitespace()).collect();
    let before = hex::decode(digits).ok()?;
    let mut profile = before.clone();
    // Some profiles, such as Photoshop's, have EXIF after other data.
    if let Some(at) = profile.windows(4).position(|it| matches!(it, b"MM\0*" | b"II*\0")) {
        clear_exif(&mut profile[at..]);
    }
    clear_xmp(&mut profile);
    if profile != before {
        let digits = text[start..].iter_mut().filter(|it| !it.is_ascii_whitespace());
        digits.zip(hex::encode(profile).bytes()).for_each(|(old, new)| *old = new);
    }
    Some(())
}
