//! Turns the bytes of a CSV file into rows of cells.

use super::unreadable::Unreadable;
use encoding_rs::Encoding;
use rustchat_tui::encoding::guess;

/// The rarest in a name is first, and wins if several fit.
const SEPARATORS: [u8; 4] = *b"\t;|,";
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
    Ok((text, encoding))
}

/// The rows, for each separator that the text may have.
pub(super) fn tables(text: &str) -> Vec<Vec<Record>> {
    // Excel's way to name the separator.
    if let Some(rest) = text.strip_prefix("sep=")
        && let [separator, b'\n', ..] = rest.as_bytes()
    {
        return vec![records(rest, *separator)];
    }
    SEPARATORS.into_iter().map(|separator| records(text, separator)).collect()
}

fn records(text: &str, separator: u8) -> Vec<Record> {
    let mut options = csv::ReaderBuilder::new();
    options.delimiter(separator).has_headers(false).flexible(true);
    let mut all = Vec::new();
    let mut width_before = 0;
    // Valid UTF-8 in memory has no errors.
    for record in options.from_reader(text.as_bytes()).into_records().flatten() {
        let mut cells: Vec<String> = record.iter().map(cleaned).collect();
        while cells.pop_if(|cell| cell.is_empty()).is_some() {}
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
            all.push(Record { line: position.line() + skipped as u64, cells, is_cut });
        }
    }
    all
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
