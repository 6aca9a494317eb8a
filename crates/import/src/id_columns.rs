//! Finds the columns with IDs that stay the same when a person is renamed.

use super::identity::ID_COLUMNS;
use super::names::is_address;
use super::table::Table;
use super::titles::{Column, Rank, Role};
use super::words::{is_listed, key};

/// A directory never reuses these.
const OF_DIRECTORIES: &str = "objectguid guid uuid entryuuid objectsid sid objectid objektid \
    immutableid uniqueid externalid externaldirectoryobjectid directoryid entraid azureadobjectid \
    oktaid googleid slackid userid memberid accountid personid benutzerid";
const OF_EMPLOYERS: &str = "employee employeeid employeenumber employeeno employeenr empid empno \
    staffid staffnumber staffno workerid personnelnumber personnelno payrollnumber personalnummer \
    personalnr mitarbeiternummer mitarbeiterid matricule numerodeempleado personeelsnummer";
/// In a list that somebody has typed, this may be above row numbers.
const UNNAMED: &str = "id";
/// These may stand before a title: `profile.employeeNumber`, "Slack user ID".
const QUALIFIERS: &str = "profile user okta entra azure google slack ad";

/// The column with the list's most reliable IDs.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum IdColumn {
    /// Its title or `--column` says that it has IDs.
    #[default]
    Named,
    /// Its title is only "ID".
    Unnamed,
    /// The same, and it counts the rows.
    RowNumbers,
}

/// Returns the ID columns to add to `known`, the most reliable first.
pub(super) fn find(table: &Table, known: &[Column]) -> Vec<Column> {
    let chosen = || known.iter().filter(|column| column.rank == Rank::Chosen);
    if chosen().any(|column| column.role == Role::Id) {
        return Vec::new();
    }
    let is_ignored = |index| chosen().any(|it| it.index == index && it.role == Role::Ignore);
    // Under "User ID", there may be login names, which a company gives out again.
    let is_id = |cell: &str| cell.contains(|c: char| c.is_ascii_digit()) && !is_address(cell);
    let column = |index| Some(Column { index, role: Role::Id, rank: rank(table.title(index))? });
    let mut found: Vec<_> = (0..table.width()).filter_map(column).collect();
    found.retain(|column| !is_ignored(column.index) && table.mostly(column.index, is_id));
    found.sort_by_key(|column| column.rank);
    found.truncate(ID_COLUMNS);
    found
}

fn rank(title: &str) -> Option<Rank> {
    let title = key(title.split(['[', '(']).next().unwrap_or(title));
    let shortened = QUALIFIERS.split(' ').filter_map(|qualifier| title.strip_prefix(qualifier));
    let lists =
        [(OF_DIRECTORIES, Rank::Plain), (OF_EMPLOYERS, Rank::Further), (UNNAMED, Rank::Guessed)];
    std::iter::once(title.as_str()).chain(shortened).find_map(|title| {
        lists.into_iter().find(|(titles, _)| is_listed(titles, title)).map(|(_, rank)| rank)
    })
}

/// Classifies the first ID column by how far it can be trusted.
pub(super) fn kind(table: &Table, first: Option<&Column>) -> IdColumn {
    let Some(column) = first.filter(|it| it.rank == Rank::Guessed) else { return IdColumn::Named };
    let counts_from = |start: usize| {
        table.values(column.index).zip(start..).all(|(cell, number)| cell.parse() == Ok(number))
    };
    if counts_from(0) || counts_from(1) { IdColumn::RowNumbers } else { IdColumn::Unnamed }
}
