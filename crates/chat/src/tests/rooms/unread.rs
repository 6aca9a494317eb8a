//! Mentions stay unread until they are seen, and reading never raises an unread count.

use super::push::topic;
use super::rules::{ALICE, BOB, OPS, three};
use crate::command::{Advance, Attribute, Command};
use crate::ids::Seq;
use crate::limits;
use crate::messages::Body;
use crate::rows::UnreadMark;
use crate::scripts::{seeds, user};
use rand::RngExt;

#[test]
fn a_seen_mention_is_read_although_earlier_messages_are_not() {
    let mut world = three();
    assert_eq!(world.ask(BOB, topic("bob")), Ok(()));
    let [first, second] = ["@bob one", "@bob two"].map(|it| world.post(ALICE, Body::text(it)).seq);
    world.has_no_model = true;
    let see = |seq| Attribute::SeeMentions { conversation: OPS, seqs: vec![seq, Seq::MAX] };
    assert_eq!(world.ask(BOB, see(second)), Ok(()));
    assert_eq!(world.unread(OPS, BOB), (2, 1));
    assert_eq!(world.member(OPS, BOB).attention().seen, [second]);
    assert_eq!(world.ask(BOB, see(first)), Ok(()));
    assert_eq!((world.unread(OPS, BOB), world.occasions(2)), ((2, 0), vec![]));

    let mark = UnreadMark { conversation: OPS, first: second, count: 0 };
    assert_eq!(world.ask(BOB, Attribute::UnreadMark(mark)), Ok(()));
    assert_eq!(world.unread(OPS, BOB), (2, 1));
    world.reads(BOB, OPS, second);
    assert_eq!(world.member(OPS, BOB).attention, None);
}

#[test]
fn a_flood_of_replies_displaces_no_unread_mention() {
    let mut world = three();
    world.has_no_model = true;
    let root = world.post(BOB, Body::text("status?")).message;
    let question = world.post(ALICE, Body::text("@bob may I deploy?")).seq;
    for _ in 0..limits::UNREAD_MENTIONS / 50 + 1 {
        assert_eq!(world.send(ALICE, OPS, vec![Body::reply("chatter", root); 50]), Ok(()));
    }
    let last = world.post(ALICE, Body::reply("done", root)).seq;
    let mentioned = world.mentioned(BOB);
    assert_eq!([mentioned.first(), mentioned.last()], [Some(&question), Some(&last)]);
}

#[test]
fn later_mentions_displace_no_unread_one() {
    let mut world = three();
    let first = world.post(ALICE, Body::text("@bob do not deploy")).seq;
    let later = vec![Body::text("@bob ping"); 2 * limits::KEPT_MENTIONS];
    assert_eq!(world.send(ALICE, OPS, later), Ok(()));
    assert_eq!(world.mentioned(BOB).first(), Some(&first));
    world.reads(BOB, OPS, Seq::MAX);
    world.post(ALICE, Body::text("@bob again"));
    assert_eq!(world.mentioned(BOB).len(), limits::KEPT_MENTIONS);
}

#[test]
fn reading_never_raises_the_count_and_counted_notes_make_it_exact() {
    seeds(20, |rng| {
        let mut world = three();
        for _ in 0..100 {
            let message = world.post(ALICE, Body::text("update")).message;
            for _ in 0..rng.random_range(0..3) {
                world.post(ALICE, Body::reaction("👍", message));
            }
        }
        let is_counted = rng.random();
        let quiet: Vec<bool> = world.lines[&OPS].iter().map(|line| line.is_quiet).collect();
        let mut read = world.member(OPS, BOB).read.0 as usize;
        while read < quiet.len() {
            read = quiet.len().min(read + rng.random_range(1..30));
            let before = world.unread(OPS, BOB).0;
            let notes = quiet[..read].iter().filter(|is_quiet| **is_quiet).count() as u64;
            let notes = bool::then_some(is_counted, notes);
            let seq = Seq(read as u64);
            let advance =
                Advance { user: user(BOB), conversation: OPS, delivered: seq, read: seq, notes };
            world.apply(&Command::Marks(vec![advance]));
            let exact = quiet[read..].iter().filter(|is_quiet| !**is_quiet).count() as u64;
            let after = world.unread(OPS, BOB).0;
            assert!(after <= before && (!is_counted || after == exact), "{before} {after} {exact}");
        }
        assert_eq!(world.unread(OPS, BOB).0, 0);
    });
}
