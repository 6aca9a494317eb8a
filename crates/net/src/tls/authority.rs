//! A cluster's certificate authority: makes its own certificate and those of the nodes.

use super::fingerprint::SUBJECT;
use super::{KeyOrigin, KeysError, SERVER_NAME, fingerprint, hint, node_name};
use crate::keygen::new_key_pair;
use pem::Pem;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose,
};
use rustchat_chat::ids::NodeId;
use std::time::{Duration, SystemTime};

/// Days for which a node's certificate is valid.
pub const VALID_DAYS: u64 = 825;
/// Days for which an authority's certificate is valid. It must outlive the cluster, because clients
/// remember its key.
pub(super) const AUTHORITY_DAYS: u64 = 20 * 365;
/// Certificates are valid from this long before they are made, because clocks differ.
pub(super) const BACKDATE: Duration = Duration::from_secs(24 * 3600);
const DAY: Duration = Duration::from_secs(24 * 3600);

/// Tags of the parts of a node's file.
pub(super) const KEY_TAG: &str = "PRIVATE KEY";
pub(super) const CERTIFICATE_TAG: &str = "CERTIFICATE";
pub(super) const VOUCHER_TAG: &str = "RUSTCHAT VOUCHER";

/// Makes nodes' keys and certificates.
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    certificate: Vec<u8>,
    key: [u8; 32],
    /// PKCS #8.
    private: Vec<u8>,
    /// `None` for keys of an earlier version.
    origin: Option<KeyOrigin>,
}

pub(super) fn failed(error: impl std::fmt::Display) -> KeysError {
    KeysError::Failed(error.to_string())
}

impl Authority {
    /// Makes a new authority for the cluster of this name.
    ///
    /// # Errors
    /// [`KeysError::Failed`] if there is no randomness.
    pub fn make(cluster: &str, now: SystemTime) -> Result<Self, KeysError> {
        let pair = KeyPair::try_from(new_key_pair().map_err(failed)?).map_err(failed)?;
        let authority = Self::certify(&pair, cluster, now)?;
        Ok(Self { origin: Some(KeyOrigin::new(now)), ..authority })
    }

    /// Makes a new certificate for the authority with this private key (PKCS #8), after the old one
    /// was lost.
    pub(super) fn of_key(
        private: &[u8],
        cluster: &str,
        now: SystemTime,
    ) -> Result<Self, KeysError> {
        let authority = Self::certify(&KeyPair::try_from(private).map_err(failed)?, cluster, now)?;
        Ok(Self { origin: Some(KeyOrigin::new(now)), ..authority })
    }

    fn certify(pair: &KeyPair, cluster: &str, now: SystemTime) -> Result<Self, KeysError> {
        let mut params = named(&format!("{SUBJECT}{cluster}"), now, AUTHORITY_DAYS);
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::DigitalSignature];
        let certificate = params.self_signed(pair).map_err(failed)?.der().to_vec();
        Self::new(certificate, pair.serialize_der())
    }

    /// The authority with this certificate (DER) and private key (PKCS #8).
    ///
    /// # Errors
    /// [`KeysError::Failed`] if they are not an authority's, or do not belong together.
    pub fn new(certificate: Vec<u8>, private: Vec<u8>) -> Result<Self, KeysError> {
        let pair = KeyPair::try_from(private.as_slice()).map_err(failed)?;
        let der = certificate.as_slice().into();
        let key = fingerprint::key_of(&der).filter(|key| key == pair.public_key_raw());
        let key = key.ok_or_else(|| failed("key and certificate do not belong together"))?;
        let issuer = Issuer::from_ca_cert_der(&der, pair).map_err(failed)?;
        Ok(Self { issuer, certificate, key, private, origin: None })
    }

    /// Sets the cluster that the keys are made for, if one is given.
    pub(super) fn of(self, origin: Option<KeyOrigin>) -> Self {
        Self { origin: origin.or(self.origin), ..self }
    }

    /// The cluster that the keys were made for; `None` for keys of an earlier version.
    pub(super) fn origin(&self) -> Option<KeyOrigin> {
        self.origin
    }

    /// The certificate, as PEM.
    pub fn certificate(&self) -> String {
        pem::encode(&Pem::new(CERTIFICATE_TAG, self.certificate.clone()))
    }

    /// The private key, as PEM.
    pub fn private_key(&self) -> String {
        pem::encode(&Pem::new(KEY_TAG, self.private.clone()))
    }

    /// The fingerprint that clients remember.
    pub fn fingerprint(&self) -> super::Fingerprint {
        super::Fingerprint::of_key(&self.key)
    }

    /// Makes a new key for the node with this ID, and returns its key file, as PEM. The certificate
    /// is valid for `days`, normally [`VALID_DAYS`].
    ///
    /// # Errors
    /// [`KeysError::Failed`] if there is no randomness.
    pub fn node(&self, node_id: NodeId, now: SystemTime, days: u64) -> Result<String, KeysError> {
        let pair = KeyPair::try_from(new_key_pair().map_err(failed)?).map_err(failed)?;
        let mut params = named(&node_name(node_id), now, days);
        let names = [SERVER_NAME.to_owned(), node_name(node_id)];
        for name in names {
            let name = name.as_str().try_into().map_err(failed)?;
            params.subject_alt_names.push(rcgen::SanType::DnsName(name));
        }
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        let certificate = params.signed_by(&pair, &self.issuer).map_err(failed)?;
        let mut public = [0; 32];
        public.copy_from_slice(pair.public_key_raw());
        let until = now + DAY * u32::try_from(days).unwrap_or(u32::MAX);
        let until = until.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs();
        let voucher = hint::vouch(&self.private, node_id, &public, until)
            .ok_or_else(|| failed("the authority's key does not sign"))?;
        let mut parts = vec![
            Pem::new(KEY_TAG, pair.serialize_der()),
            Pem::new(CERTIFICATE_TAG, certificate.der().to_vec()),
            Pem::new(CERTIFICATE_TAG, self.certificate.clone()),
            Pem::new(VOUCHER_TAG, voucher),
        ];
        parts.extend(self.origin.map(|origin| origin.encode()));
        Ok(pem::encode_many(&parts))
    }
}

pub(super) fn named(name: &str, now: SystemTime, days: u64) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, name);
    params.not_before = (now - BACKDATE).into();
    params.not_after = (now + DAY * u32::try_from(days).unwrap_or(u32::MAX)).into();
    params
}
