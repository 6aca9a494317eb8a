//! Issues the certificate of `--web own`. It is drafted outside the cluster directory, which must
//! not change before the administrator has confirmed.

use crate::directory::ClusterDirectory;
use crate::files::HostFile;
use rustchat_cli_core::machine::archive::{PRIVATE, failed};
use rustchat_cli_core::machine::web_certificate;
use rustchat_cli_core::outcome::Failure;
use rustchat_net::tls::WEB_FILE;
use rustchat_net::tls::web_authority::{self, AUTHORITY_FILE, Host, Issued, KEY_FILE};
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;

/// The key comes first, since the CA's certificate marks the CA as complete.
const FILES: [&str; 3] = [KEY_FILE, AUTHORITY_FILE, WEB_FILE];

pub(super) struct Draft {
    pub issued: Issued,
    files: BTreeMap<&'static str, Vec<u8>>,
}

impl Draft {
    /// Covers all servers and the shared name. Makes a new CA if the directory's cannot.
    pub(super) fn for_all(dir: &ClusterDirectory, name: Option<&str>) -> Result<Self, Failure> {
        let has_authority = dir.path.join("keys").join(KEY_FILE).exists();
        let draft = Self::issue(dir, name, !has_authority)?;
        if draft.issued.left_out.is_empty() { Ok(draft) } else { Self::issue(dir, name, true) }
    }

    fn issue(dir: &ClusterDirectory, name: Option<&str>, replace: bool) -> Result<Self, Failure> {
        let drafts =
            tempfile::Builder::new().permissions(fs::Permissions::from_mode(0o700)).tempdir()?;
        for name in FILES {
            if let Ok(bytes) = fs::read(dir.path.join("keys").join(name)) {
                fs::write(drafts.path().join(name), bytes)?;
            }
        }
        let name = name.and_then(Host::parse);
        let issued = web_certificate::issue(drafts.path(), &dir.nodes, name.as_slice(), replace)?;
        let read = |name| Ok((name, fs::read(drafts.path().join(name))?));
        Ok(Self { issued, files: FILES.into_iter().map(read).collect::<std::io::Result<_>>()? })
    }

    pub(super) fn certificate(&self) -> HostFile {
        HostFile::private(self.files.get(WEB_FILE).cloned().unwrap_or_default())
    }

    pub(super) fn save(&self, dir: &ClusterDirectory) -> Result<(), Failure> {
        for (name, bytes) in FILES.iter().filter_map(|name| self.files.get_key_value(name)) {
            let file = dir.path.join("keys").join(name);
            if fs::read(&file).ok().as_ref() != Some(bytes) {
                let mode = if *name == AUTHORITY_FILE { crate::files::PUBLIC } else { PRIVATE };
                rustchat_os::files::replace(&file, bytes, mode)
                    .map_err(|why| failed(&file, &why))?;
            }
        }
        Ok(())
    }
}

/// Makes the certificate in `file` cover a new host. Returns a warning if that needs a new CA.
pub(super) fn extend(
    dir: &ClusterDirectory,
    host: &str,
    file: &mut HostFile,
) -> Result<Option<String>, Failure> {
    if web_authority::covers(&file.bytes, host) {
        return Ok(None);
    }
    let draft = Draft::for_all(dir, dir.web.name.as_deref())?;
    if !draft.issued.has_new_authority {
        *file = draft.certificate();
        return Ok(None);
    }
    Ok(Some(format!(
        "browsers will reject {host}, because your CA cannot sign that name. Afterwards, run \
         `rustchat setup set --web own`. It makes a new CA, which all users must import"
    )))
}
