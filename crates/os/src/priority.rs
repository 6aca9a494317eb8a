//! Thread priorities.

/// Lowers the calling thread's priority to the minimum. Linux only; a no-op elsewhere.
pub fn lower_priority() {
    set_nice(19);
}

/// Gives the calling thread a tenth of the weight of others, for work that a person waits for. At
/// the minimum, 30 ms of work take 2 s for each busy thread on the same processor.
pub fn lower_priority_moderately() {
    set_nice(10);
}

fn set_nice(nice: i32) {
    #[cfg(not(target_os = "linux"))]
    let _ = nice;
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::setpriority_process(None, nice) {
        tracing::debug!(%error, "cannot lower a thread's priority");
    }
}
