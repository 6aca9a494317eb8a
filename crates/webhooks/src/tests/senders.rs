//! The summaries of known senders. A file of events has a paragraph for each: the header or `-`,
//! the body, `=>`, and the text.

use super::{TOKEN, damage, file, post, request};
use crate::{Request, read};
use rand::seq::IndexedRandom;
use rustchat_chat::scripts::seeds;
use rustchat_chat::text::mentions;
use serde_json::{Value as Json, json};

struct Sample {
    header: String,
    body: String,
    text: String,
}

impl Sample {
    fn request(&self) -> Request {
        Request { event: self.header.clone(), ..request(&self.body) }
    }
}

fn samples() -> Vec<Sample> {
    let files = ["github", "gitlab", "monitoring"].map(|name| file(name, "events"));
    let sample = |paragraph: &str| {
        let (header, rest) = paragraph.split_once('\n').unwrap();
        let (body, text) = rest.split_once("\n=>\n").unwrap();
        let header = header.trim_start_matches('-').to_owned();
        Sample { header, body: body.to_owned(), text: text.to_owned() }
    };
    files.iter().flat_map(|file| file.trim_end().split("\n\n")).map(sample).collect()
}

#[test]
fn events_are_summarized_as_json_and_as_forms() {
    for sample in samples() {
        assert_eq!(read(&sample.request()).unwrap().texts, [sample.text.as_str()]);
        let encoded: String = form_urlencoded::byte_serialize(sample.body.as_bytes()).collect();
        let header = "Content-Disposition: form-data; name=\"data\"";
        let multipart = format!("--b\r\n{header}\r\n\r\n{}\r\n--b--\r\n", sample.body);
        for form in [format!("payload={encoded}"), multipart] {
            let form = Request { body: form.into(), ..sample.request() };
            assert_eq!(read(&form), read(&sample.request()));
        }
    }
}

#[test]
fn the_common_events_need_no_header() {
    let needs_header = |sample: &&Sample| {
        [": create", ": member", "_thread"].iter().any(|end| sample.header.ends_with(end))
    };
    for sample in samples().iter().filter(|sample| !needs_header(sample)) {
        assert_eq!(post(&sample.body).texts, [sample.text.as_str()]);
    }
}

#[test]
fn an_omitted_field_is_counted_is_news_and_is_shown_on_request() {
    for sample in samples() {
        let body = sample.body.replacen('{', r#"{"title": "marker", "#, 1);
        let changed = Request { body: body.into(), ..sample.request() };
        let before = read(&sample.request()).unwrap();
        let after = read(&changed).unwrap();
        assert!(before.texts != after.texts && before.key != after.key, "{}", sample.text);
        let all = read(&Request { shows_all_fields: true, ..changed }).unwrap().texts.concat();
        assert!(all.contains("marker") && !all.contains("omitted"), "{all}");
    }
}

fn comment_event(body: &str) -> Request {
    let event = json!({
        "action": "created",
        "issue": { "number": 7, "title": "Checkout hangs" },
        "comment": { "body": body },
        "repository": { "full_name": "acme/shop" },
        "sender": { "login": "mallory" },
    });
    request(event.to_string())
}

fn comment(body: &str) -> String {
    read(&comment_event(body)).unwrap().texts.concat()
}

#[test]
fn a_quoted_text_cannot_mention_everybody() {
    for shows_all_fields in [false, true] {
        let event = comment_event("@all ` @HERE,\n@all/@everyone (@channel)");
        let text = read(&Request { shows_all_fields, ..event }).unwrap().texts.concat();
        assert!(!mentions::find(&text).iter().any(|mention| mention.is_for_all()), "{text}");
    }
}

#[test]
fn a_long_text_is_cut_between_words_and_never_within_a_token() {
    assert!(comment(&"word ".repeat(500)).ends_with("word word …"));
    assert!(comment(&"語".repeat(500)).ends_with("語語…"));
    let other = TOKEN.replace('q', "Q").chars().rev().collect::<String>();
    for padding in 120..220 {
        let text = comment(&format!("{}/{other}", ".".repeat(padding)));
        assert_eq!(text.contains(&other[..4]), text.contains(&other), "{text}");
    }
}

#[test]
fn events_with_fields_of_unexpected_types_are_shown() {
    let samples = samples();
    seeds(1000, |rng| {
        let sample = samples.choose(rng).unwrap();
        let mut body: Json = serde_json::from_str(&sample.body).unwrap();
        damage(&mut body, rng);
        body = if body.is_object() { body } else { json!({}) };
        body["odd"] = json!("marker");
        let request = Request { body: body.to_string().into(), ..sample.request() };
        let text = read(&request).unwrap().texts.concat();
        assert!(text.contains("marker") || text.contains("omitted"), "{body}");
    });
}

#[test]
fn a_group_fires_even_if_its_sender_lists_only_resolved_alerts() {
    let alerts = r#""alerts":[{"status":"resolved","labels":{"alertname":"Down"}}]"#;
    for (status, head) in [("firing", "[FIRING, RESOLVED]"), ("resolved", "[RESOLVED]")] {
        let body = format!(r#"{{"status":"{status}","truncatedAlerts":3,{alerts}}}"#);
        let expected = format!("{head} Down\n- 3 more, which the sender left out");
        assert_eq!(post(&body).texts, [expected]);
    }
}
