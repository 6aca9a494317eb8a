//! The reports of the nightly backup job to the server on its machine.

use serde::{Deserialize, Serialize};
use std::fmt;

/// A part that is missing stays as it was last reported.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct JobReport {
    pub encryption: Option<Encryption>,
    pub copy_setting: Option<CopySetting>,
    pub copy: Option<CopyState>,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CopySetting {
    On,
    /// The administrator has turned copying off.
    Off,
    /// The job was given no command. This counts as a failed copy if it had one before.
    Unset,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Encryption {
    /// The administrator has chosen these keys. An empty list turns encryption off.
    Recipients(Vec<String>),
    /// The job was given no keys, although earlier backups were encrypted.
    Missing,
    /// The job needs no keys. The cluster keeps those that it remembers.
    Unused,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CopyState {
    /// The copy counts as failed unless a result follows within this time.
    Started {
        limit_ms: u64,
    },
    Done,
    Failed(CopyFailure),
}

/// Has no text, because the command and its output may contain secrets.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CopyFailure {
    NotSet,
    NotStarted,
    ExitCode(i32),
    Signal(i32),
    TimedOut,
    Interrupted,
}

impl fmt::Display for CopyFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotSet => f.write_str(
                "backup_copy is not set, although earlier backups were copied: set it, or set it \
                 to \"off\"",
            ),
            Self::NotStarted => f.write_str("the command could not be started"),
            Self::ExitCode(code) => write!(f, "the command exited with code {code}"),
            Self::Signal(signal) => write!(f, "the command was killed by signal {signal}"),
            Self::TimedOut => f.write_str("the command exceeded its time limit"),
            Self::Interrupted => f.write_str("the job was stopped"),
        }
    }
}
