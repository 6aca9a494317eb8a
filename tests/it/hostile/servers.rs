//! A malicious server. The chat and every command that queries the server show its texts, but none
//! of them affects the terminal or passes for output of the program.

use super::fake::{Behaviour, Fake, PLAIN, POISON, messages, rustchat};
use super::{Running, SOON, only_own};
use crate::harness::{Terminal, signal, texts, wait_until};
use crate::support::{subnet::Subnet, terminal};
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_chat::limits;
use rustchat_net::discovery::datagram::{Answer, decode_question, encode_answer};
use rustchat_wire::message::ServerAddress;
use serde_json::Value;
use socket2::{Domain, Socket, Type};
use std::fs::File;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::path::Path;
use std::process::{Output, Stdio};
use tempfile::TempDir;

/// How the attack looks on the screen, and in JSON.
const SHOWN: &str = "␛]52;c;ZXZpbA==";
const WRITTEN: &str = r"\u001b]52;c;ZXZpbA==";

/// Runs a command to its end, and checks that both outputs are harmless.
#[track_caller]
fn ended(home: &Path, words: &[String]) -> Output {
    let mut command = rustchat(home, words);
    let mut child = Running::start(command.stdout(Stdio::piped()).stderr(Stdio::piped()));
    let read = |pipe: Option<Box<dyn Read + Send>>| {
        std::thread::spawn(move || {
            let mut bytes = Vec::new();
            pipe.unwrap().read_to_end(&mut bytes).unwrap();
            bytes
        })
    };
    let stdout = read(child.0.stdout.take().map(|pipe| Box::new(pipe) as Box<dyn Read + Send>));
    let stderr = read(child.0.stderr.take().map(|pipe| Box::new(pipe) as Box<dyn Read + Send>));
    let status = child.ended();
    let output = Output { status, stdout: stdout.join().unwrap(), stderr: stderr.join().unwrap() };
    is_harmless(&output, words);
    output
}

#[track_caller]
fn is_harmless(output: &Output, words: &[String]) {
    assert_eq!(terminal::lines(&output.stdout), Ok(()), "{words:?}");
    assert_eq!(terminal::lines(&output.stderr), Ok(()), "{words:?}");
    let text = texts(output).1;
    let fake = text.lines().find(|line| line.starts_with("rustchat: all is well"));
    assert_eq!(fake, None, "{words:?}: {text}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_hostile_status_is_displayed_harmlessly() {
    let home = TempDir::new().unwrap();
    let fake = Fake::start(Behaviour::Open);
    let told = |words: &[&str]| {
        let (out, err) = texts(&ended(home.path(), &fake.asked(words)));
        assert!(!out.contains("\nrustchat: all"), "{words:?}: {out}");
        format!("{out}{err}")
    };
    for words in [
        &["status"][..],
        &["events"],
        &["events", "--kind", "member,disk,election"],
        &["member", "list"],
        &["health"],
        &["dash", "--once"],
    ] {
        let text = told(words);
        assert!(text.contains(SHOWN), "{words:?}: {text}");
    }
    for words in [
        &["status", "--json"][..],
        &["events", "--json"],
        &["member", "list", "--json"],
        &["leader", "show"],
    ] {
        let text = told(words);
        assert!(text.contains(WRITTEN) || words[0] == "leader", "{words:?}: {text}");
    }
    let document: Value = serde_json::from_str(&told(&["status", "--json"])).unwrap();
    assert_eq!(document["cluster"]["name"], POISON, "nothing is lost");
    let members: Value = serde_json::from_str(&told(&["member", "list", "--json"])).unwrap();
    assert!(members["members"].as_array().unwrap().len() > 40, "{members}");
}

#[test]
#[ignore = "slow: tests/all"]
fn hostile_refusals_are_displayed_harmlessly() {
    let home = TempDir::new().unwrap();
    for behaviour in [Behaviour::GoAway, Behaviour::Refuse] {
        let fake = Fake::start(behaviour);
        for words in [&["status"][..], &["member", "list"], &["leader", "show"], &["health"]] {
            let text = texts(&ended(home.path(), &fake.asked(words))).0;
            assert!(text.contains(SHOWN), "{words:?}: {text}");
        }
        let text = texts(&ended(home.path(), &fake.asked(&["status", "--json"]))).0;
        assert!(text.contains(WRITTEN), "{text}");
        ended(home.path(), &fake.asked(&["events"]));
        ended(home.path(), &fake.asked(&["dash", "--once"]));
    }
}

/// Presses keys, checks what each of them shows, and quits.
#[track_caller]
fn dashed(mut screen: Terminal, looks: &[(&str, &str)]) {
    screen.wait_for(SOON, SHOWN);
    screen.wait_for(SOON, " n1");
    for (keys, shown) in looks {
        screen.keys(keys);
        screen.wait_for(SOON, shown);
        let title = screen.text().lines().next().unwrap_or_default().to_owned();
        assert!(title.starts_with(" rustchat dash  ␛]52"), "{keys:?}: {title}");
    }
    screen.keys("q");
    assert_eq!(screen.ended(SOON), 0);
    wait_until(SOON, "the terminal is given back", || (!screen.is_full_screen()).then_some(()));
    only_own(&screen);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_dashboard_displays_and_records_a_hostile_server_harmlessly() {
    let home = TempDir::new().unwrap();
    let fake = Fake::start(Behaviour::Open);
    let words = fake.asked(&["dash", "--record", "tape.ndjson"]);
    let looks = [("2", "TIMELINE"), ("3", "CONNECTIONS"), ("4", "LINKS"), ("5", "SESSIONS")];
    let more = [("1", "ROLE"), ("?", "this help"), ("\x1b", "ROLE")];
    dashed(Terminal::run(home.path(), &words), &[&looks[..], &more].concat());
    // Only a single node shows its details and every event.
    let alone = Fake::start(Behaviour::Alone);
    let screen = Terminal::run(home.path(), alone.asked(&["dash"]));
    dashed(
        screen,
        &[("\r", "DETAILS OF n1"), ("G", "peer n"), ("\x1b", "ROLE"), ("2\r", "TIMELINE")],
    );
    let tape = std::fs::read(home.path().join("tape.ndjson")).unwrap();
    assert_eq!(terminal::lines(&tape), Ok(()));
    let words = ["dash", "--once", "--replay", "tape.ndjson"].map(str::to_owned);
    let text = texts(&ended(home.path(), &words)).0;
    assert!(text.contains(SHOWN), "{text}");
}

#[test]
#[ignore = "slow: tests/all"]
fn hostile_pushes_are_displayed_harmlessly() {
    let home = TempDir::new().unwrap();
    let fake = Fake::start(Behaviour::Open);
    let mut words = fake.chat(home.path());
    let mut screen = Terminal::run_in(home.path(), &words, &[("RUSTCHAT_LOG", "debug")]);
    screen.wait_for(SOON, "unread");
    screen.keys("\t\x1b[1;5F/status\r");
    screen.wait_for(SOON, "servers are up");
    screen.keys("\x0e\x10\x1b[5~\x1b[5~/switch rust\t\x15/switch pay\r\x1b[1;5H");
    screen.wait_for(SOON, "Start of your conversation with");
    screen.keys("\x15/quit\r");
    assert_eq!(screen.ended(SOON), 0);
    wait_until(SOON, "the terminal is given back", || (!screen.is_full_screen()).then_some(()));
    only_own(&screen);

    let count = messages().len();
    words.push("--tail".to_owned());
    for json in [false, true] {
        words.extend(json.then(|| "--json".to_owned()));
        // Each run has a new state directory, so that it prints all messages.
        words.extend(["--state".to_owned(), format!("state-{json}")]);
        let out = home.path().join("printed");
        let mut command = rustchat(home.path(), &words);
        let mut child = Running::start(command.stdout(File::create(&out).unwrap()));
        let lines = wait_until(SOON, "a line for each message", || {
            let bytes = std::fs::read(&out).unwrap();
            (bytes.iter().filter(|byte| **byte == b'\n').count() >= count).then_some(bytes)
        });
        signal(child.0.id(), "TERM");
        child.ended();
        assert_eq!(terminal::lines(&lines), Ok(()), "{words:?}");
        let text = String::from_utf8(lines).unwrap();
        assert!(text.contains(if json { WRITTEN } else { SHOWN }), "{text}");
        words.truncate(words.len() - 2);
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn hostile_search_results_are_displayed_harmlessly() {
    let home = TempDir::new().unwrap();
    let fake = Fake::start(Behaviour::Open);
    let mut words = fake.chat(home.path());
    "search".clone_into(&mut words[0]);
    words.push("disk".to_owned());
    for json in [false, true] {
        words.extend(json.then(|| "--json".to_owned()));
        let output = ended(home.path(), &words);
        let (out, err) = texts(&output);
        assert!(output.status.success(), "{err}");
        assert!(out.contains(if json { WRITTEN } else { SHOWN }), "{out}");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_hostile_login_refusal_is_displayed_harmlessly() {
    for behaviour in
        [Behaviour::GoAway, Behaviour::Refuse, Behaviour::Elsewhere, Behaviour::Redirect]
    {
        let home = TempDir::new().unwrap();
        let fake = Fake::start(behaviour);
        let words = fake.chat(home.path());
        let mut screen = Terminal::run_in(home.path(), &words, &[("RUSTCHAT_LOG", "debug")]);
        screen.wait_for(SOON, "no connection to a server");
        screen.keys("/status\r");
        screen.wait_for(SOON, "last attempt:");
        screen.keys("/quit\r");
        assert_eq!(screen.ended(SOON), 0, "{behaviour:?}");
        wait_until(SOON, "the terminal is given back", || (!screen.is_full_screen()).then_some(()));
        only_own(&screen);
        let logs = std::fs::read_dir(home.path().join("state/rustchat/log")).unwrap();
        let log = std::fs::read(logs.map(Result::unwrap).next().unwrap().path()).unwrap();
        assert_eq!(terminal::lines(&log), Ok(()), "{behaviour:?}");
        let text = String::from_utf8(log).unwrap();
        assert!(text.contains("disconnected"), "{behaviour:?}: {text}");
        assert!(text.lines().all(|line| line.starts_with("20")), "{behaviour:?}: {text}");
    }
}

/// Without a screen, the reason is printed once, to standard error.
#[test]
#[ignore = "slow: tests/all"]
fn a_script_is_told_why_it_is_not_let_in_in_one_line() {
    let cases: [(_, &[&str]); 5] = [
        (Behaviour::GoAway, &[]),
        (Behaviour::Elsewhere, &[]),
        (Behaviour::Redirect, &[]),
        (Behaviour::Refuse, &[]),
        // This server belongs to another cluster than the requested one.
        (Behaviour::Open, &["--cluster", "west"]),
    ];
    for (behaviour, more) in cases {
        let home = TempDir::new().unwrap();
        let fake = Fake::start(behaviour);
        let mut words = fake.chat(home.path());
        words.extend(more.iter().chain(&["--tail"]).map(|word| (*word).to_owned()));
        let err = home.path().join("err");
        let mut command = rustchat(home.path(), &words);
        let mut child = Running::start(command.stderr(File::create(&err).unwrap()));
        let printed = wait_until(SOON, &format!("{behaviour:?}: it says why"), || {
            let printed = std::fs::read(&err).unwrap();
            printed.ends_with(b"\n").then_some(printed)
        });
        signal(child.0.id(), "TERM");
        child.ended();
        assert_eq!(terminal::lines(&printed), Ok(()), "{behaviour:?}");
        let text = String::from_utf8(printed).unwrap();
        assert_eq!(text.lines().count(), 1, "{behaviour:?}: {text}");
        // These answers contain no text that is shown.
        let silent = [Behaviour::Refuse, Behaviour::Elsewhere].contains(&behaviour);
        assert!(text.contains(SHOWN) || silent, "{behaviour:?}: {text}");
    }
}

/// Answers discovery requests for two clusters with hostile names.
fn answer(home: &Path) {
    let subnet = Subnet::take();
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None).unwrap();
    socket.set_reuse_address(true).unwrap();
    let all = SocketAddr::from((Ipv4Addr::UNSPECIFIED, subnet.discovery));
    socket.bind(&all.into()).unwrap();
    let socket: UdpSocket = socket.into();
    socket.set_read_timeout(Some(SOON)).unwrap();
    let leader =
        ServerAddress { node_id: NodeId(1), host: POISON.to_owned(), client: 7101, peer: 0 };
    let answering = std::thread::spawn(move || {
        let mut buffer = [0; 2048];
        while let Ok((count, from)) = socket.recv_from(&mut buffer) {
            let Ok(question) = decode_question(&buffer[..count]) else { break };
            for cluster in [1, 2] {
                let answer = Answer {
                    version: 1,
                    nonce: question.nonce,
                    cluster_name: format!("{POISON}{cluster}"),
                    cluster: ClusterId([cluster; 16]),
                    generation: 1,
                    leader: leader.clone(),
                    members: Vec::new(),
                    signer: None,
                    far_apart: false,
                };
                let answer = encode_answer(&answer, limits::QUESTION_BYTES, None).unwrap();
                socket.send_to(&answer, from).unwrap();
            }
        }
    });
    let port = subnet.discovery.to_string();
    for words in [&["status"][..], &["events"], &["dash", "--once"]] {
        let words = [words, &["--discovery", &port, PLAIN]].concat();
        let words: Vec<_> = words.into_iter().map(str::to_owned).collect();
        let output = ended(home, &words);
        let err = texts(&output).1;
        assert_eq!(output.status.code(), Some(64), "{words:?}: {err}");
        assert_eq!(err.lines().count(), 1, "{words:?}: {err}");
        assert_eq!(err.matches(SHOWN).count(), 2, "{words:?}: {err}");
    }
    // Any datagram that is not a request ends the thread.
    let end = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    end.send_to(b"end", (Ipv4Addr::LOCALHOST, subnet.discovery)).unwrap();
    answering.join().unwrap();
}

#[test]
#[ignore = "slow: tests/all"]
fn hostile_cluster_names_are_displayed_harmlessly() {
    answer(TempDir::new().unwrap().path());
}

/// A fake server on the port for administration and backups.
#[test]
#[ignore = "slow: tests/all"]
fn hostile_admin_replies_are_displayed_harmlessly() {
    let home = TempDir::new().unwrap();
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let text = serde_json::json!({ "result": "done", "text": POISON }).to_string();
    let failed = serde_json::json!({ "result": "refused", "text": POISON }).to_string();
    let bodies = [("200 OK", text), ("409 Conflict", failed), ("409 Conflict", POISON.to_owned())];
    let commands: [&[&str]; 3] = [
        &["leader", "step-down", "--admin", &address],
        &["drain", "1", "--admin", &address],
        &["backup", "create", "--node", &address, "--out", "file"],
    ];
    for (words, (code, body)) in commands.iter().zip(bodies) {
        let words: Vec<_> = words.iter().map(|word| (*word).to_owned()).collect();
        let listener = listener.try_clone().unwrap();
        let answering = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let count = stream.read(&mut [0; 8192]).unwrap();
            assert!(count > 0, "an empty request");
            let length = body.len();
            let head = format!(
                "HTTP/1.1 {code}\r\ncontent-type: application/json\r\n\
                 content-length: {length}\r\nconnection: close\r\n\r\n"
            );
            stream.write_all(format!("{head}{body}").as_bytes()).unwrap();
        });
        let (out, err) = texts(&ended(home.path(), &words));
        assert!(format!("{out}{err}").contains(SHOWN), "{words:?}: {out}{err}");
        answering.join().unwrap();
    }
}
