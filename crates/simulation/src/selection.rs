//! Identifies one run: a seed, and optionally its area and features. Converts to and from the
//! arguments of `tests/simulate`.

use crate::fixed_seeds::{FIXED_SEEDS, FixedSeed};
use crate::plan::Plan;
use crate::plan::areas::Area;
use crate::plan::features::Feature;
use crate::stream::Stream;
use crate::trace::injected;
use std::fmt;

const MAX_SEEDS: usize = 1_000_000;

/// The seed chooses the area and the features unless they are given.
#[derive(Clone, Default)]
pub(crate) struct Selection {
    pub seed: u64,
    area: Option<&'static Area>,
    features: Option<Vec<Feature>>,
    fixed: Option<&'static FixedSeed>,
}

impl Selection {
    pub(crate) fn fixed(fixed: &'static FixedSeed) -> Self {
        Self {
            seed: fixed.seed,
            area: Some(Area::named(fixed.area).unwrap()),
            features: Some(fixed.features.to_vec()),
            fixed: Some(fixed),
        }
    }

    pub(crate) fn parse(words: &[&str]) -> Option<Vec<Self>> {
        let [first, last, options @ ..] = words else {
            return Some(vec![Self::fixed(FIXED_SEEDS.iter().find(|it| words == [it.name])?)]);
        };
        let mut common = Self::default();
        for option in options.chunks(2) {
            match option {
                ["--area", name] => common.area = Some(Area::named(name)?),
                ["--features", list] => common.features = Some(Feature::parse_list(list)?),
                _ => return None,
            }
        }
        let seeds = (first.parse().ok()?..=last.parse().ok()?).take(MAX_SEEDS);
        let all = Vec::from_iter(seeds.map(|seed| Self { seed, ..common.clone() }));
        (!all.is_empty()).then_some(all)
    }

    /// The name of its timeline file.
    pub(crate) fn name(&self) -> String {
        let numbered = || format!("{}-{}", self.area().name, self.seed);
        self.fixed.map_or_else(numbered, |fixed| fixed.name.to_owned())
    }

    pub(crate) fn area(&self) -> &'static Area {
        self.area.unwrap_or_else(|| Area::choose(Stream::of_seed(self.seed)))
    }

    fn stream(&self) -> Stream {
        Stream::of_seed(self.seed).named(self.area().name)
    }

    fn features(&self) -> Vec<Feature> {
        self.features.clone().unwrap_or_else(|| Feature::choose(self.stream()))
    }

    pub(crate) fn plan(&self) -> Plan {
        let stream = self.stream();
        let mut plan = (self.area().plan)(stream);
        // This measurement has no workload to which a feature could be added.
        if plan.counts_round_trips {
            return plan;
        }
        let features = self.features();
        for feature in Feature::ALL.iter().filter(|it| features.contains(it)) {
            plan = feature.add_to(plan, stream);
        }
        if let Some(fixed) = self.fixed {
            plan.faults = fixed.faults.iter().fold(plan.faults, |mix, it| mix.with(*it, 1));
            plan.required_faults = fixed.faults.to_vec();
            plan = features.iter().fold(plan, |plan, feature| feature.require_in(plan));
            plan.required_events.extend(fixed.events.iter().map(ToString::to_string));
            plan.required_events.extend(fixed.faults.iter().map(injected));
            plan.required_events.extend(plan.nuisances.iter().map(injected));
        }
        plan
    }
}

impl fmt::Display for Selection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(fixed) = self.fixed {
            return f.write_str(fixed.name);
        }
        let features = Feature::list(&self.features());
        write!(f, "{0} {0} --area {1} --features {features}", self.seed, self.area().name)
    }
}
