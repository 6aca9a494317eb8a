//! An immutable part of the index, in a file. The file is a sequence of sections, each followed by
//! its CRC-32, which every read checks:
//!
//! ```text
//! header       stamp, log index, number of messages, and the lengths of the next three sections
//! extents      for each: conversation, first seq, number of messages
//! vocabulary   the tokens, between separators
//! directory    for each block: number of tokens, length
//! blocks       for each token: length of its postings, then the differences of its message numbers
//! ```
//!
//! The header's numbers have 8 bytes, big-endian. All others are LEB128 varints.

use super::buffer::Inverted;
use super::part::{Bitmap, Extent, Part};
use crate::files::with_path;
use rustchat_chat::ids::{ConversationId, LogIndex, Seq, SeqRange};
use std::borrow::Cow;
use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

const CHECKSUM_BYTES: u64 = 4;
const HEADER_BYTES: u64 = 6 * 8;
/// A block is closed at this size. A lookup reads and checks the whole block of a token.
const BLOCK_BYTES: usize = 16 * 1024;

/// The position and length of a section, without its checksum.
#[derive(Clone, Copy, Debug)]
struct Section {
    offset: u64,
    length: u64,
}

impl Section {
    const HEADER: Self = Self { offset: 0, length: HEADER_BYTES };

    /// The section that follows this one.
    const fn next(self, length: u64) -> Self {
        Self { offset: self.end(), length }
    }

    const fn end(self) -> u64 {
        self.offset.saturating_add(self.length).saturating_add(CHECKSUM_BYTES)
    }
}

/// The header of a segment's file. The file is opened for each read, so that a long history does
/// not use up the server's file descriptors.
#[derive(Debug)]
pub(super) struct Segment {
    path: PathBuf,
    pub(super) bytes: u64,
    /// Identifies the history that was indexed, and the rules by which it was.
    pub(super) stamp: u64,
    /// No message is from a later log entry.
    pub(super) applied: LogIndex,
    message_count: usize,
    extents: Section,
    vocabulary: Section,
    directory: Section,
}

/// The content of a segment's file.
pub(super) fn encode(content: &Inverted<'_>, stamp: u64, applied: LogIndex) -> Vec<u8> {
    let mut extents = Vec::new();
    for Extent { conversation, seqs } in &content.extents {
        for number in [conversation.0, seqs.from.0, seqs.count()] {
            put_varint(&mut extents, number);
        }
    }
    let (directory, blocks) = encode_blocks(content);
    let message_count = content.extents.iter().map(|extent| extent.seqs.count()).sum();
    let sections = [&extents, content.vocabulary, &directory];
    let lengths = sections.map(|section| section.len() as u64);
    let header = [stamp, applied.0, message_count].into_iter().chain(lengths);
    let header: Vec<u8> = header.flat_map(u64::to_be_bytes).collect();
    let mut file = Vec::new();
    for section in std::iter::once(&header[..]).chain(sections) {
        put_section(&mut file, section);
    }
    file.extend_from_slice(&blocks);
    file
}

/// Returns the directory, and the blocks with their checksums.
fn encode_blocks(content: &Inverted<'_>) -> (Vec<u8>, Vec<u8>) {
    let mut directory = Vec::new();
    let mut blocks = Vec::new();
    let mut block = Vec::new();
    let mut token_count = 0;
    let mut differences = Vec::new();
    let mut postings = content.postings().peekable();
    while let Some(messages) = postings.next() {
        differences.clear();
        let mut previous = None;
        for message in messages.iter().copied() {
            if previous != Some(message) {
                put_varint(&mut differences, u64::from(message - previous.unwrap_or(0)));
                previous = Some(message);
            }
        }
        put_varint(&mut block, differences.len() as u64);
        block.extend_from_slice(&differences);
        token_count += 1;
        if block.len() >= BLOCK_BYTES || postings.peek().is_none() {
            put_varint(&mut directory, std::mem::take(&mut token_count));
            put_varint(&mut directory, block.len() as u64);
            put_section(&mut blocks, &block);
            block.clear();
        }
    }
    (directory, blocks)
}

impl Segment {
    /// Reads the header of a file.
    pub(super) fn open(path: PathBuf) -> io::Result<Self> {
        let read = || {
            let file = File::open(&path)?;
            let bytes = file.metadata()?.len();
            Ok((bytes, read_section(&file, bytes, Section::HEADER)?))
        };
        let (bytes, header) = read().map_err(|error| with_path("read", &path, error))?;
        let (numbers, _) = header.as_chunks::<8>();
        let numbers = <[[u8; 8]; 6]>::try_from(numbers).map_err(|_| damaged())?;
        let [stamp, applied, message_count, extents, vocabulary, directory] =
            numbers.map(u64::from_be_bytes);
        let extents = Section::HEADER.next(extents);
        let vocabulary = extents.next(vocabulary);
        Ok(Self {
            path,
            bytes,
            stamp,
            applied: LogIndex(applied),
            message_count: u32::try_from(message_count).map_err(|_| damaged())? as usize,
            extents,
            vocabulary,
            directory: vocabulary.next(directory),
        })
    }

    /// Opens the file for `read`, and adds its path to an error.
    fn with_file<T>(&self, read: impl FnOnce(&File) -> io::Result<T>) -> io::Result<T> {
        let read = File::open(&self.path).and_then(|file| read(&file));
        read.map_err(|error| with_path("read", &self.path, error))
    }

    fn read_postings(&self, file: &File, tokens: &[usize]) -> io::Result<Bitmap> {
        let mut messages = Bitmap::empty(self.message_count);
        let directory = read_section(file, self.bytes, self.directory)?;
        let mut directory = &directory[..];
        let mut wanted = tokens.iter().map(|token| *token as u64).peekable();
        let mut section = self.directory;
        let mut first_token = 0u64;
        while let Some(&next_wanted) = wanted.peek() {
            let end_token = first_token.saturating_add(take_varint(&mut directory)?);
            section = section.next(take_varint(&mut directory)?);
            if next_wanted < end_token {
                let block = read_section(file, self.bytes, section)?;
                let mut block = &block[..];
                for token in first_token..end_token {
                    let length = take_varint(&mut block)? as usize;
                    let postings = block.split_off(..length).ok_or_else(damaged)?;
                    if wanted.next_if_eq(&token).is_some() {
                        decode_postings(postings, &mut messages)?;
                    }
                }
            }
            first_token = end_token;
        }
        Ok(messages)
    }

    fn read_extents(&self, file: &File) -> io::Result<Vec<Extent>> {
        let section = read_section(file, self.bytes, self.extents)?;
        let mut section = &section[..];
        let mut extents = Vec::new();
        while !section.is_empty() {
            let conversation = ConversationId(take_varint(&mut section)?);
            let from = Seq(take_varint(&mut section)?);
            let to = from.saturating_add(take_varint(&mut section)?).previous();
            extents.push(Extent { conversation, seqs: SeqRange::new(from, to) });
        }
        Ok(extents)
    }
}

impl Part for Segment {
    fn message_count(&self) -> usize {
        self.message_count
    }

    fn vocabulary(&self) -> io::Result<Cow<'_, [u8]>> {
        self.with_file(|file| read_section(file, self.bytes, self.vocabulary)).map(Cow::Owned)
    }

    fn messages_with(&self, tokens: &[usize]) -> io::Result<Bitmap> {
        self.with_file(|file| self.read_postings(file, tokens))
    }

    fn extents(&self) -> io::Result<Cow<'_, [Extent]>> {
        self.with_file(|file| self.read_extents(file)).map(Cow::Owned)
    }
}

fn decode_postings(mut differences: &[u8], messages: &mut Bitmap) -> io::Result<()> {
    let mut message = 0usize;
    while !differences.is_empty() {
        message = message.saturating_add(take_varint(&mut differences)? as usize);
        messages.insert(message);
    }
    Ok(())
}

fn put_section(out: &mut Vec<u8>, content: &[u8]) {
    out.extend_from_slice(content);
    out.extend_from_slice(&crc32fast::hash(content).to_be_bytes());
}

fn read_section(file: &File, file_bytes: u64, section: Section) -> io::Result<Vec<u8>> {
    if section.end() > file_bytes {
        return Err(damaged());
    }
    let mut content = vec![0; (section.length + CHECKSUM_BYTES) as usize];
    file.read_exact_at(&mut content, section.offset)?;
    let checksum = content.split_off(section.length as usize);
    if checksum == crc32fast::hash(&content).to_be_bytes() { Ok(content) } else { Err(damaged()) }
}

fn put_varint(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

fn take_varint(bytes: &mut &[u8]) -> io::Result<u64> {
    let mut number = 0;
    for shift in (0..u64::BITS).step_by(7) {
        let byte = bytes.split_off_first().ok_or_else(damaged)?;
        number |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Ok(number);
        }
    }
    Err(damaged())
}

fn damaged() -> io::Error {
    io::Error::new(ErrorKind::InvalidData, "the file is damaged")
}
