//! Random logs for the tests of all crates. The same seed gives the same log.

#![allow(clippy::expect_used, reason = "only tests use this")]

pub(crate) mod accounts;
pub mod arbitrary;
pub mod attributes;
mod factors;
mod files;
pub mod links;
pub mod rooms;
mod values;

pub use values::{CLUSTER, device, referring, user};

use crate::command::{
    AddDevice, Advance, Attach, Command, Register, RemoveDevice, Send, SetPassword, Target,
};
use crate::ids::{ChangeId, Format, LoginId, Seq};
use crate::rows::{Invitation, Registration};
use crate::state::State;
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use std::io::Write as _;
use values::{body, conversation, session};

/// A log entry: the leader's time and the commands.
pub type Entry = (u64, Vec<Command>);

/// Prints how to repeat a failed seed.
struct Seed(u64);

impl Drop for Seed {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let again = format!("seed {0}: run again with RUSTCHAT_SEED={0}\n", self.0);
            drop(std::io::stderr().write_all(again.as_bytes()));
        }
    }
}

/// The number of seeds for a slow simulation: `count` with `RUSTCHAT_TEST_LONG`, else a third.
#[cfg(test)]
pub fn up_to(count: u64) -> u64 {
    rustchat_testing::long::usual_or_long(count / 3, count)
}

/// Runs a test with `count` seeds, or only with the one in `RUSTCHAT_SEED`.
pub fn seeds(count: u64, mut test: impl FnMut(&mut StdRng)) {
    let only = std::env::var("RUSTCHAT_SEED").ok().and_then(|s| s.parse::<u64>().ok());
    let range = only.map_or(0..count, |seed| seed..seed + 1);
    for seed in range {
        let _seed = Seed(seed);
        test(&mut StdRng::seed_from_u64(seed));
    }
}

/// A log of `entries` entries, in which many commands are repeated, refused, early or late. Most
/// logs raise the format, so that they have rooms.
pub fn log(rng: &mut StdRng, entries: usize) -> Vec<Entry> {
    let mut state = State::default();
    let mut log: Vec<Entry> = Vec::new();
    let mut at_ms = 1_700_000_000_000;
    let upgraded_at = if rng.random_bool(0.7) { rng.random_range(0..5) } else { entries };
    for k in 0..entries {
        let mut commands = Vec::new();
        if k == 0 {
            commands.push(Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() });
            commands.extend(links::first(rng));
        }
        if k == upgraded_at {
            commands.push(Command::SetFormat(Format::CURRENT));
        }
        for _ in 0..rng.random_range(1..6) {
            commands.push(command(rng, &state));
        }
        // Duplicates that were in flight when a leader failed.
        if rng.random_bool(0.2) {
            commands.extend(log.choose(rng).and_then(|(_, early)| early.choose(rng)).cloned());
        }
        // Clocks jump, also backwards.
        at_ms = if rng.random_bool(0.1) { at_ms - 500 } else { at_ms + rng.random_range(0..900) };
        state.apply(at_ms, &commands);
        log.push((at_ms, commands));
    }
    log
}

fn command(rng: &mut StdRng, state: &State) -> Command {
    match rng.random_range(0..73) {
        69.. => factors::command(rng, state),
        0..3 => Command::Register(register(rng)),
        3 => Command::AddDevice(AddDevice {
            user: links::anyone(rng),
            device: device(rng.random_range(0..8)),
            token_hash: [rng.random_range(0..4); 32],
            device_key: Bytes::new(),
            session: login(rng),
            after: rng.random_range(0..3),
            passwords: rng.random_range(0..2),
            proof: Default::default(),
        }),
        4..7 => {
            let count = rng.random_range(0..5);
            Command::Marks((0..count).map(|_| advance(rng, state)).collect())
        }
        7 => Command::SetFormat(Format(rng.random_range(0..Format::CURRENT.0))),
        8..10 => Command::Attach(attach(rng, state)),
        10 => Command::RemoveDevice(RemoveDevice {
            user: user(rng.random_range(0..6)),
            device: device(rng.random_range(0..9)),
            by: session(rng, state),
            change: ChangeId([1; 16]),
            with_descendants: rng.random(),
        }),
        12 => Command::SetRegistration(
            *[Registration::Open, Registration::Open, Registration::Invite, Registration::Closed]
                .choose(rng)
                .unwrap_or(&Registration::Open),
        ),
        13 => Command::Invite(Invitation {
            code_hash: [rng.random_range(0..3); 32],
            expires_at_ms: state.meta().last_at_ms + rng.random_range(0..9_000),
            used: false,
            label: "for ann".to_owned(),
        }),
        11 => Command::SetPassword(SetPassword {
            user: user(rng.random_range(0..6)),
            by: session(rng, state),
            passwords: rng.random_range(0..3),
            password_hash: format!("$argon2id${}", rng.random_range(0..3)),
            keep_devices: rng.random(),
            change: ChangeId([2; 16]),
        }),
        14..24 => links::command(rng, state),
        24..34 => rooms::change(rng, state),
        50..55 => Command::Account(accounts::command(rng, state)),
        55..59 => attributes::command(rng, state),
        59..69 => files::command(rng, state),
        _ => Command::Send(send(rng, state)),
    }
}

fn attach(rng: &mut StdRng, state: &State) -> Attach {
    let device = device(rng.random_range(0..9));
    let epoch = state.device(device).map_or(0, |known| known.row.epoch);
    let after = if rng.random_bool(0.8) { epoch } else { rng.random_range(0..=epoch + 1) };
    Attach { device, token_hash: [rng.random_range(0..3); 32], session: login(rng), after }
}

/// One of a few logins, so that some are repeated.
fn login(rng: &mut StdRng) -> LoginId {
    LoginId([rng.random_range(0..5); 16])
}

fn register(rng: &mut StdRng) -> Register {
    let names = ["alice", "bob", "carol", "dave", "erin", "Bad", "1bad", ""];
    let name = names.choose(rng).copied().unwrap_or_default().to_owned();
    let device = device(rng.random_range(0..8));
    let token_hash = [rng.random_range(0..2); 32];
    let password_hash = "$argon2id$".to_owned();
    let device_key = Bytes::from_static(b"key");
    let session = login(rng);
    let invite = rng.random_bool(0.7).then(|| [rng.random_range(0..3); 32]);
    Register {
        name,
        password_hash,
        device,
        token_hash,
        device_key,
        session,
        invite,
        proof: Default::default(),
    }
}

fn advance(rng: &mut StdRng, state: &State) -> Advance {
    let conversation = conversation(rng, state);
    let last = state.last_seq(conversation).map_or(3, |last| last.0);
    Advance {
        user: links::anyone(rng),
        conversation,
        delivered: Seq(rng.random_range(0..last + 3)),
        read: Seq(rng.random_range(0..last + 3)),
        notes: rng.random_bool(0.2).then(|| rng.random_range(0..last + 3)),
    }
}

fn send(rng: &mut StdRng, state: &State) -> Send {
    let device = device(rng.random_range(0..9));
    let group = u16::from(rng.random_bool(0.02));
    let last = state.sent(device, group).map_or(0, |sent| sent.last_number);
    let first_number = if rng.random_bool(0.6) {
        last + 1
    } else {
        rng.random_range(last.saturating_sub(6)..last + 4)
    };
    let to = if rng.random_bool(0.5) {
        Target::Conversation(conversation(rng, state))
    } else {
        Target::User(links::anyone(rng))
    };
    let count = if rng.random_bool(0.05) { 90 } else { rng.random_range(0..6) };
    let confirmed = if rng.random_bool(0.3) { rng.random_range(0..=last + 1) } else { 0 };
    let bodies = (0..count).map(|_| body(rng)).collect();
    // Mostly the current epoch, else an earlier, a later or none.
    let epoch = state.device(device).map_or(0, |known| known.row.epoch);
    let epoch = if rng.random_bool(0.8) { epoch } else { rng.random_range(0..=epoch + 1) };
    Send { device, epoch, group, first_number, confirmed, to, bodies }
}
