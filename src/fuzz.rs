//! Parsers for files that a person or a failing disk may have changed.

use bytes::Bytes;
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, ConversationId, NodeId, Seq};
use rustchat_chat::messages::Body;
use rustchat_cli_core::config;
use rustchat_client_core::device::Device;
use rustchat_report::NodeReport;
use rustchat_report::judge::Verdict;
use rustchat_testing::fuzz::{bytes, fuzz};
use rustchat_tui::dash::record::{self, Round};
use rustchat_wire::message::Reply;
use rustchat_wire::random;
use std::fs;
use std::path::Path;

const CONF: &str = include_str!("../nodes.conf");

#[test]
#[ignore = "slow: tests/all"]
fn nodes_conf() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("nodes.conf");
    fuzz("fuzz::nodes_conf", |rng| {
        let bytes = bytes(rng, |_| CONF.into());
        fs::write(&file, &bytes).unwrap();
        match config::read_with_all_errors(&file) {
            Ok(nodes) => assert!((1..=rustchat_chat::limits::NODES).contains(&nodes.nodes.len())),
            Err(errors) => assert!(!errors.is_empty(), "refused without a reason"),
        }
        let lines = bytes.iter().filter(|byte| **byte == b'\n').count() + 1;
        let node_id = NodeId(rng.random_range(0..5));
        let origin = config::nodes_origin(Some(&file), Some(node_id), "host");
        if let config::settings::Origin::Line { line, .. } = origin {
            assert!((1..=lines).contains(&line), "no such line: {line}");
        }
    });
}

fn round(rng: &mut StdRng) -> Round {
    let status = loop {
        if let Reply::Status(status) = random::reply(rng) {
            break status;
        }
    };
    let row = NodeReport {
        addr: "127.0.0.1:7101".to_owned(),
        status: Some(status),
        ..NodeReport::default()
    };
    Round { at_ms: rng.random(), rows: vec![row] }
}

#[test]
#[ignore = "slow: tests/all"]
fn recordings() {
    fuzz("fuzz::recordings", |rng| {
        let valid = |rng: &mut StdRng| Bytes::from(record::write(&round(rng), Verdict::Healthy));
        let bytes = bytes(rng, valid);
        let text = String::from_utf8_lossy(&bytes);
        if let Ok(rounds) = record::read_all(&text) {
            for round in rounds {
                let again = record::read(&record::write(&round, Verdict::Healthy));
                assert_eq!(again.as_ref(), Ok(&round), "it does not come back");
            }
        }
    });
}

/// Creates a device that has unsent messages.
fn device(state: &Path) {
    let (mut device, mut outbox) = Device::take(state, "alice", None).unwrap();
    device.bind(ClusterId([7; 16]), 3, "west").unwrap();
    device.set_token(Some(Bytes::from_static(&[9; 32]))).unwrap();
    device.save_positions([(ConversationId(4), Seq(5))].into()).unwrap();
    let bodies = ["one", "two", "three"].map(Body::text);
    outbox.append(Target::Conversation(ConversationId(4)), bodies.into()).unwrap();
}

/// Whatever a device's files hold, the next process can use the device or gets an error, and finds
/// no messages that were never written.
#[test]
#[ignore = "slow: tests/all"]
fn a_devices_files() {
    let home = tempfile::tempdir().unwrap();
    device(home.path());
    let files = home.path().join("alice/devices/1");
    let names: Vec<_> = fs::read_dir(&files)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.is_file() && !path.ends_with("lock"))
        .map(|path| (path.clone(), Bytes::from(fs::read(&path).unwrap())))
        .collect();
    assert!(names.len() >= 4, "{names:?}");
    fuzz("fuzz::a_devices_files", |rng| {
        // After damage, the last round may have left its messages here, behind a link.
        drop(fs::remove_file(files.join("outbox.journal")));
        for (path, whole) in &names {
            drop(fs::remove_file(path));
            let damaged = rng.random_bool(0.5);
            let bytes = if damaged { bytes(rng, |_| whole.clone()) } else { whole.clone() };
            fs::write(path, bytes).unwrap();
        }
        // An error is fine: it tells the user what is wrong.
        if let Ok((_, outbox)) = Device::take(home.path(), "alice", None) {
            assert!(outbox.pending() <= 3, "messages from nowhere");
        }
    });
}
