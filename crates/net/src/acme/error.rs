//! The errors of requests to an authority.

use crate::https::HttpsError;
use hyper::StatusCode;
use std::time::Duration;
use tokio::time::Instant;

pub(super) const RATE_LIMITED: &str = "urn:ietf:params:acme:error:rateLimited";

#[derive(Debug, thiserror::Error)]
pub enum AcmeError {
    #[error("{0}: put its root into a file, and name that in https_roots")]
    Untrusted(HttpsError),
    #[error(transparent)]
    Https(HttpsError),
    #[error("it answers {0}, but not in ACME: it is down, or this is not its directory")]
    NotAcme(StatusCode),
    #[error("it refuses: {0}")]
    Refused(String),
    #[error("its rate limit is reached: {detail}")]
    RateLimited { detail: String, retry_after: Option<Duration> },
    #[error("it is busy or down: {detail}")]
    Busy { detail: String, retry_after: Option<Duration> },
    #[error("it offers no TLS-ALPN-01 challenge for {0}")]
    NoChallenge(String),
    #[error(
        "it cannot validate {name} ({detail}): every address of that name must lead to a running \
         server on port 443"
    )]
    NotValidated { name: String, detail: String },
    #[error("its certificate does not fit the order")]
    WrongCertificate,
    #[error("cannot make a key: {0}")]
    Key(#[from] rcgen::Error),
    #[error(transparent)]
    Protocol(instant_acme::Error),
}

impl AcmeError {
    /// The time for which the authority asks to be left alone.
    pub const fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::RateLimited { retry_after, .. } | Self::Busy { retry_after, .. } => *retry_after,
            _ => None,
        }
    }

    /// Whether the authority has put the request off, rather than found fault with it.
    pub const fn is_deferral(&self) -> bool {
        matches!(self, Self::RateLimited { .. } | Self::Busy { .. })
    }
}

impl From<HttpsError> for AcmeError {
    fn from(error: HttpsError) -> Self {
        match error {
            HttpsError::UnknownIssuer => Self::Untrusted(error),
            _ => Self::Https(error),
        }
    }
}

impl From<instant_acme::Error> for AcmeError {
    fn from(error: instant_acme::Error) -> Self {
        match error {
            instant_acme::Error::Api(problem) => {
                let detail = problem.detail.clone().unwrap_or_else(|| problem.to_string());
                match problem.r#type.as_deref() {
                    Some(RATE_LIMITED) => Self::RateLimited { detail, retry_after: None },
                    _ => Self::Refused(detail),
                }
            }
            // The transport's errors pass through the library.
            instant_acme::Error::Other(other) => match other.downcast::<Self>() {
                Ok(own) => *own,
                Err(other) => Self::Protocol(instant_acme::Error::Other(other)),
            },
            instant_acme::Error::Timeout(Some(next_poll)) => Self::Busy {
                detail: "it is still processing the order".to_owned(),
                retry_after: Some(Instant::from_std(next_poll) - Instant::now()),
            },
            other => Self::Protocol(other),
        }
    }
}
