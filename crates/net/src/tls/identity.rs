//! A node's keys. Every new connection reads them from here, so that they can be renewed while the
//! node runs.

use super::authority::{BACKDATE, CERTIFICATE_TAG, KEY_TAG, VOUCHER_TAG};
use super::{Fingerprint, Hint, KeyOrigin, KeysError, PROVIDER};
use super::{date, file, fingerprint, node_name, server_name};
use parking_lot::RwLock;
use rustchat_chat::ids::NodeId;
use rustls::client::ResolvesClientCert;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, UnixTime};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use rustls::{RootCertStore, SignatureScheme};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};
use x509_parser::prelude::{FromDer, X509Certificate};

const DAY: Duration = Duration::from_secs(24 * 3600);
/// Days before its expiry at which a cluster of one server renews its certificate.
const RENEW_ALONE_DAYS: u32 = 60;
/// The same for a cluster of several servers, whose administrator is reminded for weeks before.
const RENEW_DAYS: u32 = 7;

pub struct NodeKeys {
    /// Key and certificate, followed by the authority's certificate.
    pub(super) certified: Arc<CertifiedKey>,
    pub(super) authority: CertificateDer<'static>,
    /// The authority's fingerprint, which clients remember.
    pub fingerprint: Fingerprint,
    /// Start of the certificate's validity, in milliseconds of UNIX time.
    pub from_ms: u64,
    /// End of the certificate's validity, in milliseconds of UNIX time.
    pub until_ms: u64,
    /// The cluster that the keys were made for; `None` for keys of an earlier version.
    pub origin: Option<KeyOrigin>,
    /// Signs for this node, for example answers to discovery questions.
    pub hint: Hint,
}

/// Whether a certificate is valid at some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Validity {
    NotYet,
    Valid,
    Expired,
}

impl NodeKeys {
    /// SHA-256 of the node's own certificate, by which other programs pin it.
    pub fn certificate_hash(&self) -> Vec<u8> {
        let own = self.certified.cert.first().map_or(&[][..], |der| der.as_ref());
        ring::digest::digest(&ring::digest::SHA256, own).as_ref().to_vec()
    }

    /// Whether the certificate is valid at this time.
    pub fn validity(&self, now: SystemTime) -> Validity {
        match ms(now) {
            now if now < self.from_ms => Validity::NotYet,
            now if now >= self.until_ms => Validity::Expired,
            _ => Validity::Valid,
        }
    }

    /// When the certificate was made, in milliseconds of UNIX time.
    pub fn made_ms(&self) -> u64 {
        self.from_ms + u64::try_from(BACKDATE.as_millis()).unwrap_or_default()
    }

    pub fn first_valid_day(&self) -> String {
        date(self.from_ms / 1000)
    }

    pub fn last_valid_day(&self) -> String {
        date(self.until_ms / 1000)
    }

    /// Parses a node's key file, and checks that its parts belong together and to the node with
    /// this ID.
    ///
    /// # Errors
    /// The file is unusable.
    pub fn parse(text: &str, node_id: NodeId) -> Result<Self, String> {
        let parts = pem::parse_many(text).map_err(|error| error.to_string())?;
        let part = |tag: &'static str| parts.iter().filter(move |part| part.tag() == tag);
        let private = part(KEY_TAG).next().ok_or("it holds no private key")?.contents().to_vec();
        let chain: Vec<CertificateDer<'static>> =
            part(CERTIFICATE_TAG).map(|part| part.contents().to_vec().into()).collect();
        let [leaf, authority] = chain.as_slice() else {
            return Err(
                "it must hold two certificates: the server's and the authority's".to_owned()
            );
        };
        let leaf = leaf.clone();
        let authority = authority.clone();
        let key =
            fingerprint::key_of(&authority).ok_or("the authority's certificate is damaged")?;
        let (from, until) = times(&leaf).ok_or("the certificate is damaged")?;
        // Checked at the time of its expiry, so that an expired certificate is not reported as
        // another node's.
        check_issued_for(&leaf, &authority, node_id, until)?;
        let voucher = part(VOUCHER_TAG).next().ok_or("it holds no voucher")?.contents();
        let hint = Hint::new(&private, node_id, &key, voucher);
        let hint = hint.ok_or("key and voucher do not belong together")?;
        let private = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(private));
        let certified = CertifiedKey::from_der(chain, private, &PROVIDER);
        let certified = certified.map_err(|_| "key and certificate do not belong together")?;
        Ok(Self {
            certified: Arc::new(certified),
            authority,
            fingerprint: Fingerprint::of_key(&key),
            from_ms: from.saturating_mul(1000),
            until_ms: until.saturating_mul(1000),
            origin: KeyOrigin::find(&parts),
            hint,
        })
    }
}

/// The authority as the only root, to verify others with.
pub(super) fn roots(authority: &CertificateDer<'_>) -> Result<Arc<RootCertStore>, rustls::Error> {
    let mut roots = RootCertStore::empty();
    roots.add(authority.clone().into_owned())?;
    Ok(Arc::new(roots))
}

/// Verifies certificates of this authority's nodes.
pub(super) fn verifier(
    authority: &CertificateDer<'_>,
) -> Result<Arc<WebPkiServerVerifier>, rustls::Error> {
    WebPkiServerVerifier::builder_with_provider(roots(authority)?, PROVIDER.clone())
        .build()
        .map_err(|error| rustls::Error::General(error.to_string()))
}

fn check_issued_for(
    leaf: &CertificateDer<'_>,
    authority: &CertificateDer<'_>,
    node_id: NodeId,
    until: u64,
) -> Result<(), String> {
    let then = UnixTime::since_unix_epoch(std::time::Duration::from_secs(until));
    let name = server_name(&node_name(node_id)).map_err(|error| error.to_string())?;
    let checked =
        verifier(authority).and_then(|all| all.verify_server_cert(leaf, &[], &name, &[], then));
    checked
        .map(drop)
        .map_err(|error| format!("it is not the key of server {node_id} of its cluster: {error}"))
}

/// Start and end of a certificate's validity, in seconds of UNIX time.
pub(crate) fn times(certificate: &CertificateDer<'_>) -> Option<(u64, u64)> {
    let (_, parsed) = X509Certificate::from_der(certificate).ok()?;
    let validity = parsed.validity();
    let from = u64::try_from(validity.not_before.timestamp()).unwrap_or(0);
    Some((from, u64::try_from(validity.not_after.timestamp()).ok()?))
}

fn ms(time: SystemTime) -> u64 {
    let since = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// The keys of a running node.
pub struct TlsIdentity {
    file: PathBuf,
    node_id: NodeId,
    current: RwLock<Arc<NodeKeys>>,
    reload_failed: AtomicBool,
}

impl TlsIdentity {
    /// Loads the keys of the node with this ID.
    ///
    /// # Errors
    /// [`KeysError::Missing`] if there is no such file, or what is wrong with it.
    pub fn load(file: &Path, node_id: NodeId) -> Result<Arc<Self>, KeysError> {
        let keys = read(file, node_id)?;
        Ok(Arc::new(Self {
            file: file.to_path_buf(),
            node_id,
            current: RwLock::new(Arc::new(keys)),
            reload_failed: AtomicBool::new(false),
        }))
    }

    /// The current keys.
    pub fn keys(&self) -> Arc<NodeKeys> {
        Arc::clone(&self.current.read())
    }

    /// Makes the next certificate if this one expires soon and the authority's key is in the same
    /// directory. Returns whether it did; [`TlsIdentity::reload`] loads the new one. In a cluster
    /// of one server (`alone`) it also replaces a certificate that is not valid yet: the clock was
    /// wrong when it was made, and no administrator is expected to replace it.
    ///
    /// # Errors
    /// The key file cannot be written.
    pub fn renew(&self, alone: bool, now: SystemTime) -> Result<bool, KeysError> {
        let keys = self.keys();
        let days = if alone { RENEW_ALONE_DAYS } else { RENEW_DAYS };
        let due = match keys.validity(now) {
            Validity::NotYet => alone,
            Validity::Valid => keys.validity(now + days * DAY) == Validity::Expired,
            Validity::Expired => true,
        };
        let dir = self.file.parent().unwrap_or(Path::new(""));
        if !due || file::can_renew(dir) != Some(keys.fingerprint) {
            return Ok(false);
        }
        file::make_node(dir, self.node_id, true, now).map(|_| true)
    }

    /// Reads the key file again, for new connections. Returns whether its keys are new.
    ///
    /// # Errors
    /// The file is unusable. The keys then stay as they are. A certificate that is not valid
    /// now never replaces another one.
    pub fn reload(&self) -> Result<bool, KeysError> {
        let result = self.replace_keys();
        self.reload_failed.store(result.is_err(), Ordering::Relaxed);
        result
    }

    /// Whether the last [`TlsIdentity::reload`] rejected the key file.
    pub fn has_reload_failed(&self) -> bool {
        self.reload_failed.load(Ordering::Relaxed)
    }

    fn replace_keys(&self) -> Result<bool, KeysError> {
        let keys = read(&self.file, self.node_id)?;
        let current = self.keys();
        if keys.certified.cert == current.certified.cert {
            return Ok(false);
        }
        if keys.fingerprint != current.fingerprint {
            let why = "it belongs to another cluster: the server keeps its current keys".to_owned();
            return Err(KeysError::Bad { file: self.file.clone(), why });
        }
        let now = rustchat_os::clock::system_time();
        let what = match keys.validity(now) {
            Validity::Valid => None,
            Validity::NotYet => Some(format!("begins on {}", keys.first_valid_day())),
            Validity::Expired => Some(format!("expired on {}", keys.last_valid_day())),
        };
        if let Some(what) = what {
            let today = date(ms(now) / 1000);
            let why = format!(
                "its certificate {what}, and this machine's clock says {today}: the server keeps \
                 its current one, valid until {}",
                current.last_valid_day()
            );
            return Err(KeysError::Bad { file: self.file.clone(), why });
        }
        *self.current.write() = Arc::new(keys);
        Ok(true)
    }
}

fn read(path: &Path, node_id: NodeId) -> Result<NodeKeys, KeysError> {
    let text = file::read(path)?;
    NodeKeys::parse(&text, node_id).map_err(|why| KeysError::Bad { file: path.to_path_buf(), why })
}

impl std::fmt::Debug for TlsIdentity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TlsIdentity").field("file", &self.file).finish_non_exhaustive()
    }
}

impl ResolvesServerCert for TlsIdentity {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.keys().certified))
    }
}

impl ResolvesClientCert for TlsIdentity {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.keys().certified))
    }

    fn has_certs(&self) -> bool {
        true
    }
}
