//! The time that the leader writes into entries. The log's time never goes back, so one wrong clock
//! must not set it. A clock is trusted if a majority of the voters' clocks agrees with it, or,
//! without such a majority, once it has been steady for [`STEADY_AFTER`]. Until then the time
//! continues from the last trusted one. Pure.

use rustchat_chat::limits::CLOCK_JUMP;
use std::time::Duration;

/// Clocks that differ by at most this many milliseconds agree. It is more than the error of asking
/// another server for its time.
const TOLERANCE_MS: i64 = 2_000;
/// A clock that no majority confirms is trusted after it has been steady for this long, which
/// leaves time to notice and correct a wrong clock at start.
const STEADY_AFTER: Duration = Duration::from_secs(10);
/// After a start, a single server's clock may be this many milliseconds ahead of the log, because
/// the server may have been off for a weekend or a holiday. This also limits the harm of a wrong
/// clock.
const MAX_AHEAD_MS: i64 = 30 * 24 * 3600 * 1000;

/// The clocks' times at one moment, in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct ClockReading {
    /// This machine's monotonic clock.
    pub steady: i64,
    /// This machine's UNIX time.
    pub wall: i64,
    /// How far the clocks of the other connected voters are ahead of `wall`.
    pub others: Vec<i64>,
    /// Number of voters, this server included.
    pub voters: usize,
    /// A time that has certainly passed, such as that of the log; 0 if none is known.
    pub past: i64,
}

/// The time to use, and the error of this machine's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TrustedTime {
    /// UNIX time in milliseconds.
    pub now: i64,
    /// How far this machine's clock is ahead of `now`, if that is more than clocks may differ.
    pub off: Option<i64>,
}

impl TrustedTime {
    /// `now` without a sign: the current time is never before 1970.
    pub(super) fn now_ms(self) -> u64 {
        u64::try_from(self.now).unwrap_or_default()
    }
}

/// A time, and the monotonic clock at that moment.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimePoint {
    pub time: i64,
    pub steady: i64,
}

impl TimePoint {
    pub(super) const fn at(self, steady: i64) -> i64 {
        self.time.saturating_add(steady.saturating_sub(self.steady))
    }
}

/// Derives a trusted time from readings of the clocks; see the module documentation.
#[derive(Clone, Debug, Default)]
pub(super) struct Clock {
    trusted: Option<TimePoint>,
    /// The first reading of a clock that disagrees with the trusted time.
    doubted: Option<TimePoint>,
}

impl Clock {
    /// Returns the trusted time for a reading. Call it about every second, or no clock can prove to
    /// be steady.
    pub(super) fn trusted_time(&mut self, reading: &ClockReading) -> TrustedTime {
        let ClockReading { steady, wall, .. } = *reading;
        let now = match agreed(reading) {
            Some(ahead) => {
                self.doubted = None;
                wall.saturating_add(ahead)
            }
            None => self.own_time(reading),
        };
        self.trusted = Some(TimePoint { time: now, steady });
        let off = wall.saturating_sub(now);
        TrustedTime { now, off: (off.abs() > TOLERANCE_MS).then_some(off) }
    }

    /// The time when no majority of clocks agrees.
    fn own_time(&mut self, reading: &ClockReading) -> i64 {
        let ClockReading { steady, wall, past, .. } = *reading;
        let jump = i64::try_from(CLOCK_JUMP.as_millis()).unwrap_or(i64::MAX);
        let (expected, later) = match self.trusted {
            Some(trusted) => (trusted.at(steady), jump),
            None if past == 0 => return nearest(reading, wall.min(lowest(reading))),
            None => (past, MAX_AHEAD_MS),
        };
        let seen = nearest(reading, expected);
        // After a start the clock may also be behind the log: then the log's time is the wrong one.
        let earlier = if self.trusted.is_some() { jump } else { i64::MAX };
        let ahead = seen.saturating_sub(expected);
        if ahead <= later && ahead >= earlier.saturating_neg() {
            self.doubted = None;
            return seen;
        }
        let new = TimePoint { time: seen, steady };
        let doubted = *self.doubted.get_or_insert(new);
        if seen.saturating_sub(doubted.at(steady)).abs() > TOLERANCE_MS {
            self.doubted = Some(new);
        } else if steady.saturating_sub(doubted.steady) >= STEADY_AFTER.as_millis() as i64 {
            self.doubted = None;
            return seen;
        }
        expected
    }
}

/// How far the majority's time is ahead of this machine's clock: 0 if this clock belongs to the
/// majority.
fn agreed(reading: &ClockReading) -> Option<i64> {
    let needed = reading.voters / 2 + 1;
    if needed < 2 {
        return None;
    }
    let mut clocks = reading.others.clone();
    clocks.push(0);
    clocks.sort_unstable();
    let groups = clocks.windows(needed);
    let agree = |group: &&[i64]| match (group.first(), group.last()) {
        (Some(first), Some(last)) => last.saturating_sub(*first) <= TOLERANCE_MS,
        _ => false,
    };
    let mut groups: Vec<&[i64]> = groups.filter(agree).collect();
    groups.sort_by_key(|group| !group.contains(&0));
    let group = groups.first()?;
    if group.contains(&0) { Some(0) } else { group.get(group.len() / 2).copied() }
}

/// The earliest time that any clock shows.
fn lowest(reading: &ClockReading) -> i64 {
    let ahead = reading.others.iter().copied().min().unwrap_or_default().min(0);
    reading.wall.saturating_add(ahead)
}

/// The time of the known clock that is nearest to `expected`.
fn nearest(reading: &ClockReading, expected: i64) -> i64 {
    let others = reading.others.iter().map(|ahead| reading.wall.saturating_add(*ahead));
    let distance = |time: &i64| time.saturating_sub(expected).saturating_abs();
    others.chain([reading.wall]).min_by_key(distance).unwrap_or(reading.wall)
}

#[cfg(test)]
mod tests;
