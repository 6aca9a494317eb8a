//! The schedules of three servers, against services with faults.

use crate::push::config::PushConfig;
use crate::push::job::Job;
use crate::push::lane::WIDTH;
use crate::push::schedule::{Backlog, Schedule};
use crate::push::takeover::{ASK_INTERVAL, servers_before};
use rand::Rng;
use rustchat_chat::ids::{ConversationId, NodeId, Seq};
use rustchat_chat::push::{Due, Occasion, Status};
use rustchat_chat::scripts::{device, seeds, user};
use rustchat_net::push::{Answer, Host, Hosts};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;
use tokio::time::Instant;

const ROOM: ConversationId = ConversationId(1);
const ACCEPTED: Answer = Answer::Final(Status::Accepted);
const FAILED: Answer = Answer::Failed(String::new());
const HANGS: (u64, Answer) = (10_000, FAILED);

fn unread(after: u64, upto: u64) -> Due {
    let occasion = Occasion::Unread { conversation: ROOM, upto: Seq(upto) };
    Due { occasion, after: Seq(after), only: None, since_ms: 0, last_ms: 0, gap_ms: 0 }
}

fn urgent(round: u32) -> Due {
    Due { occasion: Occasion::Urgent { conversation: ROOM, seq: Seq(1), round }, ..unread(0, 0) }
}

fn throttled(seconds: u64) -> Answer {
    Answer::Throttled(Some(Duration::from_secs(seconds)))
}

fn schedule(host: &str) -> Schedule {
    Schedule::new(PushConfig { hosts: Hosts::parse([host]).unwrap(), ..PushConfig::default() })
}

#[derive(Clone, Copy, Debug)]
struct Request {
    rank: usize,
    device: u8,
    at_ms: u64,
}

/// The devices below 10 are of one user, and those from 200 on are at a second host.
struct World {
    servers: [Schedule; 3],
    begin: Instant,
    now_ms: u64,
    in_flight: Vec<(u64, Request, Job, Answer)>,
    requests: Vec<Request>,
    accepted: BTreeMap<u8, Request>,
}

impl World {
    fn new() -> Self {
        Self {
            servers: ["*.example"; 3].map(schedule),
            begin: Instant::now(),
            now_ms: 0,
            in_flight: Vec::new(),
            requests: Vec::new(),
            accepted: BTreeMap::new(),
        }
    }

    fn now(&self) -> Instant {
        self.begin + Duration::from_millis(self.now_ms)
    }

    fn set(&mut self, devices: Range<u8>, due: Option<Due>) {
        let now = self.now();
        for number in devices {
            for server in &mut self.servers {
                let host = Host::of(&format!("https://h{}.example", number / 200)).unwrap();
                let user = user(number.max(9).into());
                let backlog =
                    due.clone().map(|due| Backlog { user, host, since_ms: 1, due: vec![due] });
                server.on_backlog(device(number), backlog, now, self.now_ms);
            }
        }
    }

    /// `service` gives each request's time in milliseconds, and its answer.
    fn run(&mut self, seconds: u64, mut service: impl FnMut(Request) -> (u64, Answer)) {
        for _ in 0..10 * seconds {
            self.finish_requests();
            let now = self.now();
            for rank in 0..3 {
                if rank > 0 && u128::from(self.now_ms).is_multiple_of(ASK_INTERVAL.as_millis()) {
                    let asked = self.servers[rank].overdue(rank as u32, now).collect();
                    let ceded = self.servers[..rank]
                        .iter_mut()
                        .fold(asked, |asked, it| it.cede(asked, now));
                    self.servers[rank].on_ceded(&ceded, now);
                }
                for job in self.servers[rank].start(rank as u32, now) {
                    let request = Request { rank, device: job.device.0[0], at_ms: self.now_ms };
                    let (time_ms, answer) = service(request);
                    self.requests.push(request);
                    self.in_flight.push((self.now_ms + time_ms, request, job, answer));
                }
            }
            self.now_ms += 100;
        }
    }

    fn finish_requests(&mut self) {
        let now = self.now();
        let ended: Vec<_> =
            self.in_flight.extract_if(.., |(end_ms, ..)| *end_ms <= self.now_ms).collect();
        for (_, request, job, answer) in ended {
            let later = 2 - request.rank as u32;
            let answer = self.servers[request.rank].doubt(&job, answer, later, now);
            self.servers[request.rank].on_answer(&job, &answer, now);
            self.servers[request.rank].on_done(&job);
            if answer == ACCEPTED {
                let first = self.accepted.insert(request.device, request);
                assert!(first.is_none(), "{request:?} repeats {first:?}");
            }
            if matches!(answer, Answer::Final(_)) || self.accepted.contains_key(&request.device) {
                self.set(request.device..request.device + 1, None);
            }
        }
    }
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
        world.run(rng.random_range(0..60), |request| faults[request.rank].clone());
        let mut reaches: [bool; 3] = rng.random();
        reaches[rng.random_range(0..3)] = true;
        world.run(90, |Request { rank, .. }| {
            if reaches[rank] { (rng.random_range(0..800), ACCEPTED) } else { faults[rank].clone() }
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
                _ => fault.clone(),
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
            10..12 if request.at_ms == 0 => (0, of_two_others.clone()),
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
    let occasion = Occasion::Urgent { conversation: ROOM, seq: Seq(2), round: 1 };
    let due = vec![urgent(1), Due { occasion, ..urgent(1) }];
    let host = Host::of("https://h0.example").unwrap();
    let backlog = Backlog { user: user(10), host, since_ms: 1, due };
    let now = world.now();
    world.servers[0].on_backlog(device(10), Some(backlog), now, world.now_ms);
    world.run(2, |request| if request.rank == 0 { HANGS } else { (0, ACCEPTED) });
    assert_eq!(world.accepted[&10].rank, 1);
}

#[test]
fn a_repeat_does_not_overtake_an_urgent_push_that_has_waited_longer() {
    let mut world = World::new();
    let occasion = Occasion::Urgent { conversation: ROOM, seq: Seq(2), round: 1 };
    let waiting = Due { occasion, ..urgent(1) };
    world.set(10..11, Some(waiting.clone()));
    let host = Host::of("https://h0.example").unwrap();
    let backlog = Backlog { user: user(10), host, since_ms: 1, due: vec![urgent(2), waiting] };
    let later = world.now() + Duration::from_secs(1);
    world.servers[0].on_backlog(device(10), Some(backlog), later, 1000);
    assert_eq!(world.servers[0].start(0, later)[0].due.occasion, occasion);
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
