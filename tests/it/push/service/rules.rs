//! The demands of the real services and browsers, all at once.

use super::http::Request;
use super::keys::Keys;
use anyhow::{Context, ensure};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use ring::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};
use rustchat_chat::push::PushKind;
use rustchat_os::clock::now_ms;
use serde_json::Value;
use std::collections::BTreeSet;

/// The origin of the page that has subscribed.
pub const PAGE: &str = "https://chat.example";

/// A subscription for Web Push, as its service and its device know it.
pub struct Subscriber {
    kind: PushKind,
    keys: Keys,
    vapid_key: Option<Vec<u8>>,
    salts: BTreeSet<Vec<u8>>,
}

impl Subscriber {
    pub fn new(kind: PushKind, keys: Keys) -> Self {
        Self { kind, keys, vapid_key: None, salts: BTreeSet::new() }
    }

    /// Binds the subscription to a VAPID key. Without this, its first push does.
    pub fn bind(&mut self, key: Vec<u8>) {
        self.vapid_key = Some(key);
    }

    /// Returns the payload of a request that breaks no rule.
    pub fn open(&mut self, request: &Request, origin: &str) -> anyhow::Result<String> {
        let header = |name| request.header(name).unwrap_or_default();
        ensure!(header("urgency") == "high", "a sleeping Android delays other urgencies");
        ensure!(header("ttl").parse::<u32>().is_ok_and(|ttl| ttl > 0), "Microsoft needs a TTL");
        ensure!(request.header("topic").is_none(), "Apple refuses some topics");
        ensure!(header("content-encoding") == "aes128gcm", "the encoding is not named");
        ensure!(request.body.len() <= 2048, "Firefox on Android refuses a long body");
        let key = verified_key(header("authorization"), origin)?;
        ensure!(*self.vapid_key.get_or_insert(key.clone()) == key, "the VAPID key has changed");
        let text = self.keys.decrypt(&request.body)?;
        ensure!(self.salts.insert(request.body[..16].to_vec()), "a salt is used twice");
        match self.kind {
            PushKind::Irc => ensure!(!text.contains(['\r', '\n']), "not one line: {text:?}"),
            _ => check_notification(&serde_json::from_str(&text)?)?,
        }
        Ok(text)
    }
}

/// Checks the header of RFC 8292, and returns the key that has signed it.
fn verified_key(header: &str, origin: &str) -> anyhow::Result<Vec<u8>> {
    let bytes = |text: &str| BASE64_URL_SAFE_NO_PAD.decode(text);
    let parameters = header.strip_prefix("vapid ").context("the scheme is not vapid")?;
    let parameter = |name: &str| parameters.split(',').find_map(|it| it.trim().strip_prefix(name));
    let key = bytes(parameter("k=").context("no key")?)?;
    let token = parameter("t=").context("no token")?;
    let (signed, signature) = token.rsplit_once('.').context("no signature")?;
    let verifier = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, &key);
    ensure!(verifier.verify(signed.as_bytes(), &bytes(signature)?).is_ok(), "a wrong signature");
    let (head, claims) = signed.split_once('.').context("no claims")?;
    let head: Value = serde_json::from_slice(&bytes(head)?)?;
    let claims: Value = serde_json::from_slice(&bytes(claims)?)?;
    ensure!(head["alg"] == "ES256", "a wrong algorithm: {head}");
    ensure!(claims["aud"] == origin, "the audience is not the origin: {claims}");
    let life_s = claims["exp"].as_u64().unwrap_or(0).saturating_sub(now_ms() / 1000);
    ensure!((1..24 * 3600).contains(&life_s), "it must expire within a day: {claims}");
    let subject = claims["sub"].as_str().unwrap_or_default();
    let contact = subject.strip_prefix("mailto:").or(subject.strip_prefix("https://"));
    let is_public = |contact: &str| contact.contains('.') && !contact.contains("localhost");
    ensure!(contact.is_some_and(is_public), "Apple refuses the subject: {claims}");
    Ok(key)
}

/// Safari ends a subscription whose pushes show nothing.
fn check_notification(payload: &Value) -> anyhow::Result<()> {
    let field = |name: &str| payload["notification"][name].as_str().unwrap_or_default();
    ensure!(payload["web_push"] == 8030, "iOS would need a script: {payload}");
    ensure!(!field("title").is_empty() && !field("tag").is_empty(), "incomplete: {payload}");
    ensure!(field("navigate").starts_with(PAGE), "a tap opens another page: {payload}");
    Ok(())
}

/// Checks a request for ntfy, and returns its topic.
pub fn topic_of(request: &Request) -> anyhow::Result<String> {
    ensure!(request.target == "/", "the URL was changed to {}", request.target);
    ensure!(request.body.len() <= 4096, "ntfy refuses a long body");
    let json: Value = serde_json::from_slice(&request.body)?;
    ensure!(json["message"].as_str().is_some_and(|it| !it.is_empty()), "no message: {json}");
    Ok(json["topic"].as_str().context("no topic")?.to_owned())
}
