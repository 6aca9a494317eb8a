//! Sends a request, and says what the service's answer means.

use super::settings::Host;
use crate::https::{HttpsClient, HttpsError, RequestLimits};
use bytes::Bytes;
use hyper::header::{DATE, RETRY_AFTER};
use hyper::{HeaderMap, Request, Response};
use jiff::fmt::rfc2822::DateTimeParser;
use rustchat_chat::push::{PushKind, Status};
use std::time::Duration;

const LIMITS: RequestLimits =
    RequestLimits { time: Duration::from_secs(10), answer_bytes: 64 * 1024 };

/// It has nothing of the answer's body, which may quote the endpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// Another attempt would change nothing.
    Final(Status),
    /// The service asks for a pause, and may have said for how long.
    Throttled(Option<Duration>),
    /// A later attempt, or another server, may succeed. The text is for administrators.
    Failed(String),
}

impl Answer {
    pub(super) fn of(kind: PushKind, response: &Response<Bytes>) -> Self {
        match response.status().as_u16() {
            200..300 => Self::Final(Status::Accepted),
            // A topic of ntfy never expires, so there these come from a wrong path or a proxy.
            404 | 410 if kind != PushKind::Ntfy => Self::Final(Status::Gone),
            // Microsoft throttles with 406.
            406 | 429 => Self::Throttled(retry_after(response.headers())),
            408 | 500.. => Self::Failed(format!("it answers {}", response.status())),
            status => Self::Final(Status::Rejected(status.into())),
        }
    }
}

pub async fn post(client: &HttpsClient, kind: PushKind, request: Request<Bytes>) -> Answer {
    match client.send(request, LIMITS).await {
        Ok(response) => Answer::of(kind, &response),
        Err(error) => Answer::Failed(error.to_string()),
    }
}

/// Succeeds if the host answers at all. It notifies nobody.
pub async fn probe(client: &HttpsClient, host: &Host) -> Result<(), HttpsError> {
    let request = Request::head(format!("https://{host}/")).body(Bytes::new());
    client.send(request.map_err(|_| HttpsError::Url)?, LIMITS).await.map(drop)
}

/// A date is compared with the service's own, since this server's clock may be wrong.
fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = |name| headers.get(name)?.to_str().ok();
    if let Ok(seconds) = text(RETRY_AFTER)?.parse() {
        return Some(Duration::from_secs(seconds));
    }
    let time = |name| DateTimeParser::new().parse_timestamp(text(name)?).ok();
    time(RETRY_AFTER)?.duration_since(time(DATE)?).try_into().ok()
}
