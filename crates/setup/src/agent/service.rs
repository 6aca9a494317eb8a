//! The program and the systemd units on the agent's host.

use crate::files::{BACKUP_SERVICE, BACKUP_TIMER, PUBLIC, SERVICE};
use crate::protocol::HostState;
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::founded;
use rustchat_cli_core::config::settings::DEFAULT_FILE;
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, Machine, PROGRAM};
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_net::tls;
use std::ffi::OsStr;
use std::fs;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;
use tokio::process::Command;

/// The package has its units here, too, so that it can take this installation over.
const UNIT_DIR: &str = "/usr/lib/systemd/system";
const UNITS: [(&str, &str); 3] = [
    (SERVICE, include_str!("../../assets/rustchat.service")),
    (BACKUP_SERVICE, include_str!("../../assets/rustchat-backup.service")),
    (BACKUP_TIMER, include_str!("../../assets/rustchat-backup.timer")),
];
/// Creates the user and the directories. It needs nothing of Debian.
const CONFIGURE: &str = include_str!("../../assets/postinst");
const NEEDRESTART_FILE: &str = "/etc/needrestart/conf.d/rustchat.conf";
const NEEDRESTART: &str = include_str!("../../assets/needrestart.conf");
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Fails with the program's errors. Its input stays open for as long as the agent waits for it.
pub(super) async fn output_of(
    program: impl AsRef<OsStr>,
    args: impl IntoIterator<Item = impl AsRef<OsStr>>,
) -> Result<String, Failure> {
    let mut command = Command::new(&program);
    command.args(args).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(|why| failed(Path::new(&program), &why))?;
    let _input = child.stdin.take();
    let output = child.wait_with_output().await?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned());
    }
    let text = match String::from_utf8_lossy(&output.stderr).trim() {
        "" => format!("{}: {}", program.as_ref().display(), output.status),
        errors => errors.trim_start_matches("rustchat: ").to_owned(),
    };
    Err(Failure::text(Kind::Again, text))
}

/// The output of a program that also prints its result when it fails.
pub(super) async fn stdout_of<const N: usize>(
    program: &str,
    args: [&str; N],
) -> Result<String, Failure> {
    let output = Command::new(program).args(args).stdin(Stdio::null()).output().await;
    let output = output.map_err(|why| failed(program.as_ref(), &why))?;
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Does not wait for the start, since a server may wait without end for a port or a disk.
pub(super) async fn restart() -> Result<(), Failure> {
    let old = property(SERVICE, "MainPID").await?;
    output_of("systemctl", ["restart", "--no-block", SERVICE]).await?;
    while old != "0" && property(SERVICE, "MainPID").await? == old {
        tokio::time::sleep(POLL_INTERVAL / 10).await;
    }
    Ok(())
}

async fn property(unit: &str, name: &str) -> Result<String, Failure> {
    output_of("systemctl", ["show", "--value", "--property", name, unit]).await
}

async fn is_packaged() -> bool {
    output_of("dpkg-query", ["--search", PROGRAM]).await.is_ok()
}

fn has_contents(file: &str, contents: &[u8]) -> bool {
    fs::read(file).is_ok_and(|bytes| bytes == contents)
}

fn is_newer_than_process(file: &str, process: &str) -> Option<bool> {
    let file_age = fs::metadata(file).ok()?.modified().ok()?.elapsed().unwrap_or_default();
    let uptime: f64 = fs::read_to_string("/proc/uptime").ok()?.split(' ').next()?.parse().ok()?;
    // The start is field 22, in hundredths of a second since boot. Field 2 may contain spaces.
    let status = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    let start: f64 = status.rsplit_once(") ")?.1.split(' ').nth(19)?.parse().ok()?;
    Some(file_age.as_secs_f64() < uptime - start / 100.0)
}

pub(super) async fn inspect(node_id: NodeId, package: Option<&Path>) -> Result<HostState, Failure> {
    if !Path::new("/run/systemd/system").is_dir() {
        return Ok(HostState::default());
    }
    let keys = Machine::find(None)?.keys().unwrap_or_else(|| Path::new(CONFIG_DIR).join("keys"));
    let process = property(SERVICE, "MainPID").await?;
    let own = fs::read(std::env::current_exe()?)?;
    let is_program_installed = has_contents(PROGRAM, &own);
    let version = output_of(PROGRAM, ["--version"]).await.unwrap_or_default();
    Ok(HostState {
        has_systemd: true,
        has_settings: Path::new(DEFAULT_FILE).exists(),
        cluster_key: tls::authority_of(&keys).ok().map(|key| key.to_string()),
        has_node_key: tls::node_file(&keys, node_id).exists(),
        was_member: founded::beside_keys(&keys, node_id).exists(),
        is_running: process != "0",
        has_newer_settings: is_newer_than_process(DEFAULT_FILE, &process).unwrap_or_default(),
        installed_version: version.split(' ').nth(1).map(str::to_owned),
        is_program_installed,
        is_program_running: has_contents(&format!("/proc/{process}/exe"), &own),
        needs_package: !is_program_installed && package.is_none() && is_packaged().await,
        ..HostState::default()
    })
}

/// A running server keeps its old program until it is restarted.
pub(super) async fn install(package: Option<&Path>) -> Result<(), Failure> {
    if let Some(package) = package {
        let package = package.to_string_lossy();
        // A new machine often installs its own updates, and apt can wait for that.
        let wait = "-oDPkg::Lock::Timeout=300";
        let keep_edits = "-oDPkg::Options::=--force-confold";
        // needrestart would also restart other services, for updates that are not ours.
        let variables = ["DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_SUSPEND=1"];
        let apt = ["apt-get", wait, keep_edits, "install", "--yes", "--reinstall", &package];
        return output_of("env", variables.into_iter().chain(apt)).await.map(drop);
    }
    if is_packaged().await {
        return Ok(());
    }
    let replace = |file: &Path, bytes: &[u8], mode| {
        rustchat_os::files::replace(file, bytes, mode).map_err(|why| failed(file, &why))
    };
    // Before the program is replaced, since needrestart may run at any time.
    let exception = Path::new(NEEDRESTART_FILE);
    if let (false, Some(dir)) = (exception.exists(), exception.parent()) {
        fs::create_dir_all(dir)?;
        replace(exception, NEEDRESTART.as_bytes(), PUBLIC)?;
    }
    fs::create_dir_all(UNIT_DIR)?;
    for (name, text) in UNITS {
        replace(&Path::new(UNIT_DIR).join(name), text.as_bytes(), PUBLIC)?;
    }
    let own = fs::read(std::env::current_exe()?)?;
    if !has_contents(PROGRAM, &own) {
        replace(PROGRAM.as_ref(), &own, 0o755)?;
    }
    output_of("sh", ["-c", CONFIGURE, "postinst", "configure"]).await.map(drop)
}

pub(super) async fn back_up() -> Result<(), Failure> {
    // `systemctl start` may wait for the unit's next attempts, which are minutes apart.
    let first_failure = async {
        tokio::time::sleep(POLL_INTERVAL).await;
        while !has_failed(BACKUP_SERVICE).await {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let is_done = tokio::select! {
        started = output_of("systemctl", ["restart", BACKUP_SERVICE]) => started.is_ok(),
        () = first_failure => false,
    };
    if is_done { Ok(()) } else { Err(with_log(BACKUP_SERVICE).await) }
}

pub(super) async fn check() -> Result<(), Failure> {
    if has_failed(SERVICE).await { Err(with_log(SERVICE).await) } else { Ok(()) }
}

async fn has_failed(unit: &str) -> bool {
    matches!(property(unit, "SubState").await.as_deref(), Ok("failed" | "auto-restart"))
}

async fn with_log(unit: &str) -> Failure {
    // The lines of the last run alone, if systemd still knows it.
    let filter = match property(unit, "InvocationID").await {
        Ok(id) if !id.is_empty() => format!("_SYSTEMD_INVOCATION_ID={id}"),
        _ => format!("--unit={unit}"),
    };
    let log = output_of("journalctl", ["--lines=8", "--output=cat", &filter]).await;
    Failure::text(Kind::Again, format!("{unit} has failed:\n{}", log.unwrap_or_default()))
}
