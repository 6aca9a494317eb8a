//! A person's identity in a list: their IDs, email address and given name.
//!
//! Accounts store it as digests of the form `KIND:HASH`, so servers get no addresses or IDs. Changing
//! how a digest is computed would make every stored one look like another person's.

use super::full_names::given_name;
use super::words::key;
use rustchat_admin_api::users::UserEntry;
use rustchat_chat::limits;

const ADDRESS: &str = "mail";
const GIVEN_NAME: &str = "given";
/// The account's name when its address was stored. It shows that an administrator has renamed it.
const ACCOUNT: &str = "user";
const HASH_DIGITS: usize = 20;
const TITLE_DIGITS: usize = 4;
/// The most ID columns that are read. This leaves room for the other digests, and for the IDs of
/// another directory.
pub(super) const ID_COLUMNS: usize = 3;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Identity {
    /// The most reliable is first.
    pub(super) ids: Vec<String>,
    pub(super) address: Option<String>,
    /// The first word of the full name. Users edit their full names, so the list's own version is stored.
    given_name: Option<String>,
    pub(super) naming: Naming,
    /// Whether `--same-person` names the row.
    pub(super) is_confirmed: bool,
}

/// The source of a row's user name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Naming {
    /// From an address or a full name.
    #[default]
    Derived,
    Listed,
    /// By `--rename`.
    Chosen,
}

impl Identity {
    /// `ids` are pairs of a column's title and a cell.
    pub(super) fn new<'a>(
        ids: impl Iterator<Item = (&'a str, &'a str)>,
        address: Option<&str>,
        full_name: &str,
    ) -> Self {
        Self {
            ids: ids.filter_map(|(title, cell)| id_digest(title, cell)).collect(),
            address: address.map(|address| digest(ADDRESS, &address.to_lowercase())),
            given_name: given_name(full_name).map(|name| digest(GIVEN_NAME, &name)),
            ..Self::default()
        }
    }

    /// The digests that tell one person from all others.
    pub(super) fn keys(&self) -> impl Iterator<Item = &String> {
        self.ids.iter().chain(&self.address)
    }

    pub(super) fn has_key(&self) -> bool {
        self.keys().next().is_some()
    }

    /// Whether two rows mean one person. This and the next methods return `None` if the two sides
    /// have nothing to compare.
    pub(super) fn is_same(&self, other: &Self) -> Option<bool> {
        compare(self.keys(), &other.keys().cloned().collect::<Vec<_>>())
    }

    pub(super) fn has_id_of(&self, user: &UserEntry) -> Option<bool> {
        compare(&self.ids, stored(user))
    }

    pub(super) fn has_address_of(&self, user: &UserEntry) -> Option<bool> {
        compare(&self.address, stored(user))
    }

    pub(super) fn has_given_name_of(&self, user: &UserEntry) -> Option<bool> {
        compare(&self.given_name, stored(user))
    }

    /// The digests to store for this person's account, which has `earlier` ones. Those of kinds that
    /// this list lacks are kept, since another list may need them.
    pub fn digests(&self, account: &str, earlier: &[String]) -> Vec<String> {
        let mut all: Vec<_> = self.keys().chain(&self.given_name).cloned().collect();
        all.extend(self.address.is_some().then(|| digest(ACCOUNT, account)));
        let is_kept = |old: &&String| all.iter().all(|new| kind(new) != kind(old));
        let kept: Vec<_> = earlier.iter().filter(is_kept).cloned().collect();
        all.extend(kept);
        all.truncate(limits::IDENTITY_DIGESTS);
        all.sort();
        all
    }
}

pub(super) fn stored(user: &UserEntry) -> &[String] {
    user.identity.as_deref().unwrap_or_default()
}

/// Whether `user rename` has changed the account's name since its address was stored.
pub(super) fn is_renamed(user: &UserEntry) -> bool {
    compare([&digest(ACCOUNT, &user.name)], stored(user)) == Some(false)
}

/// Compares the digests of the first kind that both sides have.
fn compare<'a>(own: impl IntoIterator<Item = &'a String>, other: &[String]) -> Option<bool> {
    own.into_iter().find_map(|own| Some(other.iter().find(|it| kind(it) == kind(own))? == own))
}

fn kind(digest: &str) -> &str {
    digest.split_once(':').map_or(digest, |(kind, _)| kind)
}

fn digest(kind: &str, text: &str) -> String {
    format!("{kind}:{}", hash(text, HASH_DIGITS))
}

fn hash(text: &str, digits: usize) -> String {
    blake3::hash(text.as_bytes()).to_hex().chars().take(digits).collect()
}

/// Hashes an ID. Each title is a kind of its own, because the IDs of two directories cannot be
/// compared.
fn id_digest(title: &str, cell: &str) -> Option<String> {
    // A spreadsheet drops leading zeros, and rounds a long number to `1.1E+20`.
    let id = key(cell);
    let id = id.trim_start_matches('0');
    let is_rounded = cell.contains("E+") && cell.contains(['.', ',']);
    let is_usable = !id.is_empty() && !is_rounded;
    is_usable.then(|| digest(&format!("id.{}", hash(&key(title), TITLE_DIGITS)), id))
}
