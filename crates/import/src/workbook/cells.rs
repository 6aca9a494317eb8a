//! Collects the filled cells of a workbook's sheets.

use crate::budget::{Budget, CELL_BYTES, COLUMNS};
use crate::text::{Record, cleaned};
use crate::unreadable::Unreadable;

pub(crate) struct Worksheet {
    pub name: String,
    pub records: Vec<Record>,
}

#[derive(Default)]
pub(super) struct Cells {
    records: Vec<Record>,
    budget: Budget,
}

impl Cells {
    /// Adds a cell. Cells must come row by row, from left to right. Rows and columns start at 0.
    pub(super) fn add(&mut self, row: usize, column: usize, text: &str) -> Result<(), Unreadable> {
        if text.len() > CELL_BYTES {
            return Err(Unreadable::TooLarge);
        }
        let text = cleaned(text);
        if text.is_empty() {
            return Ok(());
        }
        if column >= COLUMNS {
            return Err(Unreadable::TooLarge);
        }
        let line = row as u64 + 1;
        let mut cells = match self.records.pop_if(|record| record.line == line) {
            Some(begun) => begun.cells,
            None => self.budget.add_row().map(|()| Vec::new())?,
        };
        let gap = column.checked_sub(cells.len()).ok_or(Unreadable::Damaged)?;
        self.budget.add_cell(gap, text.len())?;
        cells.resize(column, String::new());
        cells.push(text);
        self.records.push(Record { line, cells, is_cut: false });
        Ok(())
    }

    /// Returns the rows of the current sheet. They still count for the budget.
    pub(super) fn end_sheet(&mut self) -> Vec<Record> {
        std::mem::take(&mut self.records)
    }
}
