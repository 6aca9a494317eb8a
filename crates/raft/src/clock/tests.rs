//! Clocks that jump, sleep and are wrong, over many seeds.

use super::*;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

/// A day in 2026.
const START: i64 = 1_790_000_000_000;
const DAY: i64 = 24 * 3600 * 1000;
const SETTLED: i64 = STEADY_AFTER.as_millis() as i64 + 1000;

/// A server whose clock is wrong by `off` milliseconds.
#[derive(Clone, Default)]
struct Server {
    off: i64,
    clock: Clock,
}

/// Servers that take turns leading, and the log's time.
struct World {
    now: i64,
    servers: Vec<Server>,
    leader: usize,
    log: i64,
}

impl World {
    fn new(count: usize) -> Self {
        Self { now: START, servers: vec![Server::default(); count], leader: 0, log: START - 1000 }
    }

    fn judge(&mut self, at: usize) -> TrustedTime {
        let own = self.servers[at].off;
        let others = self.servers.iter().enumerate().filter(|(other, _)| *other != at);
        let others = others.map(|(_, server)| server.off - own).collect();
        let reading = ClockReading {
            steady: self.now - START + 77_000,
            wall: self.now + own,
            others,
            voters: self.servers.len(),
            past: self.log,
        };
        self.servers[at].clock.trusted_time(&reading)
    }

    /// Lets `ms` milliseconds pass and the leader write an entry. Returns the time of that entry.
    fn step(&mut self, ms: i64) -> i64 {
        self.now += ms;
        let judged: Vec<_> = (0..self.servers.len()).map(|at| self.judge(at)).collect();
        let time = judged[self.leader].now.max(self.log + 1);
        assert!(time > self.log, "time goes back");
        self.log = time;
        time
    }

    /// How far the log's time is ahead after `ms` milliseconds without changes.
    fn after(&mut self, ms: i64) -> i64 {
        let until = self.now + ms;
        while self.now < until {
            self.step(500);
        }
        self.log - self.now
    }
}

fn seeds(count: u64, mut test: impl FnMut(&mut StdRng, u64)) {
    for seed in 0..count {
        test(&mut StdRng::seed_from_u64(seed), seed);
    }
}

fn any_jump(rng: &mut StdRng) -> i64 {
    let far = [DAY * 300, DAY, 8 * 3600 * 1000, 60_000, 7_000][rng.random_range(0..5)];
    rng.random_range(-far..far)
}

#[test]
fn a_minority_of_wrong_clocks_changes_nothing() {
    seeds(500, |rng, seed| {
        let count = rng.random_range(3..8);
        let mut world = World::new(count);
        for _ in 0..200 {
            match rng.random_range(0..10) {
                0 => world.leader = rng.random_range(0..count),
                // A server that restarts knows nothing but the log.
                1 => world.servers[rng.random_range(0..count)].clock = Clock::default(),
                2 => {
                    let wrong = rng.random_range(0..count.div_ceil(2));
                    world.servers.iter_mut().for_each(|server| server.off = 0);
                    for _ in 0..wrong {
                        world.servers[rng.random_range(0..count)].off = any_jump(rng);
                    }
                }
                _ => {}
            }
            let time = world.step(rng.random_range(1..1000));
            assert!(
                (time - world.now).abs() <= 2 * TOLERANCE_MS,
                "{} ms off, seed {seed}",
                time - world.now
            );
        }
    });
}

#[test]
fn a_jump_of_a_single_clock_counts_once_it_lasts() {
    seeds(500, |rng, seed| {
        let mut world = World::new(1);
        world.after(2000);
        for _ in 0..20 {
            // While the clock is wrong for a moment, the log stays near the true time.
            let jump = any_jump(rng);
            world.servers[0].off = jump;
            let short = rng.random_range(1..9) * 1000;
            let ahead = world.after(short);
            assert!(
                ahead.abs() <= 6000,
                "{ahead} ms ahead after {short} ms of {jump}, seed {seed}"
            );
            world.servers[0].off = 0;
            assert!(world.after(SETTLED).abs() <= 6000);
        }
        // The only clock stays ahead, so its time is used.
        world.servers[0].off = DAY;
        assert_eq!(world.after(SETTLED), DAY);
    });
}

#[test]
fn a_start_with_a_wrong_clock_does_not_spoil_the_log() {
    let mut world = World::new(1);
    world.servers[0].off = 300 * DAY;
    assert!(world.after(5000).abs() < 2000);
    world.servers[0] = Server::default();
    assert!(world.after(1000).abs() < 2000);
    // Some hours of downtime do not count as a jump.
    world.servers[0].clock = Clock::default();
    world.now += 8 * 3600 * 1000;
    assert_eq!(world.after(500), 0);
    // A start with a clock behind the log: the log's time recovers when the clock is corrected.
    world.servers[0] = Server { off: -200 * DAY, clock: Clock::default() };
    assert!(world.after(5000) < 0);
    world.servers[0].off = 0;
    assert_eq!(world.after(SETTLED), 0);
}

#[test]
fn of_two_clocks_the_one_nearer_to_the_log_counts() {
    let mut world = World::new(2);
    world.servers[1].off = 300 * DAY;
    for leader in [0, 1] {
        world.leader = leader;
        world.servers[leader].clock = Clock::default();
        assert!(world.after(2 * SETTLED).abs() <= TOLERANCE_MS, "server {leader} leads");
    }
    let wrong = world.judge(1);
    assert_eq!((wrong.off, world.judge(0).off), (Some(300 * DAY), None));
}

#[test]
fn a_steady_clock_far_ahead_of_the_log_is_trusted_after_a_while() {
    let mut world = World::new(1);
    world.log = START - 30 * DAY;
    assert!(world.after(5000) < -29 * DAY, "nobody has confirmed the clock yet");
    assert_eq!(world.after(SETTLED), 0);
}
