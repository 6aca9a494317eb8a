//! Users of one cluster at the servers of another. Their messages are committed at home, missed
//! messages come from there, and the servers that relay them can read nothing. Run again with
//! `cargo test --test it guests -- --include-ignored`.

mod rogue;

use crate::harness::{
    Cluster, Person, PrintedMessage, Raw, Terminal, ends, program, texts, wait_until,
};
use bytes::Bytes;
use rogue::Rogue;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::{
    ClientFeatures, Credentials, DeviceCertificate, Hello, Purpose, Reply, Request,
};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);
const AUTH: i32 = 77;

/// A cluster with this name and number of servers, and with a leader.
fn named(name: &str, servers: u32) -> Cluster {
    let cluster = Cluster::setup().named(name).start(servers);
    cluster.leader();
    cluster
}

/// The administrator of one cluster trusts another one.
fn trust(of: &Cluster, other: &Cluster) {
    of.trusts(other.address(1), &other.fingerprint());
}

fn linked(west_servers: u32, east_servers: u32) -> (Cluster, Cluster) {
    let west = named("west", west_servers);
    let east = named("east", east_servers);
    trust(&west, &east);
    trust(&east, &west);
    wait_until(SOON, "the links are up", || {
        let both = [west.link("east")?, east.link("west")?];
        both.iter().all(|link| link["state"] == "up").then_some(())
    });
    (west, east)
}

/// The same user at a server of another cluster, given by its address.
fn at(person: &Person, server: std::net::SocketAddr) -> Person {
    person.away("east", &["--server", &server.to_string()])
}

#[test]
#[ignore = "slow: tests/all"]
fn a_device_resumes_as_a_guest_and_again_at_home() {
    let (west, east) = linked(1, 1);
    let alice = east.person("alice");
    let bob = east.person("bob");
    alice.register();
    bob.register();
    alice.send("bob", &["one", "two"]);
    let guest = at(&bob, west.address(1));
    let tail = guest.tail();
    let unread = tail.wait_for(2, SOON);
    assert_eq!(unread[1].text, "two");
    alice.send("bob", &["three"]);
    assert_eq!(tail.wait_for(3, SOON)[2].text, "three", "it is pushed");
    tail.end();
    let sent = guest.send("alice", &["from west"]);
    assert_eq!(sent[0].seq, 4);
    // At home, no message arrives twice, and the device continues its numbers.
    let back = bob.send("alice", &["from home"]);
    assert_eq!(back[0].seq, 5);
    let device = |id: &str| id.rsplit_once('-').map(|(device, _)| device.to_owned());
    assert_eq!(device(&sent[0].id), device(&back[0].id), "it is the same device");
    let tail = bob.tail();
    alice.send("bob", &["four"]);
    let until_four =
        |all: &Vec<PrintedMessage>| all.last().is_some_and(|message| message.text == "four");
    let news = (1..).map(|count| tail.wait_for(count, SOON)).find(until_four).unwrap();
    tail.end();
    let old = |message: &PrintedMessage| ["one", "two", "three"].contains(&message.text.as_str());
    assert!(!news.iter().any(old), "what was read there is not new here: {news:?}");
    let text: Vec<_> =
        alice.tail().wait_for(3, SOON).into_iter().map(|message| message.text).collect();
    assert_eq!(text, ["from west", "from home", "four"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_first_login_must_be_at_the_home_cluster() {
    let (west, east) = linked(1, 1);
    let bob = east.person("bob");
    bob.register();
    let guest = at(&east.person("bob").elsewhere("other"), west.address(1));
    let printed = ends(&guest.run(&["--send", "alice"], &[]), AUTH);
    assert!(
        printed.contains("--cluster east") && printed.contains("passwords are never sent"),
        "{printed}"
    );
}

#[test]
#[ignore = "slow: tests/all"]
fn relaying_needs_the_consent_of_both_operators() {
    let west = named("west", 1);
    let east = named("east", 1);
    let bob = east.person("bob");
    bob.register();
    let guest = at(&bob, west.address(1));
    let printed = ends(&guest.run(&["--send", "bob"], &["hello"]), AUTH);
    assert!(printed.contains("not linked to this one"), "{printed}");
    trust(&west, &east);
    let printed = ends(&guest.run(&["--send", "bob"], &["hello"]), AUTH);
    assert!(printed.contains("your cluster accepts no users through this one"), "{printed}");
    trust(&east, &west);
    guest.send("bob", &["hello"]);
    // A guest who is connected is sent away when either side withdraws its trust.
    for (cluster, other, name) in [(&east, &west, "west"), (&west, &east, "east")] {
        // The one session may still be that of the last `--send`, so the tail must say it is in.
        let logins = || {
            let log = std::fs::read_to_string(bob.home().join("tail.log")).unwrap_or_default();
            log.matches("rustchat: east via west n1").count()
        };
        let before = logins();
        let tail = guest.tail();
        wait_until(SOON, "the guest is logged in", || (logins() > before).then_some(()));
        sessions(&east, 1);
        cluster.done(&["link", "distrust", name]);
        sessions(&east, 0);
        tail.end();
        let printed = ends(&guest.run(&["--send", "bob"], &["again"]), AUTH);
        assert!(printed.contains("accepts no guest"), "{printed}");
        trust(cluster, other);
        guest.send("bob", &["back"]);
    }
}

fn quit(mut terminal: Terminal) {
    terminal.keys("/quit\r");
    assert_eq!(terminal.ended(SOON), 0);
}

#[test]
#[ignore = "slow: tests/all"]
fn messages_wait_while_the_home_cluster_is_down_and_the_screen_says_so() {
    let (west, mut east) = linked(1, 1);
    let alice = east.person("alice");
    let bob = east.person("bob");
    alice.register();
    bob.register();
    alice.send("bob", &["before"]);
    let guest = at(&bob, west.address(1));
    let mut screen = guest.screen();
    screen.wait_for(SOON, "connected via west");
    screen.wait_for(SOON, "1 unread");
    screen.keys("\t");
    screen.wait_for_message(SOON, "alice", "before");
    east.kill_all();
    screen.wait_for(SOON, "east cannot be reached through west");
    for text in ["one", "two", "three"] {
        screen.keys(&format!("{text}\r"));
    }
    let waits = "east cannot be reached through west: 3 queued; they are sent when it answers";
    screen.wait_for(SOON, waits);
    assert!(screen.text().contains("   before"), "what is here can be read");
    // A client that is started in the meantime shows the same, and loses nothing.
    quit(screen);
    let mut screen = guest.screen();
    screen.wait_for(SOON, waits);
    east.start_all();
    east.leader();
    screen.wait_for(SOON, "connected via west");
    let messages = alice.tail().wait_for(3, SOON);
    let messages: Vec<_> = messages.iter().map(|message| message.text.as_str()).collect();
    assert_eq!(messages, ["one", "two", "three"], "in order, and once");
    screen.keys("\x1b1four\r");
    screen.wait_for(SOON, "✓ four");
    quit(screen);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_guest_goes_to_another_server_when_theirs_dies() {
    let (mut west, east) = linked(3, 1);
    let alice = east.person("alice");
    let bob = east.person("bob");
    alice.register();
    bob.register();
    // A server that has not applied the trust yet would refuse the guest.
    west.same_state();
    let leader = west.leader().node_id;
    let guest = at(&bob, west.address(leader));
    let mut screen = guest.screen();
    screen.wait_for(SOON, "connected via west");
    screen.keys("/status\r");
    screen.wait_for(SOON, "via west n");
    let node_id = west
        .node_ids()
        .into_iter()
        .find(|node_id| screen.text().contains(&format!("via west n{node_id}")));
    west.kill(node_id.expect("one of the three carries the guest"));
    alice.send("bob", &["still there?"]);
    screen.wait_for(SOON, "1 unread");
    screen.wait_for(SOON, "connected via west");
    quit(screen);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_guest_is_relayed_to_another_home_server_when_one_dies() {
    let (west, mut east) = linked(1, 3);
    let alice = east.person("alice");
    let bob = east.person("bob");
    alice.register();
    bob.register();
    let tail = at(&bob, west.address(1)).tail();
    alice.send("bob", &["one"]);
    tail.wait_for(1, SOON);
    // West uses the address of this server.
    east.kill(1);
    east.leader_among(&[2, 3]);
    alice.send("bob", &["two"]);
    let messages: Vec<_> =
        tail.wait_for(2, 2 * SOON).into_iter().map(|message| message.text).collect();
    assert_eq!(messages, ["one", "two"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_script_waits_for_home_and_says_why() {
    let (west, mut east) = linked(1, 1);
    let alice = east.person("alice");
    let bob = east.person("bob");
    alice.register();
    bob.register();
    east.kill_all();
    let sending = at(&bob, west.address(1)).start_sending("alice", &["at last".to_owned()]);
    let log = || std::fs::read_to_string(bob.home().join("send.log")).unwrap();
    wait_until(SOON, "it says why it waits", || {
        log().contains("east cannot be reached through west").then_some(())
    });
    east.start_all();
    assert_eq!(sending.ended(SOON)[0].text, "at last");
    assert!(log().contains("rustchat: east via west n1"), "{}", log());
    assert_eq!(alice.tail().wait_for(1, SOON)[0].text, "at last");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_revoked_device_is_disconnected_as_a_guest_too() {
    let (west, east) = linked(1, 1);
    let bob = east.person("bob");
    bob.register();
    let guest = at(&bob, west.address(1));
    let tail = guest.tail();
    sessions(&east, 1);
    let laptop = east.person("bob").elsewhere("laptop");
    laptop.register();
    let out = account(&east, &laptop, &["devices", "--json"]);
    let all: serde_json::Value = serde_json::from_str(&out).unwrap();
    let of_guest = all["devices"].as_array().unwrap().iter().find(|d| d["this"] == false).unwrap();
    account(&east, &laptop, &["devices", "--revoke", of_guest["id"].as_str().unwrap()]);
    tail.fails(SOON);
    let printed = ends(&guest.run(&["--send", "bob"], &["again"]), AUTH);
    assert!(printed.contains("--cluster east"), "{printed}");
}

/// Waits until this cluster has `count` sessions.
fn sessions(cluster: &Cluster, count: u64) {
    wait_until(SOON, &format!("{count} are logged in"), || {
        (cluster.status_json()["nodes"][0]["sessions"] == count).then_some(())
    });
}

fn account(cluster: &Cluster, person: &Person, words: &[&str]) -> String {
    let mut command = program(person.home());
    command.arg(words[0]).args(["--user", &person.name]).args(&words[1..]);
    command.arg("--password-file").arg(person.home().join("password"));
    command.args(["--discovery", &cluster.discovery().to_string()]);
    let output = command.output().unwrap();
    assert!(output.status.success(), "{words:?}: {}", texts(&output).1);
    texts(&output).0
}

fn finds(all: &[u8], part: &[u8]) -> bool {
    all.windows(part.len()).any(|window| window == part)
}

#[test]
#[ignore = "slow: tests/all"]
fn a_relay_can_neither_read_nor_impersonate_a_guest() {
    let (west, east) = linked(1, 1);
    // Three letters would now and then be found in the ciphertext by chance.
    let alice = east.person("alice");
    let bob = east.person("bobby");
    alice.register();
    bob.register();
    alice.send("bobby", &["come home soon"]);
    let rogue = Rogue::start(&west, &east);
    let guest = at(&bob, rogue.address());
    guest.send("alice", &["meet me at the harbour"]);
    let seen = rogue.seen();
    let device = bob.state().join("bobby/devices/1");
    let token = std::fs::read_to_string(device.join("token")).unwrap();
    let digits = |at: usize| u8::from_str_radix(&token[at..at + 2], 16).unwrap();
    let token: Vec<u8> = (0..token.len() / 2).map(|at| digits(2 * at)).collect();
    let password = "the password of bobby";
    assert!(seen.there.len() > 500 && token.len() == 32, "{}", seen.there.len());
    let all = [&seen.visit[..], &seen.carried].concat();
    for secret in
        [&token[..], password.as_bytes(), b"harbour", b"come home soon", b"alice", b"bobby"]
    {
        assert!(!finds(&all, secret), "it saw {}", String::from_utf8_lossy(secret));
    }
    assert!(finds(&all, &seen.certificate.device.0), "it sees which device it is, and no more");

    // Replays everything that bob sent: east cannot decrypt it.
    let user = seen.certificate.user;
    rogue.says_itself(user, &seen.there);
    // Another login over such a relay is refused, even with bob's password.
    let device = DeviceId([6; 16]);
    let credentials =
        Credentials { name: "bobby".into(), password: password.into(), ..Credentials::default() };
    let answer =
        rogue.logs_in(user, hello(Purpose::Chat, Some(device)), Request::Login(credentials));
    assert!(
        matches!(answer, Reply::SessionRefused { refusal: Refusal::Protocol, .. }),
        "{answer:?}"
    );
    // Replays bob's visit at an honest server of the same cluster.
    let answer = visited(&west, &seen.certificate, &seen.signature);
    assert_eq!(answer, Refusal::BadCredentials);

    rogue.tamper(true);
    let sending = guest.start_sending("alice", &["changed on the way".to_owned()]);
    wait_until(SOON, "the rogue has carried something for another connection", || {
        let now = rogue.seen();
        (now.there != seen.there && now.there.len() > 100).then_some(())
    });
    assert_eq!(sending.messages(), [], "nothing is committed");
    rogue.tamper(false);
    sending.ended(SOON);
    let messages: Vec<_> =
        alice.tail().wait_for(2, SOON).into_iter().map(|message| message.text).collect();
    assert_eq!(messages, ["meet me at the harbour", "changed on the way"], "each of them once");
}

fn hello(purpose: Purpose, device: Option<DeviceId>) -> Request {
    Request::Hello(Hello {
        min: 1,
        max: 1,
        features: ClientFeatures::empty(),
        purpose,
        device,
        placed: true,
        cluster: None,
        events_after: None,
    })
}

/// How a server of west answers a guest with this certificate and signature.
fn visited(west: &Cluster, certificate: &DeviceCertificate, signature: &Bytes) -> Refusal {
    let mut raw = Raw::open(west.address(1), certificate.device);
    raw.send(&hello(Purpose::Visit, None));
    raw.until("it greets", |message| matches!(message, Reply::Welcome(_)).then_some(()));
    let certificate = certificate.clone();
    let signature = signature.clone();
    raw.send(&Request::Visit { certificate, signature });
    raw.until("it answers", |message| match message {
        Reply::SessionRefused { refusal, .. } => Some(refusal),
        _ => None,
    })
}

#[test]
fn a_client_is_a_guest_only_if_home_is_unreachable() {
    // Both clusters answer discovery on the same port, as on one network.
    let east = named("east", 1);
    let west = Cluster::setup().named("west").discovery(east.discovery()).start(1);
    west.leader();
    trust(&west, &east);
    trust(&east, &west);
    let bob = east.person("bob");
    let chosen = Person::new("bob", east.home(), ("", east.discovery()), false);
    let output = chosen.run(&["--cluster", "east", "--send", "bob"], &["first"]);
    assert!(output.status.success(), "{}", texts(&output).1);
    let anywhere = bob.away("east", &[]);
    let told = |person: &Person| texts(&person.run(&["--send", "bob"], &["hello"])).1;
    assert!(!told(&anywhere).contains("via"), "home answers: one goes home");
    let through = bob.away("east", &["--cluster", "west"]);
    let printed = told(&through);
    assert!(printed.contains("east via west n1"), "{printed}");
}
