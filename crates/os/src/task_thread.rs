//! A thread with a runtime of its own. Its tasks wake each other without a system call, and neither
//! delay those of other threads nor wait for them. In a simulation they stay where they are.

use crate::simulation;
use crate::threads::KEEP_ALIVE;
use std::io;
use std::sync::{Arc, mpsc};
use std::thread;
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;

/// Threads for the blocking calls of its tasks.
const BLOCKING_THREADS: usize = 8;

/// A handle to the thread, which ends with the last one. Cheap to clone.
#[derive(Clone)]
pub struct TaskThread {
    runtime: Handle,
    /// Never used: the thread ends when this is dropped.
    _open: Arc<oneshot::Sender<()>>,
}

impl TaskThread {
    /// # Errors
    /// No thread can be started.
    #[expect(clippy::disallowed_methods, reason = "this is the seam")]
    pub fn start(name: &str) -> io::Result<Self> {
        let (open, closed) = oneshot::channel::<()>();
        if simulation::is_active() {
            return Ok(Self { runtime: Handle::current(), _open: Arc::new(open) });
        }
        let (reply_tx, reply_rx) = mpsc::sync_channel(1);
        let mut builder = Builder::new_current_thread();
        builder.max_blocking_threads(BLOCKING_THREADS).thread_keep_alive(KEEP_ALIVE).enable_all();
        let run = move || match builder.build() {
            Ok(runtime) => {
                drop(reply_tx.send(Ok(runtime.handle().clone())));
                drop(runtime.block_on(closed));
            }
            Err(error) => drop(reply_tx.send(Err(error))),
        };
        thread::Builder::new().name(name.to_owned()).spawn(run)?;
        let runtime = reply_rx.recv().map_err(io::Error::other)??;
        Ok(Self { runtime, _open: Arc::new(open) })
    }

    /// Calls `start`. The tasks, timers and sockets that it creates belong to the thread.
    pub fn enter<T>(&self, start: impl FnOnce() -> T) -> T {
        let _entered = (!simulation::is_active()).then(|| self.runtime.enter());
        start()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::future::pending;
    use std::time::Duration;
    use tokio::time::timeout;

    #[tokio::test]
    async fn tasks_run_on_the_thread_until_its_last_handle_is_dropped() {
        let thread = TaskThread::start("own").unwrap();
        let (guard, gone) = oneshot::channel::<()>();
        let endless = async move {
            let _guard = guard;
            pending::<()>().await;
        };
        drop(thread.enter(|| tokio::spawn(endless)));
        drop(thread.clone());
        let name = async { thread::current().name().map(str::to_owned) };
        assert_eq!(thread.enter(|| tokio::spawn(name)).await.unwrap().as_deref(), Some("own"));
        drop(thread);
        let ended = timeout(Duration::from_secs(20), gone).await;
        assert!(ended.expect("the thread has ended").is_err());
    }
}
