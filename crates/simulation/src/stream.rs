//! Named random streams. A value depends only on the seed and on the names that lead to it, so a
//! new choice or a new alternative leaves all other values unchanged.

use rand::SeedableRng;
use rand::rngs::StdRng;
use std::fmt::{Debug, Display};
use std::time::Duration;

#[derive(Clone, Copy)]
pub(crate) struct Stream(pub [u8; 32]);

impl Stream {
    pub(crate) fn of_seed(seed: u64) -> Self {
        Self([0; 32]).named(seed)
    }

    /// Derives an independent stream.
    pub(crate) fn named(self, name: impl Display) -> Self {
        Self(blake3::keyed_hash(&self.0, name.to_string().as_bytes()).into())
    }

    /// Derives the stream of one alternative from its name, not from its position in a list.
    pub(crate) fn of(self, alternative: impl Debug) -> Self {
        self.named(format_args!("{alternative:?}"))
    }

    pub(crate) fn rng(self) -> StdRng {
        StdRng::from_seed(self.0)
    }

    /// A uniform number strictly between 0 and 1.
    pub(crate) fn fraction(self) -> f64 {
        let [a, b, c, d, ..] = self.0;
        (f64::from(u32::from_le_bytes([a, b, c, d])) + 0.5) / (f64::from(u32::MAX) + 1.0)
    }

    pub(crate) fn one_in(self, name: &str, count: u32) -> bool {
        self.named(name).fraction() * f64::from(count) < 1.0
    }

    /// Picks an alternative. One that is listed twice is twice as likely.
    pub(crate) fn one_of<T: Copy + Debug + PartialEq>(self, name: &str, all: &[T]) -> T {
        let mix = all.iter().fold(Mix::none(), |mix, choice| mix.plus(*choice, 1));
        mix.pick(self.named(name)).unwrap()
    }

    pub(crate) fn millis(self, name: &str, all: &[u64]) -> Duration {
        Duration::from_millis(self.one_of(name, all))
    }

    /// Keeps each alternative with the probability `share`, at 1 to 8 times its usual weight.
    pub(crate) fn mix<T: Copy + Debug + PartialEq>(
        self,
        name: &str,
        all: &[T],
        share: f64,
        usual: fn(T) -> u32,
    ) -> Mix<T> {
        let stream = self.named(name);
        let weighted = all.iter().filter_map(|&choice| {
            let own = stream.of(choice);
            let weight = || usual(choice) << (own.named("weight").0[0] % 4);
            (usual(choice) > 0 && own.fraction() < share).then(|| (choice, weight()))
        });
        Mix(weighted.collect())
    }
}

/// Weighted alternatives. Leaving many out makes the rest meet more often.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Mix<T>(Vec<(T, u32)>);

impl<T: Copy + Debug + PartialEq> Mix<T> {
    pub(crate) const fn none() -> Self {
        Self(Vec::new())
    }

    /// Adds an alternative, unless it is already there.
    pub(crate) fn with(self, choice: T, weight: u32) -> Self {
        if self.has(choice) { self } else { self.plus(choice, weight) }
    }

    pub(crate) fn with_all(self, other: Self) -> Self {
        other.0.into_iter().fold(self, |mix, (choice, weight)| mix.with(choice, weight))
    }

    /// Adds to the weight of an alternative.
    pub(crate) fn plus(mut self, choice: T, weight: u32) -> Self {
        match self.0.iter_mut().find(|(other, _)| *other == choice) {
            Some((_, sum)) => *sum += weight,
            None => self.0.push((choice, weight)),
        }
        self
    }

    /// Gives an alternative at least a third of the picks.
    pub(crate) fn favour(self, choice: T) -> Self {
        let total: u32 = self.0.iter().map(|(_, weight)| weight).sum();
        self.plus(choice, total.div_ceil(2))
    }

    pub(crate) fn has(&self, choice: T) -> bool {
        self.0.iter().any(|(other, _)| *other == choice)
    }

    pub(crate) fn weights(&self) -> &[(T, u32)] {
        &self.0
    }

    /// Picks by weighted rendezvous hashing: each alternative draws an exponential time with its
    /// weight as the rate, and the earliest wins. A new alternative either wins or changes nothing.
    pub(crate) fn pick(&self, stream: Stream) -> Option<T> {
        let timed = self.0.iter().map(|&(choice, weight)| {
            (choice, -stream.of(choice).fraction().ln() / f64::from(weight))
        });
        timed.min_by(|a, b| a.1.total_cmp(&b.1)).map(|(choice, _)| choice)
    }
}
