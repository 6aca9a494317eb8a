//! The layout for a team: the width of texts, runs, code, the list, links and reactions.

use super::*;
use crate::chat::view::layout::Layout;
use crate::theme::Role;
use crossterm::event::{MouseButton, MouseEvent, MouseEventKind};
use ratatui::style::{Modifier, Style};
use rustchat_wire::message::Person;

const OPS: u64 = 2;
const PODS: &str = "```sh
NAME                        READY   STATUS             RESTARTS   AGE
checkout-7d9f8b6c5d-2xk4p   0/1     CrashLoopBackOff   12         34m
```";

/// Alice has #ops open, which has four members.
fn in_room(columns: u16, rows: u16) -> Bench {
    let mut b = Bench::new(columns, rows, 0);
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[BOB, ALICE, 3, 4], 0, 0)));
    b.keys("/switch_#ops enter");
    b.after(2_000);
    b
}

fn post(b: &mut Bench, from: u64, body: Body) {
    let seq = b.model.chats.by_id_mut(conversation(OPS)).unwrap().last_seq.0 + 1;
    b.post(OPS, from, seq, vec![body]);
}

fn say(b: &mut Bench, from: u64, text: &str) {
    post(b, from, Body::text(text));
}

#[track_caller]
fn shows(b: &Bench, text: &str) {
    assert!(b.screen().contains(text), "no {text:?} in\n{}", b.screen());
}

/// The column and the row in which a text begins.
#[track_caller]
fn position(b: &Bench, text: &str) -> (u16, u16) {
    shows(b, text);
    let screen = b.screen();
    let (y, row) = screen.lines().enumerate().find(|(_, row)| row.contains(text)).unwrap();
    let x = crate::cells::width(row.split_once(text).unwrap().0);
    (u16::try_from(x).unwrap(), u16::try_from(y).unwrap())
}

#[track_caller]
fn has_style(b: &Bench, text: &str, style: Style) -> bool {
    let cell = b.draw()[position(b, text)].clone();
    let expected = (style.fg.unwrap_or_default(), style.bg.unwrap_or_default(), style.add_modifier);
    (cell.fg, cell.bg, cell.modifier) == expected
}

fn mouse(b: &mut Bench, kind: MouseEventKind, (column, row): (u16, u16)) {
    b.msg(Msg::Mouse(MouseEvent { kind, column, row, modifiers: KeyModifiers::NONE }));
}

/// The rows of the list of conversations that are not empty, below the user's name.
fn list(b: &Bench) -> Vec<String> {
    let screen = b.screen();
    let rows = screen.lines().skip(1).filter_map(|row| Some(row.split_once(['│', '├'])?.0));
    let rows = rows.take(usize::from(Layout::of(&b.model).unwrap().rule.y) - 1);
    let rows = rows.map(|row| row.split_whitespace().collect::<Vec<_>>().join(" "));
    rows.filter(|row| !row.is_empty()).collect()
}

#[test]
fn text_gets_the_width_beside_the_list() {
    for (columns, rows, width) in [(80, 24, 54), (100, 30, 54), (120, 40, 72)] {
        let mut b = in_room(columns, rows);
        let line = format!("{} z", "x".repeat(width - 2));
        say(&mut b, BOB, &line);
        shows(&b, &line);
        shows(&b, ">1 #ops");
    }
}

#[test]
fn a_run_has_one_name_and_only_the_last_own_message_a_receipt() {
    for (columns, expected) in [
        (80, ["bob 14:02", "one", "two", "alice 14:02", "three", "✓✓ four read by all"].as_slice()),
        (120, &["14:02 bob one", "two", "alice three", "✓✓ four read by all"]),
    ] {
        let mut b = in_room(columns, 24);
        for (from, text) in [(BOB, "one"), (BOB, "two"), (ALICE, "three"), (ALICE, "four")] {
            say(&mut b, from, text);
        }
        (2..=4).for_each(|who| b.mark(OPS, who, 4, 4));
        let screen = b.screen();
        let rows = screen.lines().take(21).skip(21 - expected.len());
        let words = |row: &str| {
            row.split('│').nth(1).unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
        };
        assert_eq!(rows.map(words).collect::<Vec<_>>(), expected);
    }
}

#[test]
fn the_top_says_who_wrote_and_when_in_the_middle_of_a_run() {
    for columns in [80, 120] {
        let mut b = in_room(columns, 24);
        (0..40).for_each(|_| say(&mut b, BOB, "more"));
        let top = b.screen().lines().nth(1).unwrap().to_owned();
        assert!(top.contains("├ bob ─") && top.ends_with("─ Mon 23 Nov 2026 14:02 ─"), "{top}");
    }
}

#[test]
fn code_is_not_wrapped_and_scrolls_sideways() {
    let mut b = in_room(80, 24);
    say(&mut b, BOB, PODS);
    say(&mut b, BOB, "```\nshort\n```");
    shows(&b, "▎NAME                        READY   STATUS            ›\n");
    shows(&b, " shift+right: more code ");
    assert!(!b.screen().contains("```") && !b.screen().contains("▎sh\n"), "{}", b.screen());
    assert!(has_style(&b, "NAME", b.theme.style(Role::Block)));
    b.keys("shift+right shift+right shift+right");
    for text in
        ["‹6c5d-2xk4p   0/1     CrashLoopBackOff   12         34m\n", "▎short", "left: back"]
    {
        shows(&b, text);
    }
    b.keys("ctrl+o left");
    shows(&b, "▎NAME");
    b.keys("esc");
    b.msg(Msg::Resize(120, 40));
    shows(&b, "▎checkout-7d9f8b6c5d-2xk4p   0/1     CrashLoopBackOff   12         34m\n");
    assert!(!b.screen().contains("shift+"), "{}", b.screen());
}

#[test]
fn only_the_name_of_a_mention_is_coloured() {
    let mut b = in_room(80, 24);
    say(&mut b, BOB, "ping @alice now");
    shows(&b, "│ @ ping @alice now");
    assert!(has_style(&b, "@alice now", b.theme.style(Role::Mention)));
    assert!(has_style(&b, "ping", Style::new()));
}

#[test]
fn an_action_begins_with_its_author() {
    let mut b = in_room(80, 24);
    say(&mut b, BOB, "/me waves");
    shows(&b, "* bob waves");
}

#[test]
fn the_list_has_sections_and_messages_move_nothing() {
    let mut b = in_room(80, 24);
    b.talk(3, &[ALICE, 3], 0, 0);
    b.tell(ClientEvent::Conversation(room(4, "general", &[BOB, ALICE], 0, 0)));
    assert_eq!(list(&b), ["ROOMS", "1 #general", ">2 #ops", "PEOPLE", "3 bob", "4 carol"]);
    b.say(3, 3, 1, &["hello"]);
    b.post(4, BOB, 1, vec![Body::text("hello")]);
    assert_eq!(list(&b), ["ROOMS", "1 #general 1", ">2 #ops", "PEOPLE", "3 bob", "4 carol 1"]);
    let bold = Style::new().add_modifier(Modifier::BOLD);
    assert!(has_style(&b, "#general", bold) && !has_style(&b, "bob", bold));
    b.keys("alt+3 /star enter");
    let starred =
        ["FAVOURITES", ">1 bob", "ROOMS", "2 #general 1", "3 #ops", "PEOPLE", "4 carol 1"];
    assert_eq!(list(&b), starred);

    let mut later = Bench::cold(80, 24);
    later.model.restore(b.model.memory());
    later.ready(2);
    later.talk(1, &[ALICE, BOB], 0, 0);
    assert_eq!(list(&later)[0], "FAVOURITES");
    later.keys("alt+1 /star enter");
    assert_eq!(list(&later), ["PEOPLE", ">1 bob"]);
}

fn with_many_rooms(columns: u16, rows: u16) -> Bench {
    let mut b = Bench::cold(columns, rows);
    b.ready(2);
    for n in 10..50 {
        let name = format!("team-payments-production-{n}");
        b.tell(ClientEvent::Conversation(room(n, &name, &[BOB, ALICE], 0, 0)));
    }
    b
}

#[test]
fn direct_conversations_stay_in_view_below_many_rooms_and_unread_ones_come_first() {
    let mut b = with_many_rooms(80, 24);
    b.talk(1, &[ALICE, BOB], 0, 0);
    assert!(list(&b).ends_with(&["RECENT PEOPLE".into(), "bob".into()]), "{}", b.screen());
    // These sort before dave, and are more recent than his message.
    for n in 100..120 {
        let name = format!("carl{n}");
        let members =
            vec![member(ALICE, RoomRole::None), Member { name, ..member(n, RoomRole::None) }];
        let info = room(n, "", &[], 0, 0);
        let last_at_ms = START_MS + 60_000 + n;
        let info = ConversationInfo { kind: Kind::Direct, members, last_at_ms, room: None, ..info };
        b.tell(ClientEvent::Conversation(info));
    }
    b.talk(4, &[ALICE, 4], 0, 0);
    b.say(4, 4, 1, &["are you there?"]);
    assert!(list(&b).ends_with(&["carl119".into(), "dave 1".into()]), "{}", b.screen());
    let at = position(&b, "dave");
    mouse(&mut b, MouseEventKind::Down(MouseButton::Left), at);
    assert_eq!(b.model.chats.current().unwrap().title, "dave");
}

#[test]
#[ignore = "slow: tests/all"]
fn keys_reach_every_conversation_and_the_list_shows_which() {
    for (columns, rows) in [(80, 24), (60, 8)] {
        let mut b = with_many_rooms(columns, rows);
        let down = (10..50).map(|n| ("ctrl+n", n));
        for (key, n) in down.chain((10..49).rev().map(|n| ("ctrl+p", n))) {
            b.keys(key);
            let is_open = |row: &String| row.starts_with('>') && row.ends_with(&format!("…{n}"));
            assert!(list(&b).iter().any(is_open), "{n}: {}", b.screen());
        }
    }
}

#[test]
fn the_wheel_scrolls_the_list_and_a_click_leaves_it_there() {
    let mut b = with_many_rooms(80, 24);
    b.keys("ctrl+n");
    (0..4).for_each(|_| mouse(&mut b, MouseEventKind::ScrollDown, (5, 5)));
    assert_eq!(list(&b)[0], "↑ 12 more");
    let at = position(&b, "…30");
    mouse(&mut b, MouseEventKind::Down(MouseButton::Left), at);
    assert_eq!(b.model.chats.current().unwrap().id, Some(conversation(30)));
    assert_eq!(position(&b, "…30"), at);
}

#[test]
fn similar_names_of_people_stay_apart() {
    let names = ["maria.gonzalez.de.la.fuente", "maria.gonzales.de.la.fuente"];
    for columns in [80, 120] {
        let mut b = in_room(columns, 24);
        let mut info = room(OPS, "ops", &[7, 8, ALICE], 0, 0);
        for (member, name) in info.members.iter_mut().zip(names) {
            name.clone_into(&mut member.name);
        }
        b.tell(ClientEvent::Conversation(info));
        (7..=8).for_each(|from| say(&mut b, from, "hello"));
        names.iter().for_each(|name| shows(&b, name));
        b.keys("f8");
        shows(&b, " maria.gonzalez.…");
        shows(&b, " maria.gonzales.…");
    }
}

#[test]
fn a_long_link_runs_from_edge_to_edge_and_a_click_opens_all_of_it() {
    let link = format!("https://grafana.example/d/{}end", "0123456789".repeat(6));
    for columns in [80, 120] {
        let mut b = in_room(columns, 24);
        say(&mut b, BOB, &format!("see {link} or [the plan](https://a.example)"));
        let (x, y) = position(&b, "https://grafana");
        assert_eq!(x, Layout::of(&b.model).unwrap().timeline.x);
        for (text, opens) in
            [("end", Some(link.as_str())), ("plan", Some("https://a.example")), ("see", None)]
        {
            b.effects.clear();
            let at = position(&b, text);
            mouse(&mut b, MouseEventKind::Down(MouseButton::Left), at);
            let opened = b.effects.iter().find_map(as_request::<requests::OpenLink>);
            let opened = opened.map(|it| it.0.as_str());
            assert_eq!(opened, opens, "{text}");
            b.keys("esc");
        }
        b.keys("f7");
        let rows = rows(&b.draw());
        assert!(rows[usize::from(y) - 1..].concat().contains(&link), "{}", b.screen());
    }
}

#[test]
fn reactions_are_counted_once_folded_and_cannot_fake_a_count() {
    let mut b = in_room(120, 24);
    say(&mut b, BOB, "ship it?");
    let id = |seq| run(OPS, BOB, seq, &[]).id(0);
    for (from, text) in [(ALICE, "👍\u{fe0f}"), (3, "👍"), (4, "yes 12] [no")] {
        post(&mut b, from, Body::reaction(text, id(1)));
    }
    shows(&b, "ship it?  [👍\u{fe0f} 2] [yes 12 no 1]");
    let count = b.theme.style(Role::Count);
    assert!(has_style(&b, "1]", count) && !has_style(&b, "12 no", count));
    b.keys("/react_:+1: enter");
    let removes = |effect: &Effect| matches!(effect, Effect::Write { bodies, .. } if *bodies == [Body::deletion(id(2))]);
    assert!(b.effects.iter().any(removes), "{:?}", b.effects);
    (0..9).for_each(|n| post(&mut b, 3, Body::reaction(format!("a{n}"), id(1))));
    shows(&b, "[a3 1] ▸ 6 more");
    b.keys("ctrl+o enter");
    shows(&b, "[a8 1]");
}

#[test]
fn long_errors_and_help_lines_keep_their_end() {
    for columns in [40, 80] {
        let mut b = in_room(columns, 24);
        b.keys("/var/log/postgresql/postgresql-16-main.log enter");
        let words = |text: &str| text.split_whitespace().collect::<String>();
        assert!(words(&b.screen()).contains(&words(b.flash())), "{}", b.screen());
        b.msg(Msg::Resize(columns, 500));
        b.keys("f1");
        let help = words(&b.screen());
        let texts = keymap::BINDINGS.iter().map(|binding| binding.help);
        for text in texts.chain(view::help::commands().into_iter().map(|(_, text)| text)) {
            assert!(help.contains(&words(text)), "{text}");
        }
    }
}

#[test]
fn the_first_page_of_the_help_has_the_main_keys() {
    let mut b = in_room(80, 24);
    b.keys("f1");
    assert_eq!(position(&b, "Main keys").1, 1);
    ["enter", "ctrl+g", "tab", "ctrl+o", "ctrl+s", "ctrl+c"].iter().for_each(|key| shows(&b, key));
}

#[test]
fn a_question_does_not_take_the_colour_of_its_line() {
    let mut b = in_room(80, 24);
    b.keys("ctrl+c");
    assert!(has_style(&b, "Press Ctrl+C again", b.theme.style(Role::Title)));
}

#[test]
fn a_long_input_says_how_much_is_out_of_view() {
    let mut b = in_room(80, 24);
    b.msg(Msg::Paste("line\n".repeat(19)));
    shows(&b, "↑ 12 more lines");
    b.keys("up up up up up");
    shows(&b, "↑ 7 ↓ 5 more lines");
}

#[test]
fn the_status_line_tells_a_failover_and_is_quiet_again() {
    let mut b = in_room(80, 24);
    let status = |b: &Bench| view::status::connection(&b.model);
    assert_eq!(status(&b), ("connected".to_owned(), Role::Dim));
    b.cluster(None, 8, 2);
    assert_eq!(status(&b).0, "The servers are electing a leader. New messages wait here");
    b.after(200);
    b.cluster(Some(3), 9, 2);
    assert_eq!(status(&b).0, "connected · server 3 has taken over");
    shows(&b, "server 3 leads after at\n");
    b.after(10_000);
    assert_eq!(status(&b).0, "connected · 2 of 3 servers up");
    b.cluster(Some(3), 9, 3);
    assert_eq!(status(&b).0, "connected");
}

#[test]
fn only_the_alerts_of_bots_have_the_colour_of_their_state() {
    for (theme, emoji_names) in [("dark", false), ("mono", true)] {
        let mut b = in_room(80, 24);
        b.theme = Theme::choose(Some(theme), |_| None).unwrap();
        b.model.settings.reading.emoji_names = emoji_names;
        b.post(OPS, BOB, 1, vec![Body::text("🔥 [FIRING] Disk\n🟢 [RESOLVED] Load")]);
        assert!(has_style(&b, "FIRING", Style::new()));
        let bot = Person { user: user(BOB), name: "bob".into(), is_bot: true, ..Person::default() };
        b.tell(ClientEvent::People(PeopleUpdate::Changed(vec![bot])));
        let [bad, good] =
            [Role::Error, Role::Good].map(|role| b.theme.style(role).add_modifier(Modifier::BOLD));
        assert_ne!(bad, good);
        assert!(has_style(&b, "FIRING", bad) && has_style(&b, "RESOLVED", good), "{theme}");
        assert!(has_style(&b, "Disk", Style::new()));
    }
}
