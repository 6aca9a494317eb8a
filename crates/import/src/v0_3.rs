//! Reads a list by the rules of version 0.3.0, to find out which accounts that version made of it.
//! These rules are frozen, so they share no titles or heuristics with the current reader.

use super::identity::Identity;
use super::placeholder::is_placeholder;
use super::row::{Password, UserRow};
use super::text::{self, Record};
use encoding_rs::Encoding;
use rustchat_chat::name::UserName;
use rustchat_chat::users::password::check_length;
use rustchat_chat::users::tokens::check_label;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Column {
    User,
    Name,
    FullName,
    FirstName,
    LastName,
    Email,
    Password,
}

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

/// Rows by line number.
pub(super) type Rows = BTreeMap<u64, UserRow>;

#[derive(Default)]
pub(super) struct Reading {
    /// All rows, if 0.3.0 accepted the list.
    pub accepted: Option<Rows>,
    /// Each row as 0.3.0 read it in isolation. Rows added since then do not affect it.
    pub isolated: Rows,
}

pub(super) fn read(bytes: &[u8], encoding: Option<&'static Encoding>) -> Reading {
    let Ok((text, _)) = text::decode(bytes, encoding) else { return Reading::default() };
    let readings = text::tables(&text).map_while(Result::ok).map(|records| read_table(&records));
    readings
        .min_by_key(|it| Reverse((it.isolated.len(), it.accepted.is_some())))
        .unwrap_or_default()
}

fn read_table(mut records: &[Record]) -> Reading {
    while let [first, below @ ..] = records
        && is_heading(first, below)
    {
        records = below;
    }
    let titles = records.first().filter(|first| has_titles(first));
    let records = &records[usize::from(titles.is_some())..];
    let columns = Columns::new(titles, records);
    let rows: Rows = records.iter().filter_map(|it| Some((it.line, columns.row(it)?))).collect();
    let names: BTreeSet<_> = rows.values().map(|row| &row.name).collect();
    let is_whole = !records.iter().any(Record::has_long_cell);
    let is_accepted = is_whole && !records.is_empty() && names.len() == records.len();
    let lenient = Columns::new(titles, &[]);
    let isolated = |it: &Record| Some((it.line, lenient.row(it).or_else(|| columns.row(it))?));
    Reading {
        accepted: is_accepted.then_some(rows),
        isolated: records.iter().filter_map(isolated).collect(),
    }
}

struct Columns {
    all: Vec<Option<Column>>,
    has_titles: bool,
}

impl Columns {
    fn new(titles: Option<&Record>, rows: &[Record]) -> Self {
        let Some(titles) = titles else {
            return Self {
                all: vec![Some(Column::User), Some(Column::FullName)],
                has_titles: false,
            };
        };
        let all = titles.cells.iter().map(|title| column(title)).collect();
        let mut columns = Self { all, has_titles: true };
        let has = |column| columns.all.contains(&Some(column));
        let is_user_name = |row: &Record| UserName::fold(columns.cell(row, Column::Name)).is_ok();
        let meaning = if has(Column::FirstName) && !has(Column::LastName) {
            Column::LastName
        } else if has(Column::User) || (has(Column::Email) && !rows.iter().all(is_user_name)) {
            Column::FullName
        } else {
            Column::User
        };
        for column in columns.all.iter_mut().flatten().filter(|it| **it == Column::Name) {
            *column = meaning;
        }
        columns
    }

    fn cell<'a>(&self, record: &'a Record, column: Column) -> &'a str {
        self.all.iter().position(|it| *it == Some(column)).map_or("", |index| record.cell(index))
    }

    fn row(&self, record: &Record) -> Option<UserRow> {
        let cell = |column| self.cell(record, column);
        let user = match cell(Column::User) {
            "" => cell(Column::Email),
            user => user,
        };
        let name = user_name(user)?;
        let repeats_titles = record.filled().filter_map(column).count() > 1
            || (!self.has_titles && column(record.cell(0)).is_some());
        if repeats_titles || record.cells.len() > self.all.len() {
            return None;
        }
        let full_name = match cell(Column::FullName) {
            "" => [cell(Column::FirstName), cell(Column::LastName)].join(" ").trim().to_owned(),
            whole => whole.to_owned(),
        };
        check_label(&full_name).ok()?;
        let password = match cell(Column::Password) {
            "" => Password::Missing,
            given if check_length(given).is_err() => return None,
            // The one deviation: 0.3.0 made `****` a password.
            given if is_placeholder(given) => Password::Placeholder,
            given => Password::Given(given.to_owned()),
        };
        let email = if mailbox(user).is_some() { user } else { cell(Column::Email) };
        Some(UserRow {
            line: record.line,
            name,
            full_name,
            email: email.to_owned(),
            password,
            rooms: BTreeSet::new(),
            invalid_rooms: Vec::new(),
            identity: Identity::default(),
        })
    }
}

fn column(title: &str) -> Option<Column> {
    if !title.chars().all(|c| c.is_alphabetic() || " _-:*".contains(c)) {
        return None;
    }
    let letters: String = title.to_lowercase().chars().filter(|c| c.is_alphabetic()).collect();
    let found = TITLES.iter().find(|(_, titles)| titles.split(' ').any(|it| it == letters));
    found.map(|(column, _)| *column)
}

fn has_titles(record: &Record) -> bool {
    let mut known = record.filled().filter_map(column);
    known.any(|it| matches!(it, Column::User | Column::Name | Column::Email))
}

fn is_heading(record: &Record, below: &[Record]) -> bool {
    let [text] = record.cells.as_slice() else { return false };
    let is_name = user_name(text).is_some();
    match below.iter().take(3).find(|other| has_titles(other)) {
        _ if has_titles(record) => false,
        Some(titles) => !is_name || titles.cells.len() > 1,
        None => !is_name && !below.is_empty() && below.iter().all(|row| row.cells.len() > 1),
    }
}

fn user_name(cell: &str) -> Option<UserName> {
    let text = mailbox(cell).unwrap_or(cell).trim_start_matches('@');
    UserName::fold(text).ok().filter(|name| !name.is_reserved())
}

fn mailbox(cell: &str) -> Option<&str> {
    let (mailbox, domain) = cell.split_once('@')?;
    let is_domain = domain.chars().all(|c| c.is_alphanumeric() || ".-".contains(c));
    (is_domain && !mailbox.is_empty()).then_some(mailbox)
}
