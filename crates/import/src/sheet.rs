//! The result of reading a list.

use super::evidence::Entry;
use super::id_columns::IdColumn;
use super::person::Person;
use super::row::{Problem, SkippedRow, UserRow};
use super::table::Table;
use jiff::civil::Date;
use rustchat_chat::name::UserName;
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Sheet {
    pub rows: Vec<UserRow>,
    pub skipped: Vec<SkippedRow>,
    /// With their line numbers.
    pub problems: Vec<(u64, Problem)>,
    /// For people: what was guessed or left out.
    pub notes: Vec<String>,
    /// Whether the file seems to end within a row, as after a broken download.
    pub is_cut: bool,
    /// Whether a text file has no line break after its last row.
    pub is_unterminated: bool,
    pub origin: Origin,
    /// For the first rows whose name another row has, by line number: what `--rename` takes.
    pub selectors: BTreeMap<u64, String>,
    pub(super) id_column: IdColumn,
    /// Rows whose only problem is that an earlier row has their name, but another ID or address.
    pub(super) namesakes: Vec<UserRow>,
    /// The people in the other rows with problems, as far as they can be told.
    pub(super) rejected: Vec<Entry>,
    /// By line number. These rows are also in `problems`.
    pub(super) unclear: BTreeMap<u64, UnclearRow>,
    /// The index of each user in `rows`, while rows are being added.
    pub(super) positions: BTreeMap<UserName, usize>,
}

/// Whether an import job may date from version 0.3.0.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Origin {
    /// 0.3.0 rejected this list or command line.
    #[default]
    Newer,
    MaybeOld,
    /// Every row already has the account that 0.3.0 would make of it.
    Repeated,
}

/// A row whose only problem is an unclear status.
pub(super) struct UnclearRow {
    pub row: UserRow,
    /// False if the column seems to be about something else, such as an on-call rota.
    pub may_be_inactive: bool,
}

impl Sheet {
    pub(super) fn rename(&mut self, line: u64, name: &UserName) {
        if let Some(row) = self.rows.iter_mut().find(|row| row.line == line) {
            row.name = name.clone();
        } else if let Some(row) = self.skipped.iter_mut().find(|row| row.line == line) {
            row.name = Some(name.clone());
        }
    }

    /// Whether the last row has a problem that a cut through its last cell would explain.
    pub(super) fn has_problem_in_last_row(&self, table: &Table) -> bool {
        let Some((row, (line, problem))) = table.rows.last().zip(self.problems.last()) else {
            return false;
        };
        let index = row.cells.len() - 1;
        let cell = row.cell(index);
        let is_start = table.values(index).any(|other| other != cell && other.starts_with(cell));
        *line == row.line && (is_start || !matches!(problem, Problem::Status { .. }))
    }

    pub(super) fn add(&mut self, person: &Person<'_>, today: Date) -> Result<(), Problem> {
        let namesakes = self.namesakes.len();
        self.try_add(person, today).inspect_err(|problem| {
            if !problem.hides_person() && self.namesakes.len() == namesakes {
                self.rejected.extend(person.rejected());
            }
        })
    }

    fn try_add(&mut self, person: &Person<'_>, today: Date) -> Result<(), Problem> {
        let skipped = person.skipped(today);
        if let Err(Problem::Status { .. }) = skipped
            && let Ok(row) = person.user()
        {
            let may_be_inactive = person.may_be_inactive(today);
            self.unclear.insert(row.line, UnclearRow { row, may_be_inactive });
        }
        if let Some(skipped) = skipped? {
            let SkippedRow { line, label, reason, cause, .. } = &skipped;
            self.notes.push(format!("line {line} is skipped: {label} is {reason} ({cause})"));
            self.skipped.push(skipped);
            return Ok(());
        }
        let row = person.user()?;
        if let Some(first) = self.positions.get(&row.name).and_then(|index| self.rows.get(*index)) {
            if !row.repeats(first) {
                let problem = Problem::Twice(row.name.clone(), first.line);
                if row.identity.is_same(&first.identity) == Some(false) {
                    self.namesakes.push(row);
                }
                return Err(problem);
            }
            self.notes.push(format!("line {} repeats {}, and is left out", row.line, row.email));
            return Ok(());
        }
        if person.lacks_address() {
            let UserRow { line, name, full_name, .. } = &row;
            self.notes.push(format!("line {line} has no address: {full_name} becomes {name}"));
        }
        self.positions.insert(row.name.clone(), self.rows.len());
        self.rows.push(row);
        Ok(())
    }
}
