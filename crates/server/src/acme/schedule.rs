//! Decides when to order, without I/O. Times are seconds of UNIX time.

use rustchat_report::format::time;
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// Let's Encrypt allows five failed validations of a name in an hour.
const PAUSE_S: u64 = 15 * 60;
/// It suspends accounts that keep failing, so the pause grows after `MANY_VALIDATIONS`.
const LONG_PAUSE_S: u64 = 3600;
const MANY_VALIDATIONS: u32 = 12;
/// So many validations may be repeated at once, after a crash or when a missing server is back.
const SPARE_VALIDATIONS: u32 = 2;
/// The pause after a failure that counts against no limit. It doubles up to `PAUSE_S`.
const SHORT_PAUSE_S: u64 = 5;
/// An authority's words are cut to this length, since each status carries them.
const ERROR_CHARS: usize = 800;

/// The attempts since the last certificate. They are stored, because a server that crashes is
/// restarted within seconds.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(super) struct Attempts {
    pub settings: Vec<String>,
    validations: u32,
    failures: u32,
    next_at_s: u64,
    /// The pause that the authority asked for at the last failure.
    retry_after_s: Option<u64>,
    error: Option<String>,
}

/// Whether a failure counts against the authority's limits.
#[derive(Clone, Copy)]
pub(super) enum Cost {
    Free,
    Limited,
    /// A limit is reached, and the authority does not say for how long.
    Exhausted,
}

impl Attempts {
    pub(super) fn new(settings: Vec<String>) -> Self {
        Self { settings, ..Self::default() }
    }

    pub(super) fn pause_left_s(&self, now_s: u64) -> u64 {
        let left = self.next_at_s.saturating_sub(now_s);
        // No pause is longer, unless the clock was set back.
        let longest = LONG_PAUSE_S.max(self.retry_after_s.unwrap_or(0));
        if left > longest { 0 } else { left }
    }

    pub(super) const fn has_spare(&self) -> bool {
        self.validations <= SPARE_VALIDATIONS
    }

    pub(super) fn end_pause(&mut self) {
        self.next_at_s = 0;
        self.error = None;
    }

    /// Records a validation before it begins, as if the server died in it.
    pub(super) fn on_validation(&mut self, now_s: u64) {
        self.validations = self.validations.saturating_add(1);
        if !self.has_spare() {
            self.next_at_s = now_s + self.pause_s(Cost::Limited);
            self.error.get_or_insert_with(|| "the server stopped during it".to_owned());
        }
    }

    pub(super) fn on_failure(&mut self, error: &str, cost: Cost, now_s: u64) {
        self.next_at_s = now_s + self.pause_s(cost);
        self.retry_after_s = None;
        self.failures = self.failures.saturating_add(1);
        self.error = Some(error.chars().take(ERROR_CHARS).collect());
    }

    /// Records that the authority has put the order off.
    pub(super) fn on_deferral(&mut self, error: &str, retry_after_s: u64, now_s: u64) {
        // Each attempt may have used up a validation or a certificate.
        self.on_failure(error, if self.has_spare() { Cost::Free } else { Cost::Limited }, now_s);
        self.next_at_s = self.next_at_s.max(now_s + retry_after_s);
        self.retry_after_s = Some(retry_after_s);
    }

    /// A pause follows a success too, in case the authority wants each certificate renewed at once.
    pub(super) fn on_certificate(&mut self, life_s: &Range<u64>, now_s: u64) {
        *self = Self::new(std::mem::take(&mut self.settings));
        self.next_at_s = now_s + PAUSE_S.min(length(life_s) / 3);
    }

    fn pause_s(&self, cost: Cost) -> u64 {
        match cost {
            Cost::Free => PAUSE_S.min(SHORT_PAUSE_S << self.failures.min(10)),
            Cost::Limited if self.validations < MANY_VALIDATIONS => PAUSE_S,
            Cost::Limited | Cost::Exhausted => LONG_PAUSE_S,
        }
    }

    pub(super) fn problem(&self) -> Option<String> {
        let error = self.error.as_ref()?;
        let next = time(self.next_at_s.saturating_mul(1000))?;
        Some(format!(
            "the order of a certificate failed: {error}. Next try: {next}, or at a reload"
        ))
    }
}

/// The time to renew: `percent` into the window that the authority advises, or else with a third of
/// the life left. It is always before the status calls the renewal overdue.
pub(super) fn renewal_at_s(
    life_s: &Range<u64>,
    window_s: Option<&Range<u64>>,
    percent: u64,
) -> u64 {
    match window_s {
        Some(window) if !window.is_empty() => {
            let advised = window.start + length(window) * percent / 100;
            advised.min(life_s.end - length(life_s) / 5)
        }
        _ => life_s.end - length(life_s) / 3,
    }
}

const fn length(span: &Range<u64>) -> u64 {
    span.end - span.start
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The times at which a server attempts an order, if it looks every 5 s.
    fn attempts_in(seconds: u64, attempt: impl Fn(&mut Attempts, u64)) -> Vec<u64> {
        let mut attempts = Attempts::default();
        let mut times = Vec::new();
        for now_s in (0..seconds).step_by(5) {
            if attempts.pause_left_s(now_s) == 0 {
                attempt(&mut attempts, now_s);
                times.push(now_s);
            }
        }
        times
    }

    #[test]
    fn neither_failures_nor_crashes_exhaust_the_limits() {
        let fail = |attempts: &mut Attempts, now_s| {
            attempts.on_validation(now_s);
            attempts.on_failure("no", Cost::Limited, now_s);
        };
        assert_eq!(attempts_in(3600, fail), [0, 900, 1800, 2700]);
        assert_eq!(attempts_in(86_400, fail).len(), 33);
        assert_eq!(attempts_in(2000, Attempts::on_validation), [0, 5, 10, 910, 1810]);
    }

    #[test]
    fn an_unreachable_authority_is_soon_tried_again() {
        let times = attempts_in(2200, |it, now_s| it.on_failure("no", Cost::Free, now_s));
        assert_eq!(times, [0, 5, 15, 35, 75, 155, 315, 635, 1275, 2175]);
    }

    #[test]
    fn an_order_that_is_put_off_waits_as_long_as_it_is_asked_to() {
        let times = |seconds, pause_s| {
            attempts_in(seconds, |attempts, now_s| {
                attempts.on_validation(now_s);
                attempts.on_deferral("later", pause_s, now_s);
            })
        };
        assert_eq!(times(1000, 0), [0, 5, 15, 915]);
        assert_eq!(times(1200, 120), [0, 120, 240, 1140]);
        assert_eq!(times(200_000, 86_400), [0, 86_400, 172_800]);
    }

    #[test]
    fn the_record_of_an_earlier_version_is_read() {
        let text = r#"{"settings":[],"validations":1,"failures":1,"next_at_s":900,"error":"no"}"#;
        assert_eq!(serde_json::from_str::<Attempts>(text).unwrap().pause_left_s(100), 800);
    }

    #[test]
    fn a_clock_that_was_ahead_prolongs_no_pause() {
        let mut attempts = Attempts::default();
        attempts.on_failure("no", Cost::Limited, 1_000_000);
        assert_eq!(attempts.pause_left_s(1000), 0);
    }

    #[test]
    fn advice_moves_the_renewal_but_not_close_to_the_expiry() {
        for (window, expected) in
            [(None, 700), (Some(200..400), 250), (Some(990..2000), 820), (Some(300..300), 700)]
        {
            assert_eq!(renewal_at_s(&(100..1000), window.as_ref(), 25), expected, "{window:?}");
        }
    }
}
