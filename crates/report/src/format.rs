//! Formats of times and columns that several reports share.

use unicode_width::UnicodeWidthStr;

/// Formats milliseconds of UNIX time as RFC 3339 in UTC, always with three decimals.
#[must_use]
pub fn time(ms: u64) -> Option<String> {
    let ms = i64::try_from(ms).ok()?;
    jiff::Timestamp::from_millisecond(ms).ok().map(|at| format!("{at:.3}"))
}

/// A line for each row, with its cells in columns.
pub(super) fn aligned<const N: usize>(rows: &[[String; N]]) -> Vec<String> {
    let widths: [usize; N] =
        std::array::from_fn(|column| rows.iter().map(|row| row[column].width()).max().unwrap_or(0));
    let line = |row: &[String; N]| {
        let cells = row.iter().zip(widths).map(|(cell, width)| {
            let blank = width.saturating_sub(cell.width());
            format!("{cell}{}", " ".repeat(blank))
        });
        cells.collect::<Vec<_>>().join("  ").trim_end().to_owned()
    };
    rows.iter().map(line).collect()
}
