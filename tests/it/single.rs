//! A cluster of one server: it needs no file and no options, and is ready at once.

use crate::harness::{Stores, over_every_store, program, signal, texts, wait_until};
use std::fs::File;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Stdio};
use std::time::Duration;
use tempfile::TempDir;

over_every_store! {
    #[ignore = "slow: tests/all"]
    one_server_without_a_file_is_ready_at_once_and_after_a_restart,
}

/// The server must be ready within this time, also after a restart.
const READY: Duration = Duration::from_secs(1);
/// The same with a database, which is queried a few dozen times until then.
const READY_ON_A_DATABASE: Duration = Duration::from_secs(5);
/// A test holds this port while it uses the default ports.
const TURN: u16 = 7098;

fn start(home: &Path, store: Option<&str>) -> (Child, String) {
    let out = home.join("out");
    let log = File::options().create(true).append(true).open(home.join("log")).unwrap();
    let mut command = program(home);
    command.args(["serve", "--until-stdin-closes"]).stdin(Stdio::piped());
    command.args(store.iter().flat_map(|url| ["--store", url]));
    command.stdout(File::create(&out).unwrap()).stderr(log);
    let child = command.spawn().unwrap();
    let ready = if store.is_some() { READY_ON_A_DATABASE } else { READY };
    let printed = wait_until(ready, "a cluster of one leads itself", || {
        let printed = std::fs::read_to_string(&out).unwrap();
        printed.contains("leads in term").then_some(printed)
    });
    (child, printed)
}

fn one_server_without_a_file_is_ready_at_once_and_after_a_restart(stores: Stores) {
    let turn = wait_until(Duration::from_secs(120), "the default ports are ours", || {
        TcpListener::bind(("127.0.0.1", TURN)).ok()
    });
    let home = TempDir::with_prefix("rustchat-it-").unwrap();
    let store = stores.fresh(1);
    let (mut child, printed) = start(home.path(), store.as_deref());
    let id = printed.split("cluster_id = \"").nth(1).and_then(|rest| rest.split('"').next());
    let id = id.unwrap_or_else(|| panic!("no id in {printed}"));
    let in_the_users_directory = home.path().join("data/rustchat/single/1/identity").exists();
    assert_eq!(in_the_users_directory, store.is_none());
    child.kill().unwrap();
    child.wait().unwrap();

    let (mut child, printed) = start(home.path(), store.as_deref());
    // With a database, the server prints the ID until it is in `nodes.conf`.
    assert_eq!(printed.contains("cluster_id"), store.is_some(), "{printed}");
    let output = program(home.path()).args(["status", "--json"]).output().unwrap();
    let (out, err) = texts(&output);
    assert_eq!(output.status.code(), Some(0), "{out}{err}");
    assert!(out.contains(id), "the cluster of before, {id}: {out}");
    signal(child.id(), "TERM");
    let ended = wait_until(Duration::from_secs(10), "it ends", || child.try_wait().unwrap());
    assert_eq!(ended.code(), Some(0));
    drop(turn);
}
