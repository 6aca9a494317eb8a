//! Reads a list of users as a spreadsheet or a person saves it.

pub(super) mod cell;
mod columns;
mod placeholder;
#[cfg(test)]
mod tests;
mod text;

use columns::{Column, Columns};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
use placeholder::is_placeholder;
use rustchat_chat::limits::PASSWORD_BYTES;
use rustchat_chat::name::{NameError, UserName};
use rustchat_chat::users::tokens::{LABEL_BYTES, check_label};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use text::{Record, Unreadable};

pub(super) struct Sheet {
    pub rows: Vec<Row>,
    /// With their line numbers.
    pub problems: Vec<(u64, Problem)>,
    /// For people: what was guessed or left out.
    pub notes: Vec<String>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Row {
    pub line: u64,
    pub name: UserName,
    pub full_name: String,
    pub email: String,
    pub password: Password,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Password {
    Missing,
    /// Such as `****` or `n/a`.
    Placeholder,
    Given(String),
}

impl Password {
    pub(super) fn given(&self) -> Option<&str> {
        if let Self::Given(password) = self { Some(password) } else { None }
    }
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Problem {
    #[error("the row has no user name")]
    NoName,
    #[error("{0:?} is no user name: {1}")]
    Name(String, NameError),
    #[error("the name {0} is reserved: choose another one")]
    Reserved(UserName),
    #[error("{0} is in line {1} already")]
    Twice(UserName, u64),
    #[error("there is a user {0} already; --skip-existing leaves such rows out")]
    Exists(UserName),
    #[error("these are titles of columns: make them the first row, with one for the user name")]
    Titles,
    #[error("the row has more cells than there are columns: add titles, or quote the separator")]
    Cells,
    #[error("a full name has at most {LABEL_BYTES} bytes, and no line break or control character")]
    FullName,
    #[error("a password has at most {PASSWORD_BYTES} bytes")]
    Password,
}

pub(super) fn read(bytes: &[u8], named: Option<&'static Encoding>) -> Result<Sheet, Unreadable> {
    let (text, encoding) = text::decode(bytes, named)?;
    // With a wrong separator, the names contain the right one and are invalid.
    let sheets = text::tables(&text).into_iter().map(|records| sheet(&records));
    let best = sheets.min_by_key(|sheet| (Reverse(sheet.rows.len()), sheet.problems.len()));
    let mut sheet = best.ok_or(Unreadable::Empty)?;
    if sheet.rows.is_empty() && sheet.problems.is_empty() {
        return Err(Unreadable::Empty);
    }
    if named.is_none() && ![UTF_8, UTF_16LE, UTF_16BE].contains(&encoding) {
        let name = encoding.name();
        sheet.notes.push(format!("read as {name}; if names look wrong, add --encoding"));
    }
    Ok(sheet)
}

fn sheet(records: &[Record]) -> Sheet {
    let (columns, records, notes) = Columns::find(records);
    let mut sheet = Sheet { rows: Vec::new(), problems: Vec::new(), notes };
    let mut lines = BTreeMap::new();
    for record in records {
        let row = row(&columns, record).and_then(|row| {
            match *lines.entry(row.name.clone()).or_insert(row.line) {
                first if first < row.line => Err(Problem::Twice(row.name, first)),
                _ => Ok(row),
            }
        });
        match row {
            Ok(row) => sheet.rows.push(row),
            Err(problem) => sheet.problems.push((record.line, problem)),
        }
    }
    sheet
}

fn row(columns: &Columns, record: &Record) -> Result<Row, Problem> {
    if columns.are_titles(record) {
        return Err(Problem::Titles);
    }
    let cell = |column| cell::unescape(columns.cell(record, column));
    let user = if cell(Column::User).is_empty() { cell(Column::Email) } else { cell(Column::User) };
    let name = user_name(&user)?;
    if record.cells.len() > columns.count() {
        return Err(Problem::Cells);
    }
    let full_name = match cell(Column::FullName).as_str() {
        "" => format!("{} {}", cell(Column::FirstName), cell(Column::LastName)).trim().to_owned(),
        whole => whole.to_owned(),
    };
    check_label(&full_name).map_err(|_| Problem::FullName)?;
    let email = if mailbox(&user).is_some() { user } else { cell(Column::Email) };
    // A password is never escaped, so an apostrophe is part of it.
    let password = match columns.cell(record, Column::Password) {
        "" => Password::Missing,
        given if given.len() > PASSWORD_BYTES => return Err(Problem::Password),
        given if is_placeholder(given) => Password::Placeholder,
        given => Password::Given(given.to_owned()),
    };
    Ok(Row { line: record.line, name, full_name, email, password })
}

/// A name, `@name`, or the part of an email address before its `@`.
fn user_name(cell: &str) -> Result<UserName, Problem> {
    let text = mailbox(cell).unwrap_or(cell).trim_start_matches('@');
    match UserName::fold(text) {
        Err(NameError::Empty) => Err(Problem::NoName),
        // Only the start is quoted: with a wrong separator, a password may follow.
        Err(why) => Err(Problem::Name(text::first_cell(text).to_owned(), why)),
        Ok(name) if name.is_reserved() => Err(Problem::Reserved(name)),
        Ok(name) => Ok(name),
    }
}

fn mailbox(cell: &str) -> Option<&str> {
    let (mailbox, domain) = cell.split_once('@')?;
    let is_domain = domain.chars().all(|c| c.is_alphanumeric() || ".-".contains(c));
    (is_domain && !mailbox.is_empty()).then_some(mailbox)
}
