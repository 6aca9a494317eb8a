//! Matches the rows of a list to the cluster's accounts, and gives each row its account's name.

use super::evidence::{Entry, Listing};
use super::identity::{Naming, stored};
use super::owners::{Claim, Owners};
use super::row::{Problem, SkipReason, UserRow};
use super::sheet::{Origin, Sheet};
use rustchat_admin_api::users::{NewIdentity, UserEntry};
use rustchat_chat::name::UserName;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct Matches {
    /// The status that the list gives each account that it has.
    pub(super) listings: BTreeMap<String, Listing>,
    /// Accounts with the name of an active row that may belong to a bot or to somebody else.
    pub(super) ambiguous: BTreeSet<String>,
    /// The other name under which the list has an account.
    pub(super) listed_as: BTreeMap<String, String>,
    /// The accounts whose stored identities are missing or out of date.
    pub identities: Vec<NewIdentity>,
    /// Those of them that had none, and are not unverified.
    pub adopted: Vec<String>,
    /// Those of them that have only the user name in common with their rows.
    pub unverified: Vec<Unverified>,
    /// Whether a row is so wrong that it may be anybody's.
    pub has_unreadable_row: bool,
}

/// An account that gets the identity of a row, although the row may be a namesake's.
pub struct Unverified {
    pub account: String,
    pub line: u64,
    /// The full name in the row.
    pub full_name: String,
}

impl Matches {
    /// Matches and renames the sheet's rows. Afterwards, a row has the name of an account only if it
    /// is that person's or a bot's. `is_repeated` is true if the list is expected to have existing
    /// users.
    pub fn find(sheet: &mut Sheet, users: &[UserEntry], is_repeated: bool) -> Self {
        // The rules for lists of 0.3.0 may have solved a problem.
        let lines: BTreeSet<_> = sheet.problems.iter().map(|(line, _)| *line).collect();
        let mut rejected = std::mem::take(&mut sheet.rejected);
        rejected.retain(|entry| lines.contains(&entry.line));
        let has_unreadable_row = rejected.len() + sheet.namesakes.len() < sheet.problems.len();
        let first_namesake = sheet.rows.len();
        let mut rows = std::mem::take(&mut sheet.rows);
        rows.append(&mut sheet.namesakes);
        let entries = entries(&rows, sheet, rejected);
        let owners = Owners::find(&entries, users, sheet.id_column);
        let mut matcher = Matcher {
            matches: Self { has_unreadable_row, ..Self::default() },
            accounts: users.iter().map(|user| (user.name.as_str(), user)).collect(),
            used: used_names(&entries, users),
            given: BTreeSet::new(),
            is_repeated,
            entries: &entries,
            owners: &owners,
            sheet,
        };
        users.iter().for_each(|user| matcher.compare(user));
        for (index, row) in rows.into_iter().enumerate() {
            matcher.place(index, row, index >= first_namesake);
        }
        let matches = matcher.matches;
        sheet.rows.sort_by_key(|row| row.line);
        matches
    }
}

/// Makes an entry of every row. Those of `rows` come first, in the same order.
fn entries(rows: &[UserRow], sheet: &Sheet, rejected: Vec<Entry>) -> Vec<Entry> {
    let active = rows.iter().map(|row| Entry {
        line: row.line,
        name: Some(row.name.clone()),
        full_name: row.full_name.clone(),
        identity: row.identity.clone(),
        listing: Listing::Active,
    });
    let skipped = sheet.skipped.iter().map(|row| Entry {
        line: row.line,
        name: row.name.clone(),
        full_name: row.full_name.clone(),
        identity: row.identity.clone(),
        listing: match row.reason {
            // A leaver's mailbox is often turned into a shared one.
            SkipReason::Inactive | SkipReason::Bot => Listing::Inactive,
            SkipReason::Guest | SkipReason::Pending => Listing::Other,
        },
    });
    let mut entries: Vec<_> = active.chain(skipped).chain(rejected).collect();
    forget_shared_keys(&mut entries);
    entries
}

/// Removes the IDs and addresses that rows with different user names share, such as a team's
/// mailbox. They identify nobody.
fn forget_shared_keys(entries: &mut [Entry]) {
    let mut names = BTreeMap::new();
    let mut shared = BTreeSet::new();
    for entry in entries.iter().filter(|entry| entry.name.is_some()) {
        for key in entry.identity.keys() {
            if *names.entry(key).or_insert(&entry.name) != &entry.name {
                shared.insert(key.clone());
            }
        }
    }
    for Entry { identity, .. } in entries {
        identity.ids.retain(|id| !shared.contains(id));
        identity.address.take_if(|address| shared.contains(address));
    }
}

fn used_names(entries: &[Entry], users: &[UserEntry]) -> BTreeSet<String> {
    let listed = entries.iter().filter_map(|entry| Some(entry.name.as_ref()?.to_string()));
    let taken = users.iter().flat_map(|user| user.former_names.iter().chain([&user.name]));
    listed.chain(taken.cloned()).collect()
}

struct Matcher<'a> {
    matches: Matches,
    accounts: BTreeMap<&'a str, &'a UserEntry>,
    /// The names that a namesake cannot get.
    used: BTreeSet<String>,
    /// The names of the rows that are placed.
    given: BTreeSet<UserName>,
    is_repeated: bool,
    entries: &'a [Entry],
    owners: &'a Owners<'a, 'a>,
    sheet: &'a mut Sheet,
}

impl Matcher<'_> {
    /// Records the account's status in the list, and its identity if the row is surely its owner's.
    fn compare(&mut self, user: &UserEntry) {
        let Some(mut listing) = self.owners.listing(user) else { return };
        let claimants = self.owners.claimants(user).iter().copied();
        let Some(index) = claimants.max_by_key(|index| self.entries[*index].listing) else {
            return;
        };
        let entry = &self.entries[index];
        if let Some(claim) = self.owners.claim(index).filter(|claim| claim.is_sure) {
            self.bind(entry, claim);
        } else if listing != Listing::Inactive {
            // An inactive row needs no decision: if it is a namesake's, the account is missing from
            // the list, and is disabled as well.
            if listing == Listing::Other {
                self.sheet.problems.push((entry.line, unsure(user)));
            }
            listing = Listing::Rejected;
            self.matches.ambiguous.insert(user.name.clone());
        }
        if let Some(name) = &entry.name
            && !entry.has_name_of(user)
        {
            self.matches.listed_as.insert(user.name.clone(), name.to_string());
        }
        self.matches.listings.insert(user.name.clone(), listing);
    }

    /// Gives the row's identity to the account that it claims.
    fn bind(&mut self, entry: &Entry, claim: Claim<'_>) {
        let user = claim.account;
        let is_owner = entry.listing != Listing::Rejected && !self.is_new_user(claim);
        let identity = entry.identity.digests(&user.name, stored(user));
        if !is_owner || user.identity.is_none() || identity == stored(user) {
            return;
        }
        let is_verified = !claim.is_by_name
            || entry.identity.is_confirmed
            || entry.is_corroborated_by_full_name(user);
        if !is_verified {
            self.matches.unverified.push(Unverified {
                account: user.name.clone(),
                line: entry.line,
                full_name: entry.full_name.clone(),
            });
        } else if stored(user).is_empty() {
            self.matches.adopted.push(user.name.clone());
        }
        self.matches.identities.push(NewIdentity { name: user.name.clone(), identity });
    }

    /// In a list of new users, a name alone matches no account: a current name is an error, and a
    /// former name is free.
    const fn is_new_user(&self, claim: Claim<'_>) -> bool {
        claim.is_by_name && !self.is_repeated
    }

    /// Returns an active row to the sheet under its final name, or reports its problem. A namesake
    /// has the name of an earlier row, and so a problem already.
    fn place(&mut self, index: usize, mut row: UserRow, is_namesake: bool) {
        let entry = &self.entries[index];
        let name = match self.owners.claim(index) {
            Some(claim) => self.name_of_owner(&row, claim),
            None => self.name_of_newcomer(entry, &row.name),
        };
        let is_first = name.as_ref().is_ok_and(|name| self.given.insert(name.clone()));
        if is_namesake {
            if !is_first {
                return;
            }
            let is_clash = |(line, problem): &(u64, Problem)| {
                *line == row.line && matches!(problem, Problem::Twice(name, _) if *name == row.name)
            };
            let Some(position) = self.sheet.problems.iter().position(is_clash) else { return };
            self.sheet.problems.remove(position);
        }
        match name {
            Ok(name) if is_first => {
                row.name = name;
                row.identity = entry.identity.clone();
                self.sheet.rows.push(row);
            }
            Ok(name) => self.sheet.problems.push((row.line, Problem::Namesakes(name))),
            Err(problem) => self.sheet.problems.push((row.line, problem)),
        }
    }

    fn name_of_owner(&mut self, row: &UserRow, claim: Claim<'_>) -> Result<UserName, Problem> {
        let Claim { account, is_sure, .. } = claim;
        if self.is_new_user(claim) {
            return Ok(row.name.clone());
        }
        if !is_sure {
            // A script written for 0.3.0 disables nobody, and must survive an edited full name.
            if self.sheet.origin == Origin::Newer || !stored(account).is_empty() {
                return Err(unsure(account));
            }
            let UserRow { line, name, .. } = row;
            let note =
                format!("warning: line {line} is read as {name}, although {}", unsure(account));
            self.sheet.notes.push(note);
        }
        UserName::exact(&account.name).map_err(|why| Problem::Name(account.name.clone(), why))
    }

    fn name_of_newcomer(&mut self, entry: &Entry, name: &UserName) -> Result<UserName, Problem> {
        let holder = self.accounts.get(name.as_str()).copied();
        let mut similar = self.owners.holder_of_address(entry).into_iter().chain(holder);
        if let Some(user) = similar.find(|user| self.may_be_owner(entry, user)) {
            return Err(Problem::OtherIdentity(user.name.clone()));
        }
        let Some(holder) = holder else { return Ok(name.clone()) };
        if holder.bot {
            self.matches.ambiguous.insert(holder.name.clone());
            return Ok(name.clone());
        }
        // Without a stored identity, the next import would not find the numbered account.
        let may_number = self.is_repeated
            && holder.identity.is_some()
            && entry.identity.has_key()
            && entry.identity.naming != Naming::Chosen;
        let free = may_number.then(|| self.numbered(name)).flatten();
        let free = free.ok_or_else(|| Problem::Taken(name.clone()))?;
        let line = entry.line;
        self.sheet.notes.push(format!("line {line} becomes {free}, since {name} is somebody else"));
        Ok(free)
    }

    /// Whether the row may be the owner's, with a new domain or the ID of a new directory. The
    /// account counts as a leaver's, but only an administrator can tell if a second one is right.
    fn may_be_owner(&self, entry: &Entry, user: &UserEntry) -> bool {
        let identity = &entry.identity;
        let is_stranger =
            identity.has_id_of(user) == Some(false) && identity.has_address_of(user) == Some(false);
        !user.bot
            && identity.naming != Naming::Chosen
            && self.owners.claimants(user).is_empty()
            && !is_stranger
            && !entry.has_other_given_name(user)
    }

    fn numbered(&mut self, name: &UserName) -> Option<UserName> {
        let with_number = |number: usize| {
            let number = number.to_string();
            let start: String = name.as_str().chars().take(UserName::MAX - number.len()).collect();
            start + &number
        };
        let free = (2..).map(with_number).find(|name| self.used.insert(name.clone()))?;
        UserName::exact(&free).ok()
    }
}

fn unsure(user: &UserEntry) -> Problem {
    Problem::Unsure { account: user.name.clone(), full_name: user.full_name.clone() }
}
