//! Turns the bytes of a CSV file into rows of cells.

use encoding_rs::Encoding;
use rustchat_tui::encoding::guess;

/// The rarest in a name is first, and wins if several fit.
const SEPARATORS: [u8; 4] = *b"\t;|,";
/// The first bytes of the files of Excel and LibreOffice.
const WORKBOOKS: [&[u8]; 2] = [b"PK\x03\x04", b"\xd0\xcf\x11\xe0"];

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Unreadable {
    #[error("it is a workbook: save its sheet as CSV")]
    Workbook,
    #[error("it is not text in {}: save it as CSV in UTF-8, or add --encoding", .0.name())]
    Encoding(&'static Encoding),
    #[error("it lists no user: write a user name in each row")]
    Empty,
}

/// A row that is not empty, without empty cells at its end.
pub(super) struct Record {
    pub line: u64,
    pub cells: Vec<String>,
}

pub(super) fn decode(
    bytes: &[u8],
    named: Option<&'static Encoding>,
) -> Result<(String, &'static Encoding), Unreadable> {
    if WORKBOOKS.iter().any(|start| bytes.starts_with(start)) {
        return Err(Unreadable::Workbook);
    }
    // A byte order mark overrides the encoding.
    let (text, encoding, is_malformed) = named.unwrap_or_else(|| guess(bytes)).decode(bytes);
    if is_malformed || text.contains('\0') {
        return Err(Unreadable::Encoding(encoding));
    }
    Ok((text.replace("\r\n", "\n").replace('\r', "\n"), encoding))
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
    // Valid UTF-8 in memory has no errors.
    for record in options.from_reader(text.as_bytes()).into_records().flatten() {
        let mut cells: Vec<String> = record.iter().map(cleaned).collect();
        while cells.pop_if(|cell| cell.is_empty()).is_some() {}
        // The reader's position is before the empty lines that it has skipped.
        let Some(position) = record.position() else { continue };
        let rest = text.get(position.byte() as usize..).unwrap_or_default();
        let skipped = rest.len() - rest.trim_start_matches('\n').len();
        if !cells.is_empty() {
            all.push(Record { line: position.line() + skipped as u64, cells });
        }
    }
    all
}

/// Without spaces and invisible characters around it, and without quotes after a space.
fn cleaned(cell: &str) -> String {
    let cell = cell.trim_matches(|c: char| c.is_whitespace() || "\u{feff}\u{200b}".contains(c));
    let unquoted = cell.strip_prefix(['"', '“']).and_then(|rest| rest.strip_suffix(['"', '”']));
    unquoted.unwrap_or(cell).replace('\u{a0}', " ")
}

/// The text up to anything that may be a separator.
pub(super) fn first_cell(text: &str) -> &str {
    let is_separator =
        |c: char| c == '\n' || u8::try_from(c).is_ok_and(|c| SEPARATORS.contains(&c));
    text.split(is_separator).next().unwrap_or(text)
}
