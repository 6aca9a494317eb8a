//! Carries the requests of `instant-acme`. Keeps from it the answers at which it would panic, and
//! those whose `Retry-After` it would drop.

use super::error::{AcmeError, RATE_LIMITED};
use crate::https::{HttpsClient, RequestLimits, retry_after};
use bytes::Bytes;
use futures::future::BoxFuture;
use http_body_util::{BodyExt, Full};
use hyper::header::RETRY_AFTER;
use hyper::{Method, Request, Response, StatusCode, Uri};
use instant_acme::{BodyWrapper, BytesResponse, HttpClient};
use serde_json::Value;
use std::time::Duration;

const LIMITS: RequestLimits =
    RequestLimits { time: Duration::from_secs(30), answer_bytes: 256 * 1024 };
/// Let's Encrypt counts its limits over at most a week.
const LONGEST_RETRY_AFTER: Duration = Duration::from_secs(7 * 86_400);

pub(super) struct Transport(pub HttpsClient);

impl HttpClient for Transport {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, instant_acme::Error>> {
        let client = self.0.clone();
        Box::pin(async move {
            let (head, body) = request.into_parts();
            let Ok(body) = body.collect().await;
            let method = head.method.clone();
            let sent = client.send(Request::from_parts(head, body.to_bytes()), LIMITS).await;
            match sent.map_err(AcmeError::from).and_then(|answer| checked(&method, answer)) {
                Ok(answer) => Ok(answer.map(Full::new).into()),
                Err(error) => Err(instant_acme::Error::Other(error.into())),
            }
        })
    }
}

fn checked(method: &Method, mut answer: Response<Bytes>) -> Result<Response<Bytes>, AcmeError> {
    let json = serde_json::from_slice::<Value>(answer.body());
    let pause = retry_after(answer.headers()).map(|pause| pause.min(LONGEST_RETRY_AFTER));
    if let Some(error) = deferral(answer.status(), json.as_ref().unwrap_or(&Value::Null), pause) {
        return Err(error);
    }
    let is_usable = match json {
        Ok(json) => {
            let nonce_url = json["newNonce"].as_str();
            json.is_object() && nonce_url.is_none_or(|url| url.parse::<Uri>().is_ok())
        }
        // A nonce has no body, and a certificate is PEM.
        Err(_) => method != Method::GET,
    };
    let has_problem = method == Method::POST && answer.body().trim_ascii().starts_with(b"{");
    if !is_usable || !(answer.status().is_success() || has_problem) {
        return Err(AcmeError::NotAcme(answer.status()));
    }
    // The library would compare a date with this server's clock.
    if let Some(pause) = pause {
        answer.headers_mut().insert(RETRY_AFTER, pause.as_secs().into());
    }
    Ok(answer)
}

/// The error for an answer that puts the request off. The status comes first, because Let's Encrypt
/// sheds load with 503 and the type `rateLimited`.
fn deferral(
    status: StatusCode,
    problem: &Value,
    retry_after: Option<Duration>,
) -> Option<AcmeError> {
    let detail = problem["detail"].as_str().map_or_else(|| status.to_string(), str::to_owned);
    if status.is_client_error() && problem["type"] == RATE_LIMITED {
        return Some(AcmeError::RateLimited { detail, retry_after });
    }
    let is_busy = status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS;
    is_busy.then_some(AcmeError::Busy { detail, retry_after })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_answers_in_acme_pass() {
        for (method, status, body, passes) in [
            (Method::GET, 200, r#"{"newNonce":"https://a.example/n"}"#, true),
            (Method::GET, 200, r#"{"newNonce":"not a URL"}"#, false),
            (Method::GET, 200, "<html>", false),
            (Method::HEAD, 200, "", true),
            (Method::POST, 302, "", false),
            (Method::POST, 403, r#"{"detail":"no"}"#, true),
        ] {
            let answer = Response::builder().status(status).header(RETRY_AFTER, u64::MAX);
            let passed = checked(&method, answer.body(body.into()).unwrap()).ok();
            assert_eq!(passed.is_some(), passes, "{status} {body}");
            assert!(passed.is_none_or(|answer| answer.headers()[RETRY_AFTER] == "604800"));
        }
    }

    #[test]
    fn a_busy_authority_differs_from_an_exhausted_limit() {
        let limited = format!(r#"{{"type":"{RATE_LIMITED}"}}"#);
        for (method, status, body, is_limit) in [
            (Method::POST, 503, limited.as_str(), false),
            (Method::POST, 429, &limited, true),
            (Method::GET, 429, "<html>", false),
            (Method::HEAD, 503, "", false),
        ] {
            let answer = Response::builder().status(status).header(RETRY_AFTER, 7);
            let error = checked(&method, answer.body(body.to_owned().into()).unwrap()).unwrap_err();
            let error = AcmeError::from(instant_acme::Error::Other(error.into()));
            assert_eq!(error.retry_after(), Some(Duration::from_secs(7)), "{status} {body}");
            assert_eq!(matches!(error, AcmeError::RateLimited { .. }), is_limit, "{status} {body}");
        }
    }
}
