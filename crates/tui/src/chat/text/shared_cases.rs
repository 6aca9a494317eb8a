//! The rules that the page for browsers implements again. Its tests read the same cases.

use super::markdown::{Line, Mark, Part, parse};
use rustchat_chat::files::{FileLine, safe_name};
use rustchat_chat::{password, text, units};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

const CASES: &str = include_str!("../../../../../tests/shared/text.json");

/// Applies a rule to the first of each pair under `key`, and expects the second.
#[track_caller]
fn check<T: DeserializeOwned>(key: &str, rule: impl Fn(T) -> Value) {
    let mut all: Value = serde_json::from_str(CASES).unwrap();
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
    check("markdown", |text: String| json!(shown(&parse(&text, "alice"))));
}

#[test]
fn text_becomes_printable() {
    check("printable", |line: String| json!(text::printable(&line)));
}

#[test]
fn only_colour_codes_are_left_out() {
    check("colours", |line: String| json!(text::colours::strip(&line)));
}

#[test]
fn passwords_are_normalized() {
    check("passwords", |given: String| json!(password::prepared(&given)));
}

#[test]
fn sizes_are_rounded_to_a_tenth_of_their_unit() {
    check("sizes", |bytes| json!(units::size_in_words(bytes)));
}

#[test]
fn hostile_file_names_become_harmless() {
    check("fileNames", |name: String| json!(safe_name(&name)));
}

#[test]
fn only_the_last_line_names_a_file() {
    check("fileLines", |text: String| {
        json!(FileLine::of(&text).map(|line| [line.caption, line.name, line.size]))
    });
}
