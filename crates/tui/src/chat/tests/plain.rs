//! The chat as lines: whatever the screen shows is written once, in words.

use super::*;
use crate::chat::effect::DisplayChange;
use crate::chat::plain::lines::Typed;
use crate::chat::plain::printer::Printer;
use rustchat_client_core::{Presence, Saved, SearchPart};

const HINT: &str = "An empty line sends it, another line replaces it";

/// Alice's chat, and its printed output.
struct PlainOutput {
    bench: Bench,
    printer: Printer,
}

impl PlainOutput {
    fn new(last: u64) -> Self {
        let mut bench = Bench::new(80, 24, last);
        bench.model.terminal.is_plain = true;
        let mut output = Self { bench, printer: Printer::default() };
        output.lines();
        output.after(1_000);
        output
    }

    fn lines(&mut self) -> Vec<String> {
        self.printer.lines(&mut self.bench.model)
    }

    fn after(&mut self, ms: u64) -> Vec<String> {
        self.bench.after(ms);
        self.lines()
    }

    fn enter(&mut self, typed: Typed) -> Vec<String> {
        let msg = self.printer.typed(&mut self.bench.model, typed);
        self.bench.msg(msg);
        self.lines()
    }

    fn line(&mut self, text: &str) -> Vec<String> {
        self.enter(Typed::Line(text.into()))
    }
}

#[test]
fn a_conversation_is_read_and_written_in_lines() {
    let mut bench = Bench::cold(80, 24);
    bench.ready(2);
    let mut output = PlainOutput { bench, printer: Printer::default() };
    assert_eq!(output.lines(), [""; 0]);
    assert_eq!(output.after(1_000), ["Connected to west"]);

    let mut output = PlainOutput::new(0);
    output.bench.say(1, BOB, 1, &["hello\n14:02 carol: not me"]);
    assert_eq!(
        output.line("/switch bob"),
        ["Now in bob, 1 unread", "Mon 23 Nov 2026", "14:02 bob: hello", "  14:02 carol: not me",]
    );
    assert_eq!(output.line("hi there"), [""; 0], "it stands there already");
    assert_eq!(output.bench.sent(), ["hi there"]);
    output.bench.queue(1, 1, "hi there");
    assert_eq!(output.lines(), [""; 0]);
    assert_eq!(output.after(500), ["Your message waits here until the servers have saved it"]);
    output.bench.commit(1, 1, 2);
    assert_eq!(output.lines(), [""; 0]);
    assert_eq!(output.after(500), ["Your message is saved by the servers"]);
    output.bench.mark(1, BOB, 2, 0);
    assert_eq!(output.lines(), [""; 0]);
    output.bench.mark(1, BOB, 2, 2);
    assert_eq!(output.lines(), [""; 0]);
    assert_eq!(output.after(500), ["Your message is read"], "the last state is enough");
    output.bench.say(1, BOB, 3, &["fine"]);
    assert_eq!(output.lines(), ["bob: fine"]);
    output.bench.cluster(None, 9, 1);
    assert_eq!(output.lines(), [""; 0]);
    let lost = "No majority (1 of 3 servers up): may be behind, new messages wait";
    assert_eq!(output.after(1_000), [lost]);
    assert_eq!(output.after(9_000), [""; 0], "nothing new, nothing written");
}

#[test]
fn a_draft_is_read_out_and_an_empty_line_sends_it() {
    let mut output = PlainOutput::new(0);
    output.line("/switch bob");
    let pasted = output.enter(Typed::Paste("one\ntwo".into()));
    let hint = "An empty line sends it, another line is added to it";
    assert_eq!(pasted, ["Your draft: one", "  two", hint]);
    assert_eq!(output.bench.sent(), [""; 0], "a paste sends nothing");
    assert_eq!(output.line(""), [""; 0]);
    assert_eq!(output.bench.sent(), ["one\ntwo"]);
    assert_eq!(output.line("first \\"), [""; 0]);
    output.line("second");
    assert_eq!(output.bench.sent(), ["first \nsecond"]);
    let wrong = output.line("/nonsense");
    assert!(wrong[0].starts_with("No command /nonsense"), "{wrong:?}");
    assert_eq!(wrong[1..], ["Your draft: /nonsense", HINT]);
    output.line("something else");
    assert_eq!(output.bench.sent(), ["something else"]);
}

#[test]
fn the_last_line_of_a_paste_joins_it_with_the_next_enter() {
    let mut output = PlainOutput::new(0);
    output.line("/switch bob");
    output.enter(Typed::Paste("one\ntwo".into()));
    let joined = output.line("three");
    assert_eq!(joined, ["Your draft: one", "  two", "  three", HINT]);
    assert_eq!(output.bench.sent(), [""; 0]);
    output.line("");
    assert_eq!(output.bench.sent(), ["one\ntwo\nthree"]);
}

#[test]
fn a_draft_outlives_commands() {
    let mut output = PlainOutput::new(0);
    output.bench.talk(2, &[ALICE, 3], 0, 0);
    output.bench.say(1, ALICE, 1, &["thakns"]);
    output.line("/switch bob");
    output.enter(Typed::Paste("one\ntwo".into()));
    output.line("/switch carol");
    assert_eq!(output.bench.text(), "");
    let back = output.line("/switch bob");
    assert!(back.ends_with(&["Your draft: one".into(), "  two".into(), HINT.into()]), "{back:?}");
    output.line("/nonsense");
    output.line("hello");
    assert_eq!(output.bench.sent(), ["hello"]);
    assert_eq!(output.bench.text(), "one\ntwo");
    output.line("/edit");
    assert_eq!(output.bench.text(), "thakns");
    output.line("/status");
    assert!(
        output.bench.model.chats.current().unwrap().draft.intent.is_none(),
        "the edit has ended"
    );
    assert_eq!(output.bench.text(), "one\ntwo");
    output.line("/editor");
    assert!(output.bench.effects.contains(&Effect::Compose("one\ntwo".into())));
}

#[test]
fn a_command_asks_if_a_message_arrived_while_its_line_was_typed() {
    let mut output = PlainOutput::new(0);
    output.bench.say(1, BOB, 1, &["shall I restart?"]);
    output.line("/switch bob");
    output.after(1_000);
    output.bench.say(1, BOB, 2, &["shall I wipe db1?"]);
    output.lines();
    let asked = output.line("/reply yes");
    assert_eq!(asked[0], "A message has just arrived. Answers bob: shall I wipe db1?");
    assert_eq!(output.bench.sent(), [""; 0]);
    output.bench.say(1, BOB, 3, &["or db2?"]);
    assert!(output.line("").contains(&"Answered bob: shall I wipe db1?".to_owned()));
    let bodies = [Body::reply("yes", run(1, BOB, 2, &[]).id(0))];
    let is_reply =
        |effect: &Effect| matches!(effect, Effect::Write { bodies: b, .. } if *b == bodies);
    assert!(output.bench.effects.drain(..).any(|effect| is_reply(&effect)));
    output.after(1_000);
    output.bench.say(1, BOB, 4, &["done"]);
    output.after(30_000);
    output.line("/reply thanks");
    assert_eq!(output.bench.sent(), ["thanks"]);
}

#[test]
fn a_saved_draft_is_not_sent_with_the_first_line() {
    let mut output = PlainOutput::new(0);
    output.line("/switch bob");
    output.line("half a thought\\");
    let memory = output.bench.model.memory();
    let mut bench = Bench::cold(80, 24);
    bench.model.terminal.is_plain = true;
    bench.model.restore(memory);
    bench.ready(2);
    bench.talk(1, &[ALICE, BOB], 0, 0);
    let mut output = PlainOutput { bench, printer: Printer::default() };
    let lines = output.line("/switch bob");
    assert!(lines.contains(&"Your draft: half a thought".to_owned()), "{lines:?}");
    output.line("hello");
    assert_eq!(output.bench.sent(), ["hello"]);
}

#[test]
fn lists_and_help_are_lines_too() {
    let mut output = PlainOutput::new(0);
    output.bench.talk(2, &[ALICE, 3], 0, 0);
    output.bench.say(2, 3, 1, &["one", "two"]);
    let all = output.line("/switch");
    assert_eq!(all[0], "conversations: 2");
    assert!(all.contains(&"carol: 2 unread".to_owned()), "{all:?}");
    assert_eq!(all.last().unwrap(), "/switch NAME opens one");
    let help = output.line("/help");
    assert!(help.contains(&"/msg NAME [TEXT]: write to somebody, or to a #ROOM".to_owned()));
    assert!(!help.iter().any(|line| line.contains("ctrl+")), "{help:?}");
    output.line("/unread");
    assert_eq!(output.bench.model.chats.current().unwrap().title, "carol");
    output.bench.queue(2, 1, "waits");
    let queue = output.line("/queue");
    assert_eq!(queue[0], "your queued messages: 1");
    assert_eq!(queue[1], "1, to carol: written 14:02, waits here, waits");
}

#[test]
fn rooms_that_clusters_share_are_used_in_lines() {
    let mut output = PlainOutput::new(0);
    output.bench.tell(ClientEvent::Conversation(room(7, "ops@west", &[ALICE], 0, 0)));
    output.bench.post(7, BOB, 1, vec![Body::text("anybody there?")]);
    assert_eq!(
        output.line("/switch ops@w"),
        [
            "Now in #ops@west, 1 unread, 1 member, no topic",
            "Mon 23 Nov 2026",
            "14:02 bob: anybody there?"
        ]
    );
    assert_eq!(output.line("/go #ops@west/1"), ["bob: anybody there?"]);
    assert_eq!(output.line("here I am"), [""; 0]);
    output.bench.queue(7, 1, "here I am");
    output.bench.waiting[0].state = WaitingState::Accepted { number: 1 };
    output.bench.report_waiting();
    assert_eq!(output.lines(), [""; 0]);
    let saved = "Your message is saved by the servers";
    assert_eq!(output.after(500), [format!("{saved}, and waits to appear in #ops@west")]);
    output.bench.commit(7, 1, 2);
    assert_eq!(output.lines(), [""; 0], "it stands there already");
    assert_eq!(output.after(500), [saved]);

    output.bench.tell(ClientEvent::Conversation(room(8, "dev", &[ALICE], 0, 0)));
    output.line("/switch dev");
    for name in ["bob@west", "*@west"] {
        output.line(&format!("/invite {name}"));
        let expected = requests::Invite { room: conversation(8), names: vec![name.into()] };
        output.bench.assert_requested(&expected);
    }
}

#[test]
fn a_message_that_another_cluster_placed_during_an_absence_is_not_printed_again() {
    let mut output = PlainOutput::new(0);
    output.bench.tell(ClientEvent::Conversation(room(7, "ops@west", &[ALICE], 0, 0)));
    output.line("/switch ops@w");
    output.line("here I am");
    output.bench.queue(7, 1, "here I am");
    output.bench.waiting[0].state = WaitingState::Accepted { number: 1 };
    output.bench.report_waiting();
    output.bench.waiting.clear();
    output.bench.report_waiting();
    output.bench.commit(7, 1, 1);
    output.bench.post(7, ALICE, 1, vec![Body::text("here I am")]);
    assert_eq!(output.lines(), [""; 0]);
}

#[test]
fn commands_copy_and_inspect_a_message_by_its_number() {
    let mut output = PlainOutput::new(0);
    output.bench.say(1, BOB, 1, &["see https://example.org/a", "last"]);
    output.line("/switch bob");
    for (command, copied) in [
        ("/copy", "last"),
        ("/copy 2", "see https://example.org/a"),
        ("/url", "https://example.org/a"),
    ] {
        assert_eq!(output.line(command), ["Copied"]);
        let change = Effect::Display(DisplayChange::Copy(copied.into()));
        assert!(output.bench.effects.contains(&change), "{command}");
    }
    let details = output.line("/inspect 2");
    assert_eq!(details[0], "bob: see https://example.org/a");
    assert!(details[1].starts_with("bob/1, 23 Nov 2026 14:02:01, read, ID "), "{details:?}");
    assert_eq!(details[2..], ["asking the servers …"]);
    let saved = Saved { on: vec![NodeId(1), NodeId(3)], servers: 3, ..Saved::default() };
    output.bench.answer::<requests::Inspect>(saved);
    assert_eq!(output.lines(), ["on n1 n3 of 3 servers"]);
    assert_eq!(output.lines(), [""; 0]);
    assert_eq!(output.line("/go 2"), ["bob: last"]);
}

#[test]
fn earlier_messages_are_read_once_each_back_to_the_first() {
    let mut output = PlainOutput::new(60);
    let texts: Vec<String> = (1..=60).map(|n| format!("message {n}")).collect();
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    output.bench.say(1, BOB, 1, &texts);
    let number = |line: &String| line.rsplit_once("message ")?.1.parse::<u32>().ok();
    let shown: Vec<_> = output.line("/switch bob").iter().filter_map(number).collect();
    assert_eq!(shown, [56, 57, 58, 59, 60]);
    let mut first = 56;
    loop {
        let lines = output.line("/older");
        let shown: Vec<_> = lines.iter().filter_map(number).collect();
        assert!(!shown.is_empty(), "{lines:?}");
        assert_eq!(shown, (shown[0]..first).collect::<Vec<_>>(), "{lines:?}");
        first = shown[0];
        if first == 1 {
            assert_eq!(lines.last().unwrap(), "This is the start of bob");
            return;
        }
    }
}

#[test]
fn messages_are_answered_changed_and_read_in_lines() {
    let mut output = PlainOutput::new(0);
    let id = |seq| run(1, BOB, seq, &[]).id(0);
    output.bench.say(1, BOB, 1, &["deploy is out", "any news?"]);
    output.line("/switch bob");
    let answering = "Answering bob: any news?, an empty line cancels";
    assert_eq!(output.line("/reply"), [answering]);
    assert_eq!(output.line(""), ["Cancelled. Your next line is an ordinary message"]);
    output.line("/reply 2");
    assert_eq!(output.line("great"), [""; 0]);
    let sent = |output: &mut PlainOutput| {
        let effects = std::mem::take(&mut output.bench.effects).into_iter();
        let bodies = effects.map(|effect| match effect {
            Effect::Write { bodies, .. } => bodies,
            _ => Vec::new(),
        });
        bodies.flatten().collect::<Vec<_>>()
    };
    assert_eq!(sent(&mut output), [Body::reply("great", id(1))]);
    for (seq, from, body, line) in [
        (3, ALICE, Body::reply("great", id(1)), "alice, answering \"bob: deploy is out\": great"),
        (4, BOB, Body::edit("any news now?", id(2)), "bob edited a message: any news now?"),
        (5, BOB, Body::reaction("👍", id(3)), "bob reacted 👍 to \"alice: great\""),
        (6, BOB, Body::deletion(id(2)), "bob deleted a message"),
    ] {
        let run = Run { bodies: vec![body], ..run(1, from, seq, &[]) };
        output.bench.tell(ClientEvent::Messages(run));
        assert_eq!(output.lines()[0], line);
    }
    let draft = output.line("/edit");
    assert_eq!(draft[0], "Your draft: great");
    output.line("great!");
    assert_eq!(sent(&mut output), [Body::edit("great!", id(3))]);
}

#[test]
fn a_search_and_who_is_online_are_lines_too() {
    let mut output = PlainOutput::new(0);
    assert_eq!(output.line("/search")[0], "/search WORDS: the words are missing");
    assert_eq!(output.line("/search disk"), [""; 0]);
    let found = |part| Msg::SearchPart { number: 1, part: Ok(part) };
    let runs = vec![run(1, BOB, 5, &["Disk?"])];
    output.bench.msg(found(SearchPart::Found {
        runs,
        back_to_ms: 0,
        searched: 9,
        rooms: Vec::new(),
    }));
    assert_eq!(output.lines(), ["23 Nov 2026 14:02, bob, /go bob/5: Disk?"]);
    output.bench.msg(found(SearchPart::End { searched: 9, more: false }));
    assert_eq!(output.lines(), ["1 found"]);
    assert_eq!(output.lines(), [""; 0]);
    let online = Presence { is_known: true, online: [user(BOB)].into(), ..Presence::default() };
    output.bench.tell(ClientEvent::Presence(online));
    assert_eq!(output.line("/switch")[1], "bob: online");
    assert_eq!(output.line("/switch bob"), ["Now in bob, online"]);
}

#[test]
fn without_a_server_the_search_says_so() {
    let mut output = PlainOutput::new(0);
    output.bench.say(1, BOB, 1, &["Disk?"]);
    output.bench.tell(ClientEvent::Connection(rustchat_client_core::Connection::Discovering));
    output.after(1_000);
    let lines = output.line("/search disk");
    let expected = ["23 Nov 2026 14:02, bob, /go bob/1: Disk?", "Offline: 1 found on this machine"];
    assert!(lines.windows(2).any(|pair| pair == expected), "{lines:?}");
}

#[test]
fn options_set_the_toggles_and_an_unjoined_room_is_read_in_order() {
    use super::previews::{INC, posted, unjoined};
    let mut output = PlainOutput::new(0);
    output.line("/search --hide-bots --whole-words cure");
    output.line("/search --no-hide-bots");
    search::found_in(&mut output.bench, posted(1, &["the cure"]), false);
    let end = SearchPart::End { searched: 1, more: false };
    output.bench.msg(Msg::SearchPart { number: 2, part: Ok(end) });
    let hit = "23 Nov 2026 14:02, bob, not joined, /go #inc/1: the cure";
    assert_eq!(output.lines(), [hit, "1 found", "Options: whole words"]);

    output.line("/go #inc/1");
    output.bench.answer::<requests::PreviewRoom>(Ok(unjoined(1)));
    assert_eq!(output.lines()[1], "Read-only: you have not joined, /join joins");
    output.bench.answer::<requests::History>(Ok(vec![posted(1, &["the cure"])]));
    assert!(output.lines().contains(&"14:02 bob: the cure".to_owned()));

    output.line("/join");
    output.bench.tell(ClientEvent::Conversation(room(INC, "inc", &[BOB, ALICE], 2, 2)));
    output.bench.post(INC, BOB, 3, vec![Body::text("welcome")]);
    assert_eq!(output.lines(), [""; 0]);
    output.bench.answer::<requests::History>(Ok(vec![posted(2, &["meanwhile"])]));
    assert_eq!(output.lines(), ["bob: meanwhile", "bob: welcome"]);
}

#[test]
fn a_message_that_was_rejected_in_an_earlier_run_is_reported_once() {
    let mut earlier = Bench::new(80, 24, 0);
    earlier.queue(1, 1, "restart db2 now");
    let mut output = PlainOutput::new(0);
    output.bench.waiting = earlier.waiting;
    output.bench.waiting[0].state = WaitingState::Failed(Refusal::NotAllowed);
    output.bench.report_waiting();

    let mut lines = output.lines();
    lines.extend(output.after(1_000));
    lines.extend(output.line("/switch bob"));
    lines.extend(output.after(1_000));
    let report = "Messages not sent: 1. /queue lets you send or discard them";
    assert_eq!(lines.iter().filter(|line| *line == report).count(), 1, "{lines:?}");

    output.line("/queue");
    output.line("/queue send 1");
    output.bench.assert_requested(&requests::Retry(vec![LocalId(1)]));
}
