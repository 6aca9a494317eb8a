//! `rustchat setup install`: unpacks a server's archive, with the owners and modes that the service
//! needs.

use super::files::{
    ADDED_LATER, AUTHORITY, HTTPS_ROOTS, HostFiles, LARGEST_ARCHIVE, NODES, SETTINGS,
    is_added_later, placed,
};
use super::invitations;
use rustchat_cli_core::config;
use rustchat_cli_core::console::output::{output, warn};
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::archive::{self, Files, failed, write_new};
use rustchat_cli_core::machine::installed::CONFIG_DIR;
use rustchat_cli_core::machine::service_user;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_net::tls::WEB_FILE;
use std::fs::{self, File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{PermissionsExt, fchown, lchown};
use std::path::Path;

pub(crate) fn run(archive: &Path, into: &Path) -> Outcome {
    let files = match archive.to_str() {
        Some("-") => archive::read(io::stdin().lock(), LARGEST_ARCHIVE),
        _ => archive::read(
            File::open(archive).map_err(|why| failed(archive, &why))?,
            LARGEST_ARCHIVE,
        ),
    };
    let wrong = |why: String| {
        let text = format!("{} is not an archive of `rustchat setup`: {why}", archive.display());
        Failure::text(Kind::Data, text)
    };
    let files = files.map_err(|why| wrong(why.to_string()))?;
    let server = describe(&files).map_err(wrong)?;
    let is_service = into == Path::new(CONFIG_DIR);
    let is_root = rustix::process::geteuid().is_root();
    let owner = if is_service && is_root { service_user::user() } else { None };
    write(&placed(files, into), into, owner.as_ref())?;
    let mut out = output();
    writeln!(out, "{server} is installed in {}. Start it:", into.display())?;
    let serve = match owner {
        Some(_) => "rustchat serve".to_owned(),
        None => format!("rustchat serve --config {}", shell::path(&into.join(SETTINGS))),
    };
    match owner {
        Some(_) => writeln!(out, "  systemctl enable --now rustchat rustchat-backup.timer")?,
        None => writeln!(out, "  {serve}")?,
    }
    if !is_added_later(&into.join("keys")) && config::read(&into.join(NODES))?.nodes.len() > 1 {
        warn(&format!(
            "if this machine replaces a lost server, first copy nodes.conf, certificates and your \
             own settings from another one, and run: {serve} --rejoin --until-joined"
        ));
    }
    Ok(End::Done)
}

/// Describes the server that an archive is for. Rejects unexpected files, so that no path can
/// escape the directory.
fn describe(files: &Files) -> Result<String, String> {
    let needed = [NODES, SETTINGS, AUTHORITY];
    if let Some(missing) = needed.iter().find(|name| !files.contains_key(**name)) {
        return Err(format!("it has no {missing}"));
    }
    let nodes = config::parse(NODES, &String::from_utf8_lossy(&files[NODES]));
    let nodes = nodes.map_err(|all| Failure::from(all).to_string())?;
    let key = |node: &config::Node| format!("keys/node-{}.pem", node.node_id);
    let own = nodes.nodes.iter().find(|node| files.contains_key(&key(node)));
    let own = own.ok_or("it has no server key")?;
    let optional = [invitations::FILE, ADDED_LATER, WEB_FILE].map(|name| format!("keys/{name}"));
    let others = [&optional[..], &[key(own), HTTPS_ROOTS.to_owned()]].concat();
    match files.keys().find(|name| !needed.contains(&name.as_str()) && !others.contains(name)) {
        Some(other) => Err(format!("it has the file {other:?}")),
        None => Ok(format!("Server {} ({}) of cluster {:?}", own.node_id, own.host, nodes.cluster)),
    }
}

pub(crate) fn write(
    files: &HostFiles,
    into: &Path,
    owner: Option<&service_user::User>,
) -> Result<(), Failure> {
    let mut missing = Vec::new();
    for (path, file) in files {
        match fs::read(path) {
            Ok(there) if there == file.bytes => {}
            Ok(_) => {
                let text = format!(
                    "{} exists with other contents, so nothing was changed. To replace that \
                     server, move its directory aside first",
                    path.display()
                );
                return Err(Failure::text(Kind::Refused, text));
            }
            Err(why) if why.kind() == io::ErrorKind::NotFound => missing.push((path, file)),
            Err(why) => return Err(failed(path, &why)),
        }
    }
    let keys = into.join("keys");
    let parents = files.keys().filter_map(|path| path.parent());
    for dir in [into].into_iter().chain(parents).filter(|dir| !dir.is_dir()) {
        let open = |()| fs::set_permissions(dir, Permissions::from_mode(0o755));
        fs::create_dir_all(dir).and_then(open).map_err(|why| failed(dir, &why))?;
    }
    // The server needs write access here, to record that its cluster exists.
    if let Some(owner) = owner {
        lchown(&keys, Some(owner.uid), Some(owner.gid)).map_err(|why| failed(&keys, &why))?;
    }
    // The settings come last, so that they mark a complete installation.
    missing.sort_by_key(|(path, _)| path.ends_with(SETTINGS));
    for (path, file) in missing {
        let written = write_new(path, &file.bytes, file.mode)?;
        if file.is_for_service
            && let Some(owner) = owner
        {
            fchown(&written, Some(owner.uid), Some(owner.gid)).map_err(|why| failed(path, &why))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_archive_has_the_files_of_one_server_and_no_others() {
        let names = [NODES, SETTINGS, AUTHORITY, "keys/node-2.pem"];
        let nodes = include_bytes!("../../../nodes.conf");
        let whole = Files::from(names.map(|name| (name.to_owned(), nodes.to_vec())));
        assert_eq!(describe(&whole).unwrap(), "Server 2 (127.0.0.1) of cluster \"west\"");
        for other in ["../outside", "/outside", "keys/cluster.key", "keys/node-3.pem"] {
            let mut files = whole.clone();
            files.insert(other.to_owned(), Vec::new());
            assert!(describe(&files).unwrap_err().contains(other));
        }
        for name in names {
            let mut files = whole.clone();
            files.remove(name);
            assert!(describe(&files).is_err(), "{name}");
        }
    }
}
