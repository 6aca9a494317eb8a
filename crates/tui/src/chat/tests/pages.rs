//! Messages are shown as they are now, however little of their conversation is loaded.

use super::*;
use crate::chat::plain::lines::Typed;
use crate::chat::plain::printer::Printer;
use rustchat_chat::ids::MessageId;
use rustchat_chat::messages::BodyKind;
use rustchat_client_core::ClientError;

fn id(seq: u64) -> MessageId {
    run(1, BOB, seq, &[]).id(0)
}

/// Bob's messages to alice, as a server stores them.
struct Stored(Vec<Body>);

impl Stored {
    /// Texts up to `last`, except for these bodies.
    fn extend(&mut self, last: u64, bodies: &[(u64, Body)]) {
        for seq in self.last() + 1..=last {
            let given = bodies.iter().find(|(at, _)| *at == seq).map(|(_, body)| body.clone());
            let body = given.unwrap_or_else(|| Body::text(format!("message {seq}.")));
            if body.kind == BodyKind::Deletion
                && let Some(target) = body.refers_to
            {
                let target = &mut self.0[usize::try_from(target.number).unwrap() - 1];
                *target = target.deleted();
            }
            self.0.push(body);
        }
    }

    fn last(&self) -> u64 {
        self.0.len() as u64
    }

    /// The messages `from..=to`, and the last edit and the reactions of each that follow them.
    fn page(&self, from: u64, to: u64) -> Vec<Run> {
        let all = || (1..).zip(&self.0);
        let is_unresolved = |(seq, body): &(u64, &Body)| {
            let changes = matches!(body.kind, BodyKind::Edit | BodyKind::Reaction)
                && body.refers_to.is_some_and(|id| (from..=to).contains(&id.number));
            let is_replaced = || {
                let mut later = all().filter(|(later, _)| later > seq).map(|(_, later)| later);
                let is_edit = |body: &Body| body.kind == BodyKind::Edit;
                is_edit(body) && later.any(|it| is_edit(it) && it.refers_to == body.refers_to)
            };
            (from..=to).contains(seq) || changes && !is_replaced()
        };
        let alone =
            |(seq, body): (u64, &Body)| Run { bodies: vec![body.clone()], ..run(1, BOB, seq, &[]) };
        all().filter(is_unresolved).map(alone).collect()
    }

    /// Answers requests until there are no more, and calls `then` after each answer.
    fn serve_with(&self, b: &mut Bench, mut then: impl FnMut(&mut Bench)) {
        for _ in 0..20 {
            let answers = b.effects.drain(..).filter_map(|effect| {
                let Effect::Request(request) = effect else { return None };
                if let Some(requests::History { from, to, .. }) = request.get() {
                    return request.answer::<requests::History>(Ok(self.page(from.0, to.0)));
                }
                let number = request.get::<requests::Quote>()?.message.number;
                let page = Some(self.page(number, number)).filter(|page| !page.is_empty());
                request.answer::<requests::Quote>(
                    page.ok_or(ClientError::Refused(Refusal::NoSuchMessage)),
                )
            });
            let answers: Vec<Msg> = answers.map(Msg::Answer).collect();
            if answers.is_empty() {
                return;
            }
            for answer in answers {
                b.msg(answer);
                then(b);
            }
        }
        panic!("the screen keeps asking");
    }

    fn serve(&self, b: &mut Bench) {
        self.serve_with(b, |_| {});
    }
}

/// A conversation whose second message is edited twice and gets a reaction, all much later.
fn changed() -> Stored {
    let mut stored = Stored(Vec::new());
    let bodies = [
        (2, Body::text("at 14:00")),
        (400, Body::edit("at 15:00", id(2))),
        (500, Body::edit("cancelled", id(2))),
        (600, Body::reaction("ok", id(2))),
        (999, Body::reply("why?", id(2))),
        (1_000, Body::reply("and this?", id(5_000))),
    ];
    stored.extend(1_000, &bodies);
    stored
}

#[track_caller]
fn shows(b: &Bench, text: &str) {
    assert!(b.screen().contains(text), "{text}\n{}", b.screen());
}

#[test]
fn a_page_shows_the_later_changes_of_its_messages() {
    let stored = changed();
    for (read, keys) in [(0, "alt+1"), (1_000, "/go_bob/2 enter"), (1_000, "alt+1 ctrl+home")] {
        let mut b = Bench::cold(100, 24);
        b.ready(2);
        b.talk(1, &[ALICE, BOB], 1_000, read);
        // A server pushes the newest messages.
        stored.page(901, 1_000).into_iter().for_each(|run| b.tell(ClientEvent::Messages(run)));
        b.keys(keys);
        stored.serve(&mut b);
        shows(&b, "cancelled  edited [ok 1]");
        let chat = b.model.chats.current().unwrap();
        assert_eq!((chat.unread(), chat.messages.contains_key(&Seq(500))), (1_000 - read, false));
    }
}

#[test]
fn a_quoted_message_is_fetched_with_its_changes() {
    let mut b = Bench::new(100, 24, 1_000);
    b.keys("alt+1");
    changed().serve(&mut b);
    shows(&b, "> bob: cancelled");
    shows(&b, "> an earlier message");
}

#[test]
fn messages_are_loaded_again_after_a_gap_has_opened_behind_them() {
    let mut stored = changed();
    let mut b = Bench::new(100, 24, 1_000);
    b.keys("/go_bob/2 enter");
    stored.serve(&mut b);
    let missed = [
        (1_200, Body::deletion(id(600))),
        (1_300, Body::deletion(id(3))),
        (1_400, Body::edit("fourth", id(4))),
    ];
    stored.extend(2_000, &missed);
    b.talk(1, &[ALICE, BOB], 2_000, 1_000);
    stored.serve(&mut b);
    for text in ["cancelled  edited\n", "   (deleted)", "fourth  edited"] {
        shows(&b, text);
    }
    // The last edit is undone, which brings back one that no page has had.
    stored.extend(2_001, &[(2_001, Body::deletion(id(500)))]);
    b.tell(ClientEvent::Messages(stored.page(2_001, 2_001).remove(0)));
    stored.serve(&mut b);
    shows(&b, "at 15:00  edited");
}

#[test]
fn plain_mode_writes_a_message_once_its_changes_and_its_quote_are_known() {
    let stored = changed();
    let mut b = Bench::new(100, 24, 1_000);
    // As from the cache of recent messages, before the changes were made.
    b.say(1, BOB, 1, &["first", "at 14:00"]);
    b.model.terminal.is_plain = true;
    let mut printer = Printer::default();
    let mut lines = Vec::new();
    for line in ["/switch bob", "/go 2"] {
        let typed = printer.typed(&mut b.model, Typed::Line(line.into()));
        b.msg(typed);
        lines.extend(printer.lines(&mut b.model));
        stored.serve_with(&mut b, |b| lines.extend(printer.lines(&mut b.model)));
    }
    let lines = lines.join("\n");
    assert!(lines.contains("answering \"bob: cancelled\": why?"), "{lines}");
    assert!(
        lines.contains("bob, 1 reply, edited, [ok 1]: cancelled") && !lines.contains("at 14"),
        "{lines}"
    );
}

/// Tells the screen that the server skips these messages, and pushes the rest.
fn skip(b: &mut Bench, stored: &Stored, from: u64, to: u64) {
    let seqs = rustchat_chat::ids::SeqRange::new(Seq(from), Seq(to));
    b.tell(ClientEvent::Skipped { conversation: conversation(1), seqs });
    stored.page(to + 1, stored.last()).into_iter().for_each(|it| b.tell(ClientEvent::Messages(it)));
}

#[test]
fn skipped_changes_reach_the_messages_on_the_screen() {
    let mut stored = Stored(Vec::new());
    stored.extend(3, &[(1, Body::text("secret")), (2, Body::text("at 14:00"))]);
    let mut b = Bench::new(100, 24, 3);
    b.keys("alt+1");
    stored.serve(&mut b);
    shows(&b, "secret");
    stored.extend(1_000, &[(400, Body::deletion(id(1))), (500, Body::edit("cancelled", id(2)))]);
    skip(&mut b, &stored, 4, 998);
    shows(&b, "message 1000.");
    b.keys("end");
    stored.serve(&mut b);
    let chat = b.model.chats.current().unwrap();
    assert!(chat.messages.contains_key(&Seq(990)) && !chat.messages.contains_key(&Seq(200)));
    b.keys("ctrl+home");
    stored.serve(&mut b);
    shows(&b, "cancelled");
    assert!(!b.screen().contains("secret"));
}

#[test]
fn the_newest_skipped_messages_are_loaded_later_in_the_background() {
    let mut stored = Stored(Vec::new());
    stored.extend(1_000, &[]);
    let mut b = Bench::new(100, 24, 3);
    b.say(1, BOB, 3, &["may have been deleted"]);
    b.talk(2, &[ALICE, 3], 0, 0);
    b.keys("/msg_carol enter");
    skip(&mut b, &stored, 4, 998);
    let loaded = |b: &Bench| {
        let chat = b.model.chats.by_id(conversation(1)).unwrap();
        (chat.messages.first_seq().unwrap().0, chat.messages.len(), chat.unread())
    };
    stored.serve(&mut b);
    assert_eq!(loaded(&b), (999, 2, 997));
    while let Some(due_ms) = b.model.backfill.due_ms() {
        b.msg(Msg::Now(due_ms));
        stored.serve(&mut b);
    }
    assert_eq!(loaded(&b), (901, 100, 997));
}

#[test]
fn messages_that_are_skipped_under_the_view_stay_unread_until_the_user_goes_there() {
    let mut stored = Stored(Vec::new());
    stored.extend(3, &[]);
    let mut b = Bench::new(100, 24, 3);
    b.keys("alt+1");
    stored.serve(&mut b);
    b.keys("end");
    let read = |b: &Bench| b.model.chats.current().unwrap().read.upto;
    assert_eq!(read(&b), Seq(3));
    stored.extend(1_000, &[]);
    skip(&mut b, &stored, 4, 900);
    stored.serve(&mut b);
    b.keys("x backspace end");
    shows(&b, "message 1000.");
    shows(&b, "↑ 997 unread");
    assert_eq!(read(&b), Seq(3));
    b.keys("f6");
    stored.serve(&mut b);
    shows(&b, "message 4.");
    b.keys("end");
    stored.serve(&mut b);
    assert_eq!(read(&b), Seq(1_000));
}
