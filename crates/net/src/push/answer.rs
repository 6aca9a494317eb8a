//! Sends a request, and says what the service's answer means.

use super::reason;
use super::settings::Host;
use crate::https::{HttpsClient, HttpsError, RequestLimits, retry_after};
use bytes::Bytes;
use hyper::{Request, Response};
use rustchat_chat::push::{Endpoint, PushKind, Status};
use serde_json::Value;
use std::time::Duration;

/// ntfy's error code for an exhausted daily quota.
const QUOTA_EXHAUSTED: u64 = 42908;
pub(super) const LIMITS: RequestLimits =
    RequestLimits { time: Duration::from_secs(10), answer_bytes: 64 * 1024 };

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// Another attempt would change nothing.
    Final(Status),
    /// The service asks for a pause, and may have said for how long.
    Throttled(Option<Duration>),
    /// The service works, but the device is not connected to it.
    Absent,
    /// A later attempt, or another server, may succeed.
    Failed(Failure),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The connection failed before the service learned the endpoint.
    Unreachable,
    /// The daily quota of this server's address is used up.
    QuotaExhausted,
    /// The cause may be the service or this one endpoint.
    Other,
}

/// The outcome of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reply {
    pub answer: Answer,
    /// An explanation for administrators: short, escaped and without the endpoint.
    pub reason: String,
    /// Whether the response has ntfy's format.
    pub is_from_ntfy: bool,
}

impl Reply {
    pub(super) fn of(endpoint: &Endpoint, response: &Response<Bytes>) -> Self {
        let json: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        let is_topic = endpoint.kind == PushKind::Ntfy;
        let answer = match response.status().as_u16() {
            200..300 => Answer::Final(Status::Accepted),
            // A topic of ntfy never expires, so there these come from a wrong path or a proxy.
            404 | 410 if !is_topic => Answer::Final(Status::Gone),
            // ntfy may charge a UnifiedPush endpoint to the phone's quota instead of ours.
            429 if json["code"] == QUOTA_EXHAUSTED => {
                Answer::Failed(if is_topic { Failure::QuotaExhausted } else { Failure::Other })
            }
            // Microsoft throttles with 406.
            406 | 429 => Answer::Throttled(retry_after(response.headers())),
            // ntfy's answer for a UnifiedPush topic without a subscriber.
            507 => Answer::Absent,
            408 | 500.. => Answer::Failed(Failure::Other),
            status => Answer::Final(Status::Rejected(status.into())),
        };
        let is_from_ntfy =
            json["event"] == "message" || (json["code"].is_u64() && json["http"].is_u64());
        Self { answer, reason: reason::describe(endpoint, response, &json), is_from_ntfy }
    }
}

impl From<HttpsError> for Reply {
    fn from(error: HttpsError) -> Self {
        use HttpsError::{Connect, ProxyRefused, Roots, Tls, UnknownIssuer};
        let failure = match error {
            Roots { .. } | Connect { .. } | ProxyRefused(_) | UnknownIssuer | Tls(_) => {
                Failure::Unreachable
            }
            _ => Failure::Other,
        };
        Self { answer: Answer::Failed(failure), reason: error.to_string(), is_from_ntfy: false }
    }
}

pub async fn post(client: &HttpsClient, endpoint: &Endpoint, request: Request<Bytes>) -> Reply {
    match client.send(request, LIMITS).await {
        Ok(response) => Reply::of(endpoint, &response),
        Err(error) => error.into(),
    }
}

/// Succeeds if the host answers at all. It notifies nobody.
pub async fn probe(client: &HttpsClient, host: &Host) -> Result<(), HttpsError> {
    let request = Request::head(format!("https://{host}/")).body(Bytes::new());
    client.send(request.map_err(|_| HttpsError::Url)?, LIMITS).await.map(drop)
}
