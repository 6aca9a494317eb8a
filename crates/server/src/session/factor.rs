//! A session's part in the second factor. It reads the codes that users type, and offers new factors.
//! Apply decides whether a code is right.

use super::phase::Account;
use super::{Failure, Query, Session, Verified, signature};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use rustchat_chat::command::{self, AccountCommand, Command, FactorAction};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ChangeId, DeviceId, UserId};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::secret::Secret;
use rustchat_chat::users::factor::{Code, FactorSeed, GivenCode, LoginProof};
use rustchat_chat::users::password::check_length;
use rustchat_wire::message::{
    ChangeFactor, FactorChange, FactorInput, FactorOffer, PublicKey, Reply, is_request_number,
};
use rustchat_wire::proof;
use tokio::time::Instant;

const WRONG_NEW_CODE: &str =
    "this code does not match the new key: check it and your phone's clock";

/// A typed text that cannot be a code. It never reaches the log, since it may be a password.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("a code has 6 digits, and a recovery code has 20 digits and letters: check what you typed")]
pub(super) struct MalformedCode;

impl Session {
    /// Reads a typed code; `None` if it is empty.
    pub(super) fn read_code(
        &self,
        typed: &Secret<String>,
    ) -> Result<Option<GivenCode>, MalformedCode> {
        if typed.0.is_empty() {
            return Ok(None);
        }
        let code = Code::parse(&typed.0).ok_or(MalformedCode)?;
        Ok(Some(GivenCode { code, at_ms: self.context.clock.now_ms() }))
    }

    /// The proof for a login's command. The caller has rejected a malformed code.
    pub(super) fn login_proof(&self, input: &FactorInput) -> LoginProof {
        if self.context.state.require(Feature::SecondFactor).is_err() {
            return LoginProof::None;
        }
        let challenge = self.challenge();
        let parent = self.context.state.read(|r| signature::signer(&r.state, &challenge, input));
        match (self.read_code(&input.code), &input.seed, parent) {
            (Ok(Some(code)), Some(seed), _) => {
                LoginProof::Enrolment(Box::new(seed.enrolment(code)))
            }
            (Ok(Some(code)), None, _) => LoginProof::Code(code),
            (_, _, Some(parent)) => {
                LoginProof::Spare { parent, at_ms: self.context.clock.now_ms() }
            }
            (_, _, None) => LoginProof::None,
        }
    }

    /// Whether a login with the password has proved that it holds the key of a valid device.
    pub(super) fn is_signed_by_known_key(
        &self,
        user: UserId,
        device: DeviceId,
        key: Option<PublicKey>,
        input: &FactorInput,
    ) -> bool {
        let (Some(key), None) = (key, input.device) else { return false };
        self.context.state.read(|r| {
            let text = proof::login(r.state.meta().cluster, device, &self.challenge());
            r.state.supports(Feature::SecondFactor)
                && r.state.key_holder(user, device, &key).is_some()
                && signature::verify(&key, &text, &input.signature)
        })
    }

    /// The text of a refusal about the second factor, which clients show as it is.
    pub(super) fn explain(&self, refusal: Refusal, text: String) -> String {
        if !text.is_empty() || !refusal.is_about_login_policy() {
            return text;
        }
        let now_ms = self.context.clock.now_ms();
        let factor_delay = self.context.state.read(|r| {
            let claimed = || Some(r.state.user_named(self.claimed_name.as_ref()?)?.id);
            let user = self.phase.account().map(|own| own.user).or_else(claimed)?;
            Some(r.state.factor_of(user)?.delay_ms(now_ms))
        });
        let wait = |delay_ms: u64| match delay_ms.div_ceil(1000) {
            seconds @ ..=120 => format!("{seconds} s"),
            seconds => format!("{} minutes", seconds.div_ceil(60)),
        };
        match (refusal, factor_delay.flatten().map(wait)) {
            (Refusal::WrongCode, _) if factor_delay.is_none() => WRONG_NEW_CODE.to_owned(),
            (Refusal::CodeDelayed, Some(wait)) => {
                format!("too many wrong codes: try again in {wait}, or use a recovery code")
            }
            (Refusal::WrongCode, Some(wait)) => {
                format!(
                    "wrong code: check your phone's clock and wait {wait}, or try an unused \
                     recovery code"
                )
            }
            _ => refusal.to_string(),
        }
    }

    pub(super) fn offer_factor(&mut self, request: u32, user_name: &str) {
        let seed = FactorSeed(Secret(self.secret()));
        let secret = seed.secret().to_base32();
        let issuer = format!("rustchat {}", self.context.cluster_name);
        let issuer = utf8_percent_encode(&issuer, NON_ALPHANUMERIC);
        let uri = format!("otpauth://totp/{issuer}:{user_name}?secret={secret}&issuer={issuer}");
        let (qr_width, qr) = crate::qr::modules(&uri);
        let recovery_codes = seed.recovery_codes();
        let offer = FactorOffer { request, seed, secret, uri, qr_width, qr, recovery_codes };
        self.send(Reply::FactorOffer(Box::new(offer)));
    }

    pub(super) fn on_new_factor(&mut self, own: Account, request: u32) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        if let Err(refusal) = self.context.state.require(Feature::SecondFactor) {
            return self.refuse(request, refusal, "");
        }
        let name = self.context.state.read(|r| r.state.name_of(own.user));
        self.offer_factor(request, &name);
    }

    pub(super) fn on_change_factor(&mut self, own: Account, change: ChangeFactor, now: Instant) {
        let request = change.request;
        if let Err(refusal) = self.context.state.require(Feature::SecondFactor) {
            return self.refuse(request, refusal, "");
        }
        let command = match self.factor_command(own, &change) {
            Ok(command) => command,
            Err(text) => return self.refuse(request, Refusal::WrongCode, text),
        };
        if command.action == FactorAction::Confirm {
            if self.admit(request) {
                self.propose_factor(request, command, now);
            }
            return;
        }
        let name = self.context.state.read(|r| r.state.user(own.user).map(|it| it.name.clone()));
        let (Some(name), Ok(())) = (name, check_length(&change.password.0)) else {
            return self.refuse(request, Refusal::BadCredentials, "");
        };
        if self.admit(request) {
            let password = change.password;
            self.ask(Query::FactorPassword { request, name, password, command: Box::new(command) });
        }
    }

    /// The command for a request, without `passwords`. The error explains which code is wrong.
    fn factor_command(
        &mut self,
        own: Account,
        change: &ChangeFactor,
    ) -> Result<command::ChangeFactor, String> {
        let id = ChangeId(self.unique());
        let read = |typed| self.read_code(typed).map_err(|why| why.to_string());
        let action = match &change.action {
            FactorChange::Remove => FactorAction::Remove,
            FactorChange::Confirm => FactorAction::Confirm,
            FactorChange::Enrol { seed, code } => {
                let code = read(code)?.filter(|code| seed.secret().step_of(code).is_some());
                FactorAction::Enrol(Box::new(seed.enrolment(code.ok_or(WRONG_NEW_CODE)?)))
            }
        };
        Ok(command::ChangeFactor {
            user: own.user,
            by: own.session(),
            change: id,
            passwords: 0,
            code: read(&change.code)?,
            action,
        })
    }

    pub(super) fn on_factor_password(
        &mut self,
        request: u32,
        command: command::ChangeFactor,
        result: Result<Option<Verified>, Failure>,
        now: Instant,
    ) {
        match result {
            Ok(Some(Verified { passwords, .. })) => {
                self.propose_factor(request, command::ChangeFactor { passwords, ..command }, now);
            }
            Ok(None) => {
                let command = Command::Account(AccountCommand::ChangeFactor(command));
                self.record_refused_change(&command, Refusal::BadCredentials);
                self.settle(request, Err(Refusal::BadCredentials));
            }
            Err(failure) => self.settle(request, Err(failure.refusal())),
        }
    }

    fn propose_factor(&mut self, request: u32, command: command::ChangeFactor, now: Instant) {
        let change = command.change;
        let command = Command::Account(AccountCommand::ChangeFactor(command));
        self.propose_change(request, change, command, now);
    }
}
