//! Validates, applies and rolls back a change of the configuration on the agent's host.
//!
//! A journal keeps the previous files until all servers have the change, so that a repeated
//! command can still finish it or roll it back.

use super::disk::{read_record, remove, replace_keeping_owner, write_record};
use super::service::{output_of, stdout_of};
use crate::configuration::{Installation, web_certificate_file};
use crate::files::{HostFile, NODES, SETTINGS};
use crate::protocol::{Change, Effect, Validation};
use crate::values::COPY_SETTING;
use rustchat_admin_api::backup_job::{CopySetting, JobReport};
use rustchat_admin_api::{BACKUP_JOB, Request};
use rustchat_cli_core::config::settings::STORE_CREDENTIAL;
use rustchat_cli_core::connection::api;
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, Machine, PROGRAM};
use rustchat_cli_core::machine::unit::Unit;
use rustchat_cli_core::outcome::{Failure, Kind};
use rustchat_cli_core::shared_args::AdminArgs;
use rustchat_cli_core::stores;
use rustchat_net::tls::WEB_FILE;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

const JOURNAL: &str = "setup-change.json";
/// The directory in the stage that stands in for the credentials of systemd.
const CREDENTIALS: &str = ".credentials";

#[derive(Default, Deserialize, Serialize)]
struct Journal {
    effect: Effect,
    files: BTreeMap<PathBuf, Versions>,
}

/// `None` stands for a file that does not exist.
#[derive(Deserialize, Serialize)]
struct Versions {
    before: Option<HostFile>,
    after: Option<HostFile>,
}

/// The effect of a change that is neither committed nor rolled back.
pub(super) fn pending() -> Result<Option<Effect>, Failure> {
    Ok(read_record::<Journal>(JOURNAL)?.map(|journal| journal.effect))
}

pub(super) async fn apply(change: Change) -> Result<(), Failure> {
    let mut journal: Journal = read_record(JOURNAL)?.unwrap_or_default();
    journal.effect = journal.effect.and(change.effect);
    let mut writes = Vec::new();
    for (path, after) in change.files {
        let real = real_path(&path)?;
        let current = read(&real)?;
        let is_edited = |expected: &HostFile| {
            bytes(current.as_ref()).is_none_or(|current| current != expected.bytes)
        };
        if change.expected.get(&path).is_some_and(is_edited) {
            let text = format!("{} has just been edited: run the command again", real.display());
            return Err(Failure::text(Kind::Again, text));
        }
        // A file that was edited after an interrupted run is the one to return to.
        let earlier = journal.files.remove(&real);
        let earlier = earlier.filter(|it| bytes(it.after.as_ref()) == bytes(current.as_ref()));
        let before = earlier.map_or(current, |earlier| earlier.before);
        journal.files.insert(real.clone(), Versions { before, after: after.clone() });
        writes.push((real, after));
    }
    write_record(JOURNAL, &journal)?;
    writes.iter().try_for_each(|(path, file)| write(path, file.as_ref()))?;
    output_of("systemctl", ["daemon-reload"]).await.map(drop)
}

/// Puts the previous files back, except those that have been edited since. Keeps the journal.
pub(super) async fn roll_back() -> Result<(), Failure> {
    let journal: Journal = read_record(JOURNAL)?.unwrap_or_default();
    for (path, Versions { before, after }) in &journal.files {
        if bytes(read(path)?.as_ref()) == bytes(after.as_ref()) {
            write(path, before.as_ref())?;
        }
    }
    output_of("systemctl", ["daemon-reload"]).await.map(drop)
}

pub(super) fn commit() -> Result<(), Failure> {
    remove(&Path::new(CONFIG_DIR).join(JOURNAL))
}

/// Tells the server that `backup_copy` was removed on purpose. Otherwise it counts as lost.
pub(super) async fn forget_removed_copy() -> Result<(), Failure> {
    if Installation::read()?.settings.contains_key(COPY_SETTING) {
        return Ok(());
    }
    let report = JobReport { copy_setting: Some(CopySetting::Off), ..JobReport::default() };
    api::fetch(&AdminArgs::default(), &Request::post(BACKUP_JOB, &report)).await.map(drop)
}

/// Lets the installed binary, which may be older than the agent, check the changed files.
pub(super) async fn validate(change: &Change) -> Result<Validation, Failure> {
    // Beside the real directory, so that relative paths lead to the same files.
    let parent = Path::new(CONFIG_DIR).parent().unwrap_or(Path::new("/"));
    let stage = tempfile::Builder::new().prefix("rustchat-check.").tempdir_in(parent)?;
    link_entries(CONFIG_DIR.as_ref(), stage.path())?;
    // The binary looks for the unit's credential only if it reads the real settings.
    let credential = Unit::installed().and_then(|unit| unit.store_credential());
    let staged_credential = stage.path().join(CREDENTIALS).join(STORE_CREDENTIAL);
    fs::create_dir(stage.path().join(CREDENTIALS))?;
    credential.iter().try_for_each(|file| symlink(file, &staged_credential))?;
    let before = check(stage.path()).await?;
    for (path, file) in &change.files {
        let in_stage = path.strip_prefix(CONFIG_DIR).ok().map(|name| stage.path().join(name));
        let as_credential = (credential.as_ref() == Some(path)).then(|| staged_credential.clone());
        for staged in in_stage.into_iter().chain(as_credential) {
            remove(&staged)?;
            write(&staged, file.as_ref())?;
        }
    }
    let mut after = check(stage.path()).await?;
    after.warnings.retain(|warning| !before.warnings.contains(warning));
    Ok(after)
}

/// Fails unless the URL leads to a database with data, before a server is restarted with it.
pub(super) async fn check_database(url: String) -> Result<(), Failure> {
    let machine = Machine::find(None)?;
    let nodes = machine.nodes()?;
    let node_id = machine.own(&nodes, None)?.node_id;
    if stores::is_database_empty(url, &nodes, node_id).await? {
        return Err(Failure::config(
            "the database of --store-file is empty, and no data is moved to it: correct the URL",
        ));
    }
    Ok(())
}

/// Fills `stage` with links to the files in `dir` and in its directory of keys.
fn link_entries(dir: &Path, stage: &Path) -> io::Result<()> {
    fs::create_dir_all(stage)?;
    fs::set_permissions(stage, Permissions::from_mode(0o755))?;
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let link = stage.join(entry.file_name());
        if dir == Path::new(CONFIG_DIR) && entry.file_name() == "keys" {
            link_entries(&entry.path(), &link)?;
        } else {
            symlink(entry.path(), link)?;
        }
    }
    Ok(())
}

async fn check(stage: &Path) -> Result<Validation, Failure> {
    let file = stage.join(SETTINGS);
    let credentials = format!("CREDENTIALS_DIRECTORY={}", stage.join(CREDENTIALS).display());
    let args =
        [&credentials, PROGRAM, "config", "check", "--json", "--config", &file.to_string_lossy()];
    let json = stdout_of("env", args).await?.replace(&*stage.to_string_lossy(), CONFIG_DIR);
    serde_json::from_str(&json).map_err(|why| {
        Failure::config(format!("`rustchat config check --json` gave no result: {why}"))
    })
}

/// The settings may name other places for `nodes.conf` and the keys, and a file may be a link.
fn real_path(path: &Path) -> Result<PathBuf, Failure> {
    let moved = if path == Path::new(CONFIG_DIR).join(NODES) {
        Machine::find(None)?.file
    } else if path == web_certificate_file() {
        Machine::find(None)?.keys().map(|keys| keys.join(WEB_FILE))
    } else {
        None
    };
    let path = moved.unwrap_or_else(|| path.to_owned());
    Ok(path.canonicalize().unwrap_or(path))
}

fn bytes(file: Option<&HostFile>) -> Option<&[u8]> {
    file.map(|file| file.bytes.as_slice())
}

fn read(path: &Path) -> Result<Option<HostFile>, Failure> {
    let read = || {
        let metadata = fs::metadata(path)?;
        let mode = metadata.mode() & 0o777;
        io::Result::Ok(HostFile {
            bytes: fs::read(path)?,
            mode,
            is_for_service: metadata.uid() != 0,
        })
    };
    match read() {
        Err(why) if why.kind() == io::ErrorKind::NotFound => Ok(None),
        file => file.map(Some).map_err(|why| failed(path, &why)),
    }
}

fn write(path: &Path, file: Option<&HostFile>) -> Result<(), Failure> {
    file.map_or_else(|| remove(path), |file| replace_keeping_owner(path, file))
}
