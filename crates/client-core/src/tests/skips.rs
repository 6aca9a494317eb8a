//! Tests what the session and the offline cache do when the server skips messages.

use super::frames::{CLUSTER, DIRECT, conversation, of_bob, push};
use super::login::{let_in, of_first_generation, outputs, sent, welcomed};
use crate::ClientEvent;
use crate::recent::{Generation, RecentCache};
use crate::session::{Output, RoomOutcomes, Session};
use rustchat_chat::ids::{Seq, SeqRange};
use rustchat_chat::messages::{Body, Metadata, Run};
use rustchat_wire::message::{Ready, Reply, Request, Unplaced};
use std::path::Path;

/// A session whose user has read 10 of `last_seq` messages.
fn live(last_seq: u64) -> Session {
    let mut session = of_first_generation(CLUSTER, 0).newest_first(true);
    welcomed(&mut session, 1, Vec::new());
    let_in(&mut session);
    session.on_reply(4, conversation(10, last_seq));
    session.on_reply(4, Reply::Ready(Ready::default()));
    drop(sent(&mut session));
    session
}

fn skipped_frame(from: u64, to: u64, unplaced: Option<Unplaced>) -> Reply {
    Reply::Skipped { conversation: DIRECT, from: Seq(from), to: Seq(to), unplaced }
}

fn skipped(from: u64, to: u64) -> ClientEvent {
    ClientEvent::Skipped { conversation: DIRECT, seqs: SeqRange::new(Seq(from), Seq(to)) }
}

fn events(session: &mut Session) -> Vec<ClientEvent> {
    let event = |output| if let Output::Event(event) = output { Some(event) } else { None };
    std::iter::from_fn(|| session.pop()).filter_map(event).collect()
}

#[test]
fn messages_continue_after_a_skip_and_the_gap_is_not_fetched() {
    let mut session = live(1000);
    session.on_reply(5, push(of_bob(999..=1000, 0)));
    session.on_reply(5, skipped_frame(11, 998, None));
    session.on_reply(5, skipped_frame(11, 998, None));
    let tail = ClientEvent::Messages(of_bob(999..=1000, 0));
    assert_eq!(events(&mut session), [skipped(11, 998), tail]);
    assert_eq!(session.held_bytes(), 0);
    session.on_tick(2_000);
    assert!(!sent(&mut session).iter().any(|it| matches!(it, Request::Fetch(_))));
}

#[test]
fn of_the_skipped_messages_only_an_unanswered_report_is_passed_on() {
    let mut session = live(1000);
    session.on_reply(5, skipped_frame(11, 1000, None));
    let metadata = Metadata { is_unanswered: true, ..Metadata::default() };
    let bodies = vec![Body::text("nobody").with_metadata(metadata)];
    let report = Run { bodies, ..of_bob(20..=20, 0) };
    session.on_reply(5, push(of_bob(19..=19, 0)));
    session.on_reply(5, push(report.clone()));
    assert_eq!(events(&mut session), [skipped(11, 1000), ClientEvent::Messages(report)]);
}

#[test]
fn a_skip_settles_own_messages_to_a_room_of_another_cluster() {
    let mut session = live(1000);
    session.on_reply(5, skipped_frame(11, 1000, Some(Unplaced::default())));
    let complete = RoomOutcomes { outcomes: Vec::new(), is_complete: true };
    assert_eq!(outputs(&mut session), [Output::RoomOutcomes(complete)]);
}

fn open(path: &Path, found_by: Option<&str>) -> RecentCache {
    let generation = Generation { cluster: CLUSTER, number: 1 };
    RecentCache::open(path, Some(generation), found_by.map(str::to_owned))
}

/// A cache whose only message has the seq 10.
fn with_secret(path: &Path, found_by: Option<&str>) -> RecentCache {
    let cache = open(path, found_by);
    let Reply::Conversations(mut infos) = conversation(10, 10) else { panic!() };
    cache.record(&ClientEvent::Conversation(infos.remove(0)));
    let secret = Run { bodies: vec![Body::text("secret")], ..of_bob(10..=10, 0) };
    cache.record(&ClientEvent::Messages(secret));
    cache.flush();
    cache
}

fn has_secret(path: &Path) -> bool {
    String::from_utf8_lossy(&std::fs::read(path).unwrap()).contains("secret")
}

#[test]
fn a_skip_erases_the_cached_texts_and_the_next_process_knows_what_to_load() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("recent");
    let cache = with_secret(&path, None);
    assert!(has_secret(&path));
    cache.record(&skipped(11, 50));
    // The answer to a request from before the skip.
    cache.record_history(&[Run { bodies: vec![Body::text("secret")], ..of_bob(10..=10, 0) }]);
    cache.flush();
    assert!(!has_secret(&path));
    cache.record(&ClientEvent::Messages(of_bob(51..=52, 0)));
    cache.close();

    let cache = open(&path, None);
    assert_eq!(cache.skip_events(), [skipped(10, 50)]);
    cache.record_history(&[of_bob(26..=50, 0)]);
    cache.close();
    let cache = open(&path, None);
    assert_eq!(cache.skip_events(), [skipped(10, 25)]);
    cache.record_history(&[of_bob(10..=25, 0)]);
    cache.close();
    assert_eq!(open(&path, None).skip_events(), []);
}

#[test]
fn a_deletion_applies_to_a_page_that_it_has_overtaken() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("recent");
    let cache = with_secret(&path, None);
    let secret = Run { bodies: vec![Body::text("secret")], ..of_bob(50..=50, 0) };
    cache.record(&skipped(11, 50));
    let deletion = Run { bodies: vec![Body::deletion(secret.id(0))], ..of_bob(51..=51, 0) };
    cache.record(&ClientEvent::Messages(deletion));
    cache.record_history(&[secret]);
    cache.close();
    assert!(!has_secret(&path));
}

#[test]
fn the_cache_is_discarded_only_if_the_search_may_lead_to_another_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("recent");
    with_secret(&path, Some("west:7101")).close();
    for (found_by, is_kept) in [(None, true), (Some("west:7101"), true), (Some("east:7101"), false)]
    {
        assert_eq!(!open(&path, found_by).events().is_empty(), is_kept, "{found_by:?}");
    }
}
