//! The schedules of three servers, against services with faults.

use super::world::{ACCEPTED, FAILED, HANGS, Request, World, page, schedule, unread, urgent};
use crate::push::job::Priority;
use crate::push::lane::WIDTH;
use crate::push::takeover::servers_before;
use rand::RngExt;
use rustchat_chat::ids::{ConversationId, NodeId, Seq};
use rustchat_chat::push::{Due, Occasion, Status};
use rustchat_chat::scripts::seeds;
use rustchat_net::push::Answer;
use std::time::Duration;

fn throttled(seconds: u64) -> Answer {
    Answer::Throttled(Some(Duration::from_secs(seconds)))
}

#[test]
fn each_push_arrives_once_as_soon_as_any_server_reaches_the_service() {
    seeds(20, |rng| {
        let mut world = World::new();
        let count = rng.random_range(1..30);
        for number in 10..10 + count {
            let due = if rng.random() { urgent(1) } else { unread(0, 1) };
            world.set(number..number + 1, Some(due));
        }
        let faults = [(); 3].map(|()| if rng.random() { HANGS } else { (0, FAILED) });
        world.run(rng.random_range(0..60), |request| faults[request.rank]);
        let mut reaches: [bool; 3] = rng.random();
        reaches[rng.random_range(0..3)] = true;
        world.run(90, |Request { rank, .. }| {
            if reaches[rank] { (rng.random_range(0..800), ACCEPTED) } else { faults[rank] }
        });
        assert_eq!(world.accepted.len(), usize::from(count), "{faults:?} {reaches:?}");
        world.run(10, |request| panic!("{request:?}"));
        assert!(world.servers.iter().all(|server| server.failing(world.now()).is_empty()));
    });
}

#[test]
fn a_slow_leader_is_not_doubled_and_sends_urgent_ones_at_once() {
    let mut world = World::new();
    world.set(0..100, Some(unread(0, 1)));
    world.run(6, |_| (8000, ACCEPTED));
    assert_eq!(world.in_flight.len(), WIDTH);
    world.set(150..151, Some(urgent(1)));
    world.run(60, |_| (8000, ACCEPTED));
    assert_eq!(world.accepted.len(), 101);
    assert_eq!(world.accepted[&150].at_ms, 6000);
    assert!(world.requests.iter().all(|request| request.rank == 0));
}

#[test]
fn all_servers_keep_the_pause_that_a_service_asks_for() {
    let mut world = World::new();
    world.set(10..50, Some(unread(0, 1)));
    world.run(6, |_| (100, throttled(60)));
    world.set(150..151, Some(urgent(1)));
    world.run(59, |request| panic!("{request:?}"));
    world.run(5, |_| (100, ACCEPTED));
    assert_eq!(world.requests[WIDTH].device, 150);
    assert!(world.requests[WIDTH].at_ms < world.requests[WIDTH + 1].at_ms);
    assert_eq!(world.accepted.len(), 41);
}

#[test]
fn bad_endpoints_and_a_hanging_service_delay_nobody_else() {
    seeds(5, |rng| {
        for fault in [HANGS, (0, FAILED), (0, throttled(5)), (0, throttled(u64::MAX))] {
            let service = |request: Request| match request.device {
                100 => (0, ACCEPTED),
                200.. => HANGS,
                _ => fault,
            };
            let mut world = World::new();
            world.set(0..10, Some(urgent(1)));
            world.set(200..240, Some(urgent(1)));
            world.run(rng.random_range(1..30), service);
            let due_ms = world.now_ms + 5000;
            world.set(100..101, Some(unread(0, 1)));
            world.run(6, service);
            assert_eq!(world.accepted[&100].at_ms, due_ms, "{fault:?}");
        }
    });
}

#[test]
fn one_throttled_user_keeps_the_pause_and_holds_back_no_urgent_push_of_others() {
    for of_two_others in [ACCEPTED, FAILED, throttled(1)] {
        let service = |request: Request| match request.device {
            0 => (200, throttled(600)),
            1..10 => HANGS,
            10..12 if request.at_ms == 0 => (0, of_two_others),
            _ => (0, ACCEPTED),
        };
        let mut world = World::new();
        world.set(0..2, Some(urgent(1)));
        world.set(10..12, Some(urgent(1)));
        world.run(2, service);
        world.set(100..101, Some(urgent(1)));
        world.run(598, service);
        assert_eq!(world.accepted[&100].at_ms, 2000, "{of_two_others:?}");
        assert_eq!(world.requests.iter().filter(|request| request.device == 0).count(), 1);
    }
}

#[test]
fn only_throttling_lengthens_the_pause_after_throttling() {
    let mut world = World::new();
    world.servers[1..].fill_with(|| schedule("other.example"));
    world.set(10..13, Some(urgent(1)));
    world.run(120, |_| (0, FAILED));
    world.requests.clear();
    world.run(60, |_| (0, Answer::Throttled(None)));
    let own = world.requests.iter().filter(|request| request.device == 10);
    let times: Vec<_> = own.map(|request| request.at_ms).collect();
    let pauses: Vec<_> = times.windows(2).map(|pair| (pair[1] - pair[0]) / 1000).collect();
    assert_eq!(pauses, [5, 10, 20]);
}

#[test]
fn a_follower_leaves_the_pushes_of_a_lost_leader_to_the_next_one() {
    let [lower, own, higher, leader] = [1, 2, 3, 4].map(NodeId);
    let all = [lower, higher, leader].into();
    assert_eq!(servers_before(own, leader, &all), Some(vec![leader, lower]));
    assert_eq!(servers_before(own, leader, &[lower, higher].into()), None);
}

#[test]
fn a_failing_service_is_not_flooded() {
    let mut world = World::new();
    world.set(10..110, Some(unread(0, 1)));
    world.run(60, |_| (0, FAILED));
    assert!(world.requests.len() < 3 * (WIDTH + 10), "{}", world.requests.len());
    assert_eq!(world.servers[0].failing(world.now()).len(), 1);
}

#[test]
fn the_last_server_gets_its_turn_although_the_rounds_advance() {
    let mut world = World::new();
    world.servers[1] = schedule("other.example");
    for round in 1..30 {
        world.set(10..11, world.accepted.is_empty().then(|| urgent(round)));
        world.run(1, |request| if request.rank == 0 { HANGS } else { (0, ACCEPTED) });
    }
    assert!(matches!(world.accepted[&10], Request { rank: 2, at_ms: ..11_000, .. }));
}

#[test]
fn an_urgent_message_that_arrived_during_a_failed_request_does_not_prevent_a_takeover() {
    let mut world = World::new();
    world.set(10..11, Some(urgent(1)));
    world.run(10, |_| HANGS);
    world.finish_requests();
    world.set_all(10..11, &[1, 2].map(|seq| (Priority::FirstPage, page(seq, 1))));
    world.run(2, |request| if request.rank == 0 { HANGS } else { (0, ACCEPTED) });
    assert_eq!(world.accepted[&10].rank, 1);
}

#[test]
fn first_pages_go_first_even_after_throttling_and_drills_go_last() {
    let mut world = World::new();
    world.set(20..23, Some(urgent(1)));
    world.run(10, |_| (0, Answer::Throttled(None)));
    world.set_all(10..11, &[(Priority::DrillRepeat, urgent(2))]);
    world.set_all(11..12, &[(Priority::Drill, urgent(1))]);
    world.set(12..13, Some(unread(0, 1)));
    world.set_all(13..14, &[(Priority::Repeat, urgent(2))]);
    world.requests.clear();
    world.run(30, |_| (0, ACCEPTED));
    let order: Vec<_> = world.requests.iter().map(|request| request.device).collect();
    assert_eq!(order, [20, 21, 22, 13, 12, 11, 10]);
}

#[test]
fn a_storm_is_paced_and_its_last_page_is_sent_by_a_server_that_can() {
    for sender in 0..3 {
        let service = |it: Request| (0, if it.rank == sender { ACCEPTED } else { FAILED });
        let mut world = World::new();
        for seq in 1..=100 {
            world.set(10..11, Some(page(seq, 1)));
            world.run(1, service);
        }
        let sent = world.requests.iter().filter(|request| request.rank == sender).count();
        assert!((4..=7).contains(&sent) && world.requests.len() <= 21, "{:?}", world.requests);
        world.run(45, service);
        assert!(world.accepted.contains_key(&10));
    }
}

#[test]
fn a_storm_of_cautions_is_neither_a_flood_nor_postponed() {
    let mut world = World::new();
    for seq in (1..=100).map(Seq) {
        let occasion = Occasion::Caution { conversation: ConversationId(1), seq };
        world.set(10..11, Some(Due { occasion, ..unread(0, 0) }));
        world.run(1, |_| (0, ACCEPTED));
    }
    assert_eq!(world.requests.len(), 3);
}

#[test]
fn staggered_rounds_repeat_once_per_interval_and_delay_no_new_page() {
    let mut world = World::new();
    for step in 0..30 {
        world.set_all(10..11, &[(Priority::Repeat, page(step % 12, 2))]);
        world.run(10, |_| (0, ACCEPTED));
    }
    assert_eq!(world.requests.len(), 3);
    world.set(10..11, Some(page(99, 1)));
    world.run(1, |_| (0, ACCEPTED));
    assert_eq!(world.requests.len(), 4);
}

#[test]
fn a_refused_token_is_final_only_after_every_server_has_tried() {
    let ranks = |others| {
        let mut world = World::new();
        world.servers[1..].fill_with(|| schedule(others));
        world.set(10..11, Some(unread(0, 1)));
        world.run(120, |_| (0, Answer::Final(Status::Rejected(403))));
        world.requests.iter().map(|request| request.rank).collect::<Vec<_>>()
    };
    assert_eq!(ranks("*.example"), [0, 1, 2]);
    assert_eq!(ranks("other.example"), [0, 0]);
}

#[test]
fn only_reading_begins_the_delay_anew() {
    let mut world = World::new();
    for seq in 1..=6 {
        world.set(10..11, Some(unread(seq - 1, seq)));
        world.set(11..12, Some(unread(0, seq)));
        world.run(1, |_| (0, ACCEPTED));
    }
    assert!(matches!(world.requests[..], [Request { device: 11, at_ms: 5000, .. }]));
}

#[test]
fn the_gap_counts_from_the_last_push_unless_that_is_in_the_future() {
    let mut world = World { now_ms: 20_000, ..World::new() };
    world.set(10..11, Some(Due { last_ms: 1000, gap_ms: 30_000, ..unread(1, 2) }));
    world.set(11..12, Some(Due { last_ms: u64::MAX, gap_ms: 30_000, ..unread(1, 2) }));
    world.run(31, |_| (0, ACCEPTED));
    assert_eq!([10, 11].map(|device| world.accepted[&device].at_ms), [31_000, 50_000]);
}
