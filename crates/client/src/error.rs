//! The errors of a client.

use crate::convert::{Convert, convert, error_like};
use crate::refusal::Refusal;
use crate::shared::Fingerprint;
use rustchat_client_core as inner;

/// Why a client, or one of its requests, failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientError {
    /// The server refused, and a retry would not help.
    Refused(Refusal),
    /// The device has no valid token, and no password was given.
    PasswordNeeded,
    /// Several clusters answered and none was chosen.
    ChooseCluster(Vec<String>),
    /// Several clusters with the same name but different keys answered.
    ChooseKey {
        /// The name that they share.
        name: String,
        /// Each key, with the address of a server that uses it.
        keys: Vec<(Fingerprint, String)>,
    },
    /// A cluster on another machine whose key is unknown here. A person must compare its
    /// fingerprint. No credentials were sent.
    NewCluster {
        /// `host:port`.
        server: String,
        /// Fingerprint of the cluster's key.
        key: Fingerprint,
    },
    /// The cluster shows another key than the remembered one, possibly because of a man in the
    /// middle. No credentials were sent.
    KeyChanged {
        /// `host:port`.
        server: String,
        /// The remembered key.
        expected: Fingerprint,
        /// The key that the server showed.
        found: Fingerprint,
    },
    /// A server without TLS claims to belong to a cluster whose key is remembered. No credentials
    /// were sent.
    NoKey {
        /// Name of the cluster.
        name: String,
        /// The remembered key of the cluster.
        expected: Fingerprint,
    },
    /// Only another cluster answers, and this machine has no device certificate with which the user
    /// could be its guest.
    NoCertificate {
        /// Name of the user.
        user: String,
        /// Name of the home cluster.
        home: String,
    },
    /// The other cluster or the user's home cluster refuses the guest, and a retry would not help.
    NoGuest {
        /// Name of the other cluster.
        via: String,
        /// Name of the home cluster.
        home: String,
        why: String,
    },
    /// The device is no longer logged in at its home cluster. The user must log in there directly,
    /// because passwords are never sent through another cluster.
    GoHome {
        /// Name of the home cluster.
        home: String,
    },
    /// The state directory cannot be used, or the error is newer than this enum, such as a
    /// [`FactorError`](crate::FactorError).
    State(String),
    Closed,
    /// No answer in time; the outcome is unknown.
    Timeout,
}

convert!(enum ClientError = inner::ClientError {
    Refused(value),
    PasswordNeeded,
    ChooseCluster(value),
    ChooseKey { name, keys },
    NewCluster { server, key },
    KeyChanged { server, expected, found },
    NoKey { name, expected },
    NoCertificate { user, home },
    NoGuest { via, home, why },
    GoHome { home },
    State(value),
    Closed,
    Timeout,
} from {
    other => ClientError::State(other.to_string()),
});

error_like!(ClientError, inner::ClientError);
