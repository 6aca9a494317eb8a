//! `chat --send` and `chat --tail` in scripts: what can go wrong, and what is kept.

use crate::harness::{Cluster, PrintedMessage, ends, signal, texts, wait_until};
use rustchat_chat::limits;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(15);

#[test]
#[ignore = "slow: tests/all"]
fn an_interrupted_send_is_finished_by_the_next_run() {
    let mut cluster = Cluster::start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let mut command = alice.chat(&["--send", "bob", "--json"]);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    input.write_all(b"one\n").unwrap();
    let mut sent = String::new();
    BufReader::new(child.stdout.as_mut().unwrap()).read_line(&mut sent).unwrap();
    assert!(sent.contains("one"), "committed: {sent}");
    cluster.kill_all();
    input.write_all(b"two\nthree\n").unwrap();
    let outbox = alice.home().join("state/rustchat/alice/devices/1/outbox");
    wait_until(SOON, "the outbox has them", || {
        let stored = std::fs::read(&outbox).unwrap();
        stored.windows(5).any(|part| part == b"three").then_some(())
    });
    signal(child.id(), "TERM");
    let output = child.wait_with_output().unwrap();
    drop(input);
    let (_, err) = texts(&output);
    assert_eq!(output.status.code(), Some(75), "{err}");
    assert!(err.contains("lines 2 to 3 are in the outbox"), "{err}");

    cluster.start_all();
    cluster.leader();
    let sent = alice.send("bob", &["four"]);
    assert_eq!(sent[0].seq, 4, "after the two of the run before");
    let heard = bob.tail().wait_for(4, SOON);
    let heard: Vec<_> = heard.iter().map(|message| message.text.as_str()).collect();
    assert_eq!(heard, ["one", "two", "three", "four"]);
}

#[test]
fn an_odd_byte_and_a_long_line_change_that_line_alone() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let output = alice.run(&["--send", "nobody"], &["hello?"]);
    assert_eq!(output.status.code(), Some(64));
    assert!(texts(&output).1.contains("no user \"nobody\""), "{}", texts(&output).1);
    let mut command = alice.chat(&["--send", "@bob", "--json"]);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    input.write_all(b"\xef\xbb\xbffine\r\n\ncaf\xe9\n").unwrap();
    // Complete lines are sent before the input ends.
    let tail = bob.tail();
    tail.wait_for(2, SOON);
    let long = "x".repeat(limits::BODY_BYTES + 1);
    input.write_all(format!("{long}\nthe disk failed").as_bytes()).unwrap();
    drop(input);
    let output = child.wait_with_output().unwrap();
    let err = texts(&output).1;
    assert_eq!(output.status.code(), Some(65), "something was changed: {err}");
    assert!(err.contains("line 3 is not UTF-8") && err.contains("line 4 is too long"), "{err}");
    let heard = tail.wait_for(5, SOON);
    let heard: Vec<_> = heard.iter().map(|message| message.text.as_str()).collect();
    assert_eq!(heard, ["fine", "caf\u{fffd}", &long[1..], "x", "the disk failed"]);
    // The same letters in UTF-16 arrive unchanged.
    let units = "\u{feff}größer\r\nals\r\n".encode_utf16();
    std::fs::write(bob.home().join("text"), units.flat_map(u16::to_le_bytes).collect::<Vec<_>>())
        .unwrap();
    let mut command = alice.chat(&["--send", "bob", "--whole"]);
    command.stdin(std::fs::File::open(bob.home().join("text")).unwrap());
    ends(&command.output().unwrap(), 0);
    assert_eq!(tail.wait_for(6, SOON)[5].text, "größer\nals");
}

/// The program's report about the lines of its input, after it gave up.
fn given_up(output: &std::process::Output) -> (Value, String) {
    let (out, err) = texts(output);
    assert_eq!(output.status.code(), Some(75), "{out}{err}");
    let last = out.lines().last().unwrap_or_else(|| panic!("nothing printed: {err}"));
    (serde_json::from_str(last).unwrap(), err)
}

#[test]
#[ignore = "slow: tests/all"]
fn a_time_limit_ends_sending_and_says_what_became_of_every_line() {
    let mut cluster = Cluster::of(3);
    let alice = cluster.person("alice");
    let words = ["--send", "bob", "--json", "--within", "1s"];
    let (printed, err) = given_up(&alice.run(&words, &["a", "b"]));
    assert_eq!(printed, json!({ "committed": 0, "next_line": 3, "waiting": 2 }), "{err}");
    cluster.start_all();
    cluster.leader();
    let bob = cluster.person("bob");
    bob.register();
    // Alice's earlier messages are sent, too. Bob could not be looked up when they were written.
    alice.send("bob", &["c"]);
    let mut command = alice.chat(&["--send", "bob", "--json", "--within", "12s"]);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    input.write_all(b"\none\n").unwrap();
    // The sender must know the outcome, too: its server may be slower than that of the tail.
    let mut line = String::new();
    BufReader::new(child.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
    assert_eq!(PrintedMessage::read(&line).text, "one");
    let tail = bob.tail();
    tail.wait_for(4, SOON);
    let leader = cluster.leader().node_id;
    cluster
        .node_ids()
        .into_iter()
        .filter(|node_id| *node_id != leader)
        .for_each(|node_id| cluster.kill(node_id));
    input.write_all(b"two\nthree\nfo").unwrap();
    let output = child.wait_with_output().unwrap();
    drop(input);
    let (printed, err) = given_up(&output);
    assert_eq!(printed, json!({ "committed": 2, "next_line": 5, "waiting": 2 }), "{err}");
    assert!(err.contains("lines 1 to 2 are committed; lines 3 to 4 are in the outbox"), "{err}");
    cluster.start_all();
    cluster.leader();
    // Like a script that continues with the line that was not read.
    alice.send("bob", &["four"]);
    let heard = tail.wait_for(7, SOON);
    let heard: Vec<_> = heard.iter().map(|message| message.text.as_str()).collect();
    assert_eq!(heard, ["a", "b", "c", "one", "two", "three", "four"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_wrong_password_is_told_at_once_whatever_the_time_limit() {
    let cluster = Cluster::start(1);
    cluster.leader();
    cluster.person("alice").register();
    let thief = cluster.person("alice").elsewhere("thief").with_password("guessed").known();
    let output = thief.run(&["--send", "alice", "--within", "1m"], &["hello"]);
    let err = texts(&output).1;
    assert_eq!(output.status.code(), Some(77), "{err}");
    assert!(err.contains("--register"), "{err}");
}

#[test]
#[ignore = "slow: tests/all"]
fn processes_of_one_user_on_one_machine_do_not_disturb_each_other() {
    let cluster = Cluster::start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.register();
    let lines = |by: char| (1..=200).map(|n| format!("{by} {n}")).collect::<Vec<_>>();
    let three: Vec<_> = ['a', 'b', 'c'].map(|by| alice.start_sending("bob", &lines(by))).into();
    let messages: Vec<_> = three.into_iter().map(|sending| sending.ended(SOON)).collect();
    let heard = bob.tail().wait_for(600, SOON);
    assert_eq!(heard.len(), 600);
    for (by, messages) in ['a', 'b', 'c'].into_iter().zip(messages) {
        let texts: Vec<_> = messages.iter().map(|s| s.text.clone()).collect();
        assert_eq!(texts, lines(by));
        let of_one: Vec<_> =
            heard.iter().filter(|h| h.text.starts_with(by)).map(|h| h.text.clone()).collect();
        assert_eq!(of_one, lines(by), "in order");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_person_reads_lines_that_cannot_act_on_the_terminal_and_a_closed_pipe_is_no_failure() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.send("bob", &["\u{1b}]52;c;eA==\u{7}\u{1b}[2Jhello \u{202e}evil"]);
    let mut command = bob.chat(&["--tail", "alice"]);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut line = String::new();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
    assert!(line.ends_with("alice → bob: ␛]52;c;eA==␇␛[2Jhello \u{fffd}evil\n"), "{line:?}");
    // The pipe is closed, and no more messages arrive.
    let ended = wait_until(SOON, "the tail ends", || child.try_wait().unwrap());
    let err = child.wait_with_output().unwrap().stderr;
    assert!(ended.success(), "{ended}: {}", String::from_utf8_lossy(&err));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_tail_ends_after_as_many_messages_as_were_wanted() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.send("bob", &["one", "two", "three"]);
    for expected in [&["one"][..], &["two", "three"]] {
        let count = expected.len().to_string();
        let output = bob.run(&["--tail", "@alice", "--json", "--count", &count], &[]);
        let messages: Vec<_> =
            texts(&output).0.lines().map(|line| PrintedMessage::read(line).text).collect();
        assert_eq!(messages, expected, "{}", texts(&output).1);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn an_output_that_is_full_is_named_once_and_one_that_is_closed_is_no_failure() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.send("bob", &["unread"]);
    let mut commands = vec![bob.chat(&["--tail"])];
    for words in [&["man"][..], &["proto"], &["completions", "bash"], &["config", "show"]] {
        let mut command = cluster.program();
        command.args(words);
        commands.push(command);
    }
    for mut command in commands {
        let full = std::fs::File::options().write(true).open("/dev/full").unwrap();
        let output = command.stdin(Stdio::null()).stdout(full).output().unwrap();
        let err = texts(&output).1;
        assert_eq!(output.status.code(), Some(74), "{command:?}: {err}");
        assert_eq!(err.matches("No space left").count(), 1, "{command:?}: {err}");
        assert!(err.contains("cannot write to /dev/full"), "{command:?}: {err}");
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let output = command.stdout(writer).output().unwrap();
        assert_eq!(output.status.code(), Some(0), "{command:?}: {}", texts(&output).1);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_first_tail_prints_more_unread_messages_than_the_server_pushes() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    ["alice", "bob", "carol"].into_iter().for_each(|name| cluster.person(name).register());
    crate::rooms::create(&cluster, &["ops", "--owner", "alice"]);
    cluster.done(&["rooms", "join", "ops", "bob", "carol"]);
    let lines = Vec::from_iter((0..limits::ROOM_BACKLOG + 60).map(|n| n.to_string()));
    alice.send("#ops", &Vec::from_iter(lines.iter().map(String::as_str)));
    for (name, options) in [("bob", &[][..]), ("carol", &["--all"])] {
        // A device that has no positions yet.
        let reader = cluster.person(name).elsewhere("logger");
        let printed = reader.tail_with(options).wait_for(lines.len(), SOON);
        assert_eq!(Vec::from_iter(printed.into_iter().map(|message| message.text)), lines);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_reader_of_everything_goes_on_where_it_stopped() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let desk = cluster.person("bob");
    let phone = cluster.person("bob").elsewhere("phone");
    desk.register();
    let everything = |count: &str| {
        let output = phone.run(&["--tail", "--all", "--json", "--count", count], &[]);
        let messages = texts(&output)
            .0
            .lines()
            .map(|line| PrintedMessage::read(line).text)
            .collect::<Vec<_>>();
        messages.join(" ")
    };
    alice.send("bob", &["one", "two"]);
    assert_eq!(everything("1"), "one");
    alice.send("bob", &["three"]);
    // The other device reads this while the phone is off.
    desk.tail().wait_for(2, SOON);
    alice.send("bob", &["four"]);
    assert_eq!(everything("3"), "two three four");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_next_run_says_if_a_queued_message_cannot_be_sent() {
    let mut cluster = Cluster::of(1);
    let alice = cluster.person("alice");
    given_up(&alice.run(&["--send", "bob", "--json", "--within", "1s"], &["queued"]));
    cluster.start_all();
    cluster.leader();
    // Bob is looked up before this message is committed.
    let failed = ends(&alice.run(&["--send", "alice"], &["now"]), 0);
    assert!(failed.contains("messages of an earlier run were not sent (1 in all)"), "{failed}");
    let later = ends(&alice.run(&["--send", "alice"], &["later"]), 0);
    assert!(!later.contains("earlier run"), "{later}");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_account_command_says_if_a_queued_message_cannot_be_sent() {
    let mut cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    alice.register();
    cluster.kill(1);
    given_up(&alice.run(&["--send", "bob", "--json", "--within", "1s"], &["queued"]));
    cluster.up(1);
    cluster.leader();
    // A run may end before the answer, and then leaves the message to the next one.
    let alice = alice.known();
    wait_until(SOON, "a run reports it", || {
        ends(&alice.command("devices", &[]), 0).contains("earlier run were not sent").then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn tail_all_warns_if_its_output_file_is_new() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let is_warned = |name: &str| {
        alice.send("bob", &["one more"]);
        let file = std::fs::File::create(cluster.home().join(name)).unwrap();
        let output = bob.chat(&["--tail", "--all", "--count", "1"]).stdout(file).output().unwrap();
        ends(&output, 0).contains("this output is new")
    };
    assert_eq!(["monday", "monday", "tuesday"].map(is_warned), [false, false, true]);
}
