//! The systemd service's directories, and commands that root repeats as its user.

use super::data_owner::{give_directory, is_within_own};
use super::effective_config::Effective;
use super::installed::{CONFIG_DIR, Machine, STATE_DIR};
use super::service_user::user;
use super::setting_args::SettingArgs;
use super::unit::Unit;
use crate::config::StoreUrl;
use crate::config::founded::absolute;
use crate::config::settings::{Origin, Settings, variable};
use crate::outcome::{Failure, Kind};
use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

/// The systemd unit's directory for log files.
const LOG_DIR: &str = "/var/log/rustchat";
/// The variable in which systemd names [`STATE_DIR`].
const STATE_VARIABLE: &str = "STATE_DIRECTORY";

/// This command, as the service would run it. Like systemd, root reads the file with the store's
/// URL for it, unless the configuration file names that: the service must read that one itself.
fn again(settings: &Settings) -> std::io::Result<Command> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(without_store_file(std::env::args_os().skip(1)));
    if let Some(store) = &settings.store
        && !matches!(store.origin, Origin::Line { .. })
    {
        let url = match &store.value {
            StoreUrl::Mongo(url) => url.clone(),
            embedded @ StoreUrl::Embedded => embedded.to_string(),
        };
        // Unlike its arguments, the environment of a process is hidden from other users.
        command.env(variable("store"), url).env_remove(variable("store_file"));
    }
    if std::env::var_os(STATE_VARIABLE).is_none() && Path::new(STATE_DIR).is_dir() {
        command.env(STATE_VARIABLE, STATE_DIR).env("HOME", STATE_DIR).env_remove("XDG_STATE_HOME");
    }
    Ok(command)
}

fn without_store_file(mut words: impl Iterator<Item = OsString>) -> Vec<OsString> {
    let mut kept = Vec::new();
    while let Some(word) = words.next() {
        if word == "--store-file" {
            words.next();
        } else if !word.as_encoded_bytes().starts_with(b"--store-file=") {
            kept.push(word);
        }
    }
    kept
}

/// Replaces root's `serve --rejoin` on an installed server by the same command of the
/// service's user. It would otherwise fill a directory that the service cannot use.
pub fn rejoin_as_service(settings: &SettingArgs) -> Result<(), Failure> {
    let sources = settings.sources();
    let by_hand = rustix::process::getuid().is_root() && std::env::var_os(STATE_VARIABLE).is_none();
    if !by_hand {
        return Ok(());
    }
    let Some(user) = user() else { return Ok(()) };
    let is_other_data =
        |dir: &Path| !absolute(dir).starts_with(STATE_DIR) && !is_within_own(&user, dir);
    if settings.value("data").map(Path::new).is_some_and(is_other_data) {
        return Ok(());
    }
    let nodes = sources.nodes().map(|given| given.value);
    let is_service = sources.file().is_some_and(|file| file.starts_with(CONFIG_DIR))
        && Machine::find(nodes.as_deref()).is_ok_and(|machine| machine.is_service());
    if !is_service {
        return Ok(());
    }
    let settings = sources.load()?;
    give_directory(&user, STATE_DIR.as_ref())?;
    if settings.log.dir.as_ref().is_some_and(|dir| dir.value.starts_with(LOG_DIR)) {
        give_directory(&user, LOG_DIR.as_ref())?;
    }
    user.run(&mut again(&settings)?, |command| Err(command.exec())).map_err(|why| {
        Failure::config(format!("cannot run this as the service's user {}: {why}", user.name))
    })
}

/// Sets the data directory that the service has by default, in place of this user's.
pub fn adopt_data(effective: &mut Effective) -> Result<(), Failure> {
    if effective.data.origin != Origin::Default || std::env::var_os(STATE_VARIABLE).is_some() {
        return Ok(());
    }
    let nodes = effective.file.as_ref().map(|file| file.value.as_path());
    let machine = Machine::configured_by(effective.settings.file.as_deref(), nodes)?;
    if machine.is_service() {
        effective.data.value = machine.data(&effective.nodes, effective.own.node_id)?;
    }
    Ok(())
}

/// When root checks an installed server, repeats the command as the service's user and returns that
/// user's errors or JSON. Root can read every file, so it would miss wrong permissions.
pub fn check(effective: &Effective) -> Result<Option<Vec<u8>>, Failure> {
    let installed = effective.keys.value.starts_with(CONFIG_DIR) || Unit::installed().is_some();
    if !installed || !rustix::process::getuid().is_root() {
        return Ok(None);
    }
    let Some(user) = user() else { return Ok(None) };
    let mut command = again(&effective.settings)?;
    let name = &user.name;
    command.stdin(Stdio::null());
    if command.get_args().all(|word| word != "--json") {
        command.arg("--json");
    }
    let output = match user.run(&mut command, Command::output) {
        Ok(output) => output,
        Err(why) => {
            let text =
                format!("the service runs as user {name}, who cannot run this program: {why}");
            return Err(Failure::text(Kind::Config, text));
        }
    };
    if output.status.success() {
        return Ok(Some(output.stdout));
    }
    let errors = String::from_utf8_lossy(&output.stderr);
    let errors = errors.trim().trim_start_matches("rustchat: ");
    Err(Failure::config(format!("the service runs as user {name}, and for that user: {errors}")))
}
