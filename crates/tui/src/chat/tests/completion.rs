//! Completion, the names that an `@` offers, and emoji in the input.

use super::*;

const CAROL: u64 = 3;

/// In a room with bob and carol.
fn in_room() -> Bench {
    let mut b = Bench::new(80, 24, 0);
    b.tell(ClientEvent::Conversation(room(7, "ops", &[ALICE, BOB, CAROL], 0, 0)));
    b.keys("/switch_ops enter");
    b
}

#[test]
fn tab_completes_before_the_cursor_in_any_case() {
    for (keys, text) in [
        ("@B tab", "@bob "),
        ("ask_@C_now left left left left tab", "ask @carol now"),
        ("ask_(@b) left tab '!", "ask (@bob!)"),
        ("hello ctrl+a @b tab", "@bob hello"),
        ("see_#O_now left left left left tab", "see #ops now"),
        (":Rocke_now left left left left tab", "🚀 now"),
        ("/INVI tab 'B tab 'C tab", "/invite bob carol "),
        ("/invite_bob,c tab", "/invite bob,carol "),
        ("@_now left left left left tab tab tab enter", "@bob now"),
        ("@_now left left left left tab tab esc", "@ now"),
    ] {
        let mut b = in_room();
        b.keys(keys);
        assert_eq!(b.text(), text, "{keys}");
    }
}

#[test]
fn an_at_sign_offers_names_and_enter_sends_what_was_typed() {
    let mut b = in_room();
    b.keys("hi_@");
    assert_eq!(words(&b), ["alice", "bob", "carol"]);
    b.keys("'C");
    assert_eq!(words(&b), ["carol"]);
    b.keys("backspace");
    assert_eq!(words(&b).len(), 3);
    b.keys("'b enter");
    assert_eq!(b.sent(), ["hi @b"]);
    assert_eq!(words(&b), [""; 0]);

    b.keys("hi_@b down enter");
    assert_eq!(b.sent(), [""; 0]);
    assert_eq!(b.text(), "hi @bob ");
}

#[test]
fn nothing_is_offered_for_addresses_code_or_a_whole_name() {
    for keys in ["me@b", "`npm_i_@b", "@bob", "@nobody", "f3 @b"] {
        let mut b = in_room();
        b.keys(keys);
        assert_eq!(words(&b), [""; 0], "{keys}");
    }
}

#[test]
fn names_of_emoji_stay_in_code() {
    for (keys, sent) in [
        ("`a_:link:`_:link:", "`a :link:` 🔗"),
        ("``` ctrl+j :link: ctrl+j ``` ctrl+j :link:", "```\n:link:\n```\n🔗"),
    ] {
        let mut b = in_room();
        b.keys(&format!("{keys} enter"));
        assert_eq!(b.sent(), [sent]);
    }
}

#[test]
fn the_removal_of_a_reaction_waits_under_that_name() {
    let mut b = in_room();
    b.say(7, BOB, 1, &["done"]);
    let id = |from, seq| run(7, from, seq, &[""]).id(0);
    b.post(7, ALICE, 2, vec![Body::reaction("👍", id(BOB, 1))]);
    b.queue(7, 9, "");
    b.waiting[0].body = Body::deletion(id(ALICE, 2));
    b.report_waiting();
    b.keys("/queue enter");
    assert!(b.screen().contains("removed 👍"), "{}", b.screen());
}
