//! Copies only the cell values of an .xls file, for calamine to read. calamine parses a whole file
//! before it returns anything, and expands each formula and shared text for every cell that uses it.
//! A small file could take gigabytes that way.

use super::biff::{self, Record, Records, SharedTexts};
use crate::budget::{Budget, SHEETS};
use crate::unreadable::Unreadable;
use std::io::{self, Cursor, Read, Write};

/// A formula's position, format, result and flags. Its expression follows.
const FORMULA_RESULT_BYTES: usize = 20;
/// The most that a character of the file takes in UTF-8.
const CHARACTER_BYTES: usize = 3;
/// calamine's time grows with the square of their number. Excel needs 2,040 for 16 MiB.
const CONTINUATIONS: usize = 16_384;

pub(super) fn values_only(file: &[u8]) -> Result<Vec<u8>, Unreadable> {
    let stream = workbook_stream(file).map_err(|_| Unreadable::Damaged)?;
    let mut copy = WorkbookCopy::default();
    let sheets = copy.add_globals(&stream)?;
    let mut unread = stream.len();
    for sheet in sheets {
        copy.point_to_end(sheet.pointer)?;
        let length = copy.add_sheet(stream.get(sheet.start..).ok_or(Unreadable::Damaged)?)?;
        // Only sheets that overlap can be longer than the stream.
        unread = unread.checked_sub(length).ok_or(Unreadable::Damaged)?;
    }
    compound_file(&copy.stream).map_err(|_| Unreadable::Damaged)
}

fn workbook_stream(file: &[u8]) -> io::Result<Vec<u8>> {
    let mut compound = cfb::CompoundFile::open(Cursor::new(file))?;
    let stream = compound.open_stream("Workbook").or_else(|_| compound.open_stream("Book"))?;
    let mut bytes = Vec::new();
    stream.take(file.len() as u64).read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn compound_file(workbook_stream: &[u8]) -> io::Result<Vec<u8>> {
    let mut compound = cfb::CompoundFile::create(Cursor::new(Vec::new()))?;
    let mut stream = compound.create_stream("Workbook")?;
    stream.write_all(workbook_stream)?;
    stream.flush()?;
    drop(stream);
    Ok(compound.into_inner().into_inner())
}

struct SheetOffsets {
    /// The sheet's first record in the original stream.
    start: usize,
    /// The field of the copy that must point to the sheet's first record there.
    pointer: usize,
}

#[derive(Default)]
struct WorkbookCopy {
    stream: Vec<u8>,
    /// The number of characters in each shared text.
    shared_lengths: Option<Vec<usize>>,
    budget: Budget,
}

impl WorkbookCopy {
    /// Copies the records before the first sheet that the values depend on.
    fn add_globals(&mut self, stream: &[u8]) -> Result<Vec<SheetOffsets>, Unreadable> {
        let mut sheets = Vec::new();
        let mut records = Records::new(stream);
        while let Some(record) = records.read()? {
            match record.kind {
                biff::END => break,
                biff::PASSWORD => return Err(Unreadable::Encrypted),
                biff::SHEET if sheets.len() == SHEETS => return Err(Unreadable::TooLarge),
                biff::SHEET => {
                    let pointer = self.stream.len() + biff::HEADER_BYTES;
                    sheets.push(SheetOffsets { start: record.number(0..4)?, pointer });
                    record.write(&mut self.stream);
                }
                biff::SHARED_TEXTS => self.add_shared_texts(record, &mut records)?,
                biff::BEGIN
                | biff::CODE_PAGE
                | biff::DATE_MODE
                | biff::NUMBER_FORMAT
                | biff::CELL_FORMAT => record.write(&mut self.stream),
                _ => {}
            }
        }
        Record::END.write(&mut self.stream);
        Ok(sheets)
    }

    fn add_shared_texts(
        &mut self,
        first: Record<'_>,
        records: &mut Records<'_>,
    ) -> Result<(), Unreadable> {
        if self.shared_lengths.is_some() {
            return Err(Unreadable::Damaged);
        }
        first.write(&mut self.stream);
        let mut continuations = Vec::new();
        while let Some(record) = records.read_continuation()? {
            // calamine would take an empty one for a text, and number the following ones differently.
            if !record.data.is_empty() {
                record.write(&mut self.stream);
                continuations.push(record.data);
            }
            if continuations.len() > CONTINUATIONS {
                return Err(Unreadable::TooLarge);
            }
        }
        let lengths = SharedTexts::lengths(first.data, &continuations);
        // calamine frees the table before it returns the cells, so the two need not share a budget.
        let mut budget = Budget::default();
        lengths.iter().try_for_each(|length| budget.add_cell(0, *length))?;
        self.shared_lengths = Some(lengths);
        Ok(())
    }

    fn point_to_end(&mut self, pointer: usize) -> Result<(), Unreadable> {
        let end = u32::try_from(self.stream.len()).map_err(|_| Unreadable::TooLarge)?;
        self.stream[pointer..][..size_of::<u32>()].copy_from_slice(&end.to_le_bytes());
        Ok(())
    }

    /// Copies the cells of the sheet with which `stream` starts, and returns its length in bytes.
    fn add_sheet(&mut self, stream: &[u8]) -> Result<usize, Unreadable> {
        let mut records = Records::new(stream);
        // A chart in the sheet has its own begin, end and cells.
        let mut depth = 0;
        while let Some(record) = records.read()? {
            match record.kind {
                biff::BEGIN => depth += 1,
                biff::END if depth <= 1 => break,
                biff::END => depth -= 1,
                _ if depth <= 1 => self.add_if_value(record)?,
                _ => {}
            }
        }
        Record::END.write(&mut self.stream);
        Ok(stream.len() - records.unread_bytes())
    }

    fn add_if_value(&mut self, mut record: Record<'_>) -> Result<(), Unreadable> {
        // calamine allocates the length that a text claims, even if the record is shorter.
        let characters = match record.kind {
            biff::NUMBER | biff::SHORT_NUMBER | biff::SHORT_NUMBERS | biff::BOOLEAN => 0,
            biff::TEXT | biff::FORMATTED_TEXT => record.number(6..8)?,
            biff::FORMULA_TEXT => record.number(0..2)?,
            biff::SHARED_TEXT => {
                let lengths = self.shared_lengths.as_deref().unwrap_or_default();
                *lengths.get(record.number(6..10)?).ok_or(Unreadable::Damaged)?
            }
            biff::FORMULA => {
                record.data = record.data.get(..FORMULA_RESULT_BYTES).ok_or(Unreadable::Damaged)?;
                0
            }
            _ => return Ok(()),
        };
        self.budget.add_cell(0, characters * CHARACTER_BYTES)?;
        record.write(&mut self.stream);
        Ok(())
    }
}
