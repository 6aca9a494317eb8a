//! A separate thread for the handshakes of clients. Each costs more CPU time than hundreds of
//! messages. When thousands of clients reconnect at once, their handshakes would otherwise delay
//! the messages of others on the runtime's threads.

use std::io;
use std::sync::{Arc, mpsc};
use std::thread;
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use tokio_util::task::AbortOnDropHandle;

/// A handle to the thread, which ends with the last one. Cheap to clone.
#[derive(Clone)]
pub(super) struct Handshakes {
    thread: Handle,
    /// Never used: the thread ends when this is dropped.
    _open: Arc<oneshot::Sender<()>>,
}

impl Handshakes {
    /// # Errors
    /// No thread can be started.
    #[expect(clippy::disallowed_methods, reason = "a simulation starts no thread here")]
    pub(super) fn start() -> io::Result<Self> {
        let (open, closed) = oneshot::channel::<()>();
        if rustchat_os::simulation::is_active() {
            return Ok(Self { thread: Handle::current(), _open: Arc::new(open) });
        }
        let (reply_tx, reply_rx) = mpsc::sync_channel(1);
        // The runtime that accepted the sockets polls them for readiness, so this one needs no
        // drivers.
        let run = move || match Builder::new_current_thread().build() {
            Ok(runtime) => {
                drop(reply_tx.send(Ok(runtime.handle().clone())));
                drop(runtime.block_on(closed));
            }
            Err(error) => drop(reply_tx.send(Err(error))),
        };
        thread::Builder::new().name("handshakes".to_owned()).spawn(run)?;
        let thread = reply_rx.recv().map_err(io::Error::other)??;
        Ok(Self { thread, _open: Arc::new(open) })
    }

    /// Runs `work` on the thread. It is cancelled when the caller no longer waits for it.
    ///
    /// # Errors
    /// Those of `work`.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl Future<Output = io::Result<T>> + Send + 'static,
    ) -> io::Result<T> {
        AbortOnDropHandle::new(self.thread.spawn(work)).await.map_err(io::Error::other)?
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;
    use std::future::pending;
    use std::time::Duration;
    use tokio::time::timeout;

    /// Long enough on any machine.
    const ANSWER_TIMEOUT: Duration = Duration::from_secs(20);

    #[tokio::test]
    async fn handshakes_run_on_their_own_thread_while_a_caller_waits() {
        let handshakes = Handshakes::start().unwrap();
        let name = async { Ok(thread::current().name().map(str::to_owned)) };
        assert_eq!(handshakes.run(name).await.unwrap().as_deref(), Some("handshakes"));

        let (guard, gone) = oneshot::channel::<()>();
        let endless = async move {
            let _guard = guard;
            pending::<io::Result<()>>().await
        };
        let mut waiting = Box::pin(handshakes.run(endless));
        assert!(waiting.as_mut().now_or_never().is_none());
        drop(waiting);
        let given_up = timeout(ANSWER_TIMEOUT, gone).await.expect("nobody waits for it");
        assert!(given_up.is_err());
    }

    #[tokio::test]
    async fn the_thread_ends_with_its_last_handle() {
        let handshakes = Handshakes::start().unwrap();
        let (guard, gone) = oneshot::channel::<()>();
        drop(handshakes.thread.spawn(async move {
            let _guard = guard;
            pending::<()>().await;
        }));
        drop(handshakes.clone());
        assert_eq!(handshakes.run(async { Ok(7) }).await.unwrap(), 7, "one is left");
        drop(handshakes);
        assert!(timeout(ANSWER_TIMEOUT, gone).await.expect("the thread has ended").is_err());
    }
}
