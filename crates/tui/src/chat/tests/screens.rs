//! Compares whole screens with the expected ones.

use super::*;
use crate::chat::view::status::connection;
use crate::theme::Role;
use ratatui::style::Color;
use rustchat_client_core::Via;

/// Three conversations, a failover, and a message that waits.
fn busy(columns: u16, rows: u16) -> Bench {
    let mut b = Bench::cold(columns, rows);
    b.ready(2);
    b.cluster(Some(3), 7, 3);
    b.talk(1, &[ALICE, BOB], 4, 4);
    b.talk(2, &[ALICE, 3], 3, 0);
    b.talk(3, &[ALICE, 4], 0, 0);
    b.say(2, 3, 1, &["hello?", "the error rate is up", "again"]);
    let link = "https://wiki.example/runbook/with/a/long/path/that/does/not/fit";
    b.say(1, BOB, 1, &["deploy of 1.4 is out", link]);
    b.say(1, ALICE, 3, &["thanks, watching it", "日本語 👩‍💻 ok"]);
    b.keys("alt+3 draft alt+1");
    b.queue(1, 1, "rolling back");
    b.commit(1, 1, 5);
    b.mark(1, BOB, 4, 3);
    let why = "connection reset".into();
    b.tell(ClientEvent::Connection(Connection::Waiting { retry_ms: 400, why }));
    b.after(800);
    b.ready(1);
    b.cluster(Some(1), 8, 2);
    b.queue(1, 2, "is it back?");
    b
}

fn expect(b: &Bench, expected: &str) {
    let screen = b.screen();
    let expected = expected.trim_start_matches('\n');
    assert!(screen == expected, "\n{screen}\n--- expected:\n{expected}");
}

#[test]
fn chat_screen_at_80x24() {
    let mut b = busy(80, 24);
    b.keys("two alt+enter lines");
    expect(
        &b,
        "
 alice@west          │ bob
                     ├──────────────────────────────────────────────────────────
 PEOPLE              │
>1 bob             . │
 2 carol           3 │
 3 dave            ✎ │
                     │ Start of your conversation with bob
                     │ ─────────────────── Mon 23 Nov 2026 ────────────────────
                     │ bob 14:02
                     │   deploy of 1.4 is out
                     │https://wiki.example/runbook/with/a/long/path/that/does/no
                     │t/fit
                     │ alice 14:02
                     │   thanks, watching it
                     │   日本語 👩‍💻 ok
                     │ ✓ rolling back
                     │ ~ connection to server 2 lost · connected to server 1
                     │   after 0.8s · server 1 leads
                     │ alice 14:02
                     │ . is it back?
─────────────────────┴──────────────────────────────────────────────────────────
 connected · server 1 has taken over │ unread 3: carol │ 1 queued       F1 help
> two
  lines",
    );
}

#[test]
fn the_members_of_a_room_are_on_the_right_of_a_wide_screen() {
    let mut b = busy(120, 14);
    let texts = |b: &Bench| b.screen().lines().nth(2).unwrap().to_owned();
    b.keys("/members enter");
    b.talk(9, &[ALICE, BOB, 3], 0, 0);
    b.model
        .chats
        .return_to(b.model.chats.iter().find(|c| c.roster.members.len() == 3).map(|c| c.key));
    assert!(b.screen().lines().next().unwrap().ends_with("│ MEMBERS"), "{}", b.screen());
    assert!(texts(&b).ends_with("│ bob"), "{}", b.screen());
}

#[test]
fn a_narrow_screen_has_the_timeline_and_the_unread_count() {
    let mut b = Bench::new(40, 8, 0);
    b.talk(2, &[ALICE, 3], 2, 0);
    b.keys("alt+1");
    b.after(1_500);
    b.say(1, BOB, 1, &["a text that is longer than the line"]);
    b.keys("end");
    expect(
        &b,
        "
 bob
 Start of your conversation with bob
 ────────── Mon 23 Nov 2026 ───────────
 bob 14:02
   a text that is longer than the line
────────────────────────────────────────
 connected │ unread 2: carol    F1 help
>",
    );
}

#[test]
fn too_small_says_so() {
    expect(&Bench::new(39, 8, 0), "Terminal too small\nneeds 40×8\n\n\n\n\n\n");
    expect(&Bench::new(5, 1, 0), "Termi");
}

#[test]
fn a_new_device_is_not_welcomed_without_a_majority() {
    let mut b = Bench::cold(80, 14);
    b.model.network.is_new_device = true;
    assert!(b.screen().contains("Logging in as alice"), "{}", b.screen());
    b.cluster(None, 9, 1);
    b.after(200);
    let screen = b.screen();
    assert!(screen.contains("A new device cannot log in without a majority"), "{screen}");
    assert!(screen.contains("No majority (1 of 3 servers up): cannot log in"), "{screen}");
    assert!(!screen.contains("Welcome"), "{screen}");
    b.cluster(Some(2), 10, 2);
    b.ready(2);
    assert!(b.screen().contains("Welcome, alice"), "{}", b.screen());
}

#[test]
fn the_first_screen_shows_hints() {
    let mut b = Bench::cold(80, 12);
    let has = |b: &Bench, text: &str| assert!(b.screen().contains(text), "{text}: {}", b.screen());
    for text in ["Welcome, alice.", "Looking for a server", "/msg NAME TEXT", "F1 or /help"] {
        has(&b, text);
    }
    for _ in 0..30 {
        b.after(200);
        let why = "no server answers on the network".to_owned();
        b.tell(ClientEvent::Connection(Connection::Waiting { retry_ms: 90, why }));
        b.tell(ClientEvent::Connection(Connection::Discovering));
    }
    has(&b, "No connection. Name a server with --server HOST:PORT");
    has(&b, " Offline: no connection to a server. New messages wait here");
    b.ready(2);
    has(&b, "Welcome, alice. No messages yet.");
    b.talk(1, &[ALICE, BOB], 0, 0);
    b.say(1, BOB, 1, &["a", "b"]);
    has(&b, "2 unread: press Tab to read");
}

/// The last row but one, and the role of the connection's text in it.
fn status(b: &Bench) -> (String, Role) {
    let (text, role) = connection(&b.model);
    let row =
        b.screen().lines().nth(usize::from(b.model.terminal.size.1) - 2).unwrap_or("").to_owned();
    assert!(row.starts_with(&format!(" {}", text.chars().take(20).collect::<String>())), "{row}");
    (row, role)
}

#[test]
fn the_status_line_shows_the_state_of_the_connection() {
    let mut b = Bench::cold(100, 10);
    assert_eq!(status(&b), (format!(" Looking for a server{:>78}", "F1 help"), Role::Warning));
    b.ready(2);
    b.cluster(Some(1), 8, 3);
    assert!(status(&b).0.starts_with(" connected  "), "{}", status(&b).0);
    b.talk(1, &[ALICE, BOB], 0, 0);
    b.queue(1, 1, "a");
    b.queue(1, 2, "b");
    b.cluster(None, 9, 1);
    let (row, role) = status(&b);
    let status_text =
        " No majority (1 of 3 servers up): may be behind, new messages wait │ 2 queued  ";
    assert!(row.starts_with(status_text), "{row}");
    assert_eq!(role, Role::Error);
}

/// Records the status line whenever its text changes.
fn watch(b: &mut Bench, seen: &mut Vec<String>, event: ClientEvent) {
    b.tell(event);
    let text = connection(&b.model).0;
    if seen.last() != Some(&text) {
        seen.push(text);
    }
}

#[test]
fn the_status_line_does_not_flicker_without_a_majority() {
    let mut b = Bench::new(100, 10, 0);
    let mut seen = Vec::new();
    let tries = |b: &mut Bench, seen: &mut Vec<String>, rounds: u64, last: bool| {
        for round in 0..rounds {
            let to = format!("127.0.0.1:710{}", round % 3);
            watch(b, seen, ClientEvent::Connection(Connection::Discovering));
            watch(b, seen, ClientEvent::Connection(Connection::Connecting { to: to.clone() }));
            if last && round % 3 == 0 {
                let state = ClusterState { leader: None, term: 9, live: 1, voters: 3 };
                watch(b, seen, ClientEvent::Cluster(state));
            }
            let why = format!("{to}: Connection refused (os error 111)");
            let waiting = Connection::Waiting { retry_ms: round * 70 % 2_000, why };
            watch(b, seen, ClientEvent::Connection(waiting));
            b.after(round * 70 % 2_000);
        }
    };
    tries(&mut b, &mut seen, 60, true);
    let no_majority = "No majority (1 of 3 servers up). New messages wait here";
    assert_eq!(seen, ["connected", no_majority]);
    seen.clear();
    tries(&mut b, &mut seen, 60, false);
    assert_eq!(seen, [no_majority, "Offline: no connection to a server. New messages wait here"]);
    seen.clear();
    b.cluster(Some(3), 10, 3);
    b.ready(3);
    watch(&mut b, &mut seen, ClientEvent::Connection(Connection::Discovering));
    b.after(100);
    b.ready(1);
    watch(&mut b, &mut seen, ClientEvent::Connection(Connection::Discovering));
    assert_eq!(seen, ["connected · server 3 has taken over"], "a quick change is no news");
}

#[test]
fn the_plain_screen_is_ascii_alone() {
    let mut b = busy(120, 30);
    b.theme = Theme::choose(Some("plain"), |_| None).unwrap();
    b.say(1, BOB, 6, &["日本語 stays"]);
    b.keys("pgup alt+3 alt+1 shift+up");
    for keys in ["f1", "esc"] {
        b.keys(keys);
        let screen = b.screen().replace("日本語 👩‍💻", "").replace("日本語", "");
        assert_eq!(screen.chars().find(|c| !c.is_ascii()), None, "{screen}");
    }
    assert!(b.screen().contains("alice    thanks, watching it"), "{}", b.screen());
    assert!(b.screen().contains(" 3 dave              e |"), "{}", b.screen());
}

#[test]
fn a_narrow_status_line_keeps_connection_and_unread() {
    let mut b = Bench::new(60, 10, 0);
    b.talk(2, &[ALICE, 3], 7, 0);
    b.queue(1, 1, "a");
    assert!(status(&b).0.contains("│ unread 7: carol │ 1 queued "), "{}", status(&b).0);
    b.cluster(None, 9, 1);
    let row = status(&b).0;
    assert_eq!(row, " No majority (1 of 3 servers up): ma… │ unread 7 │ 1 queued");
    b.model.terminal.size = (46, 10);
    let row = status(&b).0;
    assert_eq!(row, " No majority (1 of 3 servers up):… │ unread 7");
}

#[test]
fn a_long_list_keeps_the_open_one_in_view_and_counts_the_hidden() {
    let mut b = Bench::cold(80, 10);
    b.ready(2);
    for n in 2..30 {
        b.tell(ClientEvent::Conversation(ConversationInfo {
            id: conversation(n),
            kind: Kind::Direct,
            members: [(ALICE, "alice".to_owned()), (n, format!("user{n:02}"))]
                .map(|(u, name)| Member { name, ..member(u, RoomRole::None) })
                .into(),
            last_seq: Seq(n % 2),
            title: String::new(),
            last_at_ms: 0,
            removed_upto: Seq::ZERO,
            room: None,
        }));
    }
    for _ in 0..20 {
        b.keys("ctrl+n");
    }
    let screen = b.screen();
    assert!(screen.contains(">  user21"), "{screen}");
    // Unread messages of hidden conversations are counted above and below the list.
    assert!(screen.contains(" ↑ 16 more         8 │"), "{screen}");
    assert!(screen.contains(" ↓ 8 more          4 │"), "{screen}");
    b.keys("ctrl+home alt+1");
    assert!(!b.screen().contains('↑'), "{}", b.screen());
}

/// Alice of east, a guest of west.
fn guest(columns: u16, rows: u16) -> Bench {
    let mut b = Bench::cold(columns, rows);
    b.tell(ClientEvent::Connection(Connection::Ready {
        server: "127.0.0.1:7102".into(),
        node_id: NodeId(1),
        cluster: "east".into(),
        user: user(ALICE),
        via: Some(Via { cluster: "west".into(), node_id: NodeId(2) }),
    }));
    b.talk(1, &[ALICE, BOB], 3, 3);
    b.say(1, BOB, 3, &["what was said before"]);
    b.keys("alt+1");
    b
}

fn away(b: &mut Bench) {
    let home = "east".into();
    let via = "west".into();
    b.tell(ClientEvent::Connection(Connection::Away { home, via, retry_ms: 300 }));
}

#[test]
fn a_guest_sees_which_cluster_relays() {
    for (columns, rows) in [(80, 24), (120, 40)] {
        let mut b = guest(columns, rows);
        b.cluster(Some(1), 8, 3);
        let (row, role) = status(&b);
        assert!(row.starts_with(" connected via west  "), "{row}");
        assert_eq!(role, Role::Dim);
        b.keys("'/status enter");
        let answer = "connected to n1 of east via west n2 at";
        assert!(b.screen().contains(answer), "{}", b.screen());
    }
}

#[test]
fn a_guest_whose_home_is_away_sees_what_works_and_what_does_not() {
    for (columns, rows) in [(80, 24), (120, 40)] {
        let mut b = guest(columns, rows);
        away(&mut b);
        let status_text = "east cannot be reached through west; new messages wait here";
        assert!(status(&b).0.starts_with(&format!(" {status_text} ")), "{}", status(&b).0);
        let notices = |b: &Bench| {
            let notices = &b.model.chats.current().unwrap().notices;
            let parts = notices.iter().flat_map(|notice| &notice.parts);
            parts.filter(|part| part.contains("you can read the messages here")).count()
        };
        assert_eq!(notices(&b), 1);
        assert!(b.screen().contains("what was said before"), "{}", b.screen());
        b.queue(1, 1, "a");
        let one = "east cannot be reached through west: 1 queued; it is sent when it answers";
        assert!(status(&b).0.contains(one), "{}", status(&b).0);
        b.queue(1, 2, "b");
        b.queue(1, 3, "c");
        // Further attempts are not reported again.
        b.tell(ClientEvent::Connection(Connection::Discovering));
        b.tell(ClientEvent::Connection(Connection::Connecting { to: "127.0.0.1:7102".into() }));
        away(&mut b);
        let all = "east cannot be reached through west: 3 queued; they are sent when it answers";
        let (row, role) = status(&b);
        assert!(row.contains(all), "{row}");
        assert_eq!(role, Role::Warning);
        assert_eq!(notices(&b), 1, "{}", b.screen());
        b.ready(1);
        assert!(status(&b).0.starts_with(" connected"), "{}", status(&b).0);
    }
}

#[test]
fn each_theme_shows_the_same_in_its_own_way() {
    let signs = ["│ . is it back?", "│ ✓ rolling back", "dave            ✎ │"];
    let letters = ["│ . is it back?", "│ c rolling back", "dave            e │"];
    let ascii = ["| . is it back?", "| c rolling back", "dave            e |"];
    for (name, is_coloured, expected) in [
        ("auto", true, signs),
        ("dark", true, signs),
        ("light", true, signs),
        ("mono", false, letters),
        ("plain", false, ascii),
    ] {
        let mut b = busy(80, 24);
        b.theme = Theme::choose(Some(name), |_| None).unwrap();
        let screen = b.screen();
        for part in expected {
            assert!(screen.contains(part), "{name}: {part}: {screen}");
        }
        let buf = b.draw();
        let has_colour = |cell: &ratatui::buffer::Cell| [cell.fg, cell.bg] != [Color::Reset; 2];
        assert_eq!(buf.content().iter().any(has_colour), is_coloured, "{name}");
    }
}
