//! The switch between this machine and a simulated one. A simulation runs on one thread, with one
//! tokio runtime for each machine. Without the feature `simulation`, only [`is_active`] is left,
//! as a constant.

#[cfg(feature = "simulation")]
pub use enabled::*;

/// Whether a simulation runs on this thread.
#[cfg(not(feature = "simulation"))]
pub const fn is_active() -> bool {
    false
}

#[cfg(feature = "simulation")]
mod enabled {
    use std::cell::OnceCell;
    use std::time::{Duration, SystemTime};

    /// The clocks of the machine whose code is running.
    #[derive(Clone, Copy, Debug)]
    pub struct Clocks {
        pub wall: SystemTime,
        pub steady: Duration,
    }

    thread_local! {
        static CLOCKS: OnceCell<fn() -> Clocks> = const { OnceCell::new() };
    }

    /// From now on, this thread runs a simulation with these clocks.
    pub fn activate(clocks: fn() -> Clocks) {
        CLOCKS.with(|cell| *cell.get_or_init(|| clocks));
    }

    /// Whether a simulation runs on this thread.
    pub fn is_active() -> bool {
        CLOCKS.with(|cell| cell.get().is_some())
    }

    pub(crate) fn clocks() -> Option<Clocks> {
        CLOCKS.with(|cell| cell.get().map(|clocks| clocks()))
    }
}
