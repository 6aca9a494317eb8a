//! What a request says about an alert besides its ID and state. This tells apart the alerts that
//! share an ID, but a recovery need not repeat it.

/// An alert pages again when its severity rises.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    Warning,
    #[default]
    Normal,
    Critical,
}

/// An alert's severity, its time, and the hashed terms of its description. Both lists are sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AlertDetails {
    /// A hash of all terms in their order. `None` if the description adds nothing to the ID.
    pub digest: Option<u64>,
    /// The terms that look like hosts, addresses or paths.
    pub names: Vec<u32>,
    pub words: Vec<u32>,
    /// A hash of the numbers that are not among the terms, because they look like measurements.
    pub measurements: Option<u64>,
    /// The ID names a host or a rule, so different alerts rarely share it.
    pub has_specific_id: bool,
    pub severity: Severity,
    /// When the alert started or, in a recovery, when it ended, by the sender's clock.
    pub at_ms: Option<u64>,
}

fn shared(one: &[u32], other: &[u32]) -> usize {
    one.iter().filter(|term| other.binary_search(term).is_ok()).count()
}

impl AlertDetails {
    pub(super) const NONE: &Self = &Self {
        digest: None,
        names: Vec::new(),
        words: Vec::new(),
        measurements: None,
        has_specific_id: false,
        severity: Severity::Normal,
        at_ms: None,
    };

    pub const fn terms(&self) -> usize {
        self.names.len() + self.words.len()
    }

    /// Keeps at most `limit` terms. The digest stands in for the others, so that the description is
    /// not taken for a part of another one.
    pub fn truncate(&mut self, limit: usize) {
        if self.terms() > limit {
            let kept = limit.saturating_sub(1);
            self.names.truncate(kept);
            self.words.truncate(kept.saturating_sub(self.names.len()));
            self.words.extend(self.digest.map(|digest| (digest >> 32) as u32));
            self.words.sort_unstable();
        }
    }

    /// The numbers of shared names and of shared words. A greater pair is a better match.
    pub(super) fn overlap(&self, other: &Self) -> (usize, usize) {
        (shared(&self.names, &other.names), shared(&self.words, &other.words))
    }

    pub(super) fn is_part_of(&self, other: &Self) -> bool {
        self.overlap(other) == (self.names.len(), self.words.len())
    }

    /// Whether the recovery is about other hosts, or is a delayed one from before this alert started.
    pub(super) fn rules_out(&self, recovery: &Self) -> bool {
        let both_have_names = !self.names.is_empty() && !recovery.names.is_empty();
        let is_stale = self.at_ms.zip(recovery.at_ms).is_some_and(|(start, end)| end < start);
        is_stale || both_have_names && shared(&self.names, &recovery.names) == 0
    }
}
