//! The result that a seed's process reports to the runner.

use std::collections::BTreeSet;
use std::time::Duration;

/// The last line of a seed's process.
#[derive(Default)]
pub(crate) struct Summary {
    pub hash: String,
    pub simulated: Duration,
    pub processor: Duration,
    /// The operations, faults and checks that the run has covered.
    pub events: BTreeSet<String>,
}

impl Summary {
    pub(crate) fn print(&self) {
        let events = Vec::from_iter(self.events.iter().map(String::as_str)).join(" ");
        let simulated = self.simulated.as_millis();
        println!("{} {simulated} {} {events}", self.hash, self.processor.as_millis());
    }

    pub(crate) fn parse(line: &str) -> Option<Self> {
        let mut words = line.split_whitespace();
        let hash = words.next()?.to_owned();
        let simulated = Duration::from_millis(words.next()?.parse().ok()?);
        let processor = Duration::from_millis(words.next()?.parse().ok()?);
        Some(Self { hash, simulated, processor, events: words.map(str::to_owned).collect() })
    }
}
