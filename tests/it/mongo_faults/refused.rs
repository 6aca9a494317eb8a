//! Databases that a server cannot start with. The server exits at once, the exit code and the
//! message say what to do, and the password is never printed.

use crate::harness::Cluster;
use crate::support::mongod::through_proxy;
use crate::support::scripted::{Script, ScriptedServer};
use crate::support::subnet::Subnet;
use std::net::SocketAddr;
use std::time::Duration;

/// Exit code: wrong configuration (`EX_CONFIG`).
pub const CONFIG: i32 = 78;
/// Exit code: something is not available (`EX_UNAVAILABLE`).
const UNAVAILABLE: i32 = 69;
/// A missing database is retried for 10 s. The rest allows for a slow machine.
const ENDS: Duration = Duration::from_secs(20);
const PASSWORD: &str = "xyzzy-4711";

/// Starts a server with a database at `address`, and waits until it exits. Returns the exit code
/// and the error message.
fn refused(address: SocketAddr) -> (Option<i32>, String) {
    let url = through_proxy(&format!("mongodb://bob:{PASSWORD}@somewhere/west"), address);
    let mut cluster = Cluster::setup().store(1, &url).of(1);
    cluster.up(1);
    let code = cluster.node(1).ended(ENDS).code();
    let log = cluster.node(1).wrote("log");
    for message in [&log, &cluster.node(1).wrote("out")] {
        assert!(!message.contains(PASSWORD), "the password is said: {message}");
        assert!(!message.contains("panicked"), "{message}");
    }
    let printed = log.lines().rev().find(|line| line.starts_with("rustchat: "));
    (code, printed.unwrap_or_else(|| panic!("no reason in {log}")).to_owned())
}

#[test]
#[ignore = "slow: tests/all"]
fn a_wrong_password_is_said_to_be_wrong() {
    let server = ScriptedServer::start(Script::RefusesLogins);
    let (code, printed) = refused(server.address());
    assert_eq!(code, Some(CONFIG), "{printed}");
    assert!(printed.contains("user or password") && printed.contains("--store"), "{printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_old_version_is_said_to_be_too_old() {
    let server = ScriptedServer::start(Script::OldVersion);
    let (code, printed) = refused(server.address());
    assert_eq!(code, Some(CONFIG), "{printed}");
    assert!(printed.contains("too old") && printed.contains("4.4"), "{printed}");
}

/// An address without a listener, and one that accepts connections but never answers.
#[test]
#[ignore = "slow: tests/all"]
fn a_database_that_cannot_be_reached_at_the_first_start_is_named() {
    let subnet = Subnet::take();
    let nobody: SocketAddr = (subnet.host(9), 27017).into();
    let listener = std::net::TcpListener::bind((subnet.host(8), 27017)).unwrap();
    let silent = listener.local_addr().unwrap();
    for address in [nobody, silent] {
        let (code, printed) = refused(address);
        assert_eq!(code, Some(UNAVAILABLE), "{printed}");
        assert!(printed.contains(&address.to_string()), "{address} is not named: {printed}");
    }
}

/// A server can be stopped while its database does not answer, and that is not a failure.
#[test]
#[ignore = "slow: tests/all"]
fn a_server_that_waits_for_its_database_can_be_stopped() {
    let subnet = Subnet::take();
    let silent = std::net::TcpListener::bind((subnet.host(8), 27017)).unwrap();
    let url = format!("mongodb://{}/west", silent.local_addr().unwrap());
    let mut cluster = Cluster::setup().store(1, &url).of(1);
    cluster.up(1);
    let connection = silent.accept().unwrap();
    cluster.signal(1, "TERM");
    let ended = cluster.node(1).ended(ENDS);
    assert!(ended.success(), "{ended}: {}", cluster.node(1).wrote("log"));
    drop(connection);
}

/// The database refuses every write at the first start.
#[test]
#[ignore = "slow: tests/all"]
fn a_full_database_at_the_first_start_is_said_to_be_full() {
    // Without user and password, because this script supports no login.
    let server = ScriptedServer::start(Script::DiskFull);
    let url = format!("mongodb://{}/west", server.address());
    let mut cluster = Cluster::setup().store(1, &url).of(1);
    cluster.up(1);
    let code = cluster.node(1).ended(ENDS).code();
    let log = cluster.node(1).wrote("log");
    assert_eq!(code, Some(UNAVAILABLE), "{log}");
    assert!(log.contains("No space left on device"), "{log}");
}
