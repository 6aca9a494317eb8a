//! Runs the commands and HTTP requests in `steps.txt` against the last release and the current
//! binary, and compares the results. `RUSTCHAT_TEST_BASELINE=0.3.0` selects another release.

mod outcome;
mod run;
mod steps;

use super::command_line::commands;
use super::{Release, releases};
use crate::harness::{PROGRAM, help};
use outcome::Outcome;
use run::Run;
use std::collections::BTreeSet;
use std::path::Path;
use steps::{List, Step};

fn baseline() -> Release {
    let chosen = std::env::var("RUSTCHAT_TEST_BASELINE");
    chosen.map_or_else(|_| releases().pop().unwrap(), |version| Release::parse(&version))
}

#[test]
#[ignore = "needs released programs and curl: tests/all"]
fn scripts_get_the_same_results_as_with_the_last_release() {
    let steps = &List::load().steps;
    let released = &baseline().program();
    let old_version = baseline().to_string();
    let old = (released.as_path(), old_version.as_str());
    let new = (Path::new(PROGRAM), env!("CARGO_PKG_VERSION"));
    let [[old_text, new_text], [old_json, new_json]] = ["", "--json"].map(|json_flag| {
        std::thread::scope(|scope| {
            let threads = [old, new].map(|(binary, version)| {
                scope.spawn(move || Run::start(binary, version, released).all(steps, json_flag))
            });
            threads.map(|thread| thread.join().unwrap())
        })
    });
    let mut report = Vec::new();
    for (i, step) in steps.iter().enumerate() {
        let problems =
            problems(step, &[(&old_text[i], &new_text[i]), (&old_json[i], &new_json[i])]);
        if !problems.is_empty() {
            report.push(format!("steps.txt:{}: {}", step.line, step.command));
            report.extend(problems.iter().map(|problem| format!("    {problem}")));
        }
    }
    assert!(report.is_empty(), "differences from {old_version}:\n{}", report.join("\n"));
}

/// Compares the old and the new outcome of each run of a step.
fn problems(step: &Step, runs: &[(&Outcome, &Outcome)]) -> BTreeSet<String> {
    let differences: Vec<_> =
        runs.iter().flat_map(|(old, new)| old.differences(new, step.comparison)).collect();
    let stale =
        step.accepted.iter().filter(|text| !differences.iter().any(|it| it.contains(*text)));
    let mut problems: BTreeSet<_> = stale.map(|text| format!("stale: accept {text}")).collect();
    let is_accepted = |it: &String| step.accepted.iter().any(|text| it.contains(text));
    problems.extend(differences.into_iter().filter(|it| !is_accepted(it)));
    // Without this, a mistyped step would pass by failing in the same way on both sides.
    for (old, _) in runs.iter().filter(|(old, _)| old.code != step.code) {
        problems.insert(format!("the release exits with {}: {}", old.code, old.error));
    }
    problems
}

/// The commands below `words` that have no subcommands.
fn leaf_commands(binary: &Path, words: &str) -> Vec<String> {
    let help = help::of(binary, words);
    let below = |name| leaf_commands(binary, format!("{words} {name}").trim());
    let leaves: Vec<_> = commands(&help).flat_map(below).collect();
    if leaves.is_empty() { vec![words.to_owned()] } else { leaves }
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn every_command_of_the_last_release_is_run_or_excluded() {
    let List { steps, excluded } = List::load();
    let mut missing = leaf_commands(&baseline().program(), "");
    missing.retain(|command| !steps.iter().any(|step| step.runs(command)));
    for name in excluded {
        let is_meant =
            |command: &mut String| format!("{command} ").starts_with(&format!("{name} "));
        assert!(missing.extract_if(.., is_meant).count() > 0, "stale: exclude {name}");
    }
    assert!(missing.is_empty(), "add these commands to steps.txt: {missing:?}");
}

#[test]
fn only_new_keys_volatile_values_and_accepted_differences_pass() {
    for (step, old, new, passes) in [
        ("0 x", r#"{"a":1}"#, r#"{"a":1,"b":2}"#, true),
        ("0 x", r#"{"a":1,"b":2}"#, r#"{"a":1}"#, false),
        ("0 x", r#"{"a":1}"#, r#"{"a":"1"}"#, false),
        ("0 x", r#"{"a":[1]}"#, r#"{"a":[1,2]}"#, false),
        ("0 x", r#"{"a":1}"#, "{\n\"a\":1}", false),
        ("0 x", "one", "one\ntwo", false),
        ("0 x", "at 2027-01-01", "at 2028-02-02", true),
        ("5 x", "same", "same", false),
        ("0~ x", r#"{"a":1,"b":[{"c":1}]}"#, r#"{"a":2,"b":[]}"#, true),
        ("0~ x", r#"{"b":[{"c":1}]}"#, r#"{"b":[{"d":1}]}"#, false),
        ("0~ x", r#"{"a":1}"#, r#"{"a":"1"}"#, false),
        ("0 x\n  accept one -> two # why", "one", "two", true),
        ("0 x\n  accept one -> two # why", "one", "one", false),
    ] {
        let outcomes = [old, new].map(|stdout| Outcome::new(0, stdout, ""));
        let found = problems(&List::parse(step).steps[0], &[(&outcomes[0], &outcomes[1])]);
        assert_eq!(found.is_empty(), passes, "{step}: {old} and {new}: {found:?}");
    }
}
