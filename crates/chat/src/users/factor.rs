//! A user's second factor: a TOTP secret (RFC 6238) and recovery codes. The parameters are SHA-1,
//! six digits and 30 s, because authenticator apps ignore any others.

use crate::ids::DeviceId;
use crate::limits;
use crate::refusal::Refusal;
use crate::secret::Secret;
use totp_rs::{Builder, Totp};

const STEP_S: u16 = 30;
const TOTP_DIGITS: usize = 6;
/// Hexadecimal digits of a recovery code. With 80 bits, guesses need no limit, and a fast hash is
/// enough.
const RECOVERY_DIGITS: usize = 20;
const RECOVERY_GROUP_BYTES: usize = 2;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TotpSecret(pub Secret<[u8; 20]>);

impl TotpSecret {
    /// Accepts one step before and after the present one, for clocks that drift.
    fn totp(&self) -> Totp {
        let secret = totp_rs::Secret::new_stack(self.0.0);
        let builder = Builder::new().with_step_duration(STEP_S.into()).with_skew(1);
        builder.with_secret(secret).build_noncompliant()
    }

    /// The code that an authenticator app shows at this time, in milliseconds of UNIX time.
    pub fn code_at(&self, at_ms: u64) -> String {
        self.totp().generate(at_ms / 1000).to_string()
    }

    /// The form that users type into an app.
    pub fn to_base32(&self) -> String {
        self.totp().secret().to_base32()
    }

    /// The time step to which the code belongs; `None` unless it is a valid TOTP code.
    pub fn step_of(&self, given: &GivenCode) -> Option<u64> {
        let Code::Totp(Secret(number)) = given.code else { return None };
        self.totp().check(&format!("{number:0TOTP_DIGITS$}"), given.at_ms / 1000)
    }

    /// Identifies a code of this factor without revealing it.
    pub(crate) fn digest(&self, code: &Code) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new_derive_key("rustchat accepted code 1");
        hasher.update(&self.0.0);
        match code {
            Code::Totp(Secret(number)) => hasher.update(&number.to_be_bytes()),
            Code::Recovery(Secret(hash)) => hasher.update(hash),
        };
        hasher.finalize().into()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Code {
    Totp(Secret<u32>),
    /// The hash of a recovery code.
    Recovery(Secret<[u8; 32]>),
}

impl Code {
    /// Reads a code as a user types it, ignoring case, spaces and hyphens.
    pub fn parse(typed: &str) -> Option<Self> {
        let digits: String = typed.chars().filter(|c| !c.is_whitespace() && *c != '-').collect();
        let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
        match digits.len() {
            TOTP_DIGITS if is_number => digits.parse().ok().map(Secret).map(Self::Totp),
            RECOVERY_DIGITS => Some(Self::Recovery(recovery_hash(&hex::decode(digits).ok()?))),
            _ => None,
        }
    }
}

fn recovery_hash(code: &[u8]) -> Secret<[u8; 32]> {
    Secret(blake3::derive_key("rustchat recovery code hash 1", code))
}

/// A code, and when the user gave it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GivenCode {
    pub code: Code,
    /// The time by the servers' clocks, in milliseconds of UNIX time. The log's time would not do: it
    /// never goes back, so clocks that were once in the future would break all codes.
    pub at_ms: u64,
}

/// Random bytes from which a new factor is derived. The client keeps them until the user confirms
/// the factor, so that it can finish on any server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FactorSeed(pub Secret<[u8; 32]>);

impl FactorSeed {
    fn derive<const N: usize>(&self, context: &str, index: usize) -> [u8; N] {
        let mut hasher = blake3::Hasher::new_derive_key(context);
        hasher.update(&self.0.0).update(&(index as u64).to_be_bytes());
        let mut bytes = [0; N];
        hasher.finalize_xof().fill(&mut bytes);
        bytes
    }

    pub fn secret(&self) -> TotpSecret {
        TotpSecret(Secret(self.derive("rustchat TOTP secret 1", 0)))
    }

    fn recovery_bytes(&self) -> impl Iterator<Item = [u8; RECOVERY_DIGITS / 2]> {
        (0..limits::RECOVERY_CODES).map(|index| self.derive("rustchat recovery code 1", index))
    }

    /// The recovery codes as the user sees them, such as `3f9a-07c2-e41b-88d0-5a6e`.
    pub fn recovery_codes(&self) -> Vec<String> {
        let groups =
            |code: &[u8]| code.chunks(RECOVERY_GROUP_BYTES).map(hex::encode).collect::<Vec<_>>();
        self.recovery_bytes().map(|code| groups(&code).join("-")).collect()
    }

    pub fn enrolment(&self, code: GivenCode) -> Enrolment {
        let recovery_hashes = self.recovery_bytes().map(|code| recovery_hash(&code)).collect();
        Enrolment { secret: self.secret(), recovery_hashes, code }
    }
}

/// A new factor, with a code that proves that the user's app has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Enrolment {
    pub secret: TotpSecret,
    pub recovery_hashes: Vec<Secret<[u8; 32]>>,
    pub code: GivenCode,
}

impl Enrolment {
    /// Checks the code, and returns the factor with that code used up.
    pub fn to_factor(&self, enrolled_at_ms: u64) -> Result<Factor, Refusal> {
        let last_step = self.secret.step_of(&self.code).ok_or(Refusal::WrongCode)?;
        let hashes = self.recovery_hashes.iter().take(limits::RECOVERY_CODES);
        Ok(Factor {
            secret: self.secret.clone(),
            enrolled_at_ms,
            last_step,
            recovery_hashes: hashes.cloned().collect(),
            wrong: None,
        })
    }
}

/// The proof that a login presents in addition to its password or link.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum LoginProof {
    #[default]
    None,
    /// The login uses a device link. Making the link took a code.
    DeviceLink,
    /// The login is signed with the key that it brings, which a valid device has.
    DeviceKey,
    Code(GivenCode),
    Enrolment(Box<Enrolment>),
    /// A spare device on the machine of `parent`, which has signed this login.
    Spare {
        parent: DeviceId,
        /// See [`GivenCode::at_ms`].
        at_ms: u64,
    },
}

impl LoginProof {
    pub(crate) fn code(&self) -> Option<&GivenCode> {
        match self {
            Self::None | Self::DeviceLink | Self::DeviceKey | Self::Spare { .. } => None,
            Self::Code(code) => Some(code),
            Self::Enrolment(enrolment) => Some(&enrolment.code),
        }
    }
}

/// The second factor in a user's row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Factor {
    pub secret: TotpSecret,
    /// Log time, in milliseconds of UNIX time.
    pub enrolled_at_ms: u64,
    /// The time step of the last accepted TOTP code. Only later ones are accepted.
    pub last_step: u64,
    /// Those of the unused recovery codes.
    pub recovery_hashes: Vec<Secret<[u8; 32]>>,
    pub wrong: Option<WrongCodes>,
}

/// The wrong codes since the last right one, or since the password changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WrongCodes {
    pub count: u32,
    /// The [`GivenCode::at_ms`] of the last one.
    pub at_ms: u64,
    /// The ID of the last one's login or change, so that a duplicate command does not count again.
    pub attempt: [u8; 16],
}

impl Factor {
    /// How long TOTP codes are still rejected because of wrong ones; `None` if they are accepted.
    pub fn delay_ms(&self, now_ms: u64) -> Option<u64> {
        let wrong = self.wrong?;
        let doublings = wrong.count.checked_sub(limits::FREE_CODES)?;
        let delay = limits::FIRST_CODE_DELAY_MS.saturating_mul(2_u64.saturating_pow(doublings));
        // The two times may come from different clocks. The distance in either direction keeps a
        // slower clock from ending the delay, and one far in the future from prolonging it.
        let elapsed = now_ms.abs_diff(wrong.at_ms);
        delay.min(limits::MAX_CODE_DELAY_MS).checked_sub(elapsed).filter(|left| *left > 0)
    }

    /// Uses a code up, or counts it as wrong.
    pub(crate) fn spend(&mut self, given: &GivenCode, attempt: [u8; 16]) -> Result<(), Refusal> {
        if self.wrong.is_some_and(|wrong| wrong.attempt == attempt) {
            return Err(Refusal::WrongCode);
        }
        let is_right = match &given.code {
            Code::Totp(_) => self.spend_totp(given)?,
            Code::Recovery(hash) => self.spend_recovery(hash),
        };
        if is_right {
            self.wrong = None;
            return Ok(());
        }
        let count = self.wrong.map_or(0, |wrong| wrong.count).saturating_add(1);
        self.wrong = Some(WrongCodes { count, at_ms: given.at_ms, attempt });
        Err(Refusal::WrongCode)
    }

    /// Returns whether the code is right. The errors do not count as guesses.
    fn spend_totp(&mut self, given: &GivenCode) -> Result<bool, Refusal> {
        if self.delay_ms(given.at_ms).is_some() {
            return Err(Refusal::CodeDelayed);
        }
        let Some(step) = self.secret.step_of(given) else { return Ok(false) };
        if step <= self.last_step {
            return Err(Refusal::CodeUsed);
        }
        self.last_step = step;
        Ok(true)
    }

    /// Returns whether the code is right. It is never delayed, so somebody who knows the password
    /// cannot lock the user out.
    fn spend_recovery(&mut self, hash: &Secret<[u8; 32]>) -> bool {
        let before = self.recovery_hashes.len();
        self.recovery_hashes.retain(|unused| unused != hash);
        self.recovery_hashes.len() < before
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The SHA-1 rows of RFC 6238, appendix B. A six-digit code is the end of the eight-digit one.
    #[test]
    fn the_vectors_of_rfc_6238_pass() {
        let secret = TotpSecret(Secret(*b"12345678901234567890"));
        for (time_s, eight_digits) in [
            (59, "94287082"),
            (1_111_111_109, "07081804"),
            (1_111_111_111, "14050471"),
            (1_234_567_890, "89005924"),
            (2_000_000_000, "69279037"),
            (20_000_000_000, "65353130"),
        ] {
            let code = &eight_digits[2..];
            let given = GivenCode { code: Code::parse(code).unwrap(), at_ms: time_s * 1000 };
            assert_eq!(secret.code_at(given.at_ms), code);
            assert_eq!(secret.step_of(&given), Some(time_s / 30));
        }
        assert_eq!(secret.to_base32(), "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ");
    }

    #[test]
    fn a_code_is_valid_for_one_step_each_way_and_at_any_time() {
        let secret = FactorSeed(Secret([1; 32])).secret();
        let code = Code::parse(&secret.code_at(300_000)).unwrap();
        let step = |at_ms| secret.step_of(&GivenCode { code: code.clone(), at_ms });
        assert_eq!(
            [269_999, 270_000, 359_999, 360_000].map(step),
            [None, Some(10), Some(10), None]
        );
        assert_eq!([0, u64::MAX].map(step), [None, None]);
    }

    #[test]
    fn codes_are_read_as_people_type_them() {
        assert_eq!(Code::parse(" 012 345\n"), Some(Code::Totp(Secret(12_345))));
        let seed = FactorSeed(Secret([1; 32]));
        let hashes = seed.enrolment(GivenCode { code: Code::Totp(Secret(0)), at_ms: 0 });
        for (code, hash) in seed.recovery_codes().iter().zip(hashes.recovery_hashes) {
            let retyped = code.to_uppercase().replace('-', " ");
            assert_eq!(Code::parse(&retyped), Some(Code::Recovery(hash)));
        }
        for typed in ["", "12345", "1234567", "+12345", "my-long-pass-word-of-20xxx", "ééé"] {
            assert_eq!(Code::parse(typed), None, "{typed}");
        }
    }
}
