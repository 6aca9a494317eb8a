//! Waiting for SIGINT, SIGTERM and SIGHUP.

use std::io;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// Signals that do not kill the process once this exists.
pub struct Signals(Vec<Signal>);

impl Signals {
    /// The requests to stop a command. SIGHUP comes from a closed terminal.
    pub fn new() -> io::Result<Self> {
        Self::of(&[SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()])
    }

    /// The requests to stop a server: the first in order, the second at once.
    pub fn for_a_server() -> io::Result<Self> {
        Self::of(&[SignalKind::interrupt(), SignalKind::terminate()])
    }

    /// The request to reload a server's configuration.
    pub fn hangups() -> io::Result<Self> {
        Self::of(&[SignalKind::hangup()])
    }

    fn of(kinds: &[SignalKind]) -> io::Result<Self> {
        kinds.iter().copied().map(signal).collect::<Result<_, _>>().map(Self)
    }

    /// Waits for the next signal. Those of one kind that arrived since the last call count as one.
    pub async fn next(&mut self) {
        let each = self.0.iter_mut().map(|signal| Box::pin(signal.recv()));
        futures::future::select_all(each).await;
    }
}
