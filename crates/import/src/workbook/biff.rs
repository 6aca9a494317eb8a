//! Reads and writes the records of an .xls file. [MS-XLS] 2.3 lists them under the names in brackets.

use crate::unreadable::Unreadable;
use std::ops::Range;

/// A record starts with its kind and its length.
pub(super) const HEADER_BYTES: usize = 4;

pub(super) const BEGIN: u16 = 0x0809; // [BOF]
pub(super) const END: u16 = 0x000a; // [EOF]
const CONTINUATION: u16 = 0x003c; // [Continue]

pub(super) const PASSWORD: u16 = 0x002f; // [FilePass]
pub(super) const CODE_PAGE: u16 = 0x0042; // [CodePage]
pub(super) const DATE_MODE: u16 = 0x0022; // [Date1904]
pub(super) const NUMBER_FORMAT: u16 = 0x041e; // [Format]
pub(super) const CELL_FORMAT: u16 = 0x00e0; // [XF]
pub(super) const SHEET: u16 = 0x0085; // [BoundSheet8]
pub(super) const SHARED_TEXTS: u16 = 0x00fc; // [SST]

pub(super) const NUMBER: u16 = 0x0203; // [Number]
pub(super) const SHORT_NUMBER: u16 = 0x027e; // [RK]
pub(super) const SHORT_NUMBERS: u16 = 0x00bd; // [MulRk]
pub(super) const BOOLEAN: u16 = 0x0205; // [BoolErr]
pub(super) const TEXT: u16 = 0x0204; // [Label]
pub(super) const FORMATTED_TEXT: u16 = 0x00d6; // [RString], only in Excel 95
pub(super) const SHARED_TEXT: u16 = 0x00fd; // [LabelSst]
pub(super) const FORMULA: u16 = 0x0006; // [Formula]
pub(super) const FORMULA_TEXT: u16 = 0x0207; // [String]

/// The flags of a shared text.
const WIDE: usize = 1;
const PHONETIC: usize = 4;
const FORMATTED: usize = 8;

#[derive(Clone, Copy)]
pub(super) struct Record<'a> {
    pub kind: u16,
    /// At most 65,535 bytes.
    pub data: &'a [u8],
}

impl Record<'_> {
    pub(super) const END: Self = Self { kind: END, data: &[] };

    pub(super) fn number(self, bytes: Range<usize>) -> Result<usize, Unreadable> {
        self.data.get(bytes).map(little_endian).ok_or(Unreadable::Damaged)
    }

    pub(super) fn write(self, stream: &mut Vec<u8>) {
        stream.extend(self.kind.to_le_bytes());
        stream.extend((self.data.len() as u16).to_le_bytes());
        stream.extend(self.data);
    }
}

pub(super) struct Records<'a> {
    unread: &'a [u8],
}

impl<'a> Records<'a> {
    pub(super) const fn new(stream: &'a [u8]) -> Self {
        Self { unread: stream }
    }

    pub(super) const fn unread_bytes(&self) -> usize {
        self.unread.len()
    }

    /// Returns the next record, or `None` at the end of the stream.
    pub(super) fn read(&mut self) -> Result<Option<Record<'a>>, Unreadable> {
        if self.unread.is_empty() {
            return Ok(None);
        }
        let header = self.unread.split_off(..HEADER_BYTES).ok_or(Unreadable::Damaged)?;
        let (kind, length) = header.split_at(2);
        let data = self.unread.split_off(..little_endian(length)).ok_or(Unreadable::Damaged)?;
        Ok(Some(Record { kind: little_endian(kind) as u16, data }))
    }

    /// Returns the next record only if it continues the previous one.
    pub(super) fn read_continuation(&mut self) -> Result<Option<Record<'a>>, Unreadable> {
        if self.unread.starts_with(&CONTINUATION.to_le_bytes()) { self.read() } else { Ok(None) }
    }
}

fn little_endian(bytes: &[u8]) -> usize {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte))
}

/// The table of shared texts, which spans several records.
pub(super) struct SharedTexts<'a> {
    part: &'a [u8],
    rest: std::slice::Iter<'a, &'a [u8]>,
}

impl<'a> SharedTexts<'a> {
    /// Returns the number of characters in each text, up to the first damaged one.
    pub(super) fn lengths(first: &'a [u8], continuations: &'a [&'a [u8]]) -> Vec<usize> {
        // Two counts come first.
        let part = first.get(8..).unwrap_or_default();
        let mut table = Self { part, rest: continuations.iter() };
        std::iter::from_fn(|| table.text_length()).collect()
    }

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
