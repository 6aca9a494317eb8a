//! A certificate with its key and the authority's address, as the text of one file. So a crash
//! cannot leave them from different orders.

use super::directory::Directory;
use crate::tls::crypto_provider;
use crate::tls::times;
use instant_acme::CertificateIdentifier;
use rustls::client::verify_server_name;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use std::ops::Range;

pub struct Issued {
    /// PEM, with the private key.
    pub text: String,
    /// The time of its validity, in seconds of UNIX time.
    pub life_s: Range<u64>,
    pub(super) id: Option<CertificateIdentifier<'static>>,
}

impl Issued {
    /// `None` if it is damaged, is from another authority, or lacks one of the names.
    pub fn parse(text: String, directory: &Directory, names: &[String]) -> Option<Self> {
        let pem = text.strip_prefix(&title(directory))?.as_bytes();
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
        let key = PrivateKeyDer::from_pem_slice(pem).ok()?;
        let certified = CertifiedKey::from_der(chain.ok()?, key, &crypto_provider()).ok()?;
        let leaf = certified.cert.first()?;
        let parsed = ParsedCertificate::try_from(leaf).ok()?;
        for name in names {
            verify_server_name(&parsed, &ServerName::try_from(name.as_str()).ok()?).ok()?;
        }
        let (from, until) = times(leaf)?;
        let id = CertificateIdentifier::try_from(leaf).ok().map(CertificateIdentifier::into_owned);
        (from < until).then_some(Self { text, life_s: from..until, id })
    }
}

/// The first line of the file. Readers of PEM skip it.
pub(super) fn title(directory: &Directory) -> String {
    format!("Issued by {}\n", directory.url())
}
