//! The steps of one order: fetch its challenges, have them validated, and get the certificate.

use super::directory::Directory;
use super::error::AcmeError;
use super::issued::{Issued, title};
use super::retries::Retries;
use crate::keygen::new_web_key;
use futures::future::{BoxFuture, FutureExt};
use instant_acme::{AuthorizationStatus, ChallengeStatus, ChallengeType, OrderStatus, RetryPolicy};
use rcgen::{CertificateParams, DistinguishedName};
use rustchat_wire::peer::challenges::Challenge;
use std::time::Duration;

const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.3).timeout(Duration::from_secs(90));

pub struct Order {
    pub(super) inner: instant_acme::Order,
    pub(super) directory: Directory,
    pub(super) names: Vec<String>,
}

impl Order {
    /// One for each name, except those whose validation the authority remembers.
    pub async fn challenges(&mut self) -> Result<Vec<Challenge>, AcmeError> {
        self.repeat(Retries::before_validation(), |order| order.request_challenges().boxed()).await
    }

    async fn request_challenges(&mut self) -> Result<Vec<Challenge>, AcmeError> {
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
        let retries = Retries::from_validation();
        let error = match self.repeat(retries, |order| order.request_validation().boxed()).await {
            Ok(OrderStatus::Ready) => return Ok(()),
            Ok(_) => AcmeError::Refused("the order is invalid".to_owned()),
            Err(error) if error.is_deferral() => return Err(error),
            Err(error) => error,
        };
        Err(self.failed_challenge().await.unwrap_or(error))
    }

    async fn repeat<T, E: Into<AcmeError>>(
        &mut self,
        mut retries: Retries,
        step: impl Fn(&mut Self) -> BoxFuture<'_, Result<T, E>>,
    ) -> Result<T, AcmeError> {
        loop {
            match step(self).await {
                Ok(done) => return Ok(done),
                Err(error) => retries.wait(error).await?,
            }
        }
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
    pub async fn finish(mut self) -> Result<Issued, AcmeError> {
        let key = new_web_key()?;
        let mut params = CertificateParams::new(self.names.clone())?;
        params.distinguished_name = DistinguishedName::new();
        let request = params.serialize_request(&key)?;
        let retries = Retries::from_validation();
        self.repeat(retries, |order| order.finalize(request.der().to_vec()).boxed()).await?;
        let retries = Retries::of_download();
        let chain = self.repeat(retries, |it| it.inner.poll_certificate(&POLLING).boxed()).await;
        let text = title(&self.directory) + &key.serialize_pem() + &chain?;
        Issued::parse(text, &self.directory, &self.names).ok_or(AcmeError::WrongCertificate)
    }

    /// An earlier request may have arrived although its answer did not.
    async fn finalize(&mut self, request: Vec<u8>) -> Result<(), instant_acme::Error> {
        if self.inner.refresh().await?.status == OrderStatus::Ready {
            self.inner.finalize_csr(&request).await?;
        }
        Ok(())
    }
}
