//! `rustchat selftest` on a slow disk, a wrong key and closed ports.

use super::Site;
use crate::harness::{ends, program};
use crate::support::slow_fsync;
use serde_json::Value;

#[test]
#[ignore = "slow: tests/all"]
fn a_slow_disk_is_not_good_enough() {
    // Not in /tmp, which may be in memory.
    let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let test = |options: &str, code| {
        let mut command = program(dir.path());
        command.env("LD_PRELOAD", slow_fsync::library()).env(slow_fsync::DELAY, "110000");
        command.args(["selftest", "disk", "--duration", "100ms"]).args(options.split(' '));
        ends(&command.output().unwrap(), code)
    };
    let printed = test(".", 1);
    assert!(printed.contains("[-]sync") && printed.contains("[-]write"), "{printed}");
    let json: Value = serde_json::from_str(&test("--max-p99 5m --min-rate 1 --json", 0)).unwrap();
    assert!(json["tested"][0]["checks"][1]["measured"]["p50_seconds"].as_f64().unwrap() >= 0.11);
    test("nowhere", 64);
    assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_network_test_names_a_closed_port_and_a_wrong_key() {
    let mut site = Site::of(1, "0");
    let test = "selftest network --duration 100ms --max-p99 1m";
    let printed = site.run(1, 1, test);
    assert!(printed.contains("[-]client_port") && printed.contains("[+]round_trip"), "{printed}");
    site.start(&[1]);
    let printed = site.run(1, 0, test);
    assert!(printed.contains("[+]clock") && printed.contains("[+]mtu"), "{printed}");
    let printed = site.run(1, 1, &format!("{test} --fingerprint SHA256:{}", "A".repeat(43)));
    assert!(printed.contains("[-]answer"), "{printed}");
    site.edit("etc-1/nodes.conf", "7201", "7299");
    let printed = site.run(1, 1, test);
    assert!(
        printed.contains("[-]peer_port 7299") && printed.contains("[+]client_port"),
        "{printed}"
    );
}
