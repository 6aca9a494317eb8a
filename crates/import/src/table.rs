//! Divides rows into headings, the titles of the columns, and people.

use super::args::ColumnChoice;
use super::budget::ROWS;
use super::names::{has_heading_word, is_address, is_person, user_name};
use super::placeholder::is_placeholder;
use super::status::Status;
use super::text::{Record, is_separator};
use super::titles::{PERSONS, Role, meaning};
use super::words::{has_listed_word, is_listed, is_same, key};
use rustchat_chat::name::UserName;

/// The titles are in one of so many first rows.
const TOP_ROWS: usize = 20;
/// So many first rows show what a column holds.
const SAMPLE_ROWS: usize = 500;
const EXCLUDING: &str = "no not don except skip remove old ex alumni leavers leaving gone \
    guests external externals bots nicht ehemalige gaste anciens";

pub(super) struct Table {
    /// The rows above the table, and remarks in it or below it.
    pub headings: Vec<Record>,
    pub titles: Option<Record>,
    pub rows: Vec<Record>,
}

/// Evidence that a text was split at the right separator, the strongest first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Fit {
    known_titles: usize,
    addresses: usize,
    has_only_addresses: bool,
    names: usize,
    split_rows: usize,
}

impl Table {
    pub(super) fn new(mut rows: Vec<Record>, choices: &[ColumnChoice]) -> Self {
        rows.retain(|row| !is_rule(row));
        let title_row = title_row(&rows, choices);
        let start = title_row.unwrap_or_else(|| heading_count(&rows));
        let mut headings: Vec<_> = rows.drain(..start).collect();
        let has_titles = title_row.is_some() || has_unknown_titles(&rows);
        let titles = has_titles.then(|| rows.remove(0));
        headings.extend(rows.pop_if(|row| has_titles && is_footer(row)));
        if !has_titles {
            headings.extend(rows.extract_if(.., |row| is_remark(row)));
            rows = spread(&rows).unwrap_or(rows);
        }
        Self { headings, titles, rows }
    }

    pub(super) fn fit(&self) -> Fit {
        let cells = || self.sample().flat_map(Record::filled);
        let is_name =
            |cell: &str| user_name(cell).is_ok() || (is_person(cell) && !cell.contains(','));
        Fit {
            known_titles: self.titles.iter().flat_map(roles).count(),
            addresses: cells().filter(|cell| is_address(cell)).count(),
            has_only_addresses: cells().all(is_address),
            names: self.sample().filter(|row| is_name(row.cell(0))).count(),
            split_rows: self.sample().filter(|row| row.cells.len() > 1).count(),
        }
    }

    pub(super) fn lists_people(&self) -> bool {
        let has_name_title = self.titles.iter().flat_map(roles).any(Role::names_person);
        let has_addresses = (0..self.width()).any(|index| self.mostly(index, is_address));
        !self.rows.is_empty() && (has_name_title || has_addresses)
    }

    pub(super) fn width(&self) -> usize {
        match &self.titles {
            Some(titles) => titles.cells.len(),
            None => self.sample().map(|row| row.cells.len()).max().unwrap_or_default(),
        }
    }

    pub(super) fn title(&self, index: usize) -> &str {
        self.titles.as_ref().map_or("", |titles| titles.cell(index))
    }

    /// The column as `--column` takes it: its title in quotes, or its number.
    pub(super) fn label(&self, index: usize) -> String {
        match self.title(index) {
            "" => (index + 1).to_string(),
            title => format!("{title:?}"),
        }
    }

    pub(super) fn labels(&self) -> Vec<String> {
        (0..self.width()).map(|index| self.label(index)).collect()
    }

    /// The filled cells of a column in the first rows.
    pub(super) fn values(&self, index: usize) -> impl Iterator<Item = &str> {
        self.sample().map(move |row| row.cell(index)).filter(|cell| !cell.is_empty())
    }

    pub(super) fn mostly(&self, index: usize, test: impl Fn(&str) -> bool) -> bool {
        2 * self.values(index).filter(|cell| test(cell)).count() > self.values(index).count()
    }

    fn sample(&self) -> impl Iterator<Item = &Record> {
        self.rows.iter().take(SAMPLE_ROWS)
    }
}

fn roles(record: &Record) -> impl Iterator<Item = Role> {
    record.filled().filter_map(meaning).map(|(role, _)| role)
}

fn title_row(rows: &[Record], choices: &[ColumnChoice]) -> Option<usize> {
    let is_chosen = |cell: &str| {
        cell.parse::<usize>().is_err() && choices.iter().any(|choice| is_same(&choice.title, cell))
    };
    let top = || rows.iter().take(TOP_ROWS).enumerate();
    let mut candidates = top().filter(|(_, row)| has_titles(row) || row.filled().any(is_chosen));
    let first = candidates.next()?;
    // A heading such as "Account: Example Ltd" has a title, too.
    let better = top().skip(first.0).take(5).find(|(_, row)| {
        has_titles(row) && roles(row).filter(|role| role.names_person()).count() > 1
    });
    let is_below_headings = |(index, titles): &(usize, &Record)| {
        rows.iter().take(*index).all(|row| is_heading_above(row, titles))
    };
    better.into_iter().chain([first]).find(is_below_headings).map(|(index, _)| index)
}

fn has_titles(record: &Record) -> bool {
    let is_title = |(position, cell): (usize, &str)| match meaning(cell) {
        Some((Role::Name, _)) => position == 0 || !is_listed(PERSONS, &key(cell)),
        // "Last" is a surname, too.
        Some((Role::FirstName | Role::LastName, _)) => roles(record).count() > 1,
        Some((role, _)) => role.names_person(),
        None => false,
    };
    !record.filled().any(is_address) && record.filled().enumerate().any(is_title)
}

fn is_heading_above(row: &Record, titles: &Record) -> bool {
    let first = row.filled().next().unwrap_or_default();
    let is_somebody = user_name(first).is_ok() || row.filled().any(is_address);
    match row.filled().count() {
        1 => !is_somebody || titles.cells.len() > 1 || is_caption(first),
        _ if roles(titles).count() < 2 || roles(row).count() > 1 => false,
        count => count < titles.filled().count() || first.ends_with(':') || !is_somebody,
    }
}

/// Such as "Staff", "# on call" and "To add:". In lower case, `staff` is a user.
fn is_caption(text: &str) -> bool {
    let is_user = is_address(text) || UserName::exact(text).is_ok();
    !is_user && (text.starts_with('#') || text.ends_with(':') || has_heading_word(text))
}

/// Such as the dashes below the titles of a Markdown table.
fn is_rule(row: &Record) -> bool {
    row.filled().all(|cell| cell.chars().all(|c| "-=:` ".contains(c)))
}

/// Such as `Total,50` and "Exported on 1 March".
fn is_footer(row: &Record) -> bool {
    let cells: Vec<_> = row.filled().collect();
    match cells[..] {
        [text] => is_caption(text) && user_name(text).is_err() && !text.contains('@'),
        [text, count] => {
            is_caption(text) && count.parse::<usize>().is_ok_and(|it| it < row.line as usize)
        }
        _ => false,
    }
}

/// Counts single texts, such as "March 2027", above a table without known titles.
fn heading_count(rows: &[Record]) -> usize {
    let is_heading = |(index, row): &(usize, &Record)| {
        let [text] = row.cells.as_slice() else { return false };
        let mut below = rows.iter().skip(index + 1);
        let Some(next) = below.clone().next() else { return false };
        // In a list of full names, this is a person without an address.
        let is_somebody = is_person(text) && user_name(next.cell(0)).is_err();
        let is_name = is_somebody || user_name(text).is_ok() || text.contains('@');
        let is_single = !text.replace(", ", "").contains(is_separator);
        (is_single && is_caption(text) && !may_exclude(text))
            || (!is_name && below.all(|row| row.cells.len() > 1))
    };
    rows.iter().take(TOP_ROWS).enumerate().take_while(is_heading).count()
}

/// Whether the first row has a title such as "Department", or a word above addresses.
fn has_unknown_titles(rows: &[Record]) -> bool {
    let Some((first, below)) = rows.split_first() else { return false };
    if first.cells.len() < 2 || first.filled().any(|cell| cell.contains('@')) {
        return false;
    }
    let is_above_addresses = |(index, cell): (usize, &String)| {
        let is_user = index == 0 && UserName::exact(cell).is_ok();
        let mut values = below.iter().map(|row| row.cell(index)).filter(|it| !it.is_empty());
        let has_addresses = values.next().is_some_and(is_address) && values.all(is_address);
        has_addresses && !is_user && !cell.contains('.') && !is_placeholder(cell)
    };
    let has_person = first.filled().any(|cell| is_capitalized(cell) && is_person(cell));
    // `ops,Team` is a user with a full name.
    let is_user = UserName::exact(first.cell(0)).is_ok() && is_capitalized(first.cell(1));
    let has_known_title = roles(first).any(|role| role == Role::Ignore);
    !is_user
        && (has_known_title
            || (!has_person && first.cells.iter().enumerate().any(is_above_addresses)))
}

pub(super) fn is_capitalized(text: &str) -> bool {
    text.split_whitespace().all(|word| word.starts_with(char::is_uppercase))
}

/// Such as "Sales:" between people, or a row that is commented out.
fn is_remark(row: &Record) -> bool {
    let text = row.cell(0);
    let is_comment = text.starts_with('#') && text.contains(char::is_alphabetic);
    if row.filled().any(|cell| cell.contains('@')) {
        return is_comment;
    }
    let is_section = is_comment || (row.cells.len() == 1 && text.ends_with(':'));
    is_section && !may_exclude(text)
}

/// Whether the people below this heading may not be meant.
pub(super) fn may_exclude(heading: &str) -> bool {
    let is_status = |word| matches!(Status::of_word(word), Status::Skipped(_));
    has_listed_word(EXCLUDING, heading) || heading.split(' ').any(is_status)
}

/// Gives each person a row, if lines have several, as the recipients of a mail do.
fn spread(rows: &[Record]) -> Option<Vec<Record>> {
    let mut people = Vec::new();
    for row in rows {
        let single = |text: &str| Record { cells: vec![text.to_owned()], ..*row };
        for cell in row.filled() {
            if cell.split_whitespace().all(is_address) {
                people.extend(cell.split_whitespace().take(ROWS + 1).map(single));
            } else if is_address(cell) || rows.len() == 1 {
                people.push(single(cell));
            } else {
                return None;
            }
            if people.len() > ROWS {
                return None;
            }
        }
    }
    let cells = || people.iter().map(|row| row.cell(0));
    // Two addresses in most rows may be one person's, and two names a person's and a department's.
    let is_pair = |row: &&Record| row.cells.len() == 2 && !row.cell(1).ends_with('>');
    let has_pairs = rows.len() > 1 && 2 * rows.iter().filter(is_pair).count() > rows.len();
    let are_names = people.len() > 2 && cells().all(is_person);
    (are_names || (cells().all(is_address) && !has_pairs)).then_some(people)
}
