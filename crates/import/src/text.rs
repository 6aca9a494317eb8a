//! Turns the bytes of a CSV file into rows of cells.

use super::budget::{Budget, CELL_BYTES, COLUMNS};
use super::unreadable::Unreadable;
use encoding_rs::Encoding;
use rustchat_encoding::guess;

/// The rarest in a name is first, and wins if several fit.
const SEPARATORS: [u8; 4] = *b"\t;|,";
const LINE_BYTES: usize = 1 << 20;
/// The starts of other formats in which lists are exported.
const DOCUMENTS: [&str; 9] = ["{\"", "{\n", "[{", "[\n", "<?xml", "<!", "<html", "<table", "%PDF"];

/// A row that is not empty, without empty cells at its end.
pub(super) struct Record {
    pub line: u64,
    pub cells: Vec<String>,
    /// Whether the file seems to end within this row.
    pub is_cut: bool,
}

impl Record {
    pub(super) fn cell(&self, index: usize) -> &str {
        self.cells.get(index).map_or("", String::as_str)
    }

    pub(super) fn has_long_cell(&self) -> bool {
        self.cells.iter().any(|cell| cell.len() > CELL_BYTES)
    }

    pub(super) fn filled(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(String::as_str).filter(|cell| !cell.is_empty())
    }
}

pub(super) fn decode(
    bytes: &[u8],
    named: Option<&'static Encoding>,
) -> Result<(String, &'static Encoding), Unreadable> {
    // A byte order mark overrides the encoding.
    let (text, encoding, is_malformed) = named.unwrap_or_else(|| guess(bytes)).decode(bytes);
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    if DOCUMENTS.iter().any(|start| text.starts_with(start)) {
        return Err(Unreadable::Document);
    }
    if is_malformed || text.contains('\0') {
        return Err(Unreadable::Encoding(encoding));
    }
    // The CSV reader would take many times the size of such a line.
    if text.lines().any(|line| line.len() > LINE_BYTES) {
        return Err(Unreadable::TooLarge);
    }
    Ok((text, encoding))
}

/// The rows, for each separator that the text may have.
pub(super) fn tables(text: &str) -> impl Iterator<Item = Result<Vec<Record>, Unreadable>> {
    // Excel's way to name the separator.
    let (text, separators) = match text.strip_prefix("sep=").map(|rest| (rest, rest.as_bytes())) {
        Some((rest, [separator, b'\n', ..])) => (rest, vec![*separator]),
        _ => (text, SEPARATORS.to_vec()),
    };
    separators.into_iter().map(move |separator| records(text, separator))
}

fn records(text: &str, separator: u8) -> Result<Vec<Record>, Unreadable> {
    let mut options = csv::ReaderBuilder::new();
    options.delimiter(separator).has_headers(false).flexible(true);
    let mut all = Vec::new();
    let mut width_before = 0;
    let mut budget = Budget::default();
    let mut reader = options.from_reader(text.as_bytes());
    let mut record = csv::StringRecord::new();
    // Valid UTF-8 in memory has no errors.
    while reader.read_record(&mut record).unwrap_or(false) {
        if record.len() > COLUMNS {
            return Err(Unreadable::TooLarge);
        }
        let mut cells: Vec<String> = record.iter().map(bounded).collect();
        while cells.pop_if(|cell| cell.is_empty()).is_some() {}
        cells.shrink_to_fit();
        // The reader's position is before the empty lines that it has skipped.
        let Some(position) = record.position() else { continue };
        let rest = text.get(position.byte() as usize..).unwrap_or_default();
        let skipped = rest.len() - rest.trim_start_matches('\n').len();
        let breaks: usize = record.iter().map(|cell| cell.matches('\n').count()).sum();
        let is_unended = rest.matches('\n').nth(skipped + breaks).is_none();
        let is_cut =
            is_unended && (record.len() < width_before || rest.matches('"').count() % 2 == 1);
        width_before = record.len();
        if !cells.is_empty() {
            budget.add_row()?;
            cells.iter().try_for_each(|cell| budget.add_cell(0, cell.len()))?;
            all.push(Record { line: position.line() + skipped as u64, cells, is_cut });
        }
    }
    Ok(all)
}

/// Cleans a cell and cuts it just above the size limit. With a wrong separator, a stray quote may
/// make one cell of the rest of the file, so a long cell is an error only if its table is the best.
fn bounded(cell: &str) -> String {
    let mut cell = cleaned(cell);
    cell.truncate(cell.ceil_char_boundary(CELL_BYTES + 1));
    cell.shrink_to_fit();
    cell
}

/// Without spaces and invisible characters around it, and without quotes after a space.
pub(super) fn cleaned(cell: &str) -> String {
    let cell = cell.trim_matches(|c: char| c.is_whitespace() || "\u{feff}\u{200b}".contains(c));
    let unquoted = cell.strip_prefix(['"', '“']).and_then(|rest| rest.strip_suffix(['"', '”']));
    unquoted.unwrap_or(cell).replace('\u{a0}', " ")
}

/// The text up to anything that may be a separator.
pub(super) fn first_cell(text: &str) -> &str {
    text.split(|c| c == '\n' || is_separator(c)).next().unwrap_or(text)
}

pub(super) fn is_separator(c: char) -> bool {
    u8::try_from(c).is_ok_and(|c| SEPARATORS.contains(&c))
}
