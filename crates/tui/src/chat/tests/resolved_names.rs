//! Names reach the person who is meant, or visibly nobody.

use super::*;
use crate::theme::Role;
use rustchat_chat::messages::{MentionOutcome, MentionSpan};
use rustchat_chat::name::UserName;
use rustchat_wire::message::{Details, Person};

#[test]
fn own_other_and_failed_mentions_look_different() {
    let mut b = Bench::with_threads(0);
    let details =
        Details { conversation: conversation(2), mentions: vec![Seq(1)], ..Details::default() };
    b.tell(ClientEvent::Details(DetailsUpdate::One(details)));
    let span = |range, name: &str, outcome| MentionSpan {
        range,
        name: UserName::exact(name).ok(),
        outcome,
    };
    let mut body = Body::text("@Älice Ng, @Jürgen and @Zed");
    body.edit_metadata(|metadata| {
        metadata.mentions = vec![
            span(0..10, "alice", MentionOutcome::Notified),
            span(12..20, "jurgen", MentionOutcome::Notified),
            span(25..29, "", MentionOutcome::Unknown),
            span(2..900, "", MentionOutcome::Unknown),
        ];
    });
    b.post(2, BOB, 1, vec![body]);
    b.shows("and @Zed  not notified: @Zed");
    let screen = b.draw();
    for (letter, role) in [("Ä", Role::Mention), ("J", Role::Link), ("Z", Role::Warning)] {
        let cell = screen.content.iter().find(|cell| cell.symbol() == letter).unwrap();
        assert_eq!(Some(cell.fg), b.theme.style(role).fg, "{letter}");
    }
}

fn written_to(b: &Bench) -> Option<(String, String)> {
    b.effects.iter().find_map(|effect| match effect {
        Effect::Write { to: Recipient::Named(name), bodies, .. } => {
            Some((name.clone(), body_text(&bodies[0])))
        }
        _ => None,
    })
}

#[test]
fn msg_takes_a_full_name_unless_it_is_ambiguous() {
    let people =
        [("max", "Max Brandt"), ("mli", "Max Li"), ("jw", "Jürgen Weiß"), ("eve", "ann@east")];
    let person = |(number, (name, full_name)): (u64, (&str, &str))| Person {
        user: user(number),
        name: name.into(),
        full_name: full_name.into(),
        ..Person::default()
    };
    for (typed, sent) in [
        ("jurgen_weiss_hi", Some(("jw", "hi"))),
        ("Jürgen_hi", Some(("jw", "hi"))),
        ("Max_Brandt_hi", Some(("max", "hi"))),
        ("@max_Li_asks", Some(("max", "Li asks"))),
        ("max_hi", Some(("max", "hi"))),
        ("ann@east_hi", Some(("ann@east", "hi"))),
        ("@Jürgen_Weiß_hi", Some(("jw", "hi"))),
        ("Max_Li_hi", None),
        ("@Max_Li_hi", None),
    ] {
        let mut b = Bench::new(80, 24, 0);
        b.tell(ClientEvent::People(PeopleUpdate::Changed((5..).zip(people).map(person).collect())));
        b.keys(&format!("/msg_{typed} enter"));
        assert_eq!(written_to(&b), sent.map(|(to, text)| (to.into(), text.into())), "{typed}");
        assert_eq!(b.flash().contains("/msg @mli for Max Li, or /msg @max for"), sent.is_none());
    }
}

#[test]
fn without_the_directory_no_name_is_guessed() {
    let mut b = Bench::cold(80, 24);
    b.talk(1, &[ALICE, 3], 0, 0);
    b.keys("/msg_Max_Li_hi enter");
    assert_eq!(written_to(&b), None);
    for (typed, opened) in [("crl", "crl"), ("aro", "aro"), ("car", "carol")] {
        b.keys(&format!("ctrl+g {typed} enter"));
        assert_eq!(b.model.chats.current().unwrap().title, opened);
    }
}
