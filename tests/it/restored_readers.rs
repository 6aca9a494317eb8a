//! After a restore, new messages get the numbers of lost ones. Readers miss none of them.

use crate::harness::{
    Cluster, Person, PrintedMessage, Stores, ends, over_every_store, texts, wait_until, watch,
};
use crate::irc::{self, add_token, socket::Irc};
use crate::links::{back_up, restore, trust};
use crate::shards::{Sharded, backups};
use std::time::{Duration, Instant};

const SOON: Duration = Duration::from_secs(30);

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_logger_prints_what_another_device_has_read_since_a_restore,
}

#[track_caller]
fn log(logger: &Person, count: usize) -> Vec<String> {
    let output = logger.run(&["--tail", "--all", "--json", "--count", &count.to_string()], &[]);
    ends(&output, 0);
    texts(&output).0.lines().map(|line| PrintedMessage::read(line).text).collect()
}

fn a_logger_prints_what_another_device_has_read_since_a_restore(stores: Stores) {
    let mut cluster = stores.setup().start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let desk = cluster.person("bob");
    let logger = cluster.person("bob").elsewhere("logger");
    // This one must take a new ID, because the restore loses a message of its own.
    let bot = cluster.person("bob").elsewhere("bot");
    desk.register();
    bot.register();
    alice.send("bob", &["kept"]);
    let unread = ["--tail", "--all", "--leave-unread", "--count", "1"];
    ends(&bot.run(&unread, &[]), 0);
    assert_eq!(log(&logger, 1), ["kept"]);
    let file = cluster.home().join("cluster.backup");
    cluster.done(&["backup", "create", "--out", file.to_str().unwrap()]);
    // More than one page of history.
    let lost = ["lost"; 600];
    alice.send("bob", &lost);
    assert_eq!(log(&logger, lost.len()), lost);
    assert_eq!(log(&bot, lost.len()), lost);
    bot.send("alice", &["lost, too"]);
    cluster.kill(1);
    assert!(cluster.node(1).restore(&file, &["--successor", "--move-aside"]).status.success());
    cluster.up(1);
    cluster.healthy();

    let read: Vec<_> = (0..700).map(|number| format!("read {number}")).collect();
    alice.send("bob", &read.iter().map(String::as_str).collect::<Vec<_>>());
    let tail = desk.tail();
    tail.wait_for(read.len(), SOON);
    tail.end();
    alice.send("bob", &["unread"]);
    let all = [&read[..], &["unread".to_owned()]].concat();
    // Other commands take the logger's device first, learn of the restore, and move its position.
    ends(&logger.command("devices", &[]), 0);
    ends(&logger.run(&["--tail", "--leave-unread", "--count", "1"], &[]), 0);
    assert_eq!(log(&logger, all.len()), all);
    // The first run ends among the reused numbers.
    assert_eq!(log(&bot, 2), all[..2]);
    assert_eq!(log(&bot, all.len() - 2), all[2..]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_logger_waits_for_the_only_server_that_has_the_restored_history() {
    let mut cluster = Sharded::start(&[1, 0, 0], 1);
    let alice = cluster.person("alice");
    let desk = cluster.person("bob");
    let logger = cluster.person("bob").elsewhere("logger");
    desk.register();
    alice.send("bob", &["kept"]);
    assert_eq!(log(&logger, 1), ["kept"]);
    let file = backups::whole(&cluster, 1, "cluster.backup");
    alice.send("bob", &["lost"]);
    assert_eq!(log(&logger, 1), ["lost"]);
    cluster.kill_all();
    backups::restore(&mut cluster, &file, &[], 0);
    cluster.up(1);
    cluster.node(2).start(&["--rejoin"]);
    cluster.node(3).start(&["--rejoin"]);
    wait_until(SOON, "three voters", || {
        let all = cluster.status();
        let voters = all.iter().filter(|node| node.reachable && node.json["voter"] == true);
        (voters.count() == 3).then_some(())
    });
    cluster.settled();
    // This message has the number of the lost one.
    alice.send("bob", &["new"]);
    ends(&desk.run(&["--tail", "--count", "1"], &[]), 0);
    // The logger learns of the restore, but does not look for its position yet.
    ends(&logger.command("devices", &[]), 0);
    cluster.kill(1);
    cluster.leader();

    let tail = logger.tail_with(&["--all", "--count", "1"]);
    // It says nothing while it waits. This is enough time for a few attempts.
    watch(Duration::from_secs(3), "the logger prints nothing", || match &tail.messages()[..] {
        [] => Ok(()),
        printed => Err(format!("{printed:?}")),
    });
    cluster.up(1);
    assert_eq!(Vec::from_iter(tail.ended(SOON).into_iter().map(|it| it.text)), ["new"]);
}

/// The other cluster delivers messages with times from before the restore: those that were lost,
/// and those that were written during the outage.
#[test]
#[ignore = "slow: tests/all"]
fn a_logger_prints_new_messages_among_old_ones_of_a_federated_cluster() {
    let mut west = Cluster::setup().named("west").start(1);
    let east = Cluster::setup().named("east").start(1);
    west.leader();
    east.leader();
    trust(&west, &east);
    trust(&east, &west);
    let desk = west.person("alice");
    let logger = west.person("alice").elsewhere("logger");
    let bob = east.person("bob");
    let carol = east.person("carol");
    desk.register();
    bob.send("alice@west", &["kept"]);
    carol.send("alice@west", &["kept"]);
    assert_eq!(log(&logger, 2), ["kept"; 2]);
    let backup = back_up(&west, "west.backup");
    let lost = ["lost"; 100];
    bob.send("alice@west", &lost);
    desk.send("bob@east", &["lost for good"]);
    desk.send("carol@east", &["lost for good"]);
    log(&logger, lost.len() + 2);
    let printed_at = Instant::now();
    west.kill(1);
    wait_until(SOON, "the outage outlasts the allowance for clock skew", || {
        (printed_at.elapsed() > Duration::from_secs(1)).then_some(())
    });
    carol.send("alice@west", &["during the outage"]);
    restore(&mut west, &backup);

    desk.send("bob@east", &["new"]);
    east.done(&["link", "trust", "west", "--fingerprint", &west.fingerprint()]);
    let tail = desk.tail();
    wait_until(SOON, "the desk reads what the east delivers", || {
        tail.messages().iter().any(|message| message.text == "during the outage").then_some(())
    });
    tail.end();
    // The lost messages follow a new one, so they cannot be told from new ones.
    let output = logger.run(&["--tail", "--all", "--json", "--count", "102"], &[]);
    let warnings = ends(&output, 0);
    assert!(warnings.contains("conversation carol@east may have changed places"), "{warnings}");
    let (printed, _) = texts(&output);
    let mut new: Vec<_> = printed.lines().map(|line| PrintedMessage::read(line).text).collect();
    new.retain(|text| text != "lost");
    new.sort();
    assert_eq!(new, ["during the outage", "new"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn an_irc_client_is_told_of_a_restore() {
    let mut cluster = Cluster::of(1);
    let address = format!("{}:6667", cluster.host(1));
    cluster.node(1).option("--irc", &address);
    cluster.up(1);
    cluster.healthy();
    let alice = cluster.person("alice");
    alice.register();
    let token = add_token(&alice.known(), &["phone"]);
    let file = cluster.home().join("cluster.backup");
    cluster.done(&["backup", "create", "--out", file.to_str().unwrap()]);
    let is_told = |cluster: &Cluster| {
        let mut client = Irc::log_in(irc::address(cluster, 1), "alice", &token, "");
        client.send("PING :end");
        client.until(":end").concat().contains("restored to an earlier state")
    };
    assert!(!is_told(&cluster));
    cluster.kill(1);
    assert!(cluster.node(1).restore(&file, &["--successor", "--move-aside"]).status.success());
    cluster.up(1);
    cluster.healthy();
    assert!(is_told(&cluster));
}
