//! The rules that the page for browsers implements again. Its tests read the same cases.

use super::emoji;
use super::markdown::{Line, Mark, Part, parse};
use super::names::{self, Rank};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use rustchat_chat::files::safe_name;
use rustchat_chat::messages::{Body, BodyKind};
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rooms::note_text::{self, Sentence};
use rustchat_chat::text;
use rustchat_chat::text::alert_state;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_chat::text::units;
use rustchat_chat::users::password;
use rustchat_client_core::SearchQuery;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::cmp::Reverse;

/// Searches are typed on 24 December 2026, at 13:00 in Berlin.
const NOW_MS: u64 = 1_798_113_600_000;
const BERLIN: &str = "CET-1CEST,M3.5.0,M10.5.0/3";

fn read<T: DeserializeOwned>(file: &str) -> T {
    let path = format!("{}/../../tests/shared/{file}.json", env!("CARGO_MANIFEST_DIR"));
    serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap()
}

/// Applies a rule to the first of each pair under `key` in a file, and expects the second.
#[track_caller]
pub(crate) fn check<T: DeserializeOwned>(file: &str, key: &str, rule: impl Fn(T) -> Value) {
    let mut all: Value = read(file);
    let cases: Vec<(Value, Value)> = serde_json::from_value(all[key].take()).unwrap();
    let failure = |(input, expected): &(Value, Value)| {
        let found = rule(T::deserialize(input).unwrap());
        (found != *expected).then(|| format!("{input} gives {found}, not {expected}"))
    };
    let failures: Vec<_> = cases.iter().filter_map(failure).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// The lines of a text. Marked parts are in braces, after the first letters of their marks.
/// Delimiters are in angle brackets.
fn shown(lines: &[Line<'_>]) -> String {
    let part = |Part { text, mark, .. }: &Part<'_>| {
        let marks = [
            (Mark::BOLD, 'b'),
            (Mark::ITALIC, 'i'),
            (Mark::CODE, 'c'),
            (Mark::QUOTE, 'q'),
            (Mark::LINK, 'l'),
            (Mark::MENTION, 'm'),
        ];
        let letters = marks.iter().filter(|(one, _)| mark.has(*one)).map(|(_, letter)| letter);
        match letters.collect::<String>() {
            _ if mark.has(Mark::DELIMITER) => format!("<{text}>"),
            letters if letters.is_empty() => (*text).to_owned(),
            letters => format!("{{{letters}:{text}}}"),
        }
    };
    let line = |line: &Line<'_>| match line {
        Line::Prose(parts) => parts.iter().map(part).collect(),
        Line::Language(name) => format!("({name})"),
        Line::Code(parts) => format!("|{}", parts.iter().map(part).collect::<String>()),
    };
    lines.iter().map(line).collect::<Vec<_>>().join("\n")
}

#[test]
fn markdown_links_and_mentions_are_marked() {
    check("text", "markdown", |text: String| {
        json!(shown(&parse(&text, &super::markdown::guess_mentions(&text, &["alice"]), &[])))
    });
}

#[test]
fn text_becomes_printable() {
    check("text", "printable", |line: String| json!(text::printable(&line)));
}

#[test]
fn only_colour_codes_are_left_out() {
    check("text", "colours", |line: String| json!(text::colours::strip(&line)));
}

#[test]
fn passwords_are_normalized() {
    check("text", "passwords", |given: String| json!(password::prepared(&given)));
}

#[test]
fn sizes_are_rounded_to_a_tenth_of_their_unit() {
    check("text", "sizes", |bytes| json!(units::size_in_words(bytes)));
}

#[test]
fn hostile_file_names_become_harmless() {
    check("text", "fileNames", |name: String| json!(safe_name(&name)));
}

#[test]
fn an_edit_keeps_the_line_of_a_file() {
    check("edits", "captions", |[original, edit]: [String; 2]| {
        let mut body = Body::text(original);
        body.apply_edit(&Body::text(edit));
        json!(String::from_utf8_lossy(body.data()))
    });
}

#[test]
fn only_the_last_line_names_a_file() {
    check("text", "fileLines", |text: String| {
        let body = Body::text(text);
        let caption = String::from_utf8_lossy(body.caption());
        json!(body.file().map(|file| (caption, &file.name, &file.size)))
    });
}

#[test]
fn names_match_without_case_and_accents() {
    let kind = |rank: Rank| match (rank.is_exact(), rank.is_prefix()) {
        (true, _) => "exact",
        (false, true) => "prefix",
        (false, false) => "other",
    };
    check("names", "folded", |name: String| json!(names::fold(&name)));
    check("names", "matches", |[search, name, full_name]: [String; 3]| {
        json!(names::rank(&search, &name, &full_name).map(kind))
    });
}

#[test]
fn the_best_name_comes_first() {
    check("names", "order", |(search, all): (String, Vec<String>)| {
        let all = all.iter().map(|one| one.split_once(' ').unwrap_or((one, "")));
        let ranked = all.filter_map(|(name, full)| Some((names::rank(&search, name, full)?, name)));
        let mut ranked: Vec<_> = ranked.collect();
        ranked.sort_by_key(|(rank, _)| Reverse(*rank));
        ranked.into_iter().map(|(_, name)| name).collect()
    });
}

fn sentence(by: &str, text: &str) -> Sentence {
    let body = Body::new(BodyKind::Note, text.to_owned(), None);
    Sentence::new(by, Note::of(&body).as_ref(), Note::reason(&body), "a message")
}

#[test]
fn notes_are_worded_and_folded() {
    check("notes", "notes", |text: String| json!(sentence("ann", &text).to_string()));
    check("notes", "runs", |notes: Vec<[String; 2]>| {
        json!(note_text::line(notes.iter().map(|[by, text]| sentence(by, text))))
    });
}

/// The words of a search with the conditions that it sets, or its error.
fn search(typed: &str) -> Value {
    let query = match SearchQuery::parse(typed, NOW_MS, &TimeZone::posix(BERLIN).unwrap()) {
        Ok(query) => query,
        Err(error) => return json!(error.to_string()),
    };
    let time = |ms: u64| match i64::try_from(ms).unwrap() {
        0 => String::new(),
        ms => format!("{:.3}", Timestamp::from_millisecond(ms).unwrap()),
    };
    let mut found = json!({
        "words": query.words,
        "wholeWords": query.whole_words,
        "excludedAuthors": query.excluded_authors,
        "excludedPlaces": query.excluded_places,
        "author": query.author,
        "place": query.place,
        "after": time(query.after_ms),
        "before": time(query.before_ms),
    });
    found
        .as_object_mut()
        .unwrap()
        .retain(|key, value| key == "words" || (*value != json!("") && *value != json!([])));
    found
}

#[test]
fn searches_have_words_phrases_and_conditions() {
    check("search", "searches", |typed: String| search(&typed));
    check("search", "times", |time: String| json!(search(&format!("after:{time}")).get("after")));
    check("search", "longWords", |(letter, count): (String, usize)| {
        json!(search(&letter.repeat(count)).is_object())
    });
}

#[test]
fn alerts_have_the_same_states() {
    for case in read::<Vec<Value>>("alerts") {
        let text = case["text"].as_str().unwrap();
        let mut states = vec![None; text.split('\n').count()];
        for label in alert_state::find(text) {
            let line = text[..label.range.start].matches('\n').count();
            states[line] = Some(format!("{:?}", label.state).to_lowercase());
        }
        assert_eq!(json!(states), case["states"], "{text}");
    }
}

#[test]
fn links_to_messages_are_read_and_written_alike() {
    check("message-links", "fragments", |url: String| {
        json!(MessageLink::parse(&url).map(|link| link.url(Some("")).split_off(1)))
    });
}

#[test]
fn the_same_names_become_emoji_while_they_are_typed() {
    let typed = |keys: &str| {
        let mut text = String::new();
        for key in keys.chars() {
            text.push(key);
            if let Some((length, emoji)) = emoji::ending(&text) {
                text.replace_range(text.len() - length.., emoji);
            }
        }
        json!(text)
    };
    check("emoji", "typed", |keys: String| typed(&keys));
    for keys in read::<Value>("emoji")["unchanged"].as_array().unwrap() {
        assert_eq!(typed(keys.as_str().unwrap()), *keys);
    }
}
