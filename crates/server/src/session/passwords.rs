//! Checks and hashes the passwords of clients and operators, within the limits for logins.

use super::Failure;
use crate::login_limits::passwords::{HashQueue, Throttle};
use parking_lot::Mutex;
use rustchat_chat::limits::PASSWORD_BYTES;
use rustchat_chat::name::UserName;
use std::net::IpAddr;
use tokio::time::Instant;

/// Retry delay when the password queue is full, in milliseconds.
const BUSY_RETRY_AFTER_MS: u32 = 1_000;

#[derive(Debug, thiserror::Error)]
#[error("a password has 1 to {PASSWORD_BYTES} bytes")]
pub(crate) struct WrongLength;

pub(crate) fn check_length(password: &str) -> Result<(), WrongLength> {
    if (1..=PASSWORD_BYTES).contains(&password.len()) { Ok(()) } else { Err(WrongLength) }
}

pub(crate) struct PasswordChecks {
    queue: HashQueue,
    throttle: Mutex<Throttle>,
}

impl PasswordChecks {
    pub(crate) fn new(queue: HashQueue) -> Self {
        Self { queue, throttle: Mutex::default() }
    }

    /// Hashes a new password into a PHC string.
    pub(crate) async fn hash(&self, peer: IpAddr, password: String) -> Result<String, Failure> {
        self.queue.hash(peer, password).await.map_err(|_| Failure::Busy(BUSY_RETRY_AFTER_MS))
    }

    /// Fails if this name and address must wait before another attempt.
    pub(crate) fn check_throttle(&self, peer: IpAddr, name: &UserName) -> Result<(), Failure> {
        match self.throttle.lock().wait(name.as_str(), peer, Instant::now()) {
            Some(wait) => Err(Failure::Busy(u32::try_from(wait.as_millis()).unwrap_or(u32::MAX))),
            None => Ok(()),
        }
    }

    /// See [`HashQueue::verify`].
    pub(crate) async fn verify(
        &self,
        peer: IpAddr,
        password: String,
        hash: Option<String>,
    ) -> Result<bool, Failure> {
        self.queue
            .verify(peer, password, hash)
            .await
            .map_err(|_| Failure::Busy(BUSY_RETRY_AFTER_MS))
    }

    pub(crate) fn record_attempt(&self, peer: IpAddr, name: &UserName, is_correct: bool) {
        let mut throttle = self.throttle.lock();
        if is_correct {
            throttle.passed(name.as_str(), peer);
        } else {
            throttle.failed(name.as_str(), peer, Instant::now());
        }
    }
}
