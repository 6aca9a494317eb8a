//! The search over the timeline, and exports.

use super::*;
use crate::chat::effect::SearchEffect;
use crate::chat::settings::Clock;
use crossterm::event::{MouseButton, MouseEvent, MouseEventKind};
use rustchat_client_core::export::ExportRequest;
use rustchat_client_core::export::transcript::ExportFormat;
use rustchat_client_core::{Connection, SearchError, SearchPart, SearchQuery};
use rustchat_wire::message::{FoundRoom, Person};

const DAY_MS: u64 = 86_400_000;

/// The number of the last search, and its words.
fn asked(b: &Bench) -> Option<(u32, Vec<String>)> {
    b.effects.iter().rev().find_map(|effect| match effect {
        Effect::Search(SearchEffect::Start { number, query }) => {
            Some((*number, query.words.clone()))
        }
        _ => None,
    })
}

fn answer(b: &mut Bench, part: SearchPart) {
    let (number, _) = asked(b).unwrap();
    b.msg(Msg::SearchPart { number, part: Ok(part) });
}

fn found(b: &mut Bench, runs: Vec<Run>) {
    answer(
        b,
        SearchPart::Found { runs, back_to_ms: START_MS - DAY_MS, searched: 1, rooms: Vec::new() },
    );
}

/// The part of the screen to the right of the list of conversations.
fn right(b: &Bench) -> Vec<String> {
    let screen = b.screen();
    let rows = screen.lines().map(|row| row.split_once('│').map_or(row, |(_, right)| right));
    rows.map(str::to_owned).collect()
}

#[test]
fn results_have_the_chosen_time_format() {
    let mut b = Bench::new(80, 24, 0);
    b.model.settings.clock = Clock::new("12h").unwrap();
    b.keys("ctrl+s disk enter");
    found(&mut b, vec![run(1, BOB, 5, &["Disk?"])]);
    assert_eq!(right(&b)[2], "> 02:02 PM bob: Disk?");
}

#[test]
fn results_fill_the_timeline_of_a_small_screen() {
    let mut b = Bench::new(80, 24, 0);
    b.tell(ClientEvent::Conversation(room(11, "ops", &[ALICE, BOB, 3], 0, 0)));
    b.keys("ctrl+s");
    assert!(b.screen().contains("from:bob  in:#ops  after:2h  before:2026-12-01"));
    b.keys("disk enter");
    assert_eq!(asked(&b).unwrap().1, ["disk"]);
    let of_room =
        Run { sender_name: "carol".into(), ..run(11, 3, 9, &["the disk of db2 is full"]) };
    found(&mut b, vec![of_room, run(1, BOB, 5, &["Disk?"])]);
    found(&mut b, vec![run(1, ALICE, 4, &["which\ndisk do you mean"])]);
    let rows = right(&b);
    assert_eq!(
        [&rows[..1], &rows[2..6]].concat(),
        [
            " search               Enter opens the message, Esc closes",
            "> 14:02   #ops carol: the disk of db2 is full",
            "  14:02   bob: Disk?",
            "  14:02   bob alice: which disk do you mean",
            "",
        ]
    );
    assert!(rows[20].contains(" 3 found so far, searching before 22 Nov … "), "{}", rows[20]);
    assert_eq!(rows[23], "? disk");
    answer(&mut b, SearchPart::End { searched: 3, more: false });
    assert!(right(&b)[20].contains("─ 3 found ─"), "{}", b.screen());
}

#[test]
fn a_wide_screen_keeps_its_lists_beside_the_results() {
    let mut b = Bench::new(120, 40, 0);
    b.tell(ClientEvent::Conversation(room(11, "ops", &[ALICE, BOB, 3], 0, 0)));
    b.model
        .chats
        .return_to(b.model.chats.iter().find(|chat| chat.room.is_some()).map(|chat| chat.key));
    b.keys("f8 /search_disk enter");
    found(&mut b, (1..=50).rev().map(|seq| run(1, BOB, seq, &["disk full"])).collect());
    let shown = |b: &Bench| right(b).iter().filter(|row| row.contains("disk full")).count();
    assert_eq!(shown(&b), 34);
    let first = b.screen().lines().next().unwrap().to_owned();
    assert!(first.starts_with(" alice") && first.ends_with("│ OWNERS"), "{first}");
    b.keys("pgdn down");
    assert_eq!(shown(&b), 16, "the second page");
    assert!(right(&b)[3].starts_with("> 14:02   bob: disk full"), "{}", b.screen());
}

#[test]
fn enter_opens_the_message_with_those_around_it() {
    let mut b = Bench::new(80, 24, 500);
    b.talk(2, &[ALICE, 3], 0, 0);
    b.keys("alt+2 a_draft ctrl+s disk enter");
    found(&mut b, vec![run(1, BOB, 200, &["disk 200"])]);
    b.keys("enter");
    let id = conversation(1);
    let current = false;
    b.assert_requested(&requests::History {
        conversation: id,
        from: Seq(150),
        to: Seq(249),
        current,
    });
    let texts: Vec<String> = (150..=249).map(|seq| format!("disk {seq}")).collect();
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    b.answer::<requests::History>(Ok(vec![run(1, BOB, 150, &texts)]));
    let rows = right(&b);
    assert!(rows[2].ends_with("disk 194") && rows[8].ends_with("disk 200"), "{}", b.screen());
    b.keys("ctrl+s");
    assert_eq!(b.text(), "disk", "the results are still there");
    assert!(b.screen().contains("> 14:05   bob: disk 200"), "{}", b.screen());
    b.keys("esc alt+2");
    assert_eq!(b.text(), "a draft");
}

#[test]
fn a_closed_or_replaced_search_ends() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+s disk enter esc");
    assert!(b.effects.contains(&Effect::Search(SearchEffect::Stop)));
    found(&mut b, vec![run(1, BOB, 1, &["too late"])]);
    b.keys("f3 s enter");
    let (number, words) = asked(&b).unwrap();
    assert_eq!(words, ["disks"]);
    let part = SearchPart::Found {
        runs: vec![run(1, BOB, 1, &["old"])],
        back_to_ms: 0,
        searched: 1,
        rooms: Vec::new(),
    };
    b.msg(Msg::SearchPart { number: number - 1, part: Ok(part) });
    found(&mut b, Vec::new());
    assert!(b.screen().contains("nothing found so far, searching"), "{}", b.screen());
}

#[test]
fn typing_searches_and_keeps_the_results_until_new_ones_come() {
    let mut b = Bench::new(80, 24, 9);
    b.keys("ctrl+s dis");
    assert_eq!(asked(&b).unwrap().1, ["dis"]);
    found(&mut b, vec![run(1, BOB, 5, &["disco"])]);
    b.keys("'k enter");
    assert_eq!(asked(&b).unwrap().1, ["disk"]);
    assert!(b.screen().contains("bob: disco"), "Enter opens no outdated result: {}", b.screen());
    found(&mut b, vec![run(1, BOB, 4, &["disk"])]);
    assert!(b.screen().contains("bob: disk") && !b.screen().contains("disco"), "{}", b.screen());
    b.keys("_from:");
    assert!(b.model.flash.is_none(), "a half-typed condition is no error");
    b.effects.clear();
    b.keys("ctrl+u");
    assert_eq!(b.effects.first(), Some(&Effect::Search(SearchEffect::Stop)));
    assert!(b.screen().contains("Type words"), "{}", b.screen());
}

#[test]
fn without_a_server_the_loaded_messages_are_searched_until_one_is_back() {
    let mut b = Bench::new(80, 24, 0);
    b.say(1, BOB, 1, &["the dsk", "a disk to delete", "lunch"]);
    b.say(1, ALICE, 4, &["my DÍSK"]);
    let id = |seq| run(1, BOB, seq, &[""]).id(0);
    b.post(1, BOB, 5, vec![Body::edit("the disk", id(1)), Body::deletion(id(2))]);
    b.keys("ctrl+s disk");
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.after(1_000);
    assert!(b.effects.contains(&Effect::Search(SearchEffect::Stop)));
    let texts = |b: &Bench| Vec::from_iter(b.model.search.hits.iter().map(|hit| hit.text.clone()));
    assert_eq!(texts(&b), ["my DÍSK", "the disk"]);
    assert!(b.screen().contains("offline: 2 found on this machine"), "{}", b.screen());
    b.effects.clear();
    b.keys("_from:bob_in:bob");
    assert_eq!((texts(&b), asked(&b)), (vec!["the disk".to_owned()], None));
    b.ready(1);
    assert_eq!(asked(&b).unwrap().1, ["disk"]);
}

#[test]
fn a_server_without_a_leader_may_be_behind_and_lack_rooms() {
    let mut b = Bench::new(100, 24, 0);
    b.tell(ClientEvent::Conversation(room(11, "ops", &[ALICE, BOB], 0, 0)));
    b.keys("/switch_bob enter");
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.cluster(None, 9, 1);
    b.ready(1);
    assert!(b.screen().contains("may be behind, new messages wait"), "{}", b.screen());
    assert!(b.screen().contains("#ops"), "{}", b.screen());
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.cluster(Some(2), 10, 3);
    b.ready(1);
    assert!(!b.screen().contains("#ops"), "{}", b.screen());
}

#[test]
fn a_wrong_query_says_what_to_type_and_stays() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+s before:soon enter");
    assert_eq!(b.flash(), "before: wants a date such as 2026-12-01, or 2h");
    assert_eq!(b.text(), "before:soon");
    b.keys("esc esc /search_from: enter");
    assert_eq!(b.flash(), "from: wants a name such as bob");
    assert_eq!(b.text(), "/search from:");
}

#[test]
fn messages_hidden_by_the_search_stay_unread() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("alt+1 ctrl+s");
    b.say(1, BOB, 1, &["hello"]);
    b.after(5_000);
    let is_read =
        |b: &Bench| b.effects.iter().any(|e| matches!(e, Effect::Mark { read: Seq(1), .. }));
    assert!(!is_read(&b));
    b.keys("esc");
    assert!(is_read(&b));
}

#[test]
fn the_open_conversation_is_exported() {
    let mut b = Bench::new(80, 24, 3);
    b.keys("/export_x.md enter");
    assert_eq!(b.flash(), "Open a conversation with messages first");
    b.keys("ctrl+c alt+1 /export_out_age.json enter");
    let conversation = "bob".to_owned();
    let own_name = "alice".to_owned();
    let from_ms = 0;
    let to_ms = u64::MAX;
    let format = ExportFormat::Json;
    let order = ExportRequest { conversation, own_name, from_ms, to_ms, format };
    b.assert_requested(&requests::Export { order, file: "out age.json".into() });
    b.answer::<requests::Export>(Err("no room".to_owned()));
    assert_eq!(b.flash(), "/export: no room");
}

#[test]
fn beside_long_names_a_result_has_two_rows() {
    let mut b = Bench::new(80, 24, 0);
    for (n, title) in [(11, "incident-2026-12-01"), (12, "incident-2026-12-02")] {
        b.tell(ClientEvent::Conversation(room(n, title, &[ALICE, BOB], 0, 0)));
    }
    b.keys("ctrl+s disk");
    let text = "the disk of db2 is full again, and so is that of db3";
    found(&mut b, vec![run(12, BOB, 5, &[text])]);
    assert_eq!(right(&b)[2..4], ["> 14:02   #incident-2026-12-02 bob:", &format!("    {text}")]);
}

fn last_query(b: &Bench) -> SearchQuery {
    let query = b.effects.iter().rev().find_map(|effect| match effect {
        Effect::Search(SearchEffect::Start { query, .. }) => Some(query.clone()),
        _ => None,
    });
    query.expect("no search was started")
}

/// Answers with a hit in #inc, which alice has not joined.
pub(super) fn found_in(b: &mut Bench, hit: Run, is_archived: bool) {
    let rooms = vec![FoundRoom { id: hit.conversation, name: "inc".into(), is_archived }];
    answer(b, SearchPart::Found { runs: vec![hit], back_to_ms: 0, searched: 1, rooms });
}

#[test]
fn toggles_repeat_the_search_and_outlast_it() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+s db1 alt+w");
    let whole_words = vec!["db1".to_owned()];
    let query = SearchQuery { whole_words, public_rooms: true, ..SearchQuery::default() };
    assert_eq!(last_query(&b), query);
    let toggles = " [x] whole words (alt+w)  [ ] hide bots (alt+h) ";
    assert!(b.screen().contains(toggles), "{}", b.screen());
    found(&mut b, vec![run(1, BOB, 2, &["db1"]), run(1, BOB, 1, &["db10 db1"])]);
    let screen = b.draw();
    let start = rows(&screen)[3].chars().count() - "db10 db1".len();
    let style = |at: usize| screen[(u16::try_from(start + at).unwrap(), 3)].style();
    assert_eq!(style(0), style(3), "no part of db10 is highlighted");
    assert_ne!(style(0), style(5));

    let kind = MouseEventKind::Down(MouseButton::Left);
    b.msg(Msg::Mouse(MouseEvent { kind, column: 55, row: 1, modifiers: KeyModifiers::NONE }));
    let query = SearchQuery { hide_bots: true, ..query };
    assert_eq!(last_query(&b), query);
    b.keys("ctrl+u esc");
    b.effects.clear();
    b.keys("/search_db1 enter");
    assert_eq!(last_query(&b), query);
}

#[test]
fn toggles_apply_to_the_loaded_messages() {
    let mut b = Bench::new(80, 24, 0);
    b.say(1, ALICE, 1, &["db1", "db10"]);
    b.say(1, BOB, 3, &["db1 is down"]);
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.after(1_000);
    let seqs = |b: &Bench| Vec::from_iter(b.model.search.hits.iter().map(|hit| hit.seq.0));
    b.keys("ctrl+s db1 alt+w alt+h");
    assert_eq!(seqs(&b), [3, 1]);
    assert!(b.screen().contains("Bots cannot be hidden"), "{}", b.screen());
    let bot = Person { user: user(BOB), name: "bob".into(), is_bot: true, ..Person::default() };
    b.tell(ClientEvent::People(PeopleUpdate::Changed(vec![bot])));
    b.keys("alt+w");
    assert_eq!(seqs(&b), [2, 1]);
    assert!(!b.screen().contains("Bots cannot be hidden"), "{}", b.screen());
}

#[test]
fn an_old_server_is_asked_again_only_if_no_typed_condition_is_lost() {
    let reject = |b: &mut Bench| {
        b.effects.clear();
        let number = b.model.search.number;
        b.msg(Msg::SearchPart { number, part: Err(SearchError::Unsupported) });
    };
    let mut b = Bench::new(80, 24, 0);
    b.keys("ctrl+s db1");
    reject(&mut b);
    assert_eq!(last_query(&b), SearchQuery { words: vec!["db1".into()], ..Default::default() });
    assert!(b.screen().contains("unjoined rooms were not searched"), "{}", b.screen());
    for keys in ["word:db1", "db1_-from:bob", "db1_-in:#ops", "db1 alt+w", "db1 alt+h"] {
        let mut b = Bench::new(80, 24, 0);
        b.keys(&format!("ctrl+s {keys}"));
        reject(&mut b);
        assert_eq!(asked(&b), None, "{keys}");
        assert!(b.screen().contains("upgrade"), "{keys}: {}", b.screen());
    }
}
