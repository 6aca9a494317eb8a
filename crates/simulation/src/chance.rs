//! Random choices during a run. Each task, operation and fault draws from its own named stream.
//! Only the code under test uses the generator of the process.

use crate::stream::{Mix, Stream};
use rand::distr::uniform::{SampleRange, SampleUniform};
use rand::distr::{Distribution, StandardUniform};
use rand::rngs::{SmallRng, StdRng};
use rand::seq::IteratorRandom;
use rand::{RngExt, SeedableRng};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt::Debug;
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

thread_local! {
    static ROOT: Cell<Option<Stream>> = Cell::default();
    /// How many streams each name has had.
    static COUNTS: RefCell<BTreeMap<String, u64>> = RefCell::default();
}

tokio::task_local! {
    static CURRENT: RefCell<StdRng>;
}

pub(crate) fn begin(seed: u64) {
    ROOT.set(Some(Stream::of_seed(seed).named("run")));
    COUNTS.take();
}

/// Returns the next stream with this name.
pub(crate) fn stream(name: &str) -> Stream {
    COUNTS.with_borrow_mut(|counts| {
        let count = counts.entry(name.to_owned()).or_default();
        *count += 1;
        ROOT.get().unwrap().named(name).named(count)
    })
}

/// Gives `work` the next stream with this name. The functions below draw from that stream.
pub(crate) fn scoped<F: Future>(name: &str, work: F) -> impl Future<Output = F::Output> + use<F> {
    CURRENT.scope(RefCell::new(stream(name).rng()), Box::pin(work))
}

fn draw<T>(from: impl FnOnce(&mut StdRng) -> T) -> T {
    let value = CURRENT.try_with(|rng| from(&mut rng.borrow_mut()));
    value.unwrap_or_else(|_| fail!("a task has no random stream: wrap it in `chance::scoped`"))
}

pub(crate) fn random<T>() -> T
where
    StandardUniform: Distribution<T>,
{
    draw(StdRng::random)
}

pub(crate) fn in_range<T: SampleUniform>(range: impl SampleRange<T>) -> T {
    draw(|rng| rng.random_range(range))
}

pub(crate) fn weighted<T: Copy + Debug + PartialEq>(mix: &Mix<T>) -> Option<T> {
    mix.pick(Stream(random()))
}

/// Advances the stream by the same amount for any number of items.
pub(crate) fn pick<T>(items: impl IntoIterator<Item = T>) -> Option<T> {
    items.into_iter().choose(&mut SmallRng::seed_from_u64(random()))
}

pub(crate) fn one_in(count: u32) -> bool {
    draw(|rng| rng.random_ratio(1, count))
}

/// A time between these seconds. Each order of magnitude is equally likely.
pub(crate) fn seconds(least: f64, most: f64) -> Duration {
    Duration::from_secs_f64(in_range(least.ln()..most.ln()).exp())
}

/// The time until the next of some events that are `mean` apart.
pub(crate) fn around(mean: Duration) -> Duration {
    mean.mul_f64(-in_range(0.01..1.0_f64).ln())
}
