//! Searches: that they find everything and, above all, nothing that the user may not read.

use super::fixture::{Server, block_on};
use super::login::server;
use super::reads::{Caller, session, with_a_room};
use crate::search::{Finder, Reader, SearchOrder, Searches};
use crate::session::Output;
use bytes::Bytes;
use rand::Rng;
use rand::rngs::StdRng;
use rustchat_chat::command::{
    ChangeRoom, Command, Requester, RoomAction, Send, SessionRef, Target,
};
use rustchat_chat::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, Format, MessageId, Seq, SeqRange, UserId,
};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::scripts::{self, seeds};
use rustchat_chat::search::Pattern;
use rustchat_chat::state::Listed;
use rustchat_wire::client::decode_reply;
use rustchat_wire::history_filter::HistoryFilter;
use rustchat_wire::message::{ClientFeatures, Reply, Request, Search};
use rustchat_wire::stored::decode_runs;
use std::cmp::Reverse;
use std::ops::Bound;
use std::sync::LazyLock;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::time::{Instant, timeout};

const ROOM: ConversationId = ConversationId(1);

static RUNTIME: LazyLock<Runtime> =
    LazyLock::new(|| Builder::new_multi_thread().worker_threads(1).enable_time().build().unwrap());

fn user(number: u64) -> UserId {
    UserId { cluster: ClusterId([7; 16]), number }
}

/// Looks for everything that a user may read.
fn everything(user: UserId) -> SearchOrder {
    SearchOrder {
        request: 5,
        user,
        rooms: true,
        features: ClientFeatures::ACCOUNTS,
        words: Vec::new(),
        author: None,
        conversation: None,
        after_ms: 0,
        before_ms: u64::MAX,
        limit: usize::MAX,
    }
}

fn reader(server: &Server) -> Reader {
    Reader::new(server.history.clone())
}

/// Whether a user may read a message now.
fn may_read(server: &Server, user: UserId, run: &Run) -> bool {
    let id = run.conversation;
    server.state.read(|r| match r.state.room(id) {
        Some(room) => {
            room.present_member(user).is_some_and(|own| run.first_seq >= own.visible_from)
        }
        None => r.state.conversation(id).is_some_and(|direct| direct.row.members.contains(&user)),
    })
}

/// The runs of a conversation with the last texts of their messages, and without the edits.
fn with_last_texts(mut runs: Vec<Run>) -> Vec<Run> {
    let mut edits: Vec<(MessageId, UserId, Bytes)> = Vec::new();
    for run in &runs {
        let bodies = run.bodies.iter().filter(|body| body.kind == BodyKind::Edit);
        edits.extend(bodies.filter_map(|b| Some((b.refers_to?, run.sender, b.data().clone()))));
    }
    for run in &mut runs {
        let first = run.id(0);
        let sender = run.sender;
        for (body, number) in run.bodies.iter_mut().zip(run.first_number..) {
            let id = MessageId { number, ..first };
            let last = edits.iter().rev().find(|(of, by, _)| (*of, *by) == (id, sender));
            match (body.kind, last) {
                (BodyKind::Text, Some((_, _, text))) => *body = body.with_data(text.clone()),
                (BodyKind::Edit, _) => *body = body.deleted(),
                _ => {}
            }
        }
    }
    runs
}

/// The results expected from a scan of the whole history.
struct Expected {
    results: Vec<Run>,
    /// The times of the messages never fall. They may where messages come from other clusters.
    is_ordered: bool,
    /// A search does not read the edits that are too late for it.
    has_late_edits: bool,
}

fn read_everything(server: &Server, order: &SearchOrder) -> Expected {
    let filter = HistoryFilter::new(Pattern::new(&order.words).unwrap(), order.author);
    let (conversations, is_ordered) = server.state.read(|r| {
        let listed = r.state.listed_after(order.user, Bound::Unbounded);
        let is_searched = |one: &Listed<'_>| order.conversation.is_none_or(|only| only == one.id());
        let listed: Vec<Listed<'_>> = listed.filter(is_searched).collect();
        let is_local = |one: &Listed<'_>| match one {
            Listed::Direct(direct) => direct.row.members.iter().all(|m| r.state.is_local(*m)),
            Listed::Room(_) => true,
        };
        (listed.iter().map(Listed::id).collect::<Vec<_>>(), listed.iter().all(is_local))
    });
    let mut results = Vec::new();
    let mut space = String::new();
    let mut has_late_edits = false;
    for id in conversations {
        let values =
            block_on(server.store.history(id, SeqRange::new(Seq::FIRST, Seq::MAX), usize::MAX))
                .unwrap();
        let runs = values.into_iter().flat_map(|(_, value)| decode_runs(value).unwrap().0);
        let runs: Vec<Run> = runs.collect();
        let mut late = runs.iter().filter(|run| run.at_ms >= order.before_ms);
        has_late_edits |= late.any(|run| run.bodies.iter().any(|body| body.kind == BodyKind::Edit));
        for run in with_last_texts(runs) {
            results.extend(filter.matches(run, &mut space));
        }
    }
    let times = order.after_ms..order.before_ms;
    results.retain(|run| times.contains(&run.at_ms) && may_read(server, order.user, run));
    results.sort_by_key(|run| Reverse((run.at_ms, run.conversation, run.first_seq)));
    Expected { results, is_ordered, has_late_edits }
}

fn random_order(rng: &mut StdRng, server: &Server) -> SearchOrder {
    let user = scripts::user(rng.random_range(1..6));
    let (conversations, last_ms) = server.state.read(|r| {
        let listed = r.state.listed_after(user, Bound::Unbounded);
        (listed.map(|one| one.id()).collect::<Vec<_>>(), r.state.meta().last_at_ms)
    });
    let in_one = !conversations.is_empty() && rng.random_bool(0.5);
    let words = [&[][..], &["x"], &["LOOK"], &["al", "lice"]][rng.random_range(0..4)];
    SearchOrder {
        words: words.iter().map(|word| (*word).to_owned()).collect(),
        author: rng.random_bool(0.2).then(|| scripts::user(rng.random_range(1..6))),
        conversation: in_one.then(|| conversations[rng.random_range(0..conversations.len())]),
        after_ms: if rng.random_bool(0.3) { rng.random_range(0..=last_ms) } else { 0 },
        before_ms: if rng.random_bool(0.3) { rng.random_range(0..=last_ms) } else { u64::MAX },
        limit: [1, 7, 1000][rng.random_range(0..3)],
        ..everything(user)
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_search_finds_what_reading_everything_finds() {
    let mut exact = 0;
    let mut found = 0;
    seeds(900, |rng| {
        let log: Vec<_> = scripts::log(rng, 80).into_iter().map(|(_, entry)| entry).collect();
        let mut server = Server::new(1);
        // In half of the cases, the log goes on during the search: users leave rooms.
        let begin = if rng.random() { log.len() } else { rng.random_range(0..log.len()) };
        while server.apply(&log[..begin]) {}
        let order = random_order(rng, &server);
        let Expected { results: all, is_ordered, has_late_edits } =
            read_everything(&server, &order);
        let mut finder = Finder::new(server.state.clone(), order.clone());
        finder.begin_with(rng.random_range(1..6));
        let reader = reader(&server);
        let mut results = Vec::new();
        let far_from = rng.random_range(0..12);
        let is_far = |id: ConversationId, _| id.0 >= far_from;
        while RUNTIME.block_on(finder.step_with(&reader, is_far)).unwrap() {
            let new = finder.take();
            assert!(new.iter().all(|run| may_read(&server, order.user, run)), "{order:?}");
            results.extend(new);
            if rng.random_bool(0.3) {
                server.apply(&log);
            }
        }
        if begin < log.len() {
            return;
        }
        assert!(results.iter().all(|run| all.contains(run)), "{order:?}");
        if has_late_edits {
            return;
        }
        let is_searched = all.len().min(order.limit);
        assert_eq!(results.len(), is_searched, "{order:?}");
        assert!(finder.has_more() || is_searched == all.len(), "{order:?}");
        if is_ordered {
            assert_eq!(results, all[..is_searched], "{order:?}");
            exact += 1;
        }
        found += results.len();
    });
    let few = exact < 20 || found < 100;
    assert!(!few || std::env::var_os("RUSTCHAT_SEED").is_some(), "{exact} and {found}");
}

#[test]
fn edited_messages_are_found_once_by_their_last_text_and_deleted_ones_never() {
    let id = |number| {
        let origin = ClusterId([7; 16]);
        let device = DeviceId([1; 16]);
        MessageId { origin, device, group: 0, number }
    };
    let send = |first_number: u64, bodies| {
        let device = DeviceId([1; 16]);
        let to = Target::User(user(2));
        let confirmed = first_number - 1;
        Command::Send(Send { device, epoch: 1, group: 0, first_number, confirmed, to, bodies })
    };
    let server = server(vec![
        Command::SetFormat(Format::CURRENT),
        send(1, vec![Body::text("the dsk is full"), Body::text("disk 2"), Body::text("disk 3")]),
        send(4, vec![Body::edit("the disk is full", id(1)), Body::edit("nothing", id(2))]),
        send(6, vec![Body::edit("the disk is nearly full", id(1)), Body::deletion(id(3))]),
    ]);
    let found = |word: &str| {
        let order = SearchOrder { words: vec![word.to_owned()], ..everything(user(2)) };
        let mut finder = Finder::new(server.state.clone(), order);
        finder.begin_with(1);
        let mut found = Vec::new();
        while RUNTIME.block_on(finder.step(&reader(&server))).unwrap() {
            found.extend(finder.take());
        }
        let text = |run: &Run| String::from_utf8_lossy(run.bodies[0].data()).into_owned();
        found.iter().map(|run| (run.first_seq, text(run))).collect::<Vec<_>>()
    };
    assert_eq!(found("disk"), [(Seq(1), "the disk is nearly full".to_owned())]);
    assert_eq!((found("dsk"), found("3")), (Vec::new(), Vec::new()));
    assert_eq!(found("nothing"), [(Seq(2), "nothing".to_owned())]);
}

/// Alice has written in a private room before Bob has joined it. Carol was never there.
#[test]
fn words_are_found_only_by_those_who_may_read_them() {
    let server = with_a_room();
    let found = |number| {
        let order = SearchOrder { words: vec!["alone".to_owned()], ..everything(user(number)) };
        let mut finder = Finder::new(server.state.clone(), order);
        let mut found = Vec::new();
        while RUNTIME.block_on(finder.step(&reader(&server))).unwrap() {
            found.extend(finder.take());
        }
        found.len()
    };
    assert_eq!([found(1), found(2), found(3)], [1, 0, 0]);
    let by = SessionRef { device: DeviceId([1; 16]), epoch: 1 };
    let leave = Command::ChangeRoom(ChangeRoom {
        by: Requester::User { user: user(1), by },
        change: ChangeId([9; 16]),
        room: ROOM,
        action: RoomAction::SetRole { user: user(1), role: RoomRole::None },
    });
    server.state.write(|r| r.state.apply(1, &[leave]));
    assert_eq!(found(1), 0, "she has left");
}

#[test]
fn a_search_is_checked_before_it_starts() {
    let server = with_a_room();
    let asked = |device, author: &str, conversation: &str, word: &str| {
        let mut session = session(&server, Caller::Resumed(device));
        let search = Search {
            request: 5,
            words: vec![word.to_owned()],
            author: author.to_owned(),
            place: conversation.to_owned(),
            ..Search::default()
        };
        session.on_frame(Request::Search(search), Instant::now());
        match &session.outputs()[..] {
            [Output::Search(order)] => Ok((order.author, order.conversation)),
            [Output::Send(Reply::RequestRefused { request: 5, refusal, .. })] => Err(*refusal),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(asked(2, "Alice", "#OPS", "disk"), Ok((Some(user(1)), Some(ROOM))));
    assert_eq!(asked(3, "", "", "disk"), Ok((None, None)));
    for (device, author, conversation, word, refusal) in [
        (3, "", "#ops", "disk", Refusal::NoSuchConversation),
        (1, "", "#nowhere", "disk", Refusal::NoSuchConversation),
        (1, "", "bob", "disk", Refusal::NoSuchConversation),
        (1, "", "#two words", "disk", Refusal::RoomNameInvalid),
        (1, "nobody", "", "disk", Refusal::NoSuchUser),
        (1, "two words", "", "disk", Refusal::NameInvalid),
        (1, "", "", "\u{301}", Refusal::SearchInvalid),
    ] {
        assert_eq!(
            asked(device, author, conversation, word),
            Err(refusal),
            "{author} {conversation} {word}"
        );
    }
}

#[test]
fn few_searches_run_at_a_time_and_each_ends_with_its_client() {
    const MESSAGES: usize = 60;
    let body = Body::text("x".repeat(limits::BODY_BYTES));
    let send = Send {
        device: DeviceId([1; 16]),
        epoch: 1,
        group: 0,
        first_number: 1,
        confirmed: 0,
        to: Target::User(user(2)),
        bodies: vec![body; MESSAGES],
    };
    let server = server(vec![Command::Send(send)]);
    RUNTIME.block_on(async {
        let searches = Searches::default();
        let start = |number| {
            let history = server.history.clone();
            let state = server.state.clone();
            searches.start(history, state, everything(user(number)))
        };
        // The results exceed what is buffered for a client that does not read.
        let mut running: Vec<_> = (0..limits::USER_SEARCHES).map(|_| start(2).unwrap()).collect();
        assert!(start(2).is_none(), "the others are for other users");
        running.extend((limits::USER_SEARCHES..limits::SEARCHES).map(|_| start(1).unwrap()));
        assert!(start(1).is_none());
        let mut frames = running.pop().unwrap();
        let mut found = 0;
        let mut end = None;
        while let Some(frame) = frames.recv().await {
            match decode_reply(frame).unwrap() {
                Reply::Matches(matches) => found += matches.runs.len(),
                other => end = Some(other),
            }
        }
        assert_eq!(found, MESSAGES);
        let searched = MESSAGES as u64;
        assert_eq!(end, Some(Reply::Searched { request: 5, searched, more: false }));
        drop(running);
        timeout(Duration::from_secs(20), searches.ended()).await.unwrap();
    });
}
