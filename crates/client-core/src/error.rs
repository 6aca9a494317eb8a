//! The errors of a client.

use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::printable;
use rustchat_net::tls::Fingerprint;
use rustchat_wire::message::FactorOffer;

/// Explains why a user cannot read a public room without joining it.
pub const MEMBERS_ONLY: &str = ". Only its members can read its history: ask one of them";

/// Why a client, or one of its requests, failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// The server refused, and a retry would not help.
    #[error("{0}")]
    Refused(Refusal),
    /// The server refused because of the second factor or the login policy.
    #[error("{}", printable(.text))]
    Policy {
        refusal: Refusal,
        /// The server's explanation, which may name a delay or a minimum length.
        text: String,
    },
    /// The user must enrol to add this device: see [`crate::LoginFactor::enrolment`].
    #[error("{}", Refusal::EnrolmentNeeded)]
    EnrolmentNeeded(Box<FactorOffer>),
    /// The device has no valid token, and no password was given.
    #[error("this device is not logged in: a password is needed")]
    PasswordNeeded,
    /// Several clusters answered and none was chosen.
    #[error(
        "several clusters answer: {}; choose with --cluster NAME or --server HOST:PORT",
        .0.join(", ")
    )]
    ChooseCluster(Vec<String>),
    /// Several clusters with the same name but different keys answered.
    #[error(
        "several clusters are called {}: {}; choose with --fingerprint KEY or --server HOST:PORT",
        printable(.name),
        .keys.iter().map(|(key, server)| format!("{key} at {}", printable(server))).collect::<Vec<_>>().join(", ")
    )]
    ChooseKey {
        /// The name that they share.
        name: String,
        /// Each key, with the address of a server that uses it.
        keys: Vec<(Fingerprint, String)>,
    },
    /// A cluster on another machine whose key is unknown here. A person must compare its
    /// fingerprint. No credentials were sent.
    #[error(
        "the cluster at {server} is new here; its key is {key}. Compare it with the key that its \
         administrator sees in `rustchat keys show`, then add --fingerprint {key} (or --trust-new \
         to trust any key)"
    )]
    NewCluster {
        /// `host:port`.
        server: String,
        /// Fingerprint of the cluster's key.
        key: Fingerprint,
    },
    /// The cluster shows another key than the remembered one, possibly because of a man in the
    /// middle. No credentials were sent.
    #[error(
        "THE KEY HAS CHANGED at {server}: it is {found}, and was {expected}. Either somebody \
         intercepts the connection, or the cluster was set up again with new keys. Nothing was \
         sent to it. If you want another cluster: --fingerprint {found}. If the administrator \
         confirms the new key: rustchat keys forget {expected}"
    )]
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
    #[error(
        "this server uses no TLS, but the cluster {} is known here by its key {expected}: start \
         without --insecure-plain. Nothing was sent to it. If the administrator confirms that the \
         cluster no longer uses TLS: rustchat keys forget {expected}",
        printable(.name)
    )]
    NoKey {
        /// Name of the cluster.
        name: String,
        /// The remembered key of the cluster.
        expected: Fingerprint,
    },
    /// Only another cluster answers, and this machine has no device certificate with which the user
    /// could be its guest.
    #[error(
        "the cluster {} does not answer, and no free device of {user} on this machine has its \
         certificate, which guests of other clusters need: log in to it once with --user {user} \
         --cluster {}; passwords are never sent to another cluster",
        printable(.home), printable(.home)
    )]
    NoCertificate {
        /// Name of the user.
        user: String,
        /// Name of the home cluster.
        home: String,
    },
    /// The other cluster or the user's home cluster refuses the guest, and a retry would not help.
    #[error("{} accepts no guest from {}: {}", printable(.via), printable(.home), printable(.why))]
    NoGuest {
        /// Name of the other cluster.
        via: String,
        /// Name of the home cluster.
        home: String,
        why: String,
    },
    /// The device is no longer logged in at its home cluster. The user must log in there directly,
    /// because passwords are never sent through another cluster.
    #[error(
        "this device is no longer logged in: log in to your own cluster once, with --cluster {}",
        printable(.home)
    )]
    GoHome {
        /// Name of the home cluster.
        home: String,
    },
    /// The state directory cannot be used.
    #[error("{0}")]
    State(String),
    #[error("the client is closed")]
    Closed,
    /// No answer in time; the outcome is unknown.
    #[error("no answer in time")]
    Timeout,
}

impl ClientError {
    /// The error for a server's refusal. `text` may be empty.
    pub(crate) fn refused(refusal: Refusal, text: String) -> Self {
        if !refusal.is_about_login_policy() {
            return Self::Refused(refusal);
        }
        let text = if text.is_empty() { refusal.to_string() } else { text };
        Self::Policy { refusal, text }
    }

    /// The server's refusal, if that is the reason.
    pub const fn refusal(&self) -> Option<Refusal> {
        match self {
            Self::Refused(refusal) | Self::Policy { refusal, .. } => Some(*refusal),
            Self::EnrolmentNeeded(_) => Some(Refusal::EnrolmentNeeded),
            _ => None,
        }
    }

    /// Whether the same login or request may succeed with a code of the second factor, or with
    /// another one.
    pub const fn wants_code(&self) -> bool {
        use Refusal::{CodeDelayed, CodeNeeded, CodeUsed, EnrolmentNeeded, WrongCode};
        matches!(
            self.refusal(),
            Some(CodeNeeded | WrongCode | CodeUsed | CodeDelayed | EnrolmentNeeded)
        )
    }
}
