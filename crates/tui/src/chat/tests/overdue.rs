//! Messages that were queued for more than a day wait for the user's decision.

use super::*;
use crate::chat::plain::printer::Printer;

const QUESTION: &str = "A message to bob was queued over a day ago. Still send it?";

fn with_overdue(is_plain: bool) -> Bench {
    let mut b = Bench::new(80, 24, 0);
    b.model.terminal.is_plain = is_plain;
    b.overdue = vec![LocalId(1)];
    b.queue(1, 1, "restart db2 now");
    b
}

#[test]
fn the_screen_asks_and_keeps_a_reminder_until_the_user_decides() {
    let mut b = with_overdue(false);
    assert!(b.flash().starts_with(QUESTION), "{}", b.flash());
    b.after(60_000);
    b.shows("1 old unsent: /queue");
    b.keys("alt+1 hello enter enter");
    b.shows("not sent: over a day old");
    assert!(b.requested::<requests::Retry>().is_empty());
    b.keys("/queue enter");
    b.shows("Tab sends, Enter edits, Delete withdraws");
    b.keys("tab");
    b.assert_requested(&requests::Retry(vec![LocalId(1)]));
    b.overdue.clear();
    b.report_waiting();
    assert_eq!(b.model.chats.unsent(), UnsentCounts { waiting: 1, failed: 0 });
}

#[test]
fn retry_asks_which_of_several_overdue_messages_to_send() {
    let mut b = with_overdue(false);
    b.overdue.push(LocalId(2));
    b.queue(1, 2, "wipe db2");
    b.keys("alt+1 /retry enter");
    b.shows("Tab sends, Enter edits, Delete withdraws");
    assert!(b.requested::<requests::Retry>().is_empty());
}

#[test]
fn an_overdue_message_returns_to_the_input_for_editing() {
    let mut b = with_overdue(false);
    b.keys("/queue enter enter");
    b.withdrawn(&[1], 0, Some(Body::text("restart db2 now")));
    assert_eq!(b.text(), "restart db2 now");
}

#[test]
fn a_message_without_a_time_is_not_claimed_to_be_old() {
    let mut b = Bench::new(100, 24, 0);
    b.queue(1, 1, "restart db2 now");
    b.waiting[0].written_ms = 0;
    b.overdue = vec![LocalId(1)];
    b.report_waiting();
    assert!(b.flash().starts_with("A message to bob may have been queued over a day ago."));
    b.keys("alt+1");
    b.shows("not sent: age unknown");
}

#[test]
fn plain_mode_asks_once() {
    let mut b = with_overdue(true);
    let mut printer = Printer::default();
    let mut lines = printer.lines(&mut b.model);
    for line in ["/switch bob", "/queue", "/queue send 1"] {
        b.msg(Msg::Line(line.to_owned()));
        lines.extend(printer.lines(&mut b.model));
    }
    assert_eq!(lines.iter().filter(|line| line.starts_with(QUESTION)).count(), 1, "{lines:?}");
    assert!(lines.iter().any(|line| line.starts_with("/queue send NUMBER")), "{lines:?}");
    b.assert_requested(&requests::Retry(vec![LocalId(1)]));
}

#[test]
fn readers_see_when_a_delayed_message_was_written() {
    let mut b = Bench::with_threads(0);
    for (seq, minutes, text) in
        [(1, 2, "14:00"), (2, 15 * 60, "Sun 23:02"), (3, 30 * 24 * 60, "30 days ago")]
    {
        let mut body = Body::text("restart db2");
        body.edit_metadata(|metadata| metadata.written_at_ms = Some(START_MS - minutes * 60_000));
        b.post(2, BOB, seq, vec![body]);
        b.shows(&format!("restart db2  written {text}"));
    }
    let lines = Printer::default().lines(&mut b.model);
    assert!(lines.contains(&"bob, written 30 days ago: restart db2".to_owned()), "{lines:?}");
}
