//! Judges whether one row and one account mean the same person.

use super::full_names::{given_name, name_words};
use super::identity::{Identity, Naming, is_renamed};
use rustchat_admin_api::users::UserEntry;
use rustchat_chat::name::UserName;

/// A shorter word may be in a user name by chance.
const TELLING_WORD: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Same,
    Unsure,
    Different,
}

/// A person's status in a list. If a person has several rows, the greatest status counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Listing {
    /// Such as a guest, who gets no account but keeps one that was added by hand.
    Other,
    Inactive,
    /// The row has a problem, so its account is left as it is.
    Rejected,
    Active,
}

/// A row of any kind.
pub(super) struct Entry {
    pub line: u64,
    pub name: Option<UserName>,
    pub full_name: String,
    pub identity: Identity,
    pub listing: Listing,
}

impl Entry {
    pub(super) fn has_name_of(&self, user: &UserEntry) -> bool {
        self.name.as_ref().is_some_and(|name| name.as_str() == user.name)
    }

    /// Whether the full names are equal, apart from order, punctuation and words that one lacks.
    pub(super) fn has_full_name_of(&self, user: &UserEntry) -> bool {
        let own = name_words(&self.full_name);
        let other = name_words(&user.full_name);
        own.iter().all(|word| other.contains(word)) || other.iter().all(|word| own.contains(word))
    }

    /// Whether the full names agree in more than one word. A single word proves nothing, since all
    /// namesakes of `jsmith` are called Smith.
    pub(super) fn is_corroborated_by_full_name(&self, user: &UserEntry) -> bool {
        let has_several_words = |full_name: &str| name_words(full_name).len() > 1;
        has_several_words(&self.full_name)
            && has_several_words(&user.full_name)
            && self.has_full_name_of(user)
    }

    /// Whether the given names differ, which means another person. A surname may change.
    pub(super) fn has_other_given_name(&self, user: &UserEntry) -> bool {
        let is_same = self.identity.has_given_name_of(user).unwrap_or_else(|| {
            user.full_name.is_empty() || given_name(&self.full_name) == given_name(&user.full_name)
        });
        !is_same && (user.full_name.is_empty() || !self.has_full_name_of(user))
    }

    pub(super) fn is_rival_of(&self, other: &Self) -> bool {
        !self.identity.is_same(&other.identity).unwrap_or(self.full_name == other.full_name)
    }

    /// Judges an account with the row's address. Companies give a leaver's address to a newcomer.
    pub(super) fn judge_by_address(&self, user: &UserEntry, trusts_ids: bool) -> Verdict {
        if self.identity.is_confirmed {
            Verdict::Same
        } else if trusts_ids && self.identity.has_id_of(user) == Some(false) {
            Verdict::Different
        } else if !self.has_other_given_name(user) {
            Verdict::Same
        } else if self.identity.naming == Naming::Chosen && !self.has_name_of(user) {
            Verdict::Different
        } else {
            Verdict::Unsure
        }
    }

    /// Judges an account that has, or had, the row's user name.
    pub(super) fn judge_by_name(&self, user: &UserEntry, trusts_ids: bool) -> Verdict {
        let identity = &self.identity;
        let is_chosen = identity.naming == Naming::Chosen;
        if identity.is_confirmed {
            return Verdict::Same;
        }
        if trusts_ids && identity.has_id_of(user) == Some(false) {
            return Verdict::Different;
        }
        if identity.has_address_of(user) == Some(false) {
            let is_vouched_for = is_chosen || (self.has_name_of(user) && is_renamed(user));
            return match identity.naming {
                _ if self.has_other_given_name(user) => Verdict::Different,
                _ if is_vouched_for => Verdict::Same,
                Naming::Listed => Verdict::Unsure,
                Naming::Derived | Naming::Chosen => Verdict::Different,
            };
        }
        // The account has no ID or address to compare, so only the full names are left.
        let is_same = match identity.has_given_name_of(user) {
            _ if is_chosen => true,
            Some(_) => !self.has_other_given_name(user),
            None => self.has_full_name_of(user) || self.explains_other_full_name(user),
        };
        if is_same { Verdict::Same } else { Verdict::Unsure }
    }

    /// Whether a namesake is no likely reason for the account's different full name.
    fn explains_other_full_name(&self, user: &UserEntry) -> bool {
        let own = name_words(&self.full_name);
        let other = name_words(&user.full_name);
        let name = self.name.as_ref().map_or("", UserName::as_str);
        let is_in_name = |word: &String| word.len() >= TELLING_WORD && name.contains(word.as_str());
        // Any namesake of `ann.lee` is called Ann Lee, too, so the user has edited the full name.
        let is_edited = own.len() > 1 && own.iter().all(|word| name.contains(word.as_str()));
        // A newcomer called Ann Ng would not get the name `ann.lee`.
        let has_married = !self.has_other_given_name(user)
            && other.iter().any(|word| is_in_name(word) && !own.contains(word));
        // In a list of only user names, these are the identity, unless Jane replaces John Smith.
        let is_relative =
            self.has_other_given_name(user) && own.iter().any(|it| other.contains(it));
        let is_only_key = !self.identity.has_key() && !is_relative;
        is_edited || has_married || is_only_key
    }
}
