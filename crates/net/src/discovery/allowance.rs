//! Limits the rate of answers, overall and for each network, so that no network can use up the
//! answers for others or be flooded with answers to forged questions. Sans-IO, with bounded memory.

use std::net::Ipv4Addr;
use std::time::Duration;
use tokio::time::Instant;

/// Answers per second, and the largest burst.
pub(super) const ANSWERS_PER_SECOND: u32 = 5000;
/// The part of them that may go to one network of 256 addresses.
pub(super) const ANSWERS_PER_NETWORK: u32 = 500;
/// Number of networks that are tracked separately.
pub(super) const NETWORKS: usize = 64;

/// A token bucket.
#[derive(Clone, Copy, Debug)]
struct Bucket {
    capacity: u32,
    left: u32,
    filled_at: Instant,
}

impl Bucket {
    const fn new(capacity: u32, now: Instant) -> Self {
        Self { capacity, left: capacity, filled_at: now }
    }

    fn fill(&mut self, now: Instant) {
        let passed = now.saturating_duration_since(self.filled_at).as_nanos();
        let second = Duration::from_secs(1).as_nanos();
        let more = passed * u128::from(self.capacity) / second;
        if more > 0 {
            let more = u32::try_from(more).unwrap_or(self.capacity);
            self.left = self.left.saturating_add(more).min(self.capacity);
            self.filled_at = now;
        }
    }
}

/// The answers that may be sent now.
#[derive(Debug)]
pub(super) struct Allowance {
    all: Bucket,
    /// By the first three octets of the address; at most [`NETWORKS`].
    networks: Vec<([u8; 3], Bucket)>,
}

impl Allowance {
    pub(super) const fn new(now: Instant) -> Self {
        Self { all: Bucket::new(ANSWERS_PER_SECOND, now), networks: Vec::new() }
    }

    /// Returns whether an answer may go to this address, and counts it if so.
    pub(super) fn take(&mut self, to: Ipv4Addr, now: Instant) -> bool {
        self.all.fill(now);
        if self.all.left == 0 {
            return false;
        }
        let Some(network) = self.network(to, now) else { return false };
        if network.left == 0 {
            return false;
        }
        network.left -= 1;
        self.all.left -= 1;
        true
    }

    /// The bucket of a network. If too many networks are tracked, replaces the fullest bucket,
    /// which differs least from a new one. The overall limit applies in any case.
    fn network(&mut self, to: Ipv4Addr, now: Instant) -> Option<&mut Bucket> {
        let [a, b, c, _] = to.octets();
        let key = [a, b, c];
        let tracked_at = self.networks.iter().position(|(network, _)| *network == key);
        let at = tracked_at.unwrap_or_else(|| {
            let fresh = (key, Bucket::new(ANSWERS_PER_NETWORK, now));
            if self.networks.len() < NETWORKS {
                self.networks.push(fresh);
                return self.networks.len() - 1;
            }
            self.networks.iter_mut().for_each(|(_, bucket)| bucket.fill(now));
            let fullest =
                self.networks.iter().enumerate().max_by_key(|(_, (_, bucket))| bucket.left);
            let at = fullest.map_or(0, |(at, _)| at);
            if let Some(entry) = self.networks.get_mut(at) {
                *entry = fresh;
            }
            at
        });
        let (_, bucket) = self.networks.get_mut(at)?;
        bucket.fill(now);
        Some(bucket)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rustchat_chat::scripts::seeds;

    const SECOND: Duration = Duration::from_secs(1);

    fn given(allowance: &mut Allowance, to: [u8; 4], asked: u32, now: Instant) -> u32 {
        let to = Ipv4Addr::from(to);
        (0..asked).map(|_| u32::from(allowance.take(to, now))).sum()
    }

    #[test]
    fn a_flood_from_one_network_does_not_starve_the_others() {
        let now = Instant::now();
        let mut allowance = Allowance::new(now);
        assert_eq!(given(&mut allowance, [10, 0, 0, 1], 9_000, now), ANSWERS_PER_NETWORK);
        assert_eq!(given(&mut allowance, [10, 0, 0, 2], 10, now), 0, "the same network");
        assert_eq!(given(&mut allowance, [10, 0, 1, 1], 10, now), 10);
        let soon = now + SECOND / 100;
        assert_eq!(given(&mut allowance, [10, 0, 0, 1], 9_000, soon), ANSWERS_PER_NETWORK / 100);
    }

    #[test]
    fn a_flood_from_everywhere_gets_few_answers() {
        let now = Instant::now();
        let mut allowance = Allowance::new(now);
        let all: u32 =
            (0..100_000u32).map(|n| given(&mut allowance, n.to_be_bytes(), 1, now)).sum();
        assert_eq!(all, ANSWERS_PER_SECOND);
        assert!(allowance.networks.len() <= NETWORKS);
    }

    /// With no more networks than are tracked, each one stays within its limit.
    #[test]
    fn no_order_of_questions_gets_more_than_its_share() {
        seeds(50, |rng| {
            let mut now = Instant::now();
            let begin = now;
            let mut allowance = Allowance::new(now);
            let mut sent = [0u32; NETWORKS];
            for _ in 0..3_000 {
                now += Duration::from_micros(rng.random_range(0..2_000));
                let n = rng.random_range(0..NETWORKS);
                let to = [10, 1, u8::try_from(n).unwrap(), rng.random()];
                sent[n] += given(&mut allowance, to, rng.random_range(0..40), now);
            }
            let seconds = u32::try_from((now - begin).as_millis() / 1000 + 2).unwrap();
            assert!(sent.iter().all(|sent| *sent <= seconds * ANSWERS_PER_NETWORK));
            assert!(sent.iter().sum::<u32>() <= seconds * ANSWERS_PER_SECOND);
        });
    }
}
