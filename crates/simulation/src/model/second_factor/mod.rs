//! The second factor of one account. A new device needs a right code, a code works once, and a device
//! may repeat its login. A restore rolls all of this back with the log.

mod factor;
pub(crate) mod facts;
pub(crate) mod totp;

use super::verdict::Verdict;
use factor::{Factor, expect};
use facts::{Answer, Change, Code, DeviceId, Fact, GivenCode, Login, RequestId};
use std::collections::{BTreeMap, BTreeSet};
use totp::Key;

/// How long a device may repeat its login with the same code.
const RETRY_MS: u64 = 600_000;

#[derive(Clone, Debug, Default)]
struct Device {
    /// Its accepted logins with the password.
    logins: Vec<RequestId>,
    refusals: Vec<Answer>,
    /// The code that it has used up, and the key of that factor.
    spent: Option<(Key, GivenCode)>,
}

impl Device {
    fn is_retry(&self, key: Key, login: &Login) -> bool {
        self.spent.zip(login.code).is_some_and(|((spent_key, spent), given)| {
            (spent_key, spent.code) == (key, given.code)
                && spent.at_ms.abs_diff(given.at_ms) <= RETRY_MS
        })
    }

    /// Whether the device has just used a recovery code, which lets it replace that factor.
    fn is_recovering(&self, key: Key, now_ms: u64) -> bool {
        self.spent.is_some_and(|(spent_key, spent)| {
            spent_key == key
                && matches!(spent.code, Code::Recovery(_))
                && spent.at_ms.abs_diff(now_ms) <= RETRY_MS
        })
    }
}

#[derive(Clone, Default)]
pub(crate) struct SecondFactor {
    pub factor: Option<Factor>,
    devices: BTreeMap<DeviceId, Device>,
    /// The keys of the devices that were admitted.
    device_keys: BTreeSet<Vec<u8>>,
    accepted_changes: BTreeSet<RequestId>,
    is_operator: bool,
    account_version: u64,
    policy_covers_operators: bool,
    policy_version: u64,
}

impl SecondFactor {
    pub(crate) fn append(&mut self, facts: &[Fact]) -> Verdict {
        facts.iter().try_for_each(|fact| {
            self.apply(fact).map_err(|why| format!("second factor: {why}: {fact:?}"))
        })
    }

    /// How many different logins of the device were accepted.
    pub(crate) fn logins_of(&self, device: DeviceId) -> usize {
        self.devices.get(&device).map_or(0, |device| device.logins.len())
    }

    /// Whether any login of the device got this answer.
    pub(crate) fn has_answered(&self, device: DeviceId, answer: Answer) -> bool {
        self.devices.get(&device).is_some_and(|device| match answer {
            Answer::Accepted => !device.logins.is_empty(),
            refusal => device.refusals.contains(&refusal),
        })
    }

    fn apply(&mut self, fact: &Fact) -> Verdict {
        match *fact {
            Fact::Login(ref login) => return self.log_in(login),
            Fact::Change(ref change) => return self.change(change),
            Fact::Stored(key) if key != self.key() => {
                return Err(format!("the account must have the key {:?}", self.key()));
            }
            Fact::Reset { version } if version == self.account_version && self.factor.is_some() => {
                self.factor = None;
                self.account_version += 1;
            }
            Fact::SetOperator { version, is_on }
                if version == self.account_version && is_on != self.is_operator =>
            {
                self.is_operator = is_on;
                self.account_version += 1;
            }
            Fact::SetPolicy { version, covers_operators } if version == self.policy_version + 1 => {
                self.policy_covers_operators = covers_operators;
                self.policy_version = version;
            }
            _ => {}
        }
        Ok(())
    }

    fn key(&self) -> Option<Key> {
        self.factor.as_ref().map(|factor| factor.key)
    }

    const fn is_required(&self) -> bool {
        self.is_operator && self.policy_covers_operators
    }

    fn log_in(&mut self, login: &Login) -> Verdict {
        let is_required = self.is_required();
        let device = self.devices.entry(login.device).or_default();
        if device.logins.last() == Some(&login.id) {
            return expect(login.answer, &[Answer::Accepted]);
        }
        let mut uses_code = false;
        match (&mut self.factor, &login.enrolment) {
            _ if login.is_signed && self.device_keys.contains(&login.device_key) => {
                expect(login.answer, &[Answer::Accepted])?;
            }
            (Some(factor), _) if device.is_retry(factor.key, login) => {
                expect(login.answer, &[Answer::Accepted])?;
            }
            (Some(factor), _) => {
                factor.spend(login.id, login.code, login.answer)?;
                uses_code = true;
            }
            (None, Some(enrolment)) => {
                self.factor = Factor::new(enrolment);
                uses_code = self.factor.is_some();
                let expected = if uses_code { Answer::Accepted } else { Answer::WrongCode };
                expect(login.answer, &[expected])?;
            }
            (None, None) if is_required && device.logins.is_empty() => {
                expect(login.answer, &[Answer::EnrolmentNeeded])?;
            }
            (None, None) => expect(login.answer, &[Answer::Accepted])?,
        }
        if login.answer != Answer::Accepted {
            device.refusals.push(login.answer);
            return Ok(());
        }
        device.logins.push(login.id);
        self.device_keys.insert(login.device_key.clone());
        if uses_code {
            device.spent = self.factor.as_ref().map(|factor| factor.key).zip(login.code);
        }
        Ok(())
    }

    fn change(&mut self, change: &Change) -> Verdict {
        let is_in_place = self.key() == change.enrolment.as_ref().map(|new| new.key);
        if is_in_place || self.accepted_changes.contains(&change.id) {
            self.accepted_changes.insert(change.id);
            return expect(change.answer, &[Answer::Accepted]);
        }
        let is_recovering = |key| {
            let both = self.devices.get(&change.device).zip(change.enrolment.as_ref());
            both.is_some_and(|(device, new)| device.is_recovering(key, new.code.at_ms))
        };
        match &mut self.factor {
            Some(factor) if !is_recovering(factor.key) => {
                factor.spend(change.id, change.code, change.answer)?;
            }
            _ => expect(change.answer, &[Answer::Accepted])?,
        }
        if change.answer != Answer::Accepted {
            return Ok(());
        }
        self.accepted_changes.insert(change.id);
        self.factor = match &change.enrolment {
            Some(new) => Some(Factor::new(new).ok_or("a wrong code enrols the user")?),
            None if self.is_required() => return Err("a required factor is removed".to_owned()),
            None => None,
        };
        Ok(())
    }
}
