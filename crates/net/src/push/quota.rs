//! Asks an ntfy server for the daily quota of this server's address.

use super::answer::LIMITS;
use super::request::AGENT;
use super::settings::Host;
use crate::https::HttpsClient;
use bytes::Bytes;
use hyper::Request;
use hyper::header::USER_AGENT;
use serde_json::Value;

/// Messages per day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quota {
    pub limit: u64,
    pub remaining: u64,
}

/// `None` if the server does not tell. The request counts against none of its limits.
pub async fn ntfy_quota(client: &HttpsClient, host: &Host) -> Option<Quota> {
    let request = Request::get(format!("https://{host}/v1/account")).header(USER_AGENT, AGENT);
    let response = client.send(request.body(Bytes::new()).ok()?, LIMITS).await.ok()?;
    let account: Value = serde_json::from_slice(response.body()).ok()?;
    Some(Quota {
        limit: account["limits"]["messages"].as_u64().filter(|limit| *limit > 0)?,
        remaining: account["stats"]["messages_remaining"].as_u64()?,
    })
}
