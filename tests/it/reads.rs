//! Reads that must be current ask a majority; scrolling back does not.

use crate::harness::{Cluster, Flow, LEADER, Raw};
use crate::support::wait::wait_until;
use rustchat_chat::command::Target;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq};
use rustchat_wire::message::{Credentials, Cursor, Fetch, Reply, Request};

/// A server that is cut off from the others shows what it has, but never as current.
#[test]
fn a_server_that_is_cut_off_answers_no_current_read() {
    let cluster = Cluster::setup().proxied().start(3);
    // Otherwise the cut interrupts the founding, which goes on after the first election.
    cluster.newest_format();
    // A server sends its clients away if it stalls, or if it notices the cut as a delay first.
    let mut attempt = 0;
    wait_until(LEADER, "a server keeps its client before and after the cut", || {
        attempt += 1;
        let leader = cluster.healthy().node_id;
        let alone = cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
        let outcome = read_across_cut(&cluster, alone, attempt);
        cluster.paths().part(&[alone], 3, Flow::Open);
        outcome
    });
}

/// `None` if the server sends the client away.
fn read_across_cut(cluster: &Cluster, alone: u32, attempt: u8) -> Option<()> {
    let mut alice = Raw::connect(cluster.address(alone), DeviceId([attempt; 16]));
    let conversation = register_and_write(&mut alice, format!("alice{attempt}"))?;
    let mut fetch = |request: u32, current: bool| {
        alice.send(&Request::Fetch(Fetch {
            request,
            conversation,
            from: Seq(1),
            to: Seq(1),
            current,
            with_changes: false,
        }));
        alice.until_sent_away("an answer to a read", |message| match message {
            Reply::History { request: got, runs, .. } if got == request => Some(Ok(runs.len())),
            Reply::RequestRefused { request: got, refusal, .. } if got == request => {
                Some(Err(refusal))
            }
            _ => None,
        })
    };
    assert_eq!(fetch(1, true)?, Ok(1), "with a majority there is an answer");
    cluster.paths().part(&[alone], 3, Flow::Swallow);
    assert!(fetch(2, true)?.is_err(), "nobody confirmed that this is current");
    assert_eq!(fetch(3, false)?, Ok(1), "scroll-back needs nobody");
    Some(())
}

fn register_and_write(client: &mut Raw, name: String) -> Option<ConversationId> {
    let password = "a password of alice".to_owned();
    let credentials = Credentials {
        name,
        password,
        key: None,
        invite: String::new(),
        factor: Default::default(),
    };
    client.send(&Request::Register(credentials));
    let user = client.until_sent_away("the login", |message| match message {
        Reply::Authenticated { user, .. } => Some(user),
        _ => None,
    })?;
    client.send(&Request::Resume { cursor: Cursor::default(), have: Vec::new() });
    client.until_sent_away("the start", |it| matches!(it, Reply::Ready(_)).then_some(()))?;
    client.say(Target::User(user), 1, &["before the cut"]);
    let outcome = client.until_sent_away("an acknowledgement", |message| match message {
        Reply::Ack(ack) => ack.outcomes.first().map(|run| run.outcome),
        _ => None,
    })?;
    let Outcome::Committed { conversation, .. } = outcome else { panic!("it was rejected") };
    Some(conversation)
}
