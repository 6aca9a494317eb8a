//! Files in the chat screen and in line mode, in real terminals and with real servers.

use crate::harness::{Cluster, Person, Terminal, wait_until};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

/// Time for a change to show, even during an election.
const SOON: Duration = Duration::from_secs(20);
const ESC: &str = "\x1b[27u";
const CTRL_V: &str = "\x16";
const F12: &str = "\x1b[24~";
/// The question for the terminal's name.
const XTVERSION: &str = "\x1b[>0q";

fn cluster(servers: u32) -> Cluster {
    let cluster = Cluster::start(servers);
    cluster.leader();
    cluster.newest_format();
    cluster
}

/// The screen of a user, in the conversation with `other`.
fn screen(person: &Person, other: &str, environment: &[(&str, &str)]) -> Terminal {
    let environment = [&[("XDG_DOWNLOAD_DIR", "")], environment].concat();
    let mut screen = Terminal::run_in(person.home(), person.chat(&[]).get_args(), &environment);
    screen.wait_for(SOON, "connected");
    screen.keys(&format!("/msg {other}\r"));
    screen
}

fn paste(text: &str) -> String {
    format!("\x1b[200~{text}\x1b[201~")
}

/// Uploads a file, and waits until the servers have it.
fn upload(screen: &mut Terminal, person: &Person, name: &str, content: &[u8]) {
    fs::write(person.home().join(name), content).unwrap();
    screen.keys(&format!("/upload '{name}'\r"));
    screen.wait_for(SOON, &format!("▸ {name}  {} B · alt+o", content.len()));
}

fn count(screen: &Terminal, sequence: &str) -> usize {
    String::from_utf8_lossy(&screen.written()).matches(sequence).count()
}

#[track_caller]
fn wait_for_output(screen: &Terminal, sequence: &str, times: usize) {
    let what = format!("{sequence:?} is written {times} times");
    wait_until(SOON, &what, || (count(screen, sequence) >= times).then_some(()));
}

#[track_caller]
fn wait_for_file(path: &Path) -> Vec<u8> {
    wait_until(SOON, &format!("{} exists", path.display()), || fs::read(path).ok())
}

/// A red PNG of one pixel, whose header says that it is this wide and high.
fn png(side: u32) -> Vec<u8> {
    let header =
        [&b"IHDR"[..], &side.to_be_bytes(), &side.to_be_bytes(), &[8, 2, 0, 0, 0]].concat();
    let data = b"IDAT\x78\x01\x01\x04\x00\xfb\xff\x00\xff\x00\x00\x03\x01\x01\x00";
    let mut png = b"\x89PNG\r\n\x1a\n".to_vec();
    for chunk in [&header[..], data, b"IEND"] {
        png.extend((chunk.len() as u32 - 4).to_be_bytes());
        png.extend(chunk);
        png.extend(crc32fast::hash(chunk).to_be_bytes());
    }
    png
}

#[test]
#[ignore = "slow: tests/all"]
fn a_file_waits_for_a_majority_and_is_read_and_saved_by_the_other() {
    let mut cluster = cluster(3);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let log: String = (1..=50_000).map(|n| format!("line {n} \x1b]2;hacked\x07\n")).collect();
    fs::write(alice.home().join("db 1.log"), &log).unwrap();
    fs::write(alice.home().join("wrong.log"), "secret").unwrap();
    let mut at_alice = screen(&alice, "bob hello", &[]);
    at_alice.wait_for(SOON, "✓ hello");
    cluster.kill(1);
    cluster.kill(2);
    at_alice.keys("/upload wrong.log\r");
    at_alice.wait_for(SOON, "▸ wrong.log  6 B ░");
    at_alice.keys("/discard\r");
    at_alice.wait_for(SOON, "1 message removed");
    at_alice.keys("/upload ~/db\t");
    at_alice.wait_for(SOON, r"> /upload ~/db\ 1.log");
    at_alice.keys("the trace\r");
    at_alice.wait_for(SOON, "░ 0%");
    cluster.up(1);
    at_alice.wait_for(SOON, "✓ the trace");

    let mut at_bob = screen(&bob, "alice", &[]);
    at_bob.wait_for(SOON, "▸ db 1.log  1.1 MiB");
    assert!(!at_bob.text().contains("wrong.log"), "{}", at_bob.text());
    at_bob.keys(F12);
    at_bob.wait_for(SOON, "line 1 ␛]2;hacked␇");
    at_bob.keys("/line 49000\r");
    at_bob.wait_for(SOON, "line 49001");
    assert_eq!(count(&at_bob, "\x1b]2;hacked"), 0);
    at_bob.keys("\x03");
    at_bob.wait_for(SOON, "▸ db 1.log");
    for (saved, name) in [(1, "db 1.log"), (2, "db 1 (1).log")] {
        at_bob.keys("/save\r");
        assert!(wait_for_file(&bob.home().join("Downloads").join(name)) == log.as_bytes());
        let is_said = || (at_bob.text().matches("~ Saved to").count() == saved).then_some(());
        wait_until(SOON, "the screen says where it went", is_said);
    }
    at_bob.keys("/save password\r");
    at_bob.wait_for(SOON, "was not saved");
    assert!(fs::metadata(bob.home().join("password")).unwrap().len() < 100);
}

#[test]
#[ignore = "slow: tests/all"]
fn dropped_files_and_long_pastes_are_sent_only_when_confirmed() {
    let cluster = cluster(1);
    let alice = cluster.person("alice");
    let mut screen = screen(&alice, "alice", &[]);
    let home = alice.home().display();
    for name in ["a b.txt", "c.txt"] {
        fs::write(alice.home().join(name), "12345").unwrap();
    }
    let dropped = paste(&format!("'{home}/a b.txt' file://{home}/c.txt "));
    screen.keys(&dropped);
    screen.wait_for(SOON, "ctrl+v attaches 2 files (10 B)");
    screen.keys("\r");
    screen.wait_for(SOON, "✓ '/");
    assert!(!screen.text().contains('▸'), "{}", screen.text());
    screen.keys(&format!("{dropped}{CTRL_V}"));
    screen.wait_for(SOON, "Enter sends 2 files (10 B)");
    screen.keys("both\r");
    screen.wait_for(SOON, "✓ ▸ c.txt  5 B");
    screen.wait_for(SOON, "▸ a b.txt  5 B");

    screen.keys(&paste(&"a log line\r".repeat(30_000)));
    screen.wait_for(SOON, "Enter sends paste-");
    screen.keys("\r");
    screen.wait_for(SOON, "✓ ▸ paste-");
    screen.keys("/save pasted\r");
    assert!(
        wait_for_file(&alice.home().join("pasted")) == "a log line\n".repeat(30_000).as_bytes()
    );

    screen.keys(CTRL_V);
    screen.wait_for(SOON, "/upload PATH");
    screen.keys("/upload missing.txt see\r");
    screen.wait_for(SOON, "cannot read missing.txt");
    screen.wait_for(SOON, "> /upload missing.txt see");
    fs::File::create(alice.home().join("large")).unwrap().set_len(26 << 20).unwrap();
    screen.keys("\x03/upload large\r");
    screen.wait_for(SOON, "at most 25 MiB");
}

#[test]
#[ignore = "slow: tests/all"]
fn files_that_cannot_be_read_hold_back_nothing_and_outlast_the_chat() {
    let cluster = cluster(1);
    let alice = cluster.person("alice");
    let pipe = alice.home().join("app.log");
    assert!(std::process::Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    let mut chat = screen(&alice, "alice", &[]);
    chat.keys(&"/upload app.log\r".repeat(rustchat_chat::limits::BLOCKING_THREADS));
    chat.wait_for(SOON, "Reading app.log");
    upload(&mut chat, &alice, "other.log", b"12345");
    chat.keys("db1 is down\r");
    chat.wait_for_message(SOON, "alice", "db1 is down");
    chat.keys("/discard all\r/upload app.log the trace\r");
    chat.wait_for(SOON, "Reading app.log for \"the trace\"");
    chat.keys("last words\r/quit\r");
    wait_for_output(&chat, "Not sent: app.log was still being read", 1);
    assert_eq!(chat.ended(SOON), 0);

    fs::remove_file(&pipe).unwrap();
    fs::write(&pipe, "123").unwrap();
    let mut chat = screen(&alice, "alice", &[]);
    chat.wait_for_message(SOON, "alice", "last words");
    chat.wait_for(SOON, "app.log not sent");
    chat.keys("/retry\r");
    chat.wait_for_message(SOON, "alice", "the trace");
    chat.wait_for(SOON, "▸ app.log  3 B");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_image_suits_the_terminal_and_leaves_nothing_behind() {
    const ERASE: &str = "\x1b_Ga=d";
    const TRANSMIT: &str = "a=T";
    let cluster = cluster(1);
    let alice = cluster.person("alice");
    let mut screen = screen(&alice, "alice", &[("RUSTCHAT_THEME", "mono")]);
    upload(&mut screen, &alice, "bomb.png", &png(50_000));
    screen.keys(F12);
    screen.wait_for(SOON, "This image has 50000×50000 pixels");

    // The terminal has not answered, and loses no key.
    wait_for_output(&screen, XTVERSION, 1);
    screen.keys("\x03Please >| see\r");
    screen.wait_for(SOON, " Please >| see");
    upload(&mut screen, &alice, "red.txt", &png(1));
    screen.keys(F12);
    wait_for_output(&screen, "48;2;255;0;0", 1);
    screen.keys(ESC);
    screen.wait_for(SOON, "▸ red.txt");
    assert!(!screen.is_coloured());

    screen.keys(&format!("{F12}\x1bP>|kitty(0.35.2)\x1b\\"));
    wait_for_output(&screen, TRANSMIT, 1);
    screen.resize(100, 30);
    wait_for_output(&screen, TRANSMIT, 2);
    assert_eq!(count(&screen, ERASE), 1);
    let mut other = self::screen(&alice, "alice", &[("RUSTCHAT_IMAGES", "sixel")]);
    other.wait_for(SOON, "▸ red.txt");
    other.keys(F12);
    wait_for_output(&other, "\x1bP", 1);
    assert_eq!(count(&other, XTVERSION), 0);
    other.keys("\x03/delete\r\r");
    screen.wait_for(SOON, "The message with that file was deleted");
    assert_eq!(count(&screen, ERASE), 2);
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "slow: tests/all"]
fn the_desktop_gives_an_image_and_opens_nothing_that_would_run() {
    let cluster = cluster(1);
    let alice = cluster.person("alice");
    let home = alice.home();
    fs::write(home.join("copied"), png(1)).unwrap();
    for (program, script) in [("xclip", "cat copied"), ("xdg-open", "echo \"$1\" >> opened")] {
        fs::write(home.join(program), format!("#!/bin/sh\n{script}\n")).unwrap();
        fs::set_permissions(home.join(program), fs::Permissions::from_mode(0o755)).unwrap();
    }
    let path = format!("{}:/usr/bin:/bin", home.display());
    let mut screen = screen(&alice, "alice", &[("DISPLAY", ":test"), ("PATH", &path)]);
    for name in ["run.sh", "run.txt"] {
        upload(&mut screen, &alice, name, b"#!/bin/sh\n");
        screen.keys("/open\r");
        wait_for_file(&home.join("Downloads").join(name));
        screen.wait_for(SOON, "program");
    }
    screen.keys(CTRL_V);
    screen.wait_for(SOON, "Enter sends image-");
    screen.keys("\r");
    screen.wait_for(SOON, "✓ ▸ image-");
    screen.keys("/open\r");
    let opened =
        || fs::read_to_string(home.join("opened")).ok().filter(|it| it.ends_with(".png\n"));
    let opened = wait_until(SOON, "the image is opened", opened);
    assert_eq!(fs::read(opened.trim_end()).unwrap(), png(1), "and nothing else: {opened}");
}

#[test]
#[ignore = "slow: tests/all"]
fn line_mode_sends_and_saves_files() {
    let cluster = cluster(1);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    fs::write(alice.home().join("a.log"), "12345").unwrap();
    let open = |person: &Person, other: &str| {
        let mut lines = Terminal::run(person.home(), person.chat(&["--plain"]).get_args());
        lines.wait_for(SOON, "Connected to");
        lines.keys(&format!("/msg {other}\r"));
        lines.wait_for(SOON, &format!("Now in {other}"));
        lines
    };
    let mut at_alice = open(&alice, "bob");
    at_alice.keys("/upload a.log the trace\r");
    at_alice.wait_for(SOON, "Your message is saved");
    let mut at_bob = open(&bob, "alice");
    at_bob.wait_for(SOON, "alice: the trace\n  [file: a.log, 5 B]");
    at_bob.keys("/save new/\r");
    at_bob.wait_for(SOON, "Saved to /");
    assert_eq!(fs::read(bob.home().join("new/a.log")).unwrap(), b"12345");
}
