//! Decoders for data from sockets and stores: frames, messages between servers, log entries
//! and rows of the state.

use crate::WireError;
use crate::client::{decode_reply, decode_request, encode_reply, encode_request};
use crate::link::{
    decode_answer as decode_link_answer, decode_ask, encode_answer as encode_link_answer,
    encode_ask,
};
use crate::log::{decode_command, encode_command};
use crate::peer::{
    Credit, Lane, MessageKind, PeerFeatures, PeerFrame, PeerHello, PeerPosition, PeerReport,
};
use crate::presence::PeerPresence;
use crate::raft::tests::Random;
use crate::raft::{
    AdmitAnswer, Append, AppendAnswer, AskReadIndex, AskVote, Batch, Entry, Forward, ForwardedItem,
    Membership, OrderAnswer, Ordered, Payload, SnapshotAccept, SnapshotDone, SnapshotOffer,
    SnapshotProgress, SnapshotRows, Transfer, TransferAnswer, VoteAnswer, decode_admit,
    decode_forward_answer, decode_read_answer, encode_admit, encode_forward_answer,
    encode_read_answer,
};
use crate::random;
use crate::record::{Row, Table};
use crate::stored::{
    decode_checkpoint, decode_runs, encode_checkpoint, encode_runs, parse_history_index_key,
    parse_history_index_value, parse_history_key, parse_sent_index_key, rows, write_of,
};
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use rustchat_chat::ids::{Format, LogIndex, RaftId};
use rustchat_chat::limits;
use rustchat_testing::fuzz::{bytes, fuzz};
use std::fmt::Debug;

/// Memory limit of a decoded value, as a multiple of the longest input.
const TIMES: usize = 8;
/// The factor for frames from servers. They hold chat messages of a few bytes, which take more
/// space in memory than on the wire.
const TIMES_SERVER: usize = 16;
/// The factor for messages between servers and for stored data, where the sender is trusted. The
/// number of empty values is not limited: each takes two bytes on the wire, and the size of its
/// type in memory. The factor covers the largest of these types.
pub(crate) const TIMES_OWN: usize = 400;

/// A decoder under test.
struct Codec {
    name: &'static str,
    /// Memory limit in bytes.
    max_bytes: usize,
    valid: fn(&mut StdRng) -> Bytes,
    /// Decodes the bytes. If that works, checks that the value survives another round trip. Returns
    /// the peak memory of the first decoding.
    check: fn(Bytes) -> u64,
}

fn round_trip<T: PartialEq + Debug>(
    bytes: Bytes,
    decode: impl Fn(Bytes) -> Result<T, WireError>,
    encode: impl Fn(&T) -> Bytes,
) -> u64 {
    let mut read = None;
    let peak = allocation_counter::measure(|| read = decode(bytes).ok()).bytes_max;
    if let Some(value) = read {
        assert_eq!(decode(encode(&value)).as_ref(), Ok(&value), "it does not come back");
    }
    peak
}

fn each(target: &str, codecs: &[Codec]) {
    fuzz(target, |rng| {
        for codec in codecs {
            let bytes = bytes(rng, codec.valid);
            let length = bytes.len();
            let peak = (codec.check)(bytes);
            let max_bytes = codec.max_bytes as u64;
            assert!(
                peak <= max_bytes,
                "{}: {peak} bytes, {max_bytes} allowed, for {length}",
                codec.name
            );
        }
    });
}

fn seeded(rng: &mut StdRng) -> Random {
    Random(StdRng::seed_from_u64(rng.random()))
}

#[test]
#[ignore = "slow: tests/all"]
fn frames_of_clients_and_servers() {
    let client = Codec {
        name: "client",
        max_bytes: TIMES * limits::FRAME_CLIENT,
        valid: |rng| encode_request(&random::request(rng)),
        check: |bytes| round_trip(bytes, decode_request, encode_request),
    };
    let server = Codec {
        name: "server",
        max_bytes: TIMES_SERVER * limits::FRAME_SERVER,
        valid: |rng| encode_reply(&random::reply(rng)),
        check: |bytes| round_trip(bytes, decode_reply, encode_reply),
    };
    each("fuzz::decoders::frames_of_clients_and_servers", &[client, server]);
}

#[test]
#[ignore = "slow: tests/all"]
fn frames_of_other_clusters() {
    let ask = Codec {
        name: "ask",
        max_bytes: TIMES * LONGEST_MESSAGE,
        valid: |rng| encode_ask(&random::link_ask(rng)),
        check: |bytes| round_trip(bytes, decode_ask, encode_ask),
    };
    let answer = Codec {
        name: "answer",
        max_bytes: TIMES_SERVER * limits::FRAME_SERVER,
        valid: |rng| encode_link_answer(&random::link_answer(rng)),
        check: |bytes| round_trip(bytes, decode_link_answer, encode_link_answer),
    };
    each("fuzz::decoders::frames_of_other_clusters", &[ask, answer]);
}

fn peer_frame(rng: &mut StdRng) -> PeerFrame {
    let kind = MessageKind::ALL[rng.random_range(0..MessageKind::ALL.len())];
    let credit = random::some(rng, |rng| Credit {
        lane: Lane::ALL[rng.random_range(0..4)],
        bytes: random::small(rng),
    });
    PeerFrame {
        lane: kind.lane(),
        kind: Some(kind),
        call: rng.random(),
        answer: rng.random(),
        more: rng.random(),
        credit,
        payload: random::blob(rng, 200),
        report: random::some(rng, |rng| PeerReport {
            now_ms: rng.random::<u64>().max(1),
            disk_space: rng.random(),
            file_space: random::some(rng, RngExt::random),
            position: random::some(rng, |rng| PeerPosition {
                applied: LogIndex(rng.random()),
                ..PeerPosition::default()
            }),
        }),
    }
}

fn peer_hello(rng: &mut StdRng) -> PeerHello {
    PeerHello {
        min: 1,
        max: random::small(rng),
        features: PeerFeatures::from_bits_retain(rng.random()),
        format: Format(rng.random()),
        cluster: random::some(rng, random::cluster),
        generation: rng.random(),
        node_id: random::node_id(rng),
        raft_id: RaftId(rng.random()),
        incarnation: rng.random(),
        membership_digest: random::blob(rng, 32),
        pristine: rng.random(),
        cluster_name: random::text(rng),
        to_node_id: random::node_id(rng),
        acknowledged: LogIndex(rng.random()),
        to_raft_id: Some(RaftId(rng.random())),
        rejoin: rng.random(),
        refusal: random::some(rng, |_| "no".into()),
        address: random::addresses(rng, 1).remove(0),
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn frames_between_servers() {
    let max_bytes = TIMES * limits::FRAME_PEER;
    let frame = Codec {
        name: "peer frame",
        max_bytes,
        valid: |rng| peer_frame(rng).encode(),
        check: |bytes| round_trip(bytes, |b| PeerFrame::decode(&b), |frame| frame.clone().encode()),
    };
    let hello = Codec {
        name: "peer hello",
        max_bytes,
        valid: |rng| peer_hello(rng).encode(),
        check: |bytes| round_trip(bytes, |b| PeerHello::decode(&b), PeerHello::encode),
    };
    each("fuzz::decoders::frames_between_servers", &[frame, hello]);
}

/// A [`Codec`] for a type with `encode` and `decode`. The expression creates valid bytes.
macro_rules! message {
    ($name:ty, |$r:ident| $valid:expr) => {
        Codec {
            name: stringify!($name),
            max_bytes: TIMES_OWN * LONGEST_MESSAGE,
            valid: |rng| {
                let $r = &mut seeded(rng);
                $valid
            },
            check: |bytes| round_trip(bytes, <$name>::decode, |value| value.clone().encode()),
        }
    };
}

/// Maximum size of the damaged messages in these tests, in bytes. Real messages may be longer.
pub(crate) const LONGEST_MESSAGE: usize = 300 * 1024;

fn append(r: &mut Random) -> Append {
    let vote = r.vote();
    let prev = r.some_id();
    let commit = r.some_id();
    let entries = r.some(|r| Entry { id: r.id(), payload: r.payload() });
    Append { vote, prev, entries, commit }
}

fn consensus() -> Vec<Codec> {
    vec![
        message!(Append, |r| append(r).encode()),
        message!(AppendAnswer, |r| AppendAnswer::Partial(r.some_id()).encode()),
        message!(AskReadIndex, |r| {
            let vote = r.vote();
            AskReadIndex { raft_id: vote.node, term: vote.term }.encode()
        }),
        message!(AskVote, |r| {
            AskVote { vote: r.vote(), last: r.some_id(), transfer: true }.encode()
        }),
        message!(VoteAnswer, |r| {
            VoteAnswer { vote: r.vote(), granted: true, last: r.some_id() }.encode()
        }),
        message!(Transfer, |r| Transfer { from: r.vote(), to: RaftId(7), last: r.some_id() }
            .encode()),
        message!(TransferAnswer, |r| r.bytes()),
        message!(Forward, |r| Forward {
            items: r.some(|r| ForwardedItem { bytes: r.bytes(), messages: 9 })
        }
        .encode()),
        message!(AdmitAnswer, |r| r.bytes()),
        message!(Ordered, |r| r.bytes()),
        message!(OrderAnswer, |r| r.bytes()),
        message!(Payload, |r| r.payload().encode()),
        message!(Batch, |r| Batch { at_ms: 8, items: r.some(Random::bytes) }.encode()),
        message!(Membership, |r| r.membership().encode()),
    ]
}

fn snapshots() -> Vec<Codec> {
    vec![
        message!(SnapshotOffer, |r| {
            let vote = r.vote();
            let last = r.id();
            let membership = r.membership();
            let membership_id = r.some_id();
            SnapshotOffer { vote, last, membership, membership_id, hash: [5; 32] }.encode()
        }),
        message!(SnapshotAccept, |_r| {
            let unfinished = Some(SnapshotProgress::default());
            SnapshotAccept { above: Some(LogIndex(3)), hash: [4; 32], session: 5, unfinished }
                .encode()
        }),
        message!(SnapshotRows, |r| {
            let rows = r.some(Random::row);
            SnapshotRows { session: 1, number: 2, rows, ..SnapshotRows::default() }.encode()
        }),
        message!(SnapshotDone, |r| {
            SnapshotDone { vote: Some(r.vote()), error: Some("disk full".to_owned()) }.encode()
        }),
        Codec {
            name: "admit",
            max_bytes: TIMES_OWN * LONGEST_MESSAGE,
            valid: |rng| encode_admit(&seeded(rng).member()),
            check: |bytes| round_trip(bytes, decode_admit, encode_admit),
        },
        Codec {
            name: "read index",
            max_bytes: TIMES_OWN * LONGEST_MESSAGE,
            valid: |rng| encode_read_answer(Some(LogIndex(rng.random()))),
            check: |bytes| round_trip(bytes, decode_read_answer, |read| encode_read_answer(*read)),
        },
        Codec {
            name: "taken",
            max_bytes: TIMES_OWN * LONGEST_MESSAGE,
            valid: |rng| encode_forward_answer(rng.random()),
            check: |bytes| {
                round_trip(bytes, decode_forward_answer, |taken| encode_forward_answer(*taken))
            },
        },
        Codec {
            name: "presence",
            max_bytes: TIMES_OWN * LONGEST_MESSAGE,
            valid: |rng| random::peer_presence(rng).encode(),
            check: |bytes| round_trip(bytes, PeerPresence::decode, PeerPresence::encode),
        },
    ]
}

#[test]
#[ignore = "slow: tests/all"]
fn messages_between_servers() {
    let mut codecs = consensus();
    codecs.extend(snapshots());
    each("fuzz::decoders::messages_between_servers", &codecs);
}

#[test]
#[ignore = "slow: tests/all"]
fn commands_of_the_log() {
    let command = Codec {
        name: "command",
        max_bytes: TIMES_OWN * LONGEST_MESSAGE,
        valid: |rng| encode_command(&random::command(rng)),
        check: |bytes| round_trip(bytes, decode_command, encode_command),
    };
    each("fuzz::decoders::commands_of_the_log", &[command]);
}

/// Decodes a row from its table, the length of its key, the key and the value.
fn row_of(bytes: &Bytes) -> Option<Row> {
    let (table, rest) = bytes.split_first()?;
    let (length, rest) = rest.split_first()?;
    let (key, value) = rest.split_at_checked(usize::from(*length))?;
    let table = Table::ALL[usize::from(*table) % Table::ALL.len()];
    Some(Row { table, key: Bytes::copy_from_slice(key), value: bytes.slice_ref(value) })
}

fn bytes_of(row: &Row) -> Bytes {
    let at = Table::ALL.iter().position(|table| *table == row.table).unwrap();
    let head = [u8::try_from(at).unwrap(), u8::try_from(row.key.len()).unwrap()];
    [&head[..], &row.key, &row.value].concat().into()
}

#[test]
#[ignore = "slow: tests/all"]
fn rows_of_the_store() {
    let row = Codec {
        name: "row",
        max_bytes: TIMES_OWN * LONGEST_MESSAGE,
        valid: |rng| bytes_of(&rows(LogIndex(7), &random::write(rng))[0]),
        check: |bytes| {
            let Some(row) = row_of(&bytes) else { return 0 };
            drop(parse_history_key(&row.key));
            drop(parse_history_index_key(&row.key));
            drop(parse_history_index_value(&row.value));
            drop(parse_sent_index_key(&row.key));
            let decode = |bytes: Bytes| write_of(&row_of(&bytes).unwrap_or_else(|| row.clone()));
            round_trip(bytes, decode, |write| bytes_of(&rows(LogIndex(7), write)[0]))
        },
    };
    let runs = Codec {
        name: "runs",
        max_bytes: TIMES_OWN * LONGEST_MESSAGE,
        valid: |rng| encode_runs(&[random::run(rng), random::run(rng)], LogIndex(rng.random())),
        check: |bytes| round_trip(bytes, decode_runs, |(runs, index)| encode_runs(runs, *index)),
    };
    let checkpoint = Codec {
        name: "checkpoint",
        max_bytes: TIMES_OWN * LONGEST_MESSAGE,
        valid: |rng| encode_checkpoint(&random::checkpoint(rng)),
        check: |bytes| round_trip(bytes, decode_checkpoint, encode_checkpoint),
    };
    each("fuzz::decoders::rows_of_the_store", &[row, runs, checkpoint]);
}
