//! Random commands in random order: all servers that apply the same log have the same rows, even if
//! one of them restarts from its stored rows meanwhile.

use crate::log::{decode_command, encode_command};
use crate::random;
use crate::record::Row;
use crate::stored::{next_hash, rows};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::Command;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::scripts::log;
use rustchat_chat::state::State;
use rustchat_testing::fuzz::{bytes, fuzz};

/// Commands that were damaged or replaced at random, and can still be decoded.
fn damaged(rng: &mut StdRng, commands: &[Command]) -> Vec<Command> {
    let mut all = Vec::new();
    for command in commands {
        let valid = |rng: &mut StdRng| {
            let same = rng.random_bool(0.8);
            encode_command(&if same { command.clone() } else { random::command(rng) })
        };
        let bytes = if rng.random_bool(0.4) { valid(rng) } else { bytes(rng, valid) };
        all.extend(decode_command(bytes).ok());
    }
    all
}

fn all_rows(state: &State) -> Vec<Row> {
    state.rows().flat_map(|write| rows(LogIndex(1), &write)).collect()
}

#[test]
#[ignore = "slow: tests/all"]
fn any_commands_give_every_server_the_same_rows() {
    fuzz("fuzz::state", |rng| {
        let log = log(rng, 40);
        let restart = rng.random_range(0..log.len());
        let mut one = State::default();
        let mut other = State::default();
        let mut hash = [0; 32];
        let mut other_hash = [0; 32];
        for (n, (at_ms, commands)) in log.iter().enumerate() {
            let at_ms = if rng.random_bool(0.02) { rng.random() } else { *at_ms };
            let commands = damaged(rng, commands);
            let first = one.apply(at_ms, &commands);
            let second = other.apply(at_ms, &commands);
            assert_eq!(first, second, "entry {n}: {commands:?}");
            for (hash, applied) in [(&mut hash, first), (&mut other_hash, second)] {
                let written: Vec<Row> = applied
                    .writes
                    .iter()
                    .flat_map(|write| rows(LogIndex(n as u64), write))
                    .collect();
                *hash = next_hash(hash, &written);
            }
            if n == restart {
                let stored = all_rows(&other);
                other = State::default();
                for row in &stored {
                    other.load(crate::stored::write_of(row).expect("a row of our own"));
                }
            }
        }
        assert_eq!(hash, other_hash);
        assert_eq!(all_rows(&one), all_rows(&other));
    });
}
