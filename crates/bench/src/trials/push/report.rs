//! The report of the job about push, as JSON or text.

use crate::numbers::Latency;
use crate::report::{Report, Setup};
use crate::verdict::at_most;
use serde::Serialize;

#[derive(Clone, Debug, Serialize)]
pub struct PushFigures {
    pub subscriptions: u32,
    #[serde(flatten)]
    pub setup: Setup,
    /// Other people's messages per second.
    pub rate: u32,
    pub quiet: Latency,
    /// From the `@all` to the first push.
    pub waiting: Latency,
    /// From the first push to the last.
    pub sending: Latency,
    /// The higher p99 of these two, divided by the quiet one.
    pub slowdown: f64,
    /// Seconds from the `@all` to the first push.
    pub first_s: f64,
    /// Seconds from the `@all` until every subscription has had its push.
    pub all_s: f64,
    pub repeats: u64,
}

impl PushFigures {
    pub(super) fn report(self, max_slowdown: Option<f64>) -> Report<Self> {
        let Self { first_s, all_s, repeats, slowdown, .. } = self;
        let lines = [
            format!("@all to {} subscriptions on {}", self.subscriptions, self.setup),
            format!(
                "the first push after {first_s:.2} s, all after {all_s:.2} s, {repeats} repeats"
            ),
            format!("{} messages a second, quiet: {}", self.rate, self.quiet),
            format!("until the first push: {}", self.waiting),
            format!("until the last push: {}", self.sending),
            format!("the higher p99 is {slowdown:.2} times the quiet one"),
        ];
        let verdict = at_most("the slowdown of messages", slowdown, max_slowdown, "times");
        Report::new("push", self, &lines, verdict)
    }
}
