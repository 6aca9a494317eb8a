//! Clocks that are wrong or jump: the times of messages stay right or recover by themselves, and
//! `status` reports the problem.

use crate::harness::{Cluster, Person, texts, wait_until};
use crate::support::slow_fsync;
use serde_json::Value;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tempfile::TempDir;

const HOUR: i64 = 3600;
const DAY: i64 = 24 * HOUR;
/// Deadline for the cluster to accept a permanent jump of the clock.
const HEALS: Duration = Duration::from_secs(40);

/// Servers whose clocks are set by a file. Returns the cluster, the file, and its temporary
/// directory.
fn cluster(count: u32) -> (Cluster, PathBuf, TempDir) {
    let dir = TempDir::with_prefix("rustchat-clock-").unwrap();
    let clock = dir.path().join("ahead");
    let cluster = Cluster::setup()
        .variable("LD_PRELOAD", slow_fsync::clock().to_str().unwrap())
        .variable(slow_fsync::CLOCK, clock.to_str().unwrap())
        .of(count);
    (cluster, clock, dir)
}

/// Sends a message, and returns by how many seconds its time is ahead of now.
fn ahead(person: &Person) -> i64 {
    let output = person.run(&["--send", &person.name, "--json"], &["what time is it?"]);
    let (out, err) = texts(&output);
    assert!(output.status.success(), "{out}{err}");
    let printed: Value = serde_json::from_str(&out).unwrap();
    let at = printed["at"].as_str().unwrap_or_else(|| panic!("no time in {printed}"));
    let parsed = Command::new("date").args(["-u", "+%s", "-d", at]).output().unwrap();
    let at: i64 = texts(&parsed).0.trim().parse().unwrap();
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
    at - i64::try_from(now).unwrap()
}

fn has_reason(cluster: &Cluster, reason: &str) -> bool {
    let json = cluster.status_json();
    json["reasons"].as_array().unwrap().iter().any(|known| known == reason)
}

#[test]
#[ignore = "slow: tests/all"]
fn one_start_with_a_clock_ahead_affects_no_later_time() {
    let (mut cluster, clock, _dir) = cluster(1);
    std::fs::write(&clock, (300 * DAY).to_string()).unwrap();
    cluster.up(1);
    cluster.leader();
    let alice = cluster.person("alice");
    assert!(ahead(&alice).abs() < 60);
    assert!(has_reason(&cluster, "clock_skew"));
    cluster.signal(1, "TERM");
    assert!(cluster.node(1).ended(Duration::from_secs(20)).success());
    std::fs::remove_file(&clock).unwrap();
    cluster.up(1);
    cluster.leader();
    assert!(ahead(&alice).abs() < 60);
    assert!(!has_reason(&cluster, "clock_skew") && !has_reason(&cluster, "log_ahead"));
}

#[test]
#[ignore = "needs zbarimg and oathtool: tests/all"]
fn a_server_whose_clock_is_wrong_accepts_right_codes() {
    let (mut cluster, clock, _dir) = cluster(1);
    std::fs::write(&clock, (300 * DAY).to_string()).unwrap();
    cluster.up(1);
    cluster.newest_format();
    let alice = cluster.person("alice");
    let mut setup = crate::harness::program(alice.home());
    setup.args(["factor", "setup", "--json"]).args(alice.chat(&[]).get_args().skip(1));
    crate::factor_terminal::set_up(setup, false);
    assert!(has_reason(&cluster, "clock_skew"));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_permanent_jump_is_accepted_after_some_seconds() {
    let (mut cluster, clock, _dir) = cluster(1);
    cluster.up(1);
    cluster.leader();
    let alice = cluster.person("alice");
    assert!(ahead(&alice).abs() < 10);
    std::fs::write(&clock, (8 * HOUR).to_string()).unwrap();
    wait_until(HEALS, "messages have the new time", || {
        ((ahead(&alice) - 8 * HOUR).abs() < 10).then_some(())
    });
    // The clock goes back. The log's time cannot, and the administrator is told.
    std::fs::remove_file(&clock).unwrap();
    wait_until(HEALS, "status tells that the log is ahead", || {
        has_reason(&cluster, "log_ahead").then_some(())
    });
    let why = cluster.fails(5, &["invite", "--valid", "1h"]);
    assert!(why.contains("clock was wrong") && why.contains("--valid"), "{why}");
    cluster.done(&["invite", "--valid", "2d"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_leader_whose_clock_jumps_keeps_to_the_others_time() {
    let (mut cluster, clock, _dir) = cluster(3);
    cluster.start_all();
    let leader = cluster.healthy().node_id;
    let alice = cluster.person("alice");
    assert!(ahead(&alice).abs() < 10);
    for jump in [300 * DAY, -200 * DAY] {
        let own = clock.with_extension(cluster.node(leader).pid().to_string());
        std::fs::write(own, jump.to_string()).unwrap();
        assert!(ahead(&alice).abs() < 10, "{jump}");
        wait_until(HEALS, "status names the clock", || {
            has_reason(&cluster, "clock_skew").then_some(())
        });
        assert!(ahead(&alice).abs() < 10, "{jump}");
    }
    assert_eq!(cluster.leader().node_id, leader);
    assert!(!has_reason(&cluster, "log_ahead"));
}
