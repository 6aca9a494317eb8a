//! Tests of reading lists. The titles are those of real exports; the people are made up.

mod by_hand;
mod directories;
mod files;
mod identities;
mod leavers;
mod upgrades;
mod workbooks;

use super::row::{Password, Problem, SkipReason};
use super::*;
use clap::Parser;
use rustchat_chat::name::UserName;

const TODAY: Date = jiff::civil::date(2027, 3, 15);
const ANN: &str = "ann.lee/Ann Lee/ann.lee@example.org";

#[derive(Parser)]
#[command(no_binary_name = true)]
struct Options {
    #[command(flatten)]
    args: SheetArgs,
}

fn read_with(bytes: impl AsRef<[u8]>, options: &[&str]) -> Result<Sheet, Unreadable> {
    read(bytes.as_ref(), &Options::try_parse_from(options).unwrap().args, TODAY)
}

/// The users, then the skipped rows, then the problems; or why the file is refused.
fn outcome(bytes: impl AsRef<[u8]>, options: &[&str]) -> String {
    let sheet = match read_with(bytes, options) {
        Ok(sheet) => sheet,
        Err(why) => return why.to_string(),
    };
    let users =
        sheet.rows.iter().map(|row| format!("{}/{}/{}", row.name, row.full_name, row.email));
    let skipped = sheet.skipped.iter().map(|row| format!("{} {:?}", row.line, row.reason));
    let problems = sheet.problems.iter().map(|(line, problem)| format!("{line}: {problem}"));
    users.chain(skipped).chain(problems).collect::<Vec<_>>().join(", ")
}

#[track_caller]
fn all_give(expected: &str, texts: &[&str]) {
    let outcomes = texts.iter().map(|text| (text, outcome(text, &[])));
    let wrong: Vec<_> = outcomes.filter(|(_, outcome)| outcome != expected).collect();
    assert!(wrong.is_empty(), "expected {expected}: {wrong:#?}");
}
