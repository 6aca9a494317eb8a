//! Limits connections that have not logged in, overall and per address. When there is no slot left,
//! an idle connection is evicted. Nobody is banned, and nothing is remembered of closed
//! connections.

mod deadline;
pub(super) mod fair_queue;
pub(super) mod origin;
pub(super) mod passwords;
pub(super) mod queue;
mod slots;

use deadline::LoginDeadline;
use origin::ClientNetwork;
use parking_lot::Mutex;
use rustchat_chat::limits;
use rustchat_wire::message::Reply;
use slots::{Admission, Arrival, Slots, Ticket};
use std::net::IpAddr;
use std::sync::Arc;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

/// Delay before a disconnected client reconnects, in milliseconds.
const RETRY_AFTER_MS: u32 = 1_000;

/// All slots. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct PendingLogins {
    slots: Arc<Mutex<Slots<CancellationToken>>>,
}

/// A connection's slot, released when dropped.
#[derive(Debug)]
pub(crate) struct LoginPermit {
    slots: Arc<Mutex<Slots<CancellationToken>>>,
    origin: ClientNetwork,
    ticket: Ticket,
    deadline: LoginDeadline,
    client_turn: bool,
    /// Its registration or login is submitted to Raft.
    logging_in: bool,
    evicted: CancellationToken,
}

/// Why a client must be disconnected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Eviction {
    /// Its slot was given to another client.
    Displaced,
    /// The client took too long to log in.
    TooSlow,
}

impl PendingLogins {
    /// The slots of the page's port, where connections that fetch files never log in.
    pub(crate) fn for_browsers() -> Self {
        let slots = Slots::new(limits::WEB_CONNECTIONS, limits::WEB_CONNECTIONS_PER_ADDRESS);
        Self { slots: Arc::new(Mutex::new(slots)) }
    }

    /// Reserves a slot for a connection from `address`; `None` if there is none. If another
    /// connection is evicted for it, that one learns it from [`LoginPermit::evicted`].
    pub(crate) fn acquire(&self, address: IpAddr) -> Option<LoginPermit> {
        self.acquire_for(address, Arrival::Alone)
    }

    fn acquire_for(&self, address: IpAddr, arrival: Arrival) -> Option<LoginPermit> {
        let origin = ClientNetwork::of(address);
        let evicted = CancellationToken::new();
        let now = Instant::now();
        let ticket = match self.slots.lock().acquire(origin, evicted.clone(), arrival, now) {
            Admission::Admitted(ticket) => ticket,
            Admission::Evicts(ticket, gone) => {
                gone.cancel();
                ticket
            }
            Admission::Full => return None,
        };
        let slots = Arc::clone(&self.slots);
        let deadline = LoginDeadline::new(now);
        Some(LoginPermit {
            slots,
            origin,
            ticket,
            deadline,
            client_turn: true,
            logging_in: false,
            evicted,
        })
    }
}

impl LoginPermit {
    /// Notes that a registration or login was submitted to Raft.
    pub(crate) const fn begin_login(&mut self) {
        self.logging_in = true;
    }

    /// Notes a message to the client. Any but a cluster state or a pong answers the submitted
    /// login.
    pub(crate) const fn on_sent(&mut self, message: &Reply) {
        if !matches!(message, Reply::Cluster(_) | Reply::Pong(_)) {
            self.logging_in = false;
        }
    }

    /// Notes whether the server is working for the client. The client's time runs, and it may be
    /// evicted, only while the server waits for it.
    pub(crate) fn set_busy(&mut self, busy: bool) {
        let awaits_client = !busy && !self.logging_in;
        if self.client_turn != awaits_client {
            self.client_turn = awaits_client;
            self.deadline.set_client_turn(awaits_client, Instant::now());
            self.slots.lock().set_client_turn(self.origin, self.ticket, awaits_client);
        }
    }

    /// Gives the client its whole time again, after a request that needs no login.
    pub(crate) fn renew(&mut self) {
        self.deadline = LoginDeadline::new(Instant::now());
    }

    /// Runs `what`, unless the client must be disconnected first.
    ///
    /// # Errors
    /// Why the client must be disconnected.
    pub(crate) async fn run<T>(&self, what: impl Future<Output = T>) -> Result<T, Eviction> {
        tokio::select! {
            out = self.evicted() => Err(out),
            done = what => Ok(done),
        }
    }

    /// Resolves when the client must be disconnected. Cancel-safe.
    pub(crate) async fn evicted(&self) -> Eviction {
        let slow = async {
            match self.deadline.deadline() {
                Some(end) => sleep_until(end).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            () = self.evicted.cancelled() => Eviction::Displaced,
            () = slow => Eviction::TooSlow,
        }
    }
}

impl Eviction {
    /// The last message to the client.
    pub(crate) fn message(self) -> Reply {
        match self {
            Self::Displaced => Reply::Busy { retry_after_ms: RETRY_AFTER_MS },
            Self::TooSlow => {
                let text = "the login took too long".to_owned();
                Reply::GoAway { retry_after_ms: RETRY_AFTER_MS, text }
            }
        }
    }
}

impl Drop for LoginPermit {
    fn drop(&mut self) {
        self.slots.lock().release(self.origin, self.ticket);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;
    use rustchat_wire::message::ClusterState;

    #[tokio::test]
    async fn the_login_deadline_pauses_while_the_server_works() {
        let pending_logins = PendingLogins::default();
        let home = IpAddr::from([127, 0, 0, 1]);
        let mut permit = pending_logins.acquire(home).unwrap();
        let taken = || pending_logins.slots.lock().taken();
        permit.set_busy(true);
        assert_eq!(permit.deadline.deadline(), None, "its password is looked at");
        permit.begin_login();
        permit.on_sent(&Reply::Cluster(ClusterState::default()));
        permit.set_busy(false);
        assert_eq!(permit.deadline.deadline(), None, "the log has its login");
        permit.on_sent(&Reply::Busy { retry_after_ms: 1 });
        permit.set_busy(false);
        assert!(permit.deadline.deadline().is_some(), "it must try again");
        assert_eq!(permit.evicted().now_or_never(), None);
        assert_eq!(taken(), 1);
        drop(permit);
        assert_eq!(taken(), 0);
    }

    #[tokio::test]
    async fn an_evicted_login_is_notified_and_frees_no_slot() {
        let pending_logins = PendingLogins::default();
        let mut guests = Vec::new();
        for n in 0..8 {
            for _ in 0..limits::PENDING_LOGINS_PER_ADDRESS {
                guests.extend(pending_logins.acquire([10, 0, 0, n].into()));
            }
        }
        assert_eq!(guests.len(), limits::PENDING_LOGINS);
        let each = limits::PENDING_LOGINS_PER_ADDRESS;
        guests[..each].iter_mut().for_each(|permit| permit.set_busy(true));
        assert!(pending_logins.acquire([10, 0, 0, 0].into()).is_none());
        let _next = pending_logins.acquire([10, 0, 0, 99].into()).expect("one more comes alone");
        assert_eq!(guests[each].evicted().now_or_never(), Some(Eviction::Displaced));
        assert_eq!(guests[each + 1].evicted().now_or_never(), None);
        guests.remove(each);
        assert_eq!(pending_logins.slots.lock().taken(), limits::PENDING_LOGINS);
    }
}
