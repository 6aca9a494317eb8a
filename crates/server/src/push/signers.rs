//! Keeps the push keys loaded, so that each one reuses its signed tokens.

use parking_lot::Mutex;
use rustchat_chat::limits;
use rustchat_chat::push::Secret;
use rustchat_net::push::Vapid;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Default)]
pub(super) struct Signers(Mutex<BTreeMap<Vec<u8>, Arc<Vapid>>>);

impl Signers {
    /// Returns the signer for a key in PKCS #8; `None` if the key is invalid.
    pub(super) fn get(&self, key: Secret<Vec<u8>>) -> Option<Arc<Vapid>> {
        let mut loaded = self.0.lock();
        if let Some(signer) = loaded.get(&key.0) {
            return Some(Arc::clone(signer));
        }
        // With one more, some of them would be keys that the cluster has deleted.
        if loaded.len() > limits::OLD_PUSH_KEYS {
            loaded.clear();
        }
        let signer = Arc::new(Vapid::load(&key.0)?);
        loaded.insert(key.0, Arc::clone(&signer));
        Some(signer)
    }
}
