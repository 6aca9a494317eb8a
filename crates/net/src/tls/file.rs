//! The key files: a directory that the administrator makes once, and whose files are copied to the
//! servers.

use super::authority::{CERTIFICATE_TAG, KEY_TAG};
use super::{Authority, Fingerprint, KeyOrigin, KeysError, VALID_DAYS, fingerprint};
use pem::Pem;
use rustchat_chat::ids::NodeId;
use rustchat_os::files;
use rustls::pki_types::CertificateDer;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

const PRIVATE: &str = "cluster.key";
const CERTIFICATE: &str = "cluster.crt";
/// The certificate for browsers and its key, which all servers share.
pub const WEB_FILE: &str = "web.pem";
/// Days between the expiry dates of the certificates of consecutive node IDs.
const STAGGER_DAYS: u64 = 3;

/// The key file of the node with this ID.
pub fn node_file(dir: &Path, node_id: NodeId) -> PathBuf {
    dir.join(format!("node-{node_id}.pem"))
}

/// Makes the authority of the cluster of this name in `dir`, which is created, too. If only its key
/// was written by an earlier attempt, completes the rest.
///
/// # Errors
/// [`KeysError::Exists`] if there is one; [`KeysError::Missing`] if its key was moved elsewhere,
/// because a new key would be another cluster's; or the directory cannot be written.
pub fn make_keys(dir: &Path, cluster: &str, now: SystemTime) -> Result<Fingerprint, KeysError> {
    make_dir(dir)?;
    let key = dir.join(PRIVATE);
    let certificate = dir.join(CERTIFICATE);
    let authority = match (is_written(&key), is_written(&certificate)) {
        (true, true) => return Err(KeysError::Exists(key)),
        (true, false) => {
            let authority = Authority::of_key(&part(&key, KEY_TAG)?, cluster, now)?;
            authority.of(any_node(dir).ok().and_then(|file| origin_in(&file)))
        }
        (false, false) if any_node(dir).is_err() => {
            let authority = Authority::make(cluster, now)?;
            // The key is written first: a certificate can be made from the key, but not the other
            // way round.
            write_new(&key, &authority.private_key())?;
            authority
        }
        (false, _) => return Err(KeysError::Missing(key)),
    };
    let origin = authority.origin().map(|origin| pem::encode(&origin.encode()));
    let text = authority.certificate() + &origin.unwrap_or_default();
    write_new(&certificate, &text)?;
    Ok(authority.fingerprint())
}

/// Whether the file exists and is not empty. A power failure during its creation leaves it empty.
fn is_written(file: &Path) -> bool {
    fs::metadata(file).is_ok_and(|file| file.len() > 0)
}

/// Makes a key for the node with this ID. With `renew` it replaces one that the node has.
///
/// # Errors
/// [`KeysError::Missing`] if `dir` has no authority, [`KeysError::Exists`] if the node has a key.
pub fn make_node(
    dir: &Path,
    node_id: NodeId,
    renew: bool,
    now: SystemTime,
) -> Result<PathBuf, KeysError> {
    let authority = authority(dir)?;
    let file = node_file(dir, node_id);
    // Certificates expire at different times, so that servers are renewed one after the other.
    let text =
        authority.node(node_id, now, VALID_DAYS - STAGGER_DAYS * u64::from(node_id.0 % 10))?;
    if renew {
        replace(&file, &text)?;
    } else {
        write_new(&file, &text)?;
    }
    Ok(file)
}

/// The authority in `dir`, with its private key.
fn authority(dir: &Path) -> Result<Authority, KeysError> {
    let key = dir.join(PRIVATE);
    let certificate = dir.join(CERTIFICATE);
    let private = part(&key, KEY_TAG)?;
    let made = Authority::new(part(&certificate, CERTIFICATE_TAG)?, private);
    let authority = made.map_err(|error| KeysError::Bad { file: key, why: error.to_string() })?;
    Ok(authority.of(origin_in(&certificate)))
}

fn origin_in(file: &Path) -> Option<KeyOrigin> {
    KeyOrigin::find(&pem::parse_many(read(file).ok()?).ok()?)
}

/// The cluster that the keys in `dir` were made for; `None` for keys of an earlier version.
pub fn origin_of(dir: &Path) -> Option<KeyOrigin> {
    let certificate = dir.join(CERTIFICATE);
    origin_in(&if is_written(&certificate) { certificate } else { any_node(dir).ok()? })
}

/// The fingerprint of the authority, if its private key is in `dir`.
pub(super) fn can_renew(dir: &Path) -> Option<Fingerprint> {
    authority(dir).ok().map(|authority| authority.fingerprint())
}

/// The name of the cluster whose keys are in `dir`, from its authority's certificate.
pub fn cluster_of(dir: &Path) -> Option<String> {
    fingerprint::cluster_of(&authority_certificate(dir).ok()?.1)
}

/// The authority whose keys are in `dir`: from its certificate, or else from any node's file.
///
/// # Errors
/// [`KeysError::Missing`] if there are none, or what is wrong with them.
pub fn authority_of(dir: &Path) -> Result<Fingerprint, KeysError> {
    let (file, certificate) = authority_certificate(dir)?;
    let found = Fingerprint::of_certificate(&certificate);
    found.ok_or_else(|| KeysError::Bad { file, why: "it holds no certificate".to_owned() })
}

/// The authority's certificate, and the file that contains it.
fn authority_certificate(dir: &Path) -> Result<(PathBuf, CertificateDer<'static>), KeysError> {
    let certificate = dir.join(CERTIFICATE);
    let file = if is_written(&certificate) { certificate } else { any_node(dir)? };
    let parts = pem::parse_many(read(&file)?).unwrap_or_default();
    let last = parts.into_iter().rfind(|part| part.tag() == CERTIFICATE_TAG);
    match last {
        Some(part) => Ok((file, part.into_contents().into())),
        None => Err(KeysError::Bad { file, why: "it holds no certificate".to_owned() }),
    }
}

fn any_node(dir: &Path) -> Result<PathBuf, KeysError> {
    let missing = || KeysError::Missing(dir.join(CERTIFICATE));
    let entries = fs::read_dir(dir).map_err(|_| missing())?;
    let mut files: Vec<PathBuf> = entries
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| path.extension().is_some_and(|end| end == "pem"))
        .filter(|path| !path.ends_with(WEB_FILE))
        .collect();
    files.sort();
    files.into_iter().next().ok_or_else(missing)
}

pub(super) fn part(file: &Path, tag: &str) -> Result<Vec<u8>, KeysError> {
    let bad = |why: &str| KeysError::Bad { file: file.to_path_buf(), why: why.to_owned() };
    let parts = pem::parse_many(read(file)?).map_err(|error| bad(&error.to_string()))?;
    let found = parts.into_iter().find(|part| part.tag() == tag);
    found.map(Pem::into_contents).ok_or_else(|| bad(&format!("it holds no {tag}")))
}

pub(super) fn read(file: &Path) -> Result<String, KeysError> {
    fs::read_to_string(file).map_err(|error| match error.kind() {
        ErrorKind::NotFound => KeysError::Missing(file.to_path_buf()),
        _ => KeysError::Io { file: file.to_path_buf(), error },
    })
}

pub(super) fn make_dir(dir: &Path) -> Result<(), KeysError> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(dir).map_err(|error| KeysError::Io { file: dir.to_path_buf(), error })
}

/// Writes a file as a whole or not at all, readable only by its owner.
pub(super) fn replace(file: &Path, text: &str) -> Result<(), KeysError> {
    files::replace(file, text.as_bytes(), files::PRIVATE)
        .map_err(|error| KeysError::Io { file: file.to_path_buf(), error })
}

/// Creates a file as a whole or not at all, readable only by its owner.
fn write_new(file: &Path, text: &str) -> Result<(), KeysError> {
    let part = file.with_extension("part");
    let written = write_private(&part, text).and_then(|()| rename_new(&part, file));
    match written {
        Ok(()) => Ok(()),
        Err(error) => {
            // The file may never have been created.
            drop(fs::remove_file(&part));
            Err(match error.kind() {
                ErrorKind::AlreadyExists => KeysError::Exists(file.to_path_buf()),
                _ => KeysError::Io { file: file.to_path_buf(), error },
            })
        }
    }
}

fn write_private(file: &Path, text: &str) -> io::Result<()> {
    let mut options = File::options();
    options.write(true).create(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut open = options.open(file)?;
    open.write_all(text.as_bytes())?;
    open.sync_all()
}

/// Renames `part` to `file`, which must not exist. Many file systems of removable disks have no
/// hard links, so an empty file reserves the name first and is then replaced.
fn rename_new(part: &Path, file: &Path) -> io::Result<()> {
    if let Err(error) = File::options().write(true).create_new(true).open(file)
        && (error.kind() != ErrorKind::AlreadyExists || is_written(file))
    {
        return Err(error);
    }
    fs::rename(part, file)
}
