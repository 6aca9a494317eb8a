//! A rolling upgrade from each release, and the ways back.

use super::{Release, SOON, all_take_part, per_release, replace};
use crate::harness::{Cluster, PROGRAM, ends, texts, wait_until};
use rustchat_chat::ids::Format;
use std::path::Path;
use std::process::Command;

per_release!(servers_are_upgraded_one_by_one_while_people_write_and_one_goes_back);
fn servers_are_upgraded_one_by_one_while_people_write_and_one_goes_back(release: Release) {
    let today = Path::new(PROGRAM);
    let old = release.program();
    let mut cluster = Cluster::of(3);
    cluster.node_ids().into_iter().for_each(|node_id| cluster.node(node_id).runs_on(&old));
    cluster.start_all();
    cluster.leader();
    // The first release reports no format.
    let raises_format =
        cluster.status_of(3).unwrap().known_format.is_none_or(|format| format < Format::CURRENT);
    let alice = cluster.person("alice").with_program(&old);
    let bob = cluster.person("bob");
    alice.register();
    bob.register();
    let old_tail = alice.tail();
    let tail = bob.tail();
    let mut texts = Vec::new();
    let mut write = |step: &str| {
        let one = format!("{step}, old");
        let two = format!("{step}, new");
        alice.send("bob", &[&one]);
        bob.send("alice", &[&two]);
        texts.extend([one, two]);
    };
    write("before");
    for node_id in [1, 2] {
        replace(&mut cluster, node_id, today);
        write(&format!("server {node_id} upgraded"));
    }
    shows_both_versions(&cluster, raises_format);
    let backup = cluster.home().join("before.backup");
    cluster.done(&["backup", "create", "--out", backup.to_str().unwrap()]);
    replace(&mut cluster, 2, &old);
    write("server 2 went back");
    replace(&mut cluster, 2, today);
    write("server 2 upgraded again");
    replace(&mut cluster, 3, today);
    if raises_format {
        shows_the_raised_format(&cluster);
        write("all upgraded");
        refuses_a_downgrade(&mut cluster, &old);
        write("server 2 could not go back");
    } else {
        write("all upgraded");
        for node_id in cluster.node_ids() {
            replace(&mut cluster, node_id, &old);
            write(&format!("server {node_id} downgraded"));
        }
    }
    cluster.same_state();
    let program = old;
    let (old, new): (Vec<_>, Vec<_>) = texts.into_iter().partition(|text| text.ends_with("old"));
    let heard = |printed: Vec<crate::harness::PrintedMessage>, from: &str| -> Vec<String> {
        printed
            .into_iter()
            .filter(|message| message.from == from)
            .map(|message| message.text)
            .collect()
    };
    // Each tail also prints what its own user has sent.
    wait_until(SOON, "both have the other's last message", || {
        let has_old = heard(tail.messages(), "alice").last() == old.last();
        (has_old && heard(old_tail.messages(), "bob").last() == new.last()).then_some(())
    });
    assert_eq!(heard(tail.end(), "alice"), old);
    assert_eq!(heard(old_tail.end(), "bob"), new);
    downgrades_by_a_backup(&mut cluster, &program, &backup);
}

fn shows_both_versions(cluster: &Cluster, raises_format: bool) {
    let format = Format::CURRENT;
    let new = format!("on n3; {} (up to format {format}) on n1, n2", env!("CARGO_PKG_VERSION"));
    wait_until(SOON, "status shows each server's version", || {
        let (text, _) = texts(&cluster.rustchat(&["status"]));
        (text.contains(&new) && text.contains("\nupgrade: ") == raises_format).then_some(())
    });
}

fn shows_the_raised_format(cluster: &Cluster) {
    let format = Format::CURRENT;
    wait_until(SOON, "status shows the raised format, and when it began", || {
        let all = cluster.status();
        let since = all[0].json["format"]["since"].as_str()?;
        let (text, _) = texts(&cluster.rustchat(&["status"]));
        let everywhere = all.iter().all(|node| node.json["format"]["current"] == format.0);
        (everywhere && text.contains(&format!("format: {format} since {since}"))).then_some(())
    });
}

/// The old program exits on data of the new format, and leaves them usable.
fn refuses_a_downgrade(cluster: &mut Cluster, old: &Path) {
    cluster.signal(2, "TERM");
    cluster.node(2).ended(SOON);
    cluster.node(2).runs_on(old);
    cluster.up(2);
    assert_eq!(cluster.node(2).ended(SOON).code(), Some(65));
    let log = cluster.log(2);
    let last = log.lines().last().unwrap();
    assert!(last.contains("run the newer program"), "{last}");
    cluster.node(2).runs_on(Path::new(PROGRAM));
    cluster.up(2);
    all_take_part(cluster);
}

/// The old program serves a backup from before the format was raised.
fn downgrades_by_a_backup(cluster: &mut Cluster, old: &Path, backup: &Path) {
    cluster.kill_all();
    let mut restore = Command::new(old);
    restore.env_clear().current_dir(cluster.home()).env("RUSTCHAT_CONFIG", "/dev/null");
    restore.args(["backup", "restore", "--move-aside", "--node", "1", "--data"]);
    let printed = ends(&restore.arg(&cluster.node(1).data).arg(backup).output().unwrap(), 0);
    assert!(printed.contains("2 users"), "{printed}");
    cluster.node(1).runs_on(old);
    cluster.up(1);
    cluster.leader_among(&[1]);
}
