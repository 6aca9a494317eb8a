//! What servers write into their logs, and what they never write there.

use crate::harness::{Cluster, program, wait_until};
use serde_json::Value;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(15);

/// Reads every file with this name below `dir`.
fn found(dir: &Path, name: &str, into: &mut Vec<Vec<u8>>) {
    for entry in std::fs::read_dir(dir).unwrap().map(Result::unwrap) {
        if entry.file_type().unwrap().is_dir() {
            found(&entry.path(), name, into);
        } else if entry.file_name() == name {
            into.push(std::fs::read(entry.path()).unwrap());
        }
    }
}

/// The forms in which bytes may appear in a log.
fn shapes(secret: &[u8]) -> Vec<String> {
    let text = String::from_utf8_lossy(secret).into_owned();
    let hex: String = secret.iter().map(|byte| format!("{byte:02x}")).collect();
    let list: Vec<String> = secret.iter().map(u8::to_string).collect();
    let escaped = secret.escape_ascii().to_string();
    vec![hex.to_uppercase(), hex, list.join(", "), list.join(","), escaped, text]
}

#[test]
#[ignore = "slow: tests/all"]
fn the_most_verbose_log_has_no_message_no_password_and_no_token() {
    let setup = Cluster::setup().variable("RUSTCHAT_LOG", "trace");
    let mut cluster = setup.variable("RUSTCHAT_LOG__DIR", "files").start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let texts = ["the reactor is at 4711", "nobody else shall read this"];
    alice.send("bob", &texts);
    // Once more with a token, through another server after the leader was killed.
    let leader = cluster.leader().node_id;
    cluster.kill(leader);
    let tail = bob.tail();
    tail.wait_for(2, SOON);
    alice.send("bob", &["and this went over an election"]);
    tail.wait_for(3, SOON);
    drop(tail);
    let stranger = cluster.person("alice").elsewhere("cafe").with_password("a wrong guess 0815\n");
    assert!(!stranger.run(&["--send", "bob"], &["never said"]).status.success());
    cluster.up(leader);
    cluster.leader();

    let mut tokens = Vec::new();
    found(cluster.home(), "token", &mut tokens);
    assert!(tokens.len() >= 2, "{} tokens", tokens.len());
    let mut secrets: Vec<Vec<u8>> = tokens;
    secrets.extend(
        ["the password of alice", "the password of bob", "a wrong guess 0815"].map(Into::into),
    );
    secrets.extend(texts.map(Into::into));
    secrets.extend(["and this went over an election", "never said"].map(Into::into));
    let mut logs = Vec::new();
    for node_id in cluster.node_ids() {
        logs.push(cluster.node(node_id).wrote("log"));
    }
    for file in std::fs::read_dir(cluster.home().join("files")).unwrap() {
        logs.push(std::fs::read_to_string(file.unwrap().path()).unwrap());
    }
    assert_eq!(logs.len(), 6, "three outputs and three files");
    for log in &logs {
        assert!(log.contains("\"level\":\"debug\""), "it is not verbose: {log}");
        for secret in &secrets {
            assert!(secret.len() >= 8, "too short to look for: {secret:?}");
            for shape in shapes(secret) {
                let at = log.find(&shape);
                assert_eq!(at, None, "{shape:?} is in a log");
            }
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_logs_objects_to_its_output_and_to_a_file_a_day() {
    let mut cluster = Cluster::setup().option("--log-dir", "files").option("--log-keep", "3").of(1);
    let dir = cluster.home().join("files");
    std::fs::create_dir(&dir).unwrap();
    // Log files of days long past. Three files are kept, including today's.
    let old = (1..=5).map(|day| dir.join(format!("rustchat-1.2020-01-0{day}.log")));
    for file in old.clone() {
        std::fs::write(file, "old\n").unwrap();
    }
    cluster.up(1);
    cluster.leader();
    let files = || std::fs::read_dir(&dir).unwrap().map(|file| file.unwrap().path());
    let today = files().find(|file| !old.clone().any(|old| old == *file)).unwrap();
    let told = "the cluster is founded";
    let in_file = wait_until(SOON, "the file has it too", || {
        let text = std::fs::read_to_string(&today).unwrap();
        text.contains(told).then_some(text)
    });
    assert!(files().count() <= 3, "{:?}", files().collect::<Vec<_>>());
    for line in in_file.lines().chain(cluster.node(1).wrote("log").lines()) {
        let line: Value = serde_json::from_str(line).unwrap_or_else(|why| panic!("{why}: {line}"));
        let text = |key: &str| line[key].as_str().unwrap_or_else(|| panic!("{key} in {line}"));
        assert!(text("ts").len() == 27 && text("ts").ends_with('Z'), "{line}");
        assert!(["trace", "debug", "info", "warn", "error"].contains(&text("level")), "{line}");
        assert!(!text("target").is_empty() && text("cluster") == "test" && line["node"] == 1);
        text("msg");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_log_file_that_was_renamed_is_opened_again_at_sighup() {
    let mut cluster = Cluster::setup().option("--log-dir", "files").of(1);
    cluster.up(1);
    cluster.leader();
    let dir = cluster.home().join("files");
    let files = || std::fs::read_dir(&dir).unwrap().map(|file| file.unwrap().path());
    let usual = files().next().unwrap();
    let renamed = dir.join("renamed.1");
    std::fs::rename(&usual, &renamed).unwrap();
    cluster.signal(1, "HUP");
    let read = "configuration reloaded";
    wait_until(SOON, "the new file has what follows", || {
        std::fs::read_to_string(&usual).ok().filter(|text| text.contains(read))
    });
    assert!(!std::fs::read_to_string(&renamed).unwrap().contains(read));
    std::fs::remove_file(&usual).unwrap();
    cluster.signal(1, "HUP");
    wait_until(SOON, "a removed file is there again", || usual.exists().then_some(()));
}

/// Like systemd: `JOURNAL_STREAM` identifies the file behind standard error.
#[test]
#[ignore = "slow: tests/all"]
fn the_journal_is_told_which_lines_are_errors() {
    let mut cluster = Cluster::of(1);
    let home = cluster.home().to_owned();
    let lines = |words: &[&str], matches: bool| {
        let path = home.join("journal");
        let file = std::fs::File::create(&path).unwrap();
        let meta = file.metadata().unwrap();
        let inode = meta.ino() + u64::from(!matches);
        let mut command = program(&home);
        command.env("JOURNAL_STREAM", format!("{}:{inode}", meta.dev())).args(words);
        command.env("RUSTCHAT_LOG__LEVEL", "info").stderr(file);
        command.stdin(std::process::Stdio::piped()).stdout(std::process::Stdio::null());
        let mut child = command.spawn().unwrap();
        let written = || std::fs::read_to_string(&path).unwrap();
        let line = || Some(written()).filter(|text| text.ends_with('\n'));
        wait_until(Duration::from_secs(20), "it writes a line", line);
        // The server ends when its standard input closes.
        drop(child.stdin.take());
        child.wait().unwrap();
        written()
    };
    let missing = ["serve", "--nodes", "none.conf"];
    assert!(lines(&missing, true).starts_with("<3>rustchat: "));
    assert!(lines(&missing, false).starts_with("rustchat: "));
    let conf = cluster.conf();
    let serve = ["serve", "--nodes", conf.to_str().unwrap(), "--node", "1", "--until-stdin-closes"];
    let log = lines(&serve, true);
    assert!(!log.is_empty());
    for line in log.lines() {
        let (priority, rest) = line.split_at(3);
        let level = |text: &str| rest.contains(&format!("\"level\":\"{text}\""));
        let right = match priority {
            "<3>" => level("error") || rest.starts_with("rustchat: "),
            "<4>" => level("warn"),
            "<6>" => level("info"),
            _ => false,
        };
        assert!(right, "{line}");
    }
    cluster.kill_all();
}
