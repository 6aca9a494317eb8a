//! All codecs with many random values: they are decoded as they were encoded, and no bytes make a
//! decoder panic or allocate much more than their size.

mod format_1;
mod released_encodings;

use super::client::{
    Page, decode_reply, decode_request, encode_history, encode_push, encode_reply, encode_request,
    for_older_client,
};
use super::convert::Convert;
use super::link::{
    LinkAnswer, decode_answer as decode_link_answer, decode_ask,
    encode_answer as encode_link_answer, encode_ask,
};
use super::log::{decode_command, encode_command};
use super::message::{Reply, Request, SendRun};
use super::record::{Row, Table};
use super::status::Event;
use super::stored::{
    decode_checkpoint, decode_runs, encode_checkpoint, encode_runs, history_key, next_hash,
    parse_history_index_key, parse_history_index_value, rows, sent_index_key, write_of,
};
use super::{WireError, convert, discovery, pb, random};
use bytes::Bytes;
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::{Command, Send, Target};
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, Seq};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::scripts::{log, seeds};
use rustchat_chat::state::State;
use std::collections::BTreeMap;

#[test]
#[ignore = "slow: tests/all"]
fn all_messages_round_trip() {
    seeds(5000, |rng| {
        let message = random::request(rng);
        assert_eq!(decode_request(encode_request(&message)), Ok(message));
        let message = random::reply(rng);
        assert_eq!(decode_reply(encode_reply(&message)), Ok(message));
        let ask = random::link_ask(rng);
        assert_eq!(decode_ask(encode_ask(&ask)), Ok(ask));
        let answer = random::link_answer(rng);
        assert_eq!(decode_link_answer(encode_link_answer(&answer)), Ok(answer));
        let command = random::command(rng);
        assert_eq!(decode_command(encode_command(&command)), Ok(command));
        let checkpoint = random::checkpoint(rng);
        assert_eq!(decode_checkpoint(encode_checkpoint(&checkpoint)), Ok(checkpoint));
        let write = random::write(rng);
        assert_eq!(write_of(&rows(LogIndex(7), &write)[0]), Ok(write));
    });
}

#[test]
fn older_clients_get_changes_as_texts_with_the_same_seqs() {
    seeds(500, |rng| {
        let runs: Vec<Run> = (0..3).map(|_| random::run(rng)).collect();
        let push = Reply::Push { runs: runs.clone(), index: LogIndex(7) };
        let seen = decode_reply(for_older_client(encode_reply(&push)));
        let in_words = |body: &Body| body.in_words().map_or(body.clone(), Body::text);
        let translated = |run: &Run| {
            let bodies = run.bodies.iter().map(in_words).collect();
            Run { bodies, ..run.clone() }
        };
        let runs = runs.iter().map(translated).collect();
        assert_eq!(seen, Ok(Reply::Push { runs, index: LogIndex(7) }));
    });
}

#[test]
fn version_0_1_0_tells_only_by_the_text_that_the_leader_is_the_same() {
    let is_same = |kind: &str, text: &str| {
        let event = pb::Event { kind: kind.into(), text: text.into(), ..pb::Event::default() };
        Event::from_pb(event).unwrap().same_leader
    };
    assert!(is_same("new_leader", "server 2 leads again"));
    assert!(!is_same("new_leader", "server 2 leads"));
    assert!(!is_same("elected", "this server leads again"));
}

fn decode_all(bytes: &Bytes) {
    drop(decode_request(bytes.clone()));
    drop(decode_reply(bytes.clone()));
    drop(decode_ask(bytes.clone()));
    drop(decode_link_answer(bytes.clone()));
    drop(decode_command(bytes.clone()));
    drop(decode_checkpoint(bytes.clone()));
    drop(decode_runs(bytes.clone()));
    drop(discovery::decode_question(bytes));
    drop(discovery::decode_answer(bytes, None, |_, _, _| Some(())));
    for table in Table::ALL {
        let (key, value) = bytes.split_at(bytes.len().min(16));
        let key = Bytes::copy_from_slice(key);
        let value = Bytes::copy_from_slice(value);
        drop(write_of(&Row { table, key, value: value.clone() }));
        let page = Page { request: 1, conversation: ConversationId(1), from: Seq(1), to: Seq::MAX };
        drop(encode_history(
            page,
            &[(Seq(1), value.clone()), (Seq(2), value.clone()), (Seq(3), value)],
        ));
    }
}

#[test]
fn no_bytes_make_a_reader_panic() {
    seeds(3000, |rng| decode_all(&random::blob(rng, 600)));
}

/// Damaged messages get further into a decoder than random bytes.
#[test]
fn no_damaged_message_makes_a_reader_panic() {
    seeds(3000, |rng| {
        let bytes = match rng.random_range(0..6) {
            4 => encode_ask(&random::link_ask(rng)),
            5 => encode_link_answer(&random::link_answer(rng)),
            0 => encode_request(&random::request(rng)),
            1 => encode_reply(&random::reply(rng)),
            2 => encode_command(&random::command(rng)),
            _ => rows(LogIndex(7), &random::write(rng))[0].value.clone(),
        };
        let mut bytes = bytes.to_vec();
        for _ in 0..rng.random_range(1..4) {
            if bytes.is_empty() {
                break;
            }
            let at = rng.random_range(0..bytes.len());
            match rng.random_range(0..3) {
                0 => bytes[at] = rng.random(),
                1 => bytes.truncate(at),
                _ => bytes.insert(at, 0xff),
            }
        }
        decode_all(&bytes.into());
    });
}

#[test]
fn unknown_messages_are_distinguished_from_damaged_ones() {
    // Field 100 with a value of one byte: a message of a newer protocol.
    let newer = Bytes::from_static(&[0xa2, 0x06, 0x01, 0x00]);
    assert_eq!(decode_request(newer.clone()), Err(WireError::Unknown("client message")));
    assert_eq!(decode_reply(newer.clone()), Err(WireError::Unknown("server message")));
    assert_eq!(decode_command(newer.clone()), Err(WireError::Unknown("command")));
    assert_eq!(decode_ask(newer.clone()), Err(WireError::Unknown("ask")));
    assert_eq!(decode_link_answer(newer.clone()), Err(WireError::Unknown("answer")));
    // Beside a known field, it is ignored.
    let mut ping = encode_request(&Request::Ping(7)).to_vec();
    ping.extend_from_slice(&newer);
    assert_eq!(decode_request(ping.into()), Ok(Request::Ping(7)));
    let mut relayed = encode_link_answer(&LinkAnswer::Relayed).to_vec();
    relayed.extend_from_slice(&newer);
    assert_eq!(decode_link_answer(relayed.into()), Ok(LinkAnswer::Relayed));
    let damaged = Bytes::from_static(&[0x0a, 0x7f]);
    assert!(matches!(decode_request(damaged), Err(WireError::Malformed(_))));
}

#[test]
fn lengths_and_counts_are_checked() {
    let hello = |device: &'static [u8], purpose| {
        let hello = pb::Hello { device: device.into(), purpose, ..pb::Hello::default() };
        let frame = Some(pb::client_frame::Frame::Hello(hello));
        decode_request(convert::write(&pb::ClientFrame { frame }))
    };
    assert!(hello(&[1; 16], 1).is_ok());
    assert_eq!(hello(&[1; 15], 1), Err(WireError::Field("device id")));
    assert_eq!(hello(&[], 1), Err(WireError::Field("device id")));
    assert!(hello(&[], 2).is_ok());
    assert_eq!(hello(&[], 0), Err(WireError::Unknown("purpose")));

    let send = |group, first_number, count| {
        let bodies = vec![Body::text("x"); count];
        let to = Target::Conversation(ConversationId(1));
        let runs = vec![SendRun { group, first_number, to, bodies }];
        decode_request(encode_request(&Request::Send { runs, confirmed: 0 }))
    };
    let window = limits::WINDOW_MESSAGES as usize;
    assert!(send(0, 1, window).is_ok());
    assert_eq!(send(0, 1, window + 1), Err(WireError::Field("number of messages")));
    assert_eq!(send(0, 1, 0), Err(WireError::Field("run without bodies")));
    assert_eq!(send(0, 0, 1), Err(WireError::Field("send number")));
    assert_eq!(send(0, u64::MAX, 1), Err(WireError::Field("send number")));
}

#[test]
fn bodies_are_not_copied() {
    let data = Bytes::from(vec![b'x'; 1000]);
    let bodies = vec![Body::new(BodyKind::Text, data, None)];
    let to = Target::Conversation(ConversationId(1));
    let device = DeviceId::default();
    let send = Send { device, epoch: 0, group: 0, first_number: 1, confirmed: 0, to, bodies };
    let encoded = encode_command(&Command::Send(send));
    let inside = encoded.as_ptr_range();
    let Ok(Command::Send(send)) = decode_command(encoded.clone()) else { panic!() };
    assert!(inside.contains(&send.bodies[0].data().as_ptr()), "the body was copied");
}

/// Some history values as stored, and the runs in them.
fn stored(rng: &mut StdRng, conversation: ConversationId) -> (Vec<(Seq, Bytes)>, Vec<Run>) {
    let mut next = random::seq(rng);
    let mut values = Vec::new();
    let mut all = Vec::new();
    for index in 0..rng.random_range(1..6) {
        let runs = random::runs(rng, conversation, next);
        values.push((next, encode_runs(&runs, LogIndex(index))));
        next = runs.last().unwrap().last_seq().next();
        all.extend(runs);
    }
    (values, all)
}

/// One line for each message, which must not depend on how runs are cut.
fn messages(runs: &[Run]) -> Vec<String> {
    let each = |run: &Run| {
        let line = |(k, body): (u64, &Body)| {
            let seq = run.first_seq + k;
            let id = run.id(k);
            format!("{} {seq} {id} {} {body:?}", run.conversation, run.sender)
        };
        (0..).zip(&run.bodies).map(line).collect::<Vec<_>>()
    };
    runs.iter().flat_map(each).collect()
}

#[test]
#[ignore = "slow: tests/all"]
fn stored_values_are_handed_on_as_they_are() {
    seeds(1000, |rng| {
        let conversation = random::conversation(rng);
        let (values, all) = stored(rng, conversation);
        for (_, value) in &values {
            let (runs, index) = decode_runs(value.clone()).unwrap();
            assert_eq!(decode_reply(encode_push(value)), Ok(Reply::Push { runs, index }));
        }
        // As a store returns them: the first value contains `from`, and the last one contains `to`
        // or fills the page.
        let Seq(first) = all[0].first_seq;
        let Seq(last) = all.last().unwrap().last_seq();
        let from = rng.random_range(first..=values.get(1).map_or(last, |(Seq(next), _)| next - 1));
        let to = rng.random_range(values.last().unwrap().0.0.max(from)..=last + 3);
        let page = Page { request: 9, conversation, from: Seq(from), to: Seq(to) };
        let decoded = decode_reply(encode_history(page, &values).unwrap());
        let Ok(Reply::History { request: 9, conversation: c, from: f, to: t, runs }) = decoded
        else {
            panic!("{decoded:?}")
        };
        assert_eq!((c, f.0, t.0), (conversation, from, to.min(last)));
        let cut = all.iter().cloned().filter_map(|run| super::client::cut(run, page.from, page.to));
        assert_eq!(messages(&runs), messages(&cut.collect::<Vec<_>>()));
        let seqs = runs.iter().flat_map(|run| run.first_seq.0..=run.last_seq().0);
        assert!(seqs.eq(from..=to.min(last)), "{from}..={to} of {first}..={last}");
    });
}

#[test]
fn an_empty_page_covers_what_was_asked() {
    let page = Page { request: 1, conversation: ConversationId(5), from: Seq(3), to: Seq(8) };
    let Ok(Reply::History { to, runs, .. }) = decode_reply(encode_history(page, &[]).unwrap())
    else {
        panic!()
    };
    assert_eq!((to, runs), (Seq(8), vec![]));
}

#[test]
fn keys_sort_as_their_numbers() {
    let device = DeviceId([3; 16]);
    let keys = [0, 1, 255, 256, 1 << 40, u64::MAX];
    assert!(keys.is_sorted_by_key(|n| history_key(ConversationId(1), Seq(*n))));
    assert!(keys.is_sorted_by_key(|n| history_key(ConversationId(*n), Seq(0))));
    assert!(keys.is_sorted_by_key(|n| sent_index_key(device, 0, *n)));
}

#[test]
fn an_entry_finds_what_it_wrote() {
    seeds(200, |rng| {
        let conversation = random::conversation(rng);
        let index = random::log_index(rng);
        let first_seq = random::seq(rng);
        let runs = random::runs(rng, conversation, first_seq);
        let rows = rows(index, &rustchat_chat::rows::Write::History { conversation, runs });
        let [history, by_index] = &rows[..] else { panic!("{rows:?}") };
        assert_eq!(history.key, history_key(conversation, first_seq));
        assert_eq!(decode_runs(history.value.clone()).unwrap().1, index);
        assert_eq!(parse_history_index_key(&by_index.key), Ok((index, conversation)));
        assert_eq!(parse_history_index_value(&by_index.value), Ok(first_seq.0));
        let moved = Row { key: history_key(conversation, first_seq + 1), ..history.clone() };
        assert_eq!(write_of(&moved), Err(WireError::Field("history value")));
    });
}

/// Stores the rows of a log, restarts from them now and then, and continues.
#[test]
fn a_state_is_rebuilt_from_its_rows() {
    seeds(60, |rng| {
        let log = log(rng, 50);
        let mut full = State::default();
        let mut node = State::default();
        let mut store = BTreeMap::new();
        let mut hash = [0; 32];
        let mut other = [0; 32];
        for (index, (at_ms, commands)) in (1..).map(LogIndex).zip(&log) {
            let commands: Vec<_> =
                commands.iter().map(|c| decode_command(encode_command(c)).unwrap()).collect();
            let applied = full.apply(*at_ms, &commands);
            let rows: Vec<_> = applied.writes.iter().flat_map(|w| rows(index, w)).collect();
            hash = next_hash(&hash, &rows);
            let again = node.apply(*at_ms, &commands);
            let again: Vec<_> =
                again.writes.iter().flat_map(|w| super::stored::rows(index, w)).collect();
            other = next_hash(&other, &again);
            assert_eq!(hash, other, "entry {index}");
            store.extend(rows.into_iter().map(|row| ((row.table, row.key.clone()), row)));
            if rng.random_bool(0.2) {
                node = restarted(&store);
                assert_eq!(node, full, "entry {index}");
            }
        }
    });
}

fn restarted(store: &BTreeMap<(Table, Bytes), Row>) -> State {
    let mut state = State::default();
    for row in store.values() {
        match row.table {
            Table::History | Table::SentIndex | Table::HistoryIndex | Table::Exports => {}
            _ => state.load(write_of(row).unwrap()),
        }
    }
    state
}

#[test]
fn the_hash_tells_rows_apart_however_they_are_cut() {
    let row = |key: &'static [u8], value: &'static [u8]| Row {
        table: Table::Users,
        key: key.into(),
        value: value.into(),
    };
    let all = [
        vec![],
        vec![row(b"", b"")],
        vec![row(b"ab", b"c")],
        vec![row(b"a", b"bc")],
        vec![row(b"a", b"b"), row(b"", b"c")],
        vec![Row { table: Table::Devices, ..row(b"ab", b"c") }],
    ];
    let mut hashes: Vec<_> = all.iter().map(|rows| next_hash(&[0; 32], rows)).collect();
    hashes.push(next_hash(&[1; 32], &all[2]));
    let count = hashes.len();
    hashes.sort_unstable();
    hashes.dedup();
    assert_eq!(hashes.len(), count);
}
