//! Whether connections use TLS, and which cluster they accept.

use crate::tls::Fingerprint;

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

impl Security {
    /// TLS with servers of this cluster only; `None` allows any cluster.
    pub const fn of(expected: Option<Fingerprint>) -> Self {
        Self { plain: false, expected, trust_new: false }
    }

    /// Connections without TLS.
    pub const PLAIN: Self = Self { plain: true, expected: None, trust_new: false };

    /// Restricts the settings to the cluster with this key, if one is given.
    pub fn expecting(self, expected: Option<Fingerprint>) -> Self {
        Self { expected: expected.or(self.expected), ..self }
    }
}
