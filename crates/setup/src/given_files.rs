//! Reads the files that the administrator names in options, for installation on the hosts.

use super::files::{HostFile, LARGEST_ARCHIVE};
use rustchat_cli_core::config::StoreUrl;
use rustchat_cli_core::console::prompt::password_from;
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::outcome::Failure;
use rustchat_net::tls;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The files of `--file`, by their names.
#[derive(Default)]
pub(crate) struct GivenFiles(BTreeMap<OsString, HostFile>);

impl GivenFiles {
    pub(crate) fn read(paths: &[PathBuf]) -> Result<Self, Failure> {
        let named =
            |path: &PathBuf| Ok((path.file_name().unwrap_or_default().to_owned(), read(path)?));
        paths.iter().map(named).collect::<Result<_, Failure>>().map(Self)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &OsString> {
        self.0.keys()
    }

    pub(crate) fn named_like(&self, path: &Path) -> Option<HostFile> {
        self.0.get(path.file_name()?).cloned()
    }
}

fn read(path: &Path) -> Result<HostFile, Failure> {
    let mut bytes = Vec::new();
    let read =
        File::open(path).and_then(|file| file.take(LARGEST_ARCHIVE + 1).read_to_end(&mut bytes));
    if read.map_err(|why| failed(path, &why))? as u64 > LARGEST_ARCHIVE {
        let advice = "install programs and other large files on the hosts yourself";
        return Err(Failure::usage(format!("{} is larger than 1 MiB: {advice}", path.display())));
    }
    Ok(HostFile::private(bytes))
}

/// The chain and the key, if they are given. They must not replace a working certificate unless they
/// are usable.
pub(crate) fn read_certificate(paths: Option<(&Path, &Path)>) -> Result<Vec<HostFile>, Failure> {
    let Some((chain, key)) = paths else { return Ok(Vec::new()) };
    tls::PublicCertificate::new(chain.to_owned(), key.to_owned()).load(SystemTime::now())?;
    Ok(vec![read(chain)?, read(key)?])
}

pub(crate) fn read_store_url(file: &Path) -> Result<String, Failure> {
    let url = password_from(file)?.trim_start_matches('\u{feff}').trim().to_owned();
    match StoreUrl::parse(&url) {
        Ok(_) => Ok(url),
        Err(_) => Err(Failure::usage("--store-file: its first line must be the URL of a store")),
    }
}
