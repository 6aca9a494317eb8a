//! Reads one row, once the columns are known.

use super::args::{Rename, SheetArgs};
use super::cell::unescape;
use super::columns::{Columns, USER_SOURCES};
use super::evidence::{Entry, Listing};
use super::identity::{ID_COLUMNS, Identity, Naming};
use super::names::{
    Address, is_address, is_person, user_name, user_name_of_person, without_bullet,
};
use super::placeholder::is_placeholder;
use super::row::{Password, Problem, SkipReason, SkippedRow, UserRow};
use super::status::{Status, is_about_access, truth};
use super::table::may_exclude;
use super::text::Record;
use super::titles::{Column, Rank, Role, meaning};
use super::words::{is_same, unaccented};
use jiff::civil::Date;
use rustchat_chat::name::{NameError, RoomName, UserName};
use rustchat_chat::users::password::check_length;
use rustchat_chat::users::tokens::check_label;
use std::collections::BTreeSet;

/// Parts of names and addresses, in lower case, and the status that each stands for.
const MARKS: [(&str, &str); 5] = [
    ("#ext#", "guest"),
    ("slackbot", "bot"),
    ("@slack-bots.com", "bot"),
    ("synchronization service account", "bot"),
    // Entra's template comes with such a row.
    ("example: ", "bot"),
];

/// So many invalid room names of a row are reported.
const INVALID_ROOMS: usize = 3;

/// The value of `--same-person` for all rows. It is a reserved name.
pub(super) const EVERYBODY: &str = "all";

pub(super) struct Person<'a> {
    record: &'a Record,
    columns: &'a Columns<'a>,
    args: &'a SheetArgs,
    /// The cells that can give the user name, the best first.
    sources: Vec<String>,
    full_name: String,
    email: String,
}

impl<'a> Person<'a> {
    pub(super) fn new(record: &'a Record, columns: &'a Columns<'a>, args: &'a SheetArgs) -> Self {
        let cell = |role| unescape(columns.cell(record, role));
        let mut sources = Vec::new();
        for column in USER_SOURCES.into_iter().flat_map(|role| columns.with(role)) {
            let text = unescape(record.cell(column.index));
            // Without titles, the first column may mix addresses with user names such as `admin`.
            let is_mixed = columns.table.titles.is_none() && column.index == 0;
            let may_be_remark = column.role == Role::Email && !is_mixed;
            let is_remark = may_be_remark && !text.contains('@') && is_placeholder(&text);
            if !text.is_empty() && !is_remark {
                sources.push(text);
            }
        }
        let email = cell(Role::Email);
        let address = [&email].into_iter().chain(&sources).find_map(|text| Address::parse(text));
        let parts = format!("{} {}", cell(Role::FirstName), cell(Role::LastName));
        let beside_address = address.as_ref().map_or("", |address| address.full_name);
        let whole = cell(Role::FullName);
        let names = [whole.as_str(), parts.trim(), beside_address];
        let mut full_name = names.into_iter().find(|it| !it.is_empty()).unwrap_or("").to_owned();
        let mut email = address.map_or(email.as_str(), |address| address.email).to_owned();
        // One column may mix "Ann Lee" with "Bob Ng <bob@example.org>".
        if columns.table.width() == 1 {
            if let Some(address) = Address::parse(&whole) {
                full_name = address.full_name.to_owned();
                email = address.email.to_owned();
                sources = vec![email.clone()];
            } else if is_person(&email) && !email.contains('.') {
                full_name = std::mem::take(&mut email);
                sources.clear();
            } else {
                full_name = without_bullet(&full_name).to_owned();
            }
        }
        if (columns.table.titles.is_none() || sources.is_empty()) && !is_address(&email) {
            email.clear();
        }
        Self { record, columns, args, sources, full_name, email }
    }

    /// Whether the user name is made of the full name, unlike those of the other rows.
    pub(super) fn lacks_address(&self) -> bool {
        self.sources.is_empty() && self.columns.has_user_source()
    }

    /// `None` for an active person.
    pub(super) fn skipped(&self, today: Date) -> Result<Option<SkippedRow>, Problem> {
        if self.record.is_cut && self.record.filled().any(|cell| cell.contains('\n')) {
            return Err(Problem::Quote);
        }
        if self.has_titles() {
            return Err(Problem::Titles);
        }
        if self.record.cells.len() > self.columns.width {
            return Err(Problem::Cells);
        }
        let reasons = self.skip_reasons(today)?;
        let is_guest = reasons.iter().any(|(reason, _)| *reason == SkipReason::Guest);
        let Some((reason, cause)) = reasons.into_iter().next() else { return Ok(None) };
        // The part before the @ of an outsider's address may be an employee's user name.
        let is_outsider = is_guest && !self.columns.has(Role::User);
        let name = if is_outsider { None } else { self.name().ok() };
        Ok(Some(SkippedRow {
            line: self.record.line,
            name,
            full_name: self.full_name.clone(),
            label: self.label().to_owned(),
            reason,
            cause,
            identity: self.identity(),
        }))
    }

    pub(super) fn user(&self) -> Result<UserRow, Problem> {
        let name = self.name()?;
        check_label(&self.full_name).map_err(|_| Problem::FullName)?;
        let (rooms, invalid_rooms) = self.rooms();
        Ok(UserRow {
            line: self.record.line,
            name,
            full_name: self.full_name.clone(),
            email: self.email.clone(),
            password: self.password()?,
            rooms,
            invalid_rooms,
            identity: self.identity(),
        })
    }

    /// The entry for a row with a problem. `None` if the row has no user name, ID or address.
    pub(super) fn rejected(&self) -> Option<Entry> {
        let entry = Entry {
            line: self.record.line,
            name: self.name().ok(),
            full_name: self.full_name.clone(),
            identity: self.identity(),
            listing: Listing::Rejected,
        };
        (entry.name.is_some() || entry.identity.has_key()).then_some(entry)
    }

    fn label(&self) -> &str {
        self.sources.first().unwrap_or(&self.full_name)
    }

    /// The title and the cell of each ID.
    fn ids(&self) -> impl Iterator<Item = (&str, &str)> {
        let indexes = self.columns.with(Role::Id).take(ID_COLUMNS).map(|column| column.index);
        let ids = indexes.map(|index| (self.columns.table.title(index), self.record.cell(index)));
        // Among numbers, a word such as "contractor" identifies nobody.
        let allows_words = self.columns.is_chosen(Role::Id);
        ids.filter(move |(_, cell)| {
            cell.contains(|c: char| c.is_ascii_digit()) || (allows_words && !is_placeholder(cell))
        })
    }

    fn identity(&self) -> Identity {
        let address = is_address(&self.email).then_some(self.email.as_str());
        let mut identity = Identity::new(self.ids(), address, &self.full_name);
        identity.naming = match self.sources.first() {
            _ if self.rename().is_some() => Naming::Chosen,
            Some(text) if !is_address(text) => Naming::Listed,
            _ => Naming::Derived,
        };
        let confirms = |typed: &String| typed == EVERYBODY || self.is_meant_by(typed);
        identity.is_confirmed = self.args.same_person.iter().any(confirms);
        identity
    }

    /// The texts by which an option can name this row, those that outlast more changes first.
    pub(super) fn selectors(&self) -> impl Iterator<Item = String> {
        let is_changing = |role: Role| role == Role::Password || role.is_status();
        let is_shown = move |index: &usize| {
            !self.columns.all.iter().any(|it| it.index == *index && is_changing(it.role))
                && !matches!(meaning(self.columns.table.title(*index)), Some((Role::Password, _)))
        };
        let cells = (0..self.record.cells.len()).filter(is_shown).map(|it| self.record.cell(it));
        let details = self.ids().map(|(_, id)| id).chain(cells).filter(|cell| !cell.is_empty());
        let details = details.map(str::to_owned).chain([format!("line {}", self.record.line)]);
        let address = is_address(&self.email).then(|| self.email.clone());
        address.into_iter().chain(details.map(|detail| format!("{}/{detail}", self.label())))
    }

    /// Whether this row repeats titles, which would become a user.
    fn has_titles(&self) -> bool {
        if self.record.filled().any(is_address) {
            return false;
        }
        let Some(titles) = &self.columns.table.titles else {
            return matches!(meaning(self.record.cell(0)), Some((_, Rank::Plain)));
        };
        let naming = self.columns.all.iter().filter(|column| column.role.names_person());
        let meanings = naming.filter_map(|column| meaning(self.record.cell(column.index)));
        (titles.cells.len() > 1 && titles.cells == self.record.cells)
            || meanings.filter(|(_, rank)| *rank == Rank::Plain).count() > 1
    }

    fn texts(&self) -> impl Iterator<Item = &String> {
        self.sources.iter().chain([&self.email, &self.full_name]).filter(|text| !text.is_empty())
    }

    /// Accepts an address, an ID or a name, which may be followed by `/CELL` or `/line NUMBER`.
    pub(super) fn is_meant_by(&self, typed: &str) -> bool {
        let has_detail = |detail: &str| {
            is_same(detail, &format!("line {}", self.record.line))
                || self.record.filled().any(|cell| is_same(detail, cell))
        };
        let mut splits = typed.match_indices('/').map(|(at, _)| (&typed[..at], &typed[at + 1..]));
        self.is_called(typed)
            || splits.any(|(who, detail)| self.is_called(who) && has_detail(detail))
    }

    fn is_called(&self, typed: &str) -> bool {
        // A short number is more likely a status, as in `--inactive 3`.
        let is_id = |(_, id)| typed.len() > 2 && is_same(typed, id);
        self.texts().any(|text| is_same(typed, text))
            || self.ids().any(is_id)
            || self.listed_name().is_ok_and(|name| is_same(typed, name.as_str()))
    }

    fn rename(&self) -> Option<&Rename> {
        self.args.renames.iter().find(|rename| self.is_meant_by(&rename.person))
    }

    fn name(&self) -> Result<UserName, Problem> {
        self.rename().map_or_else(|| self.listed_name(), |rename| Ok(rename.name.clone()))
    }

    fn listed_name(&self) -> Result<UserName, Problem> {
        match self.sources.first() {
            Some(text) if self.columns.is_chosen(Role::User) && is_person(text) => {
                user_name_of_person(text)
            }
            Some(text) if self.is_mistyped_address(text) => Err(Problem::Address(text.clone())),
            Some(text) => user_name(text),
            None if self.columns.has(Role::User) => Err(Problem::NoName),
            None if self.may_be_heading() => Err(Problem::MaybeHeading(self.full_name.clone())),
            None if is_person(&self.full_name) => user_name_of_person(&self.full_name),
            None => Err(Problem::NoAddress),
        }
    }

    fn may_be_heading(&self) -> bool {
        let is_lone = self.lacks_address() && self.record.filled().eq([self.full_name.as_str()]);
        is_lone && (self.columns.width > 2 || may_exclude(&self.full_name))
    }

    /// Without its `@`, an address would be a valid user name.
    fn is_mistyped_address(&self, text: &str) -> bool {
        let has_addresses =
            |column: &Column| self.columns.table.values(column.index).any(is_address);
        text == self.email && !is_address(text) && self.columns.with(Role::Email).any(has_addresses)
    }

    /// Returns each reason with the text that shows it. A clear reason outweighs an unknown status.
    fn skip_reasons(&self, today: Date) -> Result<Vec<(SkipReason, String)>, Problem> {
        if self.args.inactive.iter().any(|typed| self.is_meant_by(typed)) {
            return Ok(vec![(SkipReason::Inactive, "--inactive".to_owned())]);
        }
        // `--active Guest` does not mean the account of that name.
        let mut people =
            self.args.active.iter().filter(|it| Status::of_word(it) == Status::Unknown);
        if people.any(|typed| self.is_meant_by(typed)) {
            return Ok(Vec::new());
        }
        let mut reasons = Vec::new();
        for (mark, word) in MARKS {
            if self.texts().any(|text| text.to_lowercase().contains(mark))
                && let Status::Skipped(reason) =
                    self.chosen_status(word).unwrap_or_else(|| Status::of_word(word))
            {
                reasons.push((reason, format!("{:?} in the name", mark.trim())));
            }
        }
        let mut doubt = None;
        for (column, value) in self.statuses() {
            let label = self.columns.table.label(column.index);
            match self.chosen_status(value).unwrap_or_else(|| self.status(column, value, today)) {
                Status::Active => {}
                Status::Skipped(reason) => reasons.push((reason, format!("{label} is {value:?}"))),
                Status::Unknown => {
                    doubt = Some(Problem::Status { column: label, value: value.to_owned() })
                }
            }
        }
        reasons.sort();
        match doubt {
            Some(problem) if reasons.is_empty() => Err(problem),
            _ => Ok(reasons),
        }
    }

    /// Whether an unclear status is in a column that seems to say who may have an account.
    pub(super) fn may_be_inactive(&self, today: Date) -> bool {
        self.statuses().any(|(column, value)| {
            let mut cells = std::iter::once(value).chain(self.columns.table.values(column.index));
            self.status(column, value, today) == Status::Unknown
                && (column.role != Role::Status || cells.any(is_about_access))
        })
    }

    fn chosen_status(&self, value: &str) -> Option<Status> {
        let is_among = |options: &[String]| options.iter().any(|typed| is_same(typed, value));
        if is_among(&self.args.inactive) {
            return Some(Status::INACTIVE);
        }
        is_among(&self.args.active).then_some(Status::Active)
    }

    /// The cells of statuses, and remarks in names: "Cy Roe (left)".
    fn statuses(&self) -> impl Iterator<Item = (Column, &str)> {
        self.columns.all.iter().filter_map(|&column| {
            let cell = self.record.cell(column.index);
            if !column.role.names_person() {
                return column.role.is_status().then_some((column, cell));
            }
            let remark = cell.split(['(', ')', '[', ']']).nth(1)?;
            Some((Column { role: Role::Remark, ..column }, remark))
        })
    }

    pub(super) fn has_status(&self, typed: &str) -> bool {
        self.statuses().any(|(_, value)| is_same(typed, value))
    }

    fn status(&self, column: Column, value: &str, today: Date) -> Status {
        let of = |cell| Status::of(column.role, cell, today);
        let mut values = self.columns.table.values(column.index).peekable();
        let is_ambiguous = match value {
            _ if column.role != Role::Status => false,
            // Among ticks, an empty cell or a cross may mean "no".
            "" => values.peek().is_some() && values.all(|it| truth(it) == Some(true)),
            "x" | "X" => values.any(|it| !is_same(it, value) && of(it) == Status::Active),
            // Beside "A", "T" is "terminated".
            _ => value.len() == 1 && values.any(|it| truth(it).is_none()),
        };
        if is_ambiguous { Status::Unknown } else { of(value) }
    }

    fn password(&self) -> Result<Password, Problem> {
        let is_hash = !self.columns.cell(self.record, Role::HashFunction).is_empty();
        // A password is never escaped, so an apostrophe is part of it.
        match self.columns.cell(self.record, Role::Password) {
            "" => Ok(Password::Missing),
            given if check_length(given).is_err() => Err(Problem::Password),
            given if is_hash || is_placeholder(given) => Ok(Password::Placeholder),
            given => Ok(Password::Given(given.to_owned())),
        }
    }

    /// The valid and the invalid room names.
    fn rooms(&self) -> (BTreeSet<RoomName>, Vec<(String, NameError)>) {
        let mut invalid = Vec::new();
        let mut rooms = BTreeSet::new();
        let cells = self.columns.with(Role::Rooms).map(|column| self.record.cell(column.index));
        for part in cells.flat_map(|cell| cell.split([',', ';', '|', '#', '\n'])) {
            // "ops sales" are two rooms, but the department "Sales Management" is one.
            let joint = if part.contains(char::is_uppercase) { "-" } else { " " };
            let names = unaccented(part.trim()).replace(' ', joint);
            for name in names.split_whitespace().filter(|name| *name != "-") {
                match RoomName::fold(name) {
                    Ok(room) => {
                        rooms.insert(room);
                    }
                    Err(why) if invalid.len() < INVALID_ROOMS => {
                        invalid.push((name.to_owned(), why))
                    }
                    Err(_) => {}
                }
            }
        }
        (rooms, invalid)
    }
}
