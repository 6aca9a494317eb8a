//! A connection to the admin API that is kept between requests, since its login is expensive.

use rustchat_net::admin::Connection;
use std::time::{Duration, Instant};

/// A session is reused only well within the server's idle and age limits. If the server closed it
/// during a command, the outcome would be unknown.
const MAX_IDLE: Duration = Duration::from_secs(2);
const MAX_AGE: Duration = Duration::from_secs(55);

pub struct Session {
    pub connection: Connection,
    pub address: String,
    opened: Instant,
    used: Instant,
}

impl Session {
    pub(super) fn new(connection: Connection, address: &str) -> Self {
        let now = Instant::now();
        Self { connection, address: address.to_owned(), opened: now, used: now }
    }

    pub(super) fn keep_in(self, idle: &mut Option<Self>) {
        *idle = Some(Self { used: Instant::now(), ..self });
    }

    /// The idle session, if it is with this server and accepts another request.
    pub(super) async fn reuse(idle: &mut Option<Self>, address: &str) -> Option<Self> {
        let mut session = idle.take_if(|session| session.address == address)?;
        let is_recent = session.used.elapsed() < MAX_IDLE && session.opened.elapsed() < MAX_AGE;
        (is_recent && session.connection.is_ready().await).then_some(session)
    }
}
