//! Reads a list of users as a directory exports it, or as a person types it.
//!
//! `text` or `workbook` gives rows of cells, `table` finds the titles among them, `columns` decides
//! what each column holds, and `person` reads each row. `upgrade` reconciles the result with the
//! accounts that version 0.3.0 made of the same list. `matching` then finds each row's account, and
//! `leavers` the accounts without a row.

pub mod args;
mod budget;
pub mod cell;
mod columns;
mod evidence;
mod full_names;
mod id_columns;
mod identity;
pub mod leavers;
mod matching;
mod names;
mod owners;
mod person;
mod placeholder;
pub mod row;
mod sheet;
mod status;
mod summary;
mod table;
#[cfg(test)]
mod tests;
mod text;
mod titles;
mod unreadable;
mod upgrade;
mod v0_3;
mod words;
mod workbook;

pub use matching::{Matches, Unverified};
pub use sheet::{Origin, Sheet};
pub use unreadable::Unreadable;
pub use upgrade::Upgrade;

use args::SheetArgs;
use columns::Columns;
use encoding_rs::{UTF_8, UTF_16BE, UTF_16LE};
use jiff::civil::Date;
use person::Person;
use table::Table;
use titles::Role;
use unreadable::quoted;

/// `today` tells whose last day has passed.
pub fn read(bytes: &[u8], args: &SheetArgs, today: Date) -> Result<Sheet, Unreadable> {
    let mut sheet = Sheet::default();
    let table = if workbook::is_workbook(bytes) {
        table_of_workbook(bytes, args, &mut sheet.notes)?
    } else {
        // In UTF-16, a zero may follow.
        sheet.is_unterminated = !matches!(bytes, [.., b'\n' | b'\r'] | [.., b'\n' | b'\r', 0]);
        table_of_text(bytes, args, &mut sheet.notes)?
    };
    if table.rows.is_empty() {
        return Err(Unreadable::Empty);
    }
    let columns = Columns::find(&table, &args.columns)?;
    for heading in &table.headings {
        sheet.notes.push(format!("line {} is taken as a heading or a remark", heading.line));
    }
    sheet.notes.extend(summary::notes(&columns));
    for record in &table.rows {
        if let Err(problem) = sheet.add(&Person::new(record, &columns, args), today) {
            sheet.problems.push((record.line, problem));
        }
    }
    sheet.id_column = id_columns::kind(&table, columns.with(Role::Id).next());
    sheet.is_cut = table.rows.last().is_some_and(|row| row.is_cut)
        || (sheet.is_unterminated && sheet.has_problem_in_last_row(&table));
    sheet.selectors = summary::selectors(&sheet, &columns, args);
    sheet.notes.extend(summary::idle_options(&columns, args));
    Ok(sheet)
}

fn table_of_text(
    bytes: &[u8],
    args: &SheetArgs,
    notes: &mut Vec<String>,
) -> Result<Table, Unreadable> {
    if args.sheet.is_some() {
        return Err(Unreadable::NoWorkbook);
    }
    let (text, encoding) = text::decode(bytes, args.encoding)?;
    if args.encoding.is_none() && ![UTF_8, UTF_16LE, UTF_16BE].contains(&encoding) {
        notes.push(format!("read as {}; if names look wrong, add --encoding", encoding.name()));
    }
    let mut best: Option<(Table, Option<u64>)> = None;
    for records in text::tables(&text) {
        let records = records?;
        let long_cell = records.iter().find(|row| row.has_long_cell()).map(|row| row.line);
        let table = Table::new(records, &args.columns);
        if best.as_ref().is_none_or(|(best, _)| table.fit() > best.fit()) {
            best = Some((table, long_cell));
        }
    }
    match best.ok_or(Unreadable::Empty)? {
        (_, Some(line)) => Err(Unreadable::LongCell(line)),
        (table, None) => Ok(table),
    }
}

fn table_of_workbook(
    bytes: &[u8],
    args: &SheetArgs,
    notes: &mut Vec<String>,
) -> Result<Table, Unreadable> {
    let sheets = workbook::read(bytes, args.sheet.as_deref())?.into_iter();
    let (mut names, mut tables): (Vec<_>, Vec<_>) =
        sheets.map(|sheet| (sheet.name, Table::new(sheet.records, &args.columns))).unzip();
    if tables.len() < 2 {
        return tables.pop().ok_or(Unreadable::Empty);
    }
    let mut lists = tables.into_iter().enumerate().filter(|(_, table)| table.lists_people());
    let (Some((index, table)), None) = (lists.next(), lists.next()) else {
        return Err(Unreadable::SeveralSheets(names));
    };
    let name = names.remove(index);
    notes.push(format!("the sheet {name:?} is read, not {}; --sheet chooses one", quoted(&names)));
    Ok(table)
}
