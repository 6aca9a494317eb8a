//! Work that leaves the runtime's threads. In a simulation it stays there, as a task, because the
//! order of threads cannot be repeated.

#![expect(clippy::disallowed_methods, reason = "this is the seam")]

use crate::simulation;
use std::io;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// Runs `work` where it may block. It must not wait for a task.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> JoinHandle<T> {
    if simulation::is_active() {
        return tokio::spawn(async move { work() });
    }
    tokio::task::spawn_blocking(work)
}

/// Runs `work` on a new thread, which first calls `set_priority`. The work continues if the
/// receiver of its result is dropped.
///
/// # Errors
/// The system cannot create another thread.
pub fn spawn<T: Send + 'static>(
    name: &str,
    set_priority: fn(),
    work: impl Future<Output = T> + Send + 'static,
) -> io::Result<oneshot::Receiver<T>> {
    let (result, receiver) = oneshot::channel();
    let work = async move { drop(result.send(work.await)) };
    let runtime = Handle::current();
    if simulation::is_active() {
        runtime.spawn(work);
    } else {
        std::thread::Builder::new().name(name.to_owned()).spawn(move || {
            set_priority();
            runtime.block_on(work);
        })?;
    }
    Ok(receiver)
}
