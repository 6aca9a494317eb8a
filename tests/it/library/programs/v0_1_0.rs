//! Version 0.1.0: messages, history, status and a failover.

use super::{SOON, config, first, ready, receive, start_cluster};
use rustchat::chat::command::Target;
use rustchat::chat::ids::UserId;
use rustchat::chat::message::{Body, KIND_TEXT};
use rustchat::chat::refusal::Refusal;
use rustchat::client::{Client, ClientEvent, status};
use rustchat::report::Cause;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn messages_arrive_once_across_a_failover() {
    let mut cluster = start_cluster(3);
    let (alice, mut alices) = Client::start(config(&cluster, "alice")).unwrap();
    let (bob, mut bobs) = Client::start(config(&cluster, "bob")).unwrap();
    let seat = ready(&mut alices).await;
    ready(&mut bobs).await;
    let user = alice.lookup("bob").await.unwrap().user;

    alice.send(Target::User(user), Body::text("before")).await.unwrap();
    let run = receive(&mut bobs, KIND_TEXT).await;
    assert_eq!(
        (run.first_seq, run.device, &run.bodies[0]),
        (1, alice.device(), &Body::text("before"))
    );
    let committed = first(&mut alices, |event| match event {
        ClientEvent::Committed { id, first_seq, .. } => Some((id, first_seq)),
        _ => None,
    });
    assert_eq!(committed.await, (run.id(0), 1));
    // Bob has only taken the event.
    let marked = first(&mut alices, |event| match event {
        ClientEvent::Marked(mark) if mark.user == Some(user) => Some((mark.delivered, mark.read)),
        _ => None,
    });
    assert_eq!(marked.await, (1, 0));

    let finding = config(&cluster, "alice").finding;
    let rows = status::ask_all(finding.servers, SOON, None, finding.security).await;
    let statuses: Vec<_> = rows.iter().map(|row| row.fresh().unwrap()).collect();
    assert_eq!(statuses.iter().map(|status| status.seat).collect::<Vec<_>>(), [1, 2, 3]);
    assert!(statuses.iter().any(|status| status.role == "follower" && status.applied > 0));

    cluster.kill(seat);
    alice.send(Target::User(user), Body::text("after")).await.unwrap();
    assert_ne!(ready(&mut alices).await, seat);
    assert_eq!(receive(&mut bobs, KIND_TEXT).await.first_seq, 2);
    let history = bob.history(run.conversation, 1, 9, true).await.unwrap();
    let bodies: Vec<_> = history.into_iter().flat_map(|run| run.bodies).collect();
    assert_eq!(bodies, [Body::text("before"), Body::text("after")]);
    let row = status::ask(cluster.address(seat).to_string(), SOON, None, finding.security).await;
    assert_eq!(row.error.unwrap().0, Cause::Refused);

    let nobody = Target::User(UserId { number: 99, ..user });
    alice.send(nobody, Body::text("hello?")).await.unwrap();
    let refused = first(&mut alices, |event| match event {
        ClientEvent::Refused { number, refusal } => Some((number, refusal)),
        _ => None,
    });
    assert_eq!(refused.await, (3, Refusal::NoSuchUser));
    alice.close().await;
    assert!(alices.is_closed());
}
