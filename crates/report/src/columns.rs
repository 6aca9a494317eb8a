//! Lays out tables as lines of text.

use unicode_width::UnicodeWidthStr;

/// The title and the layout of a column.
#[derive(Clone, Copy)]
pub struct Column<'a> {
    title: &'a str,
    /// A longer cell shifts the rest of its line. `None`: as wide as the widest cell.
    width: Option<usize>,
    is_right_aligned: bool,
    /// Spaces before the next column.
    gap: usize,
}

impl<'a> Column<'a> {
    /// As wide as its widest cell, and two spaces from the next column.
    pub const fn fit(title: &'a str) -> Self {
        Self { title, width: None, is_right_aligned: false, gap: 2 }
    }

    pub const fn left(title: &'a str, width: usize) -> Self {
        Self { title, width: Some(width), is_right_aligned: false, gap: 0 }
    }

    pub const fn right(title: &'a str, width: usize) -> Self {
        Self { is_right_aligned: true, ..Self::left(title, width) }
    }

    pub const fn gap(self, gap: usize) -> Self {
        Self { gap, ..self }
    }
}

/// A line with the titles, and one for each row.
pub fn lay_out<const N: usize>(
    columns: [Column<'_>; N],
    rows: impl IntoIterator<Item = [String; N]>,
) -> Vec<String> {
    let titles = columns.map(|column| column.title.to_owned());
    let rows: Vec<_> = std::iter::once(titles).chain(rows).collect();
    let widest = |index: usize| rows.iter().map(|row| row[index].width()).max().unwrap_or(0);
    let widths: [usize; N] =
        std::array::from_fn(|index| columns[index].width.unwrap_or_else(|| widest(index)));
    let line = |row: &[String; N]| {
        let mut line = String::new();
        for ((cell, column), width) in row.iter().zip(columns).zip(widths) {
            let blank = width.saturating_sub(cell.width());
            let before = if column.is_right_aligned { blank } else { 0 };
            let after = blank - before + column.gap;
            line += &format!("{:before$}{cell}{:after$}", "", "");
        }
        line.trim_end().to_owned()
    };
    rows.iter().map(line).collect()
}
