//! Names that look like another one are refused everywhere.

use super::SOON;
use crate::harness::{Cluster, Raw, wait_until};
use crate::support::hostile::NAMES;
use rustchat_chat::command::{Command, Register};
use rustchat_chat::event::Event;
use rustchat_chat::ids::{DeviceId, LoginId};
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Write as Row;
use rustchat_chat::state::State;
use rustchat_wire::message::{Credentials, Reply, Request};

/// Case and surrounding spaces make no difference: these are all the same user.
const SAME: [&str; 5] = ["ALICE", "Alice", "aLiCe", "alice\n", " alice\u{3000}"];

#[test]
#[ignore = "slow: tests/all"]
fn no_name_can_pass_for_another_one() {
    for name in NAMES {
        assert!(UserName::fold(name).is_err(), "{name:?} is a name");
    }
    for name in SAME {
        assert_eq!(UserName::fold(name).unwrap().as_str(), "alice");
    }
}

/// Even a faulty server cannot add such a name through the log: every server checks it again.
#[test]
#[ignore = "slow: tests/all"]
fn no_entry_of_the_log_registers_such_a_name() {
    let register = |name: &str| {
        let mut state = State::default();
        let applied = state.apply(
            1,
            &[Command::Register(Register {
                name: name.to_owned(),
                password_hash: "$argon2id$".to_owned(),
                device: DeviceId([1; 16]),
                token_hash: [2; 32],
                device_key: Default::default(),
                session: LoginId([3; 16]),
                invite: None,
                proof: Default::default(),
            })],
        );
        let ready = |event: &Event| matches!(event, Event::Attached { .. });
        (applied.events.iter().any(ready), state.rows().into_iter().any(is_user))
    };
    assert_eq!(register("alice"), (true, true));
    for name in NAMES.iter().chain(&SAME) {
        assert_eq!(register(name), (false, false), "{name:?}");
    }
}

fn is_user(row: Row) -> bool {
    matches!(row, Row::User(_))
}

/// The server refuses such names at login and keeps running, and its log still has one line per
/// event.
#[test]
#[ignore = "slow: tests/all"]
fn a_server_registers_nobody_who_looks_like_somebody_else() {
    let cluster = Cluster::setup().variable("RUSTCHAT_LOG", "trace").start(1);
    cluster.leader();
    let mut alice = Raw::connect(cluster.address(1), DeviceId([1; 16]));
    alice.register("alice", "the password of alice");
    let refused = |name: &str, password: &str| {
        let mut raw = Raw::connect(cluster.address(1), DeviceId([2; 16]));
        let name = name.to_owned();
        let password = password.to_owned();
        raw.send(&Request::Register(Credentials {
            name,
            password,
            key: None,
            invite: String::new(),
            factor: Default::default(),
        }));
        raw.until("the refusal", |message| match message {
            Reply::SessionRefused { refusal, .. } => Some(refusal),
            Reply::Authenticated { name, .. } => panic!("{name:?} was let in"),
            _ => None,
        })
    };
    for name in NAMES {
        assert_eq!(refused(name, "another password"), Refusal::NameInvalid, "{name:?}");
    }
    for name in SAME {
        assert_eq!(refused(name, "another password"), Refusal::NameTaken, "{name:?}");
    }
    alice.resume(Vec::new());
    for name in NAMES {
        alice.send(&Request::Lookup { request: 5, name: (*name).to_owned() });
        alice.until("no such user", |message| match message {
            Reply::RequestRefused { request: 5, .. } => Some(()),
            Reply::Found { name, .. } => panic!("{name:?} was found"),
            _ => None,
        });
    }
    let log = wait_until(SOON, "the last line of the log is complete", || {
        Some(cluster.log(1)).filter(|log| log.ends_with('\n'))
    });
    assert_eq!(crate::support::terminal::lines(log.as_bytes()), Ok(()));
    for line in log.lines() {
        serde_json::from_str::<serde_json::Value>(line)
            .unwrap_or_else(|why| panic!("{why}: {line}"));
    }
}
