//! Checks the size of an .xls file's texts. calamine copies a shared text into every cell that refers
//! to it, before it returns any of them.

use crate::budget::Budget;
use crate::unreadable::Unreadable;
use std::io::{Cursor, Read};

/// The types of records, see [MS-XLS] 2.3.
const SHARED_TEXTS: u16 = 0x00fc;
const CONTINUATION: u16 = 0x003c;
const TEXT_CELL: u16 = 0x00fd;
/// The flags of a text.
const WIDE: usize = 1;
const PHONETIC: usize = 4;
const FORMATTED: usize = 8;

/// Leaves it to calamine to report a damaged file.
pub(super) fn check_texts(file: &[u8]) -> Result<(), Unreadable> {
    let stream = workbook_stream(file).unwrap_or_default();
    let mut records = records(&stream).skip_while(|(kind, _)| *kind != SHARED_TEXTS);
    let Some((_, first)) = records.next() else { return Ok(()) };
    let mut table = Table {
        // Two counts come first.
        part: first.get(8..).unwrap_or_default(),
        rest: records.clone().map_while(|(kind, data)| (kind == CONTINUATION).then_some(data)),
    };
    let lengths: Vec<_> = std::iter::from_fn(|| table.text_length()).collect();
    let mut budget = Budget::default();
    for (_, cell) in records.filter(|(kind, _)| *kind == TEXT_CELL) {
        let index = cell.get(6..10).map(little_endian);
        budget.add_cell(0, index.and_then(|index| lengths.get(index).copied()).unwrap_or(0))?;
    }
    Ok(())
}

fn workbook_stream(file: &[u8]) -> Option<Vec<u8>> {
    let mut compound = cfb::CompoundFile::open(Cursor::new(file)).ok()?;
    let stream = compound.open_stream("Workbook").or_else(|_| compound.open_stream("Book")).ok()?;
    let mut bytes = Vec::new();
    stream.take(file.len() as u64).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}

fn records(mut stream: &[u8]) -> impl Iterator<Item = (u16, &[u8])> + Clone {
    std::iter::from_fn(move || {
        let (&[a, b, c, d], rest) = stream.split_first_chunk()?;
        let (data, rest) = rest.split_at_checked(little_endian(&[c, d]))?;
        stream = rest;
        Some((u16::from_le_bytes([a, b]), data))
    })
}

fn little_endian(bytes: &[u8]) -> usize {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte))
}

/// The shared texts, which span several records.
struct Table<'a, I> {
    part: &'a [u8],
    rest: I,
}

impl<'a, I: Iterator<Item = &'a [u8]>> Table<'a, I> {
    /// Skips a text, and returns the number of its characters.
    fn text_length(&mut self) -> Option<usize> {
        while self.part.is_empty() {
            self.part = self.rest.next()?;
        }
        let length = self.number(2)?;
        let mut flags = self.number(1)?;
        let formats = if flags & FORMATTED == 0 { 0 } else { 4 * self.number(2)? };
        let phonetics = if flags & PHONETIC == 0 { 0 } else { self.number(4)? };
        let mut characters = self.skip(length, 1 + (flags & WIDE));
        while characters > 0 {
            // Each record says anew how wide its characters are.
            self.part = self.rest.next()?;
            flags = self.number(1)?;
            characters = self.skip(characters, 1 + (flags & WIDE));
        }
        let mut bytes = self.skip(formats + phonetics, 1);
        while bytes > 0 {
            self.part = self.rest.next()?;
            bytes = self.skip(bytes, 1);
        }
        Some(length)
    }

    fn number(&mut self, bytes: usize) -> Option<usize> {
        self.part.split_off(..bytes).map(little_endian)
    }

    /// Skips items of `size` bytes, and returns the number of those that are in later records.
    fn skip(&mut self, count: usize, size: usize) -> usize {
        let skipped = count.min(self.part.len() / size);
        self.part = self.part.get(skipped * size..).unwrap_or_default();
        count - skipped
    }
}
