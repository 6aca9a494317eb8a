//! The ACME challenges that a port answers at the moment (TLS-ALPN-01, RFC 8737).

use crate::keygen::new_web_key;
use parking_lot::Mutex;
use rcgen::{CertificateParams, CustomExtension};
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_wire::peer::challenges::{Challenge, ChallengeOffer};
use rustls::ServerConfig;
use rustls::crypto::ring::sign::any_ecdsa_type;
use rustls::pki_types::PrivateKeyDer;
use rustls::server::ClientHello;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const PROTOCOL: &[u8] = b"acme-tls/1";
/// An offer that is not repeated ends after this time, so that a dead server blocks no name.
const LEASE: Duration = Duration::from_secs(15);

struct Lease {
    owner: NodeId,
    challenge: Challenge,
    until: Instant,
}

/// Cheap to clone.
#[derive(Clone, Default)]
pub struct Challenges {
    by_name: Arc<Mutex<BTreeMap<String, Lease>>>,
}

impl Challenges {
    /// Takes all of the offer or nothing. A handshake does not say which order it validates, so a
    /// name has one challenge at a time.
    pub fn accept(&self, offer: &ChallengeOffer, now: Instant) -> bool {
        let mut by_name = self.by_name.lock();
        by_name.retain(|_, lease| lease.until > now && lease.owner != offer.owner);
        let is_taken = offer.challenges.iter().any(|it| by_name.contains_key(&it.name));
        if is_taken || by_name.len() + offer.challenges.len() > limits::NODES * limits::WEB_URLS {
            return false;
        }
        for challenge in offer.challenges.iter().cloned() {
            let name = challenge.name.clone();
            by_name.insert(name, Lease { owner: offer.owner, challenge, until: now + LEASE });
        }
        true
    }

    /// The challenge that this client wants to validate, if it is an authority.
    pub(super) fn requested_by(&self, hello: &ClientHello<'_>) -> Option<Challenge> {
        if !hello.alpn()?.eq([PROTOCOL]) {
            return None;
        }
        let by_name = self.by_name.lock();
        let lease = by_name.get(hello.server_name()?)?;
        (lease.until > Instant::now()).then(|| lease.challenge.clone())
    }
}

/// A copy of `usual` that answers the challenge.
pub(super) fn answering(challenge: Challenge, usual: &ServerConfig) -> io::Result<ServerConfig> {
    let key = new_web_key().map_err(io::Error::other)?;
    let mut params = CertificateParams::new([challenge.name]).map_err(io::Error::other)?;
    params.custom_extensions.push(CustomExtension::new_acme_identifier(&challenge.digest));
    let certificate = params.self_signed(&key).map_err(io::Error::other)?;
    let key = any_ecdsa_type(&PrivateKeyDer::Pkcs8(key.serialize_der().into()));
    // `CertifiedKey::from_der` would refuse the critical extension.
    let certified = CertifiedKey::new(vec![certificate.into()], key.map_err(io::Error::other)?);
    let mut config = usual.clone();
    config.cert_resolver = Arc::new(SingleCertAndKey::from(certified));
    config.alpn_protocols = vec![PROTOCOL.to_vec()];
    Ok(config)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_has_one_owner_until_that_withdraws_or_falls_silent() {
        let all = Challenges::default();
        let offer = |owner, names: &[&str], now| {
            let challenge = |name: &&str| Challenge { name: (*name).to_owned(), digest: [0; 32] };
            let challenges = names.iter().map(challenge).collect();
            all.accept(&ChallengeOffer { owner: NodeId(owner), challenges }, now)
        };
        let start = Instant::now();
        assert!(offer(1, &["shared"], start));
        assert!(!offer(2, &["other", "shared"], start));
        assert!(offer(3, &["other"], start), "a refused offer holds nothing");
        assert!(offer(1, &["shared"], start + LEASE / 2));
        assert!(!offer(2, &["shared"], start + LEASE), "it was repeated");
        assert!(offer(2, &["shared"], start + LEASE * 2));
        assert!(offer(2, &[], start + LEASE * 2));
        assert!(offer(3, &["shared"], start + LEASE * 2));
    }
}
