//! Three regions that are far apart. Machines take them in turn by their numbers, so `laptop1` is
//! beside the servers 1, 4 and 7 of each cluster.

use std::net::IpAddr;
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Distances {
    /// Between the regions 1 and 2, 1 and 3, and 2 and 3.
    pub round_trips: [Duration; 3],
    /// A packet is late by up to this share of its round trip.
    pub jitter: f64,
    /// The share of the packets between regions that are lost.
    pub loss: f64,
}

impl Distances {
    pub(crate) const fn equal(round_trip: Duration) -> Self {
        Self { round_trips: [round_trip; 3], jitter: 0.0, loss: 0.0 }
    }

    /// The round trip between two machines.
    pub(crate) fn between(&self, a: IpAddr, b: IpAddr) -> Duration {
        let [a, b] = [a, b].map(region_of);
        if a == b { Duration::ZERO } else { self.round_trips[a + b - 1] }
    }
}

/// From 0 to 2.
fn region_of(machine: IpAddr) -> usize {
    let IpAddr::V4(machine) = machine else { unreachable!("{machine} is no simulated machine") };
    usize::from(machine.octets()[3] - 1) % 3
}
