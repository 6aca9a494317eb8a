//! A name reaches the person meant, or the writer is told.

use super::World;
use super::rules::{BOB, CAROL, DAVE, OPS, three};
use crate::command::{Attribute, Command, UserAction};
use crate::event::Event;
use crate::ids::{Format, MessageId};
use crate::limits;
use crate::messages::MentionOutcome::{
    self, Absent, AddedInEdit, Ambiguous, Disabled, Ignored, Notified, Shadowed, Unknown,
};
use crate::messages::{Body, NameResolver, may_mention};
use crate::rows::RoomRole::Member;
use crate::scripts::{seeds, user};
use crate::text::mentions::Mentions;
use rand::RngExt;
use rand::seq::IndexedRandom;

const ERIN: u64 = 5;

/// Bob, Carol and Dave are in `#ops` with these full names. Erin is outside.
fn named(names: [&str; 4]) -> World {
    let mut world = three();
    assert_eq!(world.role(DAVE, OPS, DAVE, Member), Ok(()));
    for (number, name) in [BOB, CAROL, DAVE, ERIN].into_iter().zip(names) {
        assert_eq!(world.ask(number, Attribute::FullName(name.to_owned())), Ok(()));
    }
    world
}

impl World {
    /// Alice writes a text. Returns whom it notifies, and what she is told.
    fn address(&mut self, text: &str) -> (Vec<u64>, Vec<(MentionOutcome, String)>) {
        self.address_in(Body::text(text), None)
    }

    /// The same for any body. An edit comes with its original.
    fn address_in(
        &mut self,
        body: Body,
        original: Option<&Body>,
    ) -> (Vec<u64>, Vec<(MentionOutcome, String)>) {
        let text = &String::from_utf8(body.data().to_vec()).unwrap();
        let Command::Send(mut send) = super::send(&self.state, 1, OPS, vec![body]) else {
            unreachable!()
        };
        let spans = NameResolver::new(&self.state).spans(Some(OPS), text);
        assert!(spans.iter().all(|span| text.get(span.range.clone()).is_some()), "{spans:?}");
        assert!(spans.is_sorted_by(|a, b| a.range.end <= b.range.start), "{spans:?}");
        send.bodies[0].edit_metadata(|metadata| metadata.mentions = spans);
        if original.is_some() {
            send.bodies[0].mark_added_mentions(original);
        }
        let told = self.unchecked(Command::Send(send)).into_iter().flat_map(|event| match event {
            Event::Unnotified { names, .. } => names,
            _ => Vec::new(),
        });
        let told = told.map(|it| (it.outcome, it.name)).collect();
        let seq = self.state.last_seq(OPS).unwrap();
        let others = [BOB, CAROL, DAVE].into_iter();
        (others.filter(|number| self.mentioned(*number).contains(&seq)).collect(), told)
    }
}

#[test]
fn displayed_and_full_width_names_reach_their_people() {
    let mut world = named(["Jürgen Weiß", "Bob Li", "田中 太郎", "Jürgen Jean-Luc"]);
    for (text, notified) in [
        ("@Jürgen please look", &[BOB][..]),
        ("@jurgen, and @Weiß.", &[BOB]),
        ("@Ju\u{308}rgen Weiß: look", &[BOB]),
        ("＠bob 確認してください", &[BOB]),
        ("これ＠ｂｏｂ確認", &[BOB]),
        ("＠田中さん、＠Jürgen", &[BOB, DAVE]),
        ("@田中太郎", &[DAVE]),
        ("@Bob Li your review", &[CAROL]),
        ("_@bob_ and __@Jürgen Weiß__", &[BOB]),
        ("_@Bob Li_", &[CAROL]),
        ("Bob Li: your review", &[CAROL]),
        ("[!urgent] Jürgen: look", &[BOB]),
        ("田中：確認", &[DAVE]),
        ("jürgen: look", &[BOB]),
        ("bob li: your review", &[CAROL]),
        ("li: a label, ann_@bob", &[]),
        ("Jürgen said: no", &[]),
        ("@Bob Lisa is here", &[BOB]),
        ("＠all", &[BOB, CAROL, DAVE]),
        ("[!urgent] @Jürgen", &[BOB]),
        ("`@Jürgen` https://x.example/@Jürgen josé@Jürgen at @5pm", &[]),
        ("error: disk full", &[]),
    ] {
        assert_eq!(world.address(text), (notified.to_vec(), vec![]), "{text}");
    }
    let page = world.state.open_urgent().next().unwrap();
    assert!(page.recipient(user(BOB)).is_some());
}

#[test]
fn a_list_of_names_before_a_colon_reaches_all_of_them() {
    let mut world = named(["Jürgen Weiß", "Li, Max", "田中 太郎", ""]);
    for (text, notified) in [
        ("bob, carol: hi", &[BOB, CAROL][..]),
        ("bob,Carol,dave:", &[BOB, CAROL, DAVE]),
        ("bob, carol, and dave: hi", &[BOB, CAROL, DAVE]),
        ("Jürgen Weiß & dave: hi", &[BOB, DAVE]),
        ("@bob, carol: hi", &[BOB, CAROL]),
        ("bob, @carol: hi", &[BOB, CAROL]),
        ("田中、bob：確認", &[BOB, DAVE]),
        ("Li, Max: hi", &[CAROL]),
        ("[!urgent] bob, dave: help", &[BOB, DAVE]),
        ("input, output: both fail", &[]),
        ("bob, look at this: no", &[]),
        ("@bob, look: no", &[BOB]),
        ("bob, carol:8080", &[]),
        ("bob,\ncarol: hi", &[]),
        ("@dave `x, bob: y`", &[DAVE]),
    ] {
        assert_eq!(world.address(text), (notified.to_vec(), vec![]), "{text}");
    }
    assert_eq!(super::urgent::called(&world.newest_open()), [BOB, DAVE]);
    // The log has the resolved names, so the entries of earlier releases mean what they did.
    assert_eq!(
        Mentions::in_body(&Body::text("bob, carol: hi"), Format::CURRENT),
        Mentions::default()
    );
}

#[test]
fn the_writer_is_told_of_a_name_that_fails_beside_one_that_does_not() {
    let mut world = named(["", "Max Li", "Max Brandt", ""]);
    for (text, outcome, name) in [
        ("bob, crol: hi", Unknown, "crol"),
        ("Max Lee, bob: hi", Unknown, "Max Lee"),
        ("bob, Max: hi", Ambiguous, "Max"),
        ("bob, erin: hi", Absent, "erin"),
        ("[!urgent] bob, crol: help", Unknown, "crol"),
        ("[!urgent] Max: ask @bob", Ambiguous, "Max"),
        ("[!urgent] @bob @Jörg", Unknown, "Jörg"),
    ] {
        assert_eq!(world.address(text), (vec![BOB], vec![(outcome, name.to_owned())]), "{text}");
    }
}

#[test]
fn the_writer_is_told_of_each_name_that_notifies_nobody() {
    let mut world = named(["Max Brandt", "Max Li", "Jean", "Érin Ng"]);
    world.administer(DAVE, UserAction::Disable);
    for (text, outcome, name) in [
        ("@Max look", Ambiguous, "Max"),
        ("@Victoria look", Unknown, "Victoria"),
        ("＠佐藤", Unknown, "佐藤"),
        ("Max: look", Ambiguous, "Max"),
        ("@Je an", Unknown, "Je"),
        ("@Jean-Luc", Unknown, "Jean-Luc"),
        ("@Érin look", Absent, "erin"),
        ("erin: look", Absent, "erin"),
        ("@bob@east", Absent, "bob@east"),
    ] {
        assert_eq!(world.address(text), (vec![], vec![(outcome, name.to_owned())]), "{text}");
    }
    assert_eq!(world.address("@dave").1, [(Disabled, "dave".to_owned())]);
}

#[test]
fn a_login_wins_over_a_full_name_in_lower_case_and_the_writer_is_told() {
    let mut world = named(["Bob Weber", "Bob Li", "", ""]);
    for text in ["@bob li your review", "@bob Li your review", "＠bob li", "[!urgent] @bob li"] {
        assert_eq!(world.address(text), (vec![BOB], vec![(Shadowed, "carol".into())]), "{text}");
    }
    assert_eq!(world.address("@bob weber look"), (vec![BOB], vec![]));
}

#[test]
fn an_edit_is_marked_only_where_it_adds_a_mention() {
    let world = named(["Jürgen Weiß", "", "", ""]);
    let resolved = |mut body: Body| {
        let text = str::from_utf8(body.data()).unwrap();
        let spans = NameResolver::new(&world.state).spans(Some(OPS), text);
        body.edit_metadata(|metadata| metadata.mentions = spans);
        body
    };
    for (original, edit, expected) in [
        (resolved(Body::text("@Jürgen, @crol")), "@bob, @carol", &[Notified, AddedInEdit][..]),
        (
            Body::text("[!urgent] Bob: see @dave."),
            "@Jürgen @dave @all",
            &[Notified, Notified, AddedInEdit],
        ),
    ] {
        let mut edit = resolved(Body::edit(edit, MessageId::default()));
        edit.mark_added_mentions(Some(&original));
        let outcomes: Vec<_> = edit.metadata().mentions.iter().map(|span| span.outcome).collect();
        assert_eq!(outcomes, expected);
    }
}

#[test]
fn the_writer_is_told_of_a_mention_that_an_edit_adds_unless_it_pages() {
    for (text, told) in [("@bob", vec![(AddedInEdit, "carol".into())]), ("[!urgent] @bob", vec![])]
    {
        let mut world = named(["", "", "", ""]);
        let original = Body::text(text);
        let posted = world.post(1, original.clone());
        let edit = Body::edit(format!("{text} @carol"), posted.message);
        let is_urgent = told.is_empty();
        assert_eq!(world.address_in(edit, Some(&original)), (vec![], told));
        let page = world.state.urgent(OPS, posted.seq);
        assert_eq!(page.is_some_and(|page| page.recipient(user(CAROL)).is_some()), is_urgent);
    }
}

#[test]
fn the_writer_is_told_of_the_names_beyond_the_limit() {
    let mut world = named(["", "", "", ""]);
    let mut text = String::new();
    for number in 6..6 + limits::ROOM_MENTIONS as u8 {
        world.unchecked(super::register(&format!("user{number}"), number));
        assert_eq!(world.role(number.into(), OPS, number.into(), Member), Ok(()));
        text += &format!("@user{number} ");
    }
    assert_eq!(world.address(&(text + "@bob")), (vec![], vec![(Ignored, "bob".to_owned())]));
}

#[test]
fn every_login_that_the_released_rule_finds_is_still_notified() {
    let parts = [
        "@", "＠", "bob", "carol", "Jürgen", "田中", " ", " ", ".", "-", "`", "/", "é", ":", "\n",
        "_", ",", " and ", "：",
    ];
    let mut world = named(["Jürgen Weiß", "田中", "", ""]);
    seeds(500, |rng| {
        let text: String =
            (0..rng.random_range(1..12)).map(|_| *parts.choose(rng).unwrap()).collect();
        let released = Mentions::in_body(&Body::text(&text), world.state.meta().format);
        let (notified, _) = world.address(&text);
        assert!(notified.is_empty() || may_mention(&text), "{text:?}");
        let names_bob = released.names.iter().any(|name| name.as_str() == "bob");
        assert!(!names_bob || notified.contains(&BOB), "{text:?}");
    });
}
