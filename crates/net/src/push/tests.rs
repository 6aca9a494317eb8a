//! The requests, against the RFCs and the known demands of the services.

use super::*;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use hyper::Response;
use ring::agreement::{ECDH_P256, EphemeralPrivateKey};
use ring::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};
use rustchat_chat::push::{Endpoint, PushKind, Secret, Status};
use serde_json::{Value, json};
use std::time::Duration;

fn decode(text: &str) -> Vec<u8> {
    URL_SAFE_NO_PAD.decode(text).unwrap()
}

/// It has the keys of RFC 8291, section 5.
fn browser() -> Endpoint {
    let key =
        "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
    Endpoint {
        url: Secret("https://push.example/w/?token=A%2bb%3D".to_owned()),
        public_key: decode(key),
        auth: Secret(decode("BTBZMqHH6r4Tts7J_aSIgg")),
        ..Endpoint::default()
    }
}

#[test]
#[expect(deprecated, reason = "ring has no other way to choose a private key")]
fn the_encryption_matches_the_example_of_rfc_8291() {
    let bytes = &decode("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw");
    let own =
        EphemeralPrivateKey::generate(&ECDH_P256, &ring::test::rand::FixedSliceRandom { bytes });
    let salt = decode("DGv6ra1nlYgDCS1FRnbzlw").try_into().unwrap();
    let text = b"When I grow up, I want to be a watermelon";
    let Endpoint { public_key, auth, .. } = browser();
    let body = encryption::encrypt_with(own.unwrap(), salt, &public_key, &auth.0, text);
    let expected = "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27ml\
                    mlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT\
                    pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN";
    assert_eq!(body.unwrap(), decode(expected));
}

#[test]
fn a_web_push_has_the_form_that_all_services_accept() {
    let build = |bytes| web_request(&browser(), "vapid", &vec![0; bytes], Duration::ZERO);
    let request = build(PAYLOAD_BYTES).unwrap();
    assert_eq!(request.uri().to_string(), browser().url.0);
    assert_eq!(request.headers()["ttl"], "1");
    assert_eq!(request.headers()["urgency"], "high");
    assert!(!request.headers().contains_key("topic"));
    assert_eq!(request.body().len(), 2048);
    assert_ne!(request.body(), build(PAYLOAD_BYTES).unwrap().body());
    assert!(build(PAYLOAD_BYTES + 1).is_none());
    assert!(!is_usable(&Endpoint { public_key: vec![4; 65], ..browser() }));
}

#[test]
fn a_token_is_signed_for_the_origin_and_reused_for_an_hour() {
    let vapid = Vapid::load(&crate::keygen::new_push_key().unwrap()).unwrap();
    let contact = Contact::parse("mailto:ops@example.org").unwrap();
    for (url, origin) in [
        ("https://Push.example:443/a?b", "https://push.example"),
        ("https://push.example:8443/a", "https://push.example:8443"),
    ] {
        let at = |now_ms| vapid.authorization(&Host::of(url).unwrap(), &contact, now_ms).unwrap();
        let header = at(0);
        let (token, key) = header.strip_prefix("vapid t=").unwrap().split_once(", k=").unwrap();
        let (signed, signature) = token.rsplit_once('.').unwrap();
        let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, decode(key));
        key.verify(signed.as_bytes(), &decode(signature)).unwrap();
        let claims: Value =
            serde_json::from_slice(&decode(signed.split_once('.').unwrap().1)).unwrap();
        assert_eq!(claims, json!({"aud": origin, "exp": 43_200, "sub": "mailto:ops@example.org"}));
        assert_eq!(at(3_599_999), header);
        assert_ne!(at(3_600_000), header);
    }
}

#[test]
fn ntfy_gets_the_topic_in_the_body() {
    let endpoint = |path| Endpoint {
        kind: PushKind::Ntfy,
        url: Secret(format!("https://ntfy{path}")),
        auth: Secret(b"tk_1".to_vec()),
        ..Endpoint::default()
    };
    let [title, message, sequence_id] = ["t", "m", "s"].map(str::to_owned);
    let message =
        NtfyMessage { title, message, sequence_id, click: None, is_urgent: true, button: None };
    let request = ntfy_request(&endpoint("/a-1"), &message).unwrap();
    assert_eq!(request.uri(), "https://ntfy/");
    assert_eq!(request.headers()["authorization"], "Bearer tk_1");
    assert_eq!(
        serde_json::from_slice::<Value>(request.body()).unwrap(),
        json!({"topic": "a-1", "title": "t", "message": "m", "sequence_id": "s", "priority": 5})
    );
    for path in ["", "/", "/a?b", "/?a/b", "/a.b"] {
        assert!(!is_usable(&endpoint(path)), "{path}");
    }
}

#[test]
fn only_listed_hosts_and_ports_are_allowed() {
    let hosts = Hosts::parse(["A.example:443", "*.b.example", "[::1]:8443"]).unwrap();
    for (url, is_allowed) in [
        ("https://a.EXAMPLE/x", true),
        ("https://x.y.b.example:443/x", true),
        ("https://[::1]:8443/x", true),
        ("http://a.example/x", false),
        ("https://a.example:8443/x", false),
        ("https://x.b.example:8443/x", false),
        ("https://x.a.example/x", false),
        ("https://b.example/x", false),
        ("https://xb.example/x", false),
        ("https://a.example@c.example/x", false),
        ("https://c.example#.b.example", false),
    ] {
        assert_eq!(Host::of(url).is_some_and(|host| hosts.allows(&host)), is_allowed, "{url}");
    }
    for entry in ["", "*", "*.0.0.1", "a.*.example", "https://a.example", "a.example/t", "a:x"] {
        assert_eq!(Hosts::parse(["default", entry]), Err(SettingError::Host(2)), "{entry}");
    }
    assert_eq!(Hosts::parse(["default"]), Hosts::parse(Hosts::default().entries()));
}

#[test]
fn a_contact_that_apple_refuses_is_refused() {
    for good in [Contact::default().to_string().as_str(), "https://example.org:8443/ops"] {
        assert!(Contact::parse(good).is_ok(), "{good}");
    }
    for bad in [
        "ops@example.org",
        "mailto: ops@example.org",
        "mailto:ops@localhost",
        "mailto:ops@chat.local",
        "http://example.org",
        "https://192.0.2.1",
    ] {
        assert_eq!(Contact::parse(bad), Err(SettingError::Contact), "{bad}");
    }
}

#[test]
fn each_status_has_its_meaning() {
    let answer = |kind, status: u16, pause: &str| {
        let response = Response::builder().status(status).header("retry-after", pause);
        let response = response.header("date", "Thu, 01 Jan 2026 00:00:00 GMT");
        Reply::of(&Endpoint { kind, ..browser() }, &response.body(Bytes::new()).unwrap()).answer
    };
    for (kind, code, status) in [
        (PushKind::Web, 201, Status::Accepted),
        (PushKind::Ntfy, 200, Status::Accepted),
        (PushKind::Web, 404, Status::Gone),
        (PushKind::Irc, 410, Status::Gone),
        (PushKind::Ntfy, 404, Status::Rejected(404)),
        (PushKind::Web, 307, Status::Rejected(307)),
    ] {
        assert_eq!(answer(kind, code, ""), Answer::Final(status));
    }
    for (pause, s) in [("7", Some(7)), ("Thu, 01 Jan 2026 00:01:00 GMT", Some(60)), ("x", None)] {
        assert_eq!(
            answer(PushKind::Web, 429, pause),
            Answer::Throttled(s.map(Duration::from_secs))
        );
    }
    assert_eq!(answer(PushKind::Web, 502, ""), Answer::Failed(Failure::Other));
    assert_eq!(answer(PushKind::Irc, 507, ""), Answer::Absent);
}

fn reply(kind: PushKind, status: u16, body: &str) -> Reply {
    let url = Secret("https://push.example/Xq12345678".to_owned());
    let endpoint = Endpoint { kind, url, auth: Secret(b"tk_Xq".to_vec()), ..browser() };
    let response = Response::builder().status(status).body(body.to_owned().into());
    Reply::of(&endpoint, &response.unwrap())
}

#[test]
fn an_exhausted_quota_differs_from_throttling() {
    let exhausted = reply(PushKind::Ntfy, 429, r#"{"code":42908,"http":429}"#);
    assert_eq!(exhausted.answer, Answer::Failed(Failure::QuotaExhausted));
    let throttled = reply(PushKind::Irc, 429, r#"{"code":42901,"http":429}"#);
    assert_eq!(throttled.answer, Answer::Throttled(None));
    assert!(throttled.is_from_ntfy && !reply(PushKind::Ntfy, 200, "{}").is_from_ntfy);
}

#[test]
fn a_reason_is_short_and_escaped_and_has_no_secret() {
    let reason = |body: &str| reply(PushKind::Web, 403, body).reason;
    assert_eq!(reason(r#"{"reason":"BadJwtToken"}"#), "it answers 403 Forbidden: BadJwtToken");
    let quoting = reason("no /Xq12345678, %2FXq12345678 Xq1234... or\n'tk_Xq'");
    assert_eq!(quoting, "it answers 403 Forbidden: no … … … or …");
    let hostile = reason(&"é\u{1b}[2J ".repeat(1000));
    assert!(hostile.len() < 200 && !hostile.contains('\u{1b}'), "{hostile}");
    let echo = reply(PushKind::Ntfy, 403, r#"{"message":"the text"}"#);
    assert_eq!(echo.reason, "it answers 403 Forbidden");
}
