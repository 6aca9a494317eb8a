//! Decides whether the results of a measurement meet its bounds.

use serde::Serialize;

/// The limits that the results must meet.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Bounds {
    /// Lowest number of messages received per second.
    pub min_rate: Option<f64>,
    /// Highest 99th percentile of the latency from being due to being received, in milliseconds.
    pub max_p99_ms: Option<f64>,
}

/// Whether the results meet the bounds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Verdict {
    /// Whether all bounds are met.
    pub passed: bool,
    /// The bounds that are not met, one sentence each.
    pub why: Vec<String>,
}

impl Bounds {
    /// Compares the results with the bounds; `None` without bounds.
    pub(super) fn judge(&self, deliveries_per_s: f64, p99_ms: f64) -> Option<Verdict> {
        let rate = format!("{deliveries_per_s:.0} received a second");
        Verdict::all([
            at_least(&rate, deliveries_per_s, self.min_rate),
            at_most("p99", p99_ms, self.max_p99_ms, "ms"),
        ])
    }
}

/// `None` without a bound.
pub(super) fn at_most(what: &str, is: f64, most: Option<f64>, unit: &str) -> Option<Verdict> {
    let why = format!("{what} is {is:.2} {unit}, at most {} {unit} wanted", most?);
    Some(Verdict::fails_if(is > most?, why))
}

/// `finding` states the value. `None` without a bound.
pub(super) fn at_least(finding: &str, is: f64, least: Option<f64>) -> Option<Verdict> {
    least.map(|least| Verdict::fails_if(is < least, format!("{finding}, at least {least} wanted")))
}

impl Verdict {
    pub(super) fn fails_if(has_failed: bool, why: String) -> Self {
        Self { passed: !has_failed, why: if has_failed { vec![why] } else { Vec::new() } }
    }

    pub(super) fn and(self, other: Self) -> Self {
        Self { passed: self.passed && other.passed, why: [self.why, other.why].concat() }
    }

    /// `None` if no bound is set.
    pub(super) fn all(verdicts: impl IntoIterator<Item = Option<Self>>) -> Option<Self> {
        verdicts.into_iter().flatten().reduce(Self::and)
    }

    pub(super) fn text(&self) -> String {
        if self.passed {
            "passed".to_owned()
        } else {
            format!("not passed: {}", self.why.join("; "))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_bound_that_was_given_counts() {
        let judge = |min_rate, max_p99_ms| Bounds { min_rate, max_p99_ms }.judge(1000.0, 5.0);
        assert_eq!(judge(None, None), None);
        for (min_rate, max_p99_ms, broken) in [
            (Some(1000.0), None, 0),
            (Some(1000.5), None, 1),
            (None, Some(5.0), 0),
            (None, Some(4.9), 1),
            (Some(999.0), Some(4.9), 1),
            (Some(1001.0), Some(4.9), 2),
        ] {
            let verdict = judge(min_rate, max_p99_ms).unwrap();
            assert_eq!((verdict.passed, verdict.why.len()), (broken == 0, broken), "{verdict:?}");
        }
    }
}
