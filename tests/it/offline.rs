//! Users write and read while no server answers. No message is lost or duplicated afterwards.
//! Uses the client library with real servers.

use crate::harness::{Cluster, Person, block_on, inside};
use rustchat_chat::messages::Body;
use rustchat_client_core::{
    Account, Client, ClientConfig, ClientEvent, Connection, Finding, LocalId, Recipient,
    StartOptions, WaitingState, Withdrawal,
};
use std::time::Duration;
use tokio::sync::mpsc::Receiver;
use tokio::time::timeout;

/// Everything that these tests wait for happens within this time.
pub const SOON: Duration = Duration::from_secs(20);

/// The configuration of a user's client.
pub fn config(cluster: &Cluster, person: &Person) -> ClientConfig {
    let servers =
        cluster.node_ids().into_iter().map(|node_id| cluster.address(node_id).to_string());
    ClientConfig {
        finding: Finding { servers: servers.collect(), ..Finding::default() },
        account: Account {
            name: person.name.clone(),
            password: Some(format!("the password of {}", person.name)),
            register: false,
            invite: None,
        },
        state_dir: Some(person.state()),
        device: None,
    }
}

pub fn start(
    cluster: &Cluster,
    person: &Person,
    options: &StartOptions,
) -> (Client, Receiver<ClientEvent>) {
    Client::start_with(config(cluster, person), options).unwrap()
}

async fn write(client: &Client, to: &str, text: &str) -> LocalId {
    client.write(to, Body::text(text)).await.unwrap()
}

fn text(body: &Body) -> String {
    String::from_utf8(body.data().to_vec()).unwrap()
}

/// Receives events until `select` accepts one.
pub async fn until<T>(
    events: &mut Receiver<ClientEvent>,
    what: &str,
    mut select: impl FnMut(ClientEvent) -> Option<T>,
) -> T {
    let found = async {
        loop {
            let event = events.recv().await.unwrap_or_else(|| panic!("ended before {what}"));
            if let Some(found) = select(event) {
                return found;
            }
        }
    };
    timeout(SOON, found).await.unwrap_or_else(|_| panic!("in vain: {what}"))
}

/// The sequence numbers and texts of all messages, until there are `count`.
async fn messages(events: &mut Receiver<ClientEvent>, count: usize) -> Vec<(u64, String)> {
    let mut all = Vec::new();
    until(events, &format!("{count} messages"), |event| {
        if let ClientEvent::Messages(run) = event {
            all.extend((run.first_seq.0..).zip(run.bodies.iter().map(text)));
        }
        (all.len() >= count).then_some(())
    })
    .await;
    all
}

#[test]
#[ignore = "slow: tests/all"]
fn offline_messages_arrive_once_and_in_order() {
    let mut cluster = Cluster::start(3);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.register();
    cluster.kill_all();
    let lost = block_on(async {
        let (client, _events) = start(&cluster, &alice, &StartOptions::new());
        write(&client, "bob", "one").await;
        let wrong = write(&client, "bob", "do not send this").await;
        let lost = write(&client, "nobody", "where to?").await;
        write(&client, "bob", "two").await;
        assert!(matches!(client.withdraw(wrong).await.unwrap(), Withdrawal::Withdrawn(_)));
        let waiting = client.waiting();
        assert!(waiting.iter().all(|m| m.state == WaitingState::Held && m.written_ms > 0));
        let for_whom = [(Recipient::from("bob"), 2), (Recipient::from("nobody"), 1)];
        assert_eq!(client.waiting_for(), for_whom);
        client.close().await;
        lost
    });
    cluster.start_all();
    cluster.leader();
    let tail = bob.tail();
    block_on(async {
        let (client, mut events) = start(&cluster, &alice, &StartOptions::new());
        write(&client, "bob", "three").await;
        let mut sent = 0;
        until(&mut events, "three are committed", |event| {
            if let ClientEvent::Committed { count, .. } = event {
                sent += count;
            }
            (sent == 3).then_some(())
        })
        .await;
        timeout(SOON, client.flushed()).await.unwrap();
        let waiting = client.waiting();
        assert_eq!(waiting.len(), 1);
        assert_eq!((waiting[0].id, text(&waiting[0].body)), (lost, "where to?".to_owned()));
        assert!(matches!(waiting[0].state, WaitingState::Failed(_)), "{waiting:?}");
        client.close().await;
    });
    tail.wait_for(3, SOON);
    let texts: Vec<_> = tail.end().into_iter().map(|message| message.text).collect();
    assert_eq!(texts, ["one", "two", "three"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn without_a_majority_messages_stay_here_and_can_be_taken_back() {
    let mut cluster = Cluster::start(3);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.register();
    let leader = cluster.leader().node_id;
    let mut others: Vec<u32> =
        cluster.node_ids().into_iter().filter(|node_id| *node_id != leader).collect();
    block_on(async {
        let (client, mut events) = start(&cluster, &alice, &StartOptions::new());
        let own = until(&mut events, "a connection", |event| match event {
            ClientEvent::Connection(Connection::Ready { node_id, .. }) => Some(node_id.0),
            _ => None,
        })
        .await;
        // The client's server dies last, or the client could log in again in between.
        others.sort_by_key(|node_id| *node_id == own);
        cluster.kill(others[0]);
        cluster.kill(others[1]);
        until(&mut events, "the loss of the majority", |event| match event {
            ClientEvent::Cluster(state) => state.leader.is_none().then_some(()),
            ClientEvent::Connection(Connection::Waiting { .. }) => Some(()),
            _ => None,
        })
        .await;
        let first = write(&client, "bob", "restart db2 now").await;
        write(&client, "bob", "all is well").await;
        assert!(matches!(client.withdraw(first).await.unwrap(), Withdrawal::Withdrawn(_)));
        cluster.up(others[0]);
        cluster.up(others[1]);
        let taken = async { while events.recv().await.is_some() {} };
        tokio::select! {
            () = taken => panic!("the client ended"),
            flushed = timeout(SOON * 2, client.flushed()) => flushed.unwrap(),
        }
        client.close().await;
    });
    let tail = bob.tail();
    tail.wait_for(1, SOON);
    let texts: Vec<_> = tail.end().into_iter().map(|message| message.text).collect();
    assert_eq!(texts, ["all is well"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_latest_messages_are_there_without_a_server_and_go_on_without_a_gap() {
    let mut cluster = Cluster::start(3);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.register();
    let recent = StartOptions::new().recent(true);
    block_on(async {
        let (client, mut events) = start(&cluster, &alice, &recent);
        write(&client, "bob", "one").await;
        assert_eq!(messages(&mut events, 1).await.len(), 1);
        bob.send("alice", &["two", "three"]);
        assert_eq!(messages(&mut events, 2).await.len(), 2);
        client.close().await;
    });
    cluster.kill_all();
    block_on(async {
        let (client, mut events) = start(&cluster, &alice, &recent);
        let first = events.recv().await.unwrap();
        let ClientEvent::Conversation(info) = first else { panic!("{first:?}") };
        assert!(info.members.iter().any(|member| member.name == "bob"));
        let known = messages(&mut events, 3).await;
        let expected = [(1, "one"), (2, "two"), (3, "three")];
        assert_eq!(known, expected.map(|(seq, text)| (seq, text.to_owned())));
        cluster.start_all();
        cluster.leader();
        // Once the servers are back, the same client receives new messages.
        bob.send("alice", &["four"]);
        assert_eq!(messages(&mut events, 1).await, [(4, "four".to_owned())]);
        client.close().await;
        let (client, mut events) = start(&cluster, &alice, &StartOptions::new().recent(false));
        let first = events.recv().await.unwrap();
        assert!(matches!(first, ClientEvent::Connection(_)), "switched off: {first:?}");
        client.close().await;
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn the_offline_cache_works_after_a_single_visit() {
    let mut cluster = Cluster::start(1);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    // From another machine, so that the first visit finds an empty state directory.
    cluster.person("alice").elsewhere("desk").register();
    bob.send("alice", &["the runbook"]);
    let recent = StartOptions::new().recent(true);
    for _visit in ["online", "offline"] {
        block_on(async {
            let (client, mut events) = start(&cluster, &alice, &recent);
            assert_eq!(messages(&mut events, 1).await, [(1, "the runbook".to_owned())]);
            client.close().await;
        });
        cluster.kill_all();
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_returning_interactive_client_skips_to_the_end_and_forgets_what_was_deleted() {
    let cluster = Cluster::start(1);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    let secret = bob.send("alice", &["secret"]).remove(0).id;
    let options = StartOptions::new().recent(true).newest_first(true);
    let is_cached = || {
        let file = alice.state().join("alice/devices/1/recent");
        String::from_utf8_lossy(&std::fs::read(file).unwrap()).contains("secret")
    };
    block_on(async {
        let (client, mut events) = start(&cluster, &alice, &options);
        messages(&mut events, 1).await;
        client.close().await;
        assert!(is_cached());

        let (writer, _events) = start(&cluster, &bob, &StartOptions::new());
        let deletion = Body::deletion(rustchat_chat::ids::MessageId::parse(&secret).unwrap());
        writer.write("alice", deletion).await.unwrap();
        timeout(SOON, writer.flushed()).await.unwrap();
        writer.close().await;
        bob.send("alice", &["later"; 1000]);

        let (client, mut events) = start(&cluster, &alice, &options);
        let skipped = until(&mut events, "the skip", |event| match event {
            ClientEvent::Skipped { seqs, .. } => Some((seqs.from.0, seqs.to.0)),
            _ => None,
        });
        assert_eq!(skipped.await, (2, 802));
        assert_eq!(messages(&mut events, 200).await.last(), Some(&(1002, "later".to_owned())));
        client.close().await;
        assert!(!is_cached());
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_device_goes_on_where_it_was_whatever_the_others_have_read() {
    let cluster = Cluster::start(3);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    let desk = cluster.person("alice").elsewhere("desk");
    alice.register();
    bob.register();
    let phone = StartOptions::new().own_position("log");
    let ready = |event| match event {
        ClientEvent::Connection(Connection::Ready { .. }) => Some(()),
        _ => None,
    };
    // The phone was connected before anybody wrote.
    block_on(async {
        let (client, mut events) = start(&cluster, &alice, &phone);
        until(&mut events, "the phone's connection", ready).await;
        client.close().await;
    });
    let tail = desk.tail();
    bob.send("alice", &["one", "two", "three"]);
    tail.wait_for(3, SOON);
    tail.end();
    block_on(async {
        let (client, mut events) = start(&cluster, &alice, &phone);
        let all = messages(&mut events, 3).await;
        assert_eq!(all.iter().map(|m| m.0).collect::<Vec<_>>(), [1, 2, 3]);
        client.close().await;
    });
}

/// Uses a file system of 2 MiB inside a mount namespace.
#[test]
#[ignore = "needs namespaces: tests/all"]
fn a_full_disk_refuses_what_is_written_and_nothing_else_ends() {
    const TEST: &str = "offline::a_full_disk_refuses_what_is_written_and_nothing_else_ends";
    if !inside::is() {
        return inside::run_again(TEST);
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let cluster = Cluster::start(1);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    let state = alice.state();
    std::fs::create_dir_all(&state).unwrap();
    inside::sh(&format!("mount -t tmpfs -o size=2m tmpfs {}", state.display()));
    alice.register();
    bob.register();
    let full = state.join("full");
    let fill = || inside::sh(&format!("cat /dev/zero > {} 2> /dev/null || true", full.display()));
    block_on(async {
        let (client, mut events) = start(&cluster, &alice, &StartOptions::new().recent(true));
        write(&client, "bob", "one").await;
        timeout(SOON, client.flushed()).await.unwrap();
        fill();
        let refused = client.write("bob", Body::text("x".repeat(9000))).await.unwrap_err();
        assert!(refused.to_string().contains("the disk is full"), "{refused}");
        assert_eq!(client.waiting(), [], "it is not half there");
        bob.send("alice", &["two"]);
        let heard = messages(&mut events, 2).await;
        assert_eq!(heard.last().unwrap().1, "two", "what comes is read");
        client.close().await;
        // A client also starts while the disk is full.
        let (client, mut events) = start(&cluster, &alice, &StartOptions::new());
        bob.send("alice", &["three"]);
        until(&mut events, "a message", |event| match event {
            ClientEvent::Messages(run) => {
                run.bodies.iter().any(|body| text(body) == "three").then_some(())
            }
            _ => None,
        })
        .await;
        std::fs::remove_file(&full).unwrap();
        write(&client, "bob", "four").await;
        timeout(SOON, client.flushed()).await.unwrap();
        client.close().await;
    });
    let tail = bob.tail();
    tail.wait_for(4, SOON);
    let printed_messages = tail.end();
    let texts: Vec<_> = printed_messages
        .iter()
        .filter(|message| message.from == "alice")
        .map(|message| &message.text)
        .collect();
    assert_eq!(texts, ["one", "four"]);
    inside::sh(&format!("mount --options-mode ignore -o remount,ro {}", state.display()));
    let refused = Client::start(config(&cluster, &alice)).err().unwrap().to_string();
    assert!(
        refused.contains(&*state.to_string_lossy()) && refused.contains("--state"),
        "{refused}"
    );
}
