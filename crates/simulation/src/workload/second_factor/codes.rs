//! The codes that the user reads from their app, or from their list of recovery codes.

use super::login::Account;
use crate::chance::{in_range, one_in, random};
use crate::model::second_factor::totp::{self, Key, STEP_MS};
use rustchat_os::clock::now_ms;
use rustchat_wire::message::FactorOffer;

/// The code that an app shows if its clock is so many time steps ahead.
fn totp_code(key: &Key, steps_ahead: i64) -> String {
    let step = (now_ms() / STEP_MS).saturating_add_signed(steps_ahead);
    format!("{:06}", totp::code_at_step(key, step))
}

/// Almost certainly a wrong code, of either kind.
pub(super) fn guess() -> String {
    match one_in(4) {
        true => format!("{:020x}", random::<u64>()),
        false => format!("{:06}", in_range(0..1_000_000)),
    }
}

impl Account {
    /// Keeps the recovery codes of an offer, and returns a code to enrol with. That is the earliest
    /// valid one, so that two more work right away.
    pub(super) fn scan(self, offer: &FactorOffer) -> String {
        let key = totp::key_from_base32(&offer.secret);
        self.world.model.borrow_mut().recovery_codes.insert(key, offer.recovery_codes.clone());
        totp_code(&key, -1)
    }

    pub(super) fn key(self) -> Option<Key> {
        self.read(|model| Some(model.factor.as_ref()?.key))?
    }

    pub(super) fn unused_recovery_code(self) -> Option<String> {
        let position = self.read(|model| model.factor.as_ref()?.unused_recovery_code())??;
        Some(self.world.model.borrow().recovery_codes[&self.key()?][position].clone())
    }

    /// A code of the present factor. It may be used up, or just outside its time window.
    pub(super) fn any_code(self) -> Option<String> {
        let key = self.key()?;
        match in_range(0..8) {
            0 => Some(totp_code(&key, in_range(-2..=2))),
            1..=4 => Some(totp_code(&key, in_range(0..=1))),
            5 => Some(self.world.model.borrow().recovery_codes[&key][0].clone()),
            _ => self.unused_recovery_code(),
        }
    }
}
