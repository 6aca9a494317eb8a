//! How the system schedules a thread.

use std::cell::Cell;

/// The nice value that gives a thread a tenth of the weight of others.
const MODERATE: i32 = 10;

thread_local! {
    static IS_LOWERED: Cell<bool> = const { Cell::new(false) };
}

/// Lowers the calling thread's priority to the minimum. Linux only; a no-op elsewhere.
pub fn lower_priority() {
    set_nice(19);
}

/// Gives the calling thread a tenth of the weight of others, for work that a person waits for. At
/// the minimum, 30 ms of work take 2 s for each busy thread on the same processor.
pub fn lower_priority_moderately() {
    set_nice(MODERATE);
}

/// Whether the calling thread has lowered its priority. It may block then, since nothing urgent
/// runs on it.
pub fn is_lowered() -> bool {
    IS_LOWERED.get()
}

/// Like [`lower_priority_moderately`], for the threads with this name that a library has started.
pub fn lower_priority_of(name: &str) {
    #[cfg(not(target_os = "linux"))]
    let _ = name;
    #[cfg(target_os = "linux")]
    for thread in std::fs::read_dir("/proc/self/task").into_iter().flatten().flatten() {
        let its_name = std::fs::read_to_string(thread.path().join("comm"));
        let id = thread.file_name().to_str().and_then(|id| id.parse().ok());
        if its_name.is_ok_and(|its_name| its_name.trim_end() == name)
            && let Some(id) = id.and_then(rustix::process::Pid::from_raw)
            && let Err(error) = rustix::process::setpriority_process(Some(id), MODERATE)
        {
            tracing::debug!(%error, name, "cannot lower a thread's priority");
        }
    }
}

/// Runs `start`. The threads that it starts wake on time: by default, Linux lets a thread sleep
/// 50 µs too long.
pub fn with_exact_timers<T>(start: impl FnOnce() -> T) -> T {
    set_timer_slack(1);
    let started = start();
    set_timer_slack(0);
    started
}

/// New threads inherit it. 0 restores the thread's default.
fn set_timer_slack(nanoseconds: u64) {
    #[cfg(not(target_os = "linux"))]
    let _ = nanoseconds;
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::thread::set_current_timer_slack(nanoseconds.try_into().ok()) {
        tracing::debug!(%error, "cannot set a thread's timer slack");
    }
}

fn set_nice(nice: i32) {
    IS_LOWERED.set(true);
    #[cfg(not(target_os = "linux"))]
    let _ = nice;
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::setpriority_process(None, nice) {
        tracing::debug!(%error, "cannot lower a thread's priority");
    }
}
