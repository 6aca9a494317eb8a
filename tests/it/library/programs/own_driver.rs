//! Version 0.1.0 without `Client`: a program that connects a session, an outbox and a socket
//! itself.

use super::{SOON, config, soon, start_cluster};
use rustchat::chat::command::Target;
use rustchat::chat::message::Body;
use rustchat::client::device::Device;
use rustchat::client::session::{Identity, Output, Session};
use rustchat::client::{ClientConfig, ClientEvent, Connection, dial};
use rustchat::wire::client::{decode_server, encode_client};
use rustchat::wire::message::{Purpose, ServerMsg};

#[tokio::test(flavor = "multi_thread")]
async fn a_session_runs_over_a_connection_of_the_program() {
    let cluster = start_cluster(1);
    let ClientConfig { finding, account, .. } = config(&cluster, "alice");
    let answer = dial::ask(&finding.servers[0], Purpose::Where, SOON, None, finding.security).await;
    let (ServerMsg::Where(found), _) = answer.unwrap() else { panic!() };
    let leader = found.leader.unwrap().for_clients();
    let mut conn = dial::dial(&leader, SOON, finding.security).await.unwrap();
    assert_eq!(conn.authority, finding.security.expected);

    let (mut device, mut outbox) = Device::memory(None);
    let mut session = Session::new(Identity {
        account,
        device: device.id,
        token: None,
        key: device.key.clone(),
        cluster: None,
        generation: None,
        done: outbox.done(),
        had: device.have.clone(),
    });
    session.on_connected(0, leader, true);
    let mut received = Vec::new();
    while received.is_empty() || outbox.done() == 0 {
        let Some(output) = session.pop() else {
            conn.writer.flush_all().await.unwrap();
            let frame = soon(conn.reader.next()).await.unwrap().unwrap();
            session.on_msg(1, decode_server(frame).unwrap());
            continue;
        };
        match output {
            Output::Send(message) => conn.writer.push(&encode_client(&message)),
            Output::Known(it) => device.bind(it.cluster, it.generation, &it.name).unwrap(),
            Output::Token(token) => device.set_token(token).unwrap(),
            Output::Settle(last) => outbox.settle(last).unwrap(),
            Output::Confirmed(upto) => outbox.confirm(upto).unwrap(),
            Output::Event(ClientEvent::Connection(Connection::Ready { user, .. })) => {
                outbox.append(Target::User(user), vec![Body::text("a note")]).unwrap();
                session.queue(1, outbox.take());
            }
            Output::Event(ClientEvent::Messages(run)) => received.extend(run.bodies),
            Output::Close { .. } | Output::Failed(_) => panic!("{output:?}"),
            _ => {}
        }
    }
    assert_eq!(received, [Body::text("a note")]);
    assert_eq!(device.cluster, Some(found.cluster));
    assert!(device.token.is_some());
}
