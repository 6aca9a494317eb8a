//! Payloads that follow the senders' documented schemas, and seeded property tests.

mod attachments;
mod calls;
mod headlines;
mod senders;
mod tracking;
mod unknown;

use super::duplicates::{Identity, identify};
use super::*;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rustchat_chat::rows::RecentPost;
use rustchat_chat::scripts::seeds;

use serde_json::{Value as Json, json};

const PAYLOADS: [&str; 7] = [
    "alertmanager",
    "grafana",
    "slack-attachments",
    "slack-blocks",
    "discord",
    "teams-message",
    "teams-adaptive",
];
const TOKEN: &str = "q3Zk-8Lw_xT0bVn7RfYc2HsJ9mPa4UeGd6Ki1OtWyNA";

fn file(name: &str, kind: &str) -> String {
    let project = rustchat_testing::project().display();
    std::fs::read_to_string(format!("{project}/tests/it/hooks/payloads/{name}.{kind}")).unwrap()
}

fn request(body: impl AsRef<[u8]>) -> Request {
    Request { body: body.as_ref().to_vec(), token: TOKEN.to_owned(), ..Request::default() }
}

fn post(body: impl AsRef<[u8]>) -> Post {
    read(&request(body)).unwrap()
}

#[track_caller]
fn shows(body: Json, text: &str) {
    assert_eq!(post(body.to_string()).texts, [text]);
}

#[test]
fn payloads_read_the_same_as_json_and_as_forms() {
    for name in PAYLOADS {
        let json = file(name, "json");
        assert_eq!(post(&json).texts, [file(name, "txt").trim_end()]);
        let encoded: String = form_urlencoded::byte_serialize(json.as_bytes()).collect();
        let header = "Content-Disposition: form-data; name=\"payload\"";
        let multipart = format!("--b\r\n{header}\r\n\r\n{json}\r\n--b--\r\n");
        for other in [multipart, format!("a=&payload={encoded}"), format!("payload={json}")] {
            assert_eq!(post(other).texts, post(&json).texts, "{name}");
        }
    }
}

#[test]
fn anything_with_a_text_is_shown() {
    for same in ["disk 95% full & a+b=c", "load=5", "{\"text\": broken", "[1]", "-- x"] {
        assert_eq!(post(same).texts, [same]);
    }
    for (body, text) in [
        (&b"caf\xe9\r\nnext\r\n"[..], "café\nnext"),
        (b"\xef\xbb\xbf{\"text\":\"Vec<u8> &amp;lt;\"}", "Vec<u8> &lt;"),
        (br#"{"title":"Backup","message":"done"}"#, "Backup\ndone"),
        (br#"{"title":"db1","text":"is down"}"#, "db1\nis down"),
        (br#"{"attachments":[{"fallback":"only this"}]}"#, "only this"),
    ] {
        assert_eq!(post(body).texts, [text]);
    }
    for nothing in ["", " \n", "{}", r#"{"text":" ","blocks":[],"channel":"ops"}"#] {
        assert_eq!(read(&request(nothing)), Err(Unreadable::NoText), "{nothing:?}");
    }
}

#[test]
fn the_key_is_the_same_from_both_senders_of_a_pair_and_differs_for_news() {
    for (name, old, new, is_same) in [
        ("alertmanager", "-1.example", "-2.example", true),
        ("alertmanager", "97%", "98%", false),
        ("alertmanager", "Alerts\": 3", "Alerts\": 41", false),
        ("alertmanager", "\"firing\"", "\"resolved\"", false),
        ("alertmanager", "09:14", "09:15", false),
        ("alertmanager", "db2", "db3", false),
        ("slack-attachments", "-1.example", "-2.example", true),
        ("slack-attachments", "1772442845", "1772442846", false),
        ("slack-attachments", "danger", "good", false),
        ("slack-blocks", "//ci.", "//cd.", false),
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
fn a_text_is_new_again_after_any_post_but_a_group_of_alerts() {
    seeds(100, |rng| {
        let text = Key::Content(rng.random());
        let other = rng.random();
        let first = |key| identify(key, &[], 0).unwrap();
        for (between, is_new) in [
            (first(Key::Alerts { subject: other, key: 1, group: Default::default() }), false),
            (first(Key::Event(other)), true),
            (first(Key::Content(other)), true),
            (Identity::unique(Key::Event(other), rng.random()), true),
        ] {
            let posts = [first(text), between].map(|Identity { subject, key }| RecentPost {
                id: 0,
                subject,
                key,
                at_ms: 0,
                until_ms: 1,
            });
            assert_eq!(identify(text, &posts, 0).is_some(), is_new);
        }
    });
}

#[test]
fn fields_that_are_not_understood_are_shown() {
    shows(json!({ "host": "db1", "message": "disk full", "note": null }), "disk full\nhost: db1");
    shows(
        json!({ "content": "Alert", "embeds": [{ "title": "db1", "url": "" }], "tts": false }),
        "Alert\ndb1",
    );
    shows(
        json!({ "text": "Failed", "sections": [{ "facts": [{ "name": "Host", "value": 1 }] }] }),
        "Failed\nsections[0].facts[0].name: Host\nsections[0].facts[0].value: 1",
    );
    shows(
        json!({ "alerts": [{ "labels": { "__name__": "up" }, "status": "muted" }], "site": "west" }),
        "[FIRING] __name__=up\nstatus: muted\nsite: west",
    );
    let long = post(json!({ "message": "x".repeat(300_000), "where": "db1" }).to_string());
    assert!(long.texts[0].starts_with("where: db1"));
    let event = |name: &str| read(&Request { event: name.to_owned(), ..request("tag") }).unwrap();
    assert_eq!(event("x-event: create").texts, ["x-event: create\ntag"]);
    assert_ne!(event("x-event: create").key, event("x-event: delete").key);
}

/// Adds a field to the object that is the `skipped`th from the top. False if there are fewer.
fn add_field(value: &mut Json, skipped: &mut usize, added: &Json) -> bool {
    match value {
        Json::Object(fields) if *skipped == 0 => {
            fields.insert("odd".into(), added.clone()).is_none()
        }
        Json::Object(fields) => {
            *skipped -= 1;
            fields.values_mut().any(|field| add_field(field, skipped, added))
        }
        Json::Array(items) => items.iter_mut().any(|item| add_field(item, skipped, added)),
        _ => false,
    }
}

#[test]
fn a_new_field_is_shown_and_is_news_wherever_it_is() {
    for name in PAYLOADS {
        let json = file(name, "json");
        for added in [json!("marker"), json!({ "inner": ["marker"] })] {
            for mut skipped in 0.. {
                let mut payload: Json = serde_json::from_str(&json).unwrap();
                if !add_field(&mut payload, &mut skipped, &added) {
                    break;
                }
                let changed = post(payload.to_string());
                assert!(changed.texts[0].contains("marker"), "{payload}");
                assert_ne!(changed.key, post(&json).key, "{payload}");
            }
        }
    }
}

#[test]
fn rare_parts_of_slack_and_grafana_are_shown() {
    shows(json!({ "text": "<a://b|c>", "mrkdwn": false }), "<a://b|c>");
    shows(json!({ "attachments": r#"[{"text":"a","fallback":"a on db1"}]"# }), "a\na on db1");
    shows(json!({ "attachments": [{ "ts": 60.5 }] }), "1970-01-01 00:01:00 UTC");
    let header = json!([{ "type": "header", "text": "Deploy failed" }]).to_string();
    shows(json!({ "text": "Deploy failed!", "blocks": header }), "Deploy failed");
    let elements = json!([
        { "type": "date", "timestamp": 86_400, "format": "{date}" },
        { "type": "channel", "channel_id": "C1" },
        { "type": "usergroup", "usergroup_id": "S1" },
        { "type": "image", "title": "Load", "alt_text": "graph", "image_url": "a://i" },
        { "type": "video", "title": "Demo", "video_url": "a://v" },
    ]);
    let text = "1970-01-02 00:00:00 UTC\n#C1\n@S1\nLoad: graph (a://i)\nDemo (a://v)";
    shows(json!({ "blocks": elements }), text);

    let mut grafana: Json = serde_json::from_str(&file("grafana", "json")).unwrap();
    grafana["title"] = json!("[FIRING:1] call Bob");
    grafana["message"] = json!("**Firing** again");
    grafana["alerts"][0]["imageURL"] = json!("a://i");
    let text = post(grafana.to_string()).texts.concat();
    assert!(text.contains("call Bob\n**Firing** again") && text.contains("image: a://i"), "{text}");
}

#[test]
fn styles_of_slack_are_rewritten_but_commands_and_addresses_stay() {
    for (text, shown) in [
        ("*db1* is *very down*, (*again*)", "**db1** is **very down**, (**again**)"),
        (":fire::large_green_circle: *:x: down* :own_logo:", "🔥🟢 **❌ down** :own_logo:"),
        ("*<a://b|Run 1>*: ok", "**Run 1 (a://b)**: ok"),
    ] {
        shows(json!({ "text": text }), shown);
    }
    for same in [
        "rm *.tmp build/* && ls *a/* 2 * 3 * 4 **bold** *two\nlines*",
        "10:100:15 fe80::a: a://b/:x:/ :x:y",
        "`*a* :x:`\n```\n*a* :x:\n```",
    ] {
        shows(json!({ "text": same }), same);
    }
    let quoted = json!([{ "type": "plain_text", "text": "Tell @all :x:", "emoji": false }]);
    shows(json!({ "blocks": quoted }), "Tell ＠all :x:");
}

#[test]
fn colours_become_signs() {
    for (colour, sign) in [
        ("danger", "🔴"),
        ("#E01E5A", "🔴"),
        ("#ff8c00", "🟠"),
        ("warning", "🟡"),
        ("good", "🟢"),
        ("2eb886", "🟢"),
        ("#439FE0", "🔵"),
        ("#90c", "🟣"),
        ("#345", "⚪"),
    ] {
        shows(
            json!({ "attachments": [{ "color": colour, "text": "db1" }] }),
            &format!("{sign} db1"),
        );
    }
    shows(json!({ "attachments": [{ "color": "salmon", "text": "db1" }] }), "db1\ncolor: salmon");
}

#[test]
fn a_text_that_resembles_a_form_keeps_every_character() {
    for same in [
        "phone=+4930123",
        "disk=95%",
        "file=a%20b+c",
        "data=1+1",
        "payload=a+b",
        "blocks=5%25",
        "msg=C++",
        "text=+4930123",
        "message=09:14+02:00",
        "host=db1&phone=+4930123",
        "version=2.0+rc1&env=test",
        "to=ann+ops@example.org&env=test",
        "link=https://example.org/?a=1&b=2",
        "link=https://example.org/a%20b&env=test",
    ] {
        assert_eq!(post(same).texts, [same]);
    }
    let declared = Request { content_type: "Text/Plain".to_owned(), ..request("text=a+b&c=d") };
    assert_eq!(read(&declared).unwrap().texts, ["text=a+b&c=d"]);
    seeds(300, |rng| {
        let pieces = ["+", "%", "%2B", "%7B", "=", "?", ":", "a", "b", "1", "é"];
        let value: String = pieces.sample(rng, 5).copied().collect();
        let text = format!("load={value}");
        assert_eq!(post(&text).texts, [text]);
    });
}

#[test]
fn forms_are_decoded() {
    for (body, text) in [
        ("text=db1+down", "db1 down"),
        ("text=see+https://example.org", "see https://example.org"),
        ("host=db1&state=very+slow", "[VERY SLOW] db1"),
        ("path=/var&used=95%", "path: /var\nused: 95%"),
        ("user=a@b&password=1+2", "user: a@b\npassword: [secret]"),
        ("payload_json=%7B%22content%22%3A%22up%22%7D", "up"),
        ("data=%7B%22msg%22%3A%22up%22%7D", "up"),
        ("attachments=%5B%7B%22text%22%3A%22up%22%7D%5D", "up"),
    ] {
        assert_eq!(post(body).texts, [text]);
    }
    assert_eq!(post("host=db1&state=down").texts, ["[DOWN] db1"]);
    assert_eq!(post("message=db1+%26+db2&type=info").texts, ["[INFO] db1 & db2"]);
    assert_eq!(post("text=down").texts, ["down"]);
    assert_eq!(post("a=1%2F2&a=3").texts, ["a: 1/2\na: 3"]);
    let multipart = |boundary: &str, file: &str| {
        let part = |name: &str, content: &str| {
            format!("--{boundary}\r\nContent-Disposition: form-data; {name}\r\n\r\n{content}\r\n")
        };
        let parts = part("name=\"text\"", "see log") + &part("name=log; filename=\"a.gz\"", file);
        post(format!("{parts}--{boundary}--\r\n"))
    };
    assert_eq!(multipart("b", "full").texts, ["see log\nfilename: a.gz\nlog: full"]);
    assert_eq!(multipart("b", "full"), multipart("c", "full"));
    assert!(multipart("b", "\0a").texts[0].contains("log: (2 bytes"));
    assert_ne!(multipart("b", "\0a").key, multipart("b", "\0b").key);
}

#[test]
fn declared_charsets_are_decoded_or_refused() {
    let declared = |charset: &str, body: &[u8]| {
        let content_type = format!("application/x; Charset={charset}");
        read(&Request { content_type, ..request(body) }).map(|post| post.texts.concat())
    };
    for (charset, body, text) in [
        ("latin-1", &b"Gr\xf6\xdfe"[..], "Größe"),
        ("\"Windows-1251\"", b"{\"text\":\"\xe4\xe8\xf1\xea\"}", "диск"),
        ("windows-1251", b"text=%F1%E5%F2%FC", "сеть"),
        ("shift_jis", b"\x83\x5c", "ソ"),
        ("utf-16be", b"\0u\0p", "up"),
        ("binary", "é".as_bytes(), "é"),
        ("us-ascii", "é".as_bytes(), "é"),
        ("utf-8", b"\xe2\x82x\xc3\xa9\xe4", "â‚xéä"),
    ] {
        assert_eq!(declared(charset, body), Ok(text.to_owned()));
    }
    assert_eq!(declared("ibm037", b"\xa4\x97"), Err(Unreadable::UnknownCharset));
    assert_eq!(declared("utf-32le", b"u\0\0\0"), Err(Unreadable::UnknownCharset));
}

#[test]
fn secrets_are_masked_however_they_are_written() {
    let each = |spell: fn(u8) -> String| TOKEN.bytes().map(spell).collect::<String>();
    for spelled in [
        TOKEN.to_owned(),
        TOKEN.to_uppercase(),
        TOKEN[..20].to_owned(),
        format!("{}\n  {}", &TOKEN[..7], &TOKEN[7..]),
        each(|byte| format!("%{byte:02X}")),
        each(|byte| format!("%25{byte:02x}")),
        each(|byte| format!("\\u{byte:04x}")),
        each(|byte| format!("&#{byte};")),
        each(|byte| format!("{byte:02x}")),
        each(|byte| format!("\0{}", char::from(byte))),
    ] {
        let text = post(format!("at /{spelled} now")).texts.concat().replace('\0', "");
        assert_eq!(text, "at /[secret] now");
    }
    for before in ["/", "s/", "ks/"] {
        let text = post(STANDARD.encode(format!("{before}{TOKEN}"))).texts.concat();
        assert!(text.contains("[secret]") && text.len() < 20, "{text}");
    }
    shows(json!({ TOKEN: { "url": TOKEN } }), "[secret].url: [secret]");
    let (_, other) = secret::Credential::new(rustchat_chat::scripts::device(1), [7; 32]);
    assert!(post(other).texts[0].ends_with("01/[secret]"));
    shows(
        json!({ "message": "up", "secret": "tls", "token": "azGDORePK8gMaC0QOYAM" }),
        "up\nsecret: tls\ntoken: [secret]",
    );
}

#[test]
#[ignore = "slow: tests/all"]
fn a_body_costs_memory_in_proportion_to_the_largest() {
    const LARGEST: usize = 4 << 20;
    let filled = |start: &str, item: &str, count: usize, end: &str| {
        [start, &item.repeat(count.min(LARGEST / item.len())), end].concat()
    };
    let long_name = format!("{{\"text\":1,\"{}\":[", "n".repeat(1 << 20));
    let alert = r#"{"labels":{"a":1},"annotations":{"a":1}},"#;
    for body in [
        filled("{\"rows\":[", "{\"a\":0},", usize::MAX, "0]}"),
        filled("{", "\"a\":0,", 149_000, "\"text\":0}"),
        filled(&long_name, "0,", 149_000, "0]}"),
        filled("{\"alerts\":[", alert, 9_999, "{\"labels\":{}}]}"),
        filled("{\"alerts\":[", alert, 29_000, "{\"labels\":{}}]}"),
        filled("{\"text\":\"", "`a` :x: ", usize::MAX, "\"}"),
        filled("{\"blocks\":{\"type\":\"plain_text\",\"text\":\"", "@a ", usize::MAX, "\"}}"),
        filled("{\"a\":\"[", "{\\\"name\\\":0},", 70_000, "0]\"}"),
        filled("text=a", "&b=c", 200_000, ""),
        filled("{\"a\":", "[", 100_000, &("]".repeat(100_000) + "}")),
    ] {
        let request = request(&body);
        let peak = allocation_counter::measure(|| assert!(read(&request).is_ok())).bytes_max;
        assert!(peak < 8 * LARGEST as u64, "{peak} bytes for {}", &body[..20]);
    }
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
    let long = Request { dropped: 100, ..request(vec![b'x'; 15 * limits::BODY_BYTES + 5]) };
    let texts = read(&long).unwrap().texts;
    assert_eq!(texts.last().unwrap(), "(cut here: 105 more bytes were left out)");
    assert!(texts.concat().len() <= limits::ENTRY_BYTES);
}

#[test]
fn a_text_that_needs_more_messages_becomes_a_file_without_the_token() {
    let line = |number| format!("line {number} of the log\n");
    let log: String = (0..20_000).map(line).collect();
    let token = request("").token;
    let long = |file_bytes| {
        let request = Request { file_bytes, ..request(format!("{log}{token}\n")) };
        read(&request).unwrap().long_text
    };
    let whole = long(1 << 20).unwrap();
    assert_eq!(whole.content, format!("{log}[secret]\n"));
    assert!(whole.caption.starts_with(&line(0)) && whole.caption.ends_with(" of the log\n…"));
    let cut = long(1000).unwrap();
    assert_eq!(cut.content, format!("{}\n", &log[..999]));
    let left_out = log.len() + token.len() - 999;
    assert!(cut.caption.ends_with(&format!("(cut here: {left_out} more bytes were left out)")));
    assert_eq!(long(0), None);
    assert_eq!(read(&Request { file_bytes: 1000, ..request("short") }).unwrap().long_text, None);
}

fn damage(value: &mut Json, rng: &mut impl RngExt) {
    match value {
        _ if rng.random_bool(0.05) => {
            let odd = json!([null, -1, true, "", "<é|<>", "<@>", [[]], {}, "9999-12-30T00:00:00Z"]);
            *value = odd.as_array().unwrap().choose(rng).unwrap().clone();
        }
        Json::Array(all) => all.iter_mut().for_each(|item| damage(item, rng)),
        Json::Object(all) => all.values_mut().for_each(|item| damage(item, rng)),
        _ => {}
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn fields_of_unexpected_types_lose_no_post() {
    let all = PAYLOADS.map(|name| serde_json::from_str::<Json>(&file(name, "json")).unwrap());
    seeds(1000, |rng| {
        let mut payload = all.choose(rng).unwrap().clone();
        damage(&mut payload, rng);
        payload = if payload.is_object() { payload } else { json!({}) };
        payload["odd"] = json!("marker");
        assert!(post(payload.to_string()).texts[0].contains("marker"), "{payload}");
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
