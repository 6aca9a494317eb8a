//! The result of reading a list.

use super::person::Person;
use super::row::{Problem, SkippedRow, UserRow};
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

    pub(super) fn add(&mut self, person: &Person<'_>, today: Date) -> Result<(), Problem> {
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
        // Numbering namesakes would swap their accounts when the next export has another order.
        if let Some(first) = self.positions.get(&row.name).and_then(|index| self.rows.get(*index)) {
            if !row.repeats(first) {
                return Err(Problem::Twice(row.name, first.line));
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
