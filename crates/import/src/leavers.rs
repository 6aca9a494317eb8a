//! Compares a list of people with the cluster's accounts.

use crate::Sheet;
use crate::row::{SkipReason, UserRow};
use rustchat_admin_api::users::UserEntry;
use rustchat_chat::name::UserName;
use rustchat_chat::rows::UserStatus;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// One in so many people may be disabled without `--yes`.
const SHARE: usize = 10;

/// The names in it are those of accounts.
#[derive(Debug, Default, Serialize)]
pub struct Plan {
    /// Active people whom the list lacks.
    pub missing: Vec<String>,
    /// Active people whom the list has as inactive.
    pub inactive: Vec<String>,
    /// Emergency accounts and the caller's own, which would be among those.
    pub spared: Vec<String>,
    /// Active people whom the list has as guests, or as not active yet.
    pub guests: Vec<String>,
    /// Accounts with the name of an active row that may belong to a bot or an inactive person.
    pub ambiguous: Vec<String>,
    /// Disabled people whom the list has as active.
    pub still_disabled: Vec<String>,
    /// The former name under which the list has a user.
    pub listed_as: BTreeMap<String, String>,
    /// The new user who has the full name of a missing one.
    pub maybe_renamed: BTreeMap<String, String>,
    #[serde(skip)]
    pub doubt: Option<Doubt>,
}

/// A sign that the list is incomplete.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Doubt {
    #[error("the list has no active person")]
    Empty,
    #[error("the file seems to end in the middle of a row")]
    Cut,
    #[error("{leavers} of {people} people would be disabled, which is more than a tenth")]
    TooMany { leavers: usize, people: usize },
}

impl Plan {
    /// `users` are those of this cluster alone. `operator` runs the command.
    pub fn new(sheet: &Sheet, users: &[UserEntry], operator: Option<&str>) -> Self {
        let operator = operator.and_then(|name| UserName::fold(name).ok());
        let operator = operator.as_ref().map(UserName::as_str);
        let listed = listed(sheet);
        let taken: BTreeSet<_> = users.iter().map(|user| user.name.as_str()).collect();
        let mut holders = BTreeMap::<&String, BTreeSet<&String>>::new();
        for user in users {
            for name in &user.former_names {
                holders.entry(name).or_default().insert(&user.name);
            }
        }
        holders.retain(|name, all| all.len() == 1 && !taken.contains(name.as_str()));
        let mut plan = Self { ambiguous: ambiguous(sheet, users), ..Self::default() };
        let mut people = 0;
        for user in users.iter().filter(|user| !user.bot) {
            let former = user.former_names.iter().filter(|name| holders.contains_key(name));
            let mut names = std::iter::once(&user.name).chain(former.rev());
            let name = names.find(|name| listed.contains_key(name.as_str())).unwrap_or(&user.name);
            if *name != user.name {
                plan.listed_as.insert(user.name.clone(), name.clone());
            }
            let is_active = user.status == UserStatus::Active.word();
            people += usize::from(is_active);
            let is_spared = user.emergency || operator == Some(user.name.as_str());
            let group = match (is_active, listed.get(name.as_str())) {
                (true, None | Some(Listing::Inactive)) if is_spared => &mut plan.spared,
                (true, None) => &mut plan.missing,
                (true, Some(Listing::Inactive)) => &mut plan.inactive,
                (true, Some(Listing::Other)) => &mut plan.guests,
                (false, Some(Listing::Active)) if *name == user.name => &mut plan.still_disabled,
                _ => continue,
            };
            group.push(user.name.clone());
        }
        let is_new = |row: &&UserRow| !taken.contains(row.name.as_str()) && !plan.is_renamed(row);
        let new_rows: Vec<_> = sheet.rows.iter().filter(is_new).collect();
        plan.maybe_renamed = plan.namesakes(users, &new_rows);
        plan.doubt = plan.find_doubt(sheet, &new_rows, people);
        plan
    }

    pub fn leavers(&self) -> Vec<String> {
        self.missing.iter().chain(&self.inactive).cloned().collect()
    }

    /// Whether the row's person has an account under another name.
    pub fn is_renamed(&self, row: &UserRow) -> bool {
        self.listed_as.values().any(|name| name == row.name.as_str())
    }

    /// Users set their own full names, so an equal one spares nobody.
    fn namesakes(&self, users: &[UserEntry], new_rows: &[&UserRow]) -> BTreeMap<String, String> {
        let namesake = |user: &UserEntry| {
            let row = new_rows.iter().find(|row| row.full_name == user.full_name)?;
            Some((user.name.clone(), row.name.to_string()))
        };
        let missing = users.iter().filter(|user| self.missing.contains(&user.name));
        missing.filter(|user| !user.full_name.is_empty()).filter_map(namesake).collect()
    }

    fn find_doubt(&self, sheet: &Sheet, new_rows: &[&UserRow], people: usize) -> Option<Doubt> {
        let Some(last) = sheet.rows.last() else { return Some(Doubt::Empty) };
        let ends_in_name = sheet.is_unterminated
            && new_rows.contains(&last)
            && self.missing.iter().any(|name| name.starts_with(last.name.as_str()));
        if ends_in_name || (sheet.is_cut && !self.missing.is_empty()) {
            return Some(Doubt::Cut);
        }
        let leavers = self.missing.len() + self.inactive.len();
        (leavers * SHARE > people).then_some(Doubt::TooMany { leavers, people })
    }
}

/// Servers have no addresses, so they cannot tell which of two namesakes has an account.
fn ambiguous(sheet: &Sheet, users: &[UserEntry]) -> Vec<String> {
    let active: BTreeMap<_, _> = sheet.rows.iter().map(|row| (row.name.as_str(), row)).collect();
    let mut shared = BTreeSet::new();
    for skipped in sheet.skipped.iter().filter(|row| row.reason == SkipReason::Inactive) {
        if let Some(row) = skipped.name.as_ref().and_then(|name| active.get(name.as_str()))
            && !skipped.label.eq_ignore_ascii_case(&row.email)
        {
            shared.insert(row.name.as_str());
        }
    }
    let is_ambiguous = |user: &&UserEntry| {
        shared.contains(user.name.as_str()) || (user.bot && active.contains_key(user.name.as_str()))
    };
    users.iter().filter(is_ambiguous).map(|user| user.name.clone()).collect()
}

enum Listing {
    Active,
    Inactive,
    /// Such as a guest, who gets no account but keeps one that was added by hand.
    Other,
}

fn listed(sheet: &Sheet) -> BTreeMap<&str, Listing> {
    let mut listed = BTreeMap::new();
    for row in &sheet.skipped {
        let Some(name) = &row.name else { continue };
        // A leaver's mailbox is often turned into a shared one.
        if matches!(row.reason, SkipReason::Inactive | SkipReason::Bot) {
            listed.insert(name.as_str(), Listing::Inactive);
        } else {
            listed.entry(name.as_str()).or_insert(Listing::Other);
        }
    }
    listed.extend(sheet.rows.iter().map(|row| (row.name.as_str(), Listing::Active)));
    listed
}
