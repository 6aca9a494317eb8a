//! The timeline: delivery states, unread messages, scrolling, pages of history and failovers.

use super::*;
use crate::chat::model::{MessageState, Scroll};
use crate::theme::Role;

fn history(b: &Bench) -> Vec<(u64, u64, bool)> {
    b.requested::<requests::History>().iter().map(|it| (it.from.0, it.to.0, it.current)).collect()
}

fn marks(b: &Bench) -> Vec<u64> {
    let marks = b.effects.iter().filter_map(|effect| match effect {
        Effect::Mark { read, .. } => Some(read.0),
        _ => None,
    });
    marks.collect()
}

/// Answers all requests for history.
fn serve(b: &mut Bench, asked: &mut Vec<(u64, u64)>) {
    loop {
        let pages = history(b);
        b.effects.clear();
        if pages.is_empty() {
            return;
        }
        for (from, to, _) in pages {
            asked.push((from, to));
            let texts: Vec<String> = (from..=to).map(|n| format!("message {n}")).collect();
            let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
            b.answer::<requests::History>(Ok(vec![run(1, BOB, from, &texts)]));
        }
    }
}

#[test]
fn an_own_message_advances_from_queued_to_read() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n");
    b.queue(1, 1, "ladder");
    for (step, (text, role)) in [
        (" . ladder", Role::Queued),
        (" ✓ ladder", Role::Committed),
        ("✓✓ ladder", Role::Delivered),
        ("✓✓ ladder", Role::Read),
    ]
    .into_iter()
    .enumerate()
    {
        match step {
            0 => {}
            1 => b.commit(1, 1, 1),
            2 => b.mark(1, BOB, 1, 0),
            _ => b.mark(1, BOB, 1, 1),
        }
        let buf = b.draw();
        let all = rows(&buf);
        let y = all.iter().position(|row| row.contains(text));
        let y = y.unwrap_or_else(|| panic!("{text}:\n{}", all.join("\n")));
        let style = b.theme.style(role);
        let cell = &buf[(23, u16::try_from(y).unwrap())];
        assert_eq!(Some(cell.fg), style.fg, "{text} {role:?}");
        assert_eq!(cell.modifier, style.add_modifier, "{text} {role:?}");
    }
}

#[test]
fn without_colour_letters_show_the_states() {
    let mut b = Bench::new(80, 24, 0);
    b.theme = Theme::choose(Some("mono"), |_| None).unwrap();
    b.keys("ctrl+n");
    b.queue(1, 1, "one");
    b.queue(1, 2, "two");
    b.commit(1, 1, 1);
    let has = |b: &Bench, text: &str| assert!(b.screen().contains(text), "{}", b.screen());
    has(&b, " c one");
    has(&b, " . two");
    b.mark(1, BOB, 1, 0);
    has(&b, " d one");
    b.mark(1, BOB, 1, 1);
    has(&b, " r one");
}

#[test]
fn committed_never_shows_before_the_cluster_says_so() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n");
    b.queue(1, 1, "a");
    b.mark(1, BOB, 9, 9);
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.ready(3);
    assert!(b.screen().contains(" . a\n"), "{}", b.screen());
    assert_eq!(b.model.chats.unsent(), UnsentCounts { waiting: 1, failed: 0 });
}

#[test]
fn the_first_message_makes_the_conversation() {
    let mut b = Bench::cold(80, 24);
    b.ready(2);
    b.keys("/msg_bob_hi enter");
    let found =
        rustchat_client_core::FoundUser { user: user(BOB), name: "bob".into(), conversation: None };
    b.answer::<requests::Lookup>(Ok(found));
    b.write(Recipient::Named("bob".into()), 1, "hi");
    b.commit(7, 1, 1);
    b.say(7, ALICE, 1, &["hi"]);
    b.talk(7, &[ALICE, BOB], 1, 0);
    assert_eq!(b.model.chats.len(), 1);
    assert_eq!(b.model.chats.unread(), 0, "an own message is not unread");
    assert_eq!(b.screen().matches(" hi\n").count(), 1, "{}", b.screen());
    let to = Recipient::Known(Target::Conversation(conversation(7)));
    assert_eq!(b.model.chats.current().unwrap().recipient(), Some(to));
}

#[test]
fn unread_counts_others_above_the_own_mark() {
    let mut b = Bench::cold(80, 24);
    b.ready(2);
    b.talk(1, &[ALICE, BOB], 10, 4);
    assert_eq!(b.model.chats.unread(), 6);
    b.say(1, BOB, 5, &["a", "b"]);
    b.say(1, ALICE, 7, &["mine"]);
    assert_eq!(b.model.chats.unread(), 5);
    b.say(1, ALICE, 7, &["mine"]);
    assert_eq!(b.model.chats.unread(), 5, "a repeat changes nothing");
    b.mark(1, ALICE, 6, 6);
    assert_eq!(b.model.chats.unread(), 3, "read on another device");
    b.mark(1, ALICE, 6, 5);
    assert_eq!(b.model.chats.unread(), 3, "marks only move forward");
    b.mark(1, ALICE, 10, 10);
    assert_eq!(b.model.chats.unread(), 0);
}

/// Time after which the end of a conversation counts as read, in milliseconds.
const READ_AFTER_MS: u64 = 1_500;

#[test]
fn read_is_reported_only_when_the_user_sees_the_end() {
    let mut b = Bench::new(80, 24, 0);
    b.say(1, BOB, 1, &["one"]);
    assert_eq!(marks(&b), [0u64; 0], "not open");
    b.keys("ctrl+n");
    b.after(READ_AFTER_MS);
    assert_eq!(marks(&b), [1]);
    b.msg(Msg::Focus(false));
    b.say(1, BOB, 2, &["two"]);
    b.after(READ_AFTER_MS);
    assert_eq!(marks(&b), [1], "not focused");
    assert!(b.screen().contains("── 1 new ──"), "{}", b.screen());
    b.msg(Msg::Focus(true));
    b.after(READ_AFTER_MS);
    assert_eq!(marks(&b), [1, 2]);
    b.keys("f1");
    b.say(1, BOB, 3, &["three"]);
    b.after(READ_AFTER_MS);
    assert_eq!(marks(&b), [1, 2], "behind the help");
    b.keys("esc");
    b.after(READ_AFTER_MS);
    assert_eq!(marks(&b), [1, 2, 3]);
    let texts = vec!["word"; 40];
    b.say(1, BOB, 4, &texts);
    assert_eq!(marks(&b), [1, 2, 3], "the user may have left");
    b.keys("end");
    assert_eq!(marks(&b), [1, 2, 3, 43], "at once with the next key");
    b.keys("pgup");
    b.say(1, BOB, 44, &["below"]);
    b.after(READ_AFTER_MS);
    assert_eq!(marks(&b).len(), 4, "scrolled up");
    b.msg(Msg::Resize(39, 24));
    b.keys("ctrl+end");
    b.after(READ_AFTER_MS);
    assert_eq!(marks(&b).len(), 4, "too small to see anything");
    b.msg(Msg::Resize(80, 24));
    b.after(READ_AFTER_MS);
    assert_eq!(marks(&b).last(), Some(&44));
}

#[test]
fn passing_by_is_not_reading() {
    let mut b = Bench::new(80, 24, 0);
    b.talk(2, &[ALICE, 3], 0, 0);
    b.talk(3, &[ALICE, 4], 0, 0);
    for (n, who) in [(1, BOB), (2, 3), (3, 4)] {
        b.say(n, who, 1, &["unread"]);
    }
    for key in ["tab", "tab", "tab", "ctrl+n", "ctrl+n", "alt+1", "alt+2", "ctrl+p"] {
        b.keys(key);
        b.after(READ_AFTER_MS - 1);
        assert_eq!((marks(&b).len(), b.model.chats.unread()), (0, 3), "{key}");
    }
    // A window that has focus only briefly does not count as read.
    b.msg(Msg::Focus(false));
    b.msg(Msg::Focus(true));
    b.after(READ_AFTER_MS - 1);
    assert_eq!(marks(&b).len(), 0);
    b.keys("h");
    assert_eq!((marks(&b).len(), b.model.chats.unread()), (1, 2), "somebody answers");
    b.keys("tab");
    b.after(READ_AFTER_MS);
    assert_eq!((marks(&b).len(), b.model.chats.unread()), (1, 2), "the text was completed");
    b.keys("ctrl+u tab");
    b.after(READ_AFTER_MS);
    assert_eq!((marks(&b).len(), b.model.chats.unread()), (2, 1), "somebody stays");
}

#[test]
fn without_focus_events_only_a_key_after_a_direct_message_counts() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n");
    b.after(59_000);
    b.say(1, BOB, 1, &["one"]);
    // It rings first.
    b.after(500);
    b.after(250);
    assert_eq!(marks(&b), [0u64; 0], "the user may have left");
    b.after(2_000);
    b.say(1, BOB, 2, &["two"]);
    assert_eq!(marks(&b), [0u64; 0], "nobody is there");
    b.keys("x");
    assert_eq!(marks(&b), [2]);
}

#[test]
fn many_unread_open_at_the_first_of_them() {
    let mut b = Bench::new(80, 24, 0);
    let texts: Vec<String> = (1..=60).map(|n| format!("message {n}.")).collect();
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    b.say(1, BOB, 1, &texts);
    b.keys("tab");
    let screen = b.screen();
    assert!(screen.contains("── 60 new ──") && screen.contains("message 1."), "{screen}");
    assert_eq!(b.model.chats.unread(), 60, "nothing counts as read yet");
    assert!(screen.contains("↓ 44 new"), "{screen}");
    for _ in 0..4 {
        b.keys("pgdn");
    }
    assert_eq!((b.model.chats.unread(), marks(&b)), (0, vec![60]));
    b.keys("f6");
    assert!(b.screen().contains("── 60 new ──"), "{}", b.screen());
}

#[test]
fn many_unread_open_at_the_first_of_them_also_before_they_have_arrived() {
    let mut b = Bench::new(80, 24, 0);
    b.talk(1, &[ALICE, BOB], 60, 0);
    b.keys("tab");
    b.say(1, BOB, 1, &["the first"]);
    b.say(1, BOB, 2, &["a later one"; 59]);
    assert!(b.screen().contains("the first"), "{}", b.screen());
    assert_eq!(b.model.chats.unread(), 60);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_client_with_nothing_pages_back_through_five_thousand() {
    let mut b = Bench::new(80, 24, 5_000);
    let mut asked = Vec::new();
    b.keys("ctrl+n");
    assert_eq!(history(&b), [(4_901, 5_000, true)], "the newest page is a quorum read");
    serve(&mut b, &mut asked);
    for _ in 0..400 {
        let before = b.screen();
        b.keys("pgup");
        serve(&mut b, &mut asked);
        if before.contains("message 1\n") {
            break;
        }
    }
    assert!(b.screen().contains("Start of your conversation with bob"), "{}", b.screen());
    assert_eq!(b.model.chats.current().unwrap().messages.len(), 5_000);
    assert!(asked.iter().all(|(from, to)| to - from < 100), "pages of at most a hundred");
    assert_eq!(asked.len(), 50, "each page once");
    assert_eq!(b.model.chats.unread(), 0);
}

#[test]
fn going_to_the_first_message_loads_from_there_and_not_everything() {
    let mut b = Bench::new(80, 24, 1_000_000);
    let mut asked = Vec::new();
    b.keys("ctrl+n");
    serve(&mut b, &mut asked);
    asked.clear();
    b.keys("ctrl+home");
    serve(&mut b, &mut asked);
    assert_eq!(asked, [(1, 100)]);
    let screen = b.screen();
    assert!(screen.contains("Start of your conversation with bob"), "{screen}");
    assert!(screen.contains("message 15"), "{screen}");
    for _ in 0..10 {
        b.keys("pgdn");
        serve(&mut b, &mut asked);
    }
    assert!(asked.contains(&(101, 200)) && asked.contains(&(201, 300)), "{asked:?}");
    assert!(b.model.chats.current().unwrap().messages.len() < 1_000);
    b.keys("ctrl+end");
    assert!(b.screen().contains("message 1000000"), "{}", b.screen());
}

#[test]
fn a_page_that_fails_is_asked_for_again_later() {
    let mut b = Bench::new(80, 24, 300);
    b.keys("ctrl+n");
    let fail = |b: &mut Bench| {
        b.effects.clear();
        b.answer::<requests::History>(Err(rustchat_client_core::ClientError::Timeout));
    };
    fail(&mut b);
    assert_eq!(history(&b), [], "not at once");
    b.after(1_000);
    assert_eq!(history(&b), [(201, 300, false)], "without a quorum the server alone will do");
    fail(&mut b);
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.after(5_000);
    assert_eq!(history(&b), [], "not while there is no server");
    assert!(b.screen().contains("300 messages not loaded"), "{}", b.screen());
    b.ready(3);
    assert_eq!(history(&b), [(201, 300, true)]);
}

#[test]
fn the_view_stays_put_when_messages_come_and_pages_load() {
    let mut b = Bench::new(80, 24, 400);
    let mut asked = Vec::new();
    b.keys("ctrl+n");
    serve(&mut b, &mut asked);
    b.keys("pgup pgup pgup");
    let right = |row: &String| row.chars().skip(22).collect::<String>();
    let timeline = |b: &Bench| rows(&b.draw())[1..20].iter().map(right).collect::<Vec<_>>();
    let before = timeline(&b);
    for n in 0..50 {
        b.say(1, BOB, 401 + n, &["new\nand long"]);
        assert_eq!(timeline(&b), before, "after {n}");
    }
    assert!(b.screen().contains("↓ 50 new"), "{}", b.screen());
    serve(&mut b, &mut asked);
    assert_eq!(timeline(&b), before, "after older pages came");
    b.keys("end");
    assert_eq!(b.model.chats.current().unwrap().viewport.scroll, Scroll::Bottom);
    assert!(!b.screen().contains('↓'), "{}", b.screen());
    b.say(1, BOB, 451, &["followed"]);
    assert!(b.screen().contains("followed"), "{}", b.screen());
}

#[test]
fn scrolling_up_and_down_comes_back_to_the_same_rows() {
    let mut b = Bench::new(80, 24, 0);
    let texts: Vec<String> = (1..=80).map(|n| format!("{n}\n").repeat(1 + n % 4)).collect();
    let texts: Vec<&str> = texts.iter().map(|t| t.trim_end()).collect();
    b.keys("ctrl+n");
    b.say(1, BOB, 1, &texts);
    b.keys("pgup pgup");
    let before = b.screen();
    b.keys("shift+up shift+up shift+up pgup pgdn shift+down shift+down shift+down");
    assert_eq!(b.screen(), before);
    b.keys("ctrl+home");
    assert!(b.screen().contains("Start of your conversation with bob"), "{}", b.screen());
    b.keys("pgup shift+up");
    assert!(b.screen().contains("Start of your conversation with bob"), "{}", b.screen());
    for _ in 0..20 {
        b.keys("pgdn");
    }
    assert_eq!(b.model.chats.current().unwrap().viewport.scroll, Scroll::Bottom);
}

#[test]
fn a_failover_is_one_notice_and_not_a_message() {
    let mut b = Bench::new(170, 24, 0);
    b.keys("ctrl+n");
    b.say(1, BOB, 1, &["before"]);
    let why = "connection reset".into();
    b.tell(ClientEvent::Connection(Connection::Waiting { retry_ms: 400, why }));
    b.after(1_300);
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.ready(3);
    b.cluster(None, 8, 2);
    b.after(200);
    b.cluster(Some(3), 8, 2);
    let text = "~ connection to server 2 lost · connected to server 3 after 1.3s · server 1 no";
    let buf = b.draw();
    let all = rows(&buf);
    let y = all.iter().position(|row| row.contains(text));
    let y = y.unwrap_or_else(|| panic!("{}", all.join("\n")));
    assert!(
        all[y].ends_with("longer leads · server 3 leads after at least 0.2s"),
        "{}",
        all.join("\n")
    );
    let style = b.theme.style(Role::System);
    let cell = &buf[(25, u16::try_from(y).unwrap())];
    assert_eq!((cell.symbol(), Some(cell.fg), cell.modifier), ("~", style.fg, style.add_modifier));
    b.say(1, BOB, 2, &["after"]);
    b.cluster(Some(1), 9, 3);
    assert_eq!(b.screen().matches('~').count(), 2, "a new story after a message");
}

#[test]
fn a_regained_quorum_is_reported() {
    let mut b = Bench::new(100, 24, 0);
    b.keys("ctrl+n");
    b.cluster(Some(1), 8, 1);
    b.after(12_300);
    b.cluster(Some(1), 8, 2);
    let parts = &b.model.chats.current().unwrap().notices[0].parts;
    assert_eq!(parts[0], "no majority: 1 of 3 servers up; new messages wait here");
    assert_eq!(parts[1], "2 of 3 servers are up again after at least 12.3s");
}

#[test]
fn a_flapping_cluster_does_not_fill_the_screen() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n");
    for term in 9..60 {
        b.cluster(None, term, 3);
        b.cluster(Some(u32::try_from(term % 3 + 1).unwrap()), term, 3);
    }
    let notices = &b.model.chats.current().unwrap().notices;
    assert_eq!(notices.len(), 1);
    assert!(notices[0].parts.len() <= 6, "{notices:?}");
}

#[test]
fn the_first_login_adds_no_notice() {
    let mut b = Bench::cold(80, 24);
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.ready(2);
    b.cluster(Some(1), 3, 3);
    b.talk(1, &[ALICE, BOB], 0, 0);
    b.keys("ctrl+n");
    assert!(!b.screen().contains('~'), "{}", b.screen());
}

#[test]
fn conversations_that_arrive_during_the_login_have_the_right_name() {
    let mut b = Bench::cold(80, 24);
    b.cluster(Some(1), 3, 3);
    b.talk(1, &[ALICE, BOB], 2, 1);
    b.say(1, BOB, 2, &["hi"]);
    b.ready(2);
    assert_eq!((b.model.chats[0].title.as_str(), b.model.chats.unread()), ("bob", 1));
    assert_eq!(b.model.chats[0].peer, Some(user(BOB)));
}

#[test]
fn states_need_every_other_member() {
    let mut b = Bench::new(80, 24, 0);
    b.talk(2, &[ALICE, BOB, 3], 5, 0);
    b.mark(2, BOB, 5, 5);
    let state = |b: &Bench| b.model.chats[1].state(b.model.me, Seq(4));
    assert_eq!(state(&b), MessageState::Committed);
    b.mark(2, 3, 4, 2);
    assert_eq!(state(&b), MessageState::Delivered);
    b.mark(2, 3, 4, 4);
    assert_eq!(state(&b), MessageState::Read);
}

#[test]
fn memory_stays_bounded_and_evicted_messages_are_reloaded() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n");
    b.after(READ_AFTER_MS);
    let texts = vec!["word"; 500];
    for page in 0..50 {
        b.say(1, BOB, 1 + page * 500, &texts);
    }
    let loaded = b.model.chats.current().unwrap().messages.len();
    assert!(loaded <= 20_000, "{loaded}");
    b.keys("end");
    assert_eq!(b.model.chats.unread(), 0);
    b.keys("ctrl+home");
    assert_eq!(history(&b).len(), 1, "{:?}", b.effects.last());
}

#[test]
fn edits_and_reactions_are_shown_with_their_message() {
    let mut b = Bench::new(80, 24, 0);
    b.say(1, BOB, 1, &["deploy is aut", "wrong window"]);
    let id = |seq| run(1, BOB, seq, &[]).id(0);
    for (seq, from, body) in [
        (3, BOB, Body::edit("deploy is out", id(1))),
        (4, ALICE, Body::reaction("+1", id(1))),
        (5, BOB, Body::reaction("oops", id(1))),
        (6, BOB, Body::deletion(id(5))),
        (7, BOB, Body::deletion(id(2))),
        // Nobody edits the messages of others.
        (8, ALICE, Body::edit("forged", id(1))),
        (9, ALICE, Body::reply("great", id(1))),
    ] {
        b.tell(ClientEvent::Messages(Run { bodies: vec![body], ..run(1, from, seq, &[]) }));
    }
    assert_eq!(b.model.chats.unread(), 1);
    b.keys("ctrl+n");
    let screen = b.screen();
    for text in [
        "  deploy is out  edited [+1 1] 1 reply\n",
        "  (deleted)\n",
        "✓ > bob: deploy is out\n",
        "great\n",
    ] {
        assert!(screen.contains(text), "{text}{screen}");
    }
    for text in ["aut", "wrong", "forged", "oops"] {
        assert!(!screen.contains(text), "{text}\n{screen}");
    }
}

#[test]
fn a_warning_precedes_its_messages_and_is_shown_once_below_them() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n");
    b.queue(1, 1, "first");
    b.queue(1, 2, "second");
    for number in [1, 2] {
        b.tell(ClientEvent::Warning("bob is disabled".into()));
        b.commit(1, number, number);
    }
    let screen = b.screen();
    assert_eq!(screen.matches("bob is disabled").count(), 1, "{screen}");
    assert!(screen.find("second").unwrap() < screen.find("disabled").unwrap(), "{screen}");
}

#[test]
fn a_warning_is_shown_to_a_user_who_has_scrolled_up() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+n");
    for number in 1..=100 {
        b.queue(1, number, "text");
        b.commit(1, number, number);
    }
    b.screen();
    b.keys("pgup pgup");
    b.tell(ClientEvent::Warning("your push subscription has ended".into()));
    let screen = b.screen();
    assert_eq!(screen.matches("subscription has ended").count(), 1, "{screen}");
}
