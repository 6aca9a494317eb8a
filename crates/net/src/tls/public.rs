//! Certificates for programs that know nothing of the cluster's authority: IRC clients, senders of
//! webhooks and browsers.

use super::identity::times;
use super::{KeysError, PROVIDER, date, file, web_authority};
use parking_lot::RwLock;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

/// The time left at which a renewal is overdue: certificates of 45 days are renewed with 15 left.
const EXPIRING_S: u64 = 10 * 86_400;

/// What the log says about a certificate. Operators' alerts may match these lines.
#[derive(Debug)]
pub struct CertificateWording {
    name: &'static str,
    pub renewed: &'static str,
    pub unusable: &'static str,
}

const OF_TLS_CERT: CertificateWording = CertificateWording {
    name: "the certificate for IRC and webhooks (tls_cert)",
    renewed: "a new certificate for IRC and webhooks is in use",
    unusable: "check tls_cert and tls_key, which IRC and webhooks need",
};
const FOR_BROWSERS: CertificateWording = CertificateWording {
    name: "the certificate for browsers (`rustchat keys web`)",
    renewed: "a new certificate for browsers is in use",
    unusable: "check the certificate for browsers (`rustchat keys web`)",
};

/// A certificate chain and its key in PEM files, which another program renews. Handshakes fail
/// until they have been loaded.
#[derive(Debug)]
pub struct PublicCertificate {
    wording: &'static CertificateWording,
    chain_file: PathBuf,
    key_file: PathBuf,
    current: RwLock<Option<Arc<CertifiedKey>>>,
}

impl PublicCertificate {
    /// The operator's own certificate.
    #[must_use]
    pub fn new(chain_file: PathBuf, key_file: PathBuf) -> Self {
        Self { wording: &OF_TLS_CERT, chain_file, key_file, current: RwLock::new(None) }
    }

    /// The certificate of the cluster's authority for browsers, if `dir` has one.
    #[must_use]
    pub fn for_browsers(dir: &Path) -> Option<Self> {
        let file = dir.join(web_authority::SERVER_FILE);
        file.exists().then(|| Self { wording: &FOR_BROWSERS, ..Self::new(file.clone(), file) })
    }

    #[must_use]
    pub const fn wording(&self) -> &'static CertificateWording {
        self.wording
    }

    fn current(&self) -> Option<Arc<CertifiedKey>> {
        self.current.read().clone()
    }

    /// When the certificate in use expires, in seconds of UNIX time.
    #[must_use]
    pub fn expires_at_s(&self) -> Option<u64> {
        let (_, until) = times(self.current()?.cert.first()?)?;
        Some(until)
    }

    /// A warning if the certificate in use has expired at `now_s`, or does so soon.
    #[must_use]
    pub fn expiry_warning(&self, now_s: u64) -> Option<String> {
        let until = self.expires_at_s().filter(|until| until.saturating_sub(now_s) < EXPIRING_S)?;
        let verb = if until < now_s { "expired" } else { "expires" };
        Some(format!("{} {verb} on {}", self.wording.name, date(until)))
    }

    /// Reads the files. Returns whether they have a new certificate.
    ///
    /// # Errors
    /// What is wrong with them. A certificate that is not valid at `now` is an error, too. It is
    /// used only if there is no other, since clients may have pinned it.
    pub fn load(&self, now: SystemTime) -> Result<bool, KeysError> {
        let read = self.read()?;
        let current = self.current();
        let (from, until) = (read.cert.first().and_then(times))
            .ok_or_else(|| bad(&self.chain_file, "the certificate is damaged"))?;
        let now = now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs();
        let valid = (from..=until).contains(&now);
        let new = current.is_none_or(|current| valid && current.cert != read.cert);
        if new {
            *self.current.write() = Some(Arc::new(read));
        }
        if valid {
            return Ok(new);
        }
        let why = format!("it is valid from {} until {}: renew it", date(from), date(until));
        Err(bad(&self.chain_file, &why))
    }

    fn read(&self) -> Result<CertifiedKey, KeysError> {
        let text = file::read(&self.chain_file)?;
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
        let chain = (chain.ok().filter(|chain| !chain.is_empty()))
            .ok_or_else(|| bad(&self.chain_file, "it must hold certificates in PEM format"))?;
        let key = PrivateKeyDer::from_pem_slice(file::read(&self.key_file)?.as_bytes())
            .map_err(|_| bad(&self.key_file, "it must hold an unencrypted key in PEM format"))?;
        CertifiedKey::from_der(chain, key, &PROVIDER).map_err(|error| {
            let why = format!("it cannot be used with {}: {error}", self.chain_file.display());
            bad(&self.key_file, &why)
        })
    }
}

fn bad(file: &Path, why: &str) -> KeysError {
    KeysError::Bad { file: file.to_path_buf(), why: why.to_owned() }
}

impl ResolvesServerCert for PublicCertificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.current()
    }
}

/// The two certificates of a server that has both. A browser names the host that it wants, unless
/// that is an IP address, for which public certificates are rare.
#[derive(Debug)]
pub struct ByNameOrAddress {
    pub by_name: Arc<PublicCertificate>,
    pub by_address: Arc<PublicCertificate>,
}

impl ResolvesServerCert for ByNameOrAddress {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        if hello.server_name().is_some() { &self.by_name } else { &self.by_address }.current()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    /// A certificate that expires in this year, and its key.
    #[expect(clippy::disallowed_methods, reason = "public certificates have other kinds of keys")]
    fn issue(year: i32) -> (String, String) {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(["chat.example".to_owned()]).unwrap();
        params.not_after = date_time_ymd(year, 1, 1);
        (params.self_signed(&key).unwrap().pem(), key.serialize_pem())
    }

    #[test]
    fn only_a_valid_certificate_with_its_key_replaces_another() {
        let dir = tempfile::tempdir().unwrap();
        let public = PublicCertificate::new(dir.path().join("crt"), dir.path().join("key"));
        assert!(matches!(
            public.load(rustchat_os::clock::system_time()),
            Err(KeysError::Missing(_))
        ));
        let load = |chain: &str, key: &str| {
            std::fs::write(&public.chain_file, chain).unwrap();
            std::fs::write(&public.key_file, key).unwrap();
            public.load(rustchat_os::clock::system_time()).ok()
        };
        let first = issue(3000);
        let second = issue(3001);
        let expired = issue(2001);
        assert_eq!(load(&first.0, &first.1), Some(true));
        assert_eq!(load(&second.0, &first.1), None, "half renewed");
        assert_eq!(load(&expired.0, &expired.1), None);
        assert_eq!(load("", ""), None);
        assert_eq!(load(&first.0, &first.1), Some(false), "it stayed in use");
        let until = public.expires_at_s().unwrap();
        let warning = |now_s| public.expiry_warning(now_s).unwrap_or_default();
        assert_eq!(warning(until - 15 * 86_400), "");
        assert!(warning(until - 9 * 86_400).ends_with("expires on 3000-01-01"));
        assert!(warning(until + 1).ends_with("expired on 3000-01-01"));
        assert_eq!(load(&second.0, &second.1), Some(true));
        assert_eq!(warning(until + 1), "");
    }
}
