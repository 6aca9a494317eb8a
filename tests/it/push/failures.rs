//! Pushes survive what messages survive.

use super::{Answer, Device, PushService, SOON, single, stays_at};
use crate::harness::{Cluster, Stores, ends, over_every_store, wait_until};
use crate::shards::Sharded;
use crate::support::listener::{Listener, Port};
use rustchat_chat::command::Attribute;
use rustchat_chat::push::Cause;
use rustchat_wire::message::{PushState, Reply};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_restart_continues_and_a_restore_starts_paused,
}

#[test]
#[ignore = "slow: tests/all"]
fn a_killed_leader_loses_no_push_and_no_round_and_only_those_in_flight_repeat() {
    let services: [_; 3] = std::array::from_fn(|_| PushService::start());
    let [working, holding, hanging] = &services;
    // The delay leaves time to kill the leader before a push.
    let setup = Cluster::setup().option("--push-delay", "2s").option("--urgent-interval", "2s");
    let mut cluster = PushService::all_serve(&services, setup).start(3);
    cluster.newest_format();
    let leader = cluster.healthy().node_id;
    let [mut alice, mut bob, mut carol, mut awake, mut asleep] =
        ["alice", "bob", "carol", "awake", "asleep"]
            .map(|name| Device::register(&cluster, leader % 3 + 1, name));
    let [reported, unsent, of_awake, of_asleep] =
        [&mut bob, &mut carol, &mut awake, &mut asleep].map(|it| working.subscribe_on(it));
    let [in_flight, lost] =
        [holding, hanging].map(|it| it.subscribe(&cluster, &cluster.person("bob")));
    let ops = alice.create("ops", &mut [&mut awake, &mut asleep]);
    holding.answers(Answer::Hold);
    hanging.answers(Answer::Hang);

    let seq = alice.say(ops, "[!urgent] @awake @asleep the site is down");
    let first = of_awake.wait_for_text("the site is down");
    assert!(first.title().starts_with("URGENT: ") && first.receipt().is_some(), "{first:?}");
    alice.tell(&bob, "before the kill");
    in_flight.wait_for(1);
    lost.wait_for_attempts(1);
    bob.wait_for_subscriptions(|all| all.iter().any(|it| it.accepted_ms > 0));
    alice.tell(&carol, "just before the kill");
    cluster.kill(leader);
    holding.answers(Answer::Accept);
    hanging.answers(Answer::Accept);

    // The first of these may repeat a round of the old leader.
    of_awake.wait_for(of_awake.pushes().len() + 2);
    awake.set(Attribute::Acknowledge { conversation: ops, seq }).unwrap();
    // A push that was on its way has arrived by the round after the next.
    of_asleep.wait_for(of_asleep.pushes().len() + 2);
    let rounds = of_awake.pushes().len();
    of_asleep.wait_for(of_asleep.pushes().len() + 1);
    unsent.wait_for_text("just before the kill");
    lost.wait_for_text("before the kill");
    in_flight.wait_for(2);
    stays_at(&[(&reported, 1), (&unsent, 1), (&lost, 1), (&in_flight, 2), (&of_awake, rounds)]);
    asleep.say(ops, "ack");
    cluster.same_state();
}

#[test]
#[ignore = "slow: tests/all"]
fn a_follower_sends_if_only_the_leader_has_no_way_out() {
    let service = PushService::start();
    let was_asked = Arc::new(AtomicBool::new(false));
    let asked = Arc::clone(&was_asked);
    let broken_proxy =
        Listener::start(Port::anywhere(), move |_| asked.store(true, Ordering::SeqCst));
    let mut cluster = service.serves(Cluster::setup()).of(3);
    cluster.node(1).option("--https-proxy", &format!("http://{}", broken_proxy.address()));
    cluster.start_all();
    cluster.newest_format();
    cluster.make_leader(1);
    let [mut alice, mut bob] = ["alice", "bob"].map(|name| Device::register(&cluster, 1, name));
    let phone = service.subscribe_on(&mut bob);
    alice.tell(&bob, "the uplink is down");
    phone.wait_for_text("the uplink is down");
    bob.wait_for_subscriptions(|all| all[0].accepted_ms > 0);
    alice.tell(&bob, "[!urgent] and stays down");
    phone.wait_for_text("and stays down");
    assert!(was_asked.load(Ordering::SeqCst));
}

#[test]
#[ignore = "slow: tests/all"]
fn an_urgent_message_does_not_repeat_without_a_majority() {
    let service = PushService::start();
    let mut cluster = service.serves(Cluster::setup()).option("--urgent-interval", "1s").start(3);
    cluster.newest_format();
    cluster.make_leader(1);
    let [mut alice, mut bob] = ["alice", "bob"].map(|name| Device::register(&cluster, 1, name));
    let phone = service.subscribe_on(&mut bob);
    // The request stays in flight, so that no other begins during the kills.
    service.answers(Answer::Hold);
    alice.tell(&bob, "[!urgent] two sites are failing");
    phone.wait_for(1);
    cluster.kill(2);
    cluster.kill(3);
    service.answers(Answer::Accept);
    let before = phone.pushes().len();
    stays_at(&[(&phone, before)]);
    cluster.up(2);
    phone.wait_for(before + 2);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_push_has_no_text_while_its_holder_is_down() {
    let service = PushService::start();
    let mut cluster = Sharded::start_with(service.serves(Cluster::setup()), &[1, 0, 0], 1, &[]);
    cluster.newest_format();
    let [mut alice, mut bob] = ["alice", "bob"].map(|name| Device::register(&cluster, 2, name));
    let phone = service.subscribe_on(&mut bob);
    service.answers(Answer::Hang);
    alice.tell(&bob, "on one disk");
    assert!(phone.wait_for_attempts(1)[0].body().contains("on one disk"));
    // The others have the text in memory until they stop.
    cluster.kill(1);
    cluster.stop_and_dump_all();
    service.answers(Answer::Accept);
    cluster.up(2);
    cluster.up(3);
    let push = phone.wait_for(1).remove(0);
    assert!(!push.body().is_empty() && !push.text.contains("on one disk"), "{push:?}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_sender_sees_a_hanging_page_and_status_names_a_rejecting_service() {
    let service = PushService::start();
    let cluster = single(service.serves(Cluster::setup()));
    let mut alice = Device::register_with_details(&cluster, 1, "alice");
    let mut bob = Device::register(&cluster, 1, "bob");
    let phone = service.subscribe_on(&mut bob);
    service.answers(Answer::Hang);
    alice.tell(&bob, "[!urgent] the site is down");
    alice.raw.until("the delay", |reply| {
        let Reply::Details(details) = reply else { return None };
        (details.urgent.first()?.unreached.first()?.cause == Cause::PushDelayed.code())
            .then_some(())
    });

    service.answers(Answer::Status(403));
    bob.wait_for_subscriptions(|all| all[0].rejection == 403);
    let problem = format!("{}: it answers 403 Forbidden", service.host());
    let is_reported =
        || String::from_utf8_lossy(&cluster.rustchat(&["status"]).stdout).contains(&problem);
    wait_until(SOON, "status names the service", || is_reported().then_some(()));
    service.answers(Answer::Accept);
    alice.tell(&bob, "[!urgent] it is still down");
    phone.wait_for_text("still down");
    wait_until(SOON, "the service has recovered", || (!is_reported()).then_some(()));
}

fn a_restart_continues_and_a_restore_starts_paused(stores: Stores) {
    let service = PushService::start();
    let mut cluster = single(service.serves(stores.setup()));
    let [mut alice, mut bob, mut carol, mut dave] =
        ["alice", "bob", "carol", "dave"].map(|name| Device::register(&cluster, 1, name));
    let [sent, unread, urgent] =
        [&mut bob, &mut carol, &mut dave].map(|it| service.subscribe_on(it));
    alice.tell(&bob, "is sent");
    bob.wait_for_subscriptions(|all| all[0].accepted_ms > 0);
    service.answers(Answer::Hang);
    alice.tell(&carol, "is due");
    alice.tell(&dave, "[!urgent] is open");
    unread.wait_for_attempts(1);
    urgent.wait_for_attempts(1);
    cluster.done(&["backup", "create", "--out", "due.backup"]);
    // After an orderly stop, the state comes from the rows and not from the log.
    cluster.signal(1, "TERM");
    assert!(cluster.node(1).ended(SOON).success());
    service.answers(Answer::Accept);
    cluster.up(1);
    unread.wait_for_text("is due");
    urgent.wait_for_text("is open");

    cluster.kill(1);
    ends(&cluster.node(1).restore("due.backup", &["--move-aside"]), 0);
    cluster.up(1);
    cluster.leader();
    let mut erin = Device::register(&cluster, 1, "erin");
    assert_eq!(erin.push_info().state, PushState::Paused);
    erin.tell(&carol, "during the trial");
    stays_at(&[(&sent, 1), (&unread, 1), (&urgent, 1)]);
    cluster.done(&["push", "resume"]);
    erin.tell(&bob, "in earnest");
    sent.wait_for_text("in earnest");
    stays_at(&[(&sent, 2), (&unread, 1), (&urgent, 1)]);
}
