//! Advances all machines and the network, one step at a time.

use super::{
    DISTANCES, Machine, ORDERS, STEP_BEGIN, bandwidth, clocks, pass_open_directions, routes,
};
use crate::distances::Distances;
use rustchat_os::simulation;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Segments in flight on a connection, and connections that wait to be accepted.
const TCP_CAPACITY: usize = 512;

static STEPS: AtomicU64 = AtomicU64::new(0);

/// Runs the simulation until the process ends. Packets move once each `tick`.
pub(crate) fn run(
    seed: u64,
    tick: Duration,
    distances: Option<Distances>,
    story: impl Future<Output = ()> + 'static,
) -> ! {
    DISTANCES.set(distances);
    simulation::activate(clocks);
    rustchat_net::socket::pace_writes(bandwidth::pace);
    let mut sim = turmoil::Builder::new()
        .rng_seed(seed)
        .tick_duration(tick)
        .simulation_duration(Duration::MAX)
        .min_message_latency(Duration::ZERO)
        .max_message_latency(tick * 2)
        .tcp_capacity(TCP_CAPACITY)
        .enable_random_order()
        .build();
    Machine::add(&mut sim, String::new(), [10, 0, 0, 1].into()).spawn(story);
    loop {
        STEP_BEGIN.set(sim.elapsed());
        for order in ORDERS.take() {
            order(&mut sim);
        }
        if distances.is_none() {
            pass_open_directions(&sim);
        }
        routes::step(&sim, tick);
        bandwidth::step();
        sim.step().unwrap();
        STEPS.fetch_add(1, Ordering::Relaxed);
    }
}

/// The steps so far, for any thread.
pub(crate) fn count() -> u64 {
    STEPS.load(Ordering::Relaxed)
}
