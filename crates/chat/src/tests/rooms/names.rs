//! A name reaches the person meant, or the writer is told.

use super::World;
use super::rules::{BOB, CAROL, DAVE, OPS, three};
use crate::command::{Attribute, Command, UserAction};
use crate::event::Event;
use crate::limits;
use crate::messages::MentionOutcome::{self, Absent, Ambiguous, Disabled, Ignored, Unknown};
use crate::messages::{Body, NameResolver};
use crate::rows::RoomRole::Member;
use crate::scripts::{seeds, user};
use crate::text::mentions::Mentions;
use rand::Rng;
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
        let Command::Send(mut send) = super::send(&self.state, 1, OPS, vec![Body::text(text)])
        else {
            unreachable!()
        };
        let spans = NameResolver::new(&self.state).spans(Some(OPS), text);
        assert!(spans.iter().all(|span| text.get(span.range.clone()).is_some()), "{spans:?}");
        assert!(spans.is_sorted_by(|a, b| a.range.end <= b.range.start), "{spans:?}");
        send.bodies[0].edit_metadata(|metadata| metadata.mentions = spans);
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
        ("@bob Li is here", &[BOB]),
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
fn the_writer_is_told_of_each_name_that_notifies_nobody() {
    let mut world = named(["Max Brandt", "Max Li", "Jean", "Érin Ng"]);
    world.administer(DAVE, UserAction::Disable);
    for (text, outcome, name) in [
        ("@Max look", Ambiguous, "Max"),
        ("@Victoria look", Unknown, "Victoria"),
        ("＠佐藤", Unknown, "佐藤"),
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
    let parts =
        ["@", "＠", "bob", "carol", "Jürgen", "田中", " ", " ", ".", "-", "`", "/", "é", ":", "\n"];
    let mut world = named(["Jürgen Weiß", "田中", "", ""]);
    seeds(500, |rng| {
        let text: String =
            (0..rng.random_range(1..12)).map(|_| *parts.choose(rng).unwrap()).collect();
        let released = Mentions::in_body(&Body::text(&text), world.state.meta().format);
        let (notified, _) = world.address(&text);
        let names_bob = released.names.iter().any(|name| name.as_str() == "bob");
        assert!(!names_bob || notified.contains(&BOB), "{text:?}");
    });
}
