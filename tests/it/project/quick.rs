//! A plain `cargo test` runs the scenarios in `tests/it/quick.txt`, on the libraries of `cargo demo`.

use super::{none, read};
use crate::harness::{ends, texts};
use std::collections::BTreeSet;
use std::process::Command;

fn output_lines(command: &mut Command) -> BTreeSet<String> {
    let output = command.output().unwrap();
    ends(&output, 0);
    texts(&output).0.lines().map(str::to_owned).collect()
}

#[test]
fn the_listed_scenarios_run_and_no_others() {
    let this_program = || Command::new(std::env::current_exe().unwrap());
    let all = output_lines(this_program().arg("--list"));
    let ignored = output_lines(this_program().args(["--list", "--ignored"]));
    let quick: Vec<_> =
        all.difference(&ignored).filter_map(|it| it.strip_suffix(": test")).collect();
    let list = read("tests/it/quick.txt");
    let listed: Vec<_> =
        list.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).collect();

    let missing = listed.iter().filter(|name| !quick.iter().any(|test| test.starts_with(*name)));
    none("in tests/it/quick.txt, but ignored or gone", missing.map(ToString::to_string).collect());
    let others = quick.iter().filter(|test| !listed.iter().any(|name| test.starts_with(name)));
    let others = others.filter(|test| !test.starts_with("without_mongodb::"));
    none(
        "mark these as slow (see CONTRIBUTING.md), or add them to tests/it/quick.txt",
        others.map(ToString::to_string).collect(),
    );
}

/// The libraries of these packages, each with its features.
fn libraries(options: &str) -> BTreeSet<String> {
    let mut tree = Command::new(env!("CARGO"));
    tree.args(["tree", "--locked", "--prefix", "none", "--format", "{p} {f}"]);
    let lines = output_lines(tree.args(options.split(' ')));
    // In the demo, the first two lack MongoDB, and the other two are not built.
    let differing = ["rustchat ", "rustchat-cli-core ", "rustchat-testing ", "tests-quick "];
    let is_shared = |line: &String| !differing.iter().any(|name| line.starts_with(name));
    lines.into_iter().filter(|line| is_shared(line) && !line.ends_with("(*)")).collect()
}

#[test]
fn the_libraries_of_the_demo_have_the_features_that_they_have_in_tests() {
    let of_demo = libraries("--edges no-dev --no-default-features --features as-in-tests");
    assert!(of_demo.len() > 100, "{of_demo:?}");
    none(
        "built twice: add what changes their features to tests/quick/Cargo.toml",
        of_demo.difference(&libraries("--edges normal,build,dev")).cloned().collect(),
    );
}
