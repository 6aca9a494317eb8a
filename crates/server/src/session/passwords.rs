//! Checks and hashes the passwords of clients and operators, within the limits for logins.

use super::Failure;
use crate::login_limits::passwords::{Claim, HashQueue, PasswordError};
use rustchat_chat::limits::PASSWORD_BYTES;
use rustchat_chat::name::UserName;
use std::net::IpAddr;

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
}

impl PasswordChecks {
    pub(crate) fn new(queue: HashQueue) -> Self {
        Self { queue }
    }

    /// Hashes a new password into a PHC string.
    pub(crate) async fn hash(&self, peer: IpAddr, password: String) -> Result<String, Failure> {
        self.queue.hash(peer, password).await.map_err(busy)
    }

    /// Fails if this name and address must wait, which saves the quorum read before a check.
    pub(crate) fn check_throttle(&self, peer: IpAddr, name: &UserName) -> Result<(), Failure> {
        self.queue.check_throttle(peer, name.as_str()).map_err(busy)
    }

    /// The index of the first password that is right. See [`Claim`].
    pub(crate) async fn verify(
        &self,
        peer: IpAddr,
        name: &UserName,
        passwords: Vec<String>,
        hash: Option<String>,
    ) -> Result<Option<usize>, Failure> {
        let claim = Claim { from: peer, name: name.as_str().to_owned(), passwords, hash };
        self.queue.verify(claim).await.map_err(busy)
    }
}

fn busy(error: PasswordError) -> Failure {
    Failure::Busy(match error {
        PasswordError::Delayed(wait) => u32::try_from(wait.as_millis()).unwrap_or(u32::MAX),
        PasswordError::Full | PasswordError::Failed => BUSY_RETRY_AFTER_MS,
    })
}
