//! Pushes and urgent messages on real servers, with every service on loopback.

mod administration;
mod alerts;
mod bad_night;
mod device;
mod drills;
mod due;
mod failures;
mod keys;
mod ntfy_server;
mod real_ntfy;
mod service;
mod services;
mod teams;
mod terminal;

use crate::harness::{Cluster, Setup, watch};
pub use device::Device;
pub use ntfy_server::Ntfy;
pub use service::{Answer, Phone, PushService};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);

/// One server that supports push.
#[track_caller]
fn single(setup: Setup) -> Cluster {
    let cluster = setup.start(1);
    cluster.newest_format();
    cluster
}

/// Each phone has this many pushes, and gets no more for a while.
#[track_caller]
fn stays_at(expected: &[(&Phone, usize)]) {
    watch(Duration::from_millis(1500), "no other push may arrive", || {
        match expected.iter().position(|(phone, count)| phone.pushes().len() != *count) {
            Some(index) => Err(format!("phone {index} has {:?}", expected[index].0.pushes())),
            None => Ok(()),
        }
    });
}
