//! TLS identities: a cluster's authority, its nodes' certificates, the connections that are made
//! with them, and signed hints.
//!
//! ```text
//! keys/cluster.key   the authority's private key; needed to make nodes' keys, kept on no server
//! keys/cluster.crt   its certificate; clients remember the SHA-256 of its public key
//! keys/node-3.pem    everything that node 3 needs: private key, certificate, the authority's
//!                    certificate, voucher, and the ID that the cluster is founded with
//! keys/web*          the certificate for browsers and its authority: see web_authority.rs
//! ```
//!
//! All else is Ed25519, X25519 and TLS 1.3 (RFC 8446, RFC 8410). A certificate names its node
//! ([`node_name`]) and no address: a server proves its cluster and its node ID, wherever it runs.

mod authority;
mod challenges;
mod client;
mod explain;
mod file;
mod fingerprint;
mod hint;
mod identity;
mod origin;
mod patience;
mod peer;
mod public;
mod server;
mod stream;
#[cfg(test)]
mod tests;
pub mod web_authority;

pub use authority::{Authority, VALID_DAYS};
pub use challenges::Challenges;
pub use client::{KeyChanged, connect, connect_patiently, connect_within};
pub use explain::explained;
pub use file::{WEB_FILE, authority_of, cluster_of, make_keys, make_node, node_file, origin_of};
pub use fingerprint::Fingerprint;
pub use hint::{Hint, SIGNATURE_BYTES};
pub(crate) use identity::times;
pub use identity::{NodeKeys, TlsIdentity, Validity};
pub use origin::KeyOrigin;
pub use patience::is_patient;
pub use peer::Peers;
pub use public::{ByNameOrAddress, CertificateWording, PublicCertificate};
pub use server::Server;
pub use stream::{Proof, ReadHalf, Stream, WriteHalf};

use rustchat_chat::ids::NodeId;
use rustls::crypto::CryptoProvider;
use rustls::crypto::ring::kx_group::X25519;
use rustls::pki_types::ServerName;
use std::path::PathBuf;
use std::sync::{Arc, LazyLock};

/// A DNS name that every node's certificate has. Clients verify it, since any server will do.
const SERVER_NAME: &str = "server.rustchat";

/// Gives rustls the same time as the rest of the program.
#[derive(Debug)]
pub(crate) struct WallClock;

impl rustls::time_provider::TimeProvider for WallClock {
    fn current_time(&self) -> Option<rustls::pki_types::UnixTime> {
        let since = std::time::Duration::from_millis(rustchat_os::clock::now_ms());
        Some(rustls::pki_types::UnixTime::since_unix_epoch(since))
    }
}

/// The cryptography for every TLS connection except those to MongoDB, whose driver brings its own.
///
/// It is ring, which has no post-quantum key exchange. Enabling aws-lc in rustls instead would make
/// `ClientConfig::builder` panic in programs that use the client library and rustls with ring.
#[expect(deprecated, reason = "see above")]
pub fn crypto_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// X25519 is the only key exchange. The library's own order of groups changes, and with P-384 first
/// a handshake takes five times as long.
static PROVIDER: LazyLock<Arc<CryptoProvider>> = LazyLock::new(|| {
    let kx_groups = vec![X25519];
    Arc::new(CryptoProvider { kx_groups, ..crypto_provider() })
});

/// Why keys cannot be used or made.
#[derive(Debug, thiserror::Error)]
pub enum KeysError {
    /// The file does not exist: make it, or copy it here.
    #[error("{} is missing", .0.display())]
    Missing(PathBuf),
    /// The file exists already. Keys are never overwritten by accident.
    #[error("{} exists already", .0.display())]
    Exists(PathBuf),
    /// The file does not hold what it should.
    #[error("{}: {why}", file.display())]
    Bad { file: PathBuf, why: String },
    /// The file cannot be read or written.
    #[error("{}: {error}", file.display())]
    Io { file: PathBuf, error: std::io::Error },
    /// Keys could not be made.
    #[error("cannot make keys: {0}")]
    Failed(String),
}

/// The name in the certificate of the node with this ID.
pub fn node_name(node_id: NodeId) -> String {
    format!("node-{node_id}.rustchat")
}

/// Why the other side is not trusted, or does not trust this one, if a handshake failed or a
/// connection ended with an alert. `None` if the connection was merely lost.
pub fn distrust(error: &std::io::Error) -> Option<String> {
    let error = error.get_ref()?.downcast_ref::<rustls::Error>()?;
    Some(validity_advice(error).unwrap_or_else(|| error.to_string()))
}

/// Advice about a certificate that has expired or is not valid yet; `None` for other errors.
fn validity_advice(error: &rustls::Error) -> Option<String> {
    use rustls::{AlertDescription, CertificateError as E};
    const RENEW: &str = "renew it with `rustchat keys renew ID`";
    let text = match error {
        rustls::Error::InvalidCertificate(E::ExpiredContext { time, not_after }) => format!(
            "its certificate expired on {}, and this machine's clock says {}: {RENEW}",
            date(not_after.as_secs()),
            date(time.as_secs())
        ),
        rustls::Error::InvalidCertificate(E::NotValidYetContext { time, not_before }) => format!(
            "its certificate is not valid yet: it begins on {}, and this machine's clock says {}",
            date(not_before.as_secs()),
            date(time.as_secs())
        ),
        rustls::Error::AlertReceived(AlertDescription::CertificateExpired) => format!(
            "by its clock, this server's certificate has expired or is not valid yet: set the clocks, \
             or {RENEW}"
        ),
        _ => return None,
    };
    Some(text)
}

/// The date at this time.
pub fn today(now: std::time::SystemTime) -> String {
    date(now.duration_since(std::time::SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs())
}

/// Seconds of UNIX time as a date.
fn date(seconds: u64) -> String {
    let at = i64::try_from(seconds).ok().and_then(|s| jiff::Timestamp::from_second(s).ok());
    at.map_or_else(|| "?".to_owned(), |at| at.strftime("%Y-%m-%d").to_string())
}

fn server_name(name: &str) -> Result<ServerName<'static>, rustls::Error> {
    let name = ServerName::try_from(name.to_owned());
    name.map_err(|_| rustls::Error::General("a name that cannot be checked".to_owned()))
}
