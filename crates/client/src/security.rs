//! Which clusters a client trusts. The client remembers the keys of clusters, as ssh remembers host
//! keys.
//!
//! `<state>/clusters.json` has one entry for each cluster that was ever used from this machine.

use crate::convert::{Convert, convert};
use crate::error::ClientError;
use crate::shared::{ClusterId, Fingerprint};
use rustchat_client_core as inner;
use rustchat_net as net;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::Path;

/// TLS settings of a client's connections.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Security {
    /// Connect without TLS. Works only with servers that run without TLS, too.
    pub plain: bool,
    /// Key of the cluster, if known. Servers of other clusters are rejected.
    pub expected: Option<Fingerprint>,
    /// Accept the unknown key of a cluster on another machine without a comparison.
    pub trust_new: bool,
}

convert!(struct Security = net::security::Security {
    plain, expected, trust_new,
} and { ..Default::default() });

impl Security {
    /// TLS with servers of this cluster only; `None` allows any cluster.
    #[must_use]
    pub const fn of(expected: Option<Fingerprint>) -> Self {
        Self { plain: false, expected, trust_new: false }
    }

    /// Connections without TLS.
    pub const PLAIN: Self = Self { plain: true, expected: None, trust_new: false };

    /// Restricts the settings to the cluster with this key, if one is given.
    #[must_use]
    pub fn expecting(self, expected: Option<Fingerprint>) -> Self {
        Self { expected: expected.or(self.expected), ..self }
    }
}

/// A cluster whose key is remembered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pin {
    /// ID of the cluster, in hexadecimal.
    pub cluster: String,
    pub name: String,
    /// Fingerprint of the cluster's certificate authority.
    pub key: Fingerprint,
}

convert!(struct Pin <- inner::security::KeyPin { cluster, name, key });

/// The clusters whose keys are remembered.
#[derive(Clone, Debug, Default)]
pub struct Pins {
    inner: inner::security::Pins,
    /// A copy for [`Pins::all`] to lend.
    all: Vec<Pin>,
}

impl Convert<Pins> for inner::security::Pins {
    fn convert(self) -> Pins {
        Pins { all: self.all().to_vec().convert(), inner: self }
    }
}

impl Pins {
    /// Loads the keys from a state directory. Without one, keys are forgotten when the process
    /// ends.
    ///
    /// # Errors
    /// The file exists but cannot be read. No cluster is trusted then.
    pub fn load(state: Option<&Path>) -> Result<Self, ClientError> {
        inner::security::Pins::load(state).convert()
    }

    /// All remembered clusters.
    #[must_use]
    pub fn all(&self) -> &[Pin] {
        &self.all
    }

    /// The remembered key of this cluster.
    #[must_use]
    pub fn of(&self, cluster: ClusterId) -> Option<Fingerprint> {
        self.inner.of(cluster)
    }

    /// Returns the remembered key of a cluster with this ID or name if `key` is a different one.
    /// `None` if `key` is right, or if no such cluster is known.
    #[must_use]
    pub fn instead_of(
        &self,
        cluster: ClusterId,
        name: &str,
        key: Option<Fingerprint>,
    ) -> Option<Fingerprint> {
        self.inner.instead_of(cluster, name, key)
    }

    /// The keys of all clusters with this name.
    pub fn named(&self, name: &str) -> impl Iterator<Item = Fingerprint> {
        self.inner.named(name)
    }

    /// True if some cluster has this key.
    #[must_use]
    pub fn has(&self, key: Fingerprint) -> bool {
        self.inner.has(key)
    }

    /// Remembers the key of a cluster. A key that is already known does not change.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn add(&mut self, cluster: ClusterId, name: &str, key: Fingerprint) -> io::Result<()> {
        let saved = self.inner.add(cluster, name, key);
        self.all = self.inner.all().to_vec().convert();
        saved
    }

    /// Forgets the clusters with this name, ID or key, and returns how many there were.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn forget(&mut self, which: &str) -> io::Result<usize> {
        let saved = self.inner.forget(which);
        self.all = self.inner.all().to_vec().convert();
        saved
    }
}
