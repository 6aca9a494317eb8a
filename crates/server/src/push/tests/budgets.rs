//! The schedules against a model of ntfy's limits.

use super::world::{ACCEPTED, Request, World, page, unread, urgent};
use crate::push::job::Priority;
use rustchat_net::push::{Answer, Failure};

fn ntfy_at(host: &'static str) -> World {
    World { host, is_ntfy: true, ..World::new() }
}

/// The default rate limit and a daily quota, both shared by all servers.
fn limits(mut quota: u32) -> impl FnMut(Request) -> (u64, Answer) {
    let mut full_ms = 0;
    move |Request { at_ms, .. }| {
        if full_ms > at_ms + 59 * 5000 {
            return (0, Answer::Throttled(None));
        }
        full_ms = at_ms.max(full_ms) + 5000;
        let Some(rest) = quota.checked_sub(1) else {
            return (0, Answer::Failed(Failure::QuotaExhausted));
        };
        quota = rest;
        (0, ACCEPTED)
    }
}

#[track_caller]
fn pages_twenty_at_once(world: &mut World, service: impl FnMut(Request) -> (u64, Answer)) {
    world.set(10..30, Some(page(2, 1)));
    world.run(1, service);
    assert_eq!(world.accepted.range(10..30).count(), 20);
}

#[test]
fn other_pushes_leave_requests_for_an_emergency() {
    for host in ["ntfy.sh", "own.example"] {
        for due in [
            (Priority::Repeat, urgent(2)),
            (Priority::Ordinary, unread(0, 1)),
            (Priority::Drill, urgent(1)),
        ] {
            let mut world = ntfy_at(host);
            let mut service = limits(250);
            world.set_all(100..198, &[due]);
            world.run(10, &mut service);
            assert!(world.reasons()[0].contains("rate limit"));
            pages_twenty_at_once(&mut world, &mut service);
            world.run(450, &mut service);
            assert_eq!([world.accepted.len(), world.requests.len()], [118; 2]);
            assert_eq!(world.reasons(), [""; 0]);
        }
    }
}

#[test]
fn repeats_leave_quota_for_an_emergency_and_resume_on_the_next_day() {
    let mut world = ntfy_at("ntfy.sh");
    let mut service = limits(250);
    for round in 1..=15 {
        world.set_all(100..120, &[(Priority::Repeat, urgent(round))]);
        world.run(120, &mut service);
    }
    assert_eq!(world.requests.len(), 150);
    assert!(world.reasons()[0].contains("daily quota"));
    pages_twenty_at_once(&mut world, service);
    world.servers[0].expire(86_400_000);
    world.run(60, limits(250));
    assert_eq!(world.accepted.len(), 40);
}

#[test]
fn a_service_without_limits_is_not_held_back() {
    for priority in [Priority::FirstPage, Priority::Drill] {
        for (mut world, count) in [
            (World::new(), 100),
            (ntfy_at("own.example"), 1000),
            (ntfy_at("unlimited.example"), 100),
        ] {
            world.set_all(1000..1000 + count, &[(priority, urgent(1))]);
            world.run(8, |_| (0, ACCEPTED));
            assert_eq!(world.accepted.len(), usize::from(count), "{}", world.host);
        }
    }
}

#[test]
fn the_reserve_returns_after_a_large_drill_has_found_the_limit() {
    let mut world = ntfy_at("own.example");
    let mut service = limits(u32::MAX);
    world.set_all(1000..1300, &[(Priority::Drill, urgent(1))]);
    world.run(2, &mut service);
    world.set(50..51, Some(page(2, 1)));
    world.run(5, &mut service);
    assert!(world.accepted.contains_key(&50));
    world.run(120, &mut service);
    pages_twenty_at_once(&mut world, service);
}

#[test]
fn a_server_whose_quota_is_exhausted_says_so_and_cedes() {
    let mut world = ntfy_at("ntfy.sh");
    let mut services = [0, 250, 250].map(limits);
    world.set(10..11, Some(urgent(1)));
    world.run(7, |request| services[request.rank](request));
    assert_eq!(world.accepted[&10].rank, 1);
    assert!(world.reasons()[0].contains("quota"));
}
