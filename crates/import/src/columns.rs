//! Decides what each column holds: by `--column`, else by its title, else by its cells.

use super::args::ColumnChoice;
use super::id_columns;
use super::names::{is_address, is_person, user_name};
use super::status::{Status, truth, year};
use super::table::{Table, is_capitalized};
use super::text::Record;
use super::titles::{Column, Rank, Role, meaning};
use super::unreadable::Unreadable;
use super::words::{is_same, key};
use rustchat_chat::name::UserName;
use std::collections::BTreeSet;

/// The columns that give the user name. The first filled one counts.
pub(super) const USER_SOURCES: [Role; 3] = [Role::User, Role::Email, Role::Login];
/// A title with one of these stems is above other people's addresses.
const OTHER_PEOPLE: [&str; 11] = [
    "manager",
    "supervisor",
    "reportsto",
    "boss",
    "lead",
    "mentor",
    "approver",
    "assistant",
    "sponsor",
    "emergency",
    "vorgesetz",
];
/// Under these titles, "disabled" is said of a feature.
const FEATURES: &str = "mfa 2fa 2sv factor sso vpn sync license licence billing";
/// Stems of titles that may be above the answers or dates of a status.
const LEAVING: &str = "leaver leaving left terminat offboard lastwork";
const BELONGING: &str = "employed still disabl extern";

pub(super) struct Columns<'a> {
    pub table: &'a Table,
    pub all: Vec<Column>,
    /// No row has more cells.
    pub width: usize,
}

impl<'a> Columns<'a> {
    pub(super) fn find(table: &'a Table, choices: &[ColumnChoice]) -> Result<Self, Unreadable> {
        let titled =
            |index| meaning(table.title(index)).map(|(role, rank)| Column { index, role, rank });
        let width = table.width();
        let mut columns = Self { table, all: (0..width).filter_map(titled).collect(), width };
        for choice in choices {
            columns.choose(choice)?;
        }
        columns.drop_identifiers();
        columns.guess_email()?;
        columns.check_unused()?;
        if table.titles.is_none() {
            columns.check_first_row()?;
            columns.guess_names();
        } else if columns.all.iter().all(|it| it.rank == Rank::Guessed && it.role == Role::Email) {
            // No title is known, so they are in another language.
            let named = columns.unused().find(|index| table.mostly(*index, is_person));
            columns.all.extend(named.map(|index| Column {
                index,
                role: Role::FullName,
                rank: Rank::Guessed,
            }));
        }
        columns.settle(Role::User, Self::role_of_user);
        columns.settle(Role::Name, Self::role_of_name);
        let ids = id_columns::find(table, &columns.all);
        columns.all.extend(ids);
        columns.keep_best();
        let has_both_names = columns.has(Role::FirstName) && columns.has(Role::LastName);
        if !columns.has_user_source() && !columns.has(Role::FullName) && !has_both_names {
            return Err(Unreadable::NoUserColumn(table.labels()));
        }
        Ok(columns)
    }

    pub(super) fn with(&self, role: Role) -> impl Iterator<Item = &Column> {
        self.all.iter().filter(move |column| column.role == role)
    }

    pub(super) fn has(&self, role: Role) -> bool {
        self.with(role).next().is_some()
    }

    pub(super) fn is_chosen(&self, role: Role) -> bool {
        self.with(role).any(|column| column.rank == Rank::Chosen)
    }

    pub(super) fn has_user_source(&self) -> bool {
        USER_SOURCES.into_iter().any(|role| self.has(role))
    }

    /// Empty if there is no such column.
    pub(super) fn cell<'r>(&self, record: &'r Record, role: Role) -> &'r str {
        self.with(role).next().map_or("", |column| record.cell(column.index))
    }

    pub(super) fn unused(&self) -> impl Iterator<Item = usize> {
        (0..self.width).filter(|index| self.all.iter().all(|column| column.index != *index))
    }

    fn choose(&mut self, ColumnChoice { role, title }: &ColumnChoice) -> Result<(), Unreadable> {
        let titled = (0..self.width).find(|index| is_same(title, self.table.title(*index)));
        let numbered = (0..self.width).find(|index| title.parse() == Ok(index + 1));
        let Some(index) = titled.or(numbered) else {
            return Err(Unreadable::NoColumn {
                title: title.clone(),
                columns: self.table.labels(),
            });
        };
        self.all.retain(|column| match (column.role, role) {
            _ if column.rank == Rank::Chosen => true,
            (Role::FullName, Role::FirstName | Role::LastName) => false,
            // A name or an address that gives the user name is still a name or an address.
            (titled, Role::User | Role::Id) if titled.names_person() => true,
            _ => column.index != index,
        });
        self.all.push(Column { index, role: *role, rank: Rank::Chosen });
        Ok(())
    }

    /// "User ID" and "Employee" may be above numbers.
    fn drop_identifiers(&mut self) {
        let table = self.table;
        let has_user = self.with(Role::User).any(|it| !table.mostly(it.index, is_person));
        self.all.retain(|&Column { index, role, rank }| match role {
            Role::Login if table.values(index).any(is_address) => true,
            Role::Login => !has_user && table.mostly(index, |cell| user_name(cell).is_ok()),
            Role::Name if rank != Rank::Plain => {
                !table.mostly(index, |cell| cell.contains(|c: char| c.is_ascii_digit()))
            }
            _ => true,
        });
    }

    fn guess_email(&mut self) -> Result<(), Unreadable> {
        let table = self.table;
        let is_own = |index: &usize| {
            let title = key(table.title(*index));
            !OTHER_PEOPLE.iter().any(|stem| title.contains(stem))
        };
        self.all.retain(|column| column.rank != Rank::Guessed || is_own(&column.index));
        let has_addresses = |index: &usize| table.mostly(*index, is_address);
        let mut naming = self.all.iter().filter(|column| column.role.names_person());
        if self.has(Role::Email) || naming.any(|column| has_addresses(&column.index)) {
            return Ok(());
        }
        let mut found: Vec<_> = self.unused().filter(has_addresses).filter(is_own).collect();
        // An unknown title such as "Approver" may be above other people's addresses.
        if table.titles.is_some() {
            found.retain(|index| {
                let distinct: BTreeSet<_> = table.values(*index).collect();
                !self.has_user_source() && distinct.len() == table.values(*index).count()
            });
        }
        if let [index] = found[..] {
            self.all.push(Column { index, role: Role::Email, rank: Rank::Guessed });
        } else if !found.is_empty() && !self.has_user_source() {
            let labels = found.into_iter().map(|index| table.label(index));
            return Err(Unreadable::SeveralAddresses(labels.collect()));
        }
        Ok(())
    }

    /// Without titles, the names are in the first columns that have no address and no number.
    fn guess_names(&mut self) {
        let table = self.table;
        let is_text = |cell: &str| cell.contains(char::is_alphabetic) && !is_address(cell);
        let texts: Vec<_> = self.unused().filter(|index| table.mostly(*index, is_text)).collect();
        let is_part = |index| {
            table.mostly(index, |cell| is_word(cell) && Status::of_word(cell) == Status::Unknown)
        };
        let has_name = self.has(Role::FullName) || self.has(Role::FirstName);
        let starts_with_user = self.all.iter().any(|it| it.index == 0 && it.role.names_person());
        let is_list_of_people = self.width == 1
            && table.values(0).any(|cell| !is_address(cell))
            && table.values(0).all(|cell| cell.contains(' ') || is_address(cell));
        let guessed = match texts[..] {
            [0, ..] if self.has(Role::FullName) => vec![(0, Role::User)],
            _ if has_name => vec![],
            _ if is_list_of_people => {
                vec![(0, Role::FullName)]
            }
            [first, ..] if table.mostly(first, is_person) => vec![(first, Role::FullName)],
            _ if !self.has_user_source() => {
                // A third cell may be a password, or the rest of a name with a comma.
                self.width = self.all.iter().map(|column| column.index + 1).fold(2, usize::max);
                vec![(0, Role::User), (1, Role::FullName)]
            }
            [first, last, ..] if last == first + 1 && is_part(first) && is_part(last) => {
                vec![(first, Role::FirstName), (last, Role::LastName)]
            }
            _ if starts_with_user && self.width == 2 => vec![(1, Role::FullName)],
            _ if starts_with_user => {
                let named = texts.iter().find(|index| table.mostly(**index, is_person));
                Vec::from_iter(named.map(|index| (*index, Role::FullName)))
            }
            [first, second, ..] if table.mostly(second, is_person) => {
                vec![(first, Role::User), (second, Role::FullName)]
            }
            [first, ..] => vec![(first, Role::Name)],
            [] => vec![],
        };
        for (index, role) in guessed {
            if index < table.width() && self.unused().any(|unused| unused == index) {
                self.all.push(Column { index, role, rank: Rank::Plain });
            }
        }
    }

    /// Refuses a first row that may be no person's: `Worker,Unit`, or one unlike the rest.
    fn check_first_row(&self) -> Result<(), Unreadable> {
        let Some((row, below)) = self.table.rows.split_first() else { return Ok(()) };
        let first = row.cell(0);
        let second = row.cell(1);
        let is_chosen = self.all.iter().any(|it| it.rank == Rank::Chosen && it.role.names_person());
        let is_user = first == first.to_lowercase() || key(second).contains(&key(first));
        if is_chosen || is_user || row.filled().any(|cell| cell.contains('@')) {
            return Ok(());
        }
        let differs = |other: &Record| match other.cell(0) {
            cell if second.is_empty() => is_address(cell) && !cell.contains(' '),
            cell => UserName::exact(cell).is_ok(),
        };
        if !below.is_empty() && below.iter().all(differs) {
            return Err(Unreadable::MaybeTitles(row.line));
        }
        if is_word(first) && is_word(second) && !self.has(Role::Email) {
            return Err(Unreadable::TwoWords(row.line));
        }
        Ok(())
    }

    fn settle(&mut self, role: Role, decide: fn(&Self, Column) -> Role) {
        let settled = |&column: &Column| {
            let is_open = column.role == role && column.rank != Rank::Chosen;
            if is_open { Column { role: decide(self, column), ..column } } else { column }
        };
        self.all = self.all.iter().map(settled).collect();
    }

    /// Okta's reports have the full name under "User".
    fn role_of_user(&self, Column { index, .. }: Column) -> Role {
        let is_full_name = |cell: &str| cell.contains(' ') && !cell.contains('@');
        let has_login = self.with(Role::User).any(|it| self.table.mostly(it.index, is_address));
        let has_full_names = if has_login {
            self.table.values(index).any(is_full_name) && !self.table.mostly(index, is_address)
        } else {
            self.table.mostly(index, |cell| is_person(cell) && cell != cell.to_lowercase())
        };
        if has_full_names { Role::FullName } else { Role::User }
    }

    fn role_of_name(&self, Column { index, rank, .. }: Column) -> Role {
        let rows = &self.table.rows;
        let complements = |part, missing| {
            let includes_part = |row: &&Record| {
                row.cell(index).contains(' ') && row.cell(index).contains(self.cell(row, part))
            };
            let is_whole = 2 * rows.iter().filter(includes_part).count() > rows.len();
            self.has(part) && !self.has(missing) && !is_whole
        };
        let names_user = if self.has_user_source() {
            let is_user_name = |row: &Record| UserName::fold(row.cell(index)).is_ok();
            rank == Rank::Plain && !self.has(Role::User) && rows.iter().all(is_user_name)
        } else {
            !self.table.mostly(index, is_person)
        };
        // In `alee,Lee`, a first name would have a capital letter, too.
        let has_logins = names_user
            && rows.iter().all(|row| {
                UserName::exact(row.cell(index)).is_ok()
                    && is_capitalized(self.cell(row, Role::LastName))
            });
        if complements(Role::FirstName, Role::LastName) {
            Role::LastName
        } else if !has_logins && complements(Role::LastName, Role::FirstName) {
            Role::FirstName
        } else if names_user {
            Role::User
        } else {
            Role::FullName
        }
    }

    /// Refuses a list that may have a status under an unknown title.
    fn check_unused(&self) -> Result<(), Unreadable> {
        match self.unused().find(|index| self.may_be_status(*index)) {
            Some(index) => Err(Unreadable::MaybeStatus(self.table.label(index))),
            None => Ok(()),
        }
    }

    fn may_be_status(&self, index: usize) -> bool {
        let table = self.table;
        let title = key(table.title(index));
        let has_stem = |stems: &str| stems.split(' ').any(|stem| title.contains(stem));
        let has_status = self.has(Role::Status) || self.has(Role::Inactive);
        let skips = |row: &Record| {
            let cell = row.cell(index);
            // `guest,Guest` is a user, and directories list many features as disabled.
            let is_name = table.titles.is_none() && is_same(cell, row.cell(0));
            let is_feature = has_status && is_same(cell, "disabled");
            !is_name && !is_feature && matches!(Status::of_word(cell), Status::Skipped(_))
        };
        let has_words = table.mostly(index, |cell| Status::of_word(cell) != Status::Unknown)
            && table.rows.iter().any(skips);
        let has_dates = has_stem(LEAVING) && table.mostly(index, |cell| year(cell).is_some());
        let asks = has_stem(LEAVING) || (!has_status && has_stem(BELONGING));
        let has_answers = asks && table.mostly(index, |cell| truth(cell).is_some());
        !has_stem(FEATURES) && (has_words || has_dates || has_answers)
    }

    fn keep_best(&mut self) {
        self.all.retain(|column| column.role != Role::Ignore);
        self.all.sort_by_key(|column| (column.role, column.rank, column.index));
        self.all.dedup_by(|column, better| {
            let adds_up = column.role.is_status()
                || matches!(column.role, Role::Login | Role::Rooms | Role::Id);
            column.role == better.role && !adds_up
        });
    }
}

/// Whether this is one word with a capital letter, as a first name or a title is.
fn is_word(cell: &str) -> bool {
    let is_letter = |c: char| c.is_alphabetic() || "-'’".contains(c);
    cell.contains(char::is_lowercase) && is_capitalized(cell) && cell.chars().all(is_letter)
}
