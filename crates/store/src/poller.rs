//! A thread that repeats a job on a disk, so that a hanging disk blocks no other thread.

use parking_lot::Mutex;
use std::io;
use std::sync::mpsc::{self, RecvTimeoutError, SyncSender};
use std::sync::{Arc, Weak};
use std::thread::JoinHandle;
use std::time::Duration;

/// Closed when it is dropped.
pub(crate) struct Poller {
    /// Dropping the sender stops the thread.
    running: Mutex<Option<(Arc<Signal>, JoinHandle<()>)>>,
}

type Signal = SyncSender<()>;

/// Ends a poller's pause early.
#[derive(Default)]
pub(crate) struct Waker(Weak<Signal>);

impl Waker {
    pub(crate) fn wake(&self) {
        if let Some(signal) = self.0.upgrade() {
            // If the channel is full, the poller is about to run anyway.
            signal.try_send(()).unwrap_or_default();
        }
    }
}

impl Poller {
    /// `job` returns the pause before its next run.
    #[expect(clippy::disallowed_methods, reason = "a simulation has no embedded store")]
    pub(crate) fn start(
        name: &str,
        mut job: impl FnMut() -> Duration + Send + 'static,
    ) -> io::Result<Self> {
        let (stop, stopped) = mpsc::sync_channel(1);
        let thread = std::thread::Builder::new().name(name.to_owned()).spawn(move || {
            let mut pause = Duration::ZERO;
            while stopped.recv_timeout(pause) != Err(RecvTimeoutError::Disconnected) {
                pause = job();
            }
        })?;
        Ok(Self { running: Mutex::new(Some((Arc::new(stop), thread))) })
    }

    pub(crate) fn waker(&self) -> Waker {
        self.running
            .lock()
            .as_ref()
            .map(|(stop, _)| Waker(Arc::downgrade(stop)))
            .unwrap_or_default()
    }

    /// Returns once the thread has ended and dropped the job.
    pub(crate) fn close(&self) {
        if let Some((stop, thread)) = self.running.lock().take() {
            drop(stop);
            drop(thread.join());
        }
    }
}

impl Drop for Poller {
    fn drop(&mut self) {
        self.close();
    }
}
