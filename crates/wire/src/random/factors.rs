//! Random commands, rows and frames about second factors.

use super::rooms::session_ref;
use super::{blob, device, list, small, some, text, user};
use crate::message::{self, DeviceSummary, FactorChange, FactorInput, Reply, Request};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::{ChangeFactor, FactorAction};
use rustchat_chat::ids::ChangeId;
use rustchat_chat::secret::Secret;
use rustchat_chat::users::device_access::{AcceptedCode, DeviceAccess};
use rustchat_chat::users::factor::{
    Code, Enrolment, Factor, FactorSeed, GivenCode, LoginProof, WrongCodes,
};
use rustchat_chat::users::login_policy::{FactorPolicy, LoginPolicy};

fn seed(rng: &mut StdRng) -> FactorSeed {
    FactorSeed(Secret(rng.random()))
}

pub(super) fn code(rng: &mut StdRng) -> GivenCode {
    let codes = [Code::Totp(Secret(rng.random())), Code::Recovery(Secret(rng.random()))];
    GivenCode { code: codes[rng.random_range(0..2)].clone(), at_ms: rng.random() }
}

fn enrolment(rng: &mut StdRng) -> Box<Enrolment> {
    Box::new(seed(rng).enrolment(code(rng)))
}

pub(super) fn proof(rng: &mut StdRng) -> LoginProof {
    match rng.random_range(0..6) {
        5 => LoginProof::DeviceKey,
        4 => LoginProof::Spare { parent: device(rng), at_ms: rng.random() },
        0 => LoginProof::None,
        1 => LoginProof::DeviceLink,
        2 => LoginProof::Code(code(rng)),
        _ => LoginProof::Enrolment(enrolment(rng)),
    }
}

pub(super) fn policy(rng: &mut StdRng) -> LoginPolicy {
    use FactorPolicy::{Everyone, Off, Operators};
    LoginPolicy {
        second_factor: [Off, Operators, Everyone][rng.random_range(0..3)],
        min_password_chars: rng.random(),
        version: rng.random(),
    }
}

pub(super) fn change(rng: &mut StdRng) -> ChangeFactor {
    ChangeFactor {
        user: user(rng),
        by: session_ref(rng),
        change: ChangeId(rng.random()),
        passwords: rng.random(),
        code: some(rng, code),
        action: match rng.random_range(0..3) {
            0 => FactorAction::Enrol(enrolment(rng)),
            1 => FactorAction::Remove,
            _ => FactorAction::Confirm,
        },
    }
}

pub(super) fn factor(rng: &mut StdRng) -> Box<Factor> {
    let wrong = |rng: &mut StdRng| {
        let (count, at_ms, attempt) = rng.random();
        WrongCodes { count, at_ms, attempt }
    };
    Box::new(Factor {
        secret: seed(rng).secret(),
        enrolled_at_ms: rng.random(),
        last_step: rng.random(),
        recovery_hashes: list(rng, 0, |rng| Secret(rng.random())),
        wrong: some(rng, wrong),
    })
}

pub(super) fn access(rng: &mut StdRng) -> DeviceAccess {
    let code = |rng: &mut StdRng| {
        let (digest, at_ms, enrolled_at_ms, is_recovery) = rng.random();
        Box::new(AcceptedCode { digest, at_ms, enrolled_at_ms, is_recovery })
    };
    DeviceAccess {
        added_by: some(rng, device),
        granted_at_ms: some(rng, RngExt::random),
        announced_at_ms: some(rng, RngExt::random),
        told_upto_ms: some(rng, RngExt::random),
        code: some(rng, code),
    }
}

/// Often a code with the right form, so that a session does not reject it at once.
pub(super) fn typed_code(rng: &mut StdRng) -> Secret<String> {
    Secret(if rng.random() { text(rng) } else { seed(rng).secret().code_at(0) })
}

pub(super) fn input(rng: &mut StdRng) -> FactorInput {
    FactorInput {
        code: typed_code(rng),
        seed: some(rng, seed),
        device: some(rng, device),
        signature: blob(rng, 64),
    }
}

pub(super) fn request(rng: &mut StdRng) -> Request {
    let request = small(rng);
    let action = match rng.random_range(0..6) {
        0 => return Request::Security { request },
        1 => return Request::NewFactor { request },
        2 => return Request::Descendants { request, device: device(rng) },
        3 => FactorChange::Enrol { seed: seed(rng), code: typed_code(rng) },
        4 => FactorChange::Remove,
        _ => FactorChange::Confirm,
    };
    let password = Secret(text(rng));
    Request::ChangeFactor(message::ChangeFactor {
        request,
        password,
        code: typed_code(rng),
        action,
    })
}

fn summary(rng: &mut StdRng) -> DeviceSummary {
    DeviceSummary {
        id: device(rng),
        name: text(rng),
        added_at_ms: rng.random(),
        added_by: some(rng, device),
        is_token: rng.random(),
        is_unused: rng.random(),
        is_revoked: rng.random(),
    }
}

pub(super) fn reply(rng: &mut StdRng) -> Reply {
    let request = small(rng);
    match rng.random_range(0..3) {
        0 => Reply::Descendants { request, devices: list(rng, 0, summary) },
        1 => Reply::FactorOffer(Box::new(message::FactorOffer {
            request,
            seed: seed(rng),
            secret: text(rng),
            uri: text(rng),
            qr_width: small(rng),
            qr: blob(rng, 40),
            recovery_codes: list(rng, 0, text),
        })),
        _ => Reply::Security(message::Security {
            request,
            is_enrolled: rng.random(),
            is_required: rng.random(),
            recovery_codes: rng.random(),
            is_device_confirmed: rng.random(),
            min_password_chars: rng.random(),
            wrong_codes: rng.random(),
            new_devices: list(rng, 0, summary),
            has_left_access: rng.random(),
            factor_reset_at_ms: some(rng, RngExt::random),
            password_reset_at_ms: some(rng, RngExt::random),
        }),
    }
}
