//! The tables of the manual's reference list what the code has, and nothing else. Lists and
//! constants that are private to their crate are read from its source.

use super::{File, files, none, read};
use crate::harness::{ends, program, texts};
use rustchat::config::settings::{Applies, DECLARATIONS, KEYS, variable};
use rustchat_chat::ids::Format;
use rustchat_chat::text::units;
use serde_json::Value;
use std::collections::BTreeSet;
use tempfile::TempDir;

const LIMITS: &str = "crates/chat/src/limits.rs";

/// The rows of the page's tables that have this header.
fn rows<const N: usize>(page: &str, header: [&str; N]) -> Vec<[String; N]> {
    let text = read(&format!("docs/reference/{page}"));
    let header = format!("| {} |\n", header.join(" | "));
    let mut rows: Vec<[String; N]> = Vec::new();
    for table in text.split("\n\n").filter(|block| block.starts_with(&header)) {
        for line in table.lines().skip(2) {
            let cells = line.trim_matches('|').split('|').map(|cell| cell.trim().to_owned());
            rows.push(cells.collect::<Vec<_>>().try_into().unwrap());
        }
    }
    assert!(!rows.is_empty(), "{page} has no table {header}");
    rows
}

/// The names or numbers in the first column, in which a cell may list several.
fn first_column<const N: usize>(rows: &[[String; N]]) -> BTreeSet<&str> {
    rows.iter().flat_map(|row| row[0].split(", ")).map(|name| name.trim_matches('`')).collect()
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}

fn string_literals(code: &str) -> BTreeSet<&str> {
    code.split('"').skip(1).step_by(2).collect()
}

#[test]
fn the_settings_that_a_reload_applies_are_listed() {
    let page = read("docs/reference/settings.md");
    let listed = between(&page, "A reload applies", "reopens the log file").unwrap();
    let applied = DECLARATIONS.iter().filter(|setting| setting.applies == Applies::Reload);
    let applied: BTreeSet<_> = applied.map(|setting| setting.key).collect();
    assert_eq!(listed.split('`').skip(1).step_by(2).collect::<BTreeSet<_>>(), applied);
}

#[test]
fn server_settings_have_their_keys_variables_flags_and_defaults() {
    let rows = rows("settings.md", ["key", "variable", "flag", "default", "meaning"]);
    assert_eq!(first_column(&rows), BTreeSet::from(KEYS));

    let home = TempDir::with_prefix("rustchat-it-").unwrap();
    let output = program(home.path()).args(["config", "show", "--json"]).output().unwrap();
    ends(&output, 0);
    let shown: Value = serde_json::from_str(&texts(&output).0).unwrap();
    let help = ends(&program(home.path()).args(["serve", "--help"]).output().unwrap(), 0);
    for [key, variable_name, flag, default, _] in &rows {
        let key = key.trim_matches('`');
        assert_eq!(variable_name.trim_matches('`'), variable(key));
        let expected = format!("--{}", key.replace(['.', '_'], "-"));
        let has_flag = help.split_whitespace().any(|word| word == expected);
        assert_eq!(flag.trim_matches('`'), if has_flag { &expected } else { "none" }, "{key}");
        // The other defaults depend on the machine or the cluster, and are described in words.
        if default.starts_with('`') && !default.contains(' ') && !default.contains("CLUSTER") {
            assert_eq!(shown["settings"][key]["value"], default.trim_matches('`'), "{key}");
        }
    }
}

#[test]
fn chat_settings_have_their_keys() {
    let source = read("crates/cli-core/src/config/chat_settings.rs");
    let keys = string_literals(between(&source, "const KEYS", "\n];").unwrap());
    assert_eq!(first_column(&rows("chat-settings.md", ["key", "default", "meaning"])), keys);
}

#[test]
fn exit_codes_are_those_of_main() {
    let source = read("src/main.rs");
    let results = source.lines().filter_map(|line| between(line, " => ", ","));
    let codes: BTreeSet<_> = results.filter(|result| result.parse::<u8>().is_ok()).collect();
    assert_eq!(first_column(&rows("codes.md", ["code", "meaning"])), codes);
}

#[test]
fn reasons_are_those_of_status() {
    let source = read("crates/report/src/reason.rs");
    let codes = string_literals(between(&source, "fn code(", "\n    }").unwrap());
    assert_eq!(first_column(&rows("codes.md", ["code", "meaning", "what to do"])), codes);
}

/// The value of a constant in this source. Times are in milliseconds.
fn constant(source: &str, name: &str) -> Option<u64> {
    let definition = between(source, &format!("const {name}: "), ";")?;
    evaluate(source, definition.split_once('=')?.1.trim())
}

/// Knows the forms in which limits are written, each with one kind of operator.
fn evaluate(source: &str, expression: &str) -> Option<u64> {
    if let Some(seconds) = between(expression, "from_secs(", ")") {
        return Some(evaluate(source, seconds)? * 1000);
    }
    if let Some(milliseconds) = between(expression, "from_millis(", ")") {
        return evaluate(source, milliseconds);
    }
    let Some((rest, right)) = expression.rsplit_once(' ') else {
        let digits = expression.trim_end_matches(".0").replace('_', "");
        return digits.parse().ok().or_else(|| constant(source, expression));
    };
    let (left, operator) = rest.rsplit_once(' ')?;
    let left = evaluate(source, left)?;
    let right = evaluate(source, right)?;
    match operator {
        "*" => Some(left * right),
        "/" => Some(left / right),
        "-" => Some(left - right),
        "<<" => Some(left << right),
        _ => None,
    }
}

/// The value of `NAME` among the domain's limits, or of `module::NAME` in these sources.
fn limit(path: &str, sources: &[File]) -> Option<u64> {
    let Some((module, name)) = path.split_once("::") else { return constant(&read(LIMITS), path) };
    let in_module = |file: &&File| file.name.split(['/', '.']).any(|part| part == module);
    sources.iter().filter(in_module).find_map(|file| constant(&file.text, name))
}

/// A number or a size as the manual writes it, or a time in milliseconds.
fn value_of(figure: &str) -> Option<u64> {
    match units::duration_with_unit(figure) {
        Some(time) => u64::try_from(time.as_millis()).ok(),
        None => units::size(&figure.replace(',', "")).ok(),
    }
}

#[test]
fn limits_have_the_values_of_their_constants() {
    let server = files("crates/server/src", ".rs");
    for [_, figure, path] in rows("limits.md", ["what", "limit", "constant"]) {
        let documented = value_of(&figure).unwrap();
        assert_eq!(limit(path.trim_matches('`'), &server), Some(documented), "{path}");
    }
}

#[test]
fn other_pages_quote_the_values_of_constants() {
    let sources = files("crates", ".rs");
    for line in read("tests/it/project/quoted_limits.txt").lines().skip(1) {
        let (page, passage) = line.split_once(": ").unwrap();
        let (before, rest) = passage.split_once('{').unwrap();
        let (path, after) = rest.split_once('}').unwrap();
        let page = read(page);
        let documented = between(&page, before, after).and_then(value_of);
        assert_eq!(documented, Some(limit(path, &sources).expect(path)), "{line}");
    }
}

#[test]
fn the_last_documented_format_is_the_current_one() {
    let header = ["version", "highest format", "features that wait for this format"];
    let [_, format, _] = rows("compatibility.md", header).pop().unwrap();
    assert_eq!(format, Format::CURRENT.to_string());
}

#[test]
fn every_limit_is_listed_or_left_out_on_purpose() {
    let page = read("docs/reference/limits.md");
    let unlisted = read("tests/it/project/unlisted_limits.txt");
    let decided: BTreeSet<_> = page.split('`').chain(unlisted.split_whitespace()).collect();
    let source = read(LIMITS);
    let names = source.lines().filter_map(|line| between(line, "const ", ":"));
    none(
        "add these to docs/reference/limits.md, or to tests/it/project/unlisted_limits.txt",
        names.filter(|name| !decided.contains(name)).map(str::to_owned).collect(),
    );
}
