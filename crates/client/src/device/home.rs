//! Which clusters a user's devices belong to, and which device may be used for which cluster.
//! Messages written for one cluster are never sent to another.

use super::choose::Candidate;
use super::files::{Durability, json, read_json, replace};
use super::{Device, Identity};
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::Path;

/// What a device remembers about its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ClusterBinding {
    #[serde(default)]
    pub cluster_name: Option<String>,
    /// IDs of earlier clusters that this one has replaced.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former: Vec<String>,
    /// `host:port` of its servers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub servers: Vec<String>,
    /// Use the device only if its cluster is named by ID: the user has left the cluster, or has
    /// devices of another cluster with the same name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub aside: bool,
}

/// A cluster for which the user has a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Used {
    pub cluster: ClusterId,
    pub name: String,
    /// `host:port` of its servers.
    pub servers: Vec<String>,
    former: Vec<String>,
    aside: bool,
}

impl Used {
    /// Lists the clusters of the devices of `user` below `state`, in the order of the devices.
    /// Takes no device.
    #[must_use]
    pub fn all(state: &Path, user: &str) -> Vec<Self> {
        Self::below(&state.join(user).join("devices"))
    }

    pub(super) fn below(devices: &Path) -> Vec<Self> {
        let files = (1..=limits::DEVICES).map(|n| devices.join(n.to_string()).join("device.json"));
        let read = |file: &Path| read_json::<Identity>(file).ok().flatten();
        let read = files.filter(|file| file.exists()).filter_map(|file| read(&file));
        read.filter_map(|identity| {
            let ClusterBinding { cluster_name, former, servers, aside } = identity.tie;
            let cluster = ClusterId::parse(&identity.cluster?)?;
            Some(Self { cluster, name: cluster_name.unwrap_or_default(), servers, former, aside })
        })
        .collect()
    }

    /// The user's home cluster if none is named: that of their first device.
    #[must_use]
    pub fn home(all: &[Self]) -> Option<&Self> {
        all.iter().find(|used| !used.aside)
    }

    /// True if `named`, a name or an ID, means this cluster.
    #[must_use]
    pub fn is(&self, named: &str) -> bool {
        match ClusterId::parse(named) {
            Some(id) => self.cluster == id,
            None => self.name == named && !self.aside,
        }
    }
}

/// The cluster that a device is wanted for.
pub(super) struct ClusterChoice<'a> {
    named: Option<&'a str>,
    home: Option<Used>,
}

impl<'a> ClusterChoice<'a> {
    /// `named` is a name or an ID; `None` means the user's home cluster.
    pub(super) fn new(devices: &Path, named: Option<&'a str>) -> Self {
        Self { named, home: Used::home(&Used::below(devices)).cloned() }
    }

    /// True if a device with this identity, which has this many waiting messages, may be used.
    pub(super) fn fits(&self, identity: Option<&Identity>, waiting: u64) -> bool {
        let known = identity.and_then(|identity| Some((identity, identity.cluster.as_ref()?)));
        // Messages written before any cluster knew the device are meant for the home cluster.
        let Some((identity, cluster)) = known else { return waiting == 0 || self.is_home() };
        match (self.named, &self.home) {
            (Some(named), _) => {
                let by_name = identity.tie.cluster_name.as_deref() == Some(named);
                cluster == named || (by_name && !identity.tie.aside)
            }
            (None, Some(home)) => {
                let own = home.cluster.to_string();
                *cluster == own
                    || home.former.contains(cluster)
                    || (identity.tie.former.contains(&own) && !identity.tie.aside)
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
        all: &[Used],
    ) -> Self {
        match before.filter(|before| *before != cluster) {
            Some(before) => self.former.push(before.to_string()),
            None if before.is_none() => {
                let home = Used::home(all);
                let other = |home: &&Used| home.name == name && home.cluster != cluster;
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
    pub(super) fn tie_to(&mut self, cluster: ClusterId, name: &str) {
        let devices = self.place.as_ref().and_then(|place| place.dir.parent());
        let all = devices.map(Used::below).unwrap_or_default();
        self.tie = std::mem::take(&mut self.tie).to(cluster, name, self.cluster, &all);
    }

    /// Saves the server addresses (`host:port`) of the device's cluster.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn keep_servers(&mut self, servers: &[String]) -> io::Result<()> {
        if self.tie.servers == servers {
            return Ok(());
        }
        servers.clone_into(&mut self.tie.servers);
        self.save_identity()
    }

    /// Records that the next cluster of this new device replaces the cluster `known`.
    pub fn follow(&mut self, known: ClusterId) {
        self.tie.former.push(known.to_string());
    }

    /// True if the device is used only when its cluster is named by ID.
    #[must_use]
    pub const fn is_aside(&self) -> bool {
        self.tie.aside
    }

    /// Leaves a cluster: from now on its free devices are used only if its ID is named.
    ///
    /// # Errors
    /// The files cannot be written.
    pub fn leave(state: &Path, user: &str, cluster: ClusterId) -> io::Result<()> {
        let devices = state.join(user).join("devices");
        let dirs = (1..=limits::DEVICES).map(|n| devices.join(n.to_string()));
        for dir in dirs.filter(|dir| dir.is_dir()) {
            let Some(found) = Candidate::lock(&dir)? else { continue };
            let (mut device, _) = Self::open(found)?;
            if device.cluster == Some(cluster) {
                device.tie.aside = true;
                device.save_identity()?;
            }
        }
        Ok(())
    }

    pub(super) fn save_identity(&self) -> io::Result<()> {
        let Some(place) = &self.place else { return Ok(()) };
        let identity = Identity {
            device: self.id.to_string(),
            cluster: self.cluster.map(|c| c.to_string()),
            generation: self.generation,
            tie: self.tie.clone(),
        };
        // Saved twice, because the rest of the device is useless without its identity.
        replace(&place.dir.join("device.json"), &json(&identity), Durability::Synced)?;
        replace(&place.dir.join("device.bak"), &json(&identity), Durability::Synced)
    }
}
