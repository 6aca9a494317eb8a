//! The options that say how a list is read.

use super::names::user_name;
use super::titles::Role;
use clap::{Args, ValueEnum};
use encoding_rs::Encoding;
use rustchat_chat::name::UserName;

#[derive(Clone, Debug, Default, Args)]
pub struct SheetArgs {
    /// Map a column, given by its title or number, to a role (may be repeated). Roles: user, email,
    /// id, full-name, first-name, last-name, password, rooms, status, inactive, last-day, guest, bot,
    /// type, ignore
    #[arg(long = "column", value_name = "ROLE=TITLE", value_parser = column)]
    pub(super) columns: Vec<ColumnChoice>,
    /// Import the rows with this status, email address or name (may be repeated)
    #[arg(long, value_name = "TEXT")]
    pub(super) active: Vec<String>,
    /// Skip the rows with this status, email address or name (may be repeated)
    #[arg(long, value_name = "TEXT")]
    pub(super) inactive: Vec<String>,
    /// Set the user name for the row with this email address, ID or name (may be repeated). To tell
    /// namesakes apart, add another cell of the row, or its line: 'Ann Lee/Sales', 'Ann Lee/line 7'
    #[arg(long = "rename", value_name = "ADDRESS=NAME", value_parser = rename)]
    pub(super) renames: Vec<Rename>,
    /// Confirm that the row with this email address, ID or name owns the account of that name, even
    /// though its address, ID or full name differs (may be repeated). `all` confirms every row
    #[arg(long, value_name = "TEXT")]
    pub(super) same_person: Vec<String>,
    /// Worksheet to read [default: the only visible sheet that lists people]
    #[arg(long, value_name = "NAME")]
    pub(super) sheet: Option<String>,
    /// Encoding of the file, such as windows-1252 or macintosh [default: detected]
    #[arg(long, value_name = "NAME", value_parser = encoding)]
    pub(super) encoding: Option<&'static Encoding>,
}

impl SheetArgs {
    pub fn chooses_rooms(&self) -> bool {
        self.columns.iter().any(|choice| choice.role == Role::Rooms)
    }

    pub fn has_options_since_0_4(&self) -> bool {
        let Self { columns, active, inactive, renames, same_person, sheet, encoding: _ } = self;
        columns.len() + active.len() + inactive.len() + renames.len() + same_person.len() > 0
            || sheet.is_some()
    }
}

#[derive(Clone, Debug)]
pub(super) struct ColumnChoice {
    pub role: Role,
    pub title: String,
}

#[derive(Clone, Debug)]
pub(super) struct Rename {
    pub person: String,
    pub name: UserName,
}

fn column(text: &str) -> Result<ColumnChoice, String> {
    let parts = text.split_once('=').filter(|(_, title)| !title.trim().is_empty());
    let (role, title) =
        parts.ok_or("write it like 'email=Work address', user=2 or ignore=Status")?;
    let role = Role::from_str(&role.trim().replace([' ', '_'], "-"), true).map_err(|_| {
        let roles = Role::value_variants().iter().filter_map(Role::to_possible_value);
        let names: Vec<_> = roles.map(|role| role.get_name().to_owned()).collect();
        format!("before the =, write one of {}", names.join(", "))
    })?;
    Ok(ColumnChoice { role, title: title.to_owned() })
}

fn rename(text: &str) -> Result<Rename, String> {
    let (person, name) = text.rsplit_once('=').ok_or("write it like ann@example.net=ann.ng")?;
    let name = user_name(name).map_err(|problem| problem.to_string())?;
    Ok(Rename { person: person.to_owned(), name })
}

fn encoding(name: &str) -> Result<&'static Encoding, &'static str> {
    Encoding::for_label_no_replacement(name.as_bytes())
        .ok_or("write it like utf-8, windows-1252, iso-8859-2, macintosh or shift_jis")
}
