//! Keeps a cell of a CSV file text in a spreadsheet, by an apostrophe before it. Quotes do not: a
//! quoted formula still runs.

/// A spreadsheet that expects another separator than the comma begins a cell after these.
const BREAKS: [char; 3] = [';', '\t', '\n'];
const FORMULA_STARTS: &str = "=+-@＝＋－＠";
const MONTHS: &str = "jan january feb february mar march apr april may jun june jul july aug \
    august sep sept september oct october nov november dec december";
/// The letters in numbers and times.
const UNITS: [&str; 4] = ["e", "t", "am", "pm"];

pub fn escape(text: &str) -> String {
    let mark = |part| if is_interpreted(part) { "'" } else { "" };
    text.split_inclusive(BREAKS).flat_map(|part| [mark(part), part]).collect()
}

pub(super) fn unescape(cell: &str) -> String {
    cell.split_inclusive(BREAKS)
        .map(|part| part.strip_prefix('\'').filter(|rest| is_interpreted(rest)).unwrap_or(part))
        .collect()
}

/// Leading apostrophes make no difference, so that [`unescape`] restores a text that has its own.
fn is_interpreted(text: &str) -> bool {
    // Spreadsheets may skip spaces and quotes before a formula.
    let mut signs = text.chars().take_while(|c| !c.is_alphanumeric());
    signs.any(|sign| FORMULA_STARTS.contains(sign))
        || is_value(&text.trim_start_matches('\'').to_lowercase())
}

/// Whether this looks like a number, a date or a truth value: `007`, `1e5`, `jan2`, `true`.
fn is_value(text: &str) -> bool {
    if !text.contains(|c: char| c.is_ascii_digit()) {
        return matches!(text, "true" | "false");
    }
    let is_month = |word| MONTHS.split(' ').any(|month| month == word);
    let is_unit = |word| UNITS.contains(&word) && !text.starts_with(word);
    let mut words = text.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty());
    words.all(|word| is_month(word) || is_unit(word))
}
