//! Damaged datagrams and noise make no decoder panic or allocate much more than their size.

use super::datagram::{
    Answer, Asker, Question, decode_answer, decode_question, encode_answer, encode_question,
};
use bytes::Bytes;
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::scripts::seeds;
use rustchat_testing::fuzz::{bytes, fuzz};
use rustchat_wire::{WireError, random};
use std::fmt::Debug;

/// Maximum size of a datagram that is read.
const DATAGRAM: usize = 2048;

fn question(rng: &mut StdRng) -> Bytes {
    encode_question(&Question { version: 1, nonce: rng.random(), purpose: Asker::Client })
}

fn answer(rng: &mut StdRng) -> Bytes {
    let answer = Answer {
        version: 1,
        nonce: rng.random(),
        cluster_name: random::text(rng),
        cluster: random::cluster(rng),
        generation: rng.random(),
        leader: random::addresses(rng, 1).remove(0),
        members: random::addresses(rng, 5),
        signer: None,
        far_apart: false,
    };
    encode_answer(&answer, DATAGRAM, None).unwrap()
}

/// Decodes within `max_bytes` of memory. A value that results survives another round trip.
fn check<T: PartialEq + Debug>(
    mut datagram: Bytes,
    max_bytes: usize,
    decode: impl Fn(&[u8]) -> Result<T, WireError>,
    encode: impl Fn(&T) -> Bytes,
) {
    datagram.truncate(DATAGRAM);
    let mut decoded = None;
    let peak = allocation_counter::measure(|| decoded = decode(&datagram).ok()).bytes_max;
    assert!(peak <= max_bytes as u64, "{peak} bytes, {max_bytes} allowed, for {}", datagram.len());
    if let Some(value) = decoded {
        assert_eq!(decode(&encode(&value)).as_ref(), Ok(&value), "it does not come back");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn datagrams_of_discovery() {
    fuzz("discovery::fuzz::datagrams_of_discovery", |rng| {
        check(bytes(rng, question), 8 * DATAGRAM, decode_question, encode_question);
        // An empty member takes two bytes in a datagram, and the size of its type in memory.
        let encode = |answer: &Answer| encode_answer(answer, usize::MAX, None).unwrap();
        check(bytes(rng, answer), 400 * DATAGRAM, |bytes| decode_answer(bytes, None), encode);
    });
}

#[test]
fn no_bytes_make_a_reader_panic() {
    seeds(3000, |rng| {
        let noise = random::blob(rng, 600);
        drop(decode_question(&noise));
        drop(decode_answer(&noise, None));
    });
}
