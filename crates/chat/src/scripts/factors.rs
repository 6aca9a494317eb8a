//! Random enrolments, codes and login policies. Codes are right, wrong or used up.

use super::values::device;
use crate::command::{AccountCommand, AddDevice, ChangeFactor, Command, FactorAction, SessionRef};
use crate::ids::{ChangeId, DeviceId, LoginId};
use crate::secret::Secret;
use crate::state::State;
use crate::users::factor::{Code, FactorSeed, GivenCode, LoginProof};
use crate::users::login_policy::{FactorPolicy, LoginPolicy};
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IteratorRandom as _;

fn seed(rng: &mut StdRng) -> FactorSeed {
    FactorSeed(Secret([u8::from(rng.random_bool(0.8)); 32]))
}

fn code(rng: &mut StdRng) -> GivenCode {
    let seed = seed(rng);
    let at_ms = rng.random_range(0..300_000);
    let recovery = seed.recovery_codes().swap_remove(rng.random_range(0..3));
    let typed = if rng.random_bool(0.8) { seed.secret().code_at(at_ms) } else { recovery };
    GivenCode { code: Code::parse(&typed).expect("a valid code"), at_ms }
}

pub(super) fn command(rng: &mut StdRng, state: &State) -> Command {
    let valid = state.devices.values().map(|known| &known.row).filter(|row| !row.revoked);
    let Some(row) = valid.choose(rng).filter(|row| state.is_local(row.user)) else {
        return policy(rng, state);
    };
    let user = row.user;
    let passwords = state.user(user).map_or(0, |user| user.passwords);
    let enrolment = Box::new(seed(rng).enrolment(code(rng)));
    let action = match rng.random_range(0..12) {
        0 => return policy(rng, state),
        1..6 => {
            let proof = match rng.random_range(0..4) {
                0 => LoginProof::Enrolment(enrolment),
                _ => LoginProof::Code(code(rng)),
            };
            return Command::AddDevice(AddDevice {
                user,
                device: if rng.random() { DeviceId(rng.random()) } else { device(1) },
                token_hash: [1; 32],
                device_key: bytes::Bytes::new(),
                session: LoginId(rng.random()),
                after: 0,
                passwords,
                proof,
            });
        }
        6 => FactorAction::Remove,
        7 => FactorAction::Confirm,
        _ => FactorAction::Enrol(enrolment),
    };
    let by = SessionRef { device: row.id, epoch: row.epoch };
    let change = ChangeId(rng.random());
    let code = Some(code(rng));
    let request = ChangeFactor { user, by, change, passwords, code, action };
    Command::Account(AccountCommand::ChangeFactor(request))
}

/// Never one for everyone, which would keep the rest of the log from registering users.
fn policy(rng: &mut StdRng, state: &State) -> Command {
    Command::SetLoginPolicy(LoginPolicy {
        second_factor: if rng.random() { FactorPolicy::Off } else { FactorPolicy::Operators },
        min_password_chars: rng.random_range(0..20),
        version: state.meta().login_policy.version + rng.random_range(0..2),
    })
}
