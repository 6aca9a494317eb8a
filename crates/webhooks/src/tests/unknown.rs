//! JSON in no known format, and compressed bodies.

use super::{TOKEN, post, request};
use crate::request::PARSED_BYTES;
use crate::{AsJson, Layout, Request, Unreadable, gzip, read};
use flate2::Compression;
use flate2::write::GzEncoder;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rustchat_chat::scripts::seeds;
use serde_json::{Value as Json, json};
use std::io::Write;

#[test]
fn a_small_document_is_listed_whole_and_exactly() {
    let body = r#"{"z":123456789012345678901234567890,"a":[1.50,null,{}],"a":"\"]\\",
        "disk":{"free":0,"mounts":["/","/var"]},"password":"hunter2"}"#;
    let text = "z: 123456789012345678901234567890\na[0]: 1.50\na: \"]\\\ndisk.free: 0\n\
        disk.mounts: [/, /var]\npassword: [secret]";
    assert_eq!(post(body).texts, [text]);
    assert_eq!(post(r#"[{"host":"db1"},{"host":"db2"}]"#).texts, ["[0].host: db1\n[1].host: db2"]);
}

#[test]
fn a_large_document_lists_what_matters_and_folds_the_rest() {
    let body = r#"{"id":"e1","accountId":7,"api_url":"a://api","region":"west","retries":3,
        "check":{"uuid":"c1","name":"Backup","status":"down","grace":60,"tags":["db"]},
        "zone":"b","output":"one\ntwo","severity":"high","hostname":"db1","url":"a://checks/1"}"#;
    let text = "region: west\nretries: 3\ncheck.name: Backup\ncheck.status: down\nzone: b\n\
        severity: high\nhostname: db1\nurl: a://checks/1\n```\n\
        7 more: {id: e1, accountId: 7, api_url: a://api, \
        check: {uuid: c1, grace: 60, tags: [db]}, output: one\\ntwo}\n```";
    assert_eq!(read(&Request { layout: Layout::List, ..request(body) }).unwrap().texts, [text]);
}

/// Each leaf is a word of its own, and `count` is their number.
fn document(rng: &mut impl RngExt, depth: usize, count: &mut usize) -> Json {
    let names = ["name", "id", "a", "b", "url", &"long".repeat(10)].map(str::to_owned);
    let length = rng.random_range(1..5);
    match rng.random_range(0..3) {
        0 if depth > 0 => (0..length).map(|_| document(rng, depth - 1, count)).collect(),
        1 if depth > 0 => {
            let names: Vec<_> = names.sample(rng, length).collect();
            names.into_iter().map(|name| (name, document(rng, depth - 1, count))).collect()
        }
        _ => {
            *count += 1;
            json!(format!("<{count}>"))
        }
    }
}

#[test]
fn every_value_is_shown_once_in_a_few_lines() {
    seeds(300, |rng| {
        let mut count = 0;
        let body = json!({ "a": document(rng, 4, &mut count), "b": document(rng, 4, &mut count) });
        let text = post(body.to_string()).texts.concat();
        assert!((1..=count).all(|n| text.matches(&format!("<{n}>")).count() == 1), "{text}");
        assert!(text.lines().count() <= 12, "{text}");
    });
}

fn as_json(which: AsJson, body: &str) -> Result<String, Unreadable> {
    Ok(read(&Request { as_json: Some(which), ..request(body) })?.texts.concat())
}

#[test]
fn json_stays_json_on_request() {
    let exact = r#"{"z":123456789012345678901234567890,"a":[1.50,null,{},""],"\"":" é\r\n\\"}"#;
    let secrets = format!(r#"[{{"password":"hunter2","url":"/{TOKEN}"}}]"#);
    for which in [AsJson::Unknown, AsJson::All] {
        assert_eq!(as_json(which, exact).unwrap(), exact);
        assert_eq!(as_json(which, "payload=%7B%22a%22%3A+1%7D").unwrap(), r#"{"a":1}"#);
        let masked = r#"[{"password":"[secret]","url":"/[secret]"}]"#;
        assert_eq!(as_json(which, &secrets).unwrap(), masked);
        assert_eq!(as_json(which, "disk full").unwrap(), "disk full");
        assert_eq!(as_json(which, "{}"), Err(Unreadable::NoText));
    }
    seeds(100, |rng| {
        let body = json!({ "a": document(rng, 4, &mut 0) });
        assert_eq!(as_json(AsJson::Unknown, &format!("{body:#}")), Ok(body.to_string()));
    });
}

#[test]
fn known_formats_and_senders_stay_json_only_if_all_is_asked_for() {
    let slack = r#"{"text":"up"}"#;
    let sentry = r#"{"action":"created","installation":{"uuid":"to @all"}}"#;
    for body in [slack, sentry] {
        assert_eq!(as_json(AsJson::Unknown, body), Ok(post(body).texts.concat()));
        assert_eq!(as_json(AsJson::All, body), Ok(body.replace('@', "＠")));
    }
}

fn packed(body: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(body).unwrap();
    encoder.finish().unwrap()
}

#[test]
fn gzip_is_unpacked_or_refused() {
    let read_packed = |body: &[u8]| read(&gzip::unpack(request(body))?);
    let whole = packed(br#"{"text":"disk full"}"#);
    let members = [packed(br#"{"text":"#), packed(br#""disk full"}"#)].concat();
    for body in [&whole, &members] {
        assert_eq!(read_packed(body), Ok(post(r#"{"text":"disk full"}"#)));
    }
    let mut damaged = whole.clone();
    damaged[whole.len() - 6] ^= 1;
    for body in [&b"text"[..], &whole[..whole.len() - 1], &damaged, &packed(&whole)] {
        assert_eq!(read_packed(body), Err(Unreadable::InvalidGzip));
    }
}

#[test]
fn a_bomb_is_cut_and_what_stays_packed_still_tells_it_from_another() {
    let gigabyte = packed(&vec![b'x'; 1 << 20]).repeat(1024);
    let [down, up] = ["down", "up"].map(|end| {
        let request = request([&gigabyte[..], &packed(end.as_bytes())].concat());
        let mut unpacked = None;
        let cost = allocation_counter::measure(|| unpacked = gzip::unpack(request).ok());
        assert!(cost.bytes_max < 4 * PARSED_BYTES as u64, "{cost:?}");
        read(&unpacked.unwrap()).unwrap()
    });
    assert!(down.texts.last().unwrap().starts_with("(cut here: at least 39"));
    assert_eq!(down.texts, up.texts);
    assert_ne!(down.key, up.key);

    let log = packed(b"the beginning of a log");
    let cut = Request { dropped: 4, ..request(&log[..log.len() - 4]) };
    let texts = read(&gzip::unpack(cut).unwrap()).unwrap().texts;
    assert!(texts[0] == "the beginning of a log" && texts[1].starts_with("(cut here"), "{texts:?}");
}
