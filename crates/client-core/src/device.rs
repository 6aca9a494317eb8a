//! A device: a directory of one user on this machine, held by one process at a time. It stores the
//! device's ID, token and key, the messages without an outcome, and the positions up to which
//! messages were shown.
//!
//! ```text
//! <state>/<user>/known.json         the cluster used last, and its servers
//! <state>/<user>/devices/<n>/       lock  device.json  device.bak  token  key  certificate  outbox  outbox.journal  have.json  restored.json  recent  reader  files/
//! ```

mod choose;
mod files;
mod home;
mod identity;
mod local;
mod restore;

pub use choose::DeviceSummary;
pub(super) use files::write_json;
pub use home::UsedCluster;
pub use local::LocalDevice;

use super::inbox::StartPositions;
use super::key::DeviceKey;
use super::outbox::Outbox;
use super::recent::RecentCache;
use crate::recent::Generation;
use bytes::Bytes;
use files::{Durability, json, read_json, replace};
use identity::ClusterBinding;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, Seq};
use rustchat_wire::message::DeviceCertificate;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// The file of messages without an outcome.
const OUTBOX: &str = "outbox";
/// The file of the positions up to which messages were printed or read.
const POSITIONS: &str = "have.json";
/// The file of recent conversations.
const RECENT: &str = "recent";

/// A device that this process holds.
#[derive(Debug)]
pub struct Device {
    pub id: DeviceId,
    /// The cluster that the device belongs to, if any.
    pub cluster: Option<ClusterId>,
    /// Cluster generation in which the device was last used; `None` means the first.
    pub generation: Option<u64>,
    /// Proves the device's identity at login.
    pub token: Option<Bytes>,
    /// Key pair of the device; `None` if none could be created.
    pub key: Option<DeviceKey>,
    /// Certificate from the device's cluster, for use with other clusters.
    pub certificate: Option<DeviceCertificate>,
    /// Highest sequence number that was printed or read, per conversation.
    pub positions: BTreeMap<ConversationId, Seq>,
    /// `positions` covers every conversation that existed when the device was last used.
    complete: bool,
    /// The positions at which this process started to receive messages, if known.
    start: Option<BTreeMap<ConversationId, Seq>>,
    /// `positions` has changed since it was last saved.
    positions_changed: bool,
    /// Set if this process has learned of a restore.
    printed_before: Option<PrintedBefore>,
    /// Positions up to which the user's other devices on this machine have printed messages.
    elsewhere: BTreeMap<ConversationId, Seq>,
    /// Cache of the recent conversations.
    recent: Option<RecentCache>,
    binding: ClusterBinding,
    directory: Option<DeviceDirectory>,
    /// Delete the directory when the device is released.
    delete_on_release: bool,
    /// Why the directory could not be deleted.
    delete_error: Option<io::Error>,
}

/// The device's directory. Dropping it releases the lock.
#[derive(Debug)]
struct DeviceDirectory {
    dir: PathBuf,
    #[expect(dead_code, reason = "holds the lock")]
    lock: File,
}

/// The messages that a device had printed before a restore.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PrintedBefore {
    /// The last printed sequence number, per conversation.
    pub positions: BTreeMap<ConversationId, Seq>,
    /// Time of the restore, in milliseconds of UNIX time.
    pub began_ms: u64,
    /// When the positions were last saved, by this machine's clock. Never after `began_ms`.
    pub saved_ms: u64,
}

/// The cluster that the user used last, kept for the next process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastCluster {
    /// ID of the cluster, in hexadecimal.
    pub cluster: String,
    pub name: String,
    /// `host:port` of its servers.
    pub servers: Vec<String>,
}

impl Device {
    /// The users who have a device in this state directory, in order of their names.
    ///
    /// # Errors
    /// The directory cannot be read.
    pub fn users(state: &Path) -> io::Result<Vec<String>> {
        let entries = match fs::read_dir(state) {
            Err(why) if why.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries?,
        };
        let mut users = Vec::new();
        for entry in entries {
            let entry = entry?;
            if entry.path().join("devices").is_dir() {
                users.extend(entry.file_name().into_string().ok());
            }
        }
        users.sort();
        Ok(users)
    }

    /// An in-memory device, which is lost when the process exits.
    pub fn memory(id: Option<DeviceId>) -> (Self, Outbox) {
        let device = Self {
            id: id.unwrap_or_else(random),
            cluster: None,
            generation: None,
            token: None,
            key: DeviceKey::generate().ok(),
            certificate: None,
            positions: BTreeMap::new(),
            complete: false,
            start: None,
            positions_changed: false,
            printed_before: None,
            elsewhere: BTreeMap::new(),
            recent: None,
            binding: ClusterBinding::default(),
            directory: None,
            delete_on_release: false,
            delete_error: None,
        };
        (device, Outbox::memory(id.is_none()))
    }

    /// Saves the cluster that the device belongs to, and its generation.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn bind(&mut self, cluster: ClusterId, generation: u64, name: &str) -> io::Result<()> {
        self.bind_to(cluster, name);
        self.cluster = Some(cluster);
        self.generation = Some(generation);
        if let Some(recent) = &self.recent {
            recent.belongs_to(Some(Generation { cluster, number: generation }));
        }
        self.save_identity()
    }

    /// Gives the device a new identity that no cluster knows yet.
    ///
    /// # Errors
    /// The files cannot be written.
    pub fn renew(&mut self) -> io::Result<()> {
        self.renew_key()?;
        self.binding = ClusterBinding::default();
        self.renew_id()
    }

    /// Like [`Self::renew`], but keeps the key, by which a restored cluster recognizes the device.
    pub(crate) fn renew_id(&mut self) -> io::Result<()> {
        self.id = random();
        if let Some(recent) = &self.recent {
            recent.forget();
        }
        self.certificate = None;
        self.cluster = None;
        self.generation = None;
        self.set_token(None)?;
        self.save_positions(BTreeMap::new())?;
        // The user's other devices on this machine may still belong to a former cluster.
        let former = std::mem::take(&mut self.binding.former);
        self.binding = ClusterBinding { former, ..ClusterBinding::default() };
        self.save_identity()
    }

    fn renew_key(&mut self) -> io::Result<()> {
        let key = DeviceKey::generate()?;
        if let Some(directory) = &self.directory {
            replace(&directory.dir.join("key"), key.pkcs8(), Durability::Synced)?;
        }
        self.key = Some(key);
        Ok(())
    }

    /// Saves the token, readable only by this user, or deletes it.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn set_token(&mut self, token: Option<Bytes>) -> io::Result<()> {
        if let Some(directory) = &self.directory {
            let file = directory.dir.join("token");
            match &token {
                Some(token) => replace(&file, hex::encode(token).as_bytes(), Durability::Synced)?,
                None if file.exists() => fs::remove_file(file)?,
                None => {}
            }
        }
        self.token = token;
        Ok(())
    }

    /// The device's certificate, if it matches the current cluster, ID and key.
    pub fn valid_certificate(&self) -> Option<&DeviceCertificate> {
        let key = self.key.as_ref().map(DeviceKey::public);
        self.certificate.as_ref().filter(|certificate| {
            Some(certificate.cluster) == self.cluster
                && certificate.device == self.id
                && Some(certificate.key) == key
        })
    }

    /// `None` for an in-memory device.
    pub fn directory(&self) -> Option<&Path> {
        self.directory.as_ref().map(|directory| directory.dir.as_path())
    }

    /// The directory with the copies of waiting files. `None` for an in-memory device.
    pub(crate) fn spool_directory(&self) -> Option<PathBuf> {
        self.directory.as_ref().map(|directory| directory.dir.join("files"))
    }

    /// Opens the cache of recent conversations. If this device has none, it copies the newest one
    /// of the user's other devices. For `found_by`, see [`RecentCache::open`].
    pub fn open_recent(&mut self, found_by: Option<String>) -> Option<RecentCache> {
        let path = self.directory.as_ref()?.dir.join(RECENT);
        if !path.exists() {
            files::copy_newest(&path);
        }
        let number = self.generation.unwrap_or(1);
        let generation = self.cluster.map(|cluster| Generation { cluster, number });
        self.recent = Some(RecentCache::open(&path, generation, found_by));
        self.recent.clone()
    }

    /// Deletes the cache of recent conversations.
    ///
    /// # Errors
    /// The file cannot be deleted.
    pub fn remove_recent(&self) -> io::Result<()> {
        let Some(directory) = &self.directory else { return Ok(()) };
        match fs::remove_file(directory.dir.join(RECENT)) {
            Err(why) if why.kind() != io::ErrorKind::NotFound => Err(why),
            _ => Ok(()),
        }
    }

    /// Erases the user's recent conversations in this device's cluster. That includes the caches of
    /// the user's other devices on this machine, since the next process may take any of them.
    pub(crate) fn erase_recent(&self) {
        let (Some(devices), Some(cluster)) =
            (self.directory().and_then(Path::parent), self.cluster)
        else {
            return;
        };
        for file in files::newest_first(devices, RECENT) {
            if RecentCache::peek(&file, cluster).is_some()
                && let Err(error) = fs::remove_file(file)
            {
                tracing::warn!(event = "client.recent", %error, "cannot erase the recent messages");
            }
        }
        if let Some(recent) = &self.recent {
            recent.forget();
        }
    }

    /// Saves positions and recent conversations that changed since the last call. Errors are only
    /// logged.
    pub fn save_changes(&mut self) {
        if self.positions_changed
            && let Err(error) = self.write_positions()
        {
            tracing::warn!(event = "client.state", %error, "cannot save which messages were shown");
        }
        if let Some(recent) = &self.recent {
            recent.flush();
        }
    }

    /// True if the device outlives the process.
    pub const fn is_persistent(&self) -> bool {
        self.directory.is_some()
    }

    /// Saves the certificate issued by the device's cluster.
    pub fn set_certificate(&mut self, certificate: DeviceCertificate) {
        if let Some(dir) = self.directory()
            && let Err(error) =
                replace(&dir.join("certificate"), &certificate.encode(), Durability::Written)
        {
            // The next process requests a new one.
            tracing::warn!(event = "client.state", %error, "cannot save the certificate");
        }
        self.certificate = Some(certificate);
    }

    /// Saves the positions up to which messages were printed.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save_positions(&mut self, positions: BTreeMap<ConversationId, Seq>) -> io::Result<()> {
        if positions.is_empty() {
            self.complete = false;
            self.start = None;
        }
        self.positions = positions;
        self.write_positions()
    }

    /// Sets the start position of each conversation. Positions that the device already has take
    /// precedence.
    pub fn begin_at(&mut self, positions: BTreeMap<ConversationId, Seq>) {
        if std::mem::replace(&mut self.complete, true) {
            return;
        }
        for (id, seq) in positions {
            self.positions.entry(id).or_insert(seq);
        }
        self.start = Some(self.positions.clone());
        self.positions_changed = true;
        self.save_changes();
    }

    /// Resets the positions to where this process began: what was printed since then belongs to an
    /// earlier generation of the cluster.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn reset_positions(&mut self) -> io::Result<()> {
        self.complete = self.start.is_some();
        self.positions = self.start.clone().unwrap_or_default();
        self.write_positions()
    }

    /// Records that the user has read a conversation up to this sequence number on this device.
    pub fn record_read(&mut self, id: ConversationId, seq: Seq) {
        let position = self.positions.entry(id).or_default();
        self.positions_changed |= *position < seq;
        *position = (*position).max(seq);
    }

    /// Saves the positions up to which messages were printed or read.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn write_positions(&mut self) -> io::Result<()> {
        self.positions_changed = false;
        let Some(directory) = &self.directory else { return Ok(()) };
        files::write_positions(&directory.dir.join(POSITIONS), &self.positions, self.complete)
    }

    /// Positions at which this device continues, regardless of what the user has read elsewhere.
    pub fn start_positions(&self) -> StartPositions {
        // Until they are rewound after a restore, the positions may be ahead of what was printed.
        if self.printed_before().is_some() {
            return StartPositions::default();
        }
        StartPositions { at: self.positions.clone(), complete: self.complete }
    }

    /// Raises positions to what the user's other devices on this machine have printed. That counts
    /// as read, although the servers may not know it yet.
    pub fn with_read_elsewhere(
        &self,
        mut positions: BTreeMap<ConversationId, Seq>,
    ) -> BTreeMap<ConversationId, Seq> {
        merge(&mut positions, &self.elsewhere);
        positions
    }

    /// Saves pending changes and lets another process take the device.
    pub fn release(&mut self) {
        self.save_changes();
        if let Some(recent) = self.recent.take() {
            recent.close();
        }
        // Hold the lock until the files are deleted.
        if let Some(directory) = self.directory.take()
            && self.delete_on_release
        {
            self.delete_error = fs::remove_dir_all(&directory.dir).err();
        }
    }

    /// Sets whether the directory is deleted when the device is released.
    pub const fn set_delete_on_release(&mut self, delete_on_release: bool) {
        self.delete_on_release = delete_on_release;
    }

    /// Why the directory could not be deleted, if that failed.
    pub const fn delete_error(&self) -> Option<&io::Error> {
        self.delete_error.as_ref()
    }
}

impl LastCluster {
    /// Loads the cluster that `user` used last. A damaged file counts as missing.
    pub fn load(state: &Path, user: &str) -> Option<Self> {
        read_json(&state.join(user).join("known.json")).ok().flatten()
    }

    /// Saves the cluster for the next process.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save(&self, state: &Path, user: &str) -> io::Result<()> {
        replace(&state.join(user).join("known.json"), &json(self), Durability::Written)
    }

    /// Like [`LastCluster::save`], but only logs errors such as a full disk.
    pub fn save_or_log(&self, state: &Path, user: &str) {
        if let Err(error) = self.save(state, user) {
            tracing::warn!(event = "client.state", %error, "cannot save the known cluster");
        }
    }
}

/// The caches of recent conversations of a user's devices, the newest first.
pub(super) fn recent_files(state: &Path, user: &str) -> Vec<PathBuf> {
    files::newest_first(&state.join(user).join("devices"), RECENT)
}

/// Keeps the greater sequence number of each conversation.
pub(super) fn merge(
    positions: &mut BTreeMap<ConversationId, Seq>,
    other: &BTreeMap<ConversationId, Seq>,
) {
    for (id, seq) in other {
        let position = positions.entry(*id).or_default();
        *position = (*position).max(*seq);
    }
}

fn random() -> DeviceId {
    DeviceId(rand::random())
}
