//! Second factors and the origins of devices, in commands and rows.

use crate::convert::with::{fixed, or_none, required};
use crate::convert::{Convert, conversion};
use crate::pb::change_factor_as::Action;
use crate::pb::login_proof::Proof;
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::command::{ChangeFactor, FactorAction};
use rustchat_chat::rows::LinkOrigin;
use rustchat_chat::secret::Secret;
use rustchat_chat::users::device_access::{AcceptedCode, DeviceAccess};
use rustchat_chat::users::factor::{
    Code, Enrolment, Factor, GivenCode, LoginProof, TotpSecret, WrongCodes,
};
use rustchat_chat::users::login_policy::{FactorPolicy, LoginPolicy};

impl<const N: usize> Convert<Bytes> for Secret<[u8; N]> {
    fn to_pb(&self) -> Bytes {
        fixed::to_pb(&self.0)
    }

    fn from_pb(bytes: Bytes) -> Result<Self, WireError> {
        fixed::from_pb(bytes, "secret").map(Self)
    }
}

conversion!(newtype Secret<u32> = u32);
conversion!(newtype TotpSecret = Bytes: _);

conversion!(struct LoginPolicy = pb::LoginPolicy { second_factor: _, min_password_chars, version });
conversion!(numbers FactorPolicy, "second factor policy" { Off = 0, Operators = 1, Everyone = 2 });

impl Convert<Option<pb::LoginProof>> for LoginProof {
    fn to_pb(&self) -> Option<pb::LoginProof> {
        let proof = match self {
            Self::None => return None,
            Self::DeviceLink => Proof::DeviceLink(pb::FactorFlag {}),
            Self::DeviceKey => Proof::DeviceKey(pb::FactorFlag {}),
            &Self::Spare { parent, at_ms } => {
                Proof::Spare(pb::SpareDevice { parent: parent.to_pb(), at_ms })
            }
            Self::Code(code) => Proof::Code(code.to_pb()),
            Self::Enrolment(enrolment) => Proof::Enrolment(enrolment.to_pb()),
        };
        Some(pb::LoginProof { proof: Some(proof) })
    }

    fn from_pb(message: Option<pb::LoginProof>) -> Result<Self, WireError> {
        let Some(pb::LoginProof { proof }) = message else { return Ok(Self::None) };
        Ok(match proof.ok_or(WireError::Field("proof of a login"))? {
            Proof::DeviceLink(pb::FactorFlag {}) => Self::DeviceLink,
            Proof::DeviceKey(pb::FactorFlag {}) => Self::DeviceKey,
            Proof::Spare(pb::SpareDevice { parent, at_ms }) => {
                Self::Spare { parent: Convert::from_pb(parent)?, at_ms }
            }
            Proof::Code(code) => Self::Code(Convert::from_pb(code)?),
            Proof::Enrolment(enrolment) => Self::Enrolment(Convert::from_pb(enrolment)?),
        })
    }
}

conversion!(struct GivenCode = pb::GivenCode { code: required("code"), at_ms });
conversion!(enum Code = pb::given_code::Code {
    Totp(number: _) = Totp,
    Recovery(hash: _) = RecoveryHash,
});
conversion!(struct Enrolment = pb::Enrolment {
    secret: _,
    recovery_hashes: _,
    code: required("code"),
});

conversion!(struct ChangeFactor = pb::ChangeFactorAs {
    user: _,
    by: required("speaker"),
    change: _,
    passwords,
    code: _,
    action: required("change of a second factor"),
});
conversion!(enum FactorAction = Action {
    Enrol(enrolment: _) = Enrol,
    Remove {} = Remove(pb::FactorFlag),
    Confirm {} = Confirm(pb::FactorFlag),
});

conversion!(struct Factor = pb::FactorRow {
    secret: _,
    enrolled_at_ms,
    last_step,
    recovery_hashes: _,
    wrong: _,
});
conversion!(struct WrongCodes = pb::WrongCodesRow { count, at_ms, attempt: fixed("attempt") });

conversion!(struct LinkOrigin = pb::LinkOrigin { at_ms, by: or_none });
conversion!(struct DeviceAccess = pb::DeviceAccessRow {
    added_by: or_none,
    granted_at_ms,
    announced_at_ms,
    told_upto_ms,
    code: _,
});
conversion!(struct AcceptedCode = pb::AcceptedCodeRow {
    digest: fixed("digest of a code"),
    at_ms,
    enrolled_at_ms,
    is_recovery,
});
