//! Files and the data directory on the agent's host.

use crate::files::HostFiles;
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::machine::data;
use rustchat_cli_core::machine::effective_config::Effective;
use rustchat_cli_core::machine::installed::{Machine, STATE_DIR, sources};
use rustchat_cli_core::machine::service::adopt_data;
use rustchat_cli_core::machine::service_user;
use rustchat_cli_core::machine::unready::Unready;
use rustchat_cli_core::outcome::Failure;
use std::os::unix::fs::{MetadataExt, chown, lchown};
use std::path::Path;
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

/// Keeps the owner and the mode, since the file may have a database's password.
pub(super) fn replace_nodes(text: &str) -> Result<(), Failure> {
    let file = Machine::find(None)?.file.unwrap_or_default();
    let replace = || {
        let old = fs::metadata(&file)?;
        rustchat_os::files::replace(&file, text.as_bytes(), old.mode())?;
        chown(&file, Some(old.uid()), Some(old.gid()))
    };
    replace().map_err(|why| failed(&file, &why))
}

pub(super) fn replace_certificate(files: &HostFiles) -> Result<(), Failure> {
    let owner = service_user::user().map(|user| user.uid);
    for (path, file) in files {
        let replaced = rustchat_os::files::replace(path, &file.bytes, file.mode);
        replaced.and_then(|()| chown(path, owner, None)).map_err(|why| failed(path, &why))?;
    }
    Ok(())
}
