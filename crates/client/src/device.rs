//! A device: a directory of one user on this machine, held by one process at a time. It stores the
//! device's ID, token and key, the messages without an outcome, and the positions up to which
//! messages were shown.
//!
//! ```text
//! <state>/<user>/known.json         the cluster used last, and its servers
//! <state>/<user>/devices/<n>/       lock  device.json  device.bak  token  key  certificate  outbox  unsent  have.json  recent  reader
//! ```

mod choose;
mod files;
mod home;

pub(super) use files::write_json;
pub use home::Used;

use super::ClientError;
use super::inbox::StartPositions;
use super::key::DeviceKey;
use super::outbox::Outbox;
use super::recent::Recent;
use super::unsent::Unsent;
use bytes::Bytes;
use choose::Candidate;
use files::{Durability, hex, json, read, read_json, replace};
use home::ClusterBinding;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId};
use rustchat_wire::client::encode_server;
use rustchat_wire::message::{DeviceCertificate, ServerMsg};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// The file of messages that wait for a send number.
const UNSENT: &str = "unsent";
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
    begun: Option<BTreeMap<ConversationId, u64>>,
    /// `have` has changed since it was last saved.
    seen: bool,
    /// Positions up to which the user's other devices on this machine have printed messages.
    elsewhere: BTreeMap<ConversationId, u64>,
    /// Cache of the recent conversations.
    recent: Option<Recent>,
    tie: ClusterBinding,
    place: Option<DeviceDirectory>,
    /// Delete the directory when the device is released.
    delete_on_release: bool,
    /// Why the directory could not be deleted.
    left: Option<io::Error>,
}

/// The device's directory. Dropping it releases the lock.
#[derive(Debug)]
struct DeviceDirectory {
    dir: PathBuf,
    #[expect(dead_code, reason = "holds the lock")]
    lock: File,
}

/// A device of this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    pub dir: PathBuf,
    /// Another process holds the device. Its token and messages are unknown then.
    pub held: bool,
    /// The device has a token.
    pub known: bool,
    /// Number of messages without an outcome.
    pub unsent: u64,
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

#[derive(Debug, Serialize, Deserialize)]
struct Identity {
    device: String,
    #[serde(default)]
    cluster: Option<String>,
    #[serde(default)]
    generation: Option<u64>,
    #[serde(flatten)]
    tie: ClusterBinding,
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
    #[must_use]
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
            begun: None,
            seen: false,
            elsewhere: BTreeMap::new(),
            recent: None,
            tie: ClusterBinding::default(),
            place: None,
            delete_on_release: false,
            left: None,
        };
        (device, Outbox::memory(id.is_none()))
    }

    /// Takes a free device of `user` below `state`: the first with unfinished messages, otherwise
    /// the first, otherwise a new one. With `cluster` (a name or ID), only devices of that cluster.
    ///
    /// # Errors
    /// The directories cannot be used, or every device is in use.
    pub fn take(
        state: &Path,
        user: &str,
        cluster: Option<&str>,
    ) -> Result<(Self, Outbox), ClientError> {
        Self::take_for(state, user, cluster, None)
    }

    /// Like [`Device::take`]. A `reader` gets the device that it had last time. Other processes
    /// prefer a device without a reader.
    ///
    /// # Errors
    /// The directories cannot be used, or every device is in use.
    pub fn take_for(
        state: &Path,
        user: &str,
        cluster: Option<&str>,
        reader: Option<&str>,
    ) -> Result<(Self, Outbox), ClientError> {
        let devices = state.join(user).join("devices");
        choose::take(&devices, cluster, reader).map_err(|why| ClientError::State(why.to_string()))
    }

    /// Opens a device that this process has locked.
    fn open(candidate: Candidate) -> io::Result<(Self, Outbox)> {
        let Candidate { place, identity, .. } = candidate;
        let dir = place.dir.clone();
        let id = identity.as_ref().and_then(|i| DeviceId::parse(&i.device));
        let (have, complete) = files::read_have(&dir.join("have.json"))?;
        let mut device = Self {
            id: id.unwrap_or_else(random),
            generation: identity.as_ref().and_then(|i| i.generation),
            tie: identity.as_ref().map(|i| i.tie.clone()).unwrap_or_default(),
            cluster: identity.and_then(|i| ClusterId::parse(&i.cluster?)),
            token: files::read_token(&dir.join("token"))?,
            key: Some(files::read_key(&dir.join("key"))?),
            certificate: read(&dir.join("certificate"))?.and_then(files::parse_certificate),
            have,
            complete,
            begun: None,
            seen: false,
            elsewhere: BTreeMap::new(),
            recent: None,
            place: Some(place),
            delete_on_release: false,
            left: None,
        };
        let outbox = dir.join("outbox");
        if id.is_none() {
            // Send numbers belong to a device ID. Without the ID nobody can tell which messages
            // were sent.
            device.token = None;
            (device.have, device.complete) = (BTreeMap::new(), false);
            let left = Outbox::left_in(&outbox)?;
            Unsent::fail_all(&dir.join(UNSENT), left)?;
            if outbox.exists() {
                fs::rename(&outbox, dir.join("outbox.orphaned"))?;
            }
            device.save_identity()?;
        }
        let outbox = Outbox::open_of(&outbox, device.id)?;
        Ok((device, outbox))
    }

    /// Saves the cluster that the device belongs to, and its generation.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn bind(&mut self, cluster: ClusterId, generation: u64, name: &str) -> io::Result<()> {
        self.tie_to(cluster, name);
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
        self.tie = ClusterBinding::default();
        self.save_identity()
    }

    fn renew_key(&mut self) -> io::Result<()> {
        let key = DeviceKey::generate()?;
        if let Some(place) = &self.place {
            replace(&place.dir.join("key"), key.kept(), Durability::Synced)?;
        }
        self.key = Some(key);
        Ok(())
    }

    /// Saves the token, readable only by this user, or deletes it.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn set_token(&mut self, token: Option<Bytes>) -> io::Result<()> {
        if let Some(place) = &self.place {
            let file = place.dir.join("token");
            match &token {
                Some(token) => replace(&file, &hex(token), Durability::Synced)?,
                None if file.exists() => fs::remove_file(file)?,
                None => {}
            }
        }
        self.token = token;
        Ok(())
    }

    /// The device's certificate, if it matches the current cluster, ID and key.
    #[must_use]
    pub fn valid_certificate(&self) -> Option<&DeviceCertificate> {
        let key = self.key.as_ref().map(DeviceKey::public);
        self.certificate.as_ref().filter(|said| {
            Some(said.cluster) == self.cluster && said.device == self.id && Some(said.key) == key
        })
    }

    /// File of the messages without a send number; `None` for an in-memory device.
    #[must_use]
    pub fn unsent_file(&self) -> Option<PathBuf> {
        self.place.as_ref().map(|place| place.dir.join(UNSENT))
    }

    /// Opens the cache of recent conversations. If this device has none, it copies the newest one
    /// of the user's other devices. `found_by` describes how the cluster is searched for.
    pub fn open_recent(&mut self, found_by: String) -> Option<Recent> {
        let path = self.place.as_ref()?.dir.join(RECENT);
        if !path.exists() {
            choose::copy_newest(&path);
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
        let Some(place) = &self.place else { return Ok(()) };
        match fs::remove_file(place.dir.join(RECENT)) {
            Err(why) if why.kind() != io::ErrorKind::NotFound => Err(why),
            _ => Ok(()),
        }
    }

    /// Saves positions and recent conversations that changed since the last call. Errors are only
    /// logged.
    pub fn keep_up(&mut self) {
        if self.seen
            && let Err(error) = self.keep_seen()
        {
            tracing::warn!(event = "client.state", %error, "cannot save which messages were shown");
        }
        if let Some(recent) = &self.recent {
            recent.flush();
        }
    }

    /// True if the device outlives the process.
    #[must_use]
    pub const fn is_kept(&self) -> bool {
        self.place.is_some()
    }

    /// Saves the certificate issued by the device's cluster.
    ///
    /// # Errors
    /// Currently none.
    pub fn set_certificate(&mut self, certificate: DeviceCertificate) -> io::Result<()> {
        if let Some(place) = &self.place {
            let said = ServerMsg::Certified { request: 0, certificate: certificate.clone() };
            let file = place.dir.join("certificate");
            if let Err(error) = replace(&file, &encode_server(&said), Durability::Written) {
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
    pub fn save_have(&mut self, have: BTreeMap<ConversationId, u64>) -> io::Result<()> {
        if have.is_empty() {
            (self.complete, self.begun) = (false, None);
        }
        self.have = have;
        self.keep_seen()
    }

    /// Sets the start position of each conversation. Positions that the device already has take
    /// precedence.
    pub fn begin_at(&mut self, places: BTreeMap<ConversationId, u64>) {
        if std::mem::replace(&mut self.complete, true) {
            return;
        }
        for (id, seq) in places {
            self.have.entry(id).or_insert(seq);
        }
        self.begun = Some(self.have.clone());
        self.seen = true;
        self.keep_up();
    }

    /// Resets the positions to where this process began: what was printed since then belongs to an
    /// earlier generation of the cluster.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn forget_printed(&mut self) -> io::Result<()> {
        self.complete = self.begun.is_some();
        self.have = self.begun.clone().unwrap_or_default();
        self.keep_seen()
    }

    /// Records that the user has read a conversation up to this sequence number on this device.
    pub fn see(&mut self, id: ConversationId, seq: u64) {
        let known = self.have.entry(id).or_default();
        self.seen |= *known < seq;
        *known = (*known).max(seq);
    }

    /// Saves the positions up to which messages were printed or read.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn keep_seen(&mut self) -> io::Result<()> {
        self.seen = false;
        let Some(place) = &self.place else { return Ok(()) };
        files::write_have(&place.dir.join("have.json"), &self.have, self.complete)
    }

    /// Positions at which this device continues, regardless of what the user has read elsewhere.
    #[must_use]
    pub fn places(&self) -> StartPositions {
        StartPositions { at: self.have.clone(), complete: self.complete }
    }

    /// Positions up to which messages count as read because a device on this machine has printed
    /// them. The servers may not know that yet.
    #[must_use]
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
        if let Some(place) = self.place.take()
            && self.delete_on_release
        {
            self.left = fs::remove_dir_all(&place.dir).err();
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
    #[must_use]
    pub const fn left(&self) -> Option<&io::Error> {
        self.left.as_ref()
    }

    /// Deletes a device that no process holds.
    ///
    /// # Errors
    /// The device is in use, or cannot be deleted.
    pub fn remove(dir: &Path) -> Result<(), ClientError> {
        let failed = |why: String| ClientError::State(format!("{}: {why}", dir.display()));
        let found = Candidate::lock(dir).map_err(|why| failed(why.to_string()))?;
        let found = found.ok_or_else(|| failed("in use by another process".to_owned()))?;
        let (mut device, _) = Self::open(found).map_err(|why| failed(why.to_string()))?;
        device.set_delete_on_release(true);
        device.release();
        device.left().map_or(Ok(()), |why| Err(failed(why.to_string())))
    }

    /// Lists the devices of `user` below `state` without taking any.
    ///
    /// # Errors
    /// The directories cannot be read.
    pub fn look(state: &Path, user: &str) -> Result<Vec<Found>, ClientError> {
        choose::look(&state.join(user).join("devices"))
            .map_err(|why| ClientError::State(why.to_string()))
    }
}

impl Known {
    /// Loads the cluster that `user` used last. A damaged file counts as missing.
    #[must_use]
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

/// Keeps the greater sequence number of each conversation.
fn merge(have: &mut BTreeMap<ConversationId, u64>, other: &BTreeMap<ConversationId, u64>) {
    for (id, seq) in other {
        let known = have.entry(*id).or_default();
        *known = (*known).max(*seq);
    }
}

fn random() -> DeviceId {
    DeviceId(rand::random())
}
