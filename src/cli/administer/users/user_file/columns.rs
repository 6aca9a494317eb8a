//! Finds the row with the titles, and what each column holds.

use super::row::user_name;
use super::text::Record;
use rustchat_chat::name::UserName;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Column {
    User,
    /// "Name" is the user name in some files, and the full name in others.
    Name,
    FullName,
    FirstName,
    LastName,
    Email,
    Password,
}

/// In lower case, and with nothing but letters.
const TITLES: [(Column, &str); 7] = [
    (
        Column::User,
        "user username login loginname account handle nickname benutzer benutzername identifiant \
         utilisateur usuario",
    ),
    (Column::Name, "name nom nombre"),
    (Column::FullName, "fullname displayname realname anzeigename nomcomplet nombrecompleto"),
    (Column::FirstName, "firstname givenname forename vorname prénom"),
    (Column::LastName, "lastname surname familyname nachname apellido apellidos"),
    (Column::Email, "email mail emailaddress emailadresse courriel correo"),
    (Column::Password, "password passwort kennwort motdepasse contraseña"),
];

fn column(title: &str) -> Option<Column> {
    let letters: String = title.to_lowercase().chars().filter(|c| c.is_alphabetic()).collect();
    // `user1` is a user, and `user;name` has another separator.
    let is_plain = title.chars().all(|c| c.is_alphabetic() || " _-:*".contains(c));
    let is_meant = |titles: &str| is_plain && titles.split(' ').any(|title| title == letters);
    TITLES.iter().find(|(_, titles)| is_meant(titles)).map(|(column, _)| *column)
}

/// Whether a cell is the title of a column that can name the user.
fn has_titles(record: &Record) -> bool {
    let mut columns = record.cells.iter().filter_map(|cell| column(cell));
    columns.any(|it| matches!(it, Column::User | Column::Name | Column::Email))
}

pub(super) struct Columns {
    all: Vec<Option<Column>>,
    has_titles: bool,
}

impl Columns {
    /// The columns, the rows below their titles, and notes about what is left out.
    pub(super) fn find(records: &[Record]) -> (Self, &[Record], Vec<String>) {
        let headings = records.iter().take_while(|record| is_heading(record, records)).count();
        let (headings, records) = records.split_at(headings);
        let note = |heading: &Record| format!("line {} is taken as a heading", heading.line);
        let mut notes: Vec<String> = headings.iter().map(note).collect();
        let Some((titles, rows)) = records.split_first().filter(|(first, _)| has_titles(first))
        else {
            let all = vec![Some(Column::User), Some(Column::FullName)];
            return (Self { all, has_titles: false }, records, notes);
        };
        let mut columns = Self {
            all: titles.cells.iter().map(|title| column(title)).collect(),
            has_titles: true,
        };
        columns.settle_name(rows);
        let unknown = titles.cells.iter().filter(|it| !it.is_empty() && column(it).is_none());
        notes.extend(unknown.map(|title| format!("the column {title:?} is left out")));
        (columns, rows, notes)
    }

    /// Decides what a column "name" holds.
    fn settle_name(&mut self, rows: &[Record]) {
        let has = |column| self.all.contains(&Some(column));
        let is_user_name = |row: &Record| UserName::fold(self.cell(row, Column::Name)).is_ok();
        let meaning = if has(Column::FirstName) && !has(Column::LastName) {
            Column::LastName
        } else if has(Column::User) || (has(Column::Email) && !rows.iter().all(is_user_name)) {
            Column::FullName
        } else {
            Column::User
        };
        for column in self.all.iter_mut().filter(|column| **column == Some(Column::Name)) {
            *column = Some(meaning);
        }
    }

    pub(super) fn count(&self) -> usize {
        self.all.len()
    }

    /// Empty if there is no such column.
    pub(super) fn cell<'a>(&self, record: &'a Record, column: Column) -> &'a str {
        let mut cells = self.all.iter().zip(&record.cells);
        cells.find(|(it, _)| **it == Some(column)).map_or("", |(_, cell)| cell)
    }

    /// Whether a row among the users has titles, which would become a user.
    pub(super) fn are_titles(&self, record: &Record) -> bool {
        let is_title = |cell: &String| column(cell).is_some();
        let has_several = record.cells.iter().filter(|cell| is_title(cell)).count() > 1;
        has_several || (!self.has_titles && record.cells.first().is_some_and(is_title))
    }
}

/// Whether a row at the top is a single text, such as "Staff, March 2027", above a table.
fn is_heading(record: &Record, all: &[Record]) -> bool {
    let [text] = record.cells.as_slice() else { return false };
    let below = || all.iter().skip_while(|other| other.line <= record.line);
    let is_name = user_name(text).is_ok();
    match below().take(3).find(|other| has_titles(other)) {
        _ if has_titles(record) => false,
        Some(titles) => !is_name || titles.cells.len() > 1,
        None => !is_name && below().next().is_some() && below().all(|row| row.cells.len() > 1),
    }
}
