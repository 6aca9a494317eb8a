//! A device: a directory of one user on this machine, held by one process at a time.

use crate::convert::{Convert, convert};
use crate::error::ClientError;
use crate::frames::DeviceCertificate;
use crate::key::DeviceKey;
use crate::outbox::Outbox;
use crate::shared::{ClusterId, ConversationId, DeviceId, Seq};
use crate::unnamed::{Recent, StartPositions};
use bytes::Bytes;
use rustchat_client_core as inner;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};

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
    inner: inner::device::Device,
}

// A panic leaves the data behind its locks usable.
impl UnwindSafe for Device {}
impl RefUnwindSafe for Device {}

impl Convert<Device> for inner::device::Device {
    fn convert(self) -> Device {
        Device {
            id: self.id,
            cluster: self.cluster,
            generation: self.generation,
            token: self.token.clone(),
            key: self.key.clone().convert(),
            certificate: self.certificate.clone().convert(),
            have: self.positions.clone().convert(),
            inner: self,
        }
    }
}

impl Device {
    /// A program may have set the public fields, so they are copied in both directions.
    fn change<T>(&mut self, change: impl FnOnce(&mut inner::device::Device) -> T) -> T {
        self.inner.id = self.id;
        self.inner.cluster = self.cluster;
        self.inner.generation = self.generation;
        self.inner.token = self.token.clone();
        self.inner.key = self.key.clone().convert();
        self.inner.certificate = self.certificate.clone().convert();
        self.inner.positions = self.have.clone().convert();
        let result = change(&mut self.inner);
        self.id = self.inner.id;
        self.cluster = self.inner.cluster;
        self.generation = self.inner.generation;
        self.token = self.inner.token.clone();
        self.key = self.inner.key.clone().convert();
        self.certificate = self.inner.certificate.clone().convert();
        self.have = self.inner.positions.clone().convert();
        result
    }

    /// The users who have a device in this state directory, in order of their names.
    ///
    /// # Errors
    /// The directory cannot be read.
    pub fn users(state: &Path) -> io::Result<Vec<String>> {
        inner::device::Device::users(state)
    }

    /// An in-memory device, which is lost when the process exits.
    #[must_use]
    pub fn memory(id: Option<DeviceId>) -> (Self, Outbox) {
        inner::device::Device::memory(id).convert()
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
        inner::device::Device::take(state, user, cluster).convert()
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
        inner::device::Device::take_for(state, user, cluster, reader).convert()
    }

    /// Deletes a device that no process holds.
    ///
    /// # Errors
    /// The device is in use, or cannot be deleted.
    pub fn remove(dir: &Path) -> Result<(), ClientError> {
        inner::device::Device::remove(dir).convert()
    }

    /// Lists the devices of `user` below `state` without taking any.
    ///
    /// # Errors
    /// The directories cannot be read.
    pub fn look(state: &Path, user: &str) -> Result<Vec<Found>, ClientError> {
        inner::device::Device::list(state, user).convert()
    }

    /// Leaves a cluster: from now on its free devices are used only if its ID is named.
    ///
    /// # Errors
    /// The files cannot be written.
    pub fn leave(state: &Path, user: &str, cluster: ClusterId) -> io::Result<()> {
        inner::device::Device::leave(state, user, cluster)
    }

    /// Saves the cluster that the device belongs to, and its generation.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn bind(&mut self, cluster: ClusterId, generation: u64, name: &str) -> io::Result<()> {
        self.change(|device| device.bind(cluster, generation, name))
    }

    /// Gives the device a new identity that no cluster knows yet.
    ///
    /// # Errors
    /// The files cannot be written.
    pub fn renew(&mut self) -> io::Result<()> {
        self.change(|device| device.renew())
    }

    /// Saves the token, readable only by this user, or deletes it.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn set_token(&mut self, token: Option<Bytes>) -> io::Result<()> {
        self.change(|device| device.set_token(token))
    }

    /// Opens the cache of recent conversations. If this device has none, it copies the newest one
    /// of the user's other devices. `found_by` describes how the cluster is searched for.
    pub fn open_recent(&mut self, found_by: String) -> Option<Recent> {
        self.change(|device| device.open_recent(Some(found_by))).convert()
    }

    /// Saves positions and recent conversations that changed since the last call. Errors are only
    /// logged.
    pub fn keep_up(&mut self) {
        self.change(|device| device.save_changes());
    }

    /// Saves the positions up to which messages were printed.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save_have(&mut self, positions: BTreeMap<ConversationId, u64>) -> io::Result<()> {
        self.change(|device| device.save_positions(positions.convert()))
    }

    /// Sets the start position of each conversation. Positions that the device already has take
    /// precedence.
    pub fn begin_at(&mut self, positions: BTreeMap<ConversationId, u64>) {
        self.change(|device| device.begin_at(positions.convert()));
    }

    /// Resets the positions to where this process began: what was printed since then belongs to an
    /// earlier generation of the cluster.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn forget_printed(&mut self) -> io::Result<()> {
        self.change(|device| device.reset_positions())
    }

    /// Saves the positions up to which messages were printed or read.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn keep_seen(&mut self) -> io::Result<()> {
        self.change(|device| device.write_positions())
    }

    /// Saves pending changes and lets another process take the device.
    pub fn release(&mut self) {
        self.change(|device| device.release());
    }

    /// Records that the user has read a conversation up to this sequence number on this device.
    pub fn see(&mut self, id: ConversationId, seq: u64) {
        self.change(|device| device.record_read(id, Seq(seq)));
    }

    /// Saves the server addresses (`host:port`) of the device's cluster.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn keep_servers(&mut self, servers: &[String]) -> io::Result<()> {
        self.change(|device| device.save_servers(servers))
    }

    /// Records that the next cluster of this new device replaces the cluster `known`.
    pub fn follow(&mut self, known: ClusterId) {
        self.change(|device| device.follow(known));
    }

    /// Saves the certificate issued by the device's cluster.
    ///
    /// # Errors
    /// It does not fail: a certificate that cannot be saved is requested again by the next process.
    pub fn set_certificate(&mut self, certificate: DeviceCertificate) -> io::Result<()> {
        self.change(|device| device.set_certificate(certificate.convert()));
        Ok(())
    }

    /// The device's certificate, if it matches the current cluster, ID and key.
    #[must_use]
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
    #[must_use]
    pub fn unsent_file(&self) -> Option<PathBuf> {
        self.inner.directory().map(|directory| directory.join("outbox.journal"))
    }

    /// Positions at which this device continues, regardless of what the user has read elsewhere.
    #[must_use]
    pub fn places(&self) -> StartPositions {
        StartPositions { at: self.have.clone(), complete: self.inner.start_positions().complete }
    }

    /// Positions up to which messages count as read because a device on this machine has printed
    /// them. The servers may not know that yet.
    #[must_use]
    pub fn read_here(&self) -> BTreeMap<ConversationId, u64> {
        self.inner.with_read_elsewhere(self.have.clone().convert()).convert()
    }

    /// Deletes the cache of recent conversations.
    ///
    /// # Errors
    /// The file cannot be deleted.
    pub fn remove_recent(&self) -> io::Result<()> {
        self.inner.remove_recent()
    }

    /// True if the device outlives the process.
    #[must_use]
    pub const fn is_kept(&self) -> bool {
        self.inner.is_persistent()
    }

    /// Sets whether the directory is deleted when the device is released.
    pub const fn set_delete_on_release(&mut self, delete_on_release: bool) {
        self.inner.set_delete_on_release(delete_on_release);
    }

    /// Why the directory could not be deleted, if that failed.
    #[must_use]
    pub const fn left(&self) -> Option<&io::Error> {
        self.inner.delete_error()
    }

    /// True if the device is used only when its cluster is named by ID.
    #[must_use]
    pub const fn is_aside(&self) -> bool {
        self.inner.is_aside()
    }

    #[deprecated(since = "0.2.0", note = "renamed to `set_delete_on_release`")]
    pub const fn doom(&mut self, doomed: bool) {
        self.set_delete_on_release(doomed);
    }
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

convert!(struct Found <- inner::device::DeviceSummary {
    dir, held = is_held, known = has_token, unsent,
});

/// The cluster that the user used last, kept for the next process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Known {
    /// ID of the cluster, in hexadecimal.
    pub cluster: String,
    pub name: String,
    /// `host:port` of its servers.
    pub servers: Vec<String>,
}

convert!(struct Known = inner::device::LastCluster {
    cluster, name, servers,
} and { ..Default::default() });

impl Known {
    /// Loads the cluster that `user` used last. A damaged file counts as missing.
    #[must_use]
    pub fn load(state: &Path, user: &str) -> Option<Self> {
        inner::device::LastCluster::load(state, user).convert()
    }

    /// Saves the cluster for the next process.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save(&self, state: &Path, user: &str) -> io::Result<()> {
        self.clone().convert().save(state, user)
    }

    /// Like [`Known::save`], but only logs errors such as a full disk.
    pub fn keep(&self, state: &Path, user: &str) {
        self.clone().convert().save_or_log(state, user);
    }
}

/// A cluster for which the user has a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Used {
    pub cluster: ClusterId,
    pub name: String,
    /// `host:port` of its servers.
    pub servers: Vec<String>,
    inner: inner::device::UsedCluster,
}

impl Convert<Used> for inner::device::UsedCluster {
    fn convert(self) -> Used {
        Used {
            cluster: self.cluster,
            name: self.name.clone(),
            servers: self.servers.clone(),
            inner: self,
        }
    }
}

impl Used {
    /// Lists the clusters of the devices of `user` below `state`, in the order of the devices.
    /// Takes no device.
    #[must_use]
    pub fn all(state: &Path, user: &str) -> Vec<Self> {
        inner::device::UsedCluster::all(state, user).convert()
    }

    /// The user's home cluster if none is named: that of their first device.
    #[must_use]
    pub fn home(all: &[Self]) -> Option<&Self> {
        all.iter().find(|used| !used.inner.aside)
    }

    /// True if `named`, a name or an ID, means this cluster.
    #[must_use]
    pub fn is(&self, named: &str) -> bool {
        self.inner.is(named)
    }
}
