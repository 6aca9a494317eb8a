//! Reads that must be current ask a majority; scrolling back does not.

use crate::harness::{Cluster, Flow, Raw};
use rustchat_chat::command::Target;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{DeviceId, Seq};
use rustchat_wire::message::{Fetch, Reply, Request};

/// A server that is cut off from the others shows what it has, but never as current.
#[test]
fn a_server_that_is_cut_off_answers_no_current_read() {
    let cluster = Cluster::setup().proxied().start(3);
    let leader = cluster.leader().node_id;
    let alone = cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
    let mut alice = Raw::connect(cluster.address(alone), DeviceId([1; 16]));
    alice.register("alice", "a password of alice");
    alice.resume(vec![]);
    alice.say(Target::User(alice.user), 1, &["before the cut"]);
    let Outcome::Committed { conversation, .. } = alice.ack(1).outcomes[0].outcome else {
        panic!("it was refused");
    };
    let mut fetch = |request: u32, current: bool| {
        alice.send(&Request::Fetch(Fetch {
            request,
            conversation,
            from: Seq(1),
            to: Seq(1),
            current,
            with_changes: false,
        }));
        alice.until("an answer to a read", |message| match message {
            Reply::History { request: got, runs, .. } if got == request => Some(Ok(runs)),
            Reply::RequestRefused { request: got, refusal, .. } if got == request => {
                Some(Err(refusal))
            }
            _ => None,
        })
    };
    assert_eq!(fetch(1, true).unwrap().len(), 1, "with a majority there is an answer");
    cluster.paths().part(&[alone], 3, Flow::Swallow);
    assert!(fetch(2, true).is_err(), "nobody confirmed that this is current");
    assert_eq!(fetch(3, false).unwrap().len(), 1, "scroll-back needs nobody");
}
