//! Runs the schedules of three servers in simulated time.

use crate::push::config::PushConfig;
use crate::push::health::Subscriber;
use crate::push::job::{Job, Priority};
use crate::push::schedule::{Backlog, Schedule};
use crate::push::takeover::ASK_INTERVAL;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq};
use rustchat_chat::push::{Due, Occasion, Status};
use rustchat_chat::scripts::user;
use rustchat_net::push::{Answer, Failure, Host, Hosts, Reply};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;
use tokio::time::Instant;

const ROOM: ConversationId = ConversationId(1);
pub(super) const ACCEPTED: Answer = Answer::Final(Status::Accepted);
pub(super) const FAILED: Answer = Answer::Failed(Failure::Other);
pub(super) const HANGS: (u64, Answer) = (10_000, FAILED);

pub(super) fn unread(after: u64, upto: u64) -> Due {
    let occasion = Occasion::Unread { conversation: ROOM, upto: Seq(upto) };
    Due { occasion, after: Seq(after), only: None, since_ms: 0, last_ms: 0, gap_ms: 0 }
}

pub(super) fn page(seq: u64, round: u32) -> Due {
    Due { occasion: Occasion::Urgent { conversation: ROOM, seq: Seq(seq), round }, ..unread(0, 0) }
}

pub(super) fn urgent(round: u32) -> Due {
    page(1, round)
}

pub(super) fn schedule(host: &str) -> Schedule {
    let hosts = Hosts::parse([host, "default"]).unwrap();
    let unlimited = Hosts::parse(["unlimited.example"]).unwrap();
    Schedule::new(PushConfig { hosts, unlimited, ..PushConfig::default() })
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Request {
    pub rank: usize,
    pub device: u16,
    pub at_ms: u64,
}

/// The devices below 10 are of one user, and those from 200 to 255 are at a second host.
pub(super) struct World {
    pub servers: [Schedule; 3],
    pub host: &'static str,
    pub is_ntfy: bool,
    pub begin: Instant,
    pub now_ms: u64,
    pub in_flight: Vec<(u64, Request, Job, Answer)>,
    pub requests: Vec<Request>,
    /// The accepted request of each device since something last became due for it.
    pub accepted: BTreeMap<u16, Request>,
    pub accepted_ms: BTreeMap<u16, u64>,
}

impl World {
    pub(super) fn new() -> Self {
        Self {
            servers: ["*.example"; 3].map(schedule),
            host: "first.example",
            is_ntfy: false,
            begin: Instant::now(),
            now_ms: 0,
            in_flight: Vec::new(),
            requests: Vec::new(),
            accepted: BTreeMap::new(),
            accepted_ms: BTreeMap::new(),
        }
    }

    pub(super) fn now(&self) -> Instant {
        self.begin + Duration::from_millis(self.now_ms)
    }

    /// The problems that the servers report.
    pub(super) fn reasons(&self) -> Vec<&str> {
        self.servers.iter().flat_map(|server| server.failing(self.now()).into_values()).collect()
    }

    /// Makes a first page or an ordinary push due.
    pub(super) fn set(&mut self, devices: Range<u16>, due: Option<Due>) {
        let due = due.map(|due| match due.occasion {
            Occasion::Urgent { .. } => (Priority::FirstPage, due),
            _ => (Priority::Ordinary, due),
        });
        self.set_all(devices, due.as_slice());
    }

    pub(super) fn set_all(&mut self, devices: Range<u16>, due: &[(Priority, Due)]) {
        let now = self.now();
        for number in devices {
            if !due.is_empty() {
                self.accepted.remove(&number);
            }
            let host = if (200..256).contains(&number) { "second.example" } else { self.host };
            let subscriber = Subscriber {
                user: user(number.max(9).into()),
                host: Host::of(&format!("https://{host}")).unwrap(),
                since_ms: 1,
                is_ntfy_topic: false,
            };
            let id = DeviceId(u128::from(number).to_be_bytes());
            let accepted_ms = self.accepted_ms.get(&number).copied().unwrap_or(0);
            for server in &mut self.servers {
                let backlog =
                    Backlog { subscriber: subscriber.clone(), accepted_ms, due: due.to_vec() };
                server.on_backlog(id, Some(backlog), now, self.now_ms);
            }
        }
    }

    /// `service` gives each request's time in milliseconds, and its answer.
    pub(super) fn run(&mut self, seconds: u64, mut service: impl FnMut(Request) -> (u64, Answer)) {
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
                    let device = u128::from_be_bytes(job.device.0) as u16;
                    let request = Request { rank, device, at_ms: self.now_ms };
                    let (time_ms, answer) = service(request);
                    self.requests.push(request);
                    self.in_flight.push((self.now_ms + time_ms, request, job, answer));
                }
            }
            self.now_ms += 100;
        }
    }

    pub(super) fn finish_requests(&mut self) {
        let now = self.now();
        let ended: Vec<_> =
            self.in_flight.extract_if(.., |(end_ms, ..)| *end_ms <= self.now_ms).collect();
        for (_, request, job, answer) in ended {
            let later = 2 - request.rank as u32;
            let reply = Reply { answer, reason: format!("{answer:?}"), is_from_ntfy: self.is_ntfy };
            let answer = self.servers[request.rank].on_reply(&job, &reply, later, now);
            self.servers[request.rank].on_done(&job);
            if answer == ACCEPTED {
                self.accepted_ms.insert(request.device, self.now_ms);
                let first = self.accepted.insert(request.device, request);
                assert!(first.is_none(), "{request:?} repeats {first:?}");
            }
            if matches!(answer, Answer::Final(_)) || self.accepted.contains_key(&request.device) {
                self.set(request.device..request.device + 1, None);
            }
        }
    }
}
