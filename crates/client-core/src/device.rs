//! A device: a directory of one user on this machine, held by one process at a time. It stores the
//! device's ID, token and key, the messages without an outcome, and the positions up to which
//! messages were shown.
//!
//! ```text
//! <state>/<user>/known.json         the cluster used last, and its servers
//! <state>/<user>/devices/<n>/       lock  device.json  device.bak  token  key  certificate  outbox  outbox.journal  have.json  recent  reader  files/
//! ```

mod choose;
mod files;
mod home;
mod identity;

pub use choose::Found;
pub(super) use files::write_json;
pub use home::Used;

use super::inbox::StartPositions;
use super::key::DeviceKey;
use super::outbox::{self, Outbox};
use super::recent::Recent;
use bytes::Bytes;
use files::{Durability, json, read_json, replace};
use identity::ClusterBinding;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId};
use rustchat_wire::client::encode_server;
use rustchat_wire::message::{DeviceCertificate, ServerMsg};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// The file of messages without an outcome.
const OUTBOX: &str = "outbox";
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
    pub have: BTreeMap<ConversationId, u64>,
    /// `have` covers every conversation that existed when the device was last used.
    complete: bool,
    /// The positions at which this process started to receive messages, if known.
    start: Option<BTreeMap<ConversationId, u64>>,
    /// `have` has changed since it was last saved.
    positions_changed: bool,
    /// Positions up to which the user's other devices on this machine have printed messages.
    elsewhere: BTreeMap<ConversationId, u64>,
    /// Cache of the recent conversations.
    recent: Option<Recent>,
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

/// The cluster that the user used last, kept for the next process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Known {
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
            have: BTreeMap::new(),
            complete: false,
            start: None,
            positions_changed: false,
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
            recent.belongs_to(Some((cluster, generation)));
        }
        self.save_identity()
    }

    /// Gives the device a new identity that no cluster knows yet.
    ///
    /// # Errors
    /// The files cannot be written.
    pub fn renew(&mut self) -> io::Result<()> {
        self.id = random();
        if let Some(recent) = &self.recent {
            recent.forget();
        }
        self.renew_key()?;
        self.certificate = None;
        self.cluster = None;
        self.generation = None;
        self.set_token(None)?;
        self.save_have(BTreeMap::new())?;
        self.binding = ClusterBinding::default();
        self.save_identity()
    }

    fn renew_key(&mut self) -> io::Result<()> {
        let key = DeviceKey::generate()?;
        if let Some(directory) = &self.directory {
            replace(&directory.dir.join("key"), key.kept(), Durability::Synced)?;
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

    /// File of the messages without a send number, which exists only while it is needed. `None` for
    /// an in-memory device.
    pub fn unsent_file(&self) -> Option<PathBuf> {
        self.directory.as_ref().map(|directory| outbox::guarded(&directory.dir.join(OUTBOX)))
    }

    /// The directory with the copies of waiting files. `None` for an in-memory device.
    pub(crate) fn spool_directory(&self) -> Option<PathBuf> {
        self.directory.as_ref().map(|directory| directory.dir.join("files"))
    }

    /// Opens the cache of recent conversations. If this device has none, it copies the newest one
    /// of the user's other devices. `found_by` describes how the cluster is searched for.
    pub fn open_recent(&mut self, found_by: String) -> Option<Recent> {
        let path = self.directory.as_ref()?.dir.join(RECENT);
        if !path.exists() {
            files::copy_newest(&path);
        }
        let of = self.cluster.map(|cluster| (cluster, self.generation.unwrap_or(1)));
        self.recent = Some(Recent::open(&path, of, found_by));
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

    /// Saves positions and recent conversations that changed since the last call. Errors are only
    /// logged.
    pub fn keep_up(&mut self) {
        if self.positions_changed
            && let Err(error) = self.keep_seen()
        {
            tracing::warn!(event = "client.state", %error, "cannot save which messages were shown");
        }
        if let Some(recent) = &self.recent {
            recent.flush();
        }
    }

    /// True if the device outlives the process.
    pub const fn is_kept(&self) -> bool {
        self.directory.is_some()
    }

    /// Saves the certificate issued by the device's cluster.
    ///
    /// # Errors
    /// Currently none.
    pub fn set_certificate(&mut self, certificate: DeviceCertificate) -> io::Result<()> {
        if let Some(directory) = &self.directory {
            let message = ServerMsg::Certified { request: 0, certificate: certificate.clone() };
            let file = directory.dir.join("certificate");
            if let Err(error) = replace(&file, &encode_server(&message), Durability::Written) {
                // The next process requests a new one.
                tracing::warn!(event = "client.state", %error, "cannot save the certificate");
            }
        }
        self.certificate = Some(certificate);
        Ok(())
    }

    /// Saves the positions up to which messages were printed.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save_have(&mut self, positions: BTreeMap<ConversationId, u64>) -> io::Result<()> {
        if positions.is_empty() {
            self.complete = false;
            self.start = None;
        }
        self.have = positions;
        self.keep_seen()
    }

    /// Sets the start position of each conversation. Positions that the device already has take
    /// precedence.
    pub fn begin_at(&mut self, positions: BTreeMap<ConversationId, u64>) {
        if std::mem::replace(&mut self.complete, true) {
            return;
        }
        for (id, seq) in positions {
            self.have.entry(id).or_insert(seq);
        }
        self.start = Some(self.have.clone());
        self.positions_changed = true;
        self.keep_up();
    }

    /// Resets the positions to where this process began: what was printed since then belongs to an
    /// earlier generation of the cluster.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn forget_printed(&mut self) -> io::Result<()> {
        self.complete = self.start.is_some();
        self.have = self.start.clone().unwrap_or_default();
        self.keep_seen()
    }

    /// Records that the user has read a conversation up to this sequence number on this device.
    pub fn see(&mut self, id: ConversationId, seq: u64) {
        let known = self.have.entry(id).or_default();
        self.positions_changed |= *known < seq;
        *known = (*known).max(seq);
    }

    /// Saves the positions up to which messages were printed or read.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn keep_seen(&mut self) -> io::Result<()> {
        self.positions_changed = false;
        let Some(directory) = &self.directory else { return Ok(()) };
        files::write_positions(&directory.dir.join("have.json"), &self.have, self.complete)
    }

    /// Positions at which this device continues, regardless of what the user has read elsewhere.
    pub fn places(&self) -> StartPositions {
        StartPositions { at: self.have.clone(), complete: self.complete }
    }

    /// Positions up to which messages count as read because a device on this machine has printed
    /// them. The servers may not know that yet.
    pub fn read_here(&self) -> BTreeMap<ConversationId, u64> {
        let mut read = self.have.clone();
        merge(&mut read, &self.elsewhere);
        read
    }

    /// Saves pending changes and lets another process take the device.
    pub fn release(&mut self) {
        self.keep_up();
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

    #[deprecated(since = "0.2.0", note = "renamed to `set_delete_on_release`")]
    pub const fn doom(&mut self, doomed: bool) {
        self.set_delete_on_release(doomed);
    }

    /// Why the directory could not be deleted, if that failed.
    pub const fn left(&self) -> Option<&io::Error> {
        self.delete_error.as_ref()
    }
}

impl Known {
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

    /// Like [`Known::save`], but only logs errors such as a full disk.
    pub fn keep(&self, state: &Path, user: &str) {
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
fn merge(positions: &mut BTreeMap<ConversationId, u64>, other: &BTreeMap<ConversationId, u64>) {
    for (id, seq) in other {
        let known = positions.entry(*id).or_default();
        *known = (*known).max(*seq);
    }
}

fn random() -> DeviceId {
    DeviceId(rand::random())
}
