//! The gate that every new device, token and link passes. Apply checks the code itself, so a code
//! works once in the whole cluster, and guesses on several servers at once are all counted.

use crate::changes::Changes;
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{DeviceId, UserId};
use crate::limits;
use crate::refusal::Refusal;
use crate::rows::{Device, User};
use crate::state::State;
use crate::users::device_access::AcceptedCode;
use crate::users::factor::{Code, Enrolment, Factor, GivenCode, LoginProof};
use crate::users::login_policy::{FactorPolicy, LoginPolicy, PasswordTooShort};

/// A login with the password or a link, as the gate sees it.
pub(super) struct Arrival<'a> {
    pub user: UserId,
    /// The device's row, unless it is new, revoked or has another key.
    pub known: Option<&'a Device>,
    pub proof: &'a LoginProof,
    pub attempt: [u8; 16],
}

impl Factor {
    fn accepted(&self, given: &GivenCode) -> Box<AcceptedCode> {
        Box::new(AcceptedCode {
            digest: self.secret.digest(&given.code),
            at_ms: given.at_ms,
            enrolled_at_ms: self.enrolled_at_ms,
            is_recovery: matches!(given.code, Code::Recovery(_)),
        })
    }

    /// Whether the device has just logged in with this code, and may have lost the answer.
    fn is_repeated_by(&self, device: &Device, given: &GivenCode) -> bool {
        device.access.code.as_ref().is_some_and(|last| {
            last.digest == self.secret.digest(&given.code)
                && last.at_ms.abs_diff(given.at_ms) <= limits::CODE_RETRY_MS
        })
    }
}

impl State {
    pub(crate) fn set_login_policy(&mut self, policy: LoginPolicy) {
        let is_next = policy.version == self.meta.login_policy.version.saturating_add(1);
        let is_valid = policy.min_password_chars <= limits::MIN_PASSWORD_CHARS;
        if self.supports(Feature::SecondFactor) && is_next && is_valid {
            self.meta.login_policy = policy;
        }
    }

    pub fn check_new_password(&self, password: &str) -> Result<(), PasswordTooShort> {
        self.meta.login_policy.check_password(password)
    }

    /// Whether the policy requires a second factor of this user.
    pub const fn is_factor_required(&self, user: &User) -> bool {
        match self.meta.login_policy.second_factor {
            _ if user.account.bot => false,
            FactorPolicy::Off => false,
            FactorPolicy::Operators => user.account.operator,
            FactorPolicy::Everyone => true,
        }
    }

    /// Whether the policy requires a second factor that the user does not have yet.
    pub const fn must_enrol(&self, user: &User) -> bool {
        user.account.factor.is_none() && self.is_factor_required(user)
    }

    pub fn factor_of(&self, user: UserId) -> Option<&Factor> {
        self.user(user)?.account.factor.as_deref()
    }

    /// Whether the device is valid, and has given a code of its user's current factor.
    pub fn is_confirmed(&self, device: &Device) -> bool {
        let both = device.access.code.as_ref().zip(self.factor_of(device.user));
        both.is_some_and(|(code, factor)| code.enrolled_at_ms == factor.enrolled_at_ms)
    }

    /// Checks whether a user who gave the right password may run admin commands. `device` has
    /// signed the login. A code cannot replace it, because that login writes nothing to the log.
    pub fn check_operator(&self, user: UserId, device: Option<DeviceId>) -> Result<(), Refusal> {
        let user = self.active_user(user)?;
        if !user.account.operator {
            return Err(Refusal::NotOperator);
        }
        if self.must_enrol(user) {
            return Err(Refusal::EnrolmentNeeded);
        }
        let device = device.and_then(|id| self.device(id)).map(|device| &device.row);
        let is_confirmed = device.is_some_and(|row| row.user == user.id && self.is_confirmed(row));
        if user.account.factor.is_some() && !is_confirmed {
            return Err(Refusal::DeviceUnconfirmed);
        }
        Ok(())
    }

    /// Admits a login. Returns the code that the device's row must record, if there is a new one.
    pub(super) fn pass_gate(
        &mut self,
        changes: &mut Changes,
        arrival: &Arrival<'_>,
    ) -> Result<Option<Box<AcceptedCode>>, Refusal> {
        let Arrival { user, known, proof, attempt } = *arrival;
        let Some(factor) = self.factor_of(user) else {
            return self.pass_without_factor(changes, arrival);
        };
        if *proof == LoginProof::DeviceLink {
            // A link from before the enrolment was made without a code.
            let is_covered = known.is_some_and(|link| link.granted_at_ms() > factor.enrolled_at_ms);
            return if is_covered { Ok(None) } else { Err(Refusal::UnknownDevice) };
        }
        if let LoginProof::Spare { parent, at_ms } = *proof {
            let is_admitted = self.may_add_spare(arrival, parent, at_ms);
            return if is_admitted { Ok(None) } else { Err(Refusal::CodeNeeded) };
        }
        let given = proof.code().ok_or(Refusal::CodeNeeded)?;
        if known.is_some_and(|device| factor.is_repeated_by(device, given)) {
            return Ok(None);
        }
        self.spend_code(changes, user, given, attempt).map(Some)
    }

    /// Whether `parent` has just given a code, and has not added all its spare devices yet.
    fn may_add_spare(&self, arrival: &Arrival<'_>, parent: DeviceId, now_ms: u64) -> bool {
        let is_sibling = |row: &&Device| {
            row.access.added_by == Some(parent) && arrival.known.is_none_or(|own| own.id != row.id)
        };
        let siblings = self.devices_of(arrival.user).map(|device| &device.row).filter(is_sibling);
        self.recent_code(parent, now_ms).is_some()
            && self.owner(parent) == Some(arrival.user)
            && siblings.count() < limits::SPARE_DEVICES
    }

    /// The code of the current factor that this device has given a moment ago, if any.
    pub(super) fn recent_code(&self, device: DeviceId, now_ms: u64) -> Option<&AcceptedCode> {
        let row = &self.device(device)?.row;
        let code = row.access.code.as_deref()?;
        let is_recent = code.at_ms.abs_diff(now_ms) <= limits::CODE_RETRY_MS;
        (is_recent && self.is_confirmed(row)).then_some(code)
    }

    fn pass_without_factor(
        &mut self,
        changes: &mut Changes,
        arrival: &Arrival<'_>,
    ) -> Result<Option<Box<AcceptedCode>>, Refusal> {
        if let LoginProof::Enrolment(enrolment) = arrival.proof {
            return self.enrol(changes, arrival.user, enrolment).map(Some);
        }
        // The policy logs nobody out, and IRC clients send the password each time they connect.
        let must_enrol = self.user(arrival.user).is_some_and(|user| self.must_enrol(user));
        if must_enrol && arrival.known.is_none() { Err(Refusal::EnrolmentNeeded) } else { Ok(None) }
    }

    /// Checks that a new user will pass the gate, before their name and invitation are used up.
    pub(super) fn check_newcomer(&self, proof: &LoginProof) -> Result<(), Refusal> {
        match (proof, self.meta.login_policy.second_factor) {
            _ if !self.supports(Feature::SecondFactor) => Ok(()),
            (LoginProof::Enrolment(enrolment), _) => enrolment.to_factor(0).map(drop),
            (_, FactorPolicy::Everyone) => Err(Refusal::EnrolmentNeeded),
            (_, FactorPolicy::Off | FactorPolicy::Operators) => Ok(()),
        }
    }

    /// Gives the user this factor, in place of any other.
    pub(super) fn enrol(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        enrolment: &Enrolment,
    ) -> Result<Box<AcceptedCode>, Refusal> {
        let factor = enrolment.to_factor(self.meta.last_at_ms)?;
        let accepted = factor.accepted(&enrolment.code);
        self.set_factor(changes, user, Some(factor));
        Ok(accepted)
    }

    /// Uses a code of the user's factor up, or counts it as wrong.
    pub(super) fn spend_code(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        given: &GivenCode,
        attempt: [u8; 16],
    ) -> Result<Box<AcceptedCode>, Refusal> {
        let mut factor = self.factor_of(user).ok_or(Refusal::EnrolmentNeeded)?.clone();
        let result = factor.spend(given, attempt).map(|()| factor.accepted(given));
        if self.factor_of(user) != Some(&factor) {
            self.set_factor(changes, user, Some(factor));
        }
        result
    }

    pub(super) fn set_factor(&mut self, changes: &mut Changes, id: UserId, factor: Option<Factor>) {
        if let Some(user) = self.users.get_mut(&id) {
            user.account.factor = factor.map(Box::new);
            changes.users.insert(id);
            changes.events.push(Event::SecurityChanged { user: id });
        }
    }
}
