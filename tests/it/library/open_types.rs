//! A public type that no release had must be able to grow.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// Released types whose names the programs of the releases do not import.
const NOT_IMPORTED: [&str; 4] = ["FullName", "KeyChanged", "Note", "StartPositions"];

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_')
}

/// Later releases add nothing here: their new types are open, too.
fn released_names() -> BTreeSet<&'static str> {
    let programs =
        [include_str!("v0_1_0.rs"), include_str!("v0_2_0.rs"), include_str!("v0_3_0.rs")];
    let starts = programs.into_iter().flat_map(|program| program.split("\nuse rustchat::").skip(1));
    let imports = starts.map(|start| start.split_once(';').unwrap().0);
    imports.flat_map(words).chain(NOT_IMPORTED).collect()
}

/// The public types of a formatted source that are neither `#[non_exhaustive]` nor opaque.
fn closed_types(source: &str) -> Vec<String> {
    let lines: Vec<_> = source.lines().map(str::trim).collect();
    let mut closed = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        let Some(rest) = line.strip_prefix("pub struct ").or(line.strip_prefix("pub enum ")) else {
            continue;
        };
        let mut attributes = lines[..at].iter().rev().take_while(|line| line.starts_with("#["));
        let is_open = attributes.any(|attribute| *attribute == "#[non_exhaustive]");
        let is_opaque = if line.starts_with("pub enum ") {
            false
        } else if rest.ends_with('{') {
            let mut fields = lines[at + 1..].iter().take_while(|line| **line != "}");
            !fields.any(|field| field.starts_with("pub "))
        } else {
            rest.contains('(') && !rest.contains("pub ")
        };
        if !is_open && !is_opaque {
            closed.extend(words(rest).next().map(str::to_owned));
        }
    }
    closed
}

fn closed_types_below(path: &Path) -> Vec<String> {
    if path.is_file() {
        return closed_types(&fs::read_to_string(path).unwrap());
    }
    fs::read_dir(path)
        .unwrap()
        .flat_map(|entry| closed_types_below(&entry.unwrap().path()))
        .collect()
}

#[test]
fn types_that_no_release_had_are_open_or_opaque() {
    let mut closed =
        closed_types_below(&Path::new(env!("CARGO_MANIFEST_DIR")).join("crates/client/src"));
    assert!(closed.iter().any(|name| name == "ClientEvent"));
    let released = released_names();
    // A name is empty in the definition of a macro.
    closed.retain(|name| !name.is_empty() && !released.contains(name.as_str()));
    assert!(closed.is_empty(), "add #[non_exhaustive] to {closed:?}");
}

#[test]
fn closed_types_are_told_from_open_ones() {
    for (source, is_closed) in [
        ("pub enum A {\nB,\n}", true),
        ("pub struct A {\npub b: u8,\n}", true),
        ("pub struct A(pub u8);", true),
        ("pub struct A;", true),
        ("#[non_exhaustive]\n#[derive(Debug)]\npub enum A {\nB,\n}", false),
        ("pub struct A {\nb: u8,\n}\npub fn c() {}", false),
        ("pub struct A(u8);", false),
    ] {
        assert_eq!(closed_types(source) == ["A"], is_closed, "{source}");
    }
}
