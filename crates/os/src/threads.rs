//! Work that leaves the runtime's threads. In a simulation it stays there, as a task, because the
//! order of threads cannot be repeated.
//!
//! Threads are reused, because that bounds memory. glibc gives each new thread one of many arenas,
//! and memory that is freed in one arena is of no use to the others. A scan of the history fills
//! the store's cache from its thread's arena. With a new thread for each scan, every arena would
//! grow to the size of that cache.

#![expect(clippy::disallowed_methods, reason = "this is the seam")]

use crate::simulation;
use parking_lot::Mutex;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{SendError, SyncSender, sync_channel};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// How long a runtime keeps an idle thread of its blocking pool: in effect, forever.
pub const KEEP_ALIVE: Duration = Duration::from_secs(365 * 24 * 3600);
/// Maximum number of idle threads that [`spawn`] keeps, of all priorities together.
const MAX_IDLE: usize = 16;

static POOL: Pool = Pool::new();

/// Runs `work` where it may block. It must not wait for a task.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> JoinHandle<T> {
    if simulation::is_active() {
        return tokio::spawn(async move { work() });
    }
    tokio::task::spawn_blocking(work)
}

/// Runs `work` at once, on a thread that has called `set_priority` and runs nothing else meanwhile.
/// The work continues if the receiver of its result is dropped.
///
/// # Errors
/// The system cannot create another thread.
pub fn spawn<T: Send + 'static>(
    name: &str,
    set_priority: fn(),
    work: impl Future<Output = T> + Send + 'static,
) -> io::Result<oneshot::Receiver<T>> {
    if simulation::is_active() {
        let (result, receiver) = oneshot::channel();
        tokio::spawn(async move { drop(result.send(work.await)) });
        return Ok(receiver);
    }
    POOL.spawn(name, set_priority, work)
}

/// Runs on a thread of the pool, and calls its argument to mark that thread as idle.
type Job = Box<dyn FnOnce(Box<dyn FnOnce()>) + Send>;

struct Pool {
    /// Oldest first.
    idle: Mutex<Vec<Worker>>,
    started: AtomicU64,
}

/// A handle to a thread, which ends when the handle is dropped.
struct Worker {
    number: u64,
    /// A thread cannot raise its priority again, so it only takes work of the same priority.
    set_priority: fn(),
    jobs: SyncSender<(Self, Job)>,
}

impl Pool {
    const fn new() -> Self {
        Self { idle: Mutex::new(Vec::new()), started: AtomicU64::new(0) }
    }

    fn spawn<T: Send + 'static>(
        &'static self,
        name: &str,
        set_priority: fn(),
        work: impl Future<Output = T> + Send + 'static,
    ) -> io::Result<oneshot::Receiver<T>> {
        let (result, receiver) = oneshot::channel();
        let runtime = Handle::current();
        let name = name.to_owned();
        let job: Job = Box::new(move |mark_idle| {
            set_name(&name);
            runtime.block_on(async move {
                let output = work.await;
                // Before the result, so that a caller's next job finds this thread.
                mark_idle();
                drop(result.send(output));
            });
        });
        let worker = match self.take_idle(set_priority) {
            Some(worker) => worker,
            None => self.start(set_priority)?,
        };
        let ended = |SendError(_)| io::Error::other("the thread has ended");
        worker.jobs.clone().send((worker, job)).map_err(ended)?;
        Ok(receiver)
    }

    /// Prefers the oldest thread, so that as few threads as possible do most of the work.
    fn take_idle(&self, set_priority: fn()) -> Option<Worker> {
        let mut idle = self.idle.lock();
        let fits = |worker: &Worker| std::ptr::fn_addr_eq(worker.set_priority, set_priority);
        let position = idle.iter().position(fits)?;
        Some(idle.remove(position))
    }

    fn put_idle(&self, worker: Worker) {
        let mut idle = self.idle.lock();
        let position = idle.partition_point(|other| other.number < worker.number);
        idle.insert(position, worker);
        idle.truncate(MAX_IDLE);
    }

    fn start(&'static self, set_priority: fn()) -> io::Result<Worker> {
        let (jobs, queue) = sync_channel::<(Worker, Job)>(1);
        std::thread::Builder::new().name("background".to_owned()).spawn(move || {
            set_priority();
            for (worker, job) in queue {
                job(Box::new(move || self.put_idle(worker)));
            }
        })?;
        Ok(Worker { number: self.started.fetch_add(1, Ordering::Relaxed), set_priority, jobs })
    }
}

/// Names the calling thread after its current job, for `top` and `perf`.
fn set_name(name: &str) {
    #[cfg(not(target_os = "linux"))]
    let _ = name;
    #[cfg(target_os = "linux")]
    if let Ok(name) = std::ffi::CString::new(name)
        && let Err(error) = rustix::thread::set_name(&name)
    {
        tracing::debug!(%error, "cannot name a thread");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::priority::{is_lowered, lower_priority};
    use std::sync::Arc;
    use std::thread::{self, ThreadId};
    use tokio::sync::Barrier;
    use tokio::time::timeout;

    fn new_pool() -> &'static Pool {
        Box::leak(Box::new(Pool::new()))
    }

    async fn thread_of(pool: &'static Pool, set_priority: fn()) -> (ThreadId, bool) {
        let work = async { (thread::current().id(), is_lowered()) };
        pool.spawn("test", set_priority, work).unwrap().await.unwrap()
    }

    #[tokio::test]
    async fn consecutive_jobs_of_one_priority_share_a_thread() {
        let pool = new_pool();
        let normal: fn() = || ();
        let first = (thread_of(pool, lower_priority).await, thread_of(pool, normal).await);
        assert!(first.0.1 && !first.1.1);
        for _ in 0..200 {
            let next = (thread_of(pool, lower_priority).await, thread_of(pool, normal).await);
            assert_eq!(next, first);
        }
    }

    #[tokio::test]
    async fn jobs_never_wait_for_each_other_and_the_oldest_threads_are_kept() {
        let pool = new_pool();
        let oldest = thread_of(pool, lower_priority).await;
        let barrier = Arc::new(Barrier::new(2 * MAX_IDLE));
        let start = |_| {
            let barrier = Arc::clone(&barrier);
            pool.spawn("test", lower_priority, async move { barrier.wait().await }).unwrap()
        };
        for job in (0..2 * MAX_IDLE).map(start).collect::<Vec<_>>() {
            timeout(Duration::from_secs(20), job).await.unwrap().unwrap();
        }
        assert_eq!(pool.idle.lock().len(), MAX_IDLE);
        assert_eq!(thread_of(pool, lower_priority).await, oldest);
    }

    #[tokio::test]
    async fn a_panic_fails_only_its_own_job() {
        let pool = new_pool();
        let failed = pool.spawn::<()>("test", lower_priority, async { panic!("on purpose") });
        assert!(failed.unwrap().await.is_err());
        assert!(thread_of(pool, lower_priority).await.1);
    }
}
