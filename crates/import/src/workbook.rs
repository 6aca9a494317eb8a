//! Turns the sheets of an .xlsx, .xls or .ods file into rows of cells.

use super::text::{Record, cleaned};
use super::unreadable::Unreadable;
use super::words::is_same;
use calamine::{
    Data, Error, Ods, OdsError, Reader, SheetType, SheetVisible, Sheets, Xls, XlsError, Xlsx,
    XlsxError,
};
use std::io::{self, Cursor, Read};

const ZIP: &[u8] = b"PK\x03\x04";
/// The start of an .xls file, and of an encrypted .xlsx file.
const COMPOUND: &[u8] = b"\xd0\xcf\x11\xe0";
/// Memory for the cells of all sheets: enough for 30,000 people with 40 columns.
const CELL_BYTES: usize = 64 << 20;
const UNPACKED_BYTES: u64 = 128 << 20;

type Workbook<'a> = Sheets<Cursor<&'a [u8]>>;

pub(super) struct Worksheet {
    pub name: String,
    pub records: Vec<Record>,
}

pub(super) fn is_workbook(bytes: &[u8]) -> bool {
    bytes.starts_with(ZIP) || bytes.starts_with(COMPOUND)
}

/// The chosen sheet, or else all visible ones. Empty ones are left out.
pub(super) fn read(bytes: &[u8], chosen: Option<&str>) -> Result<Vec<Worksheet>, Unreadable> {
    if bytes.starts_with(ZIP) {
        check_archive(bytes)?;
    }
    let mut workbook = open(bytes)?;
    let mut listed = workbook.sheets_metadata().to_vec();
    listed.retain(|sheet| match chosen {
        Some(name) => is_same(name, &sheet.name),
        None => sheet.typ == SheetType::WorkSheet && sheet.visible == SheetVisible::Visible,
    });
    if listed.is_empty() && chosen.is_some() {
        return Err(Unreadable::NoSheet(workbook.sheet_names()));
    }
    let mut cells = Cells::default();
    let mut sheets = Vec::new();
    for sheet in listed {
        cells.add_sheet(&mut workbook, &sheet.name)?;
        sheets.push(Worksheet { name: sheet.name, records: std::mem::take(&mut cells.records) });
    }
    sheets.retain(|sheet| !sheet.records.is_empty());
    Ok(sheets)
}

/// calamine stops reading a part before its checksum is compared, so a damaged file would give
/// other names. It also holds all texts in memory.
fn check_archive(bytes: &[u8]) -> Result<(), Unreadable> {
    let mut archive = zip::ZipArchive::new(Cursor::new(bytes)).map_err(|_| Unreadable::Damaged)?;
    let mut remaining = UNPACKED_BYTES;
    for index in 0..archive.len() {
        let mut part = archive.by_index(index).map_err(|_| Unreadable::Damaged)?.take(remaining);
        remaining -= io::copy(&mut part, &mut io::sink()).map_err(|_| Unreadable::Damaged)?;
        if remaining == 0 {
            return Err(Unreadable::TooLarge);
        }
    }
    Ok(())
}

/// calamine's own detection drops the errors, which tell an encrypted file from a damaged one.
fn open(bytes: &[u8]) -> Result<Workbook<'_>, Unreadable> {
    let file = || Cursor::new(bytes);
    match Xlsx::new(file()) {
        Ok(workbook) if !workbook.sheets_metadata().is_empty() => Ok(Sheets::Xlsx(workbook)),
        Err(XlsxError::Password) => Err(Unreadable::Encrypted),
        _ if bytes.starts_with(ZIP) => Ods::new(file()).map(Sheets::Ods).map_err(unreadable),
        _ => Xls::new(file()).map(Sheets::Xls).map_err(unreadable),
    }
}

fn unreadable(error: impl Into<Error>) -> Unreadable {
    match error.into() {
        Error::Ods(OdsError::Password) | Error::Xls(XlsError::Password) => Unreadable::Encrypted,
        _ => Unreadable::Damaged,
    }
}

#[derive(Default)]
struct Cells {
    records: Vec<Record>,
    bytes: usize,
}

impl Cells {
    fn add_sheet(&mut self, workbook: &mut Workbook<'_>, name: &str) -> Result<(), Unreadable> {
        // A range takes memory for all empty cells, up to a stray one in a far corner.
        if let Sheets::Xlsx(workbook) = workbook {
            let mut reader = workbook.worksheet_cells_reader(name).map_err(unreadable)?;
            while let Some(cell) = reader.next_cell().map_err(unreadable)? {
                let (row, column) = cell.get_position();
                self.add(row as usize, column as usize, &cell.get_value().clone().into())?;
            }
            return Ok(());
        }
        let range = workbook.worksheet_range(name).map_err(unreadable)?;
        let (top, left) = range.start().unwrap_or_default();
        for (row, column, value) in range.used_cells() {
            self.add(top as usize + row, left as usize + column, value)?;
        }
        Ok(())
    }

    fn add(&mut self, row: usize, column: usize, value: &Data) -> Result<(), Unreadable> {
        let text = match value {
            Data::DateTime(time) => {
                let (year, month, day, ..) = time.to_ymd_hms_milli();
                format!("{year}-{month:02}-{day:02}")
            }
            _ => cleaned(&value.to_string()),
        };
        if text.is_empty() {
            return Ok(());
        }
        let line = row as u64 + 1;
        let begun = self.records.pop_if(|record| record.line == line);
        let mut cells = begun.map(|record| record.cells).unwrap_or_default();
        let gap = column.checked_sub(cells.len()).ok_or(Unreadable::Damaged)?;
        self.bytes += (gap + 1) * size_of::<String>() + text.len();
        if self.bytes > CELL_BYTES {
            return Err(Unreadable::TooLarge);
        }
        cells.resize(column, String::new());
        cells.push(text);
        self.records.push(Record { line, cells, is_cut: false });
        Ok(())
    }
}
