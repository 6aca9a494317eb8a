//! Runs the asynchronous part of a command.

use super::console::signals::Signals;
use super::outcome::{Failure, Kind, Outcome};
use rustchat_chat::limits;
use std::time::Duration;

/// How long a finished command waits for its blocking tasks.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_millis(500);

/// Runs a command on a multi-threaded runtime.
pub fn wait_for<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    run_on(cores(), work, SHUTDOWN_TIMEOUT)
}

/// Like [`wait_for`], but a pending read of standard input or name lookup does not delay the exit.
pub fn until_done(work: impl Future<Output = Outcome>) -> Outcome {
    run_on(cores(), work, Duration::ZERO)
}

/// Like [`wait_for`], for a server. It leaves one core to its thread for consensus.
pub fn serve_until_done(work: impl Future<Output = Outcome>) -> Outcome {
    run_on(cores() - 1, work, SHUTDOWN_TIMEOUT)
}

fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, std::num::NonZero::get)
}

fn run_on<T>(
    cores: usize,
    work: impl Future<Output = Result<T, Failure>>,
    leftovers: Duration,
) -> Result<T, Failure> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(cores.clamp(1, limits::WORKERS))
        .max_blocking_threads(limits::BLOCKING_THREADS)
        .thread_keep_alive(rustchat_os::threads::KEEP_ALIVE)
        .enable_all()
        .build()?;
    let end = runtime.block_on(work);
    runtime.shutdown_timeout(leftovers);
    end
}

/// Fails when a signal arrives, instead of ending the process at once, so that a password prompt
/// can turn the terminal's echo back on.
pub async fn interruptible(work: impl Future<Output = Outcome>) -> Outcome {
    let mut signals = Signals::new()?;
    tokio::select! {
        end = work => end,
        () = signals.next() => {
            Err(Failure::text(Kind::Again, "stopped by a signal; the outcome may be unknown"))
        }
    }
}
