//! Reads the small files in which `setup` keeps its choices.

use super::archive::failed;
use crate::outcome::Failure;
use serde::de::DeserializeOwned;
use std::path::Path;

/// `None` if the file does not exist.
pub fn read<T: DeserializeOwned>(file: &Path) -> Result<Option<T>, Failure> {
    let text = match std::fs::read_to_string(file) {
        Err(_) if !file.exists() => return Ok(None),
        read => read.map_err(|why| failed(file, &why))?,
    };
    let wrong = |why: toml::de::Error| format!("{}: {}", file.display(), why.message());
    toml::from_str(&text).map(Some).map_err(|why| Failure::config(wrong(why)))
}
