//! Without a majority, known devices read what one server has, and write nothing.

use crate::edits::change;
use crate::harness::{
    Cluster, Flow, Person, PrintedMessage, Raw, Setup, Stores, Terminal, block_on,
    over_every_store, texts, wait_until,
};
use crate::offline::{SOON, config, start, until};
use crate::recover;
use crate::released::{Release, V0_3_0, per_release};
use crate::rooms::create;
use crate::support::slow_fsync;
use rustchat_chat::ids::{DeviceId, Seq, SeqRange};
use rustchat_chat::messages::Body;
use rustchat_client_core::{Client, ClientEvent, Connection, StartOptions};
use rustchat_net::security::Security;
use rustchat_wire::message::{Reply, Request};
use tempfile::NamedTempFile;
use tokio::sync::mpsc::Receiver;

over_every_store! {
    #[ignore = "slow: tests/all"]
    the_last_server_is_read_also_after_its_restart,
}

const BEHIND: &str = "which may be behind";
const RUNBOOK: &str = "the runbook is on the NAS";

/// Alice has written to Bob, and every server has that.
fn talk(cluster: &Cluster) -> (Person, Person) {
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    alice.send("bob", &[RUNBOOK]);
    cluster.same_state();
    (alice, bob)
}

/// The wall clock of all servers of a cluster.
struct Clock(NamedTempFile);

impl Clock {
    fn new() -> Self {
        Self(NamedTempFile::new().unwrap())
    }

    fn setup(&self) -> Setup {
        Cluster::setup()
            .variable("LD_PRELOAD", slow_fsync::clock().to_str().unwrap())
            .variable(slow_fsync::CLOCK, self.0.path().to_str().unwrap())
    }

    fn set_hours(&self, ahead: i64) {
        std::fs::write(self.0.path(), (ahead * 3600).to_string()).unwrap();
    }

    fn pass_idle_hours(&self, cluster: &Cluster, hours: i64) {
        let before = cluster.status_of(1).unwrap().applied;
        self.set_hours(hours);
        wait_until(SOON, "the idle log gets an entry", || {
            cluster.status_of(1).filter(|own| own.applied > before)
        });
        cluster.same_state();
    }
}

/// The time of the last applied entry. Unlike a login, this question adds no entry.
fn log_time_ms(session: &mut Raw) -> u64 {
    match session.ask(&Request::WatchPeople { since_ms: 0 }) {
        Ok(Reply::People { complete_ms: Some(time_ms), .. }) => time_ms,
        other => panic!("{other:?} instead of the directory"),
    }
}

fn leave_only_server_1(cluster: &mut Cluster) {
    cluster.kill(2);
    cluster.kill(3);
    let is_alone = || cluster.status_of(1).filter(|own| own.leader.is_none() && own.live == 1);
    wait_until(SOON, "server 1 has no leader", is_alone);
}

/// The texts that a search finds, and its standard error.
fn search(person: &Person, words: &[&str]) -> (Vec<String>, String) {
    let (out, err) = texts(&person.command("search", &[&["--json"], words].concat()));
    (out.lines().map(|line| PrintedMessage::read(line).text).collect(), err)
}

fn reader(cluster: &Cluster, person: &Person) -> (Client, Receiver<ClientEvent>) {
    start(cluster, person, &StartOptions::new().read_in_outage(true))
}

async fn ready(events: &mut Receiver<ClientEvent>) -> u32 {
    until(events, "a connection", |event| match event {
        ClientEvent::Connection(Connection::Ready { node_id, .. }) => Some(node_id.0),
        _ => None,
    })
    .await
}

/// Waits for an ordinary session. Until the election is over, the client may get read-only ones.
async fn may_write(client: &Client, events: &mut Receiver<ClientEvent>) {
    ready(events).await;
    while client.is_read_only() {
        ready(events).await;
    }
}

/// Waits until the client gives this reason for having no connection. It must not get one before.
/// Returns the warnings until then.
async fn waits(events: &mut Receiver<ClientEvent>, reason: &str) -> Vec<String> {
    let mut warnings = Vec::new();
    until(events, reason, |event| match event {
        ClientEvent::Connection(Connection::Waiting { why, .. }) => {
            why.contains(reason).then_some(())
        }
        ClientEvent::Connection(Connection::Ready { .. } | Connection::Failed(_)) => {
            panic!("{event:?} instead of {reason}")
        }
        ClientEvent::Warning(text) => {
            warnings.push(text);
            None
        }
        _ => None,
    })
    .await;
    warnings
}

fn the_last_server_is_read_also_after_its_restart(stores: Stores) {
    let mut cluster = stores.start(3);
    let (alice, bob) = talk(&cluster);
    create(&cluster, &["secret", "--private", "--owner", "alice"]);
    alice.send("#secret", &["the other runbook"]);
    cluster.same_state();
    leave_only_server_1(&mut cluster);
    let last_index = cluster.status_of(1).unwrap().last_index;
    let dead = cluster.address(2).to_string();
    for server in [&[][..], &["--server", &dead]] {
        let (found, err) = search(&bob, &[server, &["runbook"]].concat());
        assert!(found == [RUNBOOK] && err.contains(BEHIND), "{found:?} {err}");
        let (out, err) = texts(&alice.command("export", &["#secret"]));
        assert!(out.contains("the other runbook") && out.contains(BEHIND), "{out}");
        assert!(err.contains(BEHIND), "{err}");
        cluster.kill(1);
        cluster.up(1);
        wait_until(SOON, "server 1 is back", || {
            cluster.status_of(1).filter(|own| own.applied == last_index)
        });
    }
    let (out, err) = texts(&bob.run(&["--tail", "--count", "1", "--json"], &[]));
    assert!(PrintedMessage::read(&out).text == RUNBOOK && err.contains(BEHIND), "{out}{err}");
    assert_eq!(cluster.status_of(1).unwrap().last_index, last_index);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_tail_prints_what_it_can_and_gives_up_on_its_count() {
    let mut cluster = Cluster::start(3);
    let (_, bob) = talk(&cluster);
    leave_only_server_1(&mut cluster);
    let output = bob.run(&["--tail", "--json", "--count", "2", "--within", "10s"], &[]);
    let (out, err) = texts(&output);
    assert_eq!(output.status.code(), Some(75), "{err}");
    assert!(err.contains("--count was not reached"), "{err}");
    assert_eq!(PrintedMessage::read(&out).text, RUNBOOK);
}

#[test]
#[ignore = "slow: tests/all"]
fn messages_and_markers_go_out_once_when_the_majority_is_back() {
    let mut cluster = Cluster::start(3);
    let (alice, bob) = talk(&cluster);
    leave_only_server_1(&mut cluster);
    block_on(async {
        let (client, mut events) = reader(&cluster, &bob);
        let unread = until(&mut events, "the unread message", |event| match event {
            ClientEvent::Messages(run) => Some(run),
            _ => None,
        })
        .await;
        assert!(client.is_read_only());
        client.mark(unread.conversation, Seq(1), Seq(1));
        client.write("alice", Body::text("found it")).await.unwrap();
        let seqs = SeqRange::new(Seq(1), Seq(9));
        assert_eq!(client.history(unread.conversation, seqs, false).await.unwrap(), [unread]);
        assert_eq!(client.unfinished(), 1);
        cluster.up(2);
        may_write(&client, &mut events).await;
        let mut is_read = false;
        let mut is_sent = false;
        until(&mut events, "marker and message are committed", |event| {
            is_read |= matches!(event, ClientEvent::Marked(mark) if mark.read >= Seq(1));
            is_sent |= matches!(event, ClientEvent::Committed { first_seq: Seq(2), .. });
            (is_read && is_sent).then_some(())
        })
        .await;
        client.close().await;
    });
    let found = || Some(search(&alice, &["found"]).0).filter(|found| !found.is_empty());
    assert_eq!(wait_until(SOON, "alice has the answer", found), ["found it"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_failover_leads_to_no_read_only_session() {
    let mut cluster = Cluster::start(3);
    let (_, bob) = talk(&cluster);
    block_on(async {
        let (client, mut events) = reader(&cluster, &bob);
        let own = ready(&mut events).await;
        cluster.make_leader(own);
        cluster.kill(own);
        assert_ne!(ready(&mut events).await, own);
        assert!(!client.is_read_only());
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_new_device_is_told_that_it_cannot_log_in_and_loses_no_message() {
    let mut cluster = Cluster::start(3);
    let (_, bob) = talk(&cluster);
    leave_only_server_1(&mut cluster);
    let server = cluster.address(1).to_string();
    let on = |machine| cluster.person("alice").known().elsewhere(machine);
    let script = on("script").run(&["--server", &server, "--send", "bob", "--within", "5s"], &[]);
    assert_eq!(script.status.code(), Some(75));
    assert_eq!(texts(&script).1.matches("cannot log in without a majority").count(), 1);
    let write = |person: Person, options: &[&str], text: &str| {
        let chat = person.chat(&[&["--server", &server], options].concat());
        let mut screen = Terminal::run(person.home(), chat.get_args());
        screen.wait_for(SOON, "No majority (1 of 3 servers up): cannot log in");
        screen.keys(&format!("/msg bob {text}\r"));
        screen.wait_for(SOON, if options.is_empty() { "1 queued" } else { "waits here" });
        screen
    };
    let _laptop = write(on("laptop"), &[], "early one");
    let _plain = write(on("plain"), &["--plain"], "early two");
    let mut prompted = write(on("prompted").without_password(), &[], "early three");
    let mistaken = write(on("mistaken").with_password("not her password"), &[], "stranded");

    cluster.up(2);
    mistaken.wait_for(SOON, "unsent messages are saved here");
    prompted.wait_for(SOON, "Password for alice");
    prompted.keys("the password of alice\r");
    wait_until(SOON, "bob has them all", || (search(&bob, &["early"]).0.len() == 3).then_some(()));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_program_that_does_not_ask_for_it_waits_for_the_majority() {
    let mut cluster = Cluster::start(3);
    let (_, bob) = talk(&cluster);
    leave_only_server_1(&mut cluster);
    block_on(async {
        let (_client, mut events) = start(&cluster, &bob, &StartOptions::new());
        waits(&mut events, "no majority").await;
        waits(&mut events, "no majority").await;
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_that_is_cut_off_is_read_only_while_no_other_answers() {
    let mut cluster = Cluster::setup().proxied().start(3);
    let (alice, bob) = talk(&cluster);
    cluster.paths().part(&[1], 3, Flow::Cut);
    cluster.leader_among(&[2, 3]);
    wait_until(SOON, "1 is alone", || cluster.status_of(1).filter(|own| own.leader.is_none()));
    alice.send("bob", &["the runbook has moved"]);
    let alone = cluster.address(1).to_string();
    let current = || {
        let (found, err) = search(&bob, &["--server", &alone, "runbook"]);
        assert!(!err.contains(BEHIND), "{err}");
        (found.len() == 2).then_some(())
    };
    wait_until(SOON, "bob finds both", current);
    block_on(async {
        // This client has seen more than server 1.
        let mut config = config(&cluster, &bob);
        config.finding.security = Security::PLAIN;
        let options = StartOptions::new().read_in_outage(true);
        let (client, mut events) = Client::start_with(config, &options).unwrap();
        assert_ne!(ready(&mut events).await, 1);
        client.write("alice", Body::text("where to?")).await.unwrap();
        client.flushed().await;
        cluster.kill(2);
        cluster.kill(3);
        while ready(&mut events).await != 1 {}
        assert!(client.is_read_only());
        client.write("alice", Body::text("hello?")).await.unwrap();
        cluster.up(2);
        cluster.up(3);
        until(&mut events, "the client has left server 1", |event| {
            matches!(event, ClientEvent::Committed { first_seq: Seq(4), .. }).then_some(())
        })
        .await;
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_device_that_the_server_does_not_know_keeps_its_token() {
    let mut cluster = Cluster::start(3);
    talk(&cluster);
    cluster.kill(1);
    cluster.leader_among(&[2, 3]);
    let carol = cluster.person("carol");
    carol.register();
    cluster.kill_all();
    cluster.up(1);
    block_on(async {
        let mut config = config(&cluster, &carol);
        config.account.password = None;
        let options = StartOptions::new().read_in_outage(true);
        let (client, mut events) = Client::start_with(config, &options).unwrap();
        waits(&mut events, "cannot verify this device's login").await;
        cluster.up(2);
        may_write(&client, &mut events).await;
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn reading_ends_a_day_after_the_last_leader_but_not_after_an_idle_day() {
    let clock = Clock::new();
    let mut cluster = clock.setup().start(3);
    let (_, bob) = talk(&cluster);
    cluster.newest_format();
    let mut carol = Raw::connect(cluster.address(1), DeviceId([1; 16]));
    carol.register("carol", "the password of carol");
    carol.resume(vec![]);
    let later_ms = log_time_ms(&mut carol) + 29 * 3_600_000;
    clock.pass_idle_hours(&cluster, 30);
    // An entry still gets the old time if its follower trusts the clocks before the leader does.
    wait_until(SOON, "the log has the new time", || {
        (log_time_ms(&mut carol) > later_ms).then_some(())
    });
    drop(carol);
    leave_only_server_1(&mut cluster);
    cluster.signal(1, "TERM");
    cluster.node(1).ended(SOON);
    clock.set_hours(30 + 23);
    cluster.up(1);
    assert_eq!(search(&bob, &["runbook"]).0, [RUNBOOK]);
    for (hours, reason) in [(30 + 25, "no leader for 24 hours"), (1, "clock is behind its data")] {
        cluster.kill(1);
        clock.set_hours(hours);
        cluster.up(1);
        block_on(async {
            let (_client, mut events) = reader(&cluster, &bob);
            let mut warnings = Vec::new();
            // A warning follows its attempt, so only the third one shows that the second had none.
            for _ in 0..3 {
                warnings.extend(waits(&mut events, reason).await);
            }
            assert!(matches!(&warnings[..], [once] if once.contains(reason)), "{warnings:?}");
        });
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_reader_follows_a_recovery_and_does_not_return_to_old_or_lost_data() {
    let mut cluster = Cluster::start(3);
    let (_, bob) = talk(&cluster);
    leave_only_server_1(&mut cluster);
    block_on(async {
        let (client, mut events) = reader(&cluster, &bob);
        ready(&mut events).await;
        client.write("alice", Body::text("still there?")).await.unwrap();
        cluster.kill(1);
        let plan = recover::plan(&mut cluster, 1, "n1.plan");
        let id = recover::read(&plan)["cluster"].as_str().unwrap().to_owned();
        recover::recover(&mut cluster, 1, &plan, &id, 0);
        cluster.up(1);
        until(&mut events, "the message is committed", |event| {
            matches!(event, ClientEvent::Committed { first_seq: Seq(2), .. }).then_some(())
        })
        .await;
        cluster.kill(1);
        cluster.up(2);
        waits(&mut events, "this server has old data").await;
        cluster.kill(2);
        recover::new_disk(&mut cluster, 3);
        cluster.node(3).start(&["--rejoin"]);
        waits(&mut events, "no majority").await;
        waits(&mut events, "no majority").await;
    });
}

per_release!(earlier_releases_take_the_entry_of_an_idle_log_and_are_read_if_they_support_it);
fn earlier_releases_take_the_entry_of_an_idle_log_and_are_read_if_they_support_it(
    release: Release,
) {
    let clock = Clock::new();
    let mut cluster = clock.setup().of(3);
    cluster.node(2).runs_on(&release.program());
    cluster.node(3).runs_on(&release.program());
    cluster.start_all();
    cluster.make_leader(2);
    let (_, bob) = talk(&cluster);
    clock.pass_idle_hours(&cluster, 1);
    leave_only_server_1(&mut cluster);
    assert_eq!(search(&bob, &["runbook"]).0, [RUNBOOK], "{release}");
    cluster.kill(1);
    cluster.up(2);
    if release >= V0_3_0 {
        let (found, err) = search(&bob, &["runbook"]);
        assert!(found == [RUNBOOK] && err.contains(BEHIND), "{release}: {found:?} {err}");
        return;
    }
    block_on(async {
        let (_client, mut events) = reader(&cluster, &bob);
        waits(&mut events, "no majority").await;
        waits(&mut events, "no majority").await;
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn without_any_server_the_messages_on_this_machine_are_searched() {
    let mut cluster = Cluster::start(1);
    let (alice, bob) = talk(&cluster);
    let sent = alice.send("bob", &["the old runbook", "a wrong runbook", "Łódź"]);
    change(&alice, "bob", &["--edit", &sent[0].id], &["the **new** runbook"]);
    change(&alice, "bob", &["--delete", &sent[1].id], &[]);
    bob.send("alice", &["which runbook?"]);
    block_on(async {
        let (client, mut events) = start(&cluster, &bob, &StartOptions::new().recent(true));
        until(&mut events, "all messages", |event| {
            matches!(event, ClientEvent::Messages(run) if run.last_seq() == Seq(7)).then_some(())
        })
        .await;
        client.close().await;
    });
    cluster.kill_all();
    for (words, expected) in [
        (&["runbook"][..], &["which runbook?", "the **new** runbook", RUNBOOK][..]),
        (&["runbook", "from:Bob", "in:alice"], &["which runbook?"]),
        (&["--limit", "1", "from:alice", "after:1h"], &["Łódź"]),
        (&["\"new runbook\""], &["the **new** runbook"]),
        (&["LODZ"], &["Łódź"]),
        (&["old"], &[]),
        (&["runbook", "before:1h"], &[]),
    ] {
        let (found, err) = search(&bob, words);
        assert!(found == expected && err.contains("on this machine"), "{words:?}: {found:?} {err}");
    }
}
