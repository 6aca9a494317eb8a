//! The connections that wait for a slot. When thousands of clients come at once, the server then
//! has work until all are served. A patient client stays in the queue, so that a slow server is not
//! also busy with its retries.

use super::origin::ClientNetwork;
use super::slots::Arrival;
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
    /// Those in the short wait. The newest is served first: its client has most time left.
    new: VecDeque<Waiting<T>>,
    /// Those that have waited for longer. The oldest is served first, when no new one can be.
    patient: VecDeque<Waiting<T>>,
    is_patient: fn(&mut T) -> bool,
}

impl<T> LoginQueue<T> {
    /// `is_patient` tells whether the client of a connection waits for longer than usual.
    pub(crate) const fn new(logins: PendingLogins, is_patient: fn(&mut T) -> bool) -> Self {
        Self { logins, new: VecDeque::new(), patient: VecDeque::new(), is_patient }
    }

    /// Queues a new connection, or returns it: with its slot, or without one if the queue is full.
    pub(crate) fn enter(
        &mut self,
        address: IpAddr,
        connection: T,
    ) -> Option<(T, Option<LoginPermit>)> {
        let arrival = if self.len() == 0 { Arrival::Alone } else { Arrival::InCrowd };
        let permit = self.logins.acquire_for(address, arrival);
        if permit.is_some() || self.len() >= limits::QUEUED_LOGINS {
            return Some((connection, permit));
        }
        let until = Instant::now() + limits::LOGIN_QUEUE_TIME;
        self.new.push_back(Waiting { address, until, connection });
        None
    }

    /// The next connection that has got a slot, or has waited in vain. Cancel-safe.
    pub(crate) async fn next(&mut self) -> (T, Option<LoginPermit>) {
        while self.len() > 0 {
            if let Some(late) = self.take_late() {
                return (late.connection, None);
            }
            if let Some(next) = self.take_with_room() {
                return (next.connection, self.logins.acquire_for(next.address, Arrival::InCrowd));
            }
            sleep(POLL_INTERVAL).await;
        }
        self.new.shrink_to_fit();
        self.patient.shrink_to_fit();
        std::future::pending().await
    }

    fn len(&self) -> usize {
        self.new.len() + self.patient.len()
    }

    fn take_late(&mut self) -> Option<Waiting<T>> {
        let now = Instant::now();
        while let Some(mut late) = self.new.pop_front_if(|first| first.until <= now) {
            if !(self.is_patient)(&mut late.connection) {
                return Some(late);
            }
            late.until += limits::PATIENT_QUEUE_TIME;
            self.patient.push_back(late);
        }
        self.patient.pop_front_if(|first| first.until <= now)
    }

    fn take_with_room(&mut self) -> Option<Waiting<T>> {
        let slots = self.logins.slots.lock();
        if slots.is_full() {
            return None;
        }
        let has_room = |one: &Waiting<T>| !slots.is_at_limit(ClientNetwork::of(one.address));
        match self.new.iter().rposition(has_room) {
            Some(at) => self.new.remove(at),
            None => self.patient.remove(self.patient.iter().position(has_room)?),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::login_limits::slots::MIN_HOLD;
    use futures::stream::FuturesUnordered;
    use futures::{FutureExt as _, StreamExt as _};
    use tokio::time::timeout;

    const OFFICE: [u8; 4] = [10, 0, 0, 1];
    const HOME: [u8; 4] = [10, 0, 0, 2];
    /// The connections with this number and higher ones are patient.
    const PATIENT: usize = 10_000;

    /// A queue, and all the slots of both addresses.
    fn crowded() -> (LoginQueue<usize>, Vec<LoginPermit>, Vec<LoginPermit>) {
        let mut queue = LoginQueue::new(PendingLogins::default(), |number| *number >= PATIENT);
        let [office, home] = [OFFICE, HOME].map(|address| {
            let enter = |_| queue.enter(address.into(), 0).unwrap().1.unwrap();
            (0..limits::PENDING_LOGINS_PER_ADDRESS).map(enter).collect()
        });
        (queue, office, home)
    }

    #[tokio::test(start_paused = true)]
    async fn the_newest_connection_gets_a_free_slot_and_no_address_holds_up_another() {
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
        assert!(number == 1 && first.is_some());
        let (number, second) = queue.next().await;
        assert!(number == 0 && second.is_none(), "no slot became free");
        assert!(begin.elapsed() >= limits::LOGIN_QUEUE_TIME);
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_queue_turns_connections_away_but_not_those_with_a_free_slot() {
        let (mut queue, _office, _home) = crowded();
        assert!((0..limits::QUEUED_LOGINS).all(|n| queue.enter(OFFICE.into(), n).is_none()));
        assert!(matches!(queue.enter(OFFICE.into(), 0), Some((_, None))));
        assert!(matches!(queue.enter([10, 0, 0, 3].into(), 0), Some((_, Some(_)))));
    }

    #[tokio::test(start_paused = true)]
    async fn patient_connections_wait_longer_and_in_order() {
        let (mut queue, mut office, _home) = crowded();
        let begin = Instant::now();
        for number in [PATIENT, 0, PATIENT + 1] {
            assert!(queue.enter(OFFICE.into(), number).is_none());
        }
        assert!(matches!(queue.next().await, (0, None)));
        assert!(timeout(limits::PATIENT_QUEUE_TIME / 2, queue.next()).await.is_err());
        office.pop();
        let (number, permit) = queue.next().await;
        assert!(number == PATIENT && permit.is_some());
        assert!(queue.next().await.1.is_none());
        assert_eq!(begin.elapsed(), limits::LOGIN_QUEUE_TIME + limits::PATIENT_QUEUE_TIME);
    }

    /// The server takes `login_time` for a login. Returns the attempts that it cost to serve all.
    async fn storm(clients: usize, addresses: u8, login_time: Duration) -> usize {
        let mut queue = LoginQueue::new(PendingLogins::default(), |(_, patient)| *patient);
        let homes = (0..addresses).map(|n| IpAddr::from([10, 0, 0, n])).cycle().take(clients);
        let mut dialling: Vec<_> = homes.map(|address| (address, false)).collect();
        let mut logins = FuturesUnordered::new();
        let mut served = 0;
        let mut attempts = 0;
        while served < clients && attempts < 10 * clients {
            let answered = match dialling.pop() {
                Some(client) => {
                    attempts += 1;
                    queue.enter(client.0, client)
                }
                None => tokio::select! {
                    biased;
                    Some(ended) = logins.next() => {
                        match ended {
                            (_, true) => served += 1,
                            (client, false) => dialling.push(client),
                        }
                        None
                    }
                    next = queue.next() => Some(next),
                },
            };
            match answered {
                Some((client, Some(permit))) => logins
                    .push(async move { (client, permit.run(sleep(login_time)).await.is_ok()) }),
                Some(((address, _), None)) => dialling.push((address, true)),
                None => {}
            }
        }
        attempts
    }

    /// Each login takes so long that its slot could be evicted.
    #[tokio::test(start_paused = true)]
    async fn a_storm_at_a_slow_server_costs_two_attempts_for_each_client() {
        for (clients, addresses) in [(500, 1), (4000, 8), (4000, 200)] {
            let attempts = storm(clients, addresses, MIN_HOLD * 2).await;
            assert!(attempts <= 2 * clients, "{attempts} for {clients} from {addresses} addresses");
        }
    }
}
