//! A network with jitter and loss. turmoil's TCP never retransmits, so a lost packet is one that
//! arrives after the retransmission timeout. Later ones of its connection wait for it.

use super::between_steps;
use crate::chance::one_in;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use turmoil::{Protocol, Segment, Sim};

/// A packet takes this long, plus or minus as much.
const JITTER: Duration = Duration::from_millis(50);
/// One packet in so many is lost: 2 %.
const LOSS: u32 = 50;
const PACKET_BYTES: usize = 1448;
/// Linux's shortest timeouts for data and for a new connection. They double with each loss.
const DATA_TIMEOUT: Duration = Duration::from_millis(200);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// Sender and receiver, and the number in their connection.
type SegmentId = ((SocketAddr, SocketAddr), u64);

thread_local! {
    static MACHINES: RefCell<Vec<IpAddr>> = RefCell::default();
    static ARRIVALS: RefCell<BTreeMap<SegmentId, Duration>> = RefCell::default();
}

/// Makes the network lossy between these machines, and reliable everywhere else.
pub(crate) async fn set(machines: Vec<IpAddr>) {
    between_steps(move |sim| {
        pairs(&MACHINES.replace(machines.clone())).for_each(|(a, b)| sim.release(a, b));
        pairs(&machines).for_each(|(a, b)| sim.hold(a, b));
    })
    .await;
}

fn pairs(all: &[IpAddr]) -> impl Iterator<Item = (IpAddr, IpAddr)> {
    all.iter().flat_map(move |a| all.iter().filter(move |b| a < *b).map(move |b| (*a, *b)))
}

/// Delivers the packets whose time has come.
pub(super) fn step(sim: &Sim<'_>) {
    let machines = MACHINES.with_borrow(Vec::clone);
    if machines.is_empty() {
        return;
    }
    let now = sim.elapsed();
    let scheduled = ARRIVALS.take();
    sim.links(|links| {
        let is_lossy = |(a, b)| machines.contains(&a) && machines.contains(&b);
        for sent in links.filter(|link| is_lossy(link.pair())).flatten() {
            let (number, bytes, timeout) = match sent.protocol() {
                Protocol::Tcp(Segment::Syn(_)) => (0, 0, CONNECT_TIMEOUT),
                Protocol::Tcp(Segment::Data(number, data)) => (*number, data.len(), DATA_TIMEOUT),
                _ => (u64::MAX, 0, DATA_TIMEOUT),
            };
            let id = (sent.pair(), number);
            let at = scheduled.get(&id).copied().unwrap_or_else(|| {
                now + (0..=bytes / PACKET_BYTES).map(|_| travel_time(timeout)).max().unwrap()
            });
            if at <= now {
                sent.deliver();
            } else {
                ARRIVALS.with_borrow_mut(|arrivals| arrivals.insert(id, at));
            }
        }
    });
}

fn travel_time(mut timeout: Duration) -> Duration {
    let mut time = JITTER.mul_f64(rand::random_range(0.0..2.0));
    while one_in(LOSS) {
        time += timeout;
        timeout *= 2;
    }
    time
}
