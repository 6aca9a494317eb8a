//! The chat as lines: whatever the screen shows is written once, in words.

use super::*;
use crate::client::{Presence, Saved, SearchPart};
use crate::ui::chat::display::Change;
use crate::ui::chat::plain::lines::Typed;
use crate::ui::chat::plain::printer::Printer;
use crate::ui::chat::room_requests::{RoleChange, RoomOrder};
use crate::ui::chat::search::SearchMsg;

const HINT: &str = "An empty line sends it, another line replaces it";

/// Alice's chat, and its printed output.
struct PlainOutput {
    bench: Bench,
    printer: Printer,
}

impl PlainOutput {
    fn new(last: u64) -> Self {
        let mut bench = Bench::new(80, 24, last);
        bench.model.is_plain = true;
        let mut paper = Self { bench, printer: Printer::default() };
        paper.lines();
        paper.after(1_000);
        paper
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
    let mut paper = PlainOutput { bench, printer: Printer::default() };
    assert_eq!(paper.lines(), [""; 0]);
    assert_eq!(paper.after(1_000), ["Connected to west"]);

    let mut paper = PlainOutput::new(0);
    paper.bench.say(1, BOB, 1, &["hello\n14:02 carol: not me"]);
    assert_eq!(
        paper.line("/switch bob"),
        ["Now in bob, 1 unread", "Mon 23 Nov 2026", "14:02 bob: hello", "  14:02 carol: not me",]
    );
    assert_eq!(paper.line("hi there"), [""; 0], "it stands there already");
    assert_eq!(paper.bench.sent(), ["hi there"]);
    paper.bench.queue(1, 1, "hi there");
    assert_eq!(paper.lines(), [""; 0]);
    assert_eq!(paper.after(500), ["Your message waits here until the servers have saved it"]);
    paper.bench.commit(1, 1, 2);
    assert_eq!(paper.lines(), [""; 0]);
    assert_eq!(paper.after(500), ["Your message is saved by the servers"]);
    paper.bench.mark(1, BOB, 2, 0);
    assert_eq!(paper.lines(), [""; 0]);
    paper.bench.mark(1, BOB, 2, 2);
    assert_eq!(paper.lines(), [""; 0]);
    assert_eq!(paper.after(500), ["Your message is read"], "the last state is enough");
    paper.bench.say(1, BOB, 3, &["fine"]);
    assert_eq!(paper.lines(), ["bob: fine"]);
    paper.bench.cluster(None, 9, 1);
    assert_eq!(paper.lines(), [""; 0]);
    let lost = "No majority (1 of 3 servers up). New messages wait here";
    assert_eq!(paper.after(1_000), [lost]);
    assert_eq!(paper.after(9_000), [""; 0], "nothing new, nothing written");
}

#[test]
fn a_draft_is_read_out_and_an_empty_line_sends_it() {
    let mut paper = PlainOutput::new(0);
    paper.line("/switch bob");
    let pasted = paper.enter(Typed::Paste("one\ntwo".into()));
    let hint = "An empty line sends it, another line is added to it";
    assert_eq!(pasted, ["Your draft: one", "  two", hint]);
    assert_eq!(paper.bench.sent(), [""; 0], "a paste sends nothing");
    assert_eq!(paper.line(""), [""; 0]);
    assert_eq!(paper.bench.sent(), ["one\ntwo"]);
    assert_eq!(paper.line("first \\"), [""; 0]);
    paper.line("second");
    assert_eq!(paper.bench.sent(), ["first \nsecond"]);
    let wrong = paper.line("/nonsense");
    assert!(wrong[0].starts_with("No command /nonsense"), "{wrong:?}");
    assert_eq!(wrong[1..], ["Your draft: /nonsense", HINT]);
    paper.line("something else");
    assert_eq!(paper.bench.sent(), ["something else"]);
}

#[test]
fn the_last_line_of_a_paste_joins_it_with_the_next_enter() {
    let mut paper = PlainOutput::new(0);
    paper.line("/switch bob");
    paper.enter(Typed::Paste("one\ntwo".into()));
    let joined = paper.line("three");
    assert_eq!(joined, ["Your draft: one", "  two", "  three", HINT]);
    assert_eq!(paper.bench.sent(), [""; 0]);
    paper.line("");
    assert_eq!(paper.bench.sent(), ["one\ntwo\nthree"]);
}

#[test]
fn a_draft_outlives_commands() {
    let mut paper = PlainOutput::new(0);
    paper.bench.talk(2, &[ALICE, 3], 0, 0);
    paper.bench.say(1, ALICE, 1, &["thakns"]);
    paper.line("/switch bob");
    paper.enter(Typed::Paste("one\ntwo".into()));
    paper.line("/switch carol");
    assert_eq!(paper.bench.text(), "");
    let back = paper.line("/switch bob");
    assert!(back.ends_with(&["Your draft: one".into(), "  two".into(), HINT.into()]), "{back:?}");
    paper.line("/nonsense");
    paper.line("hello");
    assert_eq!(paper.bench.sent(), ["hello"]);
    assert_eq!(paper.bench.text(), "one\ntwo");
    paper.line("/edit");
    assert_eq!(paper.bench.text(), "thakns");
    paper.line("/status");
    assert!(paper.bench.model.current().unwrap().intent.is_none(), "the edit has ended");
    assert_eq!(paper.bench.text(), "one\ntwo");
    paper.line("/editor");
    assert!(paper.bench.effects.contains(&Effect::Compose("one\ntwo".into())));
}

#[test]
fn a_saved_draft_is_not_sent_with_the_first_line() {
    let mut paper = PlainOutput::new(0);
    paper.line("/switch bob");
    paper.line("half a thought\\");
    let memory = paper.bench.model.memory();
    let mut bench = Bench::cold(80, 24);
    bench.model.is_plain = true;
    bench.model.restore(memory);
    bench.ready(2);
    bench.talk(1, &[ALICE, BOB], 0, 0);
    let mut paper = PlainOutput { bench, printer: Printer::default() };
    let lines = paper.line("/switch bob");
    assert!(lines.contains(&"Your draft: half a thought".to_owned()), "{lines:?}");
    paper.line("hello");
    assert_eq!(paper.bench.sent(), ["hello"]);
}

#[test]
fn lists_and_help_are_lines_too() {
    let mut paper = PlainOutput::new(0);
    paper.bench.talk(2, &[ALICE, 3], 0, 0);
    paper.bench.say(2, 3, 1, &["one", "two"]);
    let all = paper.line("/switch");
    assert_eq!(all[0], "conversations: 2");
    assert!(all.contains(&"carol: 2 unread".to_owned()), "{all:?}");
    assert_eq!(all.last().unwrap(), "/switch NAME opens one");
    let help = paper.line("/help");
    assert!(help.contains(&"/msg NAME [TEXT]: write to somebody, or to a #ROOM".to_owned()));
    assert!(!help.iter().any(|line| line.contains("ctrl+")), "{help:?}");
    paper.line("/unread");
    assert_eq!(paper.bench.model.current().unwrap().title, "carol");
    paper.bench.queue(2, 1, "waits");
    let queue = paper.line("/queue");
    assert_eq!(queue[0], "your messages that wait: 1");
    assert_eq!(queue[1], "1, to carol: written 14:02, waits here, waits");
}

#[test]
fn rooms_that_clusters_share_are_used_in_lines() {
    let mut paper = PlainOutput::new(0);
    paper.bench.tell(ClientEvent::Conversation(room(7, "ops@west", &[ALICE], 0, 0)));
    paper.bench.post(7, BOB, 1, vec![Body::text("anybody there?")]);
    assert_eq!(
        paper.line("/switch ops@w"),
        [
            "Now in #ops@west, 1 unread, 1 member, no topic",
            "Mon 23 Nov 2026",
            "14:02 bob: anybody there?"
        ]
    );
    assert_eq!(paper.line("/go #ops@west/1"), ["bob: anybody there?"]);
    assert_eq!(paper.line("here I am"), [""; 0]);
    paper.bench.queue(7, 1, "here I am");
    paper.bench.waiting[0].state = WaitingState::Accepted { number: 1 };
    let waiting = paper.bench.waiting.clone();
    paper.bench.msg(Msg::Waiting(waiting));
    assert_eq!(paper.lines(), [""; 0]);
    let saved = "Your message is saved by the servers";
    assert_eq!(paper.after(500), [format!("{saved}. Its place in #ops@west follows")]);
    paper.bench.commit(7, 1, 2);
    assert_eq!(paper.lines(), [""; 0], "it stands there already");
    assert_eq!(paper.after(500), [saved]);

    paper.bench.tell(ClientEvent::Conversation(room(8, "dev", &[ALICE], 0, 0)));
    paper.line("/switch dev");
    for name in ["bob@west", "*@west"] {
        paper.line(&format!("/invite {name}"));
        let order = RoomOrder::Role { name: name.into(), change: RoleChange::Invite };
        let (room, command) = (conversation(8), format!("/invite {name}"));
        let expected = Effect::ChangeRoom { room, order, command };
        assert!(paper.bench.effects.contains(&expected), "{:?}", paper.bench.effects);
    }
}

#[test]
fn commands_copy_and_inspect_a_message_by_its_number() {
    let mut paper = PlainOutput::new(0);
    paper.bench.say(1, BOB, 1, &["see https://example.org/a", "last"]);
    paper.line("/switch bob");
    for (command, copied) in [
        ("/copy", "last"),
        ("/copy 2", "see https://example.org/a"),
        ("/url", "https://example.org/a"),
    ] {
        assert_eq!(paper.line(command), ["Copied"]);
        let change = Effect::Display(Change::Copy(copied.into()));
        assert!(paper.bench.effects.contains(&change), "{command}");
    }
    let told = paper.line("/inspect 2");
    assert_eq!(told[0], "bob: see https://example.org/a");
    assert!(told[1].starts_with("bob/1, 23 Nov 2026 14:02:01, read, ID "), "{told:?}");
    assert_eq!(told[2..], ["asking the servers …"]);
    let chat = paper.bench.model.open.unwrap();
    let saved = Saved { on: vec![1, 3], servers: 3, ..Saved::default() };
    paper.bench.msg(Msg::Inspected { chat, seq: 1, saved });
    assert_eq!(paper.lines(), ["on n1 n3 of 3 servers"]);
    assert_eq!(paper.lines(), [""; 0]);
    assert_eq!(paper.line("/go 2"), ["bob: last"]);
}

#[test]
fn earlier_messages_are_read_once_each_back_to_the_first() {
    let mut paper = PlainOutput::new(60);
    let texts: Vec<String> = (1..=60).map(|n| format!("message {n}")).collect();
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    paper.bench.say(1, BOB, 1, &texts);
    let number = |line: &String| line.rsplit_once("message ")?.1.parse::<u32>().ok();
    let shown: Vec<_> = paper.line("/switch bob").iter().filter_map(number).collect();
    assert_eq!(shown, [56, 57, 58, 59, 60]);
    let mut first = 56;
    loop {
        let lines = paper.line("/older");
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
    let mut paper = PlainOutput::new(0);
    let id = |seq| run(1, BOB, seq, &[]).id(0);
    paper.bench.say(1, BOB, 1, &["deploy is out", "any news?"]);
    paper.line("/switch bob");
    let answering = "Answering bob: any news?, an empty line takes it back";
    assert_eq!(paper.line("/reply"), [answering]);
    assert_eq!(paper.line(""), ["What you write next is a message of its own"]);
    paper.line("/reply 2");
    assert_eq!(paper.line("great"), [""; 0]);
    let sent = |paper: &mut PlainOutput| {
        let effects = std::mem::take(&mut paper.bench.effects).into_iter();
        let bodies = effects.map(|effect| match effect {
            Effect::Write { bodies, .. } => bodies,
            _ => Vec::new(),
        });
        bodies.flatten().collect::<Vec<_>>()
    };
    assert_eq!(sent(&mut paper), [Body::reply("great", id(1))]);
    for (seq, from, body, line) in [
        (3, ALICE, Body::reply("great", id(1)), "alice, answering \"bob: deploy is out\": great"),
        (4, BOB, Body::edit("any news now?", id(2)), "bob edited a message: any news now?"),
        (5, BOB, Body::reaction("👍", id(3)), "bob reacted 👍 to \"alice: great\""),
        (6, BOB, Body::deletion(id(2)), "bob deleted a message"),
    ] {
        let run = Run { bodies: vec![body], ..run(1, from, seq, &[]) };
        paper.bench.tell(ClientEvent::Messages(run));
        assert_eq!(paper.lines()[0], line);
    }
    let draft = paper.line("/edit");
    assert_eq!(draft[0], "Your draft: great");
    paper.line("great!");
    assert_eq!(sent(&mut paper), [Body::edit("great!", id(3))]);
}

#[test]
fn a_search_and_who_is_online_are_lines_too() {
    let mut paper = PlainOutput::new(0);
    assert_eq!(paper.line("/search")[0], "/search WORDS: the words are missing");
    assert_eq!(paper.line("/search disk"), [""; 0]);
    let found = |part| Msg::Search(SearchMsg::Part { number: 1, part: Ok(part) });
    let runs = vec![run(1, BOB, 5, &["Disk?"])];
    paper.bench.msg(found(SearchPart::Found { runs, back_to_ms: 0, searched: 9 }));
    assert_eq!(paper.lines(), ["23 Nov 2026 14:02, bob, /go bob/5: Disk?"]);
    paper.bench.msg(found(SearchPart::End { searched: 9, more: false }));
    assert_eq!(paper.lines(), ["1 found"]);
    assert_eq!(paper.lines(), [""; 0]);
    let online = Presence { known: true, online: [user(BOB)].into(), ..Presence::default() };
    paper.bench.msg(Msg::Presence(online));
    assert_eq!(paper.line("/switch")[1], "bob: online");
    assert_eq!(paper.line("/switch bob"), ["Now in bob, online"]);
}
