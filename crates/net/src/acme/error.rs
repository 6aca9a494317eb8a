//! The errors of requests to an authority.

use crate::https::HttpsError;
use hyper::StatusCode;

const RATE_LIMITED: &str = "urn:ietf:params:acme:error:rateLimited";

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
    #[error("its rate limit is reached: {0}")]
    RateLimited(String),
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
        let instant_acme::Error::Api(problem) = error else { return Self::Protocol(error) };
        let detail = problem.detail.clone().unwrap_or_else(|| problem.to_string());
        match problem.r#type.as_deref() {
            Some(RATE_LIMITED) => Self::RateLimited(detail),
            _ => Self::Refused(detail),
        }
    }
}
