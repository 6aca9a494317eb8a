//! Decides whether a step of an order is repeated, and waits before it is.

use super::error::AcmeError;
use std::time::Duration;
use tokio::time::sleep;

/// The shortest pause before each repetition. `Retry-After` can lengthen it.
const PAUSES_S: [u64; 6] = [1, 2, 4, 8, 16, 32];
/// Limit on the sum of a step's pauses. A longer wait is left to the caller, which reports it, and
/// lets other servers validate in the meantime.
const PATIENCE: Duration = Duration::from_secs(90);
/// The same for a certificate that is already issued. Authorities issue few equal ones.
const DOWNLOAD_PATIENCE: Duration = Duration::from_secs(15 * 60);

pub(super) struct Retries {
    repetitions: usize,
    patience: Duration,
    repeats_lost_requests: bool,
}

impl Retries {
    /// Nothing is wasted if such a step fails, so an unreachable authority is reported at once.
    pub(super) const fn before_validation() -> Self {
        Self { repetitions: 0, patience: PATIENCE, repeats_lost_requests: false }
    }

    /// Giving the order up would waste a validation, and authorities allow few.
    pub(super) const fn from_validation() -> Self {
        Self { repeats_lost_requests: true, ..Self::before_validation() }
    }

    pub(super) const fn of_download() -> Self {
        Self { patience: DOWNLOAD_PATIENCE, ..Self::from_validation() }
    }

    /// Waits until the step may be repeated, or returns its error if it must be given up.
    pub(super) async fn wait(&mut self, error: impl Into<AcmeError>) -> Result<(), AcmeError> {
        let error = error.into();
        let Some(pause) = self.next_pause(&error) else { return Err(error) };
        tracing::info!(%error, ?pause, "a request to the certificate authority will be repeated");
        sleep(pause).await;
        Ok(())
    }

    fn next_pause(&mut self, error: &AcmeError) -> Option<Duration> {
        let is_temporary = match error {
            AcmeError::Busy { .. } => true,
            AcmeError::RateLimited { retry_after, .. } => retry_after.is_some(),
            AcmeError::Https(_)
            | AcmeError::Untrusted(_)
            | AcmeError::NotAcme(_)
            | AcmeError::Protocol(instant_acme::Error::Other(_)) => self.repeats_lost_requests,
            _ => false,
        };
        if !is_temporary {
            return None;
        }
        let shortest = PAUSES_S.get(self.repetitions)?;
        let pause = Duration::from_secs(*shortest).max(error.retry_after().unwrap_or_default());
        self.patience = self.patience.checked_sub(pause)?;
        self.repetitions += 1;
        Some(pause)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::https::HttpsError;

    fn pauses_s(mut retries: Retries, error: &AcmeError) -> Vec<u64> {
        std::iter::from_fn(|| retries.next_pause(error)).map(|pause| pause.as_secs()).collect()
    }

    fn limited(seconds: Option<u64>) -> AcmeError {
        let retry_after = seconds.map(Duration::from_secs);
        AcmeError::RateLimited { detail: String::new(), retry_after }
    }

    #[test]
    fn a_step_waits_as_long_as_it_is_asked_to_or_is_given_up() {
        let early = |error| pauses_s(Retries::before_validation(), &error);
        assert_eq!(early(AcmeError::Busy { detail: String::new(), retry_after: None }), PAUSES_S);
        assert_eq!(early(limited(Some(5))), [5, 5, 5, 8, 16, 32]);
        assert_eq!(early(limited(Some(40))), [40, 40]);
        assert!(early(limited(Some(600))).is_empty() && early(limited(None)).is_empty());
        assert_eq!(pauses_s(Retries::of_download(), &limited(Some(600))), [600]);
    }

    #[test]
    fn a_lost_request_is_repeated_only_if_a_validation_is_at_stake() {
        let lost = AcmeError::Https(HttpsError::Timeout(PATIENCE));
        assert!(pauses_s(Retries::before_validation(), &lost).is_empty());
        assert_eq!(pauses_s(Retries::from_validation(), &lost), PAUSES_S);
    }
}
