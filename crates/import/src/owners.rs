//! Finds the rows that own each account: by ID, else by address, else by user name.

use super::evidence::{Entry, Listing, Verdict};
use super::full_names::name_words;
use super::id_columns::IdColumn;
use super::identity::stored;
use rustchat_admin_api::users::UserEntry;
use rustchat_chat::rows::UserStatus;
use std::collections::BTreeMap;

#[derive(Clone, Copy)]
pub(super) struct Claim<'a> {
    pub account: &'a UserEntry,
    pub is_sure: bool,
    pub is_by_name: bool,
}

pub(super) struct Owners<'a, 'e> {
    entries: &'e [Entry],
    by_digest: BTreeMap<&'a String, Vec<&'a UserEntry>>,
    /// False if the IDs seem to be row numbers, which shift when a row is removed.
    trusts_ids: bool,
    /// The account that each entry claims, by the index of the entry.
    claims: BTreeMap<usize, Claim<'a>>,
    /// The entries that claim each account.
    claimants: BTreeMap<&'a str, Vec<usize>>,
}

impl<'a, 'e> Owners<'a, 'e> {
    pub(super) fn find(entries: &'e [Entry], users: &'a [UserEntry], ids: IdColumn) -> Self {
        let mut by_digest = BTreeMap::<_, Vec<_>>::new();
        for user in users {
            stored(user).iter().for_each(|digest| by_digest.entry(digest).or_default().push(user));
        }
        let mut owners = Self {
            entries,
            by_digest,
            trusts_ids: ids != IdColumn::RowNumbers,
            claims: BTreeMap::new(),
            claimants: BTreeMap::new(),
        };
        if ids == IdColumn::Unnamed && entries.iter().any(|entry| owners.has_shifted_id(entry)) {
            owners.trusts_ids = false;
        }
        if owners.trusts_ids {
            owners.match_ids();
            owners.match_addresses();
        } else {
            owners.match_addresses();
            owners.match_ids();
        }
        owners.match_names(users);
        owners
    }

    pub(super) fn claim(&self, index: usize) -> Option<Claim<'a>> {
        self.claims.get(&index).copied()
    }

    pub(super) fn claimants(&self, user: &UserEntry) -> &[usize] {
        self.claimants.get(user.name.as_str()).map_or(&[], Vec::as_slice)
    }

    /// Finds the account with the digest. Of several, takes the one that is most like the entry.
    fn holder(&self, entry: &Entry, digest: &String) -> Option<&'a UserEntry> {
        self.by_digest.get(digest)?.iter().copied().max_by_key(|user| {
            let is_active = user.status == UserStatus::Active.word();
            let has_other_id = entry.identity.has_id_of(user) == Some(false);
            (!has_other_id, !entry.has_other_given_name(user), entry.has_name_of(user), is_active)
        })
    }

    pub(super) fn holder_of_address(&self, entry: &Entry) -> Option<&'a UserEntry> {
        self.holder(entry, entry.identity.address.as_ref()?)
    }

    fn holder_of_id(&self, entry: &Entry) -> Option<&'a UserEntry> {
        let mut holders = entry.identity.ids.iter().filter_map(|id| self.holder(entry, id));
        holders.find(|user| entry.identity.has_id_of(user) == Some(true))
    }

    /// Whether the row has one person's ID, but another's address and name.
    fn has_shifted_id(&self, entry: &Entry) -> bool {
        let holders = self.holder_of_id(entry).zip(self.holder_of_address(entry));
        holders.is_some_and(|(of_id, of_address)| {
            entry.has_full_name_of(of_address) && !entry.has_full_name_of(of_id)
        })
    }

    fn unmatched(&self) -> impl Iterator<Item = (usize, &'e Entry)> {
        self.entries.iter().enumerate().filter(|(index, _)| !self.claims.contains_key(index))
    }

    fn match_ids(&mut self) {
        self.match_keys(|owners, entry| {
            let user = owners.holder_of_id(entry)?;
            let is_same = owners.trusts_ids
                || entry.identity.is_confirmed
                || !entry.has_other_given_name(user);
            is_same.then_some((user, Verdict::Same))
        });
    }

    fn match_addresses(&mut self) {
        self.match_keys(|owners, entry| {
            let user = owners.holder_of_address(entry)?;
            Some((user, entry.judge_by_address(user, owners.trusts_ids)))
        });
    }

    fn match_keys(&mut self, judge: impl Fn(&Self, &Entry) -> Option<(&'a UserEntry, Verdict)>) {
        let mut found = BTreeMap::new();
        for (index, entry) in self.unmatched() {
            if let Some((user, verdict)) = judge(self, entry) {
                found.entry(&user.name).or_insert((user, Vec::new())).1.push((index, verdict));
            }
        }
        found.into_values().for_each(|(user, candidates)| self.settle(user, candidates, false));
    }

    fn match_names(&mut self, users: &'a [UserEntry]) {
        let mut unmatched = BTreeMap::<_, Vec<_>>::new();
        for (index, entry) in self.unmatched() {
            if let Some(name) = &entry.name {
                unmatched.entry(name.as_str()).or_default().push((index, entry));
            }
        }
        let mut holders = BTreeMap::<_, usize>::new();
        for user in users {
            let mut names: Vec<_> = user.former_names.iter().chain([&user.name]).collect();
            names.sort();
            names.dedup();
            names.into_iter().for_each(|name| *holders.entry(name).or_default() += 1);
        }
        for user in users.iter().filter(|user| !user.bot) {
            // A former name counts until somebody else has or had it, too.
            let former = user.former_names.iter().filter(|name| holders.get(name) == Some(&1));
            for name in std::iter::once(&user.name).chain(former.rev()) {
                let rows = unmatched.get(name.as_str()).into_iter().flatten();
                let judged =
                    rows.map(|(index, it)| (*index, it.judge_by_name(user, self.trusts_ids)));
                self.settle(user, judged.collect(), true);
            }
        }
    }

    /// Gives an account to the best candidates, unless it has an owner already.
    fn settle(&mut self, account: &'a UserEntry, mut all: Vec<(usize, Verdict)>, is_by_name: bool) {
        all.retain(|(_, verdict)| *verdict != Verdict::Different);
        if all.is_empty() || !self.claimants(account).is_empty() {
            return;
        }
        let entries = self.entries;
        let has_rivals = |all: &[(usize, Verdict)]| {
            let mut rows = all.iter().map(|(index, _)| &entries[*index]);
            rows.next().is_some_and(|first| rows.any(|other| other.is_rival_of(first)))
        };
        let mut prefer = |only_rivals: bool, test: &dyn Fn(&Entry, Verdict) -> bool| {
            let passes = |(index, verdict): &(usize, Verdict)| test(&entries[*index], *verdict);
            if (!only_rivals || has_rivals(&all)) && all.iter().any(passes) {
                all.retain(passes);
            }
        };
        // A sure match beats an unsure one. The other two tests only decide between different people,
        // so that all rows of one person keep their claim.
        prefer(false, &|_, verdict| verdict == Verdict::Same);
        prefer(true, &|entry, _| entry.identity.is_confirmed);
        prefer(true, &|entry, _| name_words(&entry.full_name) == name_words(&account.full_name));
        let is_contested = has_rivals(&all);
        for (index, verdict) in &all {
            let is_sure = *verdict == Verdict::Same && !is_contested;
            self.claims.insert(*index, Claim { account, is_sure, is_by_name });
        }
        self.claimants.insert(&account.name, all.into_iter().map(|(index, _)| index).collect());
    }

    /// The status of the account's owner in the list. An active row outweighs an inactive one.
    pub(super) fn listing(&self, user: &UserEntry) -> Option<Listing> {
        self.claimants(user).iter().map(|index| self.entries[*index].listing).max()
    }
}
