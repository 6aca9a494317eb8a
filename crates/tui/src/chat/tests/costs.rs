//! A key costs what is on the screen, and an idle chat nothing.

use super::*;
use crate::chat::model::conversation::loaded::READS;

const CHANGES: u64 = 50_000;

/// How often messages are looked at for these keys and their frames.
fn cost(b: &mut Bench, keys: &str) -> u64 {
    b.draw();
    READS.set(0);
    for key in keys.split(' ') {
        b.keys(key);
        b.draw();
    }
    READS.get()
}

#[test]
#[ignore = "slow: tests/all"]
fn changes_do_not_make_keys_more_expensive() {
    let id = |seq| run(2, BOB, seq, &[]).id(0);
    let cases: [(&str, &dyn Fn(u64) -> Body); 5] = [
        ("deletions", &|seq| {
            Body::deletion(id(if seq <= 200 { seq - 100 } else { seq + CHANGES }))
        }),
        ("edits", &|seq| Body::edit(format!("version {seq}"), id(100))),
        ("equal reactions", &|_| Body::reaction("ok", id(100))),
        ("different reactions", &|seq| Body::reaction(format!("r{seq}"), id(100))),
        ("removed reactions", &|seq| match seq % 2 {
            1 => Body::reaction("ok", id(100)),
            _ => Body::deletion(id(seq - 1)),
        }),
    ];
    for (name, change) in cases {
        // The history begins before what is loaded, so pages are considered, too.
        let mut b = Bench::new(120, 40, 0);
        b.tell(ClientEvent::Conversation(room(2, "ops", &[BOB, ALICE], 1, 1)));
        b.keys("/switch_#ops enter");
        b.post(2, BOB, 2, vec![Body::text("hello"); 99]);
        let keys = "x backspace pgup pgdn ctrl+o up esc tab";
        let before = cost(&mut b, keys);
        for first in (101..101 + CHANGES).step_by(10_000) {
            b.post(2, BOB, first, (first..first + 10_000).map(change).collect());
        }
        let after = cost(&mut b, keys);
        assert!(before > 0 && after <= 2 * before, "{name}: {before} before, {after} after");
        assert!(!b.screen().contains("loading"), "{name}: {}", b.screen());
    }
}

/// Lets time pass as the event loop does, until the chat sleeps. Returns how long that took.
pub(super) fn run_until_idle(b: &mut Bench) -> u64 {
    let start_ms = b.model.now_ms;
    while let Some(ms) = b.model.next_update_in() {
        b.after(ms);
        assert!(b.model.now_ms - start_ms < 2 * 3_600_000, "never idle");
    }
    b.model.now_ms - start_ms
}

#[test]
fn the_chat_sleeps_only_when_time_changes_nothing() {
    let steps: [fn(&mut Bench); 8] = [
        |b| b.say(1, BOB, 1, &["hello"]),
        |b| b.keys("alt+1"),
        |b| b.say(2, 3, 1, &["elsewhere"]),
        |b| b.keys("/nonsense enter"),
        |b| b.keys("ctrl+u /mute_1h enter"),
        |b| b.cluster(Some(3), 9, 3),
        |b| b.tell(ClientEvent::Connection(Connection::Discovering)),
        |b| b.ready(1),
    ];
    for count in 1..=steps.len() {
        let mut b = Bench::new(80, 24, 0);
        b.talk(2, &[ALICE, 3], 0, 0);
        for step in &steps[..count] {
            step(&mut b);
            run_until_idle(&mut b);
        }
        let screen = b.screen();
        b.effects.clear();
        (0..200).for_each(|_| b.after(250));
        assert_eq!((b.screen(), b.effects.as_slice()), (screen, [].as_slice()), "step {count}");
    }
}

#[test]
fn a_mute_wakes_the_chat_when_it_ends() {
    let mut b = Bench::new(80, 24, 0);
    b.keys("alt+1 /mute_1h enter");
    assert_eq!(run_until_idle(&mut b), 3_600_000);
    assert!(!b.model.chats.current().unwrap().is_muted());
}
