//! Proves to a service that a push comes from the cluster to which the device has subscribed.

use super::settings::{Contact, Host};
use crate::keygen::system_random;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use parking_lot::Mutex;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use serde_json::json;
use std::collections::BTreeMap;

/// Half of the day that services allow, so that a clock may be wrong in either direction.
const VALID_HOURS: u64 = 12;

/// The cluster's key, from [`crate::keygen::new_push_key`].
pub struct Vapid {
    key: EcdsaKeyPair,
    tokens: Mutex<Tokens>,
}

/// Apple asks for at most one new token in an hour.
#[derive(Default)]
struct Tokens {
    hour: u64,
    by_claims: BTreeMap<String, String>,
}

impl Vapid {
    pub fn load(pkcs8: &[u8]) -> Option<Self> {
        let key =
            EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, pkcs8, &system_random());
        Some(Self { key: key.ok()?, tokens: Mutex::default() })
    }

    /// An uncompressed point of P-256.
    pub fn public_key(&self) -> &[u8] {
        self.key.public_key().as_ref()
    }

    /// The header `Authorization` of RFC 8292.
    pub fn authorization(&self, host: &Host, contact: &Contact, now_ms: u64) -> Option<String> {
        let hour = now_ms / 3_600_000;
        let claims = json!({
            "aud": format!("https://{host}"),
            "exp": (hour + VALID_HOURS) * 3600,
            "sub": contact.to_string(),
        });
        let claims = BASE64.encode(claims.to_string());
        let mut tokens = self.tokens.lock();
        if tokens.hour != hour {
            *tokens = Tokens { hour, ..Tokens::default() };
        }
        if let Some(known) = tokens.by_claims.get(&claims) {
            return Some(known.clone());
        }
        let signed = format!("{}.{claims}", BASE64.encode(r#"{"typ":"JWT","alg":"ES256"}"#));
        let signature = BASE64.encode(self.key.sign(&system_random(), signed.as_bytes()).ok()?);
        let header =
            format!("vapid t={signed}.{signature}, k={}", BASE64.encode(self.public_key()));
        tokens.by_claims.insert(claims, header.clone());
        Some(header)
    }
}
