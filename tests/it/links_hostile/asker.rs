//! The other direction: clusters that pull messages from this one.

use super::peer::Peer;
use super::{Clusters, SOON};
use crate::harness::{Cluster, PrintedMessage, Raw, wait_until};
use crate::rooms::create;
use ring::digest::{SHA256, digest};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, DeviceId, MessageId, NodeId, Seq, UserId};
use rustchat_chat::links::{Export, LinkFeatures, RoomExport};
use rustchat_net::connection::{Reader, Writer, frames};
use rustchat_net::tls::{TlsIdentity, connect, node_file};
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::files::{FilePart, FileRange, GuestFileRange};
use rustchat_wire::link::{
    LinkAnswer, LinkAsk, LinkHello, LinkReason, Pull, decode_answer, encode_ask, signed,
};
use rustchat_wire::message::{ClientFeatures, Hello, Purpose, Reply, Request, Welcome};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::net::TcpStream;
use tokio::runtime::{Builder, Runtime};

/// A hand-written client of the protocol between clusters.
struct LinkClient {
    runtime: Runtime,
    reader: Reader,
    writer: Writer,
    met: Welcome,
}

impl LinkClient {
    fn meet(address: SocketAddr) -> Self {
        let runtime = Builder::new_current_thread().enable_all().build().unwrap();
        let (reader, writer, met) = runtime.block_on(async {
            let stream = TcpStream::connect(address).await.unwrap();
            let stream = connect(stream, None).await.unwrap();
            let (mut reader, mut writer) = frames(stream, 1 << 20).unwrap();
            writer.push(&encode_request(&Request::Hello(Hello {
                min: 1,
                max: 1,
                features: ClientFeatures::empty(),
                purpose: Purpose::Link,
                device: None,
                placed: true,
                cluster: None,
                events_after: None,
            })));
            writer.flush_all().await.unwrap();
            let payload = reader.next().await.unwrap().unwrap();
            let Reply::Welcome(met) = decode_reply(payload).unwrap() else { panic!() };
            (reader, writer, met)
        });
        Self { runtime, reader, writer, met }
    }

    /// The answer; `None` if the connection is closed instead.
    fn ask(&mut self, ask: &LinkAsk) -> Option<LinkAnswer> {
        let Self { runtime, reader, writer, .. } = self;
        runtime.block_on(async {
            writer.push(&encode_ask(ask));
            writer.flush_all().await.ok()?;
            let answer = tokio::time::timeout(SOON, reader.next()).await;
            let payload = answer.expect("an answer in time").ok()??;
            Some(decode_answer(payload).unwrap())
        })
    }

    /// Sends a hello as the cluster `as_cluster`, signed with these keys.
    fn hello(&mut self, as_cluster: ClusterId, keys: &Peer) -> Option<LinkAnswer> {
        let text = signed(self.met.cluster, &self.met.challenge, as_cluster);
        self.ask(&hello(as_cluster, keys, &text))
    }

    fn refusal(answer: Option<LinkAnswer>) -> Option<LinkReason> {
        match answer {
            Some(LinkAnswer::Refused(refused)) => Some(refused.reason),
            Some(other) => panic!("{other:?}"),
            None => None,
        }
    }
}

fn hello(cluster: ClusterId, keys: &Peer, text: &[u8]) -> LinkAsk {
    let identity =
        TlsIdentity::load(&node_file(&keys.home.path().join("keys"), NodeId(1)), NodeId(1))
            .unwrap();
    let signature = bytes::Bytes::copy_from_slice(&identity.keys().hint.sign(text));
    let name = "rogue".to_owned();
    LinkAsk::Hello(LinkHello {
        min_version: 1,
        max_version: 1,
        cluster,
        name,
        generation: 1,
        features: LinkFeatures::empty(),
        node_id: NodeId(1),
        signature,
    })
}

fn pull(position: u64, hash: [u8; 32]) -> LinkAsk {
    LinkAsk::Pull(Pull { generation: 1, position, hash, wait_ms: 0, max_bytes: u32::MAX })
}

/// Only the holder of a trusted cluster's key gets messages.
#[test]
#[ignore = "slow: tests/all"]
fn exports_need_a_trusted_key() {
    let clusters = Clusters::new();
    let address = clusters.west.address(1);
    let other = Peer::start("other");
    let not_trusted = Some(LinkReason::NotTrusted);
    // An untrusted cluster; the trusted cluster's ID with other keys; no hello.
    assert_eq!(LinkClient::refusal(LinkClient::meet(address).hello(other.id, &other)), not_trusted);
    assert_eq!(
        LinkClient::refusal(LinkClient::meet(address).hello(clusters.rogue.id, &other)),
        not_trusted
    );
    let first = LinkClient::meet(address).ask(&pull(0, [0; 32]));
    assert_eq!(LinkClient::refusal(first), Some(LinkReason::Malformed));
    // A signature made for another connection or another cluster is not valid here.
    let mut one = LinkClient::meet(address);
    let mut two = LinkClient::meet(address);
    let text = signed(one.met.cluster, &one.met.challenge, clusters.rogue.id);
    let replayed = hello(clusters.rogue.id, &clusters.rogue, &text);
    assert_eq!(LinkClient::refusal(two.ask(&replayed)), not_trusted);
    let text = signed(ClusterId([5; 16]), &one.met.challenge, clusters.rogue.id);
    let relayed = hello(clusters.rogue.id, &clusters.rogue, &text);
    assert_eq!(LinkClient::refusal(one.ask(&relayed)), not_trusted);
    // The holder of the key is accepted.
    let welcome = LinkClient::meet(address).hello(clusters.rogue.id, &clusters.rogue);
    assert!(matches!(welcome, Some(LinkAnswer::Hello { version: 1, .. })), "{welcome:?}");
}

/// A cluster gets only what is addressed to it, from the position that it names.
#[test]
#[ignore = "slow: tests/all"]
fn a_cluster_gets_only_its_own_exports() {
    let clusters = Clusters::new();
    let mut asker = LinkClient::meet(clusters.west.address(1));
    asker.hello(clusters.rogue.id, &clusters.rogue).unwrap();
    // These messages are for a user of the honest cluster.
    clusters.alice.send("bob@west", &["hello"]);
    let bob = clusters.west.person("bob").known();
    bob.send("alice@east", &["for the east alone"]);
    let Some(LinkAnswer::Exports(told)) = asker.ask(&pull(0, [0; 32])) else { panic!() };
    assert_eq!((told.items.len(), told.last), (0, 0));
    // Impossible positions and a wrong hash are refused, but the connection stays open.
    let rolled = Some(LinkReason::RolledBack);
    assert_eq!(LinkClient::refusal(asker.ask(&pull(7, [0; 32]))), rolled);
    assert_eq!(LinkClient::refusal(asker.ask(&pull(u64::MAX, [0; 32]))), rolled);
    let other = Some(LinkReason::OtherHistory);
    assert_eq!(LinkClient::refusal(asker.ask(&pull(0, [1; 32]))), other);
    let nobody = asker.ask(&LinkAsk::Resolve("No body!".to_owned()));
    assert_eq!(LinkClient::refusal(nobody), Some(LinkReason::NoSuchUser));
    // Withdrawn trust ends the connection.
    clusters.west.done(&["link", "distrust", "rogue"]);
    assert_eq!(LinkClient::refusal(asker.ask(&pull(0, [0; 32]))), Some(LinkReason::NotTrusted));
    assert_eq!(asker.ask(&pull(0, [0; 32])), None);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_cluster_gets_only_the_files_of_messages_that_it_was_sent() {
    let west = Cluster::setup().named("west").start(1);
    let rogue = Peer::start("rogue");
    west.newest_format();
    west.trusts(rogue.address, &rogue.key.to_string());
    let alice = west.person("alice");
    alice.register();
    create(&west, &["ops", "--owner", "alice"]);
    let before = alice.send_file("#ops", "before.txt", b"not shared");
    let mut asker = LinkClient::meet(west.address(1));
    let text = signed(asker.met.cluster, &asker.met.challenge, rogue.id);
    let LinkAsk::Hello(plain) = hello(rogue.id, &rogue, &text) else { panic!() };
    asker.ask(&LinkAsk::Hello(LinkHello { features: LinkFeatures::ROOMS, ..plain })).unwrap();
    wait_until(SOON, "the rogue is invited", || {
        asker.ask(&pull(0, [0; 32])).unwrap();
        west.rustchat(&["rooms", "role", "ops", "*@rogue", "member"]).status.success().then_some(())
    });
    let after = alice.send_file("#ops", "after.txt", b"shared");
    let Some(LinkAnswer::Exports(told)) = asker.ask(&pull(0, [0; 32])) else { panic!() };
    let Export::Room(RoomExport { room, .. }) = told.items[0] else { panic!("{told:?}") };
    let by_id = |sent: &PrintedMessage| {
        let message = MessageId::parse(&sent.id).unwrap();
        LinkAsk::File(FileRange { message, offset: 0, length: 100 })
    };
    let by_seq = |seq, text: &str| {
        let sha256 = digest(&SHA256, text.as_bytes()).as_ref().try_into().unwrap();
        LinkAsk::GuestFile(GuestFileRange { room, seq: Seq(seq), sha256, offset: 0, length: 100 })
    };
    let mut answer = |ask: &LinkAsk| match asker.ask(ask) {
        Some(LinkAnswer::File(part)) => part,
        other => panic!("{other:?} for {ask:?}"),
    };
    let allowed = [by_id(&after), by_seq(after.seq, &after.text)];
    for ask in &allowed {
        assert_eq!(answer(ask).data, b"shared"[..], "{ask:?}");
    }
    let seqs = [(before.seq, &before), (after.seq, &before), (0, &after), (u64::MAX, &after)];
    for ask in seqs.map(|(seq, of)| by_seq(seq, &of.text)).iter().chain([&by_id(&before)]) {
        assert_eq!(answer(ask), FilePart::default(), "{ask:?}");
    }
    west.done(&["rooms", "role", "ops", "*@rogue", "none"]);
    for ask in &allowed {
        assert_eq!(answer(ask), FilePart::default(), "{ask:?}");
    }
}

/// Without new messages, the answer is delayed: an idle link costs next to nothing.
#[test]
#[ignore = "slow: tests/all"]
fn an_idle_link_costs_less_than_a_message_a_second() {
    let clusters = Clusters::new();
    wait_until(SOON, "it is asked", || (clusters.rogue.asked().0 > 0).then_some(()));
    assert!(clusters.rogue.wait_ms() >= 1000, "{} ms", clusters.rogue.wait_ms());
    let mut asker = LinkClient::meet(clusters.west.address(1));
    asker.hello(clusters.rogue.id, &clusters.rogue).unwrap();
    let begin = Instant::now();
    let ask = Pull { generation: 1, wait_ms: 1_500, ..Pull::default() };
    let Some(LinkAnswer::Exports(told)) = asker.ask(&LinkAsk::Pull(ask)) else { panic!() };
    assert!(told.items.is_empty() && begin.elapsed() >= Duration::from_millis(1_500));
}

/// A cluster that requests everything again and again, as fast as it gets answers. The test prints
/// how long a local message waits for its acknowledgement in the meantime, but does not check it.
#[test]
#[ignore = "slow: tests/all"]
fn a_greedy_cluster_holds_up_nobody_here() {
    let west = Cluster::setup().named("west").start(1);
    let rogue = Peer::start("rogue");
    west.leader();
    west.trusts(rogue.address, &rogue.key.to_string());
    let alice = west.person("alice");
    let bob = west.person("bob");
    bob.register();
    // Creates an export for the repeated requests.
    rogue.tell(Export::Messages(rogue.says(UserId { cluster: rogue.id, number: 9 }, 1, &["x"])));
    let address = west.address(1);
    let mut writer = Raw::connect(address, DeviceId([8; 16]));
    writer.register("writer", "a password of writer");
    writer.resume(vec![]);
    let to = Target::User(writer.lookup("bob"));
    let mut waits = |first: u64| {
        let mut waits: Vec<Duration> = (first..first + 200)
            .map(|number| {
                let begin = Instant::now();
                writer.say(to, number, &["a line"]);
                writer.ack(number);
                begin.elapsed()
            })
            .collect();
        waits.sort_unstable();
        (waits[waits.len() / 2], waits[waits.len() * 99 / 100])
    };
    let quiet = waits(1);
    let askers: Vec<_> = (0..8)
        .map(|_| {
            let mut asker = LinkClient::meet(address);
            asker.hello(rogue.id, &rogue).unwrap();
            asker
        })
        .collect();
    let stop = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for mut asker in askers {
            let stop = &stop;
            scope.spawn(move || {
                while !stop.load(Ordering::Relaxed) {
                    asker.ask(&pull(0, [0; 32]));
                    asker.ask(&LinkAsk::Resolve("bob".to_owned()));
                }
            });
        }
        let ends = Ends(&stop);
        let tail = bob.tail();
        let greedy = waits(201);
        eprintln!("acknowledged after p50/p99: quiet {quiet:?}, with a greedy cluster {greedy:?}");
        alice.send("bob", &["done"]);
        wait_until(SOON, "local messages arrive", || {
            tail.messages().iter().any(|message| message.text == "done").then_some(())
        });
        drop(ends);
    });
    west.leader();
}

/// Stops the requesting threads, even if the test fails.
struct Ends<'a>(&'a AtomicBool);

impl Drop for Ends<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}
