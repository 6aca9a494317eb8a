//! Three servers that share a replica set of three members, whose primary is killed.

use super::fixture::{Chat, Servers};
use crate::harness::wait_until;
use crate::support::mongod::Server;
use mongodb::Client;
use mongodb::bson::{Document, doc};
use std::time::Duration;

const NAME: &str = "rs";
/// A fifth of MongoDB's default. Less would cause elections on a busy machine.
const ELECTION_TIMEOUT_MS: i32 = 2000;
/// A member must send several heartbeats within the election timeout.
const HEARTBEAT_MS: i32 = 500;
/// Time for an election, or for a server to give up its database, on a busy machine.
const SOON: Duration = Duration::from_secs(20);

/// Runs a command of the `admin` database on one member.
fn ask(member: &Server, command: Document) -> mongodb::error::Result<Document> {
    let uri = format!("{}/?directConnection=true", member.uri());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        Client::with_uri_str(uri).await?.database("admin").run_command(command).await
    })
}

/// Whether a member's `hello` has this flag set.
fn reports(member: &Server, flag: &str) -> bool {
    ask(member, doc! { "hello": 1 }).is_ok_and(|hello| hello.get_bool(flag).unwrap_or(false))
}

/// Starts a replica set, and waits until every member has its data. Returns them and the URI.
fn start_replica_set() -> (Vec<Server>, String) {
    let starting = [(); 3].map(|()| std::thread::spawn(|| Server::for_replica_set(NAME)));
    let members = Vec::from(starting.map(|thread| thread.join().unwrap()));
    let hosts: Vec<_> = members.iter().map(|member| member.address().to_string()).collect();
    let listed: Vec<_> =
        (0..).zip(&hosts).map(|(id, host): (i32, _)| doc! { "_id": id, "host": host }).collect();
    let settings = doc! {
        "electionTimeoutMillis": ELECTION_TIMEOUT_MS, "heartbeatIntervalMillis": HEARTBEAT_MS,
    };
    let config = doc! { "_id": NAME, "members": listed, "settings": settings };
    ask(&members[0], doc! { "replSetInitiate": config }).unwrap();
    wait_until(SOON, "a primary and two secondaries", || {
        let count = |flag| members.iter().filter(|member| reports(member, flag)).count();
        (count("isWritablePrimary") == 1 && count("secondary") == 2).then_some(())
    });
    (members, format!("mongodb://{}/?replicaSet={NAME}", hosts.join(",")))
}

/// Kills the primary, and takes it out of the running members.
fn kill_primary(running: &mut Vec<Server>) -> Server {
    let position = wait_until(SOON, "the replica set has a primary", || {
        running.iter().position(|member| reports(member, "isWritablePrimary"))
    });
    let mut primary = running.remove(position);
    primary.kill();
    primary
}

/// The first election is so short that the servers usually keep their stores open. The second one
/// needs the first primary back, so all of them give up their stores and reopen them.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn no_message_is_lost_or_doubled_when_primaries_are_killed() {
    let (mut running, uri) = start_replica_set();
    let mut servers = Servers::on_replica_set(&uri);
    let chat = Chat::start(&servers.cluster);

    let mut first = kill_primary(&mut running);
    chat.flows();

    kill_primary(&mut running);
    for node_id in servers.cluster.node_ids() {
        let what = format!("{node_id} says that its database is away");
        wait_until(SOON, &what, || servers.given_up(node_id));
    }
    first.start();
    chat.flows();

    let sent = chat.end();
    servers.hold(&sent);
}
