//! A password link logs in one device of its owner. It ends when it is used, replaced or expired,
//! when the account changes, and with a restore or a recovery.

use super::names::Person;
use super::verdict::Verdict;
use std::collections::BTreeMap;

/// The hash of a link's secret.
pub(crate) type Code = [u8; 32];
type Device = [u8; 16];

/// The requests that one log entry has granted. An entry may repeat an earlier request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LinkFacts {
    /// The cluster's ID and generation. A restore or a recovery changes them.
    pub lineage: ([u8; 16], u64),
    pub at_ms: u64,
    /// Each with its expiry time.
    pub issued: Vec<(Person, Code, u64)>,
    pub used: Vec<(Person, Code, Device)>,
    /// The people whose password an administrator has set.
    pub reset: Vec<Person>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkState {
    Unused,
    UsedBy(Device),
    Revoked,
}

#[derive(Clone, Debug)]
struct Link {
    owner: Person,
    expires_at_ms: u64,
    state: LinkState,
}

#[derive(Clone, Default)]
pub(crate) struct PasswordLinks {
    links: BTreeMap<Code, Link>,
    lineage: ([u8; 16], u64),
}

impl PasswordLinks {
    pub(crate) fn append(&mut self, facts: &LinkFacts) -> Verdict {
        if self.lineage != facts.lineage {
            self.lineage = facts.lineage;
            self.unused().for_each(|link| link.state = LinkState::Revoked);
        }
        for (person, code, device) in &facts.used {
            let link = self.links.get_mut(code).filter(|link| link.owner == *person);
            let link = link.ok_or(format!("{person} uses a password link that is not theirs"))?;
            let is_valid = link.state == LinkState::Unused && facts.at_ms < link.expires_at_ms;
            if !is_valid && link.state != LinkState::UsedBy(*device) {
                return Err(format!("an invalid password link works at {}: {link:?}", facts.at_ms));
            }
            link.state = LinkState::UsedBy(*device);
        }
        facts.reset.iter().for_each(|person| self.revoke(*person));
        for &(owner, code, expires_at_ms) in &facts.issued {
            if !self.links.contains_key(&code) {
                self.revoke(owner);
                self.links.insert(code, Link { owner, expires_at_ms, state: LinkState::Unused });
            }
        }
        Ok(())
    }

    pub(crate) fn state(&self, code: &Code) -> Option<LinkState> {
        self.links.get(code).map(|link| link.state)
    }

    pub(super) fn is_pending(&self, person: Person) -> bool {
        self.links.values().any(|link| link.owner == person && link.state == LinkState::Unused)
    }

    pub(super) fn revoke(&mut self, person: Person) {
        self.unused().filter(|it| it.owner == person).for_each(|it| it.state = LinkState::Revoked);
    }

    fn unused(&mut self) -> impl Iterator<Item = &mut Link> {
        self.links.values_mut().filter(|link| link.state == LinkState::Unused)
    }
}
