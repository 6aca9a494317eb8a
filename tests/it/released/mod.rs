//! Earlier releases stay compatible: their servers and clients work in one cluster with the current
//! ones, and their stored data can be read. `RUSTCHAT_TEST_RELEASED` names a directory with
//! `COMMIT/rustchat` and `COMMIT/data` for each release; `tests/all` sets it.

mod command_line;
mod data;
mod mixed;
mod upgrade;

use crate::harness::{Cluster, PROGRAM, texts, wait_until};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);

type Version = [u32; 3];

/// The version without rooms, edits, presence and user administration.
const FIRST: Version = [0, 1, 0];

#[derive(Debug)]
pub(crate) struct Release {
    pub program: PathBuf,
    version: Version,
    data: PathBuf,
}

fn version_of(program: &Path) -> Version {
    let (text, _) = texts(&Command::new(program).arg("--version").output().unwrap());
    let number = text.split_whitespace().nth(1).unwrap_or_else(|| panic!("{program:?}: {text}"));
    let parts: Vec<u32> = number.split('.').map(|part| part.parse().unwrap()).collect();
    parts.try_into().unwrap()
}

/// All releases, oldest first.
pub(crate) fn releases() -> Vec<Release> {
    let dir = std::env::var_os("RUSTCHAT_TEST_RELEASED")
        .expect("RUSTCHAT_TEST_RELEASED is not set: see docs/development.md, \"Earlier releases\"");
    let entries = std::fs::read_dir(&dir).unwrap_or_else(|why| panic!("{dir:?}: {why}"));
    let release = |dir: PathBuf| {
        let program = dir.join("rustchat");
        Release { version: version_of(&program), program, data: dir.join("data") }
    };
    let mut all: Vec<_> = entries.map(|entry| release(entry.unwrap().path())).collect();
    all.sort_by_key(|release| release.version);
    let newest = all.last().unwrap_or_else(|| panic!("{dir:?} has no release"));
    assert!(
        newest.version < version_of(Path::new(PROGRAM)),
        "{newest:?} is not older than this program: raise the version in Cargo.toml"
    );
    all
}

/// The program of version 0.1.0.
pub(crate) fn first_release() -> PathBuf {
    let first = releases().into_iter().find(|release| release.version == FIRST);
    first.expect("version 0.1.0 is among the releases").program
}

/// Restarts a server with another build, and waits until all servers are ready.
pub(crate) fn replace(cluster: &mut Cluster, node_id: u32, binary: &Path) {
    cluster.signal(node_id, "TERM");
    assert!(cluster.node(node_id).ended(SOON).success(), "server {node_id} ends in order");
    cluster.node(node_id).runs_on(binary);
    cluster.up(node_id);
    all_take_part(cluster);
}

fn all_take_part(cluster: &Cluster) {
    wait_until(SOON, "all servers take part again", || {
        let all = cluster.status();
        let serve = |node: &crate::harness::NodeStatus| node.json["ready"] == true;
        (all.len() == cluster.node_ids().len() && all.iter().all(serve)).then_some(())
    });
}
