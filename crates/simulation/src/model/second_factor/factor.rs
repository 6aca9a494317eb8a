//! One enrolled factor: which of its codes are used up, and how many guesses were wrong.

use super::facts::{Answer, Code, Enrolment, GivenCode, RecoveryHash, RequestId};
use super::totp::{self, Key};
use crate::model::Verdict;
use std::collections::BTreeSet;

const FREE_GUESSES: usize = 5;
const SHORTEST_DELAY_MS: u64 = 30_000;

#[derive(Clone, Debug)]
pub(crate) struct Factor {
    pub key: Key,
    /// In the order in which the user got them; `None` once it is used.
    recovery_hashes: Vec<Option<RecoveryHash>>,
    used_steps: BTreeSet<u64>,
    /// The requests with wrong codes since the last right one, and their times.
    guesses: Vec<(RequestId, u64)>,
}

impl Factor {
    /// `None` unless the enrolment's code is right. That code is then used up.
    pub(super) fn new(enrolment: &Enrolment) -> Option<Self> {
        let mut factor = Self {
            key: enrolment.key,
            recovery_hashes: enrolment.recovery_hashes.iter().copied().map(Some).collect(),
            used_steps: BTreeSet::new(),
            guesses: Vec::new(),
        };
        factor.used_steps.insert(factor.step_of(enrolment.code)?);
        Some(factor)
    }

    /// The position of the first recovery code that is left.
    pub(crate) fn unused_recovery_code(&self) -> Option<usize> {
        self.recovery_hashes.iter().position(Option::is_some)
    }

    /// Checks the answer to a request that needs a code, and records its effect.
    pub(super) fn spend(
        &mut self,
        request: RequestId,
        given: Option<GivenCode>,
        answer: Answer,
    ) -> Verdict {
        let Some(given) = given else { return expect(answer, &[Answer::CodeNeeded]) };
        expect(answer, &self.allowed_answers(given))?;
        if answer == Answer::WrongCode {
            self.guesses.push((request, given.at_ms));
        }
        if answer == Answer::Accepted {
            self.guesses.clear();
            self.used_steps.extend(self.step_of(given));
            for hash in &mut self.recovery_hashes {
                hash.take_if(|hash| given.code == Code::Recovery(*hash));
            }
        }
        Ok(())
    }

    fn allowed_answers(&self, given: GivenCode) -> Vec<Answer> {
        if let Code::Recovery(hash) = given.code {
            let is_unused = self.recovery_hashes.contains(&Some(hash));
            return vec![if is_unused { Answer::Accepted } else { Answer::WrongCode }];
        }
        if self.must_delay(given.at_ms) {
            return vec![Answer::CodeDelayed];
        }
        let mut answers = match self.step_of(given) {
            None => vec![Answer::WrongCode],
            // A code also ends when a later one is used.
            Some(step) if self.used_steps.last() >= Some(&step) => vec![Answer::CodeUsed],
            Some(_) => vec![Answer::Accepted],
        };
        // A request that the log repeats may count again.
        if self.guesses.len() >= FREE_GUESSES {
            answers.push(Answer::CodeDelayed);
        }
        answers
    }

    fn must_delay(&self, at_ms: u64) -> bool {
        let requests = BTreeSet::from_iter(self.guesses.iter().map(|(request, _)| request));
        let is_recent = |(_, last_ms): &(_, u64)| last_ms.abs_diff(at_ms) < SHORTEST_DELAY_MS;
        requests.len() >= FREE_GUESSES && self.guesses.last().is_some_and(is_recent)
    }

    fn step_of(&self, given: GivenCode) -> Option<u64> {
        let Code::Totp(code) = given.code else { return None };
        totp::step_of(&self.key, code, given.at_ms)
    }
}

pub(super) fn expect(answer: Answer, allowed: &[Answer]) -> Verdict {
    let problem = || format!("the answer is {answer:?}, but must be one of {allowed:?}");
    allowed.contains(&answer).then_some(()).ok_or_else(problem)
}
