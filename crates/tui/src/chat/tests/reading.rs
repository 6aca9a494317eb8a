//! Reading messages: Markdown, long texts, the selected message, links, and the bare view.

use super::*;
use crate::chat::effect::DisplayChange;
use crate::chat::event_loop::{LoopStep, next};
use crate::chat::model::{At, Scroll};
use crate::theme::Role;
use ratatui::style::Modifier;
use rustchat_client_core::{ClientError, Saved};
use rustchat_testing::hostile::{acts, texts};

/// Time after which the end of a conversation counts as read, in milliseconds.
const READ_AFTER_MS: u64 = 1_500;

/// Alice looks at her conversation with bob, which is empty.
fn reader(columns: u16, rows: u16) -> Bench {
    let mut b = Bench::new(columns, rows, 0);
    b.keys("alt+1");
    b.after(READ_AFTER_MS);
    b
}

fn expect(screen: &str, expected: &str) {
    let expected = expected.trim_start_matches('\n');
    assert!(screen == expected, "\n{screen}\n--- expected:\n{expected}");
}

/// The texts copied since the last call.
fn copied(b: &mut Bench) -> Vec<String> {
    let copied = b.effects.iter().filter_map(|effect| match effect {
        Effect::Display(DisplayChange::Copy(text)) => Some(text.clone()),
        _ => None,
    });
    let copied = copied.collect();
    b.effects.clear();
    copied
}

fn opened(b: &Bench) -> Vec<&str> {
    b.effects.iter().filter_map(as_request::<requests::OpenLink>).map(|it| it.0.as_str()).collect()
}

/// The line below the messages.
fn hint(b: &Bench) -> String {
    let screen = b.screen();
    let rule = screen.lines().rev().nth(2).unwrap_or_default();
    rule.trim_matches('─').trim().to_owned()
}

fn long_text(lines: usize) -> String {
    (1..=lines).map(|n| format!("line {n}")).collect::<Vec<_>>().join("\n")
}

#[test]
fn reading_screen_at_80x24() {
    let mut b = reader(80, 24);
    let link = "runbook: https://wiki.example/runbook/with/a/long/path/that/does/not/fit";
    let first = "**Deploy** at _noon_:\n- `make release`\n> who watches?";
    b.say(1, BOB, 1, &[first, link, &long_text(30)]);
    b.keys("ctrl+o");
    expect(
        &b.screen(),
        "
 alice@west          │ bob
                     ├ bob ───────────────────────────── Mon 23 Nov 2026 14:02 ─
 PEOPLE              │   **Deploy** at _noon_:
>1 bob               │   - `make release`
                     │   > who watches?
                     │   runbook:
                     │https://wiki.example/runbook/with/a/long/path/that/does/no
                     │t/fit
                     │   line 1
                     │   line 2
                     │   line 3
                     │   line 4
                     │   line 5
                     │   line 6
                     │   line 7
                     │   line 8
                     │   line 9
                     │   line 10
                     │   line 11
                     │   line 12
                     │   ▸ 18 more lines · enter shows them
─ bob 14:02: read · ctrl+o menu · alt+t thread · alt+r quotes ──────────────────
 connected                                                              F1 help
 SELECT · ↑ ↓ move · typing or Esc returns to writing",
    );
    b.keys("enter");
    assert!(b.screen().contains("line 19") && !b.screen().contains("more lines"), "{}", b.screen());
    b.keys("enter up alt+c");
    assert_eq!(copied(&mut b), ["https://wiki.example/runbook/with/a/long/path/that/does/not/fit"]);
}

/// The bare view shows texts as written and without side columns, for selecting with the mouse.
#[test]
fn bare_view_at_120x40() {
    let mut b = reader(120, 40);
    let link = format!("**see** https://example.org/{}", "0123456789".repeat(13));
    b.say(1, BOB, 1, &[&link]);
    b.say(1, ALICE, 2, &["thanks"]);
    b.keys("end");
    let before = b.screen();
    b.keys("f5");
    let screen = b.screen();
    let rows: Vec<&str> = screen.lines().collect();
    assert!(rows[2..29].iter().all(|row| row.is_empty()), "{screen}");
    expect(
        &rows[29..].join("\n"),
        "
 Start of your conversation with bob
 ────────────────────────────────────────────────── Mon 23 Nov 2026 ───────────────────────────────────────────────────
bob 14:02
**see**
https://example.org/0123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789
012345678901234567890123456789
alice 14:02 ✓
thanks
─ The mouse now selects text alone. F5 brings the rest back ────────────────────────────────────────────────────────────
 connected                                                                                                      F1 help
>",
    );
    b.keys("f5");
    assert_eq!(b.screen(), before);
}

#[test]
fn a_message_is_copied_as_it_was_written() {
    let mut b = reader(80, 24);
    b.say(1, BOB, 1, &["**a** \x1b[201~`b`\r\n\tc\n", "last"]);
    b.keys("ctrl+o up alt+y");
    assert_eq!(copied(&mut b), ["**a** [201~`b`\n\tc"]);
    assert_eq!(b.flash(), "Copied 2 lines");
    b.keys("esc /copy enter /copy_2 enter /copy_7 enter");
    assert_eq!(copied(&mut b), ["last", "**a** [201~`b`\n\tc"]);
    assert_eq!((b.flash(), b.text()), ("There is no such message here", "/copy 7"));
}

#[test]
fn links_open_only_by_a_key_and_only_if_they_are_what_they_seem() {
    let mut b = reader(80, 24);
    let hidden = "https://example.org/\u{202e}gpj.exe";
    b.say(1, BOB, 1, &["none: file:///etc/passwd", hidden, "http://a.example/1 https://b.example"]);
    assert!(opened(&b).is_empty());
    b.keys("ctrl+o alt+c alt+c alt+o");
    assert_eq!(opened(&b), ["https://b.example"]);
    assert_eq!(b.flash(), "Opening https://b.example");
    assert_eq!(copied(&mut b), ["http://a.example/1", "https://b.example"]);
    b.keys("ctrl+o up alt+o");
    assert!(b.flash().contains("has hidden characters"), "{}", b.flash());
    b.keys("up alt+o alt+c");
    assert_eq!(b.flash(), "That message has no link");
    assert!(opened(&b).is_empty() && copied(&mut b).is_empty());
    b.keys("esc /open_2 enter");
    assert_eq!(opened(&b), ["http://a.example/1"]);
}

#[test]
fn typing_ends_a_selection() {
    let mut b = reader(80, 24);
    b.keys("ctrl+o");
    assert_eq!(b.flash(), "No messages here");
    b.say(1, BOB, 1, &["one", "two", "three"]);
    b.keys("dra ctrl+o ft ctrl+o up up up up");
    let selected =
        |b: &Bench| b.model.chats.current().unwrap().selected().map(|selection| selection.at);
    assert_eq!((selected(&b), b.text()), (Some(At::Committed(Seq(1))), "draft"));
    b.keys("f1");
    assert!(b.screen().contains("Selected message (Ctrl+O)"), "{}", b.screen());
    b.keys("esc ctrl+o up up down");
    assert_eq!(selected(&b), Some(At::Committed(Seq(2))));
    b.keys("esc y");
    assert_eq!((selected(&b), b.text()), (None, "drafty"));
    b.keys("ctrl+o");
    b.msg(Msg::Paste("!".into()));
    assert_eq!((selected(&b), b.text()), (None, "drafty!"));
}

#[test]
fn the_selected_message_stays_in_view() {
    let mut b = reader(80, 24);
    let all: Vec<String> = (1..=60).map(|n| format!("message {n}.")).collect();
    b.say(1, BOB, 1, &all.iter().map(String::as_str).collect::<Vec<_>>());
    b.keys("ctrl+o");
    for n in (1..60).rev() {
        b.keys("up");
        assert!(b.screen().contains(&format!("message {n}.")), "{n}: {}", b.screen());
    }
    assert!(b.screen().contains("message 18."), "the view moves as little as it can");
    b.keys("pgdn pgdn");
    assert!(b.screen().contains("message 21."), "{}", b.screen());
    b.keys("end");
    assert!(b.screen().contains("message 60."), "{}", b.screen());
    assert_eq!(b.model.chats.current().unwrap().viewport.scroll, Scroll::Bottom);
}

#[test]
fn the_state_is_shown_in_words() {
    let mut b = reader(80, 24);
    let state = |b: &Bench| hint(b).split(" · ").next().unwrap().to_owned();
    b.queue(1, 1, "up");
    b.keys("ctrl+o");
    assert_eq!(state(&b), "alice 14:02: waits on this machine");
    b.refuse(1, Refusal::NotMember);
    b.keys("alt+n esc ctrl+o alt+x enter");
    b.assert_requested(&requests::Retry(vec![LocalId(1)]));
    b.assert_requested(&requests::Withdraw(vec![LocalId(1)]));
    b.queue(1, 1, "up");
    b.commit(1, 1, 1);
    b.keys("ctrl+o");
    b.after(9_000);
    for (delivered, read, words) in
        [(0, 0, "saved by most servers"), (1, 0, "delivered"), (1, 1, "read")]
    {
        b.mark(1, BOB, delivered, read);
        assert_eq!(state(&b), format!("alice 14:02: {words}"));
    }
}

#[test]
fn only_known_details_are_shown() {
    let mut b = reader(120, 40);
    b.say(1, BOB, 1, &["one", "two"]);
    b.keys("ctrl+o up alt+i esc ctrl+o alt+i");
    let inspect = |seq| requests::Inspect { conversation: conversation(1), seq: Seq(seq) };
    b.assert_requested(&inspect(2));
    let id = run(1, BOB, 1, &["one", "two"]).id(1);
    let joined = |b: &Bench| b.screen().replace(['\n', '│'], " ");
    let squeezed = |text: String| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let details = format!("~ bob/2 · 23 Nov 2026 14:02:01 · read · ID {id} ~ asking the servers …");
    assert!(squeezed(joined(&b)).contains(&details), "{}", b.screen());
    let saved = Saved {
        index: Some(LogIndex(48)),
        on: vec![NodeId(1), NodeId(3)],
        servers: 3,
        ..Saved::default()
    };
    b.answer_to(&inspect(1), Saved::default());
    assert!(b.screen().contains("asking the servers"), "an answer for another message");
    b.answer_to(&inspect(2), saved);
    assert!(b.screen().contains("~ log index 48 · on n1 n3 of 3 servers"), "{}", b.screen());
    b.keys("up");
    assert!(!b.screen().contains("log index"), "{}", b.screen());
}

#[test]
fn going_to_a_message_loads_what_surrounds_it() {
    let mut b = Bench::new(80, 24, 1_000_000);
    let serve = |b: &mut Bench, asked: &mut Vec<(u64, u64)>| loop {
        let Some(page) = b.take_requested::<requests::History>().pop() else { return };
        let (from, to) = (page.from.0, page.to.0);
        asked.push((from, to));
        let texts: Vec<String> = (from..=to).map(|n| format!("message {n}.")).collect();
        let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
        b.answer::<requests::History>(Ok(vec![run(1, BOB, from, &texts)]));
    };
    let mut asked = Vec::new();
    b.keys("/go_bob/500000 enter");
    serve(&mut b, &mut asked);
    assert!(asked.contains(&(499_950, 500_049)), "{asked:?}");
    assert!(asked.len() < 5, "{asked:?}");
    let selected = b.model.chats.current().unwrap().selected().map(|selection| selection.at);
    assert_eq!(selected, Some(At::Committed(Seq(500_000))));
    for n in [499_997, 500_000, 500_003] {
        assert!(b.screen().contains(&format!("message {n}.")), "{}", b.screen());
    }
    b.keys("ddr");
    assert_eq!(b.text(), "ddr", "typed characters are no commands for a message that was found");
    b.keys("ctrl+u /go_500000 enter");
    serve(&mut b, &mut asked);
    b.keys("ctrl+o alt+r");
    assert!(b.screen().contains("message 500000"), "{}", b.screen());
    assert_eq!(b.text(), "", "Alt+R types nothing");
    b.keys("esc ctrl+u /go_1000001 enter");
    assert_eq!(b.flash(), "You cannot see message 1000001 of bob");
}

#[test]
fn emoji_are_typed_by_name() {
    let mut b = reader(80, 24);
    b.keys("launch_:rocket:");
    assert_eq!(b.text(), "launch 🚀");
    b.keys("ctrl+_");
    assert_eq!(b.text(), "launch :rocket:");
    b.keys("ctrl+u :rocke tab");
    assert_eq!(b.text(), "🚀");
    b.keys("ctrl+u :rock tab tab enter");
    assert_eq!(b.sent(), Vec::<String>::new(), "enter chooses");
    assert!(!b.text().contains(':') && b.text().ends_with(' '), "{:?}", b.text());
    b.keys("ctrl+u at_10:30:15_std::io::x");
    assert_eq!(b.text(), "at 10:30:15 std::io::x");
    b.say(1, BOB, 1, &["up 🚀"]);
    b.keys("ctrl+u /emoji enter");
    assert!(b.screen().contains("up :rocket:"), "{}", b.screen());
}

#[test]
fn tab_lets_the_user_choose_and_esc_brings_back_what_was_typed() {
    let mut b = reader(80, 24);
    b.keys("/re tab tab");
    assert_eq!(b.text(), "/react");
    assert!(b.screen().contains("│ /retry"), "{}", b.screen());
    b.keys("down down down down down");
    assert_eq!(b.text(), "/retry");
    b.keys("esc");
    assert_eq!((b.text(), b.model.overlays.choice().is_some()), ("/re", false));
    b.keys("tab up x");
    assert_eq!((b.text(), b.model.overlays.choice().is_some()), ("/retryx", false));
}

#[test]
fn the_editor_takes_the_text_and_brings_it_back() {
    let mut b = reader(80, 24);
    b.keys("draft ctrl+x");
    assert!(b.effects.contains(&Effect::Compose("draft".into())));
    b.say(1, BOB, 1, &["meanwhile"]);
    b.after(READ_AFTER_MS);
    assert_eq!(b.model.chats.unread(), 1, "nobody sees the screen");
    b.msg(Msg::Composed(Ok("a longer\n\x1bdraft\n".into())));
    assert_eq!((b.sent(), b.text()), (vec![], "a longer\ndraft"));
    b.keys("ctrl+x");
    b.msg(Msg::Composed(Err("vi cannot be started".into())));
    assert_eq!((b.text(), b.flash()), ("a longer\ndraft", "vi cannot be started"));
}

#[test]
fn a_text_too_long_for_a_message_can_be_sent_and_read_as_one() {
    let mut b = reader(80, 24);
    let text = (0..3_000).map(|n| format!("{n} some output")).collect::<Vec<_>>().join("\n");
    b.msg(Msg::Paste(text.clone()));
    b.keys("enter tab");
    let sent = b.sent();
    assert_eq!((sent.len(), b.text()), (4, ""));
    b.say(1, BOB, 1, &sent.iter().map(String::as_str).collect::<Vec<_>>());
    let screen = b.screen();
    assert!(screen.contains("  [1/4]") && screen.contains("  [4/4]"), "{screen}");
    b.keys("ctrl+o up alt+y");
    assert_eq!(copied(&mut b), [text]);
}

#[test]
fn marks_are_styles_and_none_looks_like_the_program() {
    for theme in ["dark", "light", "auto", "mono", "plain"] {
        let mut b = reader(80, 24);
        b.theme = Theme::choose(Some(theme), |_| None).unwrap();
        b.say(1, BOB, 1, &["**b** _i_ `c`", "> _q_"]);
        let buf = b.draw();
        let y = rows(&buf).iter().position(|row| row.contains("**b** _i_ `c`")).unwrap();
        // The texts begin in column 25.
        let style = |x: u16, row| buf[(25 + x, u16::try_from(y + row).unwrap())].style();
        assert!(style(2, 0).add_modifier.contains(Modifier::BOLD), "{theme}");
        let plain = style(5, 0);
        assert!(style(7, 0) != plain && style(11, 0) != plain, "{theme}");
        let dim = plain.patch(b.theme.style(Role::Dim));
        for x in [0, 4, 6, 10] {
            let seen = style(x, 0);
            assert_eq!((seen.fg, seen.add_modifier), (dim.fg, dim.add_modifier), "{theme}: {x}");
        }
        let system = b.theme.style(Role::System);
        for (x, row) in [(0, 0), (2, 0), (7, 0), (11, 0), (0, 1), (3, 1)] {
            let seen = style(x, row);
            let is_system =
                seen.fg == system.fg.or(plain.fg) && seen.add_modifier == system.add_modifier;
            assert!(!is_system, "{theme}: {x}, {row}");
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn hostile_texts_are_selected_copied_and_inspected_without_effect() {
    for (name, text) in texts() {
        let mut b = reader(80, 24);
        b.say(1, BOB, 1, &["calm", &text]);
        for keys in ["ctrl+o", "enter", "alt+i", "alt+c", "ctrl+o", "alt+o", "alt+y", "f5", "up"] {
            b.keys(keys);
            for cell in b.draw().content() {
                assert!(!cell.symbol().contains(acts), "{name} {keys}: {cell:?}");
            }
        }
        for text in copied(&mut b) {
            let acts = text.chars().find(|c| c.is_control() && !matches!(c, '\n' | '\t'));
            assert_eq!(acts, None, "{name}");
        }
    }
}

#[test]
fn the_editor_keeps_the_terminal_although_the_client_has_failed() {
    let mut b = Bench::cold(80, 24);
    b.keys("draft ctrl+x");
    let failed = Connection::Failed(ClientError::PasswordNeeded);
    b.tell(ClientEvent::Connection(failed));
    assert!(matches!(next(&b.model, false, false), LoopStep::Continue));
    b.msg(Msg::Composed(Ok("a longer draft".into())));
    assert!(matches!(next(&b.model, false, false), LoopStep::End(Some(_))));
    assert_eq!(b.text(), "a longer draft");
}
