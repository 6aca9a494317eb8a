//! Payloads that follow the senders' documented schemas, and seeded property tests.

use super::rounds::{AcceptedPost, Rounds};
use super::*;
use crate::chat::ids::DeviceId;
use crate::chat::scripts::seeds;
use crate::limits;
use rand::Rng;
use rand::seq::IndexedRandom;
use serde_json::json;
use std::time::{Duration, Instant};

const PAYLOADS: [&str; 4] = ["alertmanager", "grafana", "slack-attachments", "slack-blocks"];

fn file(name: &str, kind: &str) -> String {
    let project = env!("CARGO_MANIFEST_DIR");
    std::fs::read_to_string(format!("{project}/tests/it/hooks/payloads/{name}.{kind}")).unwrap()
}

fn post(body: impl AsRef<[u8]>) -> Post {
    read(body.as_ref(), 0).unwrap()
}

#[test]
fn payloads_read_the_same_as_json_and_as_forms() {
    for name in PAYLOADS {
        let json = file(name, "json");
        assert_eq!(post(&json).texts, [file(name, "txt").trim_end()]);
        let encoded: String = form_urlencoded::byte_serialize(json.as_bytes()).collect();
        let header = "Content-Disposition: form-data; name=\"payload\"";
        let multipart = format!("--b\r\n{header}\r\n\r\n{json}\r\n--b--\r\n");
        for other in [multipart, format!("a=1&payload={encoded}"), format!("payload={json}")] {
            assert_eq!(post(other), post(&json), "{name}");
        }
    }
}

#[test]
fn anything_with_a_text_is_shown() {
    for same in ["disk 95% full & a+b=c", "{\"text\": broken", "[1]", r#"{"job":"backup"}"#] {
        assert_eq!(post(same).texts, [same]);
    }
    for (body, text) in [
        (&b"caf\xe9\r\nnext\r\n"[..], "caf\u{fffd}\nnext"),
        (b"\xef\xbb\xbf{\"text\":\"Vec<u8> &amp;lt;\"}", "Vec<u8> &lt;"),
        (br#"{"title":"Backup","message":"done"}"#, "Backup\ndone"),
        (br#"{"title":"db1","text":"is down"}"#, "db1\nis down"),
        (br#"{"attachments":[{"fallback":"only this"}]}"#, "only this"),
    ] {
        assert_eq!(post(body).texts, [text]);
    }
    for nothing in ["", " \n", "{}", r#"{"text":" ","blocks":[]}"#] {
        assert_eq!(read(nothing.as_bytes(), 0), None, "{nothing:?}");
    }
}

#[test]
fn the_key_is_the_same_from_both_senders_of_a_pair_and_differs_for_news() {
    for (name, old, new, is_same) in [
        ("alertmanager", "-1.example", "-2.example", true),
        ("alertmanager", "97%", "98%", true),
        ("alertmanager", "\"firing\"", "\"resolved\"", false),
        ("alertmanager", "09:14", "09:15", false),
        ("alertmanager", "db2", "db3", false),
        ("slack-attachments", "-1.example", "-2.example", true),
        ("slack-attachments", "1772442845", "1772442846", true),
        ("slack-attachments", "1840", "1841", false),
        ("slack-blocks", "81/logs", "82/logs", false),
    ] {
        let json = file(name, "json");
        assert!(json.contains(old));
        assert_eq!(post(&json).key == post(json.replace(old, new)).key, is_same, "{name}: {new}");
    }
    let down = |host| post(json!({ "text": format!("<https://{host}> is down") }).to_string());
    assert_ne!(down("a.example").key, down("b.example").key);
}

#[test]
fn words_get_a_new_round_only_when_they_come_back_after_others() {
    let (mut rounds, now) = (Rounds::default(), Instant::now());
    let until = now + Duration::from_secs(50);
    let seen = [(1, 7), (2, 8), (1, 7), (1, 8), (1, 7), (1, 7), (1, 8)].map(|(hook, words)| {
        let hook = DeviceId([hook; 16]);
        let round = rounds.of(hook, words, now);
        rounds.add(AcceptedPost { hook, words, round, until });
        round
    });
    assert_eq!(seen, [0, 0, 0, 0, 1, 1, 1]);
    assert_eq!(rounds.of(DeviceId([1; 16]), 7, until), 0);
}

#[test]
fn long_texts_arrive_whole_or_say_what_was_cut() {
    seeds(20, |rng| {
        let letters = &["x", "é", "🔥", " ", "\n"][..rng.random_range(1..=5)];
        let mut text = "a".to_owned();
        for _ in 0..rng.random_range(0..300) {
            text += &letters.choose(rng).unwrap().repeat(rng.random_range(1..400));
        }
        let texts = post(&text).texts;
        assert!(texts.iter().all(|part| (1..=limits::BODY_BYTES).contains(&part.len())));
        assert_eq!(texts.concat().replace([' ', '\n'], ""), text.replace([' ', '\n'], ""));
    });
    let texts = read(&vec![b'x'; 15 * limits::BODY_BYTES + 5], 100).unwrap().texts;
    assert_eq!(texts.last().unwrap(), "(cut here: 105 more bytes were left out)");
    assert!(texts.concat().len() <= limits::ENTRY_BYTES);
}

fn damage(value: &mut Value, rng: &mut impl Rng) {
    match value {
        _ if rng.random_bool(0.05) => {
            let odd = json!([null, -1, true, "", "<é|<>", "<@>", [[]], {}, "9999-12-30T00:00:00Z"]);
            *value = items(&odd).choose(rng).unwrap().clone();
        }
        Value::Array(all) => all.iter_mut().for_each(|item| damage(item, rng)),
        Value::Object(all) => all.values_mut().for_each(|item| damage(item, rng)),
        _ => {}
    }
}

#[test]
fn fields_of_unexpected_types_lose_no_post() {
    let all = PAYLOADS.map(|name| serde_json::from_str::<Value>(&file(name, "json")).unwrap());
    seeds(1000, |rng| {
        let mut payload = all.choose(rng).unwrap().clone();
        damage(&mut payload, rng);
        let read = read(payload.to_string().as_bytes(), 0);
        assert!(read.is_some() || !has_content(&payload), "{payload}");
    });
}

#[test]
fn a_resolved_alert_has_the_subject_of_the_firing_one() {
    let json = file("alertmanager", "json");
    let keys = [post(&json).key, post(json.replace("\"firing\"", "\"resolved\"")).key];
    let [Key::Alerts { subject: a, .. }, Key::Alerts { subject: b, .. }] = keys else {
        panic!("{keys:?}")
    };
    assert_eq!(a, b);
}
