//! Shares the connection among the files that move. A text waits for the parts before it, so each
//! direction has a window, which also sets the size of its parts.

use rustchat_chat::limits::{FILE_CHUNK, FILE_PART, REQUESTS};
use rustchat_net::window::{Flight, Window, WindowLimits};
use std::ops::Range;
use std::time::Duration;
use tokio::sync::{Mutex, watch};
use tokio::time::Instant;

/// A quarter of a second at 64 kbit/s, in bytes.
const SMALLEST_PART: u64 = 2048;
/// About what a new TCP connection sends at once, in bytes.
pub(crate) const FIRST_WINDOW: u64 = 16 * 1024;
const WINDOW: WindowLimits = WindowLimits {
    first: FIRST_WINDOW,
    least: 2 * SMALLEST_PART,
    most: REQUESTS as u64 * FILE_PART,
    queue_ms: 500..=500,
    idle: Duration::from_secs(10),
};
/// The session's other requests are left for history and the like.
const OPEN_PARTS: usize = REQUESTS - 2;
/// With several parts, the line stays busy while one is answered. Sizes are rounded down to
/// as little as half, and the open parts must still fill the window, or it could not grow.
const PARTS_PER_WINDOW: u64 = OPEN_PARTS as u64 / 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Direction {
    Up,
    Down,
}

/// A live connection, as far as it concerns files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Route {
    /// The server has the feature `FILE_PIECES`.
    pub has_pieces: bool,
    pub round_trip_ms: Option<u64>,
}

struct Lane {
    window: Window,
    open_parts: usize,
}

struct State {
    route: Option<Route>,
    /// Counts the changes of `route`.
    connection: u64,
    /// A [`Direction`] is the index of its lane.
    lanes: [Lane; 2],
    /// When bytes of a slow frame last arrived.
    moved_at: Option<Instant>,
}

impl State {
    fn new(route: Option<Route>, connection: u64) -> Self {
        let round_trip_ms = route.and_then(|route| route.round_trip_ms);
        let lane = || Lane { window: Window::new(&WINDOW, round_trip_ms), open_parts: 0 };
        Self { route, connection, lanes: [lane(), lane()], moved_at: None }
    }

    fn is_open(&self, direction: Direction) -> bool {
        let is_shared = self.lanes.iter().all(|lane| lane.open_parts > 0);
        let most = if is_shared { OPEN_PARTS / 2 } else { OPEN_PARTS };
        let lane = &self.lanes[direction as usize];
        lane.open_parts < most && lane.window.is_open()
    }
}

pub(crate) struct Line {
    state: watch::Sender<State>,
    /// The files of a direction take turns.
    turns: [Mutex<()>; 2],
}

impl Default for Line {
    fn default() -> Self {
        Self { state: watch::Sender::new(State::new(None, 0)), turns: Default::default() }
    }
}

impl Line {
    /// Must be set to `None` between two connections.
    pub(crate) fn set_route(&self, route: Option<Route>) {
        self.state.send_if_modified(|state| {
            let has_changed = state.route != route;
            if has_changed {
                *state = State::new(route, state.connection + 1);
            }
            has_changed
        });
    }

    pub(crate) fn on_partial_frame(&self) {
        self.state.send_modify(|state| state.moved_at = Some(Instant::now()));
    }

    pub(crate) fn has_moved_within(&self, time: Duration) -> bool {
        self.state.borrow().moved_at.is_some_and(|at| at.elapsed() < time)
    }

    /// Waits until the first of these bytes of a file may be sent or requested. Cancel-safe.
    pub(crate) async fn reserve(&self, direction: Direction, rest: Range<u64>) -> Permit {
        let _turn = self.turns[direction as usize].lock().await;
        let mut changes = self.state.subscribe();
        loop {
            let mut permit = None;
            self.state.send_if_modified(|state| {
                permit = self.try_reserve(state, direction, &rest);
                false
            });
            match permit {
                Some(permit) => return permit,
                None => changes.changed().await.unwrap_or_default(),
            }
        }
    }

    fn try_reserve(
        &self,
        state: &mut State,
        direction: Direction,
        rest: &Range<u64>,
    ) -> Option<Permit> {
        let has_pieces = state.route?.has_pieces;
        if !state.is_open(direction) {
            return None;
        }
        let now = Instant::now();
        let lane = &mut state.lanes[direction as usize];
        let size = part_size(lane.window.size(now), direction, has_pieces);
        let start = if has_pieces { rest.start } else { rest.start - rest.start % FILE_CHUNK };
        let end = (start + 1).next_multiple_of(size).min(rest.end);
        lane.open_parts += 1;
        Some(Permit {
            range: start..end,
            has_pieces,
            state: self.state.clone(),
            connection: state.connection,
            direction,
            flight: lane.window.on_sent(end - start, now),
            has_arrived: false,
        })
    }
}

/// A power of two, so that no part crosses one of those that a server reads and caches.
fn part_size(window: u64, direction: Direction, has_pieces: bool) -> u64 {
    let wanted = match direction {
        _ if has_pieces => (window / PARTS_PER_WINDOW).max(SMALLEST_PART),
        Direction::Down => (window / PARTS_PER_WINDOW).max(FILE_CHUNK),
        // Such a server takes one part at a time.
        Direction::Up => window.max(FILE_CHUNK),
    };
    1 << wanted.min(FILE_PART).ilog2()
}

/// A part's share of the window, until it is dropped.
pub(crate) struct Permit {
    /// Begins with a chunk unless `has_pieces`, and so perhaps before the wanted bytes.
    pub range: Range<u64>,
    pub has_pieces: bool,
    state: watch::Sender<State>,
    connection: u64,
    direction: Direction,
    flight: Flight,
    has_arrived: bool,
}

impl Permit {
    /// Its connection is lost. The part may suit neither the next server nor the next line.
    pub(crate) fn is_outdated(&self) -> bool {
        self.state.borrow().connection != self.connection
    }

    pub(crate) const fn length(&self) -> u64 {
        self.range.end - self.range.start
    }

    /// All its bytes have crossed the line, so its time counts.
    pub(crate) const fn on_arrived(&mut self) {
        self.has_arrived = true;
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.state.send_modify(|state| {
            if state.connection != self.connection {
                return;
            }
            let lane = &mut state.lanes[self.direction as usize];
            lane.open_parts -= 1;
            if self.has_arrived {
                lane.window.on_answer(self.flight, Instant::now());
            } else {
                lane.window.on_dropped(self.flight);
            }
        });
    }
}

#[cfg(test)]
mod tests;
