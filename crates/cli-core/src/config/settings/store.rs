//! Finds the database URL, which has three sources: `store`, `store_file` and a systemd credential.

use super::layers::Layers;
use crate::config::error::{Given, Origin};
use crate::config::store_url::StoreUrl;
use std::path::{Path, PathBuf};

/// The systemd credential with the database URL.
pub const STORE_CREDENTIAL: &str = "store";

/// The database URL from `store`, the first line of `store_file`, or the systemd credential.
pub(super) fn url(layers: &mut Layers<'_>) -> Option<Given<StoreUrl>> {
    let sources = layers.sources;
    let url = layers.rank("store");
    let file = layers.rank("store_file");
    if url.is_some() && url == file {
        let text = "\"store\" and \"store_file\" are both set; leave one out";
        layers.complain("store_file", text);
        return None;
    }
    if url > file {
        return layers.take("store", StoreUrl::parse);
    }
    if let Some(Given { value, origin }) = file_in_use(layers) {
        return secret(layers, &value, origin);
    }
    let path = match sources.variable("CREDENTIALS_DIRECTORY") {
        Some(dir) => Some(Path::new(dir).join(STORE_CREDENTIAL)).filter(|path| path.is_file()),
        None => sources.unit_credential.clone(),
    };
    secret(layers, &path?, Origin::Credential(STORE_CREDENTIAL.to_owned()))
}

/// `store_file`, unless `store` overrides it.
pub(super) fn file_in_use(layers: &mut Layers<'_>) -> Option<Given<PathBuf>> {
    (layers.rank("store_file") > layers.rank("store")).then(|| layers.path("store_file"))?
}

/// Reads the database URL from the first line of a file. Errors never contain its secrets.
fn secret(layers: &mut Layers<'_>, file: &Path, origin: Origin) -> Option<Given<StoreUrl>> {
    let read = std::fs::read(file).map_err(|why| why.to_string());
    let parsed = read.and_then(|bytes| {
        let (text, _, _) = encoding_rs::UTF_8.decode(&bytes);
        let url = text.lines().next().unwrap_or("").trim();
        layers.check_exposure("store", url, file);
        // Another text may be a bare password.
        StoreUrl::parse(url).map_err(|why| {
            match url.starts_with("mongodb") && url.contains("://") {
                true => why,
                false => "its first line must be the URL of a store".to_owned(),
            }
        })
    });
    match parsed {
        Ok(value) => Some(Given { value, origin }),
        Err(why) => {
            layers.errors.push(origin.error(format!("{}: {why}", file.display())));
            None
        }
    }
}
