//! Hostile clients that announce data and never send them, send a byte now and then, or fall
//! silent. Their cost in memory and time is bounded, and other clients are still served.

use crate::harness::nonblocking::{NonblockingClient, allow_files, connect_from};
use crate::harness::{Cluster, Raw, texts, wait_until};
use rustchat_chat::command::Target;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_wire::message::{Credentials, Reply, Request};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// Allowance for the difference between the test's clock and the server's timeouts.
const SLACK: Duration = Duration::from_secs(10);

/// The header of a frame of this length.
fn header(length: usize) -> [u8; 4] {
    u32::try_from(length).unwrap().to_be_bytes()
}

/// The first record of a TLS handshake, with the maximum length.
fn handshake() -> Vec<u8> {
    let mut record = vec![0x16, 3, 1, 0x3f, 0xff];
    record.resize(16 * 1024, 0);
    record
}

/// A client that is slow in one particular way.
struct Slow {
    way: &'static str,
    stranger: NonblockingClient,
    /// The client sends this byte by byte, over and over.
    drip: Vec<u8>,
    sent: usize,
    within: Duration,
}

impl Slow {
    fn new(way: &'static str, stranger: NonblockingClient, drip: &[u8], within: Duration) -> Self {
        Self { way, stranger, drip: drip.to_vec(), sent: 0, within }
    }

    fn say_one_byte(&mut self) {
        if let Some(byte) = self.drip.get(self.sent % self.drip.len().max(1)) {
            self.stranger.say(&[*byte]);
            self.sent += 1;
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn slow_or_silent_logins_time_out() {
    let cluster = Cluster::setup().real_hashes().start(1);
    let address = cluster.address(cluster.leader().node_id);
    let bare = || NonblockingClient::bare(cluster.elsewhere(0), address).unwrap();
    let open = || NonblockingClient::from(cluster.elsewhere(0), address).unwrap();
    let mut owner = Raw::connect(address, DeviceId([1; 16]));
    owner.register("alice", "a long password");
    owner.resume(vec![]);
    let member = |n| {
        let mut raw = Raw::connect(address, DeviceId([n; 16]));
        raw.login("alice", "a long password");
        raw.resume(vec![]);
        raw.into_nonblocking()
    };
    let mut begun = header(limits::FRAME_BEFORE_LOGIN).to_vec();
    begun.extend([0; 200]);
    let short = limits::FRAME_TIME;
    let long = limits::CLIENT_SILENCE;
    let welcomed = Raw::connect(address, DeviceId([2; 16])).into_nonblocking();
    let ping = [0, 0, 0, 4, 0x52, 2, 8, 1];
    let begin = Instant::now();
    let mut slow = vec![
        Slow::new("it says nothing", bare(), &[], limits::LOGIN_STEP_TIME),
        Slow::new("its handshake drips", bare(), &handshake(), limits::LOGIN_STEP_TIME),
        Slow::new("it says nothing in TLS", open(), &[], limits::LOGIN_STEP_TIME),
        Slow::new("its hello drips", open(), &begun, limits::LOGIN_STEP_TIME),
        Slow::new("it does not log in", welcomed, &[], limits::LOGIN_STEP_TIME),
        Slow::new("its frame drips", member(5), &begun, short),
        Slow::new("its frame stops", member(6), &[], short),
        Slow::new("it is gone", member(7), &[], long),
    ];
    slow.iter_mut().filter(|slow| slow.way == "its frame stops").for_each(|slow| {
        slow.stranger.say(&ping[..5]);
    });
    while !slow.is_empty() {
        let next = slow.iter().map(|slow| slow.within).min().unwrap_or_default();
        let left = (begin + next + SLACK).saturating_duration_since(Instant::now());
        let ways: Vec<_> = slow.iter().map(|slow| slow.way).collect();
        wait_until(left, &format!("one of these is out: {ways:?}"), || {
            slow.iter_mut().for_each(Slow::say_one_byte);
            let before = slow.len();
            slow.retain_mut(|slow| !slow.stranger.is_out());
            (slow.len() < before).then_some(())
        });
        for slow in &slow {
            assert!(begin.elapsed() < slow.within + SLACK, "{} and is still in", slow.way);
        }
    }
}

/// Connections that announce a frame and send none.
const ANNOUNCERS: usize = 2_000;
/// How many of them are logged in, and announce the largest frame of all.
const MEMBERS: u8 = 40;
/// Maximum memory for all of them together, in bytes.
const COST: u64 = 64 * 1024 * 1024;

fn resident(cluster: &Cluster) -> u64 {
    cluster.status()[0].json["resident_bytes"].as_u64().expect("a size")
}

#[test]
#[ignore = "slow: tests/all"]
fn announced_large_frames_cost_no_memory() {
    allow_files(ANNOUNCERS as u64 + 1_000);
    let cluster = Cluster::setup().real_hashes().start(1);
    let address = cluster.address(cluster.leader().node_id);
    let mut alice = Raw::connect(address, DeviceId([200; 16]));
    alice.register("alice", "a long password");
    let member = |n| {
        let mut raw = Raw::connect(address, DeviceId([n; 16]));
        raw.login("alice", "a long password");
        raw.resume(vec![]);
        raw.into_nonblocking()
    };
    let mut inside: Vec<NonblockingClient> = (0..MEMBERS).map(member).collect();
    let before = resident(&cluster);
    inside.iter_mut().for_each(|member| member.say(&header(limits::FRAME_CLIENT)));
    let mut outside: Vec<NonblockingClient> = (0..ANNOUNCERS - usize::from(MEMBERS))
        .filter_map(|n| {
            let source = cluster.elsewhere(u8::try_from(n % 40).unwrap());
            // A client without a free slot may be disconnected before it can announce anything.
            let mut stranger = NonblockingClient::from(source, address).ok()?;
            stranger.say(&header(limits::FRAME_BEFORE_LOGIN));
            Some(stranger)
        })
        .collect();
    let mut most = 0;
    wait_until(Duration::from_secs(20), "all that can wait do, the others are out", || {
        most = most.max(resident(&cluster));
        outside.retain_mut(|stranger| !stranger.is_out());
        (outside.len() <= limits::PENDING_LOGINS).then_some(())
    });
    most = most.max(resident(&cluster));
    let cost = most.saturating_sub(before);
    assert!(cost < COST, "{cost} bytes for {ANNOUNCERS} promises");
    wait_until(limits::FRAME_TIME + SLACK, "nobody who keeps no promise is still in", || {
        inside.retain_mut(|member| !member.is_out());
        outside.retain_mut(|stranger| !stranger.is_out());
        (inside.is_empty() && outside.is_empty()).then_some(())
    });
}

/// Connections that send single bytes at the same time.
const DRIPS: usize = 5_000;
/// Addresses that they come from.
const SOURCES: usize = 20;

/// Clients that send one byte of a handshake now and then, and reconnect whenever they are
/// disconnected, until `enough` is set. Counts the connections in `made`.
fn drip(cluster: &Cluster, servers: &[SocketAddr], enough: &AtomicBool, made: &AtomicUsize) {
    let mut strangers: Vec<Option<(NonblockingClient, usize)>> = (0..DRIPS).map(|_| None).collect();
    let handshake = handshake();
    while !enough.load(Ordering::Relaxed) {
        for (n, stranger) in strangers.iter_mut().enumerate() {
            if enough.load(Ordering::Relaxed) {
                return;
            }
            if stranger.as_mut().is_none_or(|(stranger, _)| stranger.is_out()) {
                let source = cluster.elsewhere(u8::try_from(n % SOURCES).unwrap());
                let server = servers[n / SOURCES % servers.len()];
                *stranger =
                    NonblockingClient::bare(source, server).ok().map(|stranger| (stranger, 0));
                made.fetch_add(usize::from(stranger.is_some()), Ordering::Relaxed);
            }
            if let Some((stranger, messages)) = stranger {
                stranger.say(&handshake[*messages..=*messages]);
                *messages = (*messages + 1) % handshake.len();
            }
        }
    }
}

/// While thousands of slow clients are connected to the leader and a follower, a user from another
/// address registers, logs in and chats, and there is no election.
#[test]
#[ignore = "slow: tests/all"]
fn thousands_of_slow_connections_block_no_login_and_cause_no_election() {
    allow_files(DRIPS as u64 + 1_000);
    let cluster = Cluster::setup().real_hashes().start(3);
    let before = cluster.leader();
    let follower =
        cluster.node_ids().into_iter().find(|node_id| *node_id != before.node_id).unwrap();
    let servers = [before.node_id, follower].map(|node_id| cluster.address(node_id));
    let enough = AtomicBool::new(false);
    let made = AtomicUsize::new(0);
    std::thread::scope(|scope| {
        let _until_the_end = SetOnDrop(&enough);
        scope.spawn(|| drip(&cluster, &servers, &enough, &made));
        wait_until(Duration::from_secs(60), "all of them have connected", || {
            (made.load(Ordering::Relaxed) >= DRIPS).then_some(())
        });
        let alice = cluster.person("alice");
        alice.register();
        let laptop = cluster.person("alice").elsewhere("laptop").known();
        let output = laptop.run(&["--send", "alice"], &["a note to myself"]);
        assert!(output.status.success(), "{}", texts(&output).1);
        let again = made.load(Ordering::Relaxed);
        wait_until(Duration::from_secs(60), "they are sent away and come back", || {
            (made.load(Ordering::Relaxed) >= again + DRIPS).then_some(())
        });
    });
    let after = cluster.leader();
    assert_eq!((after.node_id, after.term), (before.node_id, before.term), "somebody was elected");
}

/// Clients that guess passwords at the same time, as fast as they get answers.
const GUESSERS: u8 = 40;

/// Guesses passwords for many names until `enough` is set. Counts the guesses that were refused,
/// and those that were told to retry.
fn guess(from: Ipv4Addr, to: SocketAddr, enough: &AtomicBool, counts: &[AtomicUsize; 2]) {
    for n in 0_u64.. {
        if enough.load(Ordering::Relaxed) {
            return;
        }
        let Ok(stream) = connect_from(from, to) else { continue };
        let Ok(mut raw) = Raw::over(stream, DeviceId([9; 16])) else { continue };
        raw.hello(true);
        let name = format!("guess{n}");
        let password = "guessed".to_owned();
        if raw
            .try_send(&Request::Login(Credentials {
                name,
                password,
                key: None,
                invite: String::new(),
                factor: Default::default(),
            }))
            .is_err()
        {
            continue;
        }
        while let Ok(printed) = raw.try_receive() {
            match printed {
                Reply::Welcome(_) | Reply::Cluster(_) => continue,
                Reply::SessionRefused { .. } => counts[0].fetch_add(1, Ordering::Relaxed),
                _ => counts[1].fetch_add(1, Ordering::Relaxed),
            };
            break;
        }
    }
}

/// While many addresses guess passwords without a pause, a user with the right password logs in
/// from another address, and there is no election.
#[test]
#[ignore = "slow: tests/all"]
fn password_guessing_blocks_no_login_and_causes_no_election() {
    let cluster = Cluster::setup().real_hashes().start(3);
    let before = cluster.leader();
    let follower =
        cluster.node_ids().into_iter().find(|node_id| *node_id != before.node_id).unwrap();
    let address = cluster.address(follower);
    cluster.person("alice").register();
    let enough = AtomicBool::new(false);
    let counts = Default::default();
    std::thread::scope(|scope| {
        let _until_the_end = SetOnDrop(&enough);
        for n in 0..GUESSERS {
            let from = cluster.elsewhere(n % 20);
            let enough = &enough;
            let counts = &counts;
            scope.spawn(move || guess(from, address, enough, counts));
        }
        let [refused, put_off] = &counts;
        wait_until(Duration::from_secs(60), "they are refused", || {
            let all = refused.load(Ordering::Relaxed) + put_off.load(Ordering::Relaxed);
            (all > usize::from(GUESSERS)).then_some(())
        });
        let mut alice = Raw::connect(address, DeviceId([1; 16]));
        alice.login("alice", "the password of alice");
        alice.resume(vec![]);
        let me = Target::User(alice.user);
        alice.say(me, 1, &["while they guess"]);
        alice.ack(1);
        let again = refused.load(Ordering::Relaxed);
        wait_until(Duration::from_secs(60), "they go on", || {
            (refused.load(Ordering::Relaxed) > again).then_some(())
        });
    });
    let after = cluster.leader();
    assert_eq!((after.node_id, after.term), (before.node_id, before.term), "somebody was elected");
}

/// Sets the flag when dropped, so also if the test fails.
struct SetOnDrop<'a>(&'a AtomicBool);

impl Drop for SetOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}
