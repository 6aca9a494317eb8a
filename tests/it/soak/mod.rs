//! The soak test: three servers run under mixed load while one fault follows another. No
//! acknowledged message and no due page may be lost, and the servers' resource usage must level off.
//!
//! By default, each fault happens once. See docs/internals/testing.md for the long run.

mod faults;
mod memory_limit;
mod paging;
mod servers;
mod usage;
mod workload;

use crate::harness::watch;
use crate::push::Ntfy;
use faults::Fault;
use servers::Servers;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::ScopedJoinHandle;
use std::time::{Duration, Instant};
use usage::Usage;
use workload::Workload;

/// Deadline for anything that a fault can delay.
const DEADLINE: Duration = Duration::from_secs(40);

struct Plan {
    /// Faults are repeated until this time has passed. Zero in the short run.
    duration: Duration,
    /// The time between the recovery from one fault and the next fault.
    calm: Duration,
    /// The time between two messages of each writer.
    message_interval: Duration,
}

impl Plan {
    fn from_environment() -> Self {
        let Ok(minutes) = std::env::var("RUSTCHAT_TEST_SOAK_MINUTES") else {
            return Self {
                duration: Duration::ZERO,
                calm: Duration::from_secs(1),
                message_interval: Duration::from_millis(200),
            };
        };
        Self {
            duration: Duration::from_mins(minutes.parse().expect("a number of minutes")),
            calm: Duration::from_secs(20),
            message_interval: Duration::from_millis(10),
        }
    }

    fn is_long(&self) -> bool {
        !self.duration.is_zero()
    }
}

/// Tells the load's threads to finish.
#[derive(Default)]
struct Stop(AtomicBool);

impl Stop {
    fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// Stops the load even if the test panics, because the scope waits for its threads.
struct StopOnDrop<'a>(&'a Stop);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.0.store(true, Ordering::Relaxed);
    }
}

/// Injects faults for the plan's duration, and measures the usage after each recovery.
fn repeat_faults(
    plan: &Plan,
    servers: &mut Servers,
    load: &[ScopedJoinHandle<'_, ()>],
) -> Vec<Usage> {
    let start = Instant::now();
    let mut samples = Vec::new();
    loop {
        for fault in Fault::ALL {
            fault.inject_and_recover(servers);
            watch(plan.calm, "the load and the servers keep running", || {
                if load.iter().any(ScopedJoinHandle::is_finished) {
                    return Err("a part of the load has failed".to_owned());
                }
                servers.check_running()
            });
            let usage = Usage::of_survivor(servers);
            eprintln!("{:>5} s  {usage}  after {fault:?}", start.elapsed().as_secs());
            samples.push(usage);
        }
        if start.elapsed() >= plan.duration {
            return samples;
        }
    }
}

#[test]
#[ignore = "needs ntfy: tests/all"]
fn nothing_is_lost_under_load_and_faults() {
    let plan = Plan::from_environment();
    let ntfy = Ntfy::start("");
    let mut servers = Servers::start(&ntfy, &plan);
    let pager = paging::Pager::new(&servers, &ntfy);
    let workload = Workload::new(&servers);
    let stop = Stop::default();
    let samples = std::thread::scope(|scope| {
        let _stop = StopOnDrop(&stop);
        let mut load = workload.spawn(scope, &plan, &stop);
        load.push(scope.spawn(|| pager.run(&stop)));
        repeat_faults(&plan, &mut servers, &load)
    });
    workload.audit();
    servers.cluster.same_state();
    servers.cluster.done(&["verify"]);
    servers.print_peak_memory();
    if plan.is_long() {
        let growing = usage::growing(&samples);
        assert!(growing.is_empty(), "usage does not level off: {growing:#?}");
    }
}
