//! Limits how many records of a kind are listed one by one. The others are counted.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

pub(super) const WINDOW: Duration = Duration::from_secs(60);
/// Records that each window adds to the budget. A sustained flood thus writes about 10 MB a day.
const REFILL: u32 = 30;
/// Maximum number of sources tracked in a window.
const SOURCES: usize = 4096;
/// Sources that a summary names.
const NAMED: usize = 5;

#[derive(Debug)]
pub(super) struct FloodLimit {
    burst: u32,
    per_source: u32,
    budget: u32,
    sources: BTreeMap<String, SourceCounts>,
    left_out: u64,
}

#[derive(Debug, Default)]
struct SourceCounts {
    listed: u32,
    left_out: u64,
}

impl FloodLimit {
    pub(super) const fn new(burst: u32, per_source: u32) -> Self {
        Self { burst, per_source, budget: burst, sources: BTreeMap::new(), left_out: 0 }
    }

    /// Whether a record of this source is listed.
    pub(super) fn admit(&mut self, source: &str) -> bool {
        if self.sources.len() < SOURCES && !self.sources.contains_key(source) {
            self.sources.insert(source.to_owned(), SourceCounts::default());
        }
        if let Some(counts) = self.sources.get_mut(source) {
            if self.budget > 0 && counts.listed < self.per_source {
                self.budget -= 1;
                counts.listed += 1;
                return true;
            }
            counts.left_out += 1;
        }
        self.left_out += 1;
        false
    }

    /// How many records were left out in this window, if any, and their main sources.
    pub(super) fn end_window(&mut self) -> Option<(u64, String)> {
        self.budget = (self.budget + REFILL).min(self.burst);
        let mut sources: Vec<_> = std::mem::take(&mut self.sources).into_iter().collect();
        sources.retain(|(_, counts)| counts.left_out > 0);
        sources.sort_by_key(|(_, counts)| Reverse(counts.left_out));
        let name =
            |(source, counts): &(String, SourceCounts)| format!("{source} ({})", counts.left_out);
        let named: Vec<_> = sources.iter().take(NAMED).map(name).collect();
        let rest = if sources.len() > NAMED { " and others" } else { "" };
        let left_out = std::mem::take(&mut self.left_out);
        (left_out > 0).then(|| (left_out, named.join(", ") + rest))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_source_hides_no_other_and_many_are_bounded() {
        let mut limit = FloodLimit::new(200, 10);
        for _ in 0..100 {
            assert_eq!((0..1000).filter(|_| limit.admit("loud")).count(), 10);
            assert!(limit.admit("quiet"));
            assert_eq!(limit.end_window(), Some((990, "loud (990)".to_owned())));
        }
        for listed in [200, 30, 30] {
            assert_eq!((0..9000).filter(|n| limit.admit(&n.to_string())).count(), listed);
            assert_eq!(limit.sources.len(), SOURCES);
            assert_eq!(limit.end_window().unwrap().0, 9000 - listed as u64);
        }
        assert_eq!(limit.end_window(), None);
    }
}
