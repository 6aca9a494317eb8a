//! Version 0.3.0, from its own crate: files, details, people and warnings.

use super::{config, first, ready, receive, soon, start_cluster};
use rustchat_client::{Body, Client, ClientEvent, FileLine, KIND_TEXT, NewFile, Pin};

#[tokio::test(flavor = "multi_thread")]
async fn files_details_people_and_warnings_need_no_new_names() {
    let cluster = start_cluster(1);
    let (alice, mut events) = Client::start(config(&cluster, "alice")).unwrap();
    let (bob, _never_read) = Client::start(config(&cluster, "bob")).unwrap();
    ready(&mut events).await;
    alice.create_room("ops", "", false).await.unwrap();
    let room = bob.join_room("ops").await.unwrap();

    let file = NewFile::from_bytes("trace.txt", "content").caption("@alice look");
    let written = bob.write_file("#ops", file).await.unwrap();
    let run = receive(&mut events, KIND_TEXT).await;
    assert_eq!(alice.details().borrow().as_ref().unwrap()[&room].mentions, [run.first()]);
    let line = FileLine::of(std::str::from_utf8(&run.bodies[0].data).unwrap()).unwrap();
    assert_eq!((line.caption, line.name, line.size), ("@alice look", "trace.txt", "7 B"));
    let download = alice.download(run.id(0)).await.unwrap();
    assert_eq!(*download.info(), written.info);
    let saved = download.save(cluster.home()).await.unwrap();
    assert_eq!(std::fs::read_to_string(saved).unwrap(), "content");

    let pin = Pin { message: run.id(0), seq: run.first() };
    alice.set_pinned(room, pin, true).await.unwrap();
    let version = alice.rooms("ops").await.unwrap().remove(0).room.unwrap().version;
    alice.set_open_mentions(room, true, version).await.unwrap();
    let mut details = bob.details();
    let has_both = details.wait_for(|all| {
        let of_room = all.as_ref().and_then(|all| all.get(&room));
        of_room.is_some_and(|details| details.open_mentions && details.pins == [pin])
    });
    soon(has_both).await.unwrap();
    assert_eq!(bob.pins(room).await.unwrap()[0].bodies, run.bodies);

    let mut people = bob.people();
    alice.set_away("at lunch").await.unwrap();
    let is_away = people.wait_for(|people| {
        people.values().any(|person| person.name == "alice" && person.away == "at lunch")
    });
    soon(is_away).await.unwrap();

    cluster.done(&["user", "disable", "bob"]);
    alice.write("bob", Body::text("are you there?")).await.unwrap();
    first(&mut events, |event| matches!(event, ClientEvent::Committed { .. }).then_some(())).await;
    let warnings = alice.take_warnings();
    assert!(matches!(&warnings[..], [text] if text.contains("bob is disabled")), "{warnings:?}");
    assert!(alice.take_warnings().is_empty());
}
