//! The reasons to refuse a file as a whole.

use encoding_rs::Encoding;

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unreadable {
    #[error("it is not text in {}: save it as CSV in UTF-8, or add --encoding", .0.name())]
    Encoding(&'static Encoding),
    #[error("it is JSON, XML, HTML or PDF: export the list as CSV or .xlsx")]
    Document,
    #[error("it lists no user: write a name or an address in each row")]
    Empty,
    #[error("it is damaged, or no workbook: save the list again as .xlsx or CSV")]
    Damaged,
    #[error("the workbook is encrypted: save it without a password")]
    Encrypted,
    #[error("it is a binary workbook (.xlsb): save it as .xlsx or CSV")]
    Binary,
    #[error(
        "it has too many rows, columns or cells for a list of users: copy only the list to a new \
         file"
    )]
    TooLarge,
    #[error("a cell in line {0} is too long: close its quote, or put each person on a line")]
    LongCell(u64),
    #[error("several sheets may list the people: choose one of {} with --sheet", quoted(.0))]
    SeveralSheets(Vec<String>),
    #[error("it has no such sheet: choose one of {} with --sheet", quoted(.0))]
    NoSheet(Vec<String>),
    #[error("it is no workbook: leave out --sheet")]
    NoWorkbook,
    #[error("it has no column {title:?}: give --column one of {}", .columns.join(", "))]
    NoColumn { title: String, columns: Vec<String> },
    #[error("no column names the user: choose one of {} with --column user=TITLE", .0.join(", "))]
    NoUserColumn(Vec<String>),
    #[error("the columns {} have addresses: choose one with --column email=TITLE", .0.join(", "))]
    SeveralAddresses(Vec<String>),
    #[error(
        "line {0} may have titles, or a first and a last name: add --column user=TITLE, or \
         --column first-name=1 --column last-name=2; for a user name, add --column user=1"
    )]
    TwoWords(u64),
    #[error("line {0} may have titles: if so, add --column user=TITLE, else --column user=1")]
    MaybeTitles(u64),
    #[error(
        "the column {0} may say who is inactive: add --column inactive={0} if a yes or a date \
         there means so, else --column status={0} or --column ignore={0}"
    )]
    MaybeStatus(String),
}

pub(super) fn quoted(names: &[String]) -> String {
    names.iter().map(|name| format!("{name:?}")).collect::<Vec<_>>().join(", ")
}
