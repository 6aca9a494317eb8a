//! The ways in which `--send` ends.

use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use std::time::Duration;

pub(super) enum Ending {
    Finished(Outcome),
    Signal,
    TimeIsUp(Duration),
}

impl Ending {
    /// `progress` tells a script that was stopped what has become of its input.
    pub(super) fn outcome(self, progress: &str) -> Outcome {
        let why = match self {
            Self::Finished(outcome) => return outcome,
            Self::Signal => "stopped by a signal".to_owned(),
            Self::TimeIsUp(time) => format!("not done within {time:?}"),
        };
        Err(Failure::text(Kind::Again, format!("{why}: {progress}")))
    }
}

/// Resolves at a signal or at the time limit.
pub(super) async fn stopped(signals: &mut Signals, time_is_up: impl Future<Output = Duration>) {
    tokio::select! {
        () = signals.next() => {}
        _ = time_is_up => {}
    }
}
