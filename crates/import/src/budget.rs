//! Bounds the memory for the cells of a file, which may be thousands of times its size.

use super::unreadable::Unreadable;

pub(super) const SHEETS: usize = 10_000;
pub(super) const ROWS: usize = 200_000;
/// As in Excel and LibreOffice.
pub(super) const COLUMNS: usize = 16_384;
/// More than Excel's 32,767 characters take.
pub(super) const CELL_BYTES: usize = 128 << 10;
/// Enough for 40,000 people with 40 columns.
const BYTES: usize = 128 << 20;
/// The least that an allocator takes for a text.
const ALLOCATION: usize = 32;

#[derive(Default)]
pub(super) struct Budget {
    rows: usize,
    bytes: usize,
}

impl Budget {
    pub(super) fn add_row(&mut self) -> Result<(), Unreadable> {
        self.rows += 1;
        if self.rows > ROWS { Err(Unreadable::TooLarge) } else { Ok(()) }
    }

    /// Counts a cell with this many bytes of text, and `gap` empty cells before it.
    pub(super) fn add_cell(&mut self, gap: usize, length: usize) -> Result<(), Unreadable> {
        let text = if length == 0 { 0 } else { length + ALLOCATION };
        self.bytes += (gap + 1) * size_of::<String>() + text;
        if self.bytes > BYTES { Err(Unreadable::TooLarge) } else { Ok(()) }
    }
}
