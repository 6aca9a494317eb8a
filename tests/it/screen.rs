//! The chat screen in real terminals, with real servers.

use crate::edits::change;
use crate::harness::{Cluster, Person, Stores, Terminal, over_every_store, signal, wait_until};
use std::time::{Duration, Instant};

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_message_shows_the_changes_that_were_made_many_pages_later,
}

/// Time for a change to show, even during an election.
const SOON: Duration = Duration::from_secs(20);

fn quit(mut terminal: Terminal) {
    terminal.keys("/quit\r");
    assert_eq!(terminal.ended(SOON), 0);
    assert!(!terminal.is_full_screen(), "{}", terminal.text());
}

/// The line of the screen that contains `text`.
fn line(terminal: &Terminal, text: &str) -> String {
    let screen = terminal.text();
    screen.lines().find(|line| line.contains(text)).unwrap_or_default().to_owned()
}

#[test]
fn two_people_see_a_message_change_state_and_the_leader_change() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let mut at_alice = alice.screen();
    at_alice.wait_for(SOON, "connected");
    at_alice.keys("/msg bob hello \x1b[200~bob,\nsecond line\x1b[201~");
    at_alice.wait_for(SOON, "  second line");
    assert!(
        at_alice.text().contains("> /msg bob hello"),
        "a paste sends nothing: {}",
        at_alice.text()
    );
    at_alice.keys("\r");
    at_alice.wait_for(SOON, "✓ hello bob,");
    let mut at_bob = bob.screen();
    at_bob.wait_for(SOON, "1 unread: press Tab to read");
    at_alice.wait_for(SOON, "✓✓ hello bob,");
    at_bob.keys("\t");
    at_bob.wait_for_message(SOON, "alice", "hello bob,");
    at_bob.wait_for(SOON, "second line");

    cluster.kill(leader.node_id);
    at_alice.keys("nobody leads\r");
    at_bob.wait_for_message(SOON, "alice", "nobody leads");
    at_alice.wait_for(SOON, "✓✓ nobody leads");
    let new = cluster.leader();
    at_alice.wait_for(SOON, &format!("server {} has taken over", new.node_id));
    let shown = at_alice.text();
    assert_eq!(shown.matches("nobody leads").count(), 1, "once: {shown}");
    quit(at_alice);
}

#[test]
#[ignore = "slow: tests/all"]
fn hostile_text_shows_and_does_nothing() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.send("alice", &["\u{1b}[2J\u{1b}[1;1Hgone \u{9b}31m user\u{202e}gpj.exe\u{7}", "after"]);
    let mut screen = alice.screen();
    screen.wait_for(SOON, "2 unread");
    screen.keys("\t");
    screen.wait_for_message(SOON, "bob", "after");
    let text = screen.text();
    assert!(text.contains(" alice@") && text.contains("[2J"), "{text}");
    assert!(line(&screen, "gpj.exe").starts_with("                     │"), "{text}");
    quit(screen);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_new_device_pages_back_through_five_thousand() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    let sent: Vec<String> = (1..=5_000).map(|n| format!("message {n}.")).collect();
    bob.send("alice", &sent.iter().map(String::as_str).collect::<Vec<_>>());
    // Another device reads everything, so that nothing is pushed to the new one.
    let tail = alice.tail();
    tail.wait_for(5_000, Duration::from_secs(60));
    tail.end();
    let mut screen = alice.elsewhere("laptop").screen();
    screen.wait_for(SOON, "No unread messages");
    screen.keys("\x0e");
    screen.wait_for(SOON, "message 5000.");
    let number = |line: &str| line.split("message ").nth(1)?.split('.').next()?.parse().ok();
    let top = |screen: &Terminal| screen.text().lines().find_map(number).unwrap_or(5_000_u64);
    while top(&screen) > 1 {
        let before = top(&screen);
        screen.keys("\x1b[5~");
        let what = format!("what is before message {before}");
        wait_until(SOON, &what, || (top(&screen) != before).then_some(()));
    }
    // If the first message is the topmost line, the line above it is one more page up.
    screen.keys("\x1b[5~");
    screen.wait_for(SOON, "Start of your conversation with bob");
    screen.keys("\x1b[F");
    screen.wait_for(SOON, "message 5000.");
    quit(screen);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_terminal_is_restored_on_every_exit() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    for name in ["TERM", "HUP", "INT"] {
        let mut screen = alice.screen();
        screen.wait_for(SOON, "connected");
        assert!(screen.is_full_screen());
        signal(screen.pid(), name);
        assert_eq!(screen.ended(SOON), 0, "{name}");
        assert!(!screen.is_full_screen(), "{name}: {}", screen.text());
    }
    let mut screen = alice.screen();
    screen.wait_for(SOON, "connected");
    for (cols, rows) in [(1, 1), (40, 8), (39, 7), (300, 100), (2, 50), (80, 24)] {
        screen.resize(cols, rows);
    }
    screen.wait_for(SOON, "connected");
    screen.keys("\x03\x03");
    assert_eq!(screen.ended(SOON), 0, "two Ctrl+C");
    assert!(!screen.is_full_screen());
}

#[test]
#[ignore = "slow: tests/all"]
fn a_wrong_password_leaves_a_clean_terminal_and_a_reason() {
    let cluster = Cluster::start(1);
    cluster.leader();
    cluster.person("alice").register();
    let stranger: Person = cluster.person("alice").elsewhere("stranger").with_password("guess\n");
    let mut screen = stranger.known().screen();
    assert_eq!(screen.ended(SOON), 77);
    screen.wait_for(SOON, "wrong name or password");
    assert!(!screen.is_full_screen(), "{}", screen.text());
}

/// This terminal answers no questions, and some of its key sequences arrive in parts.
#[test]
#[ignore = "slow: tests/all"]
fn nothing_that_a_terminal_does_ends_the_chat() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    let mut screen = alice.screen();
    screen.wait_for(SOON, "connected");
    for (n, keys) in ["\x0c", "\x0c\x0c\x0c", "\x1a", "\x1b[200~half a paste"].iter().enumerate() {
        screen.keys(keys);
        bob.send("alice", &["hello"]);
        screen.wait_for(SOON, &format!("unread {}", n + 1));
    }
    screen.keys("\x1b[201~");
    screen.wait_for(SOON, "> half a paste");
    let written = String::from_utf8_lossy(&screen.written()).into_owned();
    for question in ["\x1b[6n", "\x1b[c", "\x1b[?u"] {
        assert!(!written.contains(question), "{question:?} was asked");
    }
    assert!(written.matches("\x1b[?1049h").count() > 1, "Ctrl+Z gives the terminal back");
    screen.keys("\x15");
    quit(screen);
}

#[test]
#[ignore = "slow: tests/all"]
fn an_idle_screen_writes_nothing() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.send("alice", &["👩\u{200d}🚀 नमस्ते दुनिया"]);
    let mut screen = alice.screen();
    screen.wait_for(SOON, "1 unread: press Tab to read");
    screen.keys("\t");
    screen.wait_for_message(SOON, "bob", "👩");
    let quiet = Duration::from_secs(2);
    let mut length = 0;
    let mut last_write = Instant::now();
    wait_until(SOON, "two seconds without a byte", || {
        let written = screen.written().len();
        if written != length {
            length = written;
            last_write = Instant::now();
        }
        (last_write.elapsed() >= quiet).then_some(())
    });
    quit(screen);
}

#[test]
#[ignore = "slow: tests/all"]
fn drafts_survive_a_kill() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.send("alice", &["hello"]);
    let mut screen = alice.screen();
    screen.wait_for(SOON, "1 unread: press Tab to read");
    screen.keys("\tsent before\r");
    screen.wait_for_message(SOON, "alice", "sent before");
    screen.keys("not sent yet");
    let file = alice.state().join("alice").join("screen.json");
    wait_until(SOON, "the draft is on disk", || {
        std::fs::read_to_string(&file).ok().filter(|text| text.contains("not sent yet"))
    });
    signal(screen.pid(), "KILL");
    screen.ended(SOON);
    let mut screen = alice.screen();
    screen.wait_for(SOON, "> not sent yet");
    screen.keys("\x15\x1b[A\x1b[A");
    screen.wait_for(SOON, "> sent before");
    screen.keys("\x15");
    quit(screen);
}

/// The recipient is new to alice, no majority is up, and the program ends before one is.
#[test]
#[ignore = "slow: tests/all"]
fn messages_written_without_a_majority_arrive_once() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    let carol = cluster.person("carol");
    for person in [&alice, &bob, &carol] {
        person.register();
    }
    bob.send("alice", &["before the outage"]);
    let mut screen = alice.screen();
    screen.wait_for(SOON, "1 unread: press Tab to read");
    screen.keys("\t");
    screen.wait_for_message(SOON, "bob", "before the outage");
    quit(screen);
    cluster.kill(1);
    cluster.kill(2);
    let mut screen = alice.screen();
    screen.wait_for(SOON, "No majority (1 of 3 servers up): may be behind, new messages wait");
    screen.wait_for_message(SOON, "bob", "before the outage");
    screen.keys("to bob\r");
    screen.wait_for(SOON, ". to bob");
    screen.keys("/msg carol do not restart db2\r");
    screen.wait_for(SOON, ". do not restart db2");
    screen.wait_for(SOON, "│ 2 queued");
    screen.keys("/quit\r");
    assert_eq!(screen.ended(SOON), 0);
    screen.wait_for(SOON, "2 messages not sent yet (1 for bob, 1 for carol)");
    cluster.up(1);
    cluster.up(2);
    cluster.leader();
    let mut screen = alice.screen();
    // It keeps running, because it reports the message as read only after printing it.
    let carols_tail = carol.tail();
    let at_carol = carols_tail.wait_for(1, SOON);
    assert_eq!(
        at_carol.iter().map(|m| m.text.as_str()).collect::<Vec<_>>(),
        ["do not restart db2"]
    );
    screen.wait_for(SOON, "connected");
    screen.keys("/switch carol\r");
    screen.wait_for(SOON, "✓✓ do not restart db2");
    assert_eq!(screen.text().matches("do not restart db2").count(), 1, "{}", screen.text());
    let at_bob = bob.tail().wait_for(1, SOON);
    assert_eq!(at_bob.iter().map(|m| m.text.as_str()).collect::<Vec<_>>(), ["to bob"]);
    quit(screen);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_message_is_copied_inspected_and_answered_in_an_editor() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.send("alice", &["copy **me**"]);
    let script = alice.home().join("editor.sh");
    std::fs::write(&script, "printf 'from the editor' > \"$1\"\n").unwrap();
    let editor = format!("sh {}", script.display());
    // No desktop, whose clipboard would change.
    let environment = [
        ("VISUAL", ""),
        ("EDITOR", editor.as_str()),
        ("DISPLAY", ""),
        ("WAYLAND_DISPLAY", ""),
        ("TMUX", ""),
    ];
    let chat = alice.chat(&[]);
    let mut screen = Terminal::run_in(alice.home(), chat.get_args(), &environment);
    screen.wait_for(SOON, "1 unread: press Tab to read");
    screen.keys("\t");
    screen.wait_for_message(SOON, "bob", "copy **me**");
    screen.keys("\x0f\x1by");
    screen.wait_for(SOON, "Copied");
    let written = String::from_utf8_lossy(&screen.written()).into_owned();
    assert!(written.contains("\x1b]52;c;Y29weSAqKm1lKio=\x07"), "as it was written: {written:?}");
    screen.keys("\x0f\x1bi");
    screen.wait_for(SOON, "on n1 of 1 servers");
    screen.keys("\x18");
    screen.wait_for(SOON, "> from the editor");
    screen.keys("\r");
    screen.wait_for_message(SOON, "alice", "from the editor");
    quit(screen);
}

#[test]
fn an_hour_with_a_paste_a_resize_a_kill_a_search_and_a_reply() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.send("alice", &["which disk is full?", "no hurry"]);
    let mut screen = alice.screen();
    screen.wait_for(SOON, "2 unread");
    screen.keys("\t");
    screen.wait_for_message(SOON, "bob", "no hurry");
    screen.keys("\x1b[200~sda1 100%\nsdb1 12%\x1b[201~");
    screen.wait_for(SOON, "sdb1 12%");
    screen.resize(120, 40);
    screen.wait_for(SOON, &"─".repeat(85));
    let leader = cluster.leader();
    cluster.kill(leader.node_id);
    screen.keys("\r");
    screen.wait_for(SOON, "✓ sda1 100%");
    screen.keys("\x13disk from:bob\r");
    screen.wait_for(SOON, "─ 1 found ─");
    screen.keys("\r");
    screen.wait_for(SOON, "no hurry");
    screen.keys("/reply 2 the first one\r");
    screen.wait_for(SOON, "> bob: ");
    let heard = bob.tail().wait_for(2, SOON);
    let texts: Vec<_> = heard.iter().map(|message| message.text.as_str()).collect();
    assert_eq!(texts, ["sda1 100%\nsdb1 12%", "the first one"]);
    quit(screen);

    bob.send("alice", &["thanks"]);
    let screen = alice.screen();
    for text in ["thanks", "the first one", "sdb1 12%"] {
        screen.wait_for(SOON, text);
        assert_eq!(screen.text().matches(text).count(), 1, "{}", screen.text());
    }
    quit(screen);
}

fn a_message_shows_the_changes_that_were_made_many_pages_later(stores: Stores) {
    let cluster = stores.start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    let id = bob.send("alice", &["at 14:00"]).remove(0).id;
    bob.send("alice", &["between"; 300]);
    change(&bob, "alice", &["--edit", &id], &["cancelled"]);
    change(&bob, "alice", &["--react", &id], &["ok"]);
    bob.send("alice", &["between"; 300]);
    change(&bob, "alice", &["--reply-to", &id], &["why?"]);
    // Another device reads everything, so that nothing is pushed to the new one.
    let tail = alice.tail();
    tail.wait_for(604, SOON);
    tail.end();
    let mut screen = alice.elsewhere("laptop").screen();
    screen.wait_for(SOON, "No unread messages");
    screen.keys("\x0e");
    screen.wait_for(SOON, "> bob: cancelled");
    screen.keys("/go 1\r");
    screen.wait_for(SOON, "cancelled  edited [ok 1]");
    quit(screen);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_user_catches_up_on_a_reply_far_back_and_pins_it() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    cluster.done(&["rooms", "create", "ops", "--owner", "alice"]);
    let question = alice.send("#ops", &["shall I fail over?"]).remove(0).id;
    bob.send("#ops", &["between"; 300]);
    change(&bob, "#ops", &["--reply-to", &question], &["go ahead"]);
    bob.send("#ops", &["between"; 300]);
    let mut screen = alice.screen();
    screen.wait_for(SOON, "@1");
    screen.keys("/mentions\r");
    screen.wait_for(SOON, "bob: go ahead");
    screen.keys("\r");
    screen.wait_for(SOON, "> alice: shall I fail over?");
    // The thread is the first entry of the action menu.
    screen.keys("\x0f\x0f\r");
    screen.wait_for(SOON, "Start of the thread");
    assert!(!screen.text().contains("between"), "{}", screen.text());
    screen.keys("/pin\r");
    screen.wait_for(SOON, "Pinned go ahead");
    screen.keys("/read all\r/markunread 2\r");
    screen.wait_for(SOON, "2 unread again");
    let elsewhere = cluster.person("alice").elsewhere("laptop").screen();
    elsewhere.wait_for(SOON, "unread 2");
    elsewhere.wait_for(SOON, "Pinned go ahead");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_rejected_login_erases_the_offline_cache_and_keeps_unsent_messages() {
    let mut cluster = Cluster::start(1);
    let [revoked, disabled] = ["alice", "bob"].map(|name| cluster.person(name));
    for person in [&revoked, &disabled] {
        person.register();
        // The second window takes another device, which has its own cache.
        let mut windows = Vec::new();
        for text in ["the secret", "another secret"] {
            let mut screen = person.screen();
            screen.wait_for(SOON, "connected");
            screen.keys(&format!("/msg {} {text}\r", person.name));
            screen.wait_for(SOON, "✓");
            screen.wait_for(SOON, text);
            windows.push(screen);
        }
        windows.into_iter().for_each(quit);
    }
    cluster.kill_all();
    for person in [&revoked, &disabled] {
        let mut screen = person.screen();
        screen.wait_for(SOON, "the secret");
        screen.keys("not sent yet\r");
        screen.wait_for(SOON, "1 queued");
        quit(screen);
    }
    cluster.start_all();
    cluster.leader();
    cluster.done(&["user", "revoke", "alice", "--all"]);
    cluster.done(&["user", "disable", "bob"]);
    let revoked = revoked.known().without_password();
    let disabled = disabled.known();
    revoked.screen().wait_for(SOON, "alice is not logged in");
    let mut screen = disabled.screen();
    screen.wait_for(SOON, "unsent messages are saved here");
    assert_ne!(screen.ended(SOON), 0);

    cluster.kill_all();
    for person in [&revoked, &disabled] {
        let mut grep = std::process::Command::new("grep");
        let found = grep.args(["-rl", "secret"]).arg(person.state()).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&found.stdout), "", "{}", person.name);
        let screen = person.screen();
        screen.wait_for(SOON, "1 queued");
        assert!(!screen.text().contains("secret"), "{}", screen.text());
    }
}
