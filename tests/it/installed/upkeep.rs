//! Settings and routine maintenance of an installed server.

use super::Site;
use crate::harness::{ends, inside};
use crate::operators::get;
use std::fs;

#[test]
#[ignore = "needs namespaces: tests/all"]
fn a_server_that_is_scraped_from_outside_takes_commands_and_reports_its_disk() {
    if !inside::is() {
        return inside::run_again(
            "installed::upkeep::a_server_that_is_scraped_from_outside_takes_commands_and_reports_its_disk",
        );
    }
    inside::sh(
        "mount --make-rprivate / && ip link set lo up && ip address add 192.0.2.1/32 dev lo",
    );
    let mut site = Site::of(1, "0");
    site.edit("etc-1/rustchat.toml", "# admin =", "admin = \"192.0.2.1:7999\" #");
    let data = site.path("the data").display().to_string();
    inside::sh(&format!("mkdir '{data}' && mount -t tmpfs -o size=60m none '{data}'"));
    site.start(&[1]);
    assert_eq!(get(([192, 0, 2, 1], 7999).into(), "/metrics").unwrap().0, 200);
    site.run(1, 0, "registration closed");
    site.run(1, 0, "backup create --out west.backup");
    fs::write(site.path("the data/ballast"), vec![0; 50 << 20]).unwrap();
    site.shows(1, "events --kind disk", "full");
    let printed = site.run(1, 1, "selftest disk");
    assert!(printed.contains("[-]space") && printed.contains("[-]durable"), "{printed}");
    site.stop(1);
    inside::sh(&format!("umount '{data}'"));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_closed_pipe_is_not_a_disk_failure() {
    let mut site = Site::of(1, "0");
    site.start(&[1]);
    site.stop(1);
    for words in ["store check --dump", "recover plan", "config show", "keys show"] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        assert_eq!(ends(&site.on(1, words).stdout(writer).output().unwrap(), 0), "", "{words}");
    }
}
