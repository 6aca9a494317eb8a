//! Turns the sheets of an .xlsx, .xls or .ods file into rows of cells.

mod biff;
mod cells;
mod ods;
mod xls;

use super::unreadable::Unreadable;
use super::words::is_same;
use calamine::{
    Data, DataRef, Error, Reader, SheetType, SheetVisible, Sheets, Xls, XlsError, XlsOptions, Xlsx,
    XlsxError,
};
use cells::{Cells, Worksheet};
use std::io::{self, Cursor, Read};

const ZIP: &[u8] = b"PK\x03\x04";
/// The start of an .xls file, and of an encrypted .xlsx file.
const COMPOUND: &[u8] = b"\xd0\xcf\x11\xe0";
const UNPACKED_BYTES: u64 = 128 << 20;
/// For shared texts and styles, which calamine holds in memory at several times this size.
const HELD_PART_BYTES: u64 = 32 << 20;
/// calamine allocates the rectangle around the filled cells of each sheet of an .xls file.
const XLS_CELLS: usize = 4 << 20;

type Workbook<'a> = Sheets<Cursor<&'a [u8]>>;

pub(super) fn is_workbook(bytes: &[u8]) -> bool {
    bytes.starts_with(ZIP) || bytes.starts_with(COMPOUND)
}

/// The chosen sheet, or else all visible ones. Empty ones are left out.
pub(super) fn read(bytes: &[u8], chosen: Option<&str>) -> Result<Vec<Worksheet>, Unreadable> {
    let is_archive = bytes.starts_with(ZIP);
    if is_archive {
        check_archive(bytes)?;
    }
    // calamine's own detection drops the errors, which tell an encrypted file from a damaged one.
    let mut sheets = match Xlsx::new(Cursor::new(bytes)) {
        Ok(workbook) if !workbook.sheets_metadata().is_empty() => {
            read_excel(Sheets::Xlsx(workbook), chosen)?
        }
        Err(XlsxError::Password) => return Err(Unreadable::Encrypted),
        _ if is_archive => ods::read(bytes, chosen)?,
        _ => read_excel(open_xls(&xls::values_only(bytes)?)?, chosen)?,
    };
    sheets.retain(|sheet| !sheet.records.is_empty());
    Ok(sheets)
}

/// Checks the checksums and sizes of the archive's parts. calamine stops reading a part before its
/// checksum is compared, so a damaged file would give other names. It also holds all texts in memory.
fn check_archive(bytes: &[u8]) -> Result<(), Unreadable> {
    let mut archive = zip::ZipArchive::new(Cursor::new(bytes)).map_err(|_| Unreadable::Damaged)?;
    if archive.index_for_name("xl/workbook.bin").is_some() {
        return Err(Unreadable::Binary);
    }
    let mut remaining = UNPACKED_BYTES;
    for index in 0..archive.len() {
        let part = archive.by_index(index).map_err(|_| Unreadable::Damaged)?;
        let name = String::from_utf8_lossy(part.name_raw()).to_lowercase();
        let held = ["sharedstrings.xml", "styles.xml", "workbook.xml", ".rels"];
        let is_held = held.iter().any(|end| name.ends_with(end));
        let limit = if is_held { remaining.min(HELD_PART_BYTES) } else { remaining };
        let size = io::copy(&mut part.take(limit), &mut io::sink());
        let size = size.map_err(|_| Unreadable::Damaged)?;
        if size == limit {
            return Err(Unreadable::TooLarge);
        }
        remaining -= size;
    }
    Ok(())
}

fn open_xls(bytes: &[u8]) -> Result<Workbook<'_>, Unreadable> {
    let mut options = XlsOptions::default();
    options.max_cells = XLS_CELLS;
    Xls::new_with_options(Cursor::new(bytes), options).map(Sheets::Xls).map_err(unreadable)
}

fn unreadable(error: impl Into<Error>) -> Unreadable {
    match error.into() {
        Error::Xls(XlsError::CellLimitExceeded { .. }) => Unreadable::TooLarge,
        _ => Unreadable::Damaged,
    }
}

fn read_excel(
    mut workbook: Workbook<'_>,
    chosen: Option<&str>,
) -> Result<Vec<Worksheet>, Unreadable> {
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
        add_sheet(&mut cells, &mut workbook, &sheet.name)?;
        sheets.push(Worksheet { name: sheet.name, records: cells.end_sheet() });
    }
    Ok(sheets)
}

fn add_sheet(cells: &mut Cells, workbook: &mut Workbook<'_>, name: &str) -> Result<(), Unreadable> {
    // A range takes memory for all empty cells, up to a stray one in a far corner.
    if let Sheets::Xlsx(workbook) = workbook {
        let mut reader = workbook.worksheet_cells_reader(name).map_err(unreadable)?;
        while let Some(cell) = reader.next_cell().map_err(unreadable)? {
            let (row, column) = cell.get_position();
            let mut add = |text: &str| cells.add(row as usize, column as usize, text);
            // A text is not copied before its length is checked.
            match cell.get_value() {
                DataRef::String(text) => add(text)?,
                DataRef::SharedString(text) => add(text)?,
                value => add(&text_of(&value.clone().into()))?,
            }
        }
        return Ok(());
    }
    let range = workbook.worksheet_range(name).map_err(unreadable)?;
    let (top, left) = range.start().unwrap_or_default();
    for (row, column, value) in range.used_cells() {
        cells.add(top as usize + row, left as usize + column, &text_of(value))?;
    }
    Ok(())
}

fn text_of(value: &Data) -> String {
    match value {
        Data::DateTime(time) => {
            let (year, month, day, ..) = time.to_ymd_hms_milli();
            format!("{year}-{month:02}-{day:02}")
        }
        _ => value.to_string(),
    }
}
