//! The format that a backup states.

use super::{gather, rows_of};
use crate::file::{PieceKind, Reader, Writer};
use crate::source::{BackupOptions, HistorySource, Source};
use crate::{BackupError, check};
use rustchat_chat::command::Command;
use rustchat_chat::ids::{Format, LogIndex, NodeId};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::{Sent, Write};
use rustchat_chat::scripts;
use rustchat_chat::shards::Slots;
use rustchat_chat::state::State;
use rustchat_store::Store;
use rustchat_store::memory::Memory;
use rustchat_store::record::{Checkpoint, LogId, Row};
use rustchat_wire::stored;
use serde_json::Value;
use std::sync::Arc;

fn state_at(format: u32) -> Vec<Row> {
    let mut state = State::default();
    let init = Command::InitCluster { cluster: scripts::CLUSTER, name: "west".into() };
    state.apply(1, &[init, Command::SetFormat(Format(format))]);
    state.rows().flat_map(|write| stored::rows(LogIndex::ZERO, &write)).collect()
}

async fn back_up(state: Vec<Row>) -> Vec<u8> {
    let store: Arc<dyn Store> = Arc::new(Memory::new(NodeId(1)));
    let applied = Some(LogId { term: 1, index: LogIndex(1) });
    let checkpoint = Checkpoint { applied, ..Checkpoint::default() };
    let history =
        HistorySource::Stored { store: Arc::clone(&store), complete: Slots::ALL, after: None };
    gather(Source::new(&*store, &checkpoint, state, history, &BackupOptions::default()).unwrap())
        .await
}

fn raw_header(backup: &[u8]) -> Value {
    serde_json::from_slice(&Reader::new(backup).unwrap().piece().unwrap().1).unwrap()
}

/// The backup as seen by a release that does not know this key of the header.
fn without_key(backup: &[u8], key: &str) -> Vec<u8> {
    let mut header = raw_header(backup);
    header.as_object_mut().unwrap().remove(key).unwrap();
    let mut reader = Reader::new(backup).unwrap();
    let mut writer = Writer::new();
    let mut changed = writer.piece(PieceKind::Head, header.to_string().as_bytes()).to_vec();
    for (kind, payload) in std::iter::from_fn(|| reader.piece().ok()).skip(1) {
        changed.extend(writer.piece(kind, &payload));
    }
    changed
}

#[tokio::test]
async fn the_backup_format_follows_the_state_format() {
    for format in 1..=Format::CURRENT.0 {
        let backup = back_up(state_at(format)).await;
        let header = raw_header(&backup);
        if format == 7 {
            assert_eq!(header["format"], 6, "0.4.0 accepts no higher label");
            assert_eq!(header["state_format"], 7);
        } else {
            assert_eq!(header["format"], format);
        }
        assert_eq!(check(&backup[..]).unwrap().head.format, format);
    }
}

#[tokio::test]
async fn a_newer_backup_is_rejected_but_not_reported_as_damaged() {
    let mut state = state_at(Format::CURRENT.0 + 1);
    state.extend(rejected_send(Refusal::NotAllowed));
    state.last_mut().unwrap().value = "a future encoding".into();
    let result = check(&back_up(state).await[..]);
    assert!(matches!(result, Err(BackupError::Refused(_))), "{result:?}");
}

#[tokio::test]
async fn a_backup_that_0_4_mislabelled_is_read_as_format_7() {
    let backup = without_key(&back_up(state_at(7)).await, "state_format");
    assert_eq!(check(&backup[..]).unwrap().head.format, 7);
}

fn rejected_send(refusal: Refusal) -> Vec<Row> {
    let refusals = vec![(1, Refusal::UploadGone), (2, refusal)];
    stored::rows(LogIndex::ZERO, &Write::Sent(Sent { refusals, ..Sent::default() }))
}

#[tokio::test]
async fn format_7_hides_its_error_codes_only_from_older_releases() {
    for (real, older) in [
        (Refusal::TooManyUrgent, Refusal::NotAllowed),
        (Refusal::UrgentRecipients, Refusal::NoSuchUser),
        (Refusal::UrgentLinked, Refusal::LocalOnly),
    ] {
        let state = |refusal| [state_at(7), rejected_send(refusal)].concat();
        let backup = back_up(state(real)).await;
        assert_eq!(rows_of(&backup).1, state(real));
        assert_eq!(rows_of(&without_key(&backup, "refusal_codes")).1, state(older));
    }
}
