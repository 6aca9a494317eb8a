//! The targets of log lines are an interface: filters, log queries and the support bundle use them.
//! The same checks run on the releases since 0.2.0.

use crate::harness::{Cluster, PROGRAM, ends, program_at, wait_until};
use crate::released::{Release, per_release};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

const FILTER: &str =
    "off,rustchat::raft=info,rustchat::raft::lifecycle=off,rustchat::server::watchers=info";

/// A server that has founded its cluster and has stopped.
fn stopped_server(binary: &Path, format: &str) -> Cluster {
    let setup = Cluster::setup().option("--log-format", format).option("--log-level", FILTER);
    let mut cluster = setup.of(1);
    cluster.node(1).runs_on(binary);
    cluster.up(1);
    let deadline = Duration::from_secs(20);
    wait_until(deadline, "it is founded", || {
        cluster.log(1).contains("put cluster_id").then_some(())
    });
    cluster.signal(1, "TERM");
    assert!(cluster.node(1).ended(deadline).success());
    cluster
}

fn target(line: &str, format: &str) -> String {
    if format == "json" {
        let object: Value = serde_json::from_str(line).unwrap();
        return object["target"].as_str().unwrap().to_owned();
    }
    line.split_whitespace().nth(2).unwrap().trim_end_matches(':').to_owned()
}

/// The text of a support bundle with this log.
fn bundle(binary: &Path, cluster: &Cluster, log: &str) -> String {
    let home = cluster.home();
    std::fs::write(home.join("server.log"), log).unwrap();
    let mut command = program_at(binary, home);
    command.args(["support-bundle", "--log", "server.log", "--out", "bundle", "--node"]);
    // 1: no server answers.
    ends(&command.arg(cluster.address(1).to_string()).output().unwrap(), 1);
    ends(&Command::new("tar").arg("-xOzf").arg(home.join("bundle")).output().unwrap(), 0)
}

fn check(binary: &Path) {
    for format in ["json", "text"] {
        let mut cluster = stopped_server(binary, format);
        let log = cluster.node(1).wrote("log");
        let targets: BTreeSet<_> = log.lines().map(|line| target(line, format)).collect();
        for expected in ["rustchat::raft::events", "rustchat::server::watchers"] {
            assert!(targets.contains(expected), "no {expected} in {log}");
        }
        for target in &targets {
            let selected =
                target.starts_with("rustchat::raft") || target == "rustchat::server::watchers";
            assert!(selected && target != "rustchat::raft::lifecycle", "{target} in {log}");
        }
        let bundle = bundle(binary, &cluster, &log);
        for line in log.lines() {
            assert!(bundle.contains(line), "the bundle lacks {line}:\n{bundle}");
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn filters_lines_and_bundles_name_modules_below_rustchat() {
    check(Path::new(PROGRAM));
}

per_release!(earlier_releases_name_them_in_the_same_way, since V0_2_0);
fn earlier_releases_name_them_in_the_same_way(release: Release) {
    check(&release.program());
}
