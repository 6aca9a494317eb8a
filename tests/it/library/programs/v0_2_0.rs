//! Version 0.2.0: rooms, edits, search and presence.

use super::{config, first, ready, receive, soon, start_cluster};
use rustchat::chat::command::{RoomAction, RoomSetting, Target};
use rustchat::chat::message::{Body, KIND_DELETION, KIND_EDIT, KIND_TEXT};
use rustchat::chat::refusal::Refusal;
use rustchat::chat::write::RoomRole;
use rustchat::client::{
    Client, ClientEvent, PresenceSettings, SearchPart, SearchQuery, WaitingState, Withdrawal,
};

#[tokio::test(flavor = "multi_thread")]
async fn a_room_has_edits_a_search_presence_and_settings() {
    let cluster = start_cluster(1);
    let (alice, mut alices) = Client::start(config(&cluster, "alice")).unwrap();
    let (bob, mut bobs) = Client::start(config(&cluster, "bob")).unwrap();
    ready(&mut alices).await;
    alice.create_room("ops", "what runs", false).await.unwrap();
    let room = bob.join_room("ops").await.unwrap();
    let to = Target::Conversation(room);

    alice.room().await;
    alice.write("#ops", Body::text("the disk is ful")).await.unwrap();
    let run = receive(&mut bobs, KIND_TEXT).await;
    assert_eq!((run.conversation, run.sender_name.as_str()), (room, "alice"));
    alice.edit(to, run.id(0), "the disk is full").await.unwrap();
    assert_eq!(
        receive(&mut bobs, KIND_EDIT).await.bodies,
        [Body::edit("the disk is full", run.id(0))]
    );

    let query = SearchQuery { words: vec!["disk".into()], limit: 9, ..SearchQuery::default() };
    let mut search = bob.search(query).await.unwrap();
    let mut found = Vec::new();
    while let SearchPart::Found { runs, .. } = search.next().await.unwrap().unwrap() {
        found.extend(runs.iter().map(|run| run.id(0)));
    }
    assert_eq!(found, [run.id(0)]);
    alice.delete(to, run.id(0)).await.unwrap();
    assert_eq!(receive(&mut bobs, KIND_DELETION).await.bodies, [Body::deletion(run.id(0))]);

    for client in [&alice, &bob] {
        client.set_presence(PresenceSettings { visible: true, others: true });
    }
    let mut presence = bob.presence();
    soon(presence.wait_for(|it| it.known && it.online.contains(&run.sender))).await.unwrap();

    let info = alice.rooms("ops").await.unwrap().remove(0).room.unwrap();
    assert_eq!((info.role, info.members, info.moderated), (RoomRole::Owner, 2, false));
    let action = RoomAction::Set { setting: RoomSetting::Moderated(true), version: info.version };
    alice.change_room(room, action).await.unwrap();
    let moderated = first(&mut bobs, |event| match event {
        ClientEvent::Conversation(info) => info.room.filter(|room| room.moderated),
        _ => None,
    });
    assert_eq!(moderated.await.topic, "what runs");
    let id = bob.write(to, Body::text("may I?")).await.unwrap();
    soon(bob.flushed()).await;
    let Withdrawal::Withdrawn(message) = bob.withdraw(id).await.unwrap() else { panic!() };
    assert_eq!(message.state, WaitingState::Failed(Refusal::NotAllowed));
}
