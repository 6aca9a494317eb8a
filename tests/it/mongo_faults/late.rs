//! Databases behind connections that deliver writes late, repeatedly, out of order, or slowly.

use super::fixture::{Chat, messages};
use crate::harness::{Cluster, wait_until};
use crate::support::late_proxy::LateProxy;
use crate::support::mongod::{fresh_name, host_of, in_database, mongo_uri, through_proxy};
use std::time::Duration;

/// Documents follow an acknowledgement within this time.
const SOON: Duration = Duration::from_secs(30);
/// Bytes per second: 4 Mbit/s.
const SLOW: usize = 500_000;

/// Users chat during the faults. Then every write arrives once more, and the servers are restarted.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn delayed_database_writes_are_invisible_to_users() {
    let databases: Vec<_> = (0..3).map(|_| in_database(mongo_uri(), &fresh_name("late"))).collect();
    let lines: Vec<_> = databases.iter().map(|uri| LateProxy::start(host_of(uri))).collect();
    let mut setup = Cluster::setup();
    for (node_id, (uri, line)) in (1..).zip(databases.iter().zip(&lines)) {
        setup = setup.store(node_id, &through_proxy(uri, line.address()));
    }
    lines.iter().for_each(LateProxy::keep);
    let mut cluster = setup.start(3);
    cluster.leader();
    let chat = Chat::start(&cluster);
    (1..).zip(&lines).for_each(|(seed, line)| line.disturb(seed));
    chat.flows();
    chat.flows();
    lines.iter().for_each(LateProxy::calm);
    let sent = chat.end();
    for (seed, line) in (0..).zip(&lines) {
        assert!(line.again(seed) > 0);
    }

    cluster.kill_all();
    lines.iter().for_each(|line| line.slow(Some(SLOW)));
    cluster.start_all();
    cluster.leader();
    cluster.same_state();
    let sent: Vec<_> = sent
        .iter()
        .map(|message| (i64::try_from(message.seq).unwrap(), message.text.clone()))
        .collect();
    for uri in &databases {
        let found = wait_until(SOON, "every database has all messages", || {
            let mut found = messages(uri, "bob");
            // While messages are marked as read, the query may return one twice.
            let count = found.len();
            found.dedup();
            (found.len() == count && count >= sent.len()).then_some(found)
        });
        assert_eq!(found, sent);
    }
}
