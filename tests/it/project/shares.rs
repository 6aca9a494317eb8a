//! The selection of tests in CI (`tests/support/shares.sh`) drops no test without naming it.

use crate::harness::{ends, texts};
use crate::support::project;
use std::process::{Command, Output};

/// Selects among `names` in a project whose `tests/core.txt` has this text.
fn select(share: &str, core: &str, names: &[String]) -> Output {
    let root = tempfile::tempdir().unwrap();
    let tests = root.path().join("tests");
    std::fs::create_dir(&tests).unwrap();
    std::fs::write(tests.join("core.txt"), core).unwrap();
    std::fs::write(tests.join("releases"), "1.0.0 abc\n1.1.0 def\n").unwrap();
    let script = r#". "$0"; select_tests units "$@" && printf 'RUN: %s\n' "${selected[@]}""#;
    let mut bash = Command::new("bash");
    bash.args(["-uc", script]).arg(project().join("tests/support/shares.sh")).args(names);
    bash.current_dir(root.path()).env("RUSTCHAT_TEST_SHARE", share).output().unwrap()
}

#[test]
fn core_tests_are_in_every_share_and_other_tests_in_exactly_one() {
    let core = "# A comment\nunits  *::vLAST_RELEASE\nhosts  *\n";
    let mut names: Vec<_> = (0..30).map(|number| format!("test {number}")).collect();
    names.extend(["upgrade::v1_0_0", "upgrade::v1_1_0"].map(str::to_owned));
    let mut printed = String::new();
    for share in ["1/3", "2/3", "3/3"] {
        let output = select(share, core, &names);
        ends(&output, 0);
        assert!(texts(&output).0.contains("RUN: test "), "share {share} is empty");
        printed += &texts(&output).0;
    }
    let count = |expected: String| printed.lines().filter(|line| *line == expected).count();
    for name in &names {
        let runs = if name == "upgrade::v1_1_0" { 3 } else { 1 };
        assert_eq!(count(format!("RUN: {name}")), runs, "{name}");
        assert_eq!(count(format!("SKIPPED: units {name}")), 3 - runs, "{name}");
    }

    let everything: String = names.iter().map(|name| format!("RUN: {name}\n")).collect();
    assert_eq!(texts(&select("", core, &names)).0, everything);
}

#[test]
fn a_stale_core_pattern_and_an_invalid_share_are_errors() {
    let names = ["renamed".to_owned()];
    assert!(ends(&select("1/1", "units old_name\n", &names), 1).contains("old_name"));
    for share in ["0/3", "4/3", "1/0", "2", "half"] {
        assert!(ends(&select(share, "", &names), 64).contains("such as 2/3"), "{share}");
    }
}
