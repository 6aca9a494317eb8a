//! Which clusters a user's devices belong to, and which device may be used for which cluster.
//! Messages written for one cluster are never sent to another.

use super::Device;
use super::files::{Durability, json, read_json, replace};
use super::identity::{ClusterBinding, StoredIdentity};
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use std::io;
use std::path::Path;

/// A cluster for which the user has a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UsedCluster {
    pub cluster: ClusterId,
    pub name: String,
    /// `host:port` of its servers.
    pub servers: Vec<String>,
    /// Its servers are at several sites.
    pub far_apart: bool,
    former: Vec<String>,
    /// It is used only when it is named by its ID.
    pub aside: bool,
}

impl UsedCluster {
    /// Lists the clusters of the devices of `user` below `state`, in the order of the devices.
    /// Takes no device.
    pub fn all(state: &Path, user: &str) -> Vec<Self> {
        Self::below(&state.join(user).join("devices"))
    }

    pub(super) fn below(devices: &Path) -> Vec<Self> {
        let files = (1..=limits::DEVICES).map(|n| devices.join(n.to_string()).join("device.json"));
        let read = |file: &Path| read_json::<StoredIdentity>(file).ok().flatten();
        let read = files.filter(|file| file.exists()).filter_map(|file| read(&file));
        read.filter_map(|identity| {
            let ClusterBinding { cluster_name, former, servers, far_apart, aside } =
                identity.binding;
            let cluster = ClusterId::parse(&identity.cluster?)?;
            let name = cluster_name.unwrap_or_default();
            Some(Self { cluster, name, servers, far_apart, former, aside })
        })
        .collect()
    }

    /// The user's home cluster if none is named: that of their first device.
    pub fn home(all: &[Self]) -> Option<&Self> {
        all.iter().find(|used| !used.aside)
    }

    /// Whether this cluster was restored from a backup of `other`, and has taken its place.
    pub fn replaces(&self, other: ClusterId) -> bool {
        self.former.contains(&other.to_string())
    }

    /// True if `named`, a name or an ID, means this cluster.
    pub fn is(&self, named: &str) -> bool {
        match ClusterId::parse(named) {
            Some(id) => self.cluster == id,
            None => self.name == named && !self.aside,
        }
    }
}

/// The cluster for which a device is chosen.
pub(super) struct ClusterChoice<'a> {
    named: Option<&'a str>,
    home: Option<UsedCluster>,
}

impl<'a> ClusterChoice<'a> {
    /// `named` is a name or an ID; `None` means the user's home cluster.
    pub(super) fn new(devices: &Path, named: Option<&'a str>) -> Self {
        Self { named, home: UsedCluster::home(&UsedCluster::below(devices)).cloned() }
    }

    /// True if a device with this identity, which has this many waiting messages, may be used.
    pub(super) fn fits(&self, identity: Option<&StoredIdentity>, waiting: u64) -> bool {
        let bound = identity.and_then(|identity| Some((identity, identity.cluster.as_ref()?)));
        // Messages written before any cluster knew the device are meant for the home cluster.
        let Some((identity, cluster)) = bound else { return waiting == 0 || self.is_home() };
        match (self.named, &self.home) {
            (Some(named), home) => {
                let by_name = identity.binding.cluster_name.as_deref() == Some(named);
                let is_replaced =
                    |home: &UsedCluster| home.is(named) && home.former.contains(cluster);
                cluster == named
                    || (by_name && !identity.binding.aside)
                    || home.as_ref().is_some_and(is_replaced)
            }
            (None, Some(home)) => {
                let own = home.cluster.to_string();
                *cluster == own
                    || home.former.contains(cluster)
                    || (identity.binding.former.contains(&own) && !identity.binding.aside)
            }
            (None, None) => false,
        }
    }

    fn is_home(&self) -> bool {
        let is_home = |named: &str| self.home.as_ref().is_none_or(|home| home.is(named));
        self.named.is_none_or(is_home)
    }
}

impl ClusterBinding {
    /// Updates the binding of a device that joins `cluster`. `before` is its previous cluster.
    pub(super) fn to(
        mut self,
        cluster: ClusterId,
        name: &str,
        before: Option<ClusterId>,
        all: &[UsedCluster],
    ) -> Self {
        match before.filter(|before| *before != cluster) {
            Some(before) => self.former.push(before.to_string()),
            None if before.is_none() => {
                let home = UsedCluster::home(all);
                let other = |home: &&UsedCluster| home.name == name && home.cluster != cluster;
                let home = home.filter(other).map(|home| home.cluster.to_string());
                self.aside = home.is_some_and(|home| !self.former.contains(&home));
            }
            None => {}
        }
        self.cluster_name = Some(name.to_owned());
        self
    }
}

impl Device {
    /// Sets the cluster that the device belongs to from now on.
    pub(super) fn bind_to(&mut self, cluster: ClusterId, name: &str) {
        let devices = self.directory.as_ref().and_then(|directory| directory.dir.parent());
        let all = devices.map(UsedCluster::below).unwrap_or_default();
        self.binding = std::mem::take(&mut self.binding).to(cluster, name, self.cluster, &all);
    }

    /// Saves the server addresses (`host:port`) of the device's cluster.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save_servers(&mut self, servers: &[String]) -> io::Result<()> {
        self.save_sites(servers, self.binding.far_apart)
    }

    /// Like [`Device::save_servers`], with whether they are far apart.
    pub(crate) fn save_sites(&mut self, servers: &[String], far_apart: bool) -> io::Result<()> {
        if self.binding.servers == servers && self.binding.far_apart == far_apart {
            return Ok(());
        }
        self.binding.far_apart = far_apart;
        servers.clone_into(&mut self.binding.servers);
        self.save_identity()
    }

    /// Records that the next cluster of this new device replaces the cluster `former`.
    pub fn follow(&mut self, former: ClusterId) {
        self.binding.former.push(former.to_string());
    }

    /// True if the device is used only when its cluster is named by ID.
    pub const fn is_aside(&self) -> bool {
        self.binding.aside
    }

    pub(super) fn save_identity(&self) -> io::Result<()> {
        let Some(directory) = &self.directory else { return Ok(()) };
        let identity = StoredIdentity {
            device: self.id.to_string(),
            cluster: self.cluster.map(|c| c.to_string()),
            generation: self.generation,
            binding: self.binding.clone(),
        };
        // Saved twice, because the rest of the device is useless without its identity.
        replace(&directory.dir.join("device.json"), &json(&identity), Durability::Synced)?;
        replace(&directory.dir.join("device.bak"), &json(&identity), Durability::Synced)
    }
}
