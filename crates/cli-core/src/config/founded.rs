//! A record, outside of a server's data, that its cluster exists. With it, a server can tell lost
//! data from a first start. The file is stored next to the server's keys and, for a single-server
//! cluster without `nodes.conf`, among the user's files.

use super::dirs;
use rustchat_chat::ids::NodeId;
use rustchat_os::files;
use std::path::{Path, PathBuf};
use std::{fs, io};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Founded {
    pub cluster: String,
    pub cluster_id: String,
    /// Fingerprint of the cluster's certificate authority; empty without TLS.
    pub key: String,
    /// Location of the server's data.
    pub data: PathBuf,
    /// Mount point of the file system with the data, if known.
    pub mount: Option<PathBuf>,
}

/// The path of the record beside the keys in `dir`.
pub fn beside_keys(dir: &Path, node_id: NodeId) -> PathBuf {
    dir.join(format!("node-{node_id}.founded"))
}

/// The path of the record in the data directory of a server that keeps its data in a database.
pub(crate) fn of_database(data: &Path) -> PathBuf {
    data.join("database.founded")
}

/// The path of the record among the user's files, for the server with its data in `data`; `None` if
/// the user has no home directory.
pub(crate) fn of_user(data: &Path) -> Option<PathBuf> {
    Some(in_state_directory(&dirs::state().ok()?, data))
}

/// Like [`of_user`], for another user of Linux.
pub(crate) fn in_home(home: &Path, data: &Path) -> PathBuf {
    in_state_directory(&home.join(".local/state/rustchat"), data)
}

fn in_state_directory(state: &Path, data: &Path) -> PathBuf {
    let name: String = absolute(data).display().to_string();
    let name = name.trim_matches('/').replace('/', "_");
    state.join("servers").join(format!("{name}.founded"))
}

impl Founded {
    /// Reads a record; `None` if the file does not exist or is invalid.
    pub(crate) fn read(file: &Path) -> Option<Self> {
        let table: toml::Table = fs::read_to_string(file).ok()?.parse().ok()?;
        let text = |key: &str| table.get(key).and_then(toml::Value::as_str).map(str::to_owned);
        Some(Self {
            cluster: text("cluster")?,
            cluster_id: text("cluster_id")?,
            key: text("key")?,
            data: text("data")?.into(),
            mount: text("mount").map(PathBuf::from),
        })
    }

    /// Writes the record, unless the file has the same contents. It is no secret: the file has
    /// default permissions.
    pub(crate) fn write(&self, file: &Path) -> io::Result<()> {
        if Self::read(file).as_ref() == Some(self) {
            return Ok(());
        }
        let mut table = toml::Table::new();
        let mut set = |key: &str, text: &str| {
            table.insert(key.to_owned(), toml::Value::String(text.to_owned()));
        };
        set("cluster", &self.cluster);
        set("cluster_id", &self.cluster_id);
        set("key", &self.key);
        set("data", &self.data.to_string_lossy());
        if let Some(mount) = &self.mount {
            set("mount", &mount.to_string_lossy());
        }
        let text = format!(
            "# Written by the server: its cluster exists, and its data is here. If the data is gone,\n\
             # the server does not start a new cluster.\n{table}"
        );
        if let Some(dir) = file.parent() {
            fs::create_dir_all(dir)?;
        }
        files::replace(file, text.as_bytes(), files::SHARED)
    }
}

/// The absolute path, with symbolic links resolved if it exists.
pub fn absolute(path: &Path) -> PathBuf {
    path.canonicalize().or_else(|_| std::path::absolute(path)).unwrap_or_else(|_| path.to_owned())
}

/// The mount point of the file system that `path` is on, or would be created on; `None` if the
/// system does not report its mounts.
pub(crate) fn mount_of(path: &Path) -> Option<PathBuf> {
    let path = absolute(path);
    let there = path.ancestors().find_map(|path| path.canonicalize().ok())?;
    mount_among(&fs::read_to_string("/proc/self/mountinfo").ok()?, &there)
}

/// A line of mountinfo.
struct Mount<'a> {
    id: &'a str,
    parent_id: &'a str,
    device: &'a str,
    /// The directory of the device that is mounted.
    root: PathBuf,
    point: PathBuf,
}

impl<'a> Mount<'a> {
    /// Special characters are in octal, such as `\040` for a space.
    fn parse(line: &'a str) -> Option<Self> {
        let codes = [("\\040", " "), ("\\011", "\t"), ("\\012", "\n"), ("\\134", "\\")];
        let path = |field: &str| -> PathBuf {
            codes.iter().fold(field.to_owned(), |text, (code, c)| text.replace(code, c)).into()
        };
        let fields: Vec<_> = line.split(' ').collect();
        let [id, parent_id, device, root, point, ..] = fields[..] else { return None };
        Some(Self { id, parent_id, device, root: path(root), point: path(point) })
    }

    /// systemd mounts a service's writable directories on themselves. These are no disks, and
    /// commands outside of the service do not see them.
    fn is_on_itself(&self, all: &[Self]) -> bool {
        let parent = all.iter().find(|other| other.id == self.parent_id && other.id != self.id);
        let Some(parent) = parent else { return false };
        let covered = self.point.strip_prefix(&parent.point).map(|rest| parent.root.join(rest));
        parent.device == self.device && covered.is_ok_and(|covered| covered == self.root)
    }
}

fn mount_among(mounts: &str, path: &Path) -> Option<PathBuf> {
    let all: Vec<_> = mounts.lines().filter_map(Mount::parse).collect();
    let above = all.iter().filter(|mount| path.starts_with(&mount.point));
    let disks = above.filter(|mount| !mount.is_on_itself(&all));
    disks.map(|mount| mount.point.clone()).max_by_key(|point| point.components().count())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_round_trips() {
        let dir = tempfile::tempdir().unwrap();
        let file = beside_keys(&dir.path().join("keys"), NodeId(3));
        assert_eq!(Founded::read(&file), None);
        for mount in [None, Some(PathBuf::from("/srv/a \"disk\""))] {
            let record = Founded {
                cluster: "west".into(),
                cluster_id: "7".repeat(32),
                key: "SHA256:x".into(),
                data: "/srv/a \"disk\"/3".into(),
                mount,
            };
            record.write(&file).unwrap();
            assert_eq!(Founded::read(&file), Some(record));
        }
        fs::write(&file, "half of a").unwrap();
        assert_eq!(Founded::read(&file), None);
    }

    #[test]
    fn a_directory_that_is_mounted_on_itself_is_no_disk() {
        let mounts = "1 1 8:1 / /\n2 1 8:1 /var/x /var/x\n3 1 8:2 /@ /srv\n4 3 8:2 /@/x /srv/x\n\
                      5 1 8:1 /other /bound\n6 1 8:3 /data /data\n";
        for (path, disk) in
            [("/var/x/1", "/"), ("/srv/x/1", "/srv"), ("/bound/1", "/bound"), ("/data/1", "/data")]
        {
            assert_eq!(mount_among(mounts, Path::new(path)).unwrap(), Path::new(disk));
        }
    }

    #[test]
    fn a_path_is_on_the_mount_that_is_nearest() {
        let mounts = "1 0 8:1 / / rw - ext4 /dev/a rw\n2 1 8:2 / /srv/my\\040disk rw - ext4 /dev/b rw\n\
                      3 1 8:3 / /srv/my rw - ext4 /dev/c rw\n";
        let of = |path: &str| mount_among(mounts, Path::new(path)).unwrap();
        assert_eq!(of("/srv/my disk/west/1"), Path::new("/srv/my disk"));
        assert_eq!(of("/srv/my/west"), Path::new("/srv/my"));
        assert_eq!(of("/srv/mydisk"), Path::new("/"));
    }
}
