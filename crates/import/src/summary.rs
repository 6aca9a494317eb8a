//! Says which column became what.

use super::args::SheetArgs;
use super::columns::{Columns, USER_SOURCES};
use super::names::is_address;
use super::person::{EVERYBODY, Person};
use super::row::Problem;
use super::sheet::Sheet;
use super::status::Status;
use super::titles::{Column, Role};
use super::words::{is_listed, key};
use std::collections::BTreeMap;

/// More columns than this are counted instead of named when they are left out.
const NAMED_UNUSED: usize = 5;
/// So many namesakes get advice. An error lists no more problems.
const ADVISED: usize = 20;
const UNLICENSED: &str = "unlicensed nichtlizenziert sanslicence sinlicencia";

pub(super) fn notes(columns: &Columns<'_>) -> Vec<String> {
    [Some(used(columns)), Some(unused(columns)), unlicensed(columns)]
        .into_iter()
        .flatten()
        .collect()
}

/// These are no errors, since a nightly import outlasts the people that its options name.
pub(super) fn idle_options(columns: &Columns<'_>, args: &SheetArgs) -> Vec<String> {
    let is_idle = |typed: &&String| {
        let mut people = columns.table.rows.iter().map(|row| Person::new(row, columns, args));
        !people.any(|person| person.is_meant_by(typed) || person.has_status(typed))
    };
    let options = args.inactive.iter().chain(args.renames.iter().map(|rename| &rename.person));
    let options = options.chain(args.same_person.iter().filter(|typed| *typed != EVERYBODY));
    let warning = |typed| format!("warning: no row has the status, address or name {typed:?}");
    options.filter(is_idle).map(warning).collect()
}

/// For rows whose name an earlier row has, a text that means that row and none of its namesakes.
pub(super) fn selectors(
    sheet: &Sheet,
    columns: &Columns<'_>,
    args: &SheetArgs,
) -> BTreeMap<u64, String> {
    let rows = &columns.table.rows;
    let person = |line: u64| {
        let index = rows.binary_search_by_key(&line, |row| row.line).ok()?;
        Some(Person::new(rows.get(index)?, columns, args))
    };
    let clashes = || {
        sheet.problems.iter().filter_map(|(line, problem)| match problem {
            Problem::Twice(name, first) => Some((*line, name, *first)),
            _ => None,
        })
    };
    let selector = |(line, name, first)| {
        let active = clashes().filter(|other| other.0 != line && other.1 == name).map(|it| it.0);
        let skipped = sheet.skipped.iter().filter(|row| row.name.as_ref() == Some(name));
        let lines = [first].into_iter().chain(active).chain(skipped.map(|row| row.line));
        let rivals: Vec<_> = lines.take(ADVISED).filter_map(person).collect();
        let is_own = |text: &String| rivals.iter().all(|rival| !rival.is_meant_by(text));
        Some((line, person(line)?.selectors().find(is_own)?))
    };
    clashes().take(ADVISED).filter_map(selector).collect()
}

fn used(columns: &Columns<'_>) -> String {
    let table = columns.table;
    let is_part = |column: &Column| matches!(column.role, Role::FirstName | Role::LastName);
    let is_source = |column: &Column| USER_SOURCES.contains(&column.role);
    let has_addresses =
        |column: &Column| is_source(column) && table.mostly(column.index, is_address);
    let is_status = |column: &Column| match column.role {
        Role::Remark => table.values(column.index).any(|it| Status::of_word(it) != Status::Unknown),
        role => role.is_status(),
    };
    let of_role = |role| labels(columns, |column| column.role == role, ", ");
    let full_name = of_role(Role::FullName).or_else(|| labels(columns, is_part, " + "));
    let user = of_role(Role::User).or_else(|| labels(columns, is_source, " or "));
    let uses = [
        ("user", user.or_else(|| full_name.clone())),
        ("full name", full_name),
        ("email", of_role(Role::Email).or_else(|| labels(columns, has_addresses, " or "))),
        ("ID", of_role(Role::Id)),
        ("password", of_role(Role::Password)),
        ("rooms", of_role(Role::Rooms)),
        ("status", labels(columns, is_status, ", ")),
    ];
    let uses = uses.into_iter().filter_map(|(role, labels)| Some(format!("{role} = {}", labels?)));
    format!("columns: {}", uses.collect::<Vec<_>>().join("; "))
}

/// Empty columns are not worth naming.
fn labels(
    columns: &Columns<'_>,
    is_meant: impl Fn(&Column) -> bool,
    joint: &str,
) -> Option<String> {
    let meant = columns.all.iter().filter(|column| is_meant(column));
    let filled = meant.filter(|column| columns.table.values(column.index).next().is_some());
    let labels: Vec<_> = filled.map(|column| columns.table.label(column.index)).collect();
    (!labels.is_empty()).then(|| labels.join(joint))
}

fn unused(columns: &Columns<'_>) -> String {
    let filled = columns.unused().filter(|index| columns.table.values(*index).next().is_some());
    let labels: Vec<_> = filled.map(|index| columns.table.label(index)).collect();
    let left_out = match labels.len() {
        0 => String::new(),
        1..=NAMED_UNUSED => format!("columns left out: {}; ", labels.join(", ")),
        count => format!("{count} columns are left out; "),
    };
    format!("{left_out}--column ROLE=TITLE chooses another column")
}

/// Microsoft 365's export does not tell a shared mailbox from a person without a licence.
fn unlicensed(columns: &Columns<'_>) -> Option<String> {
    columns.unused().find_map(|index| {
        let value = columns.table.values(index).find(|cell| is_listed(UNLICENSED, &key(cell)))?;
        let label = columns.table.label(index);
        Some(format!(
            "rows with {value:?} may be shared mailboxes; --column type={label} --inactive \
             {value:?} skips them"
        ))
    })
}
