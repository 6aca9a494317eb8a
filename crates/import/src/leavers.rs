//! Compares a list of people with the cluster's accounts.

use crate::evidence::Listing;
use crate::row::{Problem, UserRow};
use crate::{Matches, Sheet};
use rustchat_admin_api::users::UserEntry;
use rustchat_chat::name::UserName;
use rustchat_chat::rows::UserStatus;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// One in so many people may be disabled without `--yes`. A smaller team may lose one person.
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
    /// Accounts with the name of an active row that may belong to a bot or to somebody else.
    pub ambiguous: Vec<String>,
    /// Disabled people whom the list has as active.
    pub still_disabled: Vec<String>,
    /// The other name under which the list has a user.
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
    pub fn new(
        sheet: &Sheet,
        matches: &Matches,
        users: &[UserEntry],
        operator: Option<&str>,
    ) -> Self {
        let operator = operator.and_then(|name| UserName::fold(name).ok());
        let operator = operator.as_ref().map(UserName::as_str);
        let taken: BTreeSet<_> = users.iter().map(|user| user.name.as_str()).collect();
        let mut plan = Self {
            ambiguous: matches.ambiguous.iter().cloned().collect(),
            listed_as: matches.listed_as.clone(),
            ..Self::default()
        };
        let mut people = 0;
        for user in users.iter().filter(|user| !user.bot) {
            let is_active = user.status == UserStatus::Active.word();
            people += usize::from(is_active);
            let is_spared = user.emergency || operator == Some(user.name.as_str());
            let group = match (is_active, matches.listings.get(&user.name)) {
                (true, None | Some(Listing::Inactive)) if is_spared => &mut plan.spared,
                (true, None) => &mut plan.missing,
                (true, Some(Listing::Inactive)) => &mut plan.inactive,
                (true, Some(Listing::Other)) => &mut plan.guests,
                (false, Some(Listing::Active)) => &mut plan.still_disabled,
                _ => continue,
            };
            group.push(user.name.clone());
        }
        let is_new = |row: &&UserRow| !taken.contains(row.name.as_str());
        let new_rows: Vec<_> = sheet.rows.iter().filter(is_new).collect();
        plan.maybe_renamed = plan.namesakes(users, &new_rows);
        plan.doubt = plan.find_doubt(sheet, &new_rows, people);
        plan
    }

    pub fn leavers(&self) -> Vec<String> {
        self.missing.iter().chain(&self.inactive).cloned().collect()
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
        // A cut through an address or an ID makes its row look like somebody else's.
        let ends_in_identity = sheet.is_unterminated
            && sheet.problems.iter().any(|(line, problem)| {
                *line > last.line && matches!(problem, Problem::OtherIdentity(_))
            });
        if ends_in_name || ((sheet.is_cut || ends_in_identity) && !self.missing.is_empty()) {
            return Some(Doubt::Cut);
        }
        let leavers = self.missing.len() + self.inactive.len();
        (leavers > 1 && leavers * SHARE > people).then_some(Doubt::TooMany { leavers, people })
    }
}
