//! Searches: that they find everything and, above all, nothing that the user may not read.

use super::fixture::{Server, block_on};
use super::login::server;
use super::reads::{Caller, session, with_a_room};
use super::team_log::{self, team_log};
use crate::search::indexer::Indexer;
use crate::search::{Finder, Reader, SearchOrder, Searches};
use crate::session::Output;
use bytes::Bytes;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rustchat_chat::command::{
    ChangeRoom, Command, Requester, RoomAction, RoomSetting, Send, SessionRef, Target,
};
use rustchat_chat::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, Format, MessageId, Seq, SeqRange, UserId,
};
use rustchat_chat::limits;
use rustchat_chat::messages::visibility::Visibility;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::scripts::{self, seeds};
use rustchat_chat::state::State;
use rustchat_store::search_index::SearchIndex;
use rustchat_wire::client::decode_reply;
use rustchat_wire::message::{ClientFeatures, Reply, Request, Search};
use rustchat_wire::stored::decode_runs;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::LazyLock;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc::Receiver;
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
        public_rooms: false,
        words: Vec::new(),
        whole_words: Vec::new(),
        author: None,
        excluded_authors: BTreeSet::new(),
        conversation: None,
        excluded_conversations: BTreeSet::new(),
        after_ms: 0,
        before_ms: u64::MAX,
        limit: usize::MAX,
    }
}

fn reader(server: &Server) -> Reader {
    Reader::new(server.history.clone())
}

/// Whether the user of a search may read a message now.
fn may_read(server: &Server, order: &SearchOrder, run: &Run) -> bool {
    let id = run.conversation;
    let user = order.user;
    server.state.read(|r| match r.state.room(id) {
        Some(room) => {
            let is_open = order.public_rooms
                && !room.row.is(Switch::Private)
                && room.row.name.is_some()
                && room.row.original.is_none()
                && room.role(user) != RoomRole::Banned;
            let shared_from = room.row.shared_from.filter(|_| is_open);
            let from = room.reader(user).map(|own| own.visible_from).or(shared_from);
            from.is_some_and(|from| run.first_seq >= from)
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
}

fn read_everything(server: &Server, order: &SearchOrder) -> Expected {
    let filter = order.filter();
    let is_searched = |id: &ConversationId| {
        order.conversation.is_none_or(|only| only == *id)
            && !order.excluded_conversations.contains(id)
    };
    let mut results = Vec::new();
    let mut is_ordered = true;
    let mut scratch = String::new();
    for id in conversations(server).into_iter().filter(is_searched) {
        is_ordered &= server.state.read(|r| {
            let members = r.state.conversation(id).map(|direct| &direct.row.members);
            members.is_none_or(|all| {
                !all.contains(&order.user) || all.iter().all(|it| r.state.is_local(*it))
            })
        });
        let values =
            block_on(server.store.history(id, SeqRange::new(Seq::FIRST, Seq::MAX), usize::MAX))
                .unwrap();
        let runs = values.into_iter().flat_map(|(_, value)| decode_runs(value).unwrap().0);
        for run in with_last_texts(runs.collect()) {
            results.extend(filter.matches(run, &mut scratch));
        }
    }
    let times = order.after_ms..order.before_ms;
    results.retain(|run| times.contains(&run.at_ms) && may_read(server, order, run));
    results.sort_by_key(|run| Reverse((run.at_ms, run.conversation, run.first_seq)));
    Expected { results, is_ordered }
}

fn conversations(server: &Server) -> Vec<ConversationId> {
    server.state.read(|r| r.state.conversation_ids(Bound::Unbounded, usize::MAX))
}

fn random_order(rng: &mut StdRng, server: &Server) -> SearchOrder {
    let (cluster, last_ms) =
        server.state.read(|r| (r.state.meta().cluster, r.state.meta().last_at_ms));
    let conversations = conversations(server);
    let conversation = |rng: &mut StdRng, chance| {
        conversations.choose(rng).copied().filter(|_| rng.random_bool(chance))
    };
    let user = |rng: &mut StdRng| UserId { cluster, number: rng.random_range(1..6) };
    let strings = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
    let words = [&[][..], &["x"], &["LOOK"], &["al", "lice"]][rng.random_range(0..4)];
    let is_whole = rng.random_bool(0.2);
    let conversation_only = conversation(rng, 0.2);
    let excluded = conversation(rng, 0.2).filter(|_| conversation_only.is_none());
    SearchOrder {
        public_rooms: rng.random(),
        words: strings(if is_whole { &[] } else { words }),
        whole_words: strings(if is_whole { words } else { &[] }),
        author: rng.random_bool(0.2).then(|| user(rng)),
        excluded_authors: rng.random_bool(0.2).then(|| user(rng)).into_iter().collect(),
        conversation: conversation_only,
        excluded_conversations: excluded.into_iter().collect(),
        after_ms: if rng.random_bool(0.3) { rng.random_range(0..=last_ms) } else { 0 },
        before_ms: if rng.random_bool(0.3) { rng.random_range(0..=last_ms) } else { u64::MAX },
        limit: [1, 7, 1000][rng.random_range(0..3)],
        ..everything(user(rng))
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_search_finds_what_reading_everything_finds() {
    let mut exact = 0;
    let mut with_files = 0;
    let mut found = 0;
    seeds(600, |rng| {
        // The scripts have all kinds of commands and other clusters, but few texts.
        let log: Vec<_> = if rng.random() {
            scripts::log(rng, 80).into_iter().map(|(_, entry)| entry).collect()
        } else {
            team_log(rng, 120)
        };
        let mut server = Server::new(1);
        // In some cases, the log goes on during the search: users leave rooms.
        let begin = if rng.random_bool(0.7) { log.len() } else { rng.random_range(0..log.len()) };
        // The index has several segments, and may lack the newest messages.
        let data = tempfile::tempdir().unwrap();
        let index = SearchIndex::with_buffer(Some(data.path()), rng.random_range(1_000..4_000));
        server.history = server.history.clone().with_search_index(index);
        let mut indexer = Indexer::new(server.history.clone(), server.state.clone());
        while server.apply(&log[..begin]) {
            if rng.random_bool(0.2) {
                RUNTIME.block_on(indexer.update()).unwrap();
            }
        }
        if rng.random() {
            RUNTIME.block_on(indexer.update()).unwrap();
        }
        with_files += u32::from(server.history.search_index().bytes() > 0);
        let order = random_order(rng, &server);
        let Expected { results: all, is_ordered } = read_everything(&server, &order);
        let mut finder = Finder::new(server.state.clone(), order.clone());
        finder.begin_with(rng.random_range(1..6));
        let reader = reader(&server);
        let mut results = Vec::new();
        let far_from = rng.random_range(0..12);
        let is_far = |id: ConversationId, _| id.0 >= far_from;
        while RUNTIME.block_on(finder.step_with(&reader, is_far)).unwrap() {
            let new = finder.take();
            assert!(new.iter().all(|run| may_read(&server, &order, run)), "{order:?}");
            results.extend(new);
            if rng.random_bool(0.3) {
                server.apply(&log);
            }
        }
        if begin < log.len() {
            return;
        }
        assert!(results.iter().all(|run| all.contains(run)), "{order:?}");
        let is_searched = all.len().min(order.limit);
        assert_eq!(results.len(), is_searched, "{order:?}");
        assert!(finder.has_more() || is_searched == all.len(), "{order:?}");
        if is_ordered {
            assert_eq!(results, all[..is_searched], "{order:?}");
            exact += 1;
        }
        found += results.len();
    });
    let few = exact < 200 || found < 500 || with_files < 150;
    assert!(!few || std::env::var_os("RUSTCHAT_SEED").is_some(), "{exact}, {found}, {with_files}");
}

#[test]
fn a_user_outside_a_room_reads_what_joining_would_show() {
    let mut readable = 0;
    seeds(100, |rng| {
        let mut state = State::default();
        for entry in team_log(rng, 100) {
            state.apply(0, &entry);
        }
        for (number, id) in (2..=5).flat_map(|number| team_log::ROOMS.map(|id| (number, id))) {
            let user = team_log::user(number);
            let room = &state.room(id).unwrap().row;
            let setting = RoomSetting::Switch(Switch::Archived, false);
            let reopen = RoomAction::Set { setting, version: room.version };
            let mut joined = state.clone();
            joined.apply(0, &[team_log::change_room(rng, 1, id, reopen)]);
            let join = RoomAction::SetRole { user, role: RoomRole::Member };
            joined.apply(0, &[team_log::change_room(rng, number, id, join)]);
            let end = room.last_seq.next();
            let first = |visible: Result<Visibility, _>| {
                visible.map_or(end, |visible| visible.first_seq().min(end))
            };
            let before = first(state.readable(user, id));
            assert_eq!(before, first(joined.visibility(user, id)), "user {number} in {id:?}");
            readable += u32::from(before < end && state.visibility(user, id).is_err());
        }
    });
    assert!(readable > 50 || std::env::var_os("RUSTCHAT_SEED").is_some(), "{readable}");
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
fn searches_beyond_the_limits_wait_until_others_end_with_their_clients() {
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
        let next = async |frames: &mut Receiver<Bytes>| {
            let frame = timeout(Duration::from_secs(20), frames.recv()).await.unwrap();
            frame.map(|frame| decode_reply(frame).unwrap())
        };
        // A waiting search only reports that it is alive.
        let is_running = async |frames: &mut Receiver<Bytes>| match next(frames).await {
            Some(Reply::Matches(matches)) => matches.searched > 0,
            other => panic!("{other:?}"),
        };
        // The results exceed what is buffered for a client that does not read.
        let mut running = Vec::new();
        let mut waiting = Vec::new();
        for (number, count) in [(2, limits::USER_SEARCHES), (1, 1)] {
            for _ in 0..count {
                let mut frames = start(number);
                while !is_running(&mut frames).await {}
                running.push(frames);
            }
            let mut frames = start(number);
            assert!(!is_running(&mut frames).await, "user {number} has no turn");
            waiting.push(frames);
        }
        drop(running);
        for mut frames in waiting {
            let mut found = 0;
            let mut end = None;
            while let Some(reply) = next(&mut frames).await {
                match reply {
                    Reply::Matches(matches) => found += matches.runs.len(),
                    other => end = Some(other),
                }
            }
            assert_eq!(found, MESSAGES);
            let searched = MESSAGES as u64;
            assert_eq!(end, Some(Reply::Searched { request: 5, searched, more: false }));
        }
        timeout(Duration::from_secs(20), searches.ended()).await.unwrap();
    });
}
