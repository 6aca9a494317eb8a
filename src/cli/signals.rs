//! Waiting for SIGINT, SIGTERM and SIGHUP.

use std::io;

/// The signals that ask the program to stop: the first for an orderly shutdown, the second for an
/// immediate one.
pub(super) struct Signals {
    #[cfg(unix)]
    signals: Vec<tokio::signal::unix::Signal>,
}

impl Signals {
    /// From now on SIGINT, SIGTERM and SIGHUP (from a closed terminal) no longer kill the process.
    pub(super) fn new() -> io::Result<Self> {
        #[cfg(unix)]
        {
            use tokio::signal::unix::{SignalKind, signal};
            let mut own = Self::for_a_server()?;
            own.signals.push(signal(SignalKind::hangup())?);
            Ok(own)
        }
        #[cfg(not(unix))]
        Ok(Self {})
    }

    /// Like [`Self::new`], but without SIGHUP, which makes a server reload its configuration.
    pub(super) fn for_a_server() -> io::Result<Self> {
        #[cfg(unix)]
        {
            use tokio::signal::unix::{SignalKind, signal};
            let signals = vec![signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?];
            Ok(Self { signals })
        }
        #[cfg(not(unix))]
        Ok(Self {})
    }

    /// Waits for the next signal.
    pub(super) async fn next(&mut self) {
        #[cfg(unix)]
        {
            let each = self.signals.iter_mut().map(|signal| Box::pin(signal.recv()));
            futures::future::select_all(each).await;
        }
        #[cfg(not(unix))]
        if tokio::signal::ctrl_c().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

/// SIGHUP, the request to reload the configuration.
pub(super) struct Hangups {
    #[cfg(unix)]
    signal: tokio::signal::unix::Signal,
}

impl Hangups {
    /// From now on SIGHUP no longer kills the process.
    pub(super) fn new() -> io::Result<Self> {
        #[cfg(unix)]
        {
            use tokio::signal::unix::{SignalKind, signal};
            Ok(Self { signal: signal(SignalKind::hangup())? })
        }
        #[cfg(not(unix))]
        Ok(Self {})
    }

    /// Waits for the next SIGHUP. Signals that arrived since the last call count as one.
    pub(super) async fn next(&mut self) {
        #[cfg(unix)]
        self.signal.recv().await;
        #[cfg(not(unix))]
        std::future::pending::<()>().await;
    }
}
