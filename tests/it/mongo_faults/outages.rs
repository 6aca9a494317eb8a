//! A database that is slow, restarted, unreachable, cut off in the middle of a write, or full.

use super::fixture::{Chat, Servers};
use crate::harness::{texts, wait_until, watch};
use crate::support::late_proxy::LateProxy;
use crate::support::long::usual_or_long;
use crate::support::mongod::{Server, host_of, mongo_uri};
use crate::support::tcp_proxy::{Flow, From, Trap};
use std::time::Duration;

/// Delay in each direction. Together they exceed the timeout of a request.
const TOO_SLOW: Duration = Duration::from_millis(1200);
/// A delay that stays within the timeout of a request.
const SLOW: Duration = Duration::from_millis(100);

/// One problem after the other with the leader's database, whichever server leads then.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_leader_whose_database_is_too_slow_cut_or_unreachable_steps_down_and_recovers() {
    let mut servers = Servers::start();
    let chat = Chat::start(&servers.cluster);
    let both = &[From::Client, From::Server][..];
    let back = &[From::Server][..];
    let troubles = [
        (both, Flow::Slow(TOO_SLOW)),
        (both, Flow::Cut),
        // Every write is stored, but no answer arrives.
        (back, Flow::Swallow),
        (both, Flow::Swallow),
    ];
    for (ways, trouble) in troubles {
        let node_id = servers.cluster.leader().node_id;
        ways.iter().for_each(|from| servers.way(node_id).set_from(*from, trouble));
        servers.goes_on_without(node_id);
        chat.flows();
        if (ways, trouble) == (both, Flow::Swallow) {
            stays_away(&servers, node_id);
        }
        servers.way(node_id).set(Flow::Open);
        servers.comes_back(node_id);
        chat.flows();
    }
    let sent = chat.end();
    servers.hold(&sent);
}

/// Checks that nothing changes while the database is unreachable.
fn stays_away(servers: &Servers, node_id: u32) {
    let away = Duration::from_secs(usual_or_long(12, 60));
    watch(away, "the others go on", || {
        servers.given_up(node_id).ok_or_else(|| format!("{node_id} says that it is ready"))?;
        servers.cluster.leader_among(&servers.others(node_id));
        Ok(())
    });
}

/// The same problems with a follower's database: no other server notices.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_follower_without_its_database_changes_nothing_for_the_others() {
    let mut servers = Servers::start();
    let chat = Chat::start(&servers.cluster);
    let leader = servers.cluster.leader();
    let node_id = servers.others(leader.node_id)[0];
    for trouble in [Flow::Slow(TOO_SLOW), Flow::Cut, Flow::Swallow] {
        servers.way(node_id).set(trouble);
        servers.goes_on_without(node_id);
        chat.flows();
        servers.way(node_id).set(Flow::Open);
        servers.comes_back(node_id);
        let now = servers.cluster.leader();
        assert_eq!((now.node_id, now.term), (leader.node_id, leader.term), "the leader stays");
    }
    let sent = chat.end();
    servers.hold(&sent);
}

/// Problems that are shorter than the retry time go unnoticed, and the leader stays.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_short_outage_goes_unnoticed() {
    let mut servers = Servers::start();
    let chat = Chat::start(&servers.cluster);
    let before = servers.cluster.leader();
    let way = servers.way(before.node_id);
    // Writes of entries, of the log's end, and of messages. Each is cut off before it is stored,
    // and after.
    let traps = [&b"payload"[..], b"last", b"messages"];
    for trap in traps.iter().flat_map(|t| [Trap::Question(t.to_vec()), Trap::Answer(t.to_vec())]) {
        let sprung = way.sprung();
        way.trap(trap.clone(), 1, Flow::Open);
        wait_until(Duration::from_secs(20), "a write is cut", || {
            (way.sprung() > sprung).then_some(())
        });
        chat.flows();
    }
    way.set(Flow::Slow(SLOW));
    chat.flows();
    // All connections end, as in a restart. A real one may take longer than the retry time.
    way.set(Flow::Cut);
    wait_until(Duration::from_secs(20), "all are cut", || (way.connections() == 0).then_some(()));
    way.set(Flow::Open);
    chat.flows();
    let after = servers.cluster.leader();
    assert_eq!((after.node_id, after.term), (before.node_id, before.term), "the leader stays");
    let sent = chat.end();
    servers.hold(&sent);
}

/// A database that can be read, but refuses writes because its disk is full.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_leader_whose_database_is_full_steps_down_and_says_so() {
    let full = LateProxy::start(host_of(mongo_uri()));
    let uri = format!("mongodb://{}", full.address());
    let mut servers = Servers::on([&uri, mongo_uri(), mongo_uri()]);
    servers.cluster.make_leader(1);
    let chat = Chat::start(&servers.cluster);
    full.fill(true);
    let why = servers.goes_on_without(1);
    assert!(why.contains("No space left on device"), "{why}");
    chat.flows();
    full.fill(false);
    servers.comes_back(1);
    chat.flows();
    let sent = chat.end();
    servers.hold(&sent);
}

/// MongoDB is stopped or killed, and started again, while the other servers continue.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn a_leader_whose_mongodb_is_down_for_a_while_comes_back_when_it_is_up() {
    let mut private = Server::private();
    let uri = private.uri();
    let mut servers = Servers::on([&uri, mongo_uri(), mongo_uri()]);
    servers.cluster.make_leader(1);
    let chat = Chat::start(&servers.cluster);
    for end in [Server::stop, Server::kill] {
        end(&mut private);
        servers.goes_on_without(1);
        chat.flows();
        private.start();
        servers.comes_back(1);
        servers.cluster.make_leader(1);
        chat.flows();
    }
    let sent = chat.end();
    servers.hold(&sent);
}

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn an_outage_of_all_databases_is_named_and_erases_no_event() {
    let mut servers = Servers::start();
    let leader = servers.cluster.leader().node_id;
    let events =
        |servers: &Servers, kind| texts(&servers.cluster.rustchat(&["events", "--kind", kind])).0;
    let elections = events(&servers, "election");
    let elected = elections.lines().find(|line| line.contains("LEADER")).unwrap();
    // The time of day is corrected by each call's estimate of the server's clock.
    let elected = &elected[elected.find("LEADER").unwrap()..];
    let chat = Chat::start(&servers.cluster);
    (1..=3).for_each(|node_id| servers.way(node_id).set(Flow::Cut));
    let status = wait_until(Duration::from_secs(60), "all wait for their database", || {
        let status = texts(&servers.cluster.rustchat(&["status"])).0;
        status.contains("3 of 3 servers wait for their database").then_some(status)
    });
    assert!(!status.contains("Topology"), "{status}");
    assert!(events(&servers, "election").contains(elected));
    assert_eq!(events(&servers, "disk").matches("the database cannot be reached").count(), 3);
    let (_, by_http) = crate::operators::get(servers.cluster.admin(1), "/v1/events").unwrap();
    assert!(by_http.contains("the server starts"), "{by_http}");

    (1..=3).for_each(|node_id| servers.way(node_id).set(Flow::Open));
    (1..=3).for_each(|node_id| servers.comes_back(node_id));
    chat.end();
    assert_eq!(events(&servers, "member").matches("the server starts").count(), 3);
    servers.cluster.kill(leader);
    servers.cluster.up(leader);
    servers.comes_back(leader);
    assert!(events(&servers, "election").contains(elected));
    assert!(events(&servers, "disk").matches("the database is back").count() >= 3);
}
