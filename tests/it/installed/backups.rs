//! Backups as the timer makes them.

use super::{SOON, Site};
use crate::harness::{texts, wait_until};
use crate::operators::get;
use std::fs;

fn last_success(site: &Site) -> f64 {
    let (_, metrics) = get((site.subnet.host(1), 7301).into(), "/metrics").unwrap();
    let name = "rustchat_backup_last_success_timestamp_seconds ";
    metrics.lines().find_map(|line| line.strip_prefix(name)).unwrap().parse().unwrap()
}

#[test]
#[ignore = "slow: tests/all"]
fn the_newest_are_kept_and_only_verified_ones_count() {
    let mut site = Site::of(1, "0");
    site.start(&[1]);
    site.run(1, 0, "backup create --stale-ok --out stale");
    site.run(1, 64, "backup create --dir all --keep 0");
    assert_eq!(last_success(&site), 0.0);
    site.shows(1, "status", "last backup: none known");
    let made = [(); 3].map(|()| site.run(1, 0, "backup create --dir all --keep 2"));
    let made = made.map(|message| message.split_once(": ok").unwrap().0.to_owned());
    site.run(1, 0, "backup create --dir offline");
    site.run(1, 0, "backup create --dir offline --keep 1 --stale-ok");
    assert_eq!(fs::read_dir(site.path("offline")).unwrap().count(), 2, "a stale one replaces none");
    let noted = last_success(&site);
    assert!(noted > 0.0);

    site.stop(1);
    site.run(1, 3, "backup create --dir all --keep 1");
    assert_eq!(made.each_ref().map(|file| site.path(file).exists()), [false, true, true]);
    assert_eq!(fs::read_dir(site.path("all")).unwrap().count(), 2);
    site.start(&[1]);
    assert_eq!(last_success(&site), noted);
    site.shows(1, "status", "from server 1");

    site.stop(1);
    site.run(1, 0, &format!("backup restore {} --move-aside", made[2]));
    site.edit("etc-1/nodes.conf", "cluster_id", "# cluster_id");
    site.start(&[1]);
    site.shows(1, "status", "RESTORED COPY of west");
    site.shows(1, "dash --once", "RESTORED COPY of west");
    site.run(1, 0, "backup create --dir all --keep 1");
    assert_eq!(fs::read_dir(site.path("all")).unwrap().count(), 3, "the original's backups stay");
}

#[test]
#[ignore = "slow: tests/all"]
fn every_server_learns_of_the_last_backup() {
    let mut site = Site::of(3, "0");
    site.start(&[1, 2, 3]);
    site.run(1, 0, "rooms add ops");
    site.stop(3);
    site.shows(1, "backup create --dir all", "0 users, 1 conversations");
    site.stop(1);
    let last = site.on(2, "status").output().unwrap();
    assert!(texts(&last).0.contains("from server 1"), "{last:?}");

    site.start(&[3]);
    let file = site.path("the data/west/3/last-backup-of-cluster");
    wait_until(SOON, "server 3 is told", || file.exists().then_some(()));
    site.stop(2);
    site.shows(3, "status", "from server 1");
}
