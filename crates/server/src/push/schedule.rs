//! Decides when this server sends which push, without I/O.
//!
//! The servers stand in a line, with the leader first. One sends to a device only if all before it
//! have ceded that device, which they do when they cannot reach it. A server that is merely slow or
//! throttled cedes nothing, so it is not doubled.

use super::budget::{Budget, REFILL, Shortage};
use super::config::PushConfig;
use super::device::{Device, turn};
use super::health::{Health, Subscriber};
use super::job::{Job, Priority};
use super::lane::Lane;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::push::{Due, Occasion, Status};
use rustchat_net::push::{Answer, Failure, Host, Quota, Reply};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// Limits the requests to all hosts together, since a wildcard allows any number of hosts.
const IN_FLIGHT: usize = 256;
/// A server may start a push within this time after a device was ceded to it. The others wait
/// twice as long.
const LEASE: Duration = Duration::from_secs(1);
/// A push that is held up for this time is reported as delayed.
const PATIENCE: Duration = Duration::from_millis(1500);
/// ntfy resets its quotas at midnight UTC.
const DAY_MS: u64 = 86_400_000;

/// A subscription, and all that is due for it.
pub(super) struct Backlog {
    pub subscriber: Subscriber,
    pub accepted_ms: u64,
    pub due: Vec<(Priority, Due)>,
}

pub(super) struct Schedule {
    config: PushConfig,
    devices: BTreeMap<DeviceId, Device>,
    lanes: BTreeMap<Host, Lane>,
    pub health: Health,
    /// The number of servers before this one, as of the last [`Self::start`].
    rank: u32,
    /// Days since 1970, by the log's time.
    day: u64,
}

impl Schedule {
    pub(super) fn new(config: PushConfig) -> Self {
        Self {
            config,
            devices: BTreeMap::new(),
            lanes: BTreeMap::new(),
            health: Health::default(),
            rank: 0,
            day: 0,
        }
    }

    /// The devices for which something is due.
    pub(super) fn devices(&self) -> impl Iterator<Item = DeviceId> {
        self.devices.iter().filter(|(_, device)| device.has_work()).map(|(id, _)| *id)
    }

    /// Replaces the pushes that are due for a device. `backlog` is `None` if the device has no
    /// subscription, and `now_ms` is the log's time.
    pub(super) fn on_backlog(
        &mut self,
        id: DeviceId,
        backlog: Option<Backlog>,
        now: Instant,
        now_ms: u64,
    ) {
        if self.devices.get(&id).is_some_and(|device| device.started_at.is_some()) {
            return;
        }
        let known = self.devices.remove(&id);
        let Some(Backlog { subscriber, accepted_ms, due }) = backlog else {
            return self.health.on_unsubscribed(id);
        };
        self.health.on_subscription(id, &subscriber, accepted_ms, now);
        let known = known.filter(|device| device.subscriber == subscriber);
        if known.is_none() && due.is_empty() {
            return;
        }
        self.lanes.entry(subscriber.host.clone()).or_insert_with_key(|host| {
            Lane::new((!self.config.unlimited.allows(host)).then(|| Budget::new(host, now)))
        });
        let mut device = known.unwrap_or_else(|| Device::new(&self.config, subscriber, now));
        device.set_due(&self.config, due, now, now_ms);
        if !device.is_idle(now) {
            self.devices.insert(id, device);
        }
    }

    /// The pushes to begin. `rank` is the number of servers before this one.
    pub(super) fn start(&mut self, rank: u32, now: Instant) -> Vec<Job> {
        self.rank = rank;
        let own = self.devices.iter().filter(|(_, it)| rank == 0 || now < it.leased_until);
        let ready = own.filter_map(|(id, it)| Some((*id, it, it.next(&self.config, rank, now)?)));
        let mut ready: Vec<_> = ready.collect();
        ready.sort_unstable_by_key(|(id, device, waiting)| {
            // A device keeps its place after one error. Then it takes turns, so that a broken
            // endpoint cannot block the queue.
            let retry_at = (device.failed_attempts > 1).then_some(device.retry_at);
            (waiting.priority, device.has_failed, retry_at.unwrap_or(waiting.ready_at), *id)
        });
        let in_flight: usize = self.lanes.values().map(|lane| lane.in_flight).sum();
        let mut jobs = Vec::new();
        let mut held_back: BTreeMap<&Host, usize> = BTreeMap::new();
        for (id, device, waiting) in ready {
            let Subscriber { host, since_ms, .. } = &device.subscriber;
            let Some(lane) = self.lanes.get_mut(host) else { continue };
            let priority = waiting.priority;
            if lane.admits(priority, device.has_failed, now) && in_flight + jobs.len() < IN_FLIGHT {
                lane.in_flight += 1;
                let due = waiting.due.clone();
                jobs.push(Job {
                    device: id,
                    host: host.clone(),
                    since_ms: *since_ms,
                    priority,
                    due,
                });
            } else if let Some(budget) = &mut lane.budget {
                budget.on_held_back(*held_back.entry(host).and_modify(|it| *it += 1).or_insert(1));
            }
        }
        for job in &jobs {
            self.devices.entry(job.device).and_modify(|device| device.started_at = Some(now));
        }
        jobs
    }

    /// Records a reply, and returns the answer to act on. `later` servers come after this one.
    pub(super) fn on_reply(
        &mut self,
        job: &Job,
        reply: &Reply,
        later: u32,
        now: Instant,
    ) -> Answer {
        self.health.on_reply(job.device, reply, now);
        let answer = self.defer_rejection(job, reply.answer, later, now);
        let Some(device) = self.devices.get_mut(&job.device) else { return answer };
        let Some(lane) = self.lanes.get_mut(&job.host) else { return answer };
        lane.is_ntfy |= reply.is_from_ntfy;
        lane.on_answer(&device.subscriber, device.failed_attempts > 0, answer, now);
        let longest = match answer {
            Answer::Final(_) => Duration::ZERO,
            // The lane backs off. If the device waited longer, a repeat could overtake its page.
            Answer::Throttled(_) if lane.is_throttled(now) => REFILL,
            _ => {
                let is_service_at_fault = self.health.fault(&job.host, now).is_some();
                device.longest_backoff(&self.config, answer, is_service_at_fault)
            }
        };
        device.on_answer(job, answer, longest, now);
        answer
    }

    /// Some rejections may be due to this server's clock, contact or proxy. The first counts as a
    /// failure, and the second attempt waits until the `later` servers have had their turns.
    fn defer_rejection(&mut self, job: &Job, answer: Answer, later: u32, now: Instant) -> Answer {
        if let Answer::Final(Status::Rejected(300..=399 | 401 | 403)) = answer
            && later > 0
            && let Some(device) = self.devices.get_mut(&job.device)
            && !device.has_deferred_rejection
        {
            device.has_deferred_rejection = true;
            device.retry_at = now + later * (turn(&self.config, job.due.occasion) + 2 * LEASE);
            return Answer::Failed(Failure::Other);
        }
        answer
    }

    /// Frees the job's place, once its report is applied, if it has one. So a crash repeats at most
    /// one lane's width of pushes. The caller then refreshes the device's backlog.
    pub(super) fn on_done(&mut self, job: &Job) {
        if let Some(device) = self.devices.get_mut(&job.device)
            && let Some(lane) = self.lanes.get_mut(&job.host)
        {
            device.started_at = None;
            lane.in_flight -= 1;
        }
    }

    /// The devices to ask the earlier servers for. A server that is in trouble itself asks only
    /// while it could begin, or it would keep the others from trying again.
    pub(super) fn overdue(&self, rank: u32, now: Instant) -> impl Iterator<Item = DeviceId> {
        self.with_lanes().filter_map(move |(id, device, lane)| {
            let priority = device.next(&self.config, rank, now)?.priority;
            let is_hindered = lane.is_in_trouble(now) || lane.shortage(priority, now).is_some();
            (!is_hindered || lane.admits(priority, device.has_failed, now)).then_some(id)
        })
    }

    /// Those of the devices that this server leaves to a later one. Pushes that are held back for
    /// a reserve stay here, because the servers may share one address and so one quota.
    pub(super) fn cede(&mut self, mut asked: Vec<DeviceId>, now: Instant) -> Vec<DeviceId> {
        asked.retain(|id| {
            let Some(device) = self.devices.get_mut(id) else { return false };
            let lane = self.lanes.get(&device.subscriber.host);
            let is_down = lane.is_some_and(|lane| lane.is_down() || lane.is_quota_exhausted);
            let cedes = device.started_at.is_none()
                && device.has_work()
                && (is_down || device.has_failed || !device.is_listed);
            if cedes {
                device.ceded_until = now + 2 * LEASE;
            }
            cedes
        });
        asked
    }

    /// All earlier servers have ceded these devices.
    pub(super) fn on_ceded(&mut self, devices: &[DeviceId], now: Instant) {
        for id in devices {
            self.devices.entry(*id).and_modify(|device| device.leased_until = now + LEASE);
        }
    }

    /// See [`Lane::may_log`].
    pub(super) fn may_log(&mut self, host: &Host, now: Instant) -> bool {
        self.lanes.get_mut(host).is_some_and(|lane| lane.may_log(now))
    }

    /// The hosts that can be asked for their quota.
    pub(super) fn ntfy_hosts(&self) -> Vec<Host> {
        let lanes = self.lanes.iter().filter(|(_, lane)| lane.is_ntfy && lane.budget.is_some());
        lanes.map(|(host, _)| host.clone()).collect()
    }

    pub(super) fn on_quota(&mut self, host: &Host, quota: Quota) {
        if let Some(lane) = self.lanes.get_mut(host)
            && let Some(budget) = &mut lane.budget
        {
            budget.on_quota(quota);
            lane.is_quota_exhausted = quota.remaining == 0;
        }
    }

    /// Forgets the hosts without subscriptions, and renews the quotas when a day begins.
    pub(super) fn expire(&mut self, now_ms: u64) {
        let used = self.health.hosts();
        self.lanes.retain(|host, _| used.contains(host));
        let day = now_ms / DAY_MS;
        if std::mem::replace(&mut self.day, day) < day {
            self.health.on_new_day();
            for lane in self.lanes.values_mut() {
                lane.is_quota_exhausted = false;
                lane.budget.iter_mut().for_each(Budget::on_new_day);
            }
        }
    }

    /// The devices whose page or drill fails, hangs, or waits in a queue that does not move.
    pub(super) fn delayed(&self, now: Instant) -> impl Iterator<Item = DeviceId> {
        let is_old = move |at: Instant| at + PATIENCE <= now;
        self.with_lanes().filter_map(move |(id, device, lane)| {
            let is_queued = self.rank == 0 && device.started_at.is_none();
            let is_blocked = |priority| {
                let may_start = device.is_listed && lane.admits(priority, device.has_failed, now);
                // A push that yields to the reserve says nothing about whether a page would arrive.
                let yields = lane.shortage(priority, now).is_some();
                is_queued && !may_start && !yields && lane.progress_at.is_none_or(is_old)
            };
            let is_stuck = device.failed_attempts > 0 || device.started_at.is_some_and(is_old);
            let mut late = device.unpaced(now).filter(|waiting| {
                matches!(waiting.due.occasion, Occasion::Urgent { .. }) && is_old(waiting.ready_at)
            });
            late.any(|waiting| is_stuck || is_blocked(waiting.priority)).then_some(id)
        })
    }

    /// The services that fail or hold up pushes, each with the reason.
    pub(super) fn failing(&self, now: Instant) -> BTreeMap<&Host, &str> {
        let mut failing = BTreeMap::new();
        for (_, device, lane) in self.with_lanes().filter(|(_, device, _)| device.has_work()) {
            if let Some(reason) = self.hindrance(device, lane, now) {
                failing.insert(&device.subscriber.host, reason);
            }
        }
        for (host, lane) in &self.lanes {
            let exhausted =
                lane.is_quota_exhausted.then_some("this server's daily quota there is exhausted");
            failing.extend(self.health.fault(host, now).or(exhausted).map(|reason| (host, reason)));
        }
        failing
    }

    /// Why this server holds back the device's next push.
    fn hindrance(&self, device: &Device, lane: &Lane, now: Instant) -> Option<&'static str> {
        if !device.is_listed {
            return Some("it is not in push_hosts");
        }
        let waiting = device.next(&self.config, self.rank, now)?;
        match lane.shortage(waiting.priority, now) {
            _ if now < waiting.ready_at + PATIENCE => None,
            Some(Shortage::Quota) => {
                Some("pushes are held back: the rest of its daily quota is reserved for new pages")
            }
            Some(Shortage::Rate) => Some(
                "pushes are held back: the rest of its rate limit is reserved for new pages; \
                 if you have lifted that limit, set push_unlimited",
            ),
            None => lane.is_throttled(now).then_some("it asks for fewer requests"),
        }
    }

    fn with_lanes(&self) -> impl Iterator<Item = (DeviceId, &Device, &Lane)> {
        let devices = self.devices.iter();
        devices.filter_map(|(id, it)| Some((*id, it, self.lanes.get(&it.subscriber.host)?)))
    }
}
