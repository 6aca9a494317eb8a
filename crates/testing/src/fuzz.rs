//! Fuzz tests for everything that decodes bytes, with damaged valid input and with noise. A decoder
//! must not panic, must stay within its memory limit, and must return the same value after another
//! round trip.
//!
//! All targets together take about 20 s, or `RUSTCHAT_TEST_FUZZ_SECONDS`. A failure prints its seed
//! and the command that repeats it.

use bytes::{BufMut, Bytes, BytesMut};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::io::Write as _;
use std::time::{Duration, Instant};

/// Number of calls of [`fuzz`], which share the time equally.
const TARGETS: u32 = 14;
/// Default duration of all targets together, in seconds.
const SECONDS: u32 = 20;
/// Minimum number of seeds per target.
const LEAST: u64 = 50;
/// Maximum size of the generated input in bytes.
const LONGEST: usize = 300 * 1024;

/// Prints how to repeat a failed seed.
struct Seed<'a>(u64, &'a str);

impl Drop for Seed<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let Self(seed, target) = self;
            let package = std::env::var("CARGO_PKG_NAME").unwrap_or_else(|_| "CRATE".to_owned());
            let again = format!(
                "seed {seed}: run again with RUSTCHAT_SEED={seed} cargo test -p {package} -- \
                 --include-ignored {target}\n"
            );
            drop(std::io::stderr().write_all(again.as_bytes()));
        }
    }
}

/// Runs a target with the seeds from 0 on, until its share of the time is over, or only with the
/// seed in `RUSTCHAT_SEED`. `target` is the path of the test.
///
/// # Panics
/// If `target` does not contain "fuzz", by which `.ci/nightly` selects the tests.
pub fn fuzz(target: &str, mut test: impl FnMut(&mut StdRng)) {
    assert!(target.contains("fuzz"), "put \"fuzz\" into the name of the test {target}");
    let number = |name| std::env::var(name).ok().and_then(|text| text.parse::<u64>().ok());
    let seconds = number("RUSTCHAT_TEST_FUZZ_SECONDS").unwrap_or(u64::from(SECONDS));
    let only = number("RUSTCHAT_SEED");
    let begin = Instant::now();
    let share = Duration::from_secs(seconds) / TARGETS;
    for seed in only.unwrap_or(0).. {
        let enough = seed >= LEAST && begin.elapsed() > share;
        if enough || only.is_some_and(|only| seed > only) {
            return;
        }
        let _seed = Seed(seed, target);
        test(&mut StdRng::seed_from_u64(seed));
    }
}

/// The Protobuf key of a length-delimited field.
fn key(field: u32) -> Vec<u8> {
    varint(u64::from(field) << 3 | 2)
}

fn varint(mut number: u64) -> Vec<u8> {
    let mut out = Vec::new();
    while number > 0x7f {
        out.push(u8::try_from(number & 0x7f).unwrap() | 0x80);
        number >>= 7;
    }
    out.push(u8::try_from(number).unwrap());
    out
}

/// Wraps `inner` in a length-delimited field.
fn within(field: u32, inner: &[u8]) -> Bytes {
    let mut out = BytesMut::new();
    out.put_slice(&key(field));
    out.put_slice(&varint(inner.len() as u64));
    out.put_slice(inner);
    out.freeze()
}

/// Many empty fields, perhaps nested in others: small on the wire, but large in memory.
fn bomb(rng: &mut StdRng) -> Bytes {
    let count = [10, 1_000, 30_000, 140_000][rng.random_range(0..4)];
    let mut bytes = Bytes::from([key(rng.random_range(1..16)), vec![0]].concat().repeat(count));
    for _ in 0..rng.random_range(0..4) {
        bytes = within(rng.random_range(1..24), &bytes);
    }
    bytes
}

/// Applies one random change.
fn damage(rng: &mut StdRng, bytes: &mut Vec<u8>, other: &[u8]) {
    let at = rng.random_range(0..=bytes.len());
    match rng.random_range(0..9) {
        0 | 1 => {
            if let Some(byte) = bytes.get_mut(at) {
                *byte ^= 1 << rng.random_range(0..8);
            }
        }
        2 => {
            if let Some(byte) = bytes.get_mut(at) {
                *byte = rng.random();
            }
        }
        3 => bytes.truncate(at),
        4 => drop(bytes.splice(at..at, (0..rng.random_range(1..9)).map(|_| rng.random()))),
        5 => {
            bytes.truncate(at);
            bytes.extend_from_slice(&other[rng.random_range(0..=other.len())..]);
        }
        // A length prefix that is longer than the data.
        6 => {
            let length = varint(1 << rng.random_range(7..64));
            drop(bytes.splice(at..at, length));
        }
        7 => {
            let part = bytes[at..bytes.len().min(at + 64)].repeat(rng.random_range(2..400));
            drop(bytes.splice(at..at, part));
        }
        _ => {
            for _ in 0..rng.random_range(1..200) {
                *bytes = within(rng.random_range(1..10), bytes).to_vec();
            }
        }
    }
    bytes.truncate(LONGEST);
}

/// Generates input that is valid, nearly valid, or noise. `valid` generates valid input.
pub fn bytes(rng: &mut StdRng, valid: impl Fn(&mut StdRng) -> Bytes) -> Bytes {
    match rng.random_range(0..20) {
        0 => valid(rng),
        1 => bomb(rng),
        2 => (0..rng.random_range(0..=600)).map(|_| rng.random::<u8>()).collect(),
        _ => {
            let mut bytes = valid(rng).to_vec();
            let other = valid(rng);
            for _ in 0..rng.random_range(1..5) {
                damage(rng, &mut bytes, &other);
            }
            bytes.into()
        }
    }
}
