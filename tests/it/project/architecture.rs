//! Cargo enforces the edges between the crates. These tests keep the edges as documented, the domain
//! pure, and the tests honest.

use super::{File, files, imports, none, read, sources};
use std::collections::{BTreeMap, BTreeSet};

impl File {
    fn is_test(&self) -> bool {
        let test_modules = ["tests", "scripts", "fuzz", "conformance", "benches", "testing"];
        let mut parts = self.name.split(['/', '.']);
        parts.any(|part| test_modules.iter().any(|module| part.ends_with(module)))
    }

    /// Numbered lines without comments, and without the tests at the end of the file.
    fn shipped(&self) -> impl Iterator<Item = (usize, &str)> {
        let end = self.text.find("#[cfg(test)]\nmod tests {").unwrap_or(self.text.len());
        let text = if self.is_test() { "" } else { &self.text[..end] };
        (1..).zip(text.lines().map(|line| line.split("//").next().unwrap()))
    }
}

fn uses_of(files: &[File], words: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    for file in files {
        for (number, line) in file.shipped() {
            let used = words.iter().filter(|word| line.contains(**word));
            found.extend(used.map(|word| format!("{}:{number}: {word}", file.name)));
        }
    }
    found
}

/// The names in one section of each crate's manifest.
fn dependencies(section: &str) -> BTreeMap<String, BTreeSet<String>> {
    let of_crate = |manifest: File| {
        let table: toml::Table = manifest.text.parse().unwrap();
        let names = table.get(section).into_iter().flat_map(|it| it.as_table().unwrap().keys());
        (manifest.name.split('/').nth(1).unwrap().to_owned(), names.cloned().collect())
    };
    files("crates", "Cargo.toml").into_iter().map(of_crate).collect()
}

#[test]
fn the_crates_depend_on_each_other_as_architecture_md_says() {
    let page = read("ARCHITECTURE.md");
    for (name, dependencies) in dependencies("dependencies") {
        let row = page.lines().find(|line| line.starts_with(&format!("| `crates/{name}` |")));
        let cell = row.unwrap_or_else(|| panic!("no row for {name}")).rsplit('|').nth(1).unwrap();
        let documented: BTreeSet<_> = cell.split('`').skip(1).step_by(2).collect();
        let crates = dependencies.iter().filter_map(|name| name.strip_prefix("rustchat-"));
        let used: BTreeSet<_> = crates.filter(|name| *name != "testing").collect();
        assert_eq!(used, documented, "what {name} uses");
    }
}

#[test]
fn no_files_of_a_crate_import_each_other_in_a_circle() {
    let crates = dependencies("dependencies").into_keys().map(|name| format!("crates/{name}/src"));
    let mut broken = Vec::new();
    for dir in crates.chain(["src".to_owned()]) {
        let mut code = BTreeMap::new();
        // The binary is a crate of its own.
        for file in files(&dir, ".rs").iter().filter(|file| file.name != "src/main.rs") {
            let lines: Vec<_> = file.shipped().map(|(_, line)| line).collect();
            code.insert(file.name[dir.len() + 1..].to_owned(), lines.join("\n"));
        }
        broken.extend(imports::circular(&code).iter().map(|import| format!("{dir}: {import}")));
    }
    none("imports in a circle: move what both files need into a third one", broken);
}

/// Its types are frozen, and so would be whatever used them.
#[test]
fn nothing_imports_the_adapter_but_its_exports_and_its_tests() {
    let allowed = ["crates/client/", "src/lib.rs", "src/released_paths", "tests/it/library/"];
    let mut others = sources();
    others.retain(|file| !allowed.iter().any(|start| file.name.starts_with(start)));
    let mut broken = uses_of(&others, &["rustchat_client::", "released_paths"]);
    others.retain(|file| file.name.starts_with("src/"));
    let exports = ["crate::client", "crate::chat", "crate::wire", "crate::tls", "crate::report"];
    broken.extend(uses_of(&others, &exports));
    for (name, used) in ["dependencies", "dev-dependencies"].into_iter().flat_map(dependencies) {
        if used.contains("rustchat-client") {
            broken.push(format!("crates/{name}/Cargo.toml"));
        }
    }
    none("use rustchat-client-core instead", broken);
}

/// `cargo package` takes only a crate's own directory.
#[test]
fn no_crate_includes_a_file_outside_its_directory() {
    let mut broken = Vec::new();
    for file in files("crates", ".rs") {
        // From `crates/NAME/src/lib.rs`, one step leads to the crate's directory.
        let steps_inside = file.name.split('/').count() - 3;
        let outside = format!("!(\"{}", "../".repeat(steps_inside + 1));
        broken.extend(uses_of(&[file], &[&outside]));
    }
    none("add a symbolic link to the crate, and include that", broken);
}

#[test]
fn libraries_that_shape_the_code_stay_in_their_crate() {
    let all = dependencies("dependencies");
    for (library, expected) in [
        ("openraft", &["raft"][..]),
        ("prost", &["wire"]),
        ("fjall", &["store"]),
        ("mongodb", &["store-mongo", "testing"]),
        ("ratatui", &["tui"]),
    ] {
        let users = all.iter().filter(|(_, names)| names.contains(library));
        assert_eq!(users.map(|(name, _)| name).collect::<Vec<_>>(), expected, "{library}");
    }
}

#[test]
fn the_domain_is_tested_without_the_other_crates() {
    let for_tests = &dependencies("dev-dependencies")["chat"];
    let others = for_tests.iter().filter_map(|name| name.strip_prefix("rustchat-"));
    assert_eq!(others.collect::<Vec<_>>(), ["testing"]);
}

#[test]
fn the_domain_is_pure() {
    let impure = [
        "std::net",
        "std::fs",
        "std::io",
        "std::env",
        "std::thread",
        "rand::",
        "HashMap",
        "HashSet",
        "async ",
        "SystemTime",
        "Instant",
        "::now(",
    ];
    let broken = uses_of(&files("crates/chat", ".rs"), &impure);
    none("chat has no clock, randomness, hash order or I/O", broken);
}

#[test]
fn raft_knows_only_the_ids_and_limits_of_the_domain() {
    let sources = files("crates/raft", ".rs");
    let lines = sources.iter().flat_map(File::shipped).map(|(_, line)| line);
    let paths = lines.filter_map(|line| Some(line.split_once("rustchat_chat::")?.1));
    let others = paths.filter(|path| !path.starts_with("ids") && !path.starts_with("limits"));
    none("log items are opaque to raft", others.map(str::to_owned).collect());
}

/// clippy reads one file for each crate, and merges none.
#[test]
fn the_lints_for_simulated_crates_include_the_general_ones() {
    let general = read("clippy.toml");
    let strict = read("crates/clippy.toml");
    let missing = general.lines().filter(|line| !strict.lines().any(|other| other == *line));
    none("crates/clippy.toml repeats clippy.toml", missing.map(str::to_owned).collect());
}

#[test]
fn every_queue_is_bounded() {
    none("every queue is bounded", uses_of(&sources(), &["unbounded"]));
}

/// A test may be ignored only as slow, or for something that `tests/all` provides. That runs it.
#[test]
fn files_say_what_they_are_and_nothing_is_left_open_asleep_or_skipped() {
    let open = [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("XX", "X")];
    let mut broken = Vec::new();
    for file in sources() {
        if !file.text.starts_with("//!") {
            broken.push(format!("{}: does not begin with //!", file.name));
        }
        for (number, line) in (1..).zip(file.text.lines()) {
            let sleeps = file.is_test() && line.contains(concat!("sleep", "("));
            let has_reason = ["= \"needs ", "= \"slow: "].iter().any(|it| line.contains(it));
            let provided = has_reason && line.contains(": tests/all\"");
            let skipped = line.contains(concat!("#[ig", "nore")) && !provided;
            if sleeps || skipped || open.iter().any(|word| line.contains(word)) {
                broken.push(format!("{}:{number}: {}", file.name, line.trim()));
            }
        }
    }
    none("left open, asleep or skipped", broken);
}

/// The macro's test on MongoDB declares no other need, so `tests/all` would not provide one.
#[test]
fn scenarios_over_every_store_need_no_other_program() {
    let has_need = |file: &File| {
        let mut calls = file.text.split(concat!("over_every_store", "!")).skip(1);
        calls.any(|call| call.split(';').next().unwrap().contains("\"needs "))
    };
    let broken = sources().into_iter().filter(has_need).map(|file| file.name);
    none("write one test per store, each with all its needs", broken.collect());
}
