//! The result of a login, as an entry of the audit trail.

use crate::audit::Entry;
use rustchat_chat::command::{AccountCommand, Command};
use rustchat_chat::ids::DeviceId;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_chat::users::factor::{Code, GivenCode, LoginProof};
use std::net::IpAddr;

#[derive(Clone, Copy, Debug)]
pub(super) enum LoginResult {
    Registered,
    WithPassword,
    WithToken,
    WithLink,
    ChosePassword,
    ReadOnly,
    Refused(Refusal),
    /// The password was not checked.
    Deferred,
}

/// The way in which a login used the second factor.
#[derive(Clone, Copy, Debug)]
pub(super) enum FactorUse {
    None,
    Code,
    RecoveryCode,
    Enrolment,
    Spare,
    /// With the ID that the device had before a restore, if any.
    DeviceKey(Option<DeviceId>),
}

impl FactorUse {
    /// `state` has applied the login.
    pub(super) fn of(state: &State, device: DeviceId, login: &Command) -> Self {
        let Some(row) = state.device(device).map(|device| &device.row) else { return Self::None };
        let proof = match login {
            Command::Register(register) => &register.proof,
            Command::AddDevice(add) => &add.proof,
            Command::Account(AccountCommand::ChoosePassword(choice)) => &choice.login.proof,
            _ => return Self::None,
        };
        match proof {
            LoginProof::DeviceKey => Self::DeviceKey(state.former_id(row)),
            // Nobody has checked the code of a user without a factor.
            _ if state.factor_of(row.user).is_none() => Self::None,
            LoginProof::None | LoginProof::DeviceLink => Self::None,
            LoginProof::Code(GivenCode { code: Code::Totp(_), .. }) => Self::Code,
            LoginProof::Code(GivenCode { code: Code::Recovery(_), .. }) => Self::RecoveryCode,
            LoginProof::Enrolment(_) => Self::Enrolment,
            LoginProof::Spare { .. } => Self::Spare,
        }
    }
}

#[derive(Debug)]
pub(crate) struct LoginAttempt {
    /// Empty unless the account exists: people type passwords in place of names.
    pub(super) user: String,
    /// Set if the login succeeded.
    pub(super) device: Option<DeviceId>,
    pub(super) factor: FactorUse,
    pub(super) result: LoginResult,
}

impl LoginAttempt {
    pub(crate) fn entry(self, from: IpAddr, via: &'static str) -> Entry {
        let what = match self.result {
            LoginResult::Registered => "registered",
            LoginResult::WithPassword => "logged in with the password",
            LoginResult::WithToken => "logged in with a token",
            LoginResult::WithLink => "logged in with the link of another device",
            LoginResult::ChosePassword => "chose a password with a link, and logged in",
            LoginResult::ReadOnly => "logged in with a token, to read without a majority",
            LoginResult::Refused(why) => return Entry::refused(self.user, from, via, why),
            LoginResult::Deferred => {
                return Entry::refused(self.user, from, via, "too many attempts");
            }
        };
        let factor = match self.factor {
            FactorUse::None => "",
            FactorUse::Code => ", and gave a code",
            FactorUse::RecoveryCode => ", and gave a recovery code",
            FactorUse::Spare => ", as a spare of a device that gave a code",
            FactorUse::DeviceKey(None) => ", and the key of this device",
            FactorUse::DeviceKey(Some(old)) => &format!(", and the key of device {}", old.short()),
            FactorUse::Enrolment => ", and set up a second factor",
        };
        let entry = Entry::login(self.user, from, via).with_device(self.device);
        entry.with_text(format!("{what}{factor}"))
    }
}
