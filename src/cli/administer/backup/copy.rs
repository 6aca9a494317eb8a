//! Runs the administrator's command that copies a backup off this machine.

use rustchat_admin_api::backup_job::CopyFailure;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::signals::Signals;
use rustix::process::{Pid, Signal, kill_process_group};
use std::io;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, absolute};
use std::process::Stdio;
use std::time::Duration;
use tokio::process::{Child, Command};
use tokio::time::sleep;

const FILE_VARIABLE: &str = "RUSTCHAT_BACKUP_FILE";
const DIR_VARIABLE: &str = "RUSTCHAT_BACKUP_DIR";

/// Has no `Debug`, because the command may contain secrets.
pub(super) struct CopyCommand {
    pub text: String,
    pub limit: Duration,
}

impl CopyCommand {
    pub(super) async fn run(&self, dir: &Path, file: &Path) -> Result<(), CopyFailure> {
        let not_started = |why: io::Error| {
            warn(&format!("cannot run the copy command: {why}"));
            CopyFailure::NotStarted
        };
        let mut signals = Signals::new().map_err(not_started)?;
        let mut shell = self.spawn(dir, file).map_err(not_started)?;
        let failure = tokio::select! {
            status = shell.wait() => {
                let status = status.map_err(not_started)?;
                return match status.code() {
                    Some(0) => Ok(()),
                    Some(code) => Err(CopyFailure::ExitCode(code)),
                    None => Err(CopyFailure::Signal(status.signal().unwrap_or_default())),
                };
            }
            () = sleep(self.limit) => CopyFailure::TimedOut,
            () = signals.next() => CopyFailure::Interrupted,
        };
        // No wait follows: a process that hangs on a network file system may never end.
        if let Some(group) = shell.id().and_then(|id| Pid::from_raw(id.try_into().ok()?))
            && let Err(why) = kill_process_group(group, Signal::KILL)
        {
            warn(&format!("cannot stop the copy command: {why}"));
        }
        Err(failure)
    }

    fn spawn(&self, dir: &Path, file: &Path) -> io::Result<Child> {
        let mut shell = Command::new("/bin/sh");
        shell.arg("-c").arg(&self.text);
        shell.env(FILE_VARIABLE, absolute(file)?).env(DIR_VARIABLE, absolute(dir)?);
        // Standard output is reserved for the job's own result, which may be JSON.
        shell.stdin(Stdio::null()).stdout(io::stderr());
        // In a group of its own, the shell can be killed together with its children.
        shell.process_group(0).spawn()
    }
}
