//! Random choices. `rand` is seeded for the whole process.

use rand::Rng;
use rand::seq::{IndexedRandom, IteratorRandom};
use std::time::Duration;

/// Declares an enum together with the list of its variants.
macro_rules! choices {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum $name {
            $($(#[$variant_doc])* $variant,)*
        }

        impl $name {
            pub(crate) const ALL: &[Self] = &[$(Self::$variant,)*];
        }
    };
}

pub(crate) fn pick<T>(items: impl IntoIterator<Item = T>) -> Option<T> {
    items.into_iter().choose(&mut rand::rng())
}

pub(crate) fn one_in(count: u32) -> bool {
    rand::random_ratio(1, count)
}

/// A time between these seconds. Each order of magnitude is equally likely.
pub(crate) fn seconds(least: f64, most: f64) -> Duration {
    Duration::from_secs_f64(rand::random_range(least.ln()..most.ln()).exp())
}

/// The time until the next of some events that are `mean` apart.
pub(crate) fn around(mean: Duration) -> Duration {
    mean.mul_f64(-rand::random_range(0.01..1.0_f64).ln())
}

/// Some of the choices, each with a weight. Leaving many out makes the rest meet more often.
#[derive(Debug)]
pub(crate) struct Mix<T>(Vec<(T, u32)>);

impl<T: Copy + PartialEq> Mix<T> {
    /// Keeps each choice with this probability, at 1 to 8 times its usual weight.
    pub(crate) fn new(rng: &mut impl Rng, all: &[T], share: f64, usual: fn(T) -> u32) -> Self {
        let mut weights = Vec::new();
        for choice in all {
            if usual(*choice) > 0 && rng.random_bool(share) {
                weights.push((*choice, usual(*choice) << rng.random_range(0..4)));
            }
        }
        Self(weights)
    }

    pub(crate) const fn none() -> Self {
        Self(Vec::new())
    }

    pub(crate) fn with(self, choice: T, weight: u32) -> Self {
        if self.has(choice) { self } else { self.plus(choice, weight) }
    }

    /// Adds to the weight of a choice.
    pub(crate) fn plus(mut self, choice: T, weight: u32) -> Self {
        self.0.push((choice, weight));
        self
    }

    pub(crate) fn has(&self, choice: T) -> bool {
        self.0.iter().any(|(other, _)| *other == choice)
    }

    pub(crate) fn next(&self) -> Option<T> {
        let chosen = self.0.choose_weighted(&mut rand::rng(), |(_, weight)| *weight);
        chosen.ok().map(|(choice, _)| *choice)
    }
}
