//! Lines with a bandwidth. The connections of a machine take turns on its line, in each direction.
//! A writer waits until its last bytes have left, as with a small send buffer.

use super::now;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

/// A connection has the line for this long at a time. At least a tick, or the line would idle.
const TURN: Duration = Duration::from_millis(20);

#[derive(Default)]
struct Line {
    /// Bytes a second.
    rate: u32,
    sends_until: Duration,
    receives_until: Duration,
    received: usize,
}

/// A connection whose last bytes are still on a line.
struct Writer {
    until: Duration,
    waker: Option<Waker>,
}

#[derive(Default)]
struct Network {
    lines: BTreeMap<IpAddr, Line>,
    writers: BTreeMap<(SocketAddr, SocketAddr), Writer>,
}

thread_local! {
    static NETWORK: RefCell<Network> = RefCell::default();
}

/// Limits the line of a machine while this value lives.
pub(crate) struct Limit(IpAddr);

impl Limit {
    /// `rate` is in bytes a second.
    pub(crate) fn new(machine: IpAddr, rate: u32) -> Self {
        NETWORK.with_borrow_mut(|it| it.lines.insert(machine, Line { rate, ..Line::default() }));
        Self(machine)
    }

    /// The bytes that were sent to the machine so far.
    pub(crate) fn received(&self) -> usize {
        NETWORK.with_borrow(|network| network.lines[&self.0].received)
    }
}

impl Drop for Limit {
    fn drop(&mut self) {
        NETWORK.with_borrow_mut(|network| network.lines.remove(&self.0));
    }
}

/// How many of these bytes may be written now.
pub(super) fn pace(
    from: SocketAddr,
    to: SocketAddr,
    bytes: usize,
    context: &Context<'_>,
) -> Poll<usize> {
    NETWORK.with_borrow_mut(|Network { lines, writers }| {
        let ends = [from.ip(), to.ip()];
        let Some(rate) = ends.iter().filter_map(|ip| Some(lines.get(ip)?.rate)).min() else {
            return Poll::Ready(bytes);
        };
        if let Some(writer) = writers.get_mut(&(from, to)) {
            writer.waker = Some(context.waker().clone());
            return Poll::Pending;
        }
        let bytes = bytes.min(usize::try_from((TURN * rate).as_secs()).unwrap());
        let mut until = now();
        let mut occupy = |busy_until: &mut Duration, rate: u32| {
            *busy_until = now().max(*busy_until) + Duration::from_secs(bytes as u64) / rate;
            until = until.max(*busy_until);
        };
        if let Some(line) = lines.get_mut(&from.ip()) {
            occupy(&mut line.sends_until, line.rate);
        }
        if let Some(line) = lines.get_mut(&to.ip()) {
            occupy(&mut line.receives_until, line.rate);
            line.received += bytes;
        }
        if until > now() + TURN {
            writers.insert((from, to), Writer { until, waker: None });
        }
        Poll::Ready(bytes)
    })
}

/// Wakes the writers whose turn has come.
pub(super) fn step() {
    NETWORK.with_borrow_mut(|network| {
        network.writers.retain(|_, writer| {
            let is_due = writer.until <= now() + TURN;
            if is_due && let Some(waker) = writer.waker.take() {
                waker.wake();
            }
            !is_due
        });
    });
}
