//! The report of the failover job, as JSON or text, and its verdict.

use super::count::Received;
use super::plan::FailoverBounds;
use crate::numbers::{ms, nearest_rank};
use crate::report::{Report, Setup};
use crate::verdict::{Verdict, at_most};
use serde::Serialize;
use std::time::Duration;

#[derive(Clone, Debug, Serialize)]
pub struct FailoverFigures {
    /// Messages due per second.
    pub rate: u32,
    /// Bytes of a body.
    pub size: usize,
    #[serde(flatten)]
    pub setup: Setup,
    /// Messages acknowledged.
    pub messages: u64,
    #[serde(flatten)]
    pub(super) received: Received,
    /// 99th percentile of the time from being due to being acknowledged, in milliseconds.
    pub ack_p99_ms: f64,
    /// The longest such time.
    pub ack_max_ms: f64,
    /// Time from each kill to the first acknowledgement of a message that was sent after it.
    pub kills: Option<Times>,
    /// Kills of the server that the sender was connected to.
    pub kills_of_senders_server: usize,
    /// Time from each restart of a server until it had caught up.
    pub back: Option<Times>,
    /// Longest time between two consecutive acknowledgements during each leadership transfer.
    pub planned: Option<Times>,
}

/// One time for each round, in milliseconds.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Times {
    pub rounds: usize,
    pub median_ms: f64,
    pub p90_ms: f64,
    pub longest_ms: f64,
    /// All times, in order of the rounds.
    pub each_ms: Vec<f64>,
}

impl Times {
    /// `None` without rounds.
    pub fn of(rounds: &[Duration]) -> Option<Self> {
        let mut sorted = rounds.to_vec();
        sorted.sort_unstable();
        Some(Self {
            rounds: rounds.len(),
            median_ms: ms(*nearest_rank(&sorted, 50)?),
            p90_ms: ms(*nearest_rank(&sorted, 90)?),
            longest_ms: ms(*sorted.last()?),
            each_ms: rounds.iter().map(|time| ms(*time)).collect(),
        })
    }

    fn line(&self) -> String {
        format!(
            "median {:.0} ms, p90 {:.0} ms, longest {:.0} ms of {}",
            self.median_ms, self.p90_ms, self.longest_ms, self.rounds
        )
    }
}

impl FailoverFigures {
    pub(super) fn report(self, bounds: FailoverBounds) -> Report<Self> {
        let Self { messages, size, rate, setup, ack_p99_ms, ack_max_ms, .. } = &self;
        let Received { messages: deliveries, repeated, missing, .. } = self.received;
        let mut lines = vec![
            format!("{messages} messages of {size} bytes, {rate} a second, through {setup}"),
            format!(
                "{deliveries} received, {repeated} of them twice, {missing} missing; from \
                 scheduled to acknowledged: p99 {ack_p99_ms:.0} ms, max {ack_max_ms:.0} ms"
            ),
        ];
        for (what, times) in [
            ("from kill -9 of the leader to a new acknowledgement", &self.kills),
            ("from its restart until it had caught up", &self.back),
            ("pause during a leadership transfer", &self.planned),
        ] {
            lines.extend(times.as_ref().map(|times| format!("{what}: {}", times.line())));
        }
        if let rounds @ 1.. = self.kills_of_senders_server {
            lines.push(format!("the sender was connected to the killed server in {rounds} rounds"));
        }
        let verdict = bounds.judge(self.received, self.kills.as_ref(), self.planned.as_ref());
        Report::new("failover", self, &lines, Some(verdict))
    }
}

impl FailoverBounds {
    fn judge(&self, received: Received, kills: Option<&Times>, planned: Option<&Times>) -> Verdict {
        let Received { repeated, missing, .. } = received;
        let why = format!("{missing} messages are missing, {repeated} came twice");
        let exactly_once = Verdict::fails_if(repeated + missing > 0, why);
        let median = kills.map_or(0.0, |kills| kills.median_ms / 1e3);
        let longest = kills.map_or(0.0, |kills| kills.longest_ms / 1e3);
        let pause = planned.map_or(0.0, |planned| planned.longest_ms);
        let bounds = [
            at_most("the median after a kill", median, self.max_median_s, "s"),
            at_most("the longest time after a kill", longest, self.max_longest_s, "s"),
            at_most("the longest pause of a leadership transfer", pause, self.max_pause_ms, "ms"),
        ];
        bounds.into_iter().flatten().fold(exactly_once, Verdict::and)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{assert_json, assert_text, setup};

    fn times(ms: &[u64]) -> Option<Times> {
        Times::of(&ms.iter().map(|ms| Duration::from_millis(*ms)).collect::<Vec<_>>())
    }

    #[test]
    fn the_median_and_the_longest_are_times_of_rounds() {
        assert_eq!(times(&[]), None);
        let one = times(&[7]).unwrap();
        assert_eq!([one.median_ms, one.p90_ms, one.longest_ms], [7.0, 7.0, 7.0]);
        let ten = times(&[10, 9, 8, 7, 6, 5, 4, 3, 2, 1]).unwrap();
        assert_eq!([ten.median_ms, ten.p90_ms, ten.longest_ms], [5.0, 9.0, 10.0]);
        assert_eq!((ten.rounds, ten.each_ms[0]), (10, 10.0));
    }

    #[test]
    fn a_message_that_is_lost_or_comes_again_never_passes() {
        let judge = |bounds: FailoverBounds, missing, repeated| {
            let received = Received { missing, repeated, ..Received::default() };
            bounds.judge(received, times(&[1000, 2000, 3000]).as_ref(), times(&[50, 90]).as_ref())
        };
        let none = FailoverBounds::default();
        assert!(judge(none, 0, 0).passed);
        assert!(!judge(none, 1, 0).passed && !judge(none, 0, 1).passed);
        let wide = FailoverBounds {
            max_median_s: Some(2.0),
            max_longest_s: Some(3.0),
            max_pause_ms: Some(90.0),
        };
        assert!(judge(wide, 0, 0).passed);
        let tight = FailoverBounds {
            max_median_s: Some(1.9),
            max_longest_s: Some(2.9),
            max_pause_ms: Some(89.0),
        };
        assert_eq!(judge(tight, 0, 0).why.len(), 3);
        let nothing = tight.judge(Received::default(), None, None);
        assert!(nothing.passed, "what was not measured breaks no bound");
    }

    #[test]
    fn the_report_has_its_released_form() {
        let figures = FailoverFigures {
            rate: 5,
            size: 100,
            setup: setup(Some("embedded")),
            messages: 10,
            received: Received { messages: 9, missing: 2, repeated: 1, last: 10 },
            ack_p99_ms: 7.0,
            ack_max_ms: 8.0,
            kills: times(&[2000]),
            kills_of_senders_server: 1,
            back: times(&[3000]),
            planned: times(&[500]),
        };
        let report =
            figures.report(FailoverBounds { max_median_s: Some(1.0), ..FailoverBounds::default() });
        assert_json(
            &report,
            r#"{"system":"rustchat", "job":"failover", "rate":5, "size":100, "servers":3,
                "store":"embedded", "tls":false, "messages":10, "deliveries":9,
                "missing":2, "repeated":1, "ack_p99_ms":7.0, "ack_max_ms":8.0,
                "kills":{"rounds":1, "median_ms":2000.0, "p90_ms":2000.0,
                "longest_ms":2000.0, "each_ms":[2000.0]}, "kills_of_senders_server":1,
                "back":{"rounds":1, "median_ms":3000.0, "p90_ms":3000.0,
                "longest_ms":3000.0, "each_ms":[3000.0]}, "planned":{"rounds":1,
                "median_ms":500.0, "p90_ms":500.0, "longest_ms":500.0, "each_ms":[500.0]},
                "verdict":{"passed":false, "why":["2 messages are missing, 1 came twice",
                "the median after a kill is 2.00 s, at most 1 s wanted"]}}"#,
        );
        assert_text(
            &report,
            &[
                "failover: 10 messages of 100 bytes, 5 a second, through 3 servers (embedded, \
                 no TLS)",
                "  9 received, 1 of them twice, 2 missing; from scheduled to acknowledged: p99 \
                 7 ms, max 8 ms",
                "  from kill -9 of the leader to a new acknowledgement: median 2000 ms, p90 \
                 2000 ms, longest 2000 ms of 1",
                "  from its restart until it had caught up: median 3000 ms, p90 3000 ms, \
                 longest 3000 ms of 1",
                "  pause during a leadership transfer: median 500 ms, p90 500 ms, longest 500 \
                 ms of 1",
                "  the sender was connected to the killed server in 1 rounds",
                "  not passed: 2 messages are missing, 1 came twice; the median after a kill is \
                 2.00 s, at most 1 s wanted",
            ],
        );
    }
}
