//! Runs a script as root on another host, through the system's `ssh`. Ports, keys and jump hosts
//! are those of the user's own configuration.

use super::ssh_command;
use crate::console::prompt::{ask, can_ask};
use crate::console::shell;
use crate::machine::archive::failed;
use crate::machine::toml_file;
use crate::outcome::{Failure, Kind};
use rustix::termios::{LocalModes, tcgetattr};
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{ChildStdin, ChildStdout};
use tokio::sync::Mutex;

/// Stands beside `nodes.conf` in the directory of a cluster that is administered over SSH.
const FILE: &str = "ssh.toml";
/// Begins each answer of a script. Other lines are its errors, or come from login scripts.
pub const ANSWER: &str = "rustchat-answer ";
/// The line with which `sudo` asks for a password.
const PROMPT: &str = "rustchat-password";
/// The lines that are printed before `sudo` starts, and once it has started the script.
const BEFORE_SUDO: &str = "rustchat-sudo";
const AFTER_SUDO: &str = "rustchat-root";
const SUDO_ADVICE: &str = "sudo did not run the command. It must allow all commands without a \
    terminal: if sudoers has `requiretty`, add `Defaults:USER !requiretty` with visudo. Or log in \
    as root";
/// Time limit for the connection and the key exchange. Prompts do not count.
pub(super) const CONNECT_TIME: Duration = Duration::from_secs(10);
/// Limit in bytes of all output up to the end of an answer.
const LONGEST_ANSWER: u64 = 64 << 20;

/// Hosts usually share the password, so the last one is tried before the user is asked.
static SUDO_PASSWORD: Mutex<Option<String>> = Mutex::const_new(None);

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct SshLogin {
    /// `None` leaves the choice to `ssh`.
    pub user: Option<String>,
}

impl SshLogin {
    /// The login that `setup` has saved in a cluster's directory.
    pub fn read(dir: &Path) -> Result<Option<Self>, Failure> {
        toml_file::read(&dir.join(FILE))
    }

    pub fn save(&self, dir: &Path) -> Result<(), Failure> {
        let file = dir.join(FILE);
        let values = toml::to_string(self).map_err(|why| Failure::new(Kind::Bug, why))?;
        let text = format!("# Commands in this directory reach the servers with ssh.\n{values}");
        rustchat_os::files::replace(&file, text.as_bytes(), rustchat_os::files::SHARED)
            .map_err(|why| failed(&file, &why))
    }

    /// Starts the script, and returns its first answer. It must end when its input does.
    pub async fn run(&self, host: &str, script: &str) -> Result<(Ssh, String), Failure> {
        self.run_within(CONNECT_TIME, host, script).await
    }

    pub(super) async fn run_within(
        &self,
        connect_time: Duration,
        host: &str,
        script: &str,
    ) -> Result<(Ssh, String), Failure> {
        let mut command = ssh_command::ssh(connect_time).await;
        if is_full_screen() {
            command.args(["-o", "BatchMode=yes"]).stderr(Stdio::null());
        }
        command.args(self.user.iter().flat_map(|user| ["-l", user]));
        let remote = ssh_command::for_any_shell(&as_root(script));
        command.args(["--", host, &remote]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().map_err(|why| {
            Failure::config(format!("cannot run ssh: {why}. Install OpenSSH's client"))
        })?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (input, output) = pipes.ok_or_else(|| Failure::text(Kind::Bug, "ssh has no pipes"))?;
        let destination = match &self.user {
            Some(user) => format!("{user}@{host}"),
            None => host.to_owned(),
        };
        let mut ssh = Ssh { input, output: BufReader::new(output), destination };
        let answer = ssh.answer().await?;
        Ok((ssh, answer))
    }
}

fn as_root(script: &str) -> String {
    // The prompt needs its newline, since the output is read by lines.
    format!(
        r#"exec 2>&1; cd /; script={}
[ "$(id -u)" != 0 ] || exec sh -c "$script"
echo {BEFORE_SUDO}
exec sudo -S -p "$(printf '{PROMPT}\n ')" sh -c "echo {AFTER_SUDO}; $script""#,
        shell::word(script)
    )
}

/// A running script.
pub struct Ssh {
    pub input: ChildStdin,
    pub output: BufReader<ChildStdout>,
    destination: String,
}

impl Ssh {
    /// Sends input, and returns the next answer.
    pub async fn exchange(&mut self, input: &[u8]) -> Result<String, Failure> {
        // If the script has ended, its output has the cause.
        drop(self.input.write_all(input).await);
        self.answer().await
    }

    async fn answer(&mut self) -> Result<String, Failure> {
        let mut output = (&mut self.output).take(LONGEST_ANSWER).split(b'\n');
        let mut errors = String::new();
        let mut has_sent_password = false;
        let mut is_in_sudo = false;
        while let Some(line) = output.next_segment().await? {
            let line = String::from_utf8_lossy(&line);
            if let Some((_, answer)) = line.split_once(ANSWER) {
                return Ok(answer.to_owned());
            }
            if line.ends_with(PROMPT) {
                let password = sudo_password(&self.destination, has_sent_password).await?;
                self.input.write_all(format!("{password}\n").as_bytes()).await?;
                has_sent_password = true;
            } else if line.ends_with(BEFORE_SUDO) || line.ends_with(AFTER_SUDO) {
                is_in_sudo = line.ends_with(BEFORE_SUDO);
            } else {
                errors += &format!("{}\n", line.trim().trim_start_matches("rustchat: "));
            }
        }
        if is_in_sudo {
            errors += SUDO_ADVICE;
        }
        let text = match errors.trim() {
            "" => format!("no connection: check that `ssh {}` works", self.destination),
            errors => errors.to_owned(),
        };
        Err(Failure::text(Kind::Again, text))
    }
}

/// The dashboard has the terminal in raw mode, where nothing else may print or ask.
pub(super) fn is_full_screen() -> bool {
    tcgetattr(std::io::stdin()).is_ok_and(|mode| !mode.local_modes.contains(LocalModes::ISIG))
}

async fn sudo_password(destination: &str, was_wrong: bool) -> Result<String, Failure> {
    let mut last = SUDO_PASSWORD.lock().await;
    if let (Some(password), false) = (&*last, was_wrong) {
        return Ok(password.clone());
    }
    if !can_ask() || is_full_screen() {
        let text = "sudo needs a password: run this on a terminal, or log in as root";
        return Err(Failure::text(Kind::Auth, text));
    }
    let password = ask(format!("Password for sudo of {destination}: ")).await?;
    Ok(last.insert(password).clone())
}
