//! Supplies the codes that the servers ask for, from `--code` or from the terminal.

use super::enrolment::{Enrolment, Reader};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::secret::Secret;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::prompt::{ask, has_terminal};
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::{ClientError, LoginFactor};
use std::collections::VecDeque;
use std::io::{self, IsTerminal};

/// The source of a command's codes. Each code is sent in one attempt only, and only after a server
/// has asked for one: a wrong code counts as a guess, and a right one works once.
pub(super) struct SecondFactor {
    user: String,
    /// The values of `--code` that are not used yet.
    given: VecDeque<String>,
    /// The audience for an enrolment that a login requires; `None` if nobody can enrol.
    enrols: Option<Reader>,
    used_codes: usize,
    has_enrolled: bool,
}

impl SecondFactor {
    pub(super) fn new(args: &ConnectArgs, user: &str) -> Self {
        let given = args.code.iter().filter(|code| !code.trim().is_empty()).cloned().collect();
        // A redirected standard error is usually a log, which must not get the secret.
        let enrols = io::stderr().is_terminal().then_some(Reader::Terminal);
        Self { user: user.to_owned(), given, enrols, used_codes: 0, has_enrolled: false }
    }

    pub(super) fn enrolling_for(self, reader: Reader) -> Self {
        Self { enrols: Some(reader), ..self }
    }

    /// Whether a login has enrolled the user.
    pub(super) const fn has_enrolled(&self) -> bool {
        self.has_enrolled
    }

    pub(super) const fn has_used_a_code(&self) -> bool {
        self.used_codes > 0
    }

    /// Repeats a login for as long as it fails for want of a code. The inner error is that of a
    /// login that failed for another reason.
    pub(super) async fn log_in<T>(
        &mut self,
        mut attempt: impl AsyncFnMut(LoginFactor) -> Result<T, ClientError>,
    ) -> Result<Result<T, ClientError>, Failure> {
        let mut result = attempt(LoginFactor::default()).await;
        loop {
            result = match result {
                Err(ClientError::EnrolmentNeeded(offer)) => {
                    let mut enrolment = Enrolment::begin(*offer, self.enrolment_reader()?)?;
                    let result = enrol(&mut enrolment, &mut attempt).await?;
                    if result.is_ok() {
                        enrolment.finish()?;
                        self.has_enrolled = true;
                    }
                    result
                }
                Err(why) if why.wants_code() => {
                    attempt(LoginFactor::code(self.code_after(&why).await?)).await
                }
                other => return Ok(other),
            };
        }
    }

    /// Repeats a request for as long as it fails for want of a code. The first attempt has none.
    pub(super) async fn request(
        &mut self,
        mut attempt: impl AsyncFnMut(Secret<String>) -> Result<(), ClientError>,
    ) -> Result<Result<(), ClientError>, Failure> {
        let mut code = String::new();
        loop {
            match attempt(Secret(code)).await {
                Err(why) if why.refusal() == Some(Refusal::EnrolmentNeeded) => {
                    return Err(self.enrolment_needed());
                }
                Err(why) if why.wants_code() => code = self.code_after(&why).await?,
                other => return Ok(other),
            }
        }
    }

    /// Takes the next value of `--code`, or asks this question.
    pub(super) async fn next_code(&mut self, question: &str) -> Result<String, Failure> {
        let code = match self.given.pop_front() {
            Some(code) => code,
            None => self.ask(question).await?,
        };
        self.used_codes += 1;
        Ok(code)
    }

    /// Reports a rejected code. Fails unless a person can type another one.
    pub(super) fn on_rejected(&mut self, why: &ClientError) -> Result<(), Failure> {
        if !has_terminal() {
            return Err(why.clone().into());
        }
        warn(&why.to_string());
        // The other values of `--code` were meant for later steps.
        self.given.clear();
        Ok(())
    }

    async fn code_after(&mut self, why: &ClientError) -> Result<String, Failure> {
        if why.refusal() != Some(Refusal::CodeNeeded) {
            self.on_rejected(why)?;
        } else if self.given.is_empty() && has_terminal() {
            warn(match self.used_codes {
                0 => "type the code from your authenticator app, or a recovery code",
                _ => {
                    "this needs another code: wait until your authenticator app shows the next one"
                }
            });
        }
        self.next_code(&format!("Code for {}: ", self.user)).await
    }

    async fn ask(&self, question: &str) -> Result<String, Failure> {
        if !has_terminal() {
            let user = &self.user;
            let text = match self.used_codes {
                0 => format!(
                    "{user} has a second factor, so this needs a code from the authenticator app, \
                     or a recovery code: use --code or RUSTCHAT_CODE, or a terminal"
                ),
                _ => "this needs one more code, since each works once: repeat the command with a \
                      new --code"
                    .to_owned(),
            };
            return Err(Failure::text(Kind::Auth, text));
        }
        let code = ask(question.to_owned()).await?;
        if code.trim().is_empty() {
            let text = "no code was given. If you have lost your phone and your recovery codes, \
                        ask an administrator to run `rustchat user reset-factor`";
            return Err(Failure::text(Kind::Auth, text));
        }
        Ok(code)
    }

    fn enrolment_reader(&self) -> Result<Reader, Failure> {
        let reader = self.enrols.ok_or_else(|| self.enrolment_needed())?;
        warn(&format!("this cluster requires a second factor of {}: set it up now", self.user));
        Ok(reader)
    }

    fn enrolment_needed(&self) -> Failure {
        let text = format!(
            "this cluster requires a second factor, and {} has none: run `rustchat factor setup` \
             with the same login options",
            self.user
        );
        Failure::text(Kind::Auth, text)
    }
}

/// Logs in with a new factor, until the user types a right code or the login fails otherwise.
async fn enrol<T>(
    enrolment: &mut Enrolment,
    attempt: &mut impl AsyncFnMut(LoginFactor) -> Result<T, ClientError>,
) -> Result<Result<T, ClientError>, Failure> {
    loop {
        let code = enrolment.read_code().await?;
        let result = attempt(LoginFactor::enrolment(enrolment.offer(), code)).await;
        let Err(why) = &result else { return Ok(result) };
        match why.refusal() {
            Some(Refusal::WrongCode) => warn(&why.to_string()),
            // The outcome is unknown, or the user has a factor by now, which may be this one.
            None | Some(Refusal::CodeNeeded | Refusal::CodeUsed) => return Ok(result),
            Some(_) => {
                enrolment.on_rejected();
                return Ok(result);
            }
        }
        enrolment.on_rejected();
    }
}
