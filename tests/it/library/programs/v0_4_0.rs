//! The one ordered stream of version 0.4.0.

use super::{config, soon, start_cluster};
use rustchat_client::{
    Body, Client, ClientEvent, KIND_TEXT, Refusal, StartOptions, Update, WaitingState,
};

#[tokio::test(flavor = "multi_thread")]
async fn details_precede_the_message_that_causes_them() {
    let cluster = start_cluster(1);
    let (alice, mut updates) =
        Client::start_ordered(config(&cluster, "alice"), &StartOptions::new()).unwrap();
    let (bob, _) = Client::start(config(&cluster, "bob")).unwrap();
    alice.create_room("ops", "", false).await.unwrap();
    bob.write("#ops", Body::text("@alice look")).await.unwrap();

    let mut mentions = Vec::new();
    let run = loop {
        match soon(updates.recv()).await.unwrap() {
            Update::Details(details) => mentions = details.mentions,
            Update::Event(ClientEvent::Messages(run)) if run.bodies[0].kind == KIND_TEXT => {
                break run;
            }
            _ => {}
        }
    };
    assert_eq!(mentions, [run.first()]);

    let id = alice.write("nobody", Body::text("hello?")).await.unwrap();
    loop {
        if let Update::Waiting { messages, .. } = soon(updates.recv()).await.unwrap()
            && let [message] = &messages[..]
            && message.state == WaitingState::Failed(Refusal::NoSuchUser)
        {
            assert_eq!(message.id, id);
            break;
        }
    }
}
