//! The connections that wait for a slot. When thousands of clients come at once, the server then has
//! work until all are served. Clients that it turns away return at random times.

use super::origin::Origin;
use super::{LoginPermit, PendingLogins};
use rustchat_chat::limits;
use std::collections::VecDeque;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How often free slots are given out: far shorter than a login of so many clients takes.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

struct Waiting<T> {
    address: IpAddr,
    until: Instant,
    connection: T,
}

/// Connections in the order of their arrival.
pub(crate) struct LoginQueue<T> {
    logins: PendingLogins,
    waiting: VecDeque<Waiting<T>>,
}

impl<T> LoginQueue<T> {
    pub(crate) const fn new(logins: PendingLogins) -> Self {
        Self { logins, waiting: VecDeque::new() }
    }

    /// Queues a new connection, or returns it: with its slot, or without one if the queue is full.
    pub(crate) fn enter(
        &mut self,
        address: IpAddr,
        connection: T,
    ) -> Option<(T, Option<LoginPermit>)> {
        let permit = self.logins.acquire(address);
        if permit.is_some() || self.waiting.len() >= limits::QUEUED_LOGINS {
            return Some((connection, permit));
        }
        let until = Instant::now() + limits::LOGIN_QUEUE_TIME;
        self.waiting.push_back(Waiting { address, until, connection });
        None
    }

    /// The next connection that has got a slot, or has waited in vain. Cancel-safe.
    pub(crate) async fn next(&mut self) -> (T, Option<LoginPermit>) {
        while !self.waiting.is_empty() {
            if let Some(late) = self.waiting.pop_front_if(|first| first.until <= Instant::now()) {
                return (late.connection, None);
            }
            if let Some(next) = self.first_with_room().and_then(|at| self.waiting.remove(at)) {
                return (next.connection, self.logins.acquire(next.address));
            }
            sleep(POLL_INTERVAL).await;
        }
        self.waiting.shrink_to_fit();
        std::future::pending().await
    }

    fn first_with_room(&self) -> Option<usize> {
        let slots = self.logins.slots.lock();
        let has_room = |one: &Waiting<T>| !slots.is_at_limit(Origin::of(one.address));
        if slots.is_full() { None } else { self.waiting.iter().position(has_room) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;

    const OFFICE: [u8; 4] = [10, 0, 0, 1];
    const HOME: [u8; 4] = [10, 0, 0, 2];

    /// A queue, and all the slots of both addresses.
    fn crowded() -> (LoginQueue<usize>, Vec<LoginPermit>, Vec<LoginPermit>) {
        let mut queue = LoginQueue::new(PendingLogins::default());
        let [office, home] = [OFFICE, HOME].map(|address| {
            let enter = |_| queue.enter(address.into(), 0).unwrap().1.unwrap();
            (0..limits::PENDING_LOGINS_PER_ADDRESS).map(enter).collect()
        });
        (queue, office, home)
    }

    #[tokio::test(start_paused = true)]
    async fn connections_get_free_slots_in_order_and_no_address_holds_up_another() {
        let (mut queue, mut office, mut home) = crowded();
        for (number, address) in [OFFICE, OFFICE, HOME].into_iter().enumerate() {
            assert!(queue.enter(address.into(), number).is_none());
        }
        assert!(queue.next().now_or_never().is_none());
        home.pop();
        let (number, _third) = queue.next().await;
        assert_eq!(number, 2);
        office.pop();
        let begin = Instant::now();
        let (number, first) = queue.next().await;
        assert!(number == 0 && first.is_some());
        let (number, second) = queue.next().await;
        assert!(number == 1 && second.is_none(), "no slot became free");
        assert!(begin.elapsed() >= limits::LOGIN_QUEUE_TIME);
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_queue_turns_connections_away_but_not_those_with_a_free_slot() {
        let (mut queue, _office, _home) = crowded();
        assert!((0..limits::QUEUED_LOGINS).all(|n| queue.enter(OFFICE.into(), n).is_none()));
        assert!(matches!(queue.enter(OFFICE.into(), 0), Some((_, None))));
        assert!(matches!(queue.enter([10, 0, 0, 3].into(), 0), Some((_, Some(_)))));
    }
}
