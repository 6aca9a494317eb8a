//! Loads the list of people that a command names.

use super::args::ImportArgs;
use super::requests::present_users;
use rustchat_admin_api::users::UserEntry;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_import::args::SheetArgs;
use rustchat_import::{Matches, Sheet, Upgrade};
use std::fmt::Display;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// Enough for 10,000 people with all the columns of a directory's export.
const FILE_BYTES: u64 = 16 << 20;

pub(super) fn read(file: &Path, args: &SheetArgs) -> Result<Sheet, Failure> {
    report(file, rustchat_import::read(&load(file)?, args, jiff::Zoned::now().date()))
}

/// Reads a list to import, and matches it to the cluster's users.
pub(super) async fn read_for_import(
    args: &ImportArgs,
) -> Result<(Sheet, Matches, Vec<UserEntry>), Failure> {
    let bytes = load(&args.file)?;
    let current = rustchat_import::read(&bytes, &args.sheet, jiff::Zoned::now().date());
    let users = present_users(&args.call.admin).await.map(|list| list.0);
    let has_newer_options = args.disable_missing
        || args.links
        || args.out.is_some()
        || args.sheet.has_options_since_0_4();
    // An unreadable file is reported even if the cluster is down.
    let upgrade = Upgrade::new(users.as_deref().unwrap_or_default(), has_newer_options);
    let mut sheet = report(&args.file, upgrade.reconcile(current, &bytes, &args.sheet))?;
    let users = users?;
    sheet.notes.clear();
    let matches = Matches::find(&mut sheet, &users, args.disable_missing || args.skip_existing);
    print_notes(&args.file, &sheet);
    Ok((sheet, matches, users))
}

fn load(file: &Path) -> Result<Vec<u8>, Failure> {
    content(file).map_err(|why| Failure::text(Kind::Io, format!("{}: {why}", file.display())))
}

fn report(file: &Path, sheet: Result<Sheet, impl Display>) -> Result<Sheet, Failure> {
    let name = file.display();
    let sheet = sheet.map_err(|why| Failure::text(Kind::Data, format!("{name}: {why}")))?;
    print_notes(file, &sheet);
    Ok(sheet)
}

fn print_notes(file: &Path, sheet: &Sheet) {
    sheet.notes.iter().for_each(|note| warn(&format!("{}: {note}", file.display())));
}

fn content(file: &Path) -> io::Result<Vec<u8>> {
    let source: Box<dyn Read> =
        if file == Path::new("-") { Box::new(io::stdin()) } else { Box::new(File::open(file)?) };
    let mut bytes = Vec::new();
    if source.take(FILE_BYTES + 1).read_to_end(&mut bytes)? as u64 > FILE_BYTES {
        return Err(io::Error::other("it has more than 16 MiB, too much for a list of users"));
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_cli_core::codes::new_code;
    use rustchat_import::cell;

    #[test]
    fn a_generated_password_is_taken_as_it_is() {
        for code in (0..200).map(|_| new_code()) {
            let list = format!("name,password\nann,{}\n", cell::escape(&code));
            let today = jiff::civil::date(2027, 3, 15);
            let sheet =
                rustchat_import::read(list.as_bytes(), &SheetArgs::default(), today).unwrap();
            assert_eq!(sheet.rows[0].password.given(), Some(code.as_str()));
        }
    }
}
