//! The dashboard with real servers: it shows an election as it happens and again from a recording,
//! and always restores the terminal.

use crate::harness::{Cluster, LEADER, Terminal, signal, texts, wait_until};
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Output;
use std::time::Duration;

/// Time for a change to show, even during an election.
const SOON: Duration = Duration::from_secs(20);

fn words(cluster: &Cluster, more: &[&str]) -> Vec<OsString> {
    let mut words: Vec<OsString> = vec!["dash".into(), "--nodes".into(), cluster.conf().into()];
    words.extend(more.iter().map(OsString::from));
    words
}

fn dash(cluster: &Cluster, more: &[&str]) -> Terminal {
    Terminal::run(cluster.home(), words(cluster, more))
}

/// Runs `rustchat dash` without a terminal.
fn piped(cluster: &Cluster, words: &[&str]) -> Output {
    cluster.program().arg("dash").args(words).output().unwrap()
}

/// The role of a server, as the screen shows it.
fn role(screen: &str, node_id: u32) -> Option<String> {
    let name = format!("n{node_id}");
    let rows = screen.lines().map(|line| line.trim_start_matches('>'));
    let mut found = rows.filter_map(|row| {
        let mut cells = row.split_whitespace();
        let role = cells.next().filter(|cell| *cell == name).and_then(|_| cells.next());
        // Lines about problems begin with a server's label, too.
        role.filter(|role| role.starts_with(char::is_uppercase))
    });
    found.next().map(str::to_owned)
}

fn quit(mut terminal: Terminal) {
    terminal.keys("q");
    assert_eq!(terminal.ended(SOON), 0);
    await_restored(&terminal);
}

/// The program's last output may still be on its way.
fn await_restored(terminal: &Terminal) {
    wait_until(SOON, "the terminal is given back", || (!terminal.is_full_screen()).then_some(()));
}

#[test]
#[ignore = "slow: tests/all"]
fn an_election_is_seen_as_it_happens() {
    let mut cluster = Cluster::start(3);
    let old = cluster.leader();
    let mut screen = dash(&cluster, &[]);
    screen.wait_for(SOON, " OK");
    screen.wait_for(SOON, &format!("leader n{} t{}", old.node_id, old.term));
    cluster.kill(old.node_id);
    // Every role that the rows have shown, in order, and whether the cause of the failure was
    // shown.
    let mut messages: Vec<(u32, String)> = Vec::new();
    let mut cause = false;
    wait_until(SOON, "the screen shows who campaigns and who leads then", || {
        let text = screen.text();
        for node_id in cluster.node_ids() {
            let now = role(&text, node_id).unwrap_or_default();
            if messages
                .iter()
                .rev()
                .find(|(of, _)| *of == node_id)
                .is_none_or(|(_, was)| *was != now)
            {
                messages.push((node_id, now));
            }
        }
        cause |= text.contains("conn_refused");
        let leads = |node_id: u32| messages.contains(&(node_id, "LEADER".to_owned()));
        cluster
            .node_ids()
            .iter()
            .any(|node_id| *node_id != old.node_id && leads(*node_id))
            .then_some(())
    });
    let new = cluster.leader();
    let of = |node_id| {
        messages.iter().filter(move |(of, _)| *of == node_id).map(|(_, role)| role.as_str())
    };
    assert_eq!(of(old.node_id).next_back(), Some("UNREACHABLE"), "{messages:?}");
    assert!(cause, "the cause was told");
    let winner: Vec<_> = of(new.node_id).collect();
    assert!(winner.contains(&"PRECANDIDATE"), "{messages:?}");
    assert!(winner.ends_with(&["CANDIDATE", "LEADER"]), "{messages:?}");
    screen.wait_for(SOON, "DEGRADED");
    screen.wait_for(SOON, &format!("leader n{} t{}", new.node_id, new.term));
    // After a split vote, the history is longer than its part of the first view.
    screen.keys("2");
    for part in [
        format!("server {} was elected in ", new.node_id),
        format!("server {} asked for votes; server ", new.node_id),
        format!("lost the leader: the connection to server {} ", old.node_id),
    ] {
        screen.wait_for(SOON, &part);
    }
    screen.keys("3");
    screen.wait_for(SOON, "CONNECTIONS");
    screen.keys("1");
    cluster.kill(new.node_id);
    screen.wait_for(SOON, "NO QUORUM");
    screen.wait_for(SOON, "rustchat recover plan");
    cluster.kill_all();
    screen.wait_for(SOON, "NO DATA");
    quit(screen);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_terminal_is_restored_and_small_sizes_work() {
    let cluster = Cluster::start(1);
    cluster.leader();
    for name in ["TERM", "HUP", "INT"] {
        let mut screen = dash(&cluster, &[]);
        screen.wait_for(SOON, " OK");
        assert!(screen.is_full_screen());
        signal(screen.pid(), name);
        assert_eq!(screen.ended(SOON), 0, "{name}");
        await_restored(&screen);
    }
    let screen = dash(&cluster, &[]);
    screen.wait_for(SOON, " OK");
    assert!(screen.is_coloured());
    for (cols, rows) in [(20, 5), (40, 8), (300, 100), (10, 50)] {
        screen.resize(cols, rows);
    }
    screen.resize(39, 8);
    screen.wait_for(SOON, "too small");
    screen.resize(80, 24);
    screen.wait_for(SOON, "TIMELINE");
    quit(screen);
    let plain = Terminal::run_in(cluster.home(), words(&cluster, &[]), &[("NO_COLOR", "1")]);
    plain.wait_for(SOON, " OK");
    plain.wait_for(SOON, "LEADER");
    assert!(!plain.is_coloured());
    quit(plain);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_pipe_gets_one_plain_frame_and_the_exit_code_of_status() {
    let mut cluster = Cluster::of(3);
    let conf = cluster.conf();
    let conf = conf.to_str().unwrap().to_owned();
    let frame = |cluster: &Cluster, more: &[&str]| {
        let output = piped(cluster, &[&["--nodes", &conf], more].concat());
        let (out, _) = texts(&output);
        assert!(!out.contains('\x1b'), "{out}");
        (output.status.code(), out)
    };
    let (code, out) = frame(&cluster, &["--once"]);
    assert!(code == Some(3) && out.contains("NO DATA"), "{code:?}: {out}");
    cluster.up(1);
    wait_until(LEADER, "the only server says that it has no majority", || {
        let (code, out) = frame(&cluster, &[]);
        (code == Some(2) && out.contains("NO QUORUM")).then_some(())
    });
    cluster.start_all();
    cluster.leader();
    wait_until(LEADER, "all is well", || {
        let (code, out) = frame(&cluster, &[]);
        (code == Some(0) && out.contains(" OK") && out.contains("TIMELINE")).then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_recording_can_be_replayed() {
    // The proxy keeps the leader's port open, so there is none for long enough to be recorded.
    let mut cluster = Cluster::setup().proxied().start(3);
    let old = cluster.healthy();
    let screen = dash(&cluster, &["--insecure-plain", "--record", "tape.ndjson"]);
    screen.wait_for(SOON, " OK");
    cluster.kill(old.node_id);
    screen.wait_for(SOON, " lost the leader");
    screen.wait_for(SOON, "DEGRADED");
    screen.wait_for(SOON, " was elected in ");
    // The first election has such a line, too.
    screen.wait_for(SOON, &format!(" leader n{} t", cluster.leader().node_id));
    quit(screen);
    cluster.kill_all();
    let tape: PathBuf = cluster.home().join("tape.ndjson");
    let text = std::fs::read_to_string(&tape).unwrap();
    let verdicts: Vec<String> = text
        .lines()
        .map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap())
        .map(|line| line["verdict"].as_str().unwrap().to_owned())
        .collect();
    for verdict in ["healthy", "electing", "degraded"] {
        assert!(verdicts.iter().any(|was| was == verdict), "no {verdict} in {verdicts:?}");
    }

    // No server runs any more: everything comes from the file.
    let output = piped(&cluster, &["--once", "--replay", "tape.ndjson"]);
    let (out, err) = texts(&output);
    assert_eq!(output.status.code(), Some(1), "{out}{err}");
    assert!(out.contains("DEGRADED") && out.contains(" was elected in "), "{out}");
    let again: Vec<OsString> = ["dash", "--replay", "tape.ndjson"].map(OsString::from).into();
    let mut played = Terminal::run(cluster.home(), again);
    played.wait_for(SOON, "REPLAY");
    played.wait_for(SOON, " lost the leader");
    played.wait_for(SOON, &format!("REPLAY {0}/{0} paused", verdicts.len()));
    for _ in 0..verdicts.len() {
        played.keys("\x1b[D");
    }
    played.wait_for(SOON, &format!("REPLAY 0/{}", verdicts.len()));
    played.keys("\x1b[C\x1b[C");
    played.wait_for(SOON, &format!("REPLAY 2/{}", verdicts.len()));
    quit(played);

    let mut lines: Vec<_> = text.lines().collect();
    let cut = &lines[3][..lines[3].len() / 2];
    lines[3] = cut;
    std::fs::write(&tape, lines.join("\n")).unwrap();
    let output = piped(&cluster, &["--once", "--replay", "tape.ndjson"]);
    let (out, err) = texts(&output);
    assert_eq!((output.status.code(), out.as_str()), (Some(65), ""), "{err}");
    assert!(err.contains("tape.ndjson:4: "), "{err}");
}

#[test]
fn leadership_is_handed_over_from_the_screen_to_whoever_is_named() {
    let cluster = Cluster::start(3);
    let old = cluster.leader();
    let heir = cluster.node_ids().into_iter().find(|node_id| *node_id != old.node_id).unwrap();
    let mut screen = dash(&cluster, &["--admin"]);
    screen.wait_for(SOON, " OK");
    screen.keys(&"j".repeat(heir as usize - 1));
    screen.keys("T");
    screen.wait_for(SOON, &format!("Hand leadership over to n{heir}"));
    screen.wait_for(SOON, "Quorum then: 2 of 3 needed, 3 live, can lose 1");
    screen.keys(&format!("n{heir}\r"));
    screen.wait_for(SOON, &format!("leader n{heir} t"));
    assert_eq!(cluster.leader().node_id, heir);
    quit(screen);

    let mut reader = dash(&cluster, &[]);
    reader.wait_for(SOON, " OK");
    reader.keys("X");
    reader.wait_for(SOON, "start dash with --admin");
    quit(reader);
}
