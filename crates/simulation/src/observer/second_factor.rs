//! Collects the requests about the second factor in an entry, with the answers that they got. The model
//! is not told which codes the servers consider right or used.

use crate::model::second_factor::facts::{
    Answer, Change, Code, Enrolment, Fact, GivenCode, Login, RequestId,
};
use rustchat_chat::command::{AccountCommand, AddDevice, Command, FactorAction, UserAction};
use rustchat_chat::event::Event;
use rustchat_chat::ids::UserId;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Write;
use rustchat_chat::users::factor::{self, LoginProof};
use rustchat_chat::users::login_policy::FactorPolicy;
use rustchat_server::probe::AppliedEntry;

/// The results of the entry's logins and changes that have not been matched with a command yet.
struct Results(Vec<(RequestId, Result<(), Refusal>)>);

impl Results {
    fn of(events: &[Event]) -> Self {
        let result = |event: &Event| match *event {
            Event::Attached { session, .. } => Some((session.0, Ok(()))),
            Event::DeviceRefused { session, refusal, .. } => Some((session.0, Err(refusal))),
            Event::Changed { change, result, .. } => Some((change.0, result)),
            _ => None,
        };
        Self(events.iter().filter_map(result).collect())
    }

    /// The next answer to a request; `None` if the request has ended before its code was checked.
    fn take(&mut self, request: RequestId) -> Option<Answer> {
        let position = self.0.iter().position(|(id, _)| *id == request)?;
        answer_of(self.0.remove(position).1)
    }
}

/// `None` for a refusal that is not about a code.
pub(crate) const fn answer_of(result: Result<(), Refusal>) -> Option<Answer> {
    match result {
        Ok(()) => Some(Answer::Accepted),
        Err(Refusal::CodeNeeded) => Some(Answer::CodeNeeded),
        Err(Refusal::WrongCode) => Some(Answer::WrongCode),
        Err(Refusal::CodeUsed) => Some(Answer::CodeUsed),
        Err(Refusal::CodeDelayed) => Some(Answer::CodeDelayed),
        Err(Refusal::EnrolmentNeeded) => Some(Answer::EnrolmentNeeded),
        Err(_) => None,
    }
}

pub(super) fn facts(applied: &AppliedEntry<'_>, may_enrol: &dyn Fn(UserId) -> bool) -> Vec<Fact> {
    let mut results = Results::of(applied.events);
    let requests = applied.commands.iter().filter_map(|it| request(it, &mut results, may_enrol));
    let rows = applied.writes.iter().filter_map(|write| match write {
        Write::User(user) if may_enrol(user.id) => {
            Some(Fact::Stored(user.account.factor.as_ref().map(|factor| factor.secret.0.0)))
        }
        _ => None,
    });
    requests.chain(rows).collect()
}

fn request(
    command: &Command,
    results: &mut Results,
    may_enrol: &dyn Fn(UserId) -> bool,
) -> Option<Fact> {
    match command {
        Command::AddDevice(add) if may_enrol(add.user) => {
            Some(Fact::Login(login(add, results.take(add.session.0)?)))
        }
        Command::Account(AccountCommand::ChangeFactor(change)) => Some(Fact::Change(Change {
            id: change.change.0,
            device: change.by.device.0,
            code: change.code.as_ref().map(given_code),
            enrolment: match &change.action {
                FactorAction::Enrol(new) => Some(enrolment(new)),
                FactorAction::Remove => None,
                FactorAction::Confirm => fail!("the model does not know confirmed devices"),
            },
            answer: results.take(change.change.0)?,
        })),
        Command::Account(AccountCommand::ChangeUser(change)) if may_enrol(change.user) => {
            let version = change.version;
            match change.action {
                UserAction::ResetFactor => Some(Fact::Reset { version }),
                UserAction::SetOperator(is_on) => Some(Fact::SetOperator { version, is_on }),
                ref other => fail!("the model of the second factor does not know {other:?}"),
            }
        }
        Command::SetLoginPolicy(policy) => Some(Fact::SetPolicy {
            version: policy.version,
            covers_operators: policy.second_factor != FactorPolicy::Off,
        }),
        _ => None,
    }
}

fn login(add: &AddDevice, answer: Answer) -> Login {
    let (code, enrolment) = match &add.proof {
        LoginProof::None
        | LoginProof::DeviceLink
        | LoginProof::DeviceKey
        | LoginProof::Spare { .. } => (None, None),
        LoginProof::Code(code) => (Some(given_code(code)), None),
        LoginProof::Enrolment(new) => (Some(given_code(&new.code)), Some(enrolment(new))),
    };
    let device_key = add.device_key.to_vec();
    let is_signed = add.proof == LoginProof::DeviceKey;
    Login {
        id: add.session.0,
        device: add.device.0,
        device_key,
        is_signed,
        code,
        enrolment,
        answer,
    }
}

fn enrolment(new: &factor::Enrolment) -> Enrolment {
    Enrolment {
        key: new.secret.0.0,
        recovery_hashes: new.recovery_hashes.iter().map(|hash| hash.0).collect(),
        code: given_code(&new.code),
    }
}

const fn given_code(given: &factor::GivenCode) -> GivenCode {
    let code = match &given.code {
        factor::Code::Totp(number) => Code::Totp(number.0),
        factor::Code::Recovery(hash) => Code::Recovery(hash.0),
    };
    GivenCode { code, at_ms: given.at_ms }
}
