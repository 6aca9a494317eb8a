//! The file that exists in the state's directory while the history needs a repair.

use crate::damage::Damage;
use crate::files::with_path;
use rustchat_os::files::{SHARED, replace};
use std::path::Path;
use std::{fs, io};

const NAME: &str = "damage";

pub(super) fn read(state: &Path) -> Option<Damage> {
    let path = state.join(NAME);
    path.exists().then(|| Damage::of_word(&fs::read_to_string(path).unwrap_or_default()))
}

pub(super) fn write(state: &Path, damage: Option<Damage>) -> io::Result<()> {
    if read(state) == damage {
        return Ok(());
    }
    let path = state.join(NAME);
    let written = match damage {
        Some(damage) => replace(&path, damage.word().as_bytes(), SHARED),
        None => fs::remove_file(&path),
    };
    written.map_err(|error| with_path("write", &path, error))
}
