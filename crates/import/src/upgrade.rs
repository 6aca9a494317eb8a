//! Keeps lists working that were written for version 0.3.0, which knew fewer columns and derived some
//! user names differently. Servers do not record where an account came from, so the existing accounts
//! are the only evidence. Every decision made here adds a note to the output.

use super::args::SheetArgs;
use super::identity::{Identity, stored};
use super::row::Problem;
use super::sheet::{Origin, Sheet};
use super::titles::Role;
use super::unreadable::Unreadable;
use super::v0_3::{self, Rows};
use rustchat_admin_api::users::UserEntry;
use rustchat_chat::name::UserName;
use std::collections::{BTreeMap, BTreeSet};

pub struct Upgrade<'a> {
    /// By current and former name.
    accounts: BTreeMap<&'a str, &'a UserEntry>,
    /// The stored identities of all accounts.
    digests: BTreeSet<&'a String>,
    has_newer_options: bool,
}

/// A row that may own an account.
struct Claim {
    line: u64,
    current_name: UserName,
    has_same_full_name: bool,
}

impl<'a> Upgrade<'a> {
    /// `has_newer_options` is true if 0.3.0 would have rejected the command line.
    pub fn new(users: &'a [UserEntry], has_newer_options: bool) -> Self {
        let mut accounts = BTreeMap::new();
        for user in users {
            accounts.extend(user.former_names.iter().map(|name| (name.as_str(), user)));
        }
        accounts.extend(users.iter().map(|user| (user.name.as_str(), user)));
        Self { accounts, digests: users.iter().flat_map(stored).collect(), has_newer_options }
    }

    /// Amends `current`, which is what the current rules made of `bytes`.
    pub fn reconcile(
        &self,
        current: Result<Sheet, Unreadable>,
        bytes: &[u8],
        args: &SheetArgs,
    ) -> Result<Sheet, Unreadable> {
        let old = v0_3::read(bytes, args.encoding);
        let accepted = if self.has_newer_options { None } else { old.accepted };
        let mut sheet = match current {
            Ok(sheet) => sheet,
            Err(why) => return accepted.and_then(|rows| self.accept_file(&why, rows)).ok_or(why),
        };
        if let Some(rows) = accepted {
            let is_repeated = rows.values().all(|row| self.exists(&row.name));
            sheet.origin = if is_repeated { Origin::Repeated } else { Origin::MaybeOld };
            self.accept_rows(&mut sheet, rows);
        }
        if !args.columns.iter().any(|choice| choice.role == Role::User) {
            self.keep_names(&mut sheet, &old.isolated, args);
            self.warn_of_duplicates(&mut sheet, &old.isolated);
        }
        Ok(sheet)
    }

    fn exists(&self, name: &UserName) -> bool {
        self.accounts.contains_key(name.as_str())
    }

    /// Whether an account has the row's ID or address, which makes all guesses needless.
    fn knows(&self, identity: &Identity) -> bool {
        identity.keys().any(|key| self.digests.contains(key))
    }

    /// Falls back to the old reading of a file that the current rules reject as a whole.
    fn accept_file(&self, why: &Unreadable, rows: Rows) -> Option<Sheet> {
        let mut existing = rows.values().map(|row| self.exists(&row.name));
        let is_safe = match why {
            Unreadable::TwoWords(_) => true,
            Unreadable::TooLarge | Unreadable::LongCell(_) => false,
            // A new person may be marked as having left.
            Unreadable::MaybeStatus(_) => existing.all(|exists| exists),
            // The first row may hold titles, unless it has an account.
            _ => existing.next() == Some(true),
        };
        is_safe.then(|| Sheet {
            rows: rows.into_values().collect(),
            notes: vec![format!("warning: read as in version 0.3.0, although {why}")],
            origin: Origin::MaybeOld,
            ..Sheet::default()
        })
    }

    /// Turns a row's problem into a warning, unless that could add somebody by mistake.
    fn accept_rows(&self, sheet: &mut Sheet, mut old_rows: Rows) {
        let mut names: BTreeSet<_> = sheet.rows.iter().map(|row| row.name.clone()).collect();
        for (line, problem) in std::mem::take(&mut sheet.problems) {
            let existing = old_rows.remove(&line).filter(|row| self.exists(&row.name));
            let row = match sheet.unclear.remove(&line) {
                Some(it) if !it.may_be_inactive || self.exists(&it.row.name) => Some(it.row),
                // The quote has swallowed other people's rows.
                _ if problem == Problem::Quote => None,
                _ => existing,
            };
            match row.filter(|row| names.insert(row.name.clone())) {
                Some(row) => {
                    let name = &row.name;
                    let note =
                        format!("warning: line {line} is read as {name}, although {problem}");
                    sheet.notes.push(note);
                    sheet.rows.push(row);
                }
                None => sheet.problems.push((line, problem)),
            }
        }
        sheet.rows.sort_by_key(|row| row.line);
    }

    /// Gives rows the names of the accounts that 0.3.0 made for them.
    fn keep_names(&self, sheet: &mut Sheet, old_rows: &Rows, args: &SheetArgs) {
        let claims = self.claims(sheet, old_rows, args);
        let is_confirmed = |claims: &[Claim]| claims.iter().any(|it| it.has_same_full_name);
        // Users can change their full names. If half of the accounts still match, 0.3.0 imported
        // this list. Otherwise an account with another full name is probably a namesake's.
        let was_imported =
            2 * claims.values().filter(|it| is_confirmed(it)).count() >= claims.len();
        for (account, mut claims) in claims {
            if is_confirmed(&claims) {
                claims.retain(|claim| claim.has_same_full_name);
            } else if !was_imported {
                sheet.notes.extend(claims.iter().map(|Claim { line, current_name, .. }| {
                    format!(
                        "line {line} is not matched to the account {account}, whose full name \
                         differs. If they are one person, add --rename {current_name}={account}"
                    )
                }));
                continue;
            }
            if let [Claim { line, current_name, has_same_full_name: false }] = &claims[..] {
                // A newcomer may have replaced a leaver. 0.3.0 took them for one person, but that
                // guess must not decide who is disabled or who gets a password link.
                let row = current_name.clone();
                let problem = Problem::OtherFullName { row, account: account.clone() };
                if self.has_newer_options {
                    sheet.problems.push((*line, problem));
                } else {
                    let note =
                        format!("warning: line {line} is read as {account}, although {problem}");
                    sheet.notes.push(note);
                    sheet.rename(*line, account);
                }
            } else if let [Claim { line, current_name: name, .. }] = &claims[..] {
                sheet.notes.push(format!(
                    "line {line} is matched to the account {account}, as in version 0.3.0. If that \
                     is somebody else, run `rustchat user add {name}`"
                ));
                sheet.rename(*line, account);
            } else {
                let problem = |claim: &Claim| (claim.line, Problem::Namesakes(account.clone()));
                sheet.problems.extend(claims.iter().map(problem));
            }
        }
    }

    /// Warns if a new user has the full name of an account that the list does not name. 0.3.0 did not
    /// record renames, so nothing else connects the two.
    fn warn_of_duplicates(&self, sheet: &mut Sheet, old_rows: &Rows) {
        let listed = sheet.rows.iter().filter_map(|row| self.accounts.get(row.name.as_str()));
        let listed: BTreeSet<_> = listed.map(|user| &user.name).collect();
        let unlisted: BTreeMap<_, _> = self
            .accounts
            .values()
            .filter(|user| !user.bot && !user.full_name.is_empty() && !listed.contains(&user.name))
            .map(|user| (&user.full_name, &user.name))
            .collect();
        for row in
            sheet.rows.iter().filter(|it| !self.exists(&it.name) && !self.knows(&it.identity))
        {
            let mut readings = std::iter::once(row).chain(old_rows.get(&row.line));
            if let Some(account) = readings.find_map(|it| unlisted.get(&it.full_name)) {
                let line = row.line;
                let name = &row.name;
                sheet.notes.push(format!(
                    "warning: line {line} is the new user {name}, but the account {account} has the \
                     same full name. If they are one person, use --rename {name}={account}"
                ));
            }
        }
    }

    /// The rows that may own each account, for accounts that some row names only by the old rules.
    fn claims<'r>(
        &self,
        sheet: &Sheet,
        old_rows: &'r Rows,
        args: &SheetArgs,
    ) -> BTreeMap<&'r UserName, Vec<Claim>> {
        let active = sheet.rows.iter().map(|row| (row.line, &row.name, &row.full_name));
        let skipped = sheet.skipped.iter();
        let skipped = skipped.filter_map(|it| Some((it.line, it.name.as_ref()?, &it.full_name)));
        let people: Vec<_> = active.chain(skipped).collect();
        // A row that has an account's current or former name competes for it, too.
        let listed: BTreeMap<_, _> = people
            .iter()
            .filter_map(|person| Some((&self.accounts.get(person.1.as_str())?.name, *person)))
            .collect();
        let is_chosen = |name: &UserName| args.renames.iter().any(|rename| rename.name == *name);
        let active = sheet.rows.iter().map(|row| (row.line, &row.identity));
        let identities: BTreeMap<_, _> =
            active.chain(sheet.skipped.iter().map(|row| (row.line, &row.identity))).collect();
        let mut claims = BTreeMap::<_, Vec<_>>::new();
        for (line, name, full_name) in people {
            let Some(old) = old_rows.get(&line) else { continue };
            let Some(account) = self.accounts.get(old.name.as_str()) else { continue };
            let is_decided = identities.get(&line).is_some_and(|it| {
                self.knows(it) || it.has_id_of(account).or(it.has_address_of(account)).is_some()
            });
            if account.bot || is_decided || self.exists(name) || is_chosen(name) {
                continue;
            }
            let has_same_full_name = [&old.full_name, full_name].contains(&&account.full_name);
            let claim = |line, name: &UserName| Claim {
                line,
                current_name: name.clone(),
                has_same_full_name,
            };
            match listed.get(&account.name) {
                None => claims.entry(&old.name).or_default().push(claim(line, name)),
                Some(&(rival_line, rival, rival_full_name))
                    if has_same_full_name
                        && !account.full_name.is_empty()
                        && *rival_full_name != account.full_name
                        && !is_chosen(rival) =>
                {
                    let both = [claim(line, name), claim(rival_line, rival)];
                    claims.entry(&old.name).or_default().extend(both);
                }
                Some(_) => {}
            }
        }
        claims
    }
}
