//! Recognizes addresses and people's names, and makes user names of them.

use super::full_names::HONORIFICS;
use super::row::Problem;
use super::text;
use super::words::{has_listed_word, unaccented};
use rustchat_chat::name::{APOSTROPHES, NameError, UserName, plain_mailbox};

/// These words tell a heading or a sum from a person's name.
const HEADING_WORDS: &str = "staff team teams people employees users members colleagues \
    contractors interns hires starters accounts directory roster export exported generated report \
    department office company total confidential corp inc ltd llc gmbh mitarbeiter abteilung \
    resources customer management marketing engineering operations support services \
    addresses contacts recipients gesamt summe equipe personnel equipo";

/// `ann@example.org`, `Ann Lee <ann@example.org>` or the like.
pub(super) struct Address<'a> {
    pub full_name: &'a str,
    pub email: &'a str,
    mailbox: &'a str,
}

impl<'a> Address<'a> {
    pub(super) fn parse(cell: &'a str) -> Option<Self> {
        Self::at_end(cell).or_else(|| {
            let (first, rest) = cell.split_once(' ')?;
            let full_name = without_bullet(rest);
            let address = Self::at_end(first)?;
            (is_person(full_name) && !rest.contains(',')).then_some(Self { full_name, ..address })
        })
    }

    fn at_end(cell: &'a str) -> Option<Self> {
        let inner = cell.trim_end_matches(['>', ')']);
        let (before, email) = inner.rsplit_once([' ', '<', '(']).unwrap_or(("", inner));
        let email = email.strip_prefix("mailto:").unwrap_or(email);
        let (mailbox, domain) = email.split_once('@')?;
        let is_domain = domain.chars().all(|c| c.is_alphanumeric() || ".-".contains(c));
        if !is_domain || mailbox.is_empty() || mailbox.contains(text::is_separator) {
            return None;
        }
        // A link in Markdown shows the name or the address.
        let before = before.strip_prefix('[').and_then(|it| it.strip_suffix(']')).unwrap_or(before);
        let full_name = if before == email { "" } else { without_bullet(before) };
        let full_name = full_name.trim_end_matches([' ', '-', '–', ':', '"', '\'']);
        let is_name = if inner.len() < cell.len() {
            !full_name.replacen(", ", "", 1).contains(|c| c == '@' || text::is_separator(c))
        } else {
            // In `ann lee@example.org`, the space is a typing error.
            full_name.is_empty() || (is_person(full_name) && !full_name.contains(','))
        };
        is_name.then_some(Self { full_name, email, mailbox })
    }
}

/// Removes the "1." or "-" before an item of a list.
pub(super) fn without_bullet(text: &str) -> &str {
    text.trim_start_matches(|c: char| c.is_ascii_digit() || " .)-*•\"'".contains(c))
}

pub(super) fn is_address(cell: &str) -> bool {
    Address::parse(cell).is_some()
}

pub(super) fn has_heading_word(cell: &str) -> bool {
    has_listed_word(HEADING_WORDS, cell)
}

/// Whether this is a name of several words, such as "Ann Lee" or "O'Neil, Zoë".
pub(super) fn is_person(cell: &str) -> bool {
    let is_allowed = |c: char| c.is_alphabetic() || " .,-".contains(c) || APOSTROPHES.contains(&c);
    (2..=6).contains(&cell.split_whitespace().count())
        && !cell.contains(" - ")
        && unaccented(cell).chars().all(is_allowed)
        && !has_heading_word(cell)
}

/// Reads a name, `@name`, `DOMAIN\name`, or the part of an address before its `@` or `+`.
pub(super) fn user_name(cell: &str) -> Result<UserName, Problem> {
    if let Some(Address { mailbox, .. }) = Address::parse(cell) {
        return checked(&plain_mailbox(mailbox), cell);
    }
    match cell.split_once('\\') {
        Some((domain, name)) if UserName::fold(domain).is_ok() => checked(name, cell),
        _ => checked(cell.trim_start_matches('@'), cell),
    }
}

/// "Dr. Zoë O'Neil" and "O'Neil, Zoë" are `zoe.oneil`.
pub(super) fn user_name_of_person(full_name: &str) -> Result<UserName, Problem> {
    let plain = unaccented(full_name).replace(APOSTROPHES, "");
    let ordered = match plain.split_once(',') {
        Some((last, first)) if !has_listed_word("jr sr", first) => format!("{first} {last}"),
        _ => plain,
    };
    let mut words: Vec<_> = ordered.split([' ', '.', ',']).filter(|it| !it.is_empty()).collect();
    if words.len() > 2 {
        words.retain(|word| !HONORIFICS.contains(word));
    }
    checked(&words.join("."), full_name)
}

fn checked(name: &str, cell: &str) -> Result<UserName, Problem> {
    match UserName::fold(name) {
        Err(NameError::Empty) => Err(Problem::NoName),
        // Only the start is quoted: with a wrong separator, a password may follow.
        Err(why) => Err(Problem::Name(text::first_cell(cell).to_owned(), why)),
        Ok(name) if name.is_reserved() => Err(Problem::Reserved(name)),
        Ok(name) => Ok(name),
    }
}
