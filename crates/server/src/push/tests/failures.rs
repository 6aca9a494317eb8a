//! Which errors count as a service's fault, and which pages count as delayed.

use super::world::{ACCEPTED, FAILED, HANGS, World, unread, urgent};
use rustchat_chat::push::Status;
use rustchat_net::push::{Answer, Failure};

const REJECTED: Answer = Answer::Final(Status::Rejected(403));

/// Each user, from 10 on, has had a push.
fn working(users: u16) -> World {
    let mut world = World::new();
    world.set(10..10 + users, Some(urgent(1)));
    world.run(1, |_| (0, ACCEPTED));
    world.requests.clear();
    world
}

#[test]
fn a_service_is_at_fault_if_it_fails_several_users_or_all() {
    for (users, affected, answer, is_reported) in [
        (9, 3, REJECTED, true),
        (9, 3, FAILED, true),
        (2, 2, REJECTED, true),
        (1, 1, FAILED, true),
        (9, 1, Answer::Failed(Failure::Unreachable), true),
        (2, 1, REJECTED, false),
        (2, 1, FAILED, false),
        (2, 1, Answer::Throttled(None), false),
        (1, 1, Answer::Absent, false),
        (9, 3, Answer::Absent, false),
    ] {
        let mut world = working(users);
        world.set(10..10 + affected, Some(urgent(1)));
        world.run(60, |_| (0, answer));
        assert_eq!(!world.reasons().is_empty(), is_reported, "{affected} of {users}: {answer:?}");
    }
}

#[test]
fn rejections_stay_reported_on_all_servers_until_a_push_is_accepted() {
    let mut world = working(5);
    world.set(10..14, Some(urgent(1)));
    world.run(3600, |_| (0, REJECTED));
    assert_eq!(world.servers[0].devices().count(), 0);
    assert_eq!(world.reasons(), ["Final(Rejected(403))"; 3]);
    world.set(10..11, Some(urgent(1)));
    world.run(1, |_| (0, ACCEPTED));
    assert_eq!(world.reasons(), [""; 0]);
}

#[test]
fn one_failing_phone_gets_a_long_backoff_which_a_new_page_ends() {
    for (answer, most) in [(Answer::Absent, 4), (FAILED, 36)] {
        let mut world = working(2);
        world.set(10..11, Some(unread(0, 1)));
        world.run(3600, |_| (0, answer));
        assert!(world.requests.len() <= most, "{answer:?}: {}", world.requests.len());
        world.set(10..11, Some(urgent(1)));
        world.run(1, |_| (0, ACCEPTED));
        assert!(world.accepted.contains_key(&10));
    }
}

#[test]
fn pages_are_delayed_by_errors_but_not_by_a_moving_queue() {
    for outcome in
        [HANGS, (0, FAILED), (0, REJECTED), (0, Answer::Throttled(None)), (900, ACCEPTED)]
    {
        let mut world = World::new();
        world.set(10..190, Some(urgent(1)));
        world.run(2, |_| outcome);
        let expected = if outcome.1 == ACCEPTED { 0 } else { 180 };
        assert_eq!(world.servers[0].delayed(world.now()).count(), expected, "{outcome:?}");
    }
}
