//! A conversation through a real server, written against `rustchat::client` of version 0.1.0.

use crate::harness::Cluster;
use rustchat::chat::command::Target;
use rustchat::chat::message::{Body, KIND_TEXT};
use rustchat::chat::refusal::Refusal;
use rustchat::client::security::Security;
use rustchat::client::{
    Account, Client, ClientConfig, ClientError, ClientEvent, Connection, Finding, FoundUser,
    NewPassword,
};
use std::time::Duration;
use tokio::sync::mpsc::Receiver;

const PASSWORD: &str = "the first password";

async fn register(server: &str, name: &str) -> (Client, Receiver<ClientEvent>) {
    let finding = Finding {
        servers: vec![server.to_owned()],
        cluster: None,
        home: None,
        discovery_port: 0,
        ask: Vec::new(),
        security: Security::PLAIN,
        from: None,
    };
    let password = Some(PASSWORD.to_owned());
    let account = Account { name: name.to_owned(), password, register: true, invite: None };
    let config = ClientConfig { finding, account, state_dir: None, device: None };
    let (client, mut events) = Client::start(config).unwrap();
    loop {
        let ClientEvent::Connection(connection) = events.recv().await.unwrap() else { continue };
        match connection {
            Connection::Ready { server: _, seat: _, cluster: _, user: _, via: _ } => {
                return (client, events);
            }
            Connection::Failed(why) => panic!("{why}"),
            Connection::Discovering
            | Connection::Connecting { to: _ }
            | Connection::Away { home: _, via: _, retry_ms: _ }
            | Connection::Waiting { retry_ms: _, why: _ } => {}
        }
    }
}

fn refusal(error: &ClientError) -> Option<Refusal> {
    match error {
        ClientError::Refused(refusal) => Some(*refusal),
        ClientError::PasswordNeeded
        | ClientError::ChooseCluster(_)
        | ClientError::ChooseKey { .. }
        | ClientError::NewCluster { .. }
        | ClientError::KeyChanged { .. }
        | ClientError::NoKey { .. }
        | ClientError::NoCertificate { .. }
        | ClientError::NoGuest { .. }
        | ClientError::GoHome { .. }
        | ClientError::State(_)
        | ClientError::Closed
        | ClientError::Timeout => None,
    }
}

async fn program(server: &str) {
    let (alice, _events) = register(server, "alice").await;
    let (bob, mut events) = register(server, "bob").await;
    let FoundUser { user, name: _, conversation: _ } = alice.lookup("bob").await.unwrap();
    let empty = alice.send(Target::User(user), Body::text("")).await.unwrap_err();
    assert_eq!(refusal(&empty), Some(Refusal::BodySize));
    let body = Body { kind: KIND_TEXT, data: "hello".into(), refers_to: None };
    alice.send_many(Target::User(user), vec![body]).await.unwrap();
    alice.flushed().await;
    assert_eq!((alice.last_number(), alice.unfinished()), (1, 0));
    let run = loop {
        match events.recv().await.unwrap() {
            ClientEvent::Messages(run) => break run,
            ClientEvent::Connection(_)
            | ClientEvent::Cluster(_)
            | ClientEvent::Conversation(_)
            | ClientEvent::Queued(_)
            | ClientEvent::Committed { .. }
            | ClientEvent::Refused { .. }
            | ClientEvent::Marked(_)
            | ClientEvent::Restored { .. }
            | ClientEvent::Renumbered(_) => {}
        }
    };
    assert_eq!((run.device, &run.bodies), (alice.device(), &vec![Body::text("hello")]));
    bob.mark(run.conversation, run.last_seq(), run.last_seq());
    let history = bob.history(run.conversation, 1, 1, true).await.unwrap();
    assert_eq!(history[0].id(0), run.id(0));
    let (old, new) = (PASSWORD.to_owned(), "the second password".to_owned());
    bob.change_password(NewPassword { old, new, keep_devices: false }).await.unwrap();
    assert_eq!(bob.devices().await.unwrap().len(), 1);
    bob.log_out().await.unwrap();
    alice.close().await;
}

#[tokio::test]
async fn a_program_for_the_first_release_still_works() {
    let cluster = Cluster::setup().plain().start(1);
    cluster.leader();
    let server = cluster.address(1).to_string();
    tokio::time::timeout(Duration::from_secs(90), program(&server)).await.unwrap();
}
