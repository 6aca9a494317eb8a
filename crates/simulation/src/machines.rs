//! Machines, their clocks, and the network between them, on turmoil.

pub(crate) mod bandwidth;
pub(crate) mod routes;
pub(crate) mod steps;

use crate::distances::Distances;
use futures::FutureExt;
use futures::future::LocalBoxFuture;
use rustchat_os::simulation::Clocks;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::time::{Duration, SystemTime};
use tokio::runtime::{self, Handle};
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;
use turmoil::Sim;

/// The wall clock at the start: a day in 2030.
const EPOCH: Duration = Duration::from_secs(1_900_000_000);

pub(crate) struct Machine {
    pub name: String,
    pub ip: IpAddr,
    /// How far its wall clock is ahead.
    pub skew_ms: Cell<i64>,
    /// Its connections from before this time are half open.
    pub lost_power_at: Cell<Option<Duration>>,
    is_on: Cell<bool>,
    jobs: RefCell<Vec<LocalBoxFuture<'static, ()>>>,
    has_jobs: Notify,
}

/// A machine since its last start.
#[derive(Clone, Copy)]
struct Boot {
    machine: &'static Machine,
    at: Duration,
    instant: Instant,
}

type Order = Box<dyn FnOnce(&mut Sim<'static>)>;

thread_local! {
    static STEP_BEGIN: Cell<Duration> = Cell::default();
    static BOOTS: RefCell<HashMap<runtime::Id, Boot>> = RefCell::default();
    static ADDRESSES: RefCell<Vec<IpAddr>> = RefCell::default();
    static ORDERS: RefCell<Vec<Order>> = RefCell::default();
    /// For each direction, the number of faults that hold its packets back.
    static CUTS: RefCell<BTreeMap<(IpAddr, IpAddr), u32>> = RefCell::default();
    /// With distances, [`routes`] delivers every packet, and turmoil none.
    static DISTANCES: Cell<Option<Distances>> = Cell::default();
    /// The most that a fault adds to the distance of two machines, the lower address first.
    static DELAYS: RefCell<BTreeMap<(IpAddr, IpAddr), Duration>> = RefCell::default();
}

fn current() -> Option<Boot> {
    let id = Handle::try_current().ok()?.id();
    BOOTS.with_borrow(|boots| boots.get(&id).copied())
}

pub(crate) fn current_name() -> &'static str {
    current().map_or("", |boot| &boot.machine.name)
}

/// The time since the simulation began.
pub(crate) fn now() -> Duration {
    current().map_or_else(|| STEP_BEGIN.get(), |boot| boot.at + boot.instant.elapsed())
}

pub(crate) fn longest_round_trip() -> Duration {
    DISTANCES.get().and_then(|it| it.round_trips.into_iter().max()).unwrap_or_default()
}

fn clocks() -> Clocks {
    let skew_ms = current().map_or(0, |boot| boot.machine.skew_ms.get());
    let skew = Duration::from_millis(skew_ms.unsigned_abs());
    let steady = now();
    let right = SystemTime::UNIX_EPOCH + EPOCH + steady;
    Clocks { wall: if skew_ms < 0 { right - skew } else { right + skew }, steady }
}

/// Runs `order` between two steps, outside every machine.
pub(crate) async fn between_steps<T: 'static>(
    order: impl FnOnce(&mut Sim<'static>) -> T + 'static,
) -> T {
    let (result, receiver) = oneshot::channel();
    ORDERS.with_borrow_mut(|orders| orders.push(Box::new(|sim| drop(result.send(order(sim))))));
    receiver.await.unwrap()
}

impl Machine {
    pub(crate) async fn new(name: String, ip: [u8; 4]) -> &'static Self {
        between_steps(move |sim| Self::add(sim, name, ip.into())).await
    }

    fn add(sim: &mut Sim<'static>, name: String, ip: IpAddr) -> &'static Self {
        let machine: &'static Self = Box::leak(Box::new(Self {
            name,
            ip,
            skew_ms: Cell::new(0),
            lost_power_at: Cell::default(),
            is_on: Cell::new(true),
            jobs: RefCell::default(),
            has_jobs: Notify::new(),
        }));
        sim.host(ip, move || machine.serve());
        ADDRESSES.with_borrow_mut(|addresses| {
            addresses.iter().for_each(|other| apply_cuts(sim, ip, *other));
            addresses.push(ip);
        });
        machine
    }

    async fn serve(&'static self) -> turmoil::Result {
        let boot = Boot { machine: self, at: STEP_BEGIN.get(), instant: Instant::now() };
        BOOTS.with_borrow_mut(|boots| boots.insert(Handle::current().id(), boot));
        loop {
            for job in self.jobs.take() {
                tokio::task::spawn_local(job);
            }
            self.has_jobs.notified().await;
        }
    }

    /// Whether both are on, and packets pass in both directions.
    pub(crate) fn reaches(&self, other: &Self) -> bool {
        self.is_on.get()
            && other.is_on.get()
            && !is_cut(self.ip, other.ip)
            && !is_cut(other.ip, self.ip)
    }

    pub(crate) fn spawn(&self, job: impl Future<Output = ()> + 'static) {
        if self.is_on.get() {
            self.jobs.borrow_mut().push(job.boxed_local());
            self.has_jobs.notify_one();
        }
    }

    /// The result of a job on this machine; `None` if the machine fails first.
    pub(crate) async fn run<T: 'static>(
        &self,
        job: impl Future<Output = T> + 'static,
    ) -> Option<T> {
        let (result, receiver) = oneshot::channel();
        self.spawn(async move { drop(result.send(job.await)) });
        receiver.await.ok()
    }

    /// Ends all its processes at once. The kernel closes their connections.
    pub(crate) async fn kill(&'static self) {
        self.restart(|| ()).await;
    }

    /// Like [`Self::kill`], and calls `start` before anything else can happen to the machine.
    pub(crate) async fn restart(&'static self, start: impl FnOnce() + 'static) {
        between_steps(move |sim| {
            self.jobs.take();
            sim.crash(self.ip);
            sim.bounce(self.ip);
            self.is_on.set(true);
            start();
        })
        .await;
    }

    /// Ends all its processes and loses the packets in flight. Nobody is told.
    pub(crate) async fn power_off(&'static self) {
        self.lost_power_at.set(Some(now()));
        between_steps(move |sim| {
            let others = ADDRESSES.with_borrow(Vec::clone).into_iter().filter(|ip| *ip != self.ip);
            others.clone().for_each(|other| sim.partition(self.ip, other));
            self.is_on.set(false);
            self.jobs.take();
            sim.crash(self.ip);
            for other in others {
                sim.repair(self.ip, other);
                apply_cuts(sim, self.ip, other);
            }
        })
        .await;
    }

    pub(crate) async fn power_on(&'static self) {
        if !self.is_on.get() {
            self.kill().await;
        }
    }
}

/// Begins or ends to hold back the packets in these directions, as TCP would by retransmitting.
pub(crate) async fn set_cut(directions: Vec<(IpAddr, IpAddr)>, is_cut: bool) {
    between_steps(move |sim| {
        for (from, to) in directions {
            CUTS.with_borrow_mut(|cuts| {
                let count = cuts.entry((from, to)).or_default();
                *count = if is_cut { *count + 1 } else { *count - 1 };
                cuts.retain(|_, count| *count > 0);
            });
            apply_cuts(sim, from, to);
        }
    })
    .await;
}

fn is_cut(from: IpAddr, to: IpAddr) -> bool {
    CUTS.with_borrow(|cuts| cuts.contains_key(&(from, to)))
}

fn apply_cuts(sim: &Sim<'_>, a: IpAddr, b: IpAddr) {
    let is_held = DISTANCES.get().is_some() || is_cut(a, b) || is_cut(b, a);
    if is_held { sim.hold(a, b) } else { sim.release(a, b) }
}

/// turmoil holds both directions of a link.
fn pass_open_directions(sim: &Sim<'_>) {
    if CUTS.with_borrow(|cuts| cuts.keys().all(|(from, to)| cuts.contains_key(&(*to, *from)))) {
        return;
    }
    sim.links(|links| {
        for link in links {
            let (a, b) = link.pair();
            let open = match (is_cut(a, b), is_cut(b, a)) {
                (true, false) => b,
                (false, true) => a,
                _ => continue,
            };
            link.filter(|sent| sent.pair().0.ip() == open).for_each(turmoil::SentRef::deliver);
        }
    });
}

/// Refuses or allows connections between a machine and others.
pub(crate) async fn set_firewall(own: IpAddr, others: Vec<IpAddr>, is_closed: bool) {
    between_steps(move |sim| {
        for other in others {
            if is_closed {
                sim.partition(own, other);
            } else {
                sim.repair(own, other);
                apply_cuts(sim, own, other);
            }
        }
    })
    .await;
}

/// Sets the delay of the packets between a machine and others: from `least` to `most`.
pub(crate) async fn set_delay(own: IpAddr, others: Vec<IpAddr>, least: Duration, most: Duration) {
    between_steps(move |sim| {
        for other in others {
            sim.set_link_latency(own, other, least);
            sim.set_link_max_message_latency(own, other, most);
            DELAYS.with_borrow_mut(|delays| delays.insert((own.min(other), own.max(other)), most));
        }
    })
    .await;
}
