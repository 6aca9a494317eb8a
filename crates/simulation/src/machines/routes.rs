//! Routes with a distance, jitter and loss. turmoil's TCP never retransmits, so a lost packet is one
//! that arrives after the retransmission timeout. Later ones of its connection wait for it.

use super::{DELAYS, DISTANCES, apply_cuts, between_steps, is_cut};
use crate::chance::stream;
use rand::RngExt;
use rand::rngs::StdRng;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use turmoil::{Protocol, Segment, Sim};

const ROUGH_JITTER: Duration = Duration::from_millis(100);
const ROUGH_LOSS: f64 = 0.02;
const PACKET_BYTES: usize = 1448;
/// Linux's timeout for data, beyond the round trip, and that for a new connection. They double with
/// each loss.
const DATA_TIMEOUT: Duration = Duration::from_millis(200);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// Sender and receiver, and the number in their connection.
type SegmentId = ((SocketAddr, SocketAddr), u64);

thread_local! {
    static RNG: RefCell<StdRng> = RefCell::new(stream("packets").rng());
    static ROUGH: RefCell<Vec<IpAddr>> = RefCell::default();
    static LOSSY: RefCell<BTreeMap<IpAddr, f64>> = RefCell::default();
static ARRIVALS: RefCell<BTreeMap<SegmentId, Duration>> = RefCell::default();
}

#[derive(Default)]
struct Route {
    round_trip: Duration,
    /// A packet takes up to this much longer than half the round trip.
    jitter: Duration,
    /// The share of packets that are lost.
    loss: f64,
}

impl Route {
    /// `None` if turmoil delivers the packets between these machines.
    fn between((a, b): (IpAddr, IpAddr)) -> Option<Self> {
        let mut route = DISTANCES.get().map(|distances| {
            let round_trip = distances.between(a, b);
            let delay = DELAYS.with_borrow(|delays| delays.get(&(a, b)).copied());
            let fault = LOSSY.with_borrow(|lossy| lossy.get(&a).or_else(|| lossy.get(&b)).copied());
            Self {
                round_trip,
                jitter: round_trip.mul_f64(distances.jitter) + delay.unwrap_or_default(),
                loss: fault.unwrap_or(if round_trip.is_zero() { 0.0 } else { distances.loss }),
            }
        });
        if ROUGH.with_borrow(|rough| rough.contains(&a) && rough.contains(&b)) {
            let route = route.get_or_insert_default();
            route.jitter = ROUGH_JITTER;
            route.loss = ROUGH_LOSS;
        }
        route
    }

    fn travel_time(&self, segment: &Protocol) -> Duration {
        let packets = match segment {
            // turmoil answers it in no time.
            Protocol::Tcp(Segment::Syn(_)) => return self.round_trip + self.delay(CONNECT_TIMEOUT),
            Protocol::Tcp(Segment::Data(_, data)) => 1 + data.len() / PACKET_BYTES,
            _ => 1,
        };
        let delays = (0..packets).map(|_| self.delay(self.round_trip + DATA_TIMEOUT));
        self.round_trip / 2 + delays.max().unwrap()
    }

    fn delay(&self, mut timeout: Duration) -> Duration {
        let mut delay = self.jitter.mul_f64(RNG.with_borrow_mut(StdRng::random));
        while RNG.with_borrow_mut(|rng| rng.random_bool(self.loss)) {
            delay += timeout;
            timeout *= 2;
        }
        delay
    }
}

/// Drops a share of a machine's packets while this value lives. The plan must have distances.
pub(crate) struct PacketLoss(IpAddr);

impl PacketLoss {
    pub(crate) fn new(machine: IpAddr, share: f64) -> Self {
        assert!(DISTANCES.get().is_some(), "packet loss needs a plan with distances");
        LOSSY.with_borrow_mut(|lossy| lossy.insert(machine, share));
        Self(machine)
    }
}

impl Drop for PacketLoss {
    fn drop(&mut self) {
        LOSSY.with_borrow_mut(|lossy| lossy.remove(&self.0));
        // Otherwise a long retransmission timeout would delay packets after the fault has ended.
        ARRIVALS.with_borrow_mut(|arrivals| {
            arrivals.retain(|((from, to), _), _| ![from.ip(), to.ip()].contains(&self.0));
        });
    }
}

pub(crate) fn loses_packets(machine: IpAddr) -> bool {
    LOSSY.with_borrow(|lossy| lossy.contains_key(&machine))
}

/// Gives much jitter and loss to the routes between these machines, and to no others.
pub(crate) async fn set_rough(machines: Vec<IpAddr>) {
    between_steps(move |sim| {
        pairs(&ROUGH.replace(machines.clone())).for_each(|(a, b)| apply_cuts(sim, a, b));
        pairs(&machines).for_each(|(a, b)| sim.hold(a, b));
    })
    .await;
}

fn pairs(all: &[IpAddr]) -> impl Iterator<Item = (IpAddr, IpAddr)> {
    all.iter().flat_map(move |a| all.iter().filter(move |b| a < *b).map(move |b| (*a, *b)))
}

/// Delivers the packets whose time has come. New ones were sent during the last `tick`.
pub(super) fn step(sim: &Sim<'_>, tick: Duration) {
    if DISTANCES.get().is_none() && ROUGH.with_borrow(Vec::is_empty) {
        return;
    }
    let now = sim.elapsed();
    let scheduled = ARRIVALS.take();
    sim.links(|links| {
        for link in links {
            let Some(route) = Route::between(link.pair()) else { continue };
            // After a cut, a packet travels anew.
            for sent in link.filter(|sent| !is_cut(sent.pair().0.ip(), sent.pair().1.ip())) {
                let id = (sent.pair(), number_of(sent.protocol()));
                let schedule = || now.saturating_sub(tick) + route.travel_time(sent.protocol());
                let at = scheduled.get(&id).copied().unwrap_or_else(schedule);
                if at <= now {
                    sent.deliver();
                } else {
                    ARRIVALS.with_borrow_mut(|arrivals| arrivals.insert(id, at));
                }
            }
        }
    });
}

const fn number_of(segment: &Protocol) -> u64 {
    match segment {
        Protocol::Tcp(Segment::Syn(_)) => 0,
        Protocol::Tcp(Segment::Data(number, _) | Segment::Fin(number)) => *number,
        _ => u64::MAX,
    }
}
