//! The slots for connections that have not logged in, and the choice of the one to evict when no
//! slot is left. Sans-IO.
//!
//! Slots are shared fairly between origins: an origin that holds more than twice as many loses one
//! to an origin that holds less. Otherwise a connection is evicted only after [`MIN_HOLD`], and
//! only for one that comes alone. Connections that the server is working for are never evicted, so
//! that no work is wasted.

use crate::login_limits::origin::ClientNetwork;
use rustchat_chat::limits;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// For this long, a connection cannot be evicted by its own origin, or by origins that hold at
/// least half as many slots.
pub(super) const MIN_HOLD: Duration = Duration::from_secs(1);

/// Whether other connections wait for a slot already.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    Alone,
    /// An old login is then most likely slow because so many run at once. If each new connection
    /// evicted one, none would end.
    InCrowd,
}

/// The number of a slot. It rises with each connection.
pub(super) type Ticket = u64;

#[derive(Debug)]
struct Slot<T> {
    since: Instant,
    client_turn: bool,
    holder: T,
}

/// The result of a request for a slot.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Admission<T> {
    /// The connection has a slot.
    Admitted(Ticket),
    /// The connection gets the slot of this holder, which must be disconnected.
    Evicts(Ticket, T),
    /// There is no slot.
    Full,
}

/// The slots, each with a value for its connection.
#[derive(Debug)]
pub(super) struct Slots<T> {
    capacity: usize,
    per_origin: usize,
    next: Ticket,
    /// By origin, then in order of arrival.
    by_origin: BTreeMap<ClientNetwork, BTreeMap<Ticket, Slot<T>>>,
    count: usize,
}

impl<T> Default for Slots<T> {
    fn default() -> Self {
        Self::new(limits::PENDING_LOGINS, limits::PENDING_LOGINS_PER_ADDRESS)
    }
}

impl<T> Slots<T> {
    /// `capacity` slots, of which one origin has at most `per_origin`.
    pub(super) const fn new(capacity: usize, per_origin: usize) -> Self {
        Self { capacity, per_origin, next: 0, by_origin: BTreeMap::new(), count: 0 }
    }

    #[cfg(test)]
    pub(super) const fn taken(&self) -> usize {
        self.count
    }

    /// Whether all slots are taken.
    pub(super) const fn is_full(&self) -> bool {
        self.count >= self.capacity
    }

    /// Whether this origin has all the slots that it may have.
    pub(super) fn is_at_limit(&self, origin: ClientNetwork) -> bool {
        self.by_origin.get(&origin).is_some_and(|own| own.len() >= self.per_origin)
    }

    /// Requests a slot for a connection from `origin`. `holder` is returned when the connection is
    /// evicted.
    pub(super) fn acquire(
        &mut self,
        origin: ClientNetwork,
        holder: T,
        arrival: Arrival,
        now: Instant,
    ) -> Admission<T> {
        let is_old = |since: Instant| {
            arrival == Arrival::Alone && now.saturating_duration_since(since) > MIN_HOLD
        };
        let own = self.by_origin.get(&origin).map_or(0, BTreeMap::len);
        let gone = if self.is_at_limit(origin) {
            let Some(ticket) = self.eviction_candidate(origin, own, own, is_old) else {
                return Admission::Full;
            };
            self.release(origin, ticket)
        } else if self.is_full() {
            let Some((of, ticket)) = self.eviction_overall(own, is_old) else {
                return Admission::Full;
            };
            self.release(of, ticket)
        } else {
            None
        };
        self.next += 1;
        let ticket = self.next;
        let slot = Slot { since: now, client_turn: true, holder };
        self.by_origin.entry(origin).or_default().insert(ticket, slot);
        self.count += 1;
        gone.map_or(Admission::Admitted(ticket), |gone| Admission::Evicts(ticket, gone))
    }

    /// Notes whether the server waits for the client with this slot.
    pub(super) fn set_client_turn(
        &mut self,
        origin: ClientNetwork,
        ticket: Ticket,
        awaits_client: bool,
    ) {
        if let Some(slot) = self.by_origin.get_mut(&origin).and_then(|slots| slots.get_mut(&ticket))
        {
            slot.client_turn = awaits_client;
        }
    }

    /// Releases a slot. Does nothing if it is already free.
    pub(super) fn release(&mut self, origin: ClientNetwork, ticket: Ticket) -> Option<T> {
        let slots = self.by_origin.get_mut(&origin)?;
        let slot = slots.remove(&ticket)?;
        if slots.is_empty() {
            self.by_origin.remove(&origin);
        }
        self.count -= 1;
        Some(slot.holder)
    }

    /// The connection to evict for an origin that holds `own` slots: the oldest evictable one of
    /// the origins that hold most.
    fn eviction_overall(
        &self,
        own: usize,
        is_old: impl Fn(Instant) -> bool,
    ) -> Option<(ClientNetwork, Ticket)> {
        let most = self.by_origin.values().map(BTreeMap::len).max()?;
        let greatest = self.by_origin.iter().filter(|(_, slots)| slots.len() == most);
        let oldest = greatest.filter_map(|(origin, _)| {
            Some((*origin, self.eviction_candidate(*origin, most, own, &is_old)?))
        });
        oldest.min_by_key(|(_, ticket)| *ticket)
    }

    /// The oldest connection of an origin that the server waits for, if it may be evicted.
    fn eviction_candidate(
        &self,
        origin: ClientNetwork,
        holds: usize,
        own: usize,
        is_old: impl Fn(Instant) -> bool,
    ) -> Option<Ticket> {
        let mut waiting = self.by_origin.get(&origin)?.iter().filter(|(_, slot)| slot.client_turn);
        let (ticket, slot) = waiting.next()?;
        // Evict at once only if the new connection's origin would still hold less than half as many
        // slots. With a lower threshold, origins that connect many clients at once, as after the
        // loss of a server, would evict each other's nearly complete handshakes, and hardly any
        // would succeed.
        let holds_far_more = 2 * (own + 1) < holds;
        (holds_far_more || is_old(slot.since)).then_some(*ticket)
    }
}

#[cfg(test)]
mod tests {
    use super::Arrival::{Alone, InCrowd};
    use super::*;
    use rand::RngExt;
    use rand::rngs::StdRng;
    use rand::seq::IteratorRandom;
    use rustchat_chat::scripts::seeds;
    use std::net::Ipv4Addr;

    fn origin(n: u8) -> ClientNetwork {
        ClientNetwork::of(Ipv4Addr::new(10, 0, 0, n).into())
    }

    fn ticket<T>(verdict: &Admission<T>) -> Ticket {
        match verdict {
            Admission::Admitted(ticket) | Admission::Evicts(ticket, _) => *ticket,
            Admission::Full => panic!("no place"),
        }
    }

    #[test]
    fn an_origin_evicts_only_its_own_oldest_login() {
        let mut slots = Slots::new(10, 3);
        let now = Instant::now();
        let other = ticket(&slots.acquire(origin(9), 'x', Alone, now));
        for guest in ['a', 'b', 'c'] {
            assert!(matches!(slots.acquire(origin(1), guest, Alone, now), Admission::Admitted(_)));
        }
        assert_eq!(slots.acquire(origin(1), 'd', Alone, now + MIN_HOLD), Admission::Full);
        let later = now + MIN_HOLD * 2;
        assert!(matches!(slots.acquire(origin(1), 'd', Alone, later), Admission::Evicts(_, 'a')));
        assert!(matches!(slots.acquire(origin(1), 'e', Alone, later), Admission::Evicts(_, 'b')));
        assert_eq!(slots.release(origin(9), other), Some('x'));
    }

    #[test]
    fn work_of_the_server_is_never_thrown_away() {
        let mut slots = Slots::new(10, 2);
        let now = Instant::now();
        let hashing = ticket(&slots.acquire(origin(1), 'a', Alone, now));
        let second = ticket(&slots.acquire(origin(1), 'b', Alone, now));
        slots.set_client_turn(origin(1), hashing, false);
        let later = now + MIN_HOLD * 2;
        assert!(matches!(slots.acquire(origin(1), 'c', Alone, later), Admission::Evicts(_, 'b')));
        slots.set_client_turn(origin(1), second + 1, false);
        assert_eq!(slots.acquire(origin(1), 'd', Alone, later), Admission::Full);
        slots.set_client_turn(origin(1), hashing, true);
        assert!(matches!(slots.acquire(origin(1), 'd', Alone, later), Admission::Evicts(_, 'a')));
    }

    /// However fast many origins refill their slots, a single client from elsewhere gets in at
    /// once.
    #[test]
    fn full_slots_are_freed_for_an_origin_that_holds_fewer() {
        let mut slots = Slots::new(12, 4);
        let now = Instant::now();
        for n in 0..12 {
            assert!(matches!(
                slots.acquire(origin(n % 3), 'z', Alone, now),
                Admission::Admitted(_)
            ));
        }
        assert!(matches!(slots.acquire(origin(7), 'a', InCrowd, now), Admission::Evicts(..)));
        assert_eq!(
            slots.acquire(origin(0), 'z', Alone, now),
            Admission::Full,
            "it holds as many as others"
        );
        let counts: Vec<_> = slots.by_origin.values().map(BTreeMap::len).collect();
        assert_eq!(counts, [3, 4, 4, 1]);
    }

    struct PendingLogin {
        origin: ClientNetwork,
        awaits_client: bool,
        since: Instant,
    }

    /// The slots, and a plain list of the connections to compare them with.
    struct World {
        slots: Slots<Ticket>,
        inside: BTreeMap<Ticket, PendingLogin>,
        now: Instant,
    }

    impl World {
        fn of(&self, origin: ClientNetwork) -> impl Iterator<Item = &PendingLogin> {
            self.inside.values().filter(move |permit| permit.origin == origin)
        }

        fn holds(&self, origin: ClientNetwork) -> usize {
            self.of(origin).count()
        }

        fn some(&self, rng: &mut StdRng) -> Option<Ticket> {
            self.inside.keys().copied().choose(rng)
        }

        fn come(&mut self, from: ClientNetwork, arrival: Arrival) {
            let own = self.holds(from);
            let crowded = own >= self.slots.per_origin;
            let need = crowded || self.inside.len() >= self.slots.capacity;
            // A connection is identified by the ticket that it will get.
            let number = self.slots.next + 1;
            match self.slots.acquire(from, number, arrival, self.now) {
                Admission::Admitted(ticket) => assert!(ticket == number && !need),
                Admission::Evicts(ticket, gone) => {
                    assert!(ticket == number && need, "nobody goes without need");
                    let gone = self.inside.remove(&gone).expect("one that was in");
                    let theirs = self.holds(gone.origin) + 1;
                    assert!(
                        gone.awaits_client && (gone.origin == from || !crowded && theirs >= own)
                    );
                    let is_old = self.now - gone.since > MIN_HOLD;
                    assert!(is_old && arrival == Alone || theirs > own + 1);
                }
                Admission::Full => {
                    assert!(need);
                    let most = self.inside.values().map(|g| self.holds(g.origin)).max();
                    let could_go = self.inside.values().any(|permit| {
                        let asked = if crowded {
                            permit.origin == from
                        } else {
                            Some(self.holds(permit.origin)) == most
                        };
                        asked && permit.awaits_client && self.now - permit.since > MIN_HOLD
                    });
                    assert!(!could_go || arrival == InCrowd, "somebody could have gone");
                    return;
                }
            }
            self.inside.insert(
                number,
                PendingLogin { origin: from, awaits_client: true, since: self.now },
            );
        }

        fn turn(&mut self, ticket: Ticket, awaits_client: bool) {
            let Some(permit) = self.inside.get_mut(&ticket) else { return };
            permit.awaits_client = awaits_client;
            self.slots.set_client_turn(permit.origin, ticket, awaits_client);
        }

        fn leave(&mut self, ticket: Ticket) {
            let Some(permit) = self.inside.remove(&ticket) else { return };
            assert_eq!(self.slots.release(permit.origin, ticket), Some(ticket));
            assert_eq!(self.slots.release(permit.origin, ticket), None);
        }
    }

    #[test]
    #[ignore = "slow: tests/all"]
    fn bounds_hold_and_only_idle_logins_are_evicted() {
        seeds(400, |rng| {
            let slots = Slots::new(rng.random_range(1..30), rng.random_range(1..12));
            let all = slots.capacity;
            let each = slots.per_origin;
            let mut world = World { slots, inside: BTreeMap::new(), now: Instant::now() };
            for _ in 0..300 {
                world.now += Duration::from_millis(rng.random_range(0..200));
                match (rng.random_range(0..10), world.some(rng)) {
                    (0..7, _) | (_, None) => {
                        let arrival = if rng.random_bool(0.3) { InCrowd } else { Alone };
                        world.come(origin(rng.random_range(0..6)), arrival);
                    }
                    (7..9, Some(ticket)) => world.turn(ticket, rng.random_bool(0.5)),
                    (_, Some(ticket)) => world.leave(ticket),
                }
                assert_eq!(world.slots.taken(), world.inside.len());
                assert!(world.inside.len() <= all);
                assert!((0..6).all(|n| world.holds(origin(n)) <= each));
            }
            while let Some(ticket) = world.some(rng) {
                world.leave(ticket);
            }
            assert!(world.slots.by_origin.is_empty(), "nobody is remembered");
        });
    }
}
