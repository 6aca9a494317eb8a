//! A cluster of the first release is sharded by a rolling upgrade.

use super::disks::assert_as_planned;
use super::{History, SOON, Sharded};
use crate::harness::{Cluster, PROGRAM, texts};
use crate::operators::rolling::Writer;
use crate::released::{V0_1_0, replace};
use rustchat_chat::command::Target;
use rustchat_chat::messages::Body;
use std::path::Path;

#[test]
#[ignore = "needs released programs: tests/all"]
fn five_released_servers_share_their_history_once_the_last_one_is_upgraded() {
    let old = V0_1_0.program();
    let mut cluster = Sharded::around(Cluster::of(5));
    cluster.node_ids().into_iter().for_each(|node_id| cluster.node(node_id).runs_on(&old));
    cluster.start_all();
    cluster.leader();
    let [bob, carol] = ["bob", "carol"].map(|name| cluster.person(name).with_program(&old));
    bob.register();
    carol.register();
    let mut history = History::empty(&cluster, 1);
    let mut raw = history.connect(&cluster, 1);
    let to = ["alice", "bob", "carol"].map(|name| Target::User(raw.lookup(name)));
    history.send(&cluster, 1, &to.map(|to| (to, Body::text("before the upgrade"))));
    let tail = bob.tail();
    let writer = Writer::start(&carol, "bob");
    for node_id in cluster.node_ids() {
        history.write(&cluster, node_id, 20);
        writer.more(10);
        assert!(node_id == 1 || !cluster.map().is_sharded(), "server {node_id} is not upgraded");
        let status = texts(&cluster.rustchat(&["status"])).0;
        assert!(status.contains("the 5 copies of each message become 3"), "{status}");
        replace(&mut cluster, node_id, Path::new(PROGRAM));
    }
    cluster.settled();
    assert_eq!(cluster.copies(), (3, 3));
    let events = cluster.done(&["events", "--kind", "member"]);
    assert!(events.contains("each message is kept on 3 of 5 servers"), "{events}");
    writer.more(10);
    let (sent, _) = writer.end();
    let from_alice = history.messages.len() / to.len();
    tail.wait_for(sent.len() + from_alice, SOON);
    let heard = tail.end().into_iter().filter(|message| message.from == "carol");
    assert_eq!(heard.map(|message| message.text).collect::<Vec<_>>(), sent);
    history.check_all(&cluster);
    assert_as_planned(&mut cluster, &history);
}
