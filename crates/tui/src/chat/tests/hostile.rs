//! Hostile texts, in every place of the screen that shows text from others. They appear as text,
//! change nothing else on the screen, and cannot pass for a line from the program.

use super::*;
use crate::chat::view::layout::Layout;
use crate::theme::Role;
use ratatui::style::Modifier;
use rustchat_chat::rooms::note::Note;
use rustchat_client_core::{ClientError, FoundUser, SearchPart, Via};
use rustchat_testing::hostile::{NAMES, acts, texts};

/// With names beside the texts, above them, and without a list of conversations.
const SIZES: [(u16, u16); 3] = [(120, 30), (80, 24), (40, 12)];

/// The text in one part of the screen.
fn part(buf: &Buffer, area: Option<ratatui::layout::Rect>) -> String {
    let cells = area.into_iter().flat_map(ratatui::layout::Rect::positions);
    cells.map(|at| buf[at].symbol()).collect()
}

/// Draws the screen, and checks that no cell holds a control character and that the borders are
/// intact, unless a list covers them.
#[track_caller]
fn drawn(b: &Bench, name: &str) -> (Buffer, Layout) {
    let buf = b.draw();
    for cell in buf.content() {
        assert!(!cell.symbol().contains(acts), "{name}: {cell:?}");
    }
    let layout = Layout::of(&b.model).unwrap();
    for x in [layout.sidebar.map(|a| a.right() - 1), layout.members.map(|a| a.x)] {
        if x.is_none() || b.model.overlays.list().is_some() {
            continue;
        }
        for y in 0..layout.rule.y {
            assert!("│├┤".contains(buf[(x.unwrap(), y)].symbol()), "{name}: the edge in row {y}");
        }
    }
    (buf, layout)
}

#[test]
fn a_message_changes_no_other_part_of_the_screen() {
    for size in SIZES {
        let mut quiet = Bench::new(size.0, size.1, 2);
        quiet.keys("alt+1");
        quiet.say(1, BOB, 1, &["hello", "again"]);
        let (calm, at) = drawn(&quiet, "calm");
        for (name, text) in texts() {
            let mut b = Bench::new(size.0, size.1, 2);
            b.keys("alt+1");
            b.say(1, BOB, 1, &["hello", &text]);
            let (buf, layout) = drawn(&b, name);
            assert_eq!(layout, at, "{name}");
            let others = [at.sidebar, at.members, Some(at.header), Some(at.rule), Some(at.status)];
            for other in others.into_iter().chain([Some(at.input)]) {
                assert_eq!(part(&buf, other), part(&calm, other), "{name} in {size:?}");
            }
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_message_stays_in_the_column_of_texts() {
    for (name, text) in texts() {
        let mut b = Bench::new(120, text.len() as u16 + 40, 1);
        b.keys("alt+1");
        b.say(1, BOB, 1, &[&text]);
        let (mut buf, at) = drawn(&b, name);
        // Only links go further left, and they are underlined.
        for cell in buf.content.iter_mut().filter(|it| it.modifier.contains(Modifier::UNDERLINED)) {
            cell.reset();
        }
        // Time, name and sign.
        let before = part(&buf, Some(ratatui::layout::Rect { width: 15, ..at.timeline }));
        let words: Vec<_> = before.split([' ', '─']).filter(|word| !word.is_empty()).collect();
        assert_eq!(words, ["Start", "of", "your", "14:02", "bob"], "{name}");
    }
}

/// Lines from the program begin to the left of all names, in a style that no text of a user has.
#[test]
fn no_message_can_pass_for_a_line_of_the_program() {
    let mut b = Bench::new(80, 24, 3);
    b.keys("alt+1");
    let lost = "~ n2 lost: connection reset · connected to n1 after 0.8s";
    let text = format!("hello\n{lost}\n14:02 ✓✓ alice  yes, do it\n───── 3 new ─────");
    b.say(1, BOB, 1, &[&text, "https://example.org/\u{202e}gpj.exe?a=b", "~ n1 leads (term 9)"]);
    let why = "connection reset".into();
    b.tell(ClientEvent::Connection(Connection::Waiting { retry_ms: 400, why }));
    b.after(800);
    b.ready(1);
    let expected = "
 alice@west          │ bob
                     ├──────────────────────────────────────────────────────────
 PEOPLE              │
>1 bob               │
                     │
                     │
                     │
                     │
                     │
                     │ Start of your conversation with bob
                     │ ─────────────────── Mon 23 Nov 2026 ────────────────────
                     │ bob 14:02
                     │   hello
                     │   ~ n2 lost: connection reset · connected to n1 after
                     │   0.8s
                     │   14:02 ✓✓ alice  yes, do it
                     │   ───── 3 new ─────
                     │   https://example.org/\u{fffd}gpj.exe?a=b
                     │   ~ n1 leads (term 9)
                     │ ~ connection to server 2 lost · connected to server 1
                     │   after 0.8s";
    let screen = b.screen();
    let seen: Vec<_> = screen.lines().take(21).collect();
    let expected: Vec<_> = expected.lines().skip(1).collect();
    assert!(seen == expected, "\n{screen}");
    let buf = b.draw();
    let system = b.theme.style(Role::System);
    let is_system = |y: u16| {
        let cell = &buf[(25, y)];
        (cell.fg, cell.modifier) == (system.fg.unwrap_or_default(), system.add_modifier)
    };
    let all: Vec<u16> = (0..24).filter(|y| is_system(*y)).collect();
    assert_eq!(all, [19, 20], "only the program's own line: {system:?}");
    let texts = [Role::Text, Role::Dim].map(|role| b.theme.style(role));
    assert!(!texts.contains(&system));
}

#[test]
fn times_are_those_of_the_server() {
    let mut b = Bench::new(80, 24, 1);
    b.keys("alt+1");
    b.after(3 * 3_600_000);
    b.say(1, BOB, 1, &["23:59 sent just now"]);
    assert!(b.screen().contains("│ bob 14:02\n"), "{}", b.screen());
}

#[test]
#[ignore = "slow: tests/all"]
fn names_titles_reasons_and_errors_are_displayed_harmlessly() {
    let (columns, rows) = SIZES[0];
    for (name, text) in texts() {
        let mut b = Bench::new(columns, rows, 2);
        b.keys("alt+1 f8");
        b.say(1, BOB, 1, &["hello"]);
        let server = text.clone();
        let ready = |cluster: String| Connection::Ready {
            server: server.clone(),
            node_id: NodeId(2),
            via: Some(Via { cluster: cluster.clone(), node_id: NodeId(1) }),
            cluster,
            user: user(ALICE),
        };
        b.tell(ClientEvent::Connection(ready(text.clone())));
        drawn(&b, name);
        let mut info = room(5, &text, &[ALICE, 7, 8], 1, 0);
        info.members[1].name.clone_from(&text);
        info.members[2].name.clone_from(&text);
        info.room.as_mut().unwrap().topic.clone_from(&text);
        let direct = ConversationInfo {
            id: conversation(6),
            kind: Kind::Direct,
            room: None,
            ..info.clone()
        };
        for (n, info) in [(5, info), (6, direct)] {
            b.tell(ClientEvent::Conversation(info));
            b.say(n, 7, 1, &[&text]);
            drawn(&b, name);
        }
        let notes = [Note::Topic(text.clone()), Note::Invited(text.clone()), Note::Joined];
        let bodies = notes.iter().map(Note::body).chain([Body::text(&text)]).collect();
        let sender_name = text.clone();
        b.tell(ClientEvent::Messages(Run { sender_name, bodies, ..run(5, 9, 2, &[]) }));
        for keys in ["ctrl+n", "ctrl+n", "ctrl+n", "'/status enter", "'/nodes enter"] {
            b.keys(keys);
            drawn(&b, name);
        }
        let waiting = Connection::Waiting { retry_ms: 400, why: text.clone() };
        let failed = Connection::Failed(ClientError::State(text.clone()));
        let choose = ClientError::ChooseCluster(vec![text.clone(), text.clone()]);
        for connection in [
            Connection::Connecting { to: text.clone() },
            waiting,
            failed,
            Connection::Failed(choose),
            Connection::Away { home: text.clone(), via: text.clone(), retry_ms: 0 },
            ready(text.clone()),
        ] {
            b.tell(ClientEvent::Connection(connection));
            drawn(&b, name);
        }
        let found = FoundUser { user: user(9), name: text.clone(), conversation: None };
        for (n, result) in
            [Ok(found), Err(ClientError::State(text.clone()))].into_iter().enumerate()
        {
            b.write(Recipient::Named(format!("{text}{n}")), 9, &text);
            b.answer::<requests::Lookup>(result);
            drawn(&b, name);
        }
        let chat = b.model.chats.open_key().unwrap();
        let why = ClientError::State(text.clone());
        b.msg(Msg::NotSent { chat, bodies: vec![Body::text(text.clone())], why });
        drawn(&b, name);
    }
}

#[test]
fn lists_of_rooms_and_members_show_what_a_terminal_must_not_get() {
    for (name, text) in texts() {
        let mut b = Bench::new(80, 24, 2);
        b.tell(ClientEvent::Conversation(room(5, "ops", &[ALICE, BOB], 1, 1)));
        let mut other = room(6, &text, &[BOB], 1, 1);
        other.room.as_mut().unwrap().topic.clone_from(&text);
        b.keys("f2");
        b.answer::<requests::Rooms>(Ok(vec![other]));
        let of_rooms = b.draw();
        b.keys("esc /switch_ops enter /who enter");
        let somebody = Member { name: text.clone(), ..member(7, RoomRole::Member) };
        b.answer::<requests::Members>(Ok(vec![somebody]));
        assert!(b.model.overlays.list().is_some(), "{name}");
        for cell in of_rooms.content().iter().chain(b.draw().content()) {
            assert!(!cell.symbol().contains(acts), "{name}: {cell:?}");
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn search_results_are_displayed_harmlessly() {
    for (name, text) in texts() {
        for (columns, rows) in SIZES {
            let mut b = Bench::new(columns, rows, 2);
            b.tell(ClientEvent::Conversation(room(5, &text, &[ALICE, 7, 8], 1, 0)));
            b.keys("alt+1 ctrl+s disk enter");
            let long = format!("{} disk {text}", text.repeat(3));
            let texts = [run(5, 7, 1, &[&text]), run(6, 7, 1, &[&long])];
            let runs = texts.map(|run| Run { sender_name: text.clone(), ..run }).to_vec();
            let part =
                Ok(SearchPart::Found { runs, back_to_ms: 0, searched: 1, rooms: Vec::new() });
            b.msg(Msg::SearchPart { number: b.model.search.number, part });
            drawn(&b, name);
            assert!(b.screen().contains("2 found so far"), "{name}: {}", b.screen());
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn pasted_text_and_commands_are_displayed_harmlessly() {
    let names = NAMES.iter().map(|name| (*name, (*name).to_owned()));
    for (name, text) in texts().into_iter().chain(names) {
        for before in ["", "/", "/msg ", "/switch ", "//"] {
            let mut b = Bench::new(80, 24, 2);
            b.keys("alt+1");
            b.say(1, BOB, 1, &["hello", "again"]);
            b.keys(&before.replace(' ', "_"));
            b.msg(Msg::Paste(text.clone()));
            // Complete the text, move through it, and send it.
            for keys in ["tab", "home right up ctrl+e", "enter"] {
                b.keys(keys);
                drawn(&b, name);
            }
        }
    }
}
