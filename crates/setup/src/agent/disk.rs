//! Files and the data directory on the agent's host.

use crate::files::{HostFile, HostFiles};
use rustchat_cli_core::config::settings::DEFAULT_FILE;
use rustchat_cli_core::machine::archive::{PRIVATE, failed};
use rustchat_cli_core::machine::data;
use rustchat_cli_core::machine::effective_config::Effective;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, Machine, STATE_DIR, sources};
use rustchat_cli_core::machine::service::adopt_data;
use rustchat_cli_core::machine::service_user;
use rustchat_cli_core::machine::unready::Unready;
use rustchat_cli_core::outcome::Failure;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io::Write;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, lchown};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// systemd does this for its own directory.
pub(super) fn prepare(data: &Path) -> Result<(), Failure> {
    match service_user::user() {
        Some(user) if !data.starts_with(STATE_DIR) => {
            create_for(&user, data).map_err(|why| failed(data, &why))
        }
        _ => Ok(()),
    }
}

/// Fails where `serve --rejoin` would wait for its disk.
pub(super) fn prepare_to_rejoin() -> Result<(), Failure> {
    let mut effective = Effective::load(&sources(None))?;
    adopt_data(&mut effective)?;
    match data::find(&effective, false, true) {
        Ok(_) => prepare(&effective.data.value),
        Err(Unready::Late(why)) => Err(Failure::config(why)),
        Err(Unready::Wrong(why)) => Err(why),
    }
}

/// The directory may be the root of an empty disk.
pub(super) fn has_data(dir: &Path) -> bool {
    fs::read_dir(dir).into_iter().flatten().flatten().any(|entry| entry.file_name() != "lost+found")
}

/// Gives the user the directory, and those above it that have to be created.
fn create_for(user: &service_user::User, dir: &Path) -> io::Result<()> {
    if let Some(parent) = dir.parent().filter(|parent| !parent.exists()) {
        create_for(user, parent)?;
    }
    fs::create_dir_all(dir)?;
    lchown(dir, Some(user.uid), Some(user.gid))
}

pub(super) fn replace_nodes(text: &str) -> Result<(), Failure> {
    let file = Machine::find(None)?.file.unwrap_or_default();
    replace_keeping_owner(&file, &HostFile::public(text.into()))
}

/// An existing file keeps its owner and its mode, since it may have a password.
pub(super) fn replace_keeping_owner(path: &Path, file: &HostFile) -> Result<(), Failure> {
    let (mode, owner) = match fs::metadata(path) {
        Ok(old) => (old.mode(), Some((old.uid(), old.gid()))),
        Err(_) if file.is_for_service => {
            (file.mode, service_user::user().map(|user| (user.uid, user.gid)))
        }
        Err(_) => (file.mode, None),
    };
    // The owner is set before the file appears, so that the server can read it at any time.
    let replace = || {
        let dir = path.parent().unwrap_or(Path::new("/"));
        fs::create_dir_all(dir)?;
        let mut draft = tempfile::NamedTempFile::new_in(dir)?;
        draft.write_all(&file.bytes)?;
        let (uid, gid) = owner.unzip();
        chown(draft.path(), uid, gid)?;
        draft.as_file().set_permissions(fs::Permissions::from_mode(mode & 0o777))?;
        draft.as_file().sync_all()?;
        draft.persist(path)?;
        rustchat_os::files::sync_directory(dir)
    };
    replace().map_err(|why| failed(path, &why))
}

pub(super) fn remove(path: &Path) -> Result<(), Failure> {
    match fs::remove_file(path) {
        Err(why) if why.kind() != io::ErrorKind::NotFound => Err(failed(path, &why)),
        _ => Ok(()),
    }
}

/// Removes the keys that an interrupted installation has left, since each run makes new ones.
pub(super) fn remove_unfinished(files: &HostFiles) -> Result<(), Failure> {
    let keys = Path::new(CONFIG_DIR).join("keys");
    let is_issued =
        |path: &&PathBuf| path.starts_with(&keys) && path.extension() == Some("pem".as_ref());
    match Path::new(DEFAULT_FILE).exists() {
        true => Ok(()),
        false => files.keys().filter(is_issued).try_for_each(|path| remove(path)),
    }
}

pub(super) fn authority() -> Result<String, Failure> {
    let file = Machine::find(None)?.keys().unwrap_or_default().join("cluster.crt");
    fs::read_to_string(&file).map_err(|why| failed(&file, &why))
}

/// Reads a record of unfinished work from the configuration directory.
pub(super) fn read_record<T: DeserializeOwned>(name: &str) -> Result<Option<T>, Failure> {
    let file = Path::new(CONFIG_DIR).join(name);
    let read = || Ok(serde_json::from_slice(&fs::read(&file)?)?);
    match read() {
        Err::<_, io::Error>(why) if why.kind() == io::ErrorKind::NotFound => Ok(None),
        record => record.map(Some).map_err(|why| failed(&file, &why)),
    }
}

pub(super) fn write_record(name: &str, record: &impl Serialize) -> Result<(), Failure> {
    let file = Path::new(CONFIG_DIR).join(name);
    let json = serde_json::to_vec(record).map_err(io::Error::from)?;
    rustchat_os::files::replace(&file, &json, PRIVATE).map_err(|why| failed(&file, &why))
}

pub(super) fn replace_certificate(files: &HostFiles) -> Result<(), Failure> {
    let owner = service_user::user().map(|user| user.uid);
    for (path, file) in files {
        let replaced = rustchat_os::files::replace(path, &file.bytes, file.mode);
        replaced.and_then(|()| chown(path, owner, None)).map_err(|why| failed(path, &why))?;
    }
    Ok(())
}
