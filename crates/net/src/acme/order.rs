//! The steps of one order: fetch its challenges, have them validated, and get the certificate.

use super::directory::Directory;
use super::error::AcmeError;
use super::issued::{Issued, title};
use futures::future::{BoxFuture, FutureExt};
use instant_acme::{AuthorizationStatus, ChallengeStatus, ChallengeType, OrderStatus, RetryPolicy};
use rcgen::{CertificateParams, DistinguishedName, KeyPair};
use rustchat_wire::peer::challenges::Challenge;
use std::time::Duration;
use tokio::time::sleep;

const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.3).timeout(Duration::from_secs(90));
/// A step whose request was lost is repeated after each of these pauses. Giving the order up would
/// waste a validation or a certificate, and authorities allow few.
const REPEAT_AFTER_S: [u64; 6] = [1, 2, 4, 8, 16, 32];

pub struct Order {
    pub(super) inner: instant_acme::Order,
    pub(super) directory: Directory,
    pub(super) names: Vec<String>,
}

impl Order {
    /// One for each name, except those whose validation the authority remembers.
    pub async fn challenges(&mut self) -> Result<Vec<Challenge>, AcmeError> {
        let mut challenges = Vec::new();
        let mut authorizations = self.inner.authorizations();
        while let Some(mut authorization) = authorizations.next().await.transpose()? {
            if authorization.status == AuthorizationStatus::Valid {
                continue;
            }
            let name = authorization.identifier().to_string();
            let Some(challenge) = authorization.challenge(ChallengeType::TlsAlpn01) else {
                return Err(AcmeError::NoChallenge(name));
            };
            let mut digest = [0; 32];
            digest.copy_from_slice(challenge.key_authorization().digest().as_ref());
            challenges.push(Challenge { name, digest });
        }
        Ok(challenges)
    }

    /// The challenges must be answered until this returns.
    pub async fn validate(&mut self) -> Result<(), AcmeError> {
        let result = self.repeat(|order| order.request_validation().boxed()).await;
        let error = match result {
            Ok(OrderStatus::Ready) => return Ok(()),
            Ok(_) => AcmeError::Refused("the order is invalid".to_owned()),
            Err(error) => error.into(),
        };
        Err(self.failed_challenge().await.unwrap_or(error))
    }

    async fn repeat<T>(
        &mut self,
        step: impl Fn(&mut Self) -> BoxFuture<'_, Result<T, instant_acme::Error>>,
    ) -> Result<T, instant_acme::Error> {
        for seconds in REPEAT_AFTER_S {
            match step(self).await {
                Err(error) if is_temporary(&error) => sleep(Duration::from_secs(seconds)).await,
                result => return result,
            }
        }
        step(self).await
    }

    async fn request_validation(&mut self) -> Result<OrderStatus, instant_acme::Error> {
        let mut authorizations = self.inner.authorizations();
        while let Some(mut authorization) = authorizations.next().await.transpose()? {
            if authorization.refresh().await?.status == AuthorizationStatus::Pending
                && let Some(mut challenge) = authorization.challenge(ChallengeType::TlsAlpn01)
                && challenge.status == ChallengeStatus::Pending
            {
                challenge.set_ready().await?;
            }
        }
        self.inner.poll_ready(&POLLING).await
    }

    /// A challenge's error has the address that the authority has tried.
    async fn failed_challenge(&mut self) -> Option<AcmeError> {
        let mut authorizations = self.inner.authorizations();
        loop {
            let mut authorization = authorizations.next().await?.ok()?;
            let state = authorization.refresh().await.ok()?;
            let detail = state.challenges.iter().find_map(|it| it.error.as_ref()?.detail.clone());
            if let Some(detail) = detail {
                let name = state.identifier().to_string();
                return Some(AcmeError::NotValidated { name, detail });
            }
        }
    }

    /// Gets the certificate, for a new key.
    #[expect(clippy::disallowed_methods, reason = "authorities need ECDSA, and none is simulated")]
    pub async fn finish(mut self) -> Result<Issued, AcmeError> {
        let key = KeyPair::generate()?;
        let mut params = CertificateParams::new(self.names.clone())?;
        params.distinguished_name = DistinguishedName::new();
        let request = params.serialize_request(&key)?;
        let chain = self.repeat(|order| order.request_chain(request.der().to_vec()).boxed()).await;
        let text = title(&self.directory) + &key.serialize_pem() + &chain?;
        Issued::parse(text, &self.directory, &self.names).ok_or(AcmeError::WrongCertificate)
    }

    async fn request_chain(&mut self, request: Vec<u8>) -> Result<String, instant_acme::Error> {
        if self.inner.refresh().await?.status == OrderStatus::Ready {
            self.inner.finalize_csr(&request).await?;
        }
        self.inner.poll_certificate(&POLLING).await
    }
}

fn is_temporary(error: &instant_acme::Error) -> bool {
    match error {
        instant_acme::Error::Api(problem) => problem.status >= Some(500),
        instant_acme::Error::Other(_) => true,
        _ => false,
    }
}
