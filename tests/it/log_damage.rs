//! All kinds of damage to the log files of a server in a real cluster: the server starts with
//! everything, or not at all.

use crate::harness::{Cluster, Raw, copy, wait_until};
use rustchat_chat::command::Target;
use rustchat_chat::ids::DeviceId;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Exit code: damaged data (`EX_DATAERR`).
const DAMAGED: i32 = 65;
/// Time for a server to detect that it must not run, or to follow the leader again.
const DETECTION: Duration = Duration::from_secs(20);
/// Size of a log file in bytes, small enough for several files.
const FILE_BYTES: &str = "6000";
/// Offsets in the record of an entry: the length of the payload (four bytes), and the payload.
const LENGTH: usize = 20;
const PAYLOAD: usize = 24;

/// The log files in a data directory, oldest first.
fn files(data: &Path) -> Vec<PathBuf> {
    let all = fs::read_dir(data.join("log")).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> = all.filter(|path| path.extension().is_some()).collect();
    files.sort();
    files
}

/// The positions of the entries' records in a file. A record has the type 1, the term, the index,
/// the length of the payload, the payload, and a checksum.
fn entries(bytes: &[u8]) -> Vec<Range<usize>> {
    let number = |at: usize| Some(u32::from_be_bytes(bytes.get(at..at + 4)?.try_into().unwrap()));
    let entry = |at: usize| {
        let sum = at + PAYLOAD + number(at + LENGTH)? as usize;
        let fits = number(at)? == 1 && number(sum)? == 0;
        let whole = fits && number(sum + 4)? == crc32fast::hash(&bytes[at..sum]);
        whole.then_some(at..sum + 8)
    };
    let mut all = Vec::<Range<usize>>::new();
    let mut at = 0;
    while at < bytes.len() {
        let found = entry(at);
        at = found.as_ref().map_or(at + 1, |range| range.end);
        all.extend(found);
    }
    all
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcome {
    Refused,
    AllData,
}
use Outcome::{AllData, Refused};

/// Changes the bytes of one file. The ranges are those of an entry in the middle and of the last
/// one.
type Change = fn(&mut Vec<u8>, Range<usize>, Range<usize>);

/// Changes to one file of the log, with the expected outcome.
const CHANGES: [(&str, Outcome, Change); 17] = [
    ("a payload bit", Refused, |b, e, _| b[e.start + PAYLOAD + 6] ^= 1),
    ("a type bit", Refused, |b, e, _| b[e.start + 3] ^= 2),
    ("a length bit: +64", Refused, |b, e, _| b[e.start + LENGTH + 3] ^= 64),
    ("a length bit: past the end", Refused, |b, e, _| b[e.start + LENGTH] ^= 64),
    ("512 bytes zeroed", Refused, |b, e, _| b[e.start..e.start + 512].fill(0)),
    ("zeroed from an entry on", Refused, |b, e, _| b[e.start..].fill(0)),
    ("zeroed from within an entry on", Refused, |b, e, _| b[e.start + 9..].fill(0)),
    ("all zero", Refused, |b, _, _| b.fill(0)),
    ("the last entry: a payload bit", Refused, |b, _, e| b[e.start + PAYLOAD + 6] ^= 1),
    ("the last entry: a length bit", Refused, |b, _, e| b[e.start + LENGTH] ^= 1),
    ("the last entry zeroed", Refused, |b, _, e| b[e.start..].fill(0)),
    ("cut within the last entry", Refused, |b, _, e| b.truncate(e.start + 30)),
    ("cut before the last entry", Refused, |b, _, e| b.truncate(e.start)),
    ("cut to half", Refused, |b, _, _| b.truncate(b.len() / 2)),
    ("cut to nothing", Refused, |b, _, _| b.clear()),
    ("4 KiB of garbage appended", AllData, |b, _, _| {
        b.extend((0..4096_u32).map(|n| (n * 7 + 1) as u8));
    }),
    ("4 KiB of zeros appended", AllData, |b, _, _| b.extend([0; 4096])),
];

fn change(file: &Path, change: Change) {
    let mut bytes = fs::read(file).unwrap();
    let entries = entries(&bytes);
    let middle = entries[entries.len() / 2].clone();
    let last = entries[entries.len() - 1].clone();
    change(&mut bytes, middle, last);
    fs::write(file, bytes).unwrap();
}

/// A case: its description, the expected outcome, and the damage.
type Case = (String, Outcome, Box<dyn Fn(&Path)>);

/// Every change to an older file and to the newest one, and every file that may be missing. The
/// harmless cases come last.
fn cases() -> Vec<Case> {
    let mut cases: Vec<Case> = Vec::new();
    for (what, outcome, how) in CHANGES {
        let newest = move |data: &Path| change(files(data).last().unwrap(), how);
        cases.push((format!("newest file: {what}"), outcome, Box::new(newest)));
        // Other files follow an older one, so damage there is never the end of a torn write.
        let older = move |data: &Path| change(&files(data)[1], how);
        cases.push((format!("older file: {what}"), Refused, Box::new(older)));
    }
    type Missing = (&'static str, fn(&[PathBuf]) -> &[PathBuf]);
    let missing: [Missing; 4] = [
        ("the first file", |all| &all[..1]),
        ("a file in the middle", |all| &all[2..3]),
        ("the newest file", |all| &all[all.len() - 1..]),
        ("every file", |all| all),
    ];
    for (what, which) in missing {
        let delete = move |data: &Path| {
            which(&files(data)).iter().for_each(|file| fs::remove_file(file).unwrap());
        };
        cases.push((format!("{what} deleted"), Refused, Box::new(delete)));
    }
    cases.sort_by_key(|(_, outcome, _)| *outcome == AllData);
    cases
}

/// Fills the log until the server at `data` has enough files, the newest with some entries. That
/// server acknowledges the messages, so none is on its way there when the files are counted.
fn fill(cluster: &Cluster, victim: u32, data: &Path) {
    let mut alice = Raw::connect(cluster.address(victim), DeviceId([1; 16]));
    alice.register("alice", "a long password");
    alice.resume(vec![]);
    let mut bob = Raw::connect(cluster.address(victim), DeviceId([2; 16]));
    bob.register("bob", "a long password");
    drop(bob);
    let bob = Target::User(alice.lookup("bob"));
    let mut number = 0;
    wait_until(Duration::from_secs(60), "the log has four files", || {
        number += 1;
        alice.say(bob, number, &[&"one message for each entry ".repeat(8)]);
        alice.ack(number);
        let files = files(data);
        let newest = entries(&fs::read(files.last()?).unwrap()).len();
        (files.len() >= 4 && newest >= 6).then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn every_damage_of_a_log_is_refused_or_harmless() {
    let mut cluster = Cluster::setup().proxied().option("--log-file-bytes", FILE_BYTES).start(3);
    let leader = cluster.leader().node_id;
    let victim = cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
    let data = cluster.node(victim).data.clone();
    // The log must not grow after the copy, or the second harmless case would be a rollback.
    cluster.newest_format();
    fill(&cluster, victim, &data);
    let whole = cluster.same_state();
    // The guard file is written within 100 ms of the last append; a clean stop waits for it.
    cluster.signal(victim, "TERM");
    assert!(cluster.node(victim).ended(DETECTION).success(), "a clean stop");
    wait_until(DETECTION, "the proxies have counted its last frames", || {
        let open = cluster.paths().connections();
        open.iter().all(|(a, b)| *a != victim && *b != victim).then_some(())
    });
    let pristine = cluster.home().join("kept");
    copy(&data, &pristine);
    for (what, outcome, damage) in cases() {
        fs::remove_dir_all(&data).unwrap();
        copy(&pristine, &data);
        damage(&data);
        let sent = cluster.paths().frames_of(victim);
        let log = cluster.node(victim).wrote("log");
        cluster.up(victim);
        if outcome == AllData {
            follows_with_everything(&mut cluster, victim, whole[0].applied, &what);
            continue;
        }
        let status = cluster.node(victim).ended(DETECTION);
        let log = cluster.node(victim).wrote("log")[log.len()..].to_owned();
        assert_eq!(status.code(), Some(DAMAGED), "{what}: {log}");
        assert!(log.contains("--rejoin"), "{what}: the way out is named: {log}");
        assert_eq!(cluster.paths().frames_of(victim), sent, "{what}: it said something");
    }
}

/// Checks that the server runs, agrees with the others, and stops cleanly.
fn follows_with_everything(cluster: &mut Cluster, victim: u32, applied: u64, what: &str) {
    wait_until(DETECTION, &format!("{what}: it follows with everything"), || {
        assert!(cluster.node(victim).runs(), "{what}: {}", cluster.node(victim).wrote("log"));
        let all = cluster.status();
        let node = all.iter().find(|node| node.node_id == victim)?;
        let agrees = all.iter().all(|other| other.json["hash"] == node.json["hash"]);
        (node.json["leader"].is_string() && node.applied >= applied && agrees).then_some(())
    });
    cluster.signal(victim, "TERM");
    assert!(cluster.node(victim).ended(DETECTION).success(), "{what}: a clean stop");
}
