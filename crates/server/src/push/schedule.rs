//! Decides when this server sends which push, without I/O.
//!
//! The servers stand in a line, with the leader first. One sends to a device only if all before it
//! have ceded that device, which they do when they cannot reach it. A server that is merely slow or
//! throttled cedes nothing, so it is not doubled.

use super::config::PushConfig;
use super::job::{Job, continues};
use super::lane::{Lane, Priority, backoff};
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::push::{Due, Occasion, Status};
use rustchat_net::push::{Answer, Host};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// Limits the requests to all hosts together, since a wildcard allows any number of hosts.
const IN_FLIGHT: usize = 256;
/// A server may start a push within this time after a device was ceded to it. The others wait
/// twice as long.
const LEASE: Duration = Duration::from_secs(1);

/// All that is due for one subscription.
pub(super) struct Backlog {
    pub user: UserId,
    pub host: Host,
    pub since_ms: u64,
    pub due: Vec<Due>,
}

/// How much longer a server waits than the one before it.
fn turn(config: &PushConfig, occasion: Occasion) -> Duration {
    match occasion {
        Occasion::Unread { .. } => 3 * config.delay,
        // Each of seven servers gets its turn within one round.
        _ => config.delay.min(config.urgent_interval / 8),
    }
}

#[derive(Clone)]
struct Waiting {
    due: Due,
    /// When the leader sends it.
    ready_at: Instant,
}

struct Device {
    user: UserId,
    host: Host,
    is_listed: bool,
    since_ms: u64,
    /// Urgent ones are first.
    waiting: Vec<Waiting>,
    is_in_flight: bool,
    setbacks: u32,
    has_failed: bool,
    /// See [`Schedule::doubt`].
    was_doubted: bool,
    retry_at: Instant,
    /// A new urgent message shortens the backoff only to this time. Without that pause, the later
    /// servers could never take over during a storm of them.
    earliest_retry: Instant,
    ceded_until: Instant,
    leased_until: Instant,
}

pub(super) struct Schedule {
    config: PushConfig,
    devices: BTreeMap<DeviceId, Device>,
    lanes: BTreeMap<Host, Lane>,
}

impl Schedule {
    pub(super) const fn new(config: PushConfig) -> Self {
        Self { config, devices: BTreeMap::new(), lanes: BTreeMap::new() }
    }

    /// The devices for which something is due.
    pub(super) fn devices(&self) -> impl ExactSizeIterator<Item = DeviceId> {
        self.devices.keys().copied()
    }

    /// Replaces the pushes that are due for a device. `now_ms` is the log's time.
    pub(super) fn on_backlog(
        &mut self,
        id: DeviceId,
        backlog: Option<Backlog>,
        now: Instant,
        now_ms: u64,
    ) {
        if self.devices.get(&id).is_some_and(|device| device.is_in_flight) {
            return;
        }
        let known = self.devices.remove(&id);
        let Some(Backlog { user, host, since_ms, due }) = backlog else { return };
        let known = known.filter(|device| device.since_ms == since_ms && device.host == host);
        let mut device = known.unwrap_or_else(|| Device {
            user,
            is_listed: self.config.hosts.allows(&host),
            host,
            since_ms,
            waiting: Vec::new(),
            is_in_flight: false,
            setbacks: 0,
            has_failed: false,
            was_doubted: false,
            retry_at: now,
            earliest_retry: now,
            ceded_until: now,
            leased_until: now,
        });
        let before = std::mem::take(&mut device.waiting);
        for due in due {
            if let Some(old) = before.iter().find(|old| continues(&old.due, &due)) {
                device.waiting.push(old.clone());
                continue;
            }
            device.was_doubted = false;
            let mut ready_at = now;
            if let Occasion::Unread { .. } = due.occasion {
                let gap_ms = due.gap_ms.saturating_sub(now_ms.saturating_sub(due.last_ms));
                ready_at += self.config.delay.max(Duration::from_millis(gap_ms));
            } else if device.has_failed {
                device.retry_at = now.max(device.earliest_retry);
            }
            device.waiting.push(Waiting { due, ready_at });
        }
        self.devices.insert(id, device);
    }

    /// The pushes to begin. `rank` is the number of servers before this one.
    pub(super) fn start(&mut self, rank: u32, now: Instant) -> Vec<Job> {
        let own = self.devices.iter().filter(|(_, it)| rank == 0 || now < it.leased_until);
        let ready = own.filter_map(|(id, device)| {
            let (priority, waiting) = device.next(&self.config, rank, now)?;
            Some((priority, waiting.ready_at.max(device.retry_at), *id, device, &waiting.due))
        });
        let mut ready: Vec<_> = ready.collect();
        ready.sort_unstable_by_key(|(priority, since, id, ..)| (*priority, *since, *id));
        let in_flight: usize = self.lanes.values().map(|lane| lane.in_flight).sum();
        let mut jobs = Vec::new();
        for (priority, _, device, Device { host, since_ms, .. }, due) in ready {
            let is_admitted = self.lanes.get(host).is_none_or(|lane| lane.admits(priority, now));
            if is_admitted && in_flight + jobs.len() < IN_FLIGHT {
                self.lanes.entry(host.clone()).or_default().in_flight += 1;
                jobs.push(Job {
                    device,
                    host: host.clone(),
                    since_ms: *since_ms,
                    due: due.clone(),
                });
            }
        }
        for job in &jobs {
            self.devices.entry(job.device).and_modify(|device| device.is_in_flight = true);
        }
        jobs
    }

    /// Some rejections may be due to this server's clock, contact or proxy. The first counts as a
    /// failure, and the second attempt waits until the `later` servers have had their turns.
    pub(super) fn doubt(&mut self, job: &Job, answer: Answer, later: u32, now: Instant) -> Answer {
        if let Answer::Final(Status::Rejected(status @ (300..=399 | 401 | 403))) = answer
            && later > 0
            && let Some(device) = self.devices.get_mut(&job.device).filter(|it| !it.was_doubted)
        {
            device.was_doubted = true;
            device.retry_at = now + later * (turn(&self.config, job.due.occasion) + 2 * LEASE);
            return Answer::Failed(format!("it answers {status}"));
        }
        answer
    }

    /// Returns whether trouble with the host begins with this answer.
    pub(super) fn on_answer(&mut self, job: &Job, answer: &Answer, now: Instant) -> bool {
        let Some(device) = self.devices.get_mut(&job.device) else { return false };
        let Some(lane) = self.lanes.get_mut(&job.host) else { return false };
        let was_well = lane.problem(now).is_none();
        lane.on_answer(device.user, device.setbacks > 0, answer, now);
        let has_failed = matches!(answer, Answer::Failed(_));
        // Otherwise the first 429 after an outage would get the longest pause.
        if device.has_failed && !has_failed {
            device.setbacks = 0;
        }
        device.has_failed = has_failed;
        device.earliest_retry = now + backoff(answer, 0);
        device.retry_at = device.retry_at.max(now + backoff(answer, device.setbacks));
        device.setbacks = if let Answer::Final(_) = answer { 0 } else { device.setbacks + 1 };
        was_well && lane.problem(now).is_some()
    }

    /// Frees the job's place, once its report is applied, if it has one. So a crash repeats at most
    /// one lane's width of pushes. The caller then refreshes the device's backlog.
    pub(super) fn on_done(&mut self, job: &Job) {
        if let Some(device) = self.devices.get_mut(&job.device)
            && let Some(lane) = self.lanes.get_mut(&job.host)
        {
            device.is_in_flight = false;
            lane.in_flight -= 1;
        }
    }

    /// The devices to ask the earlier servers for. A server that is in trouble itself asks only
    /// while it could begin, or it would keep the others from trying again.
    pub(super) fn overdue(&self, rank: u32, now: Instant) -> impl Iterator<Item = DeviceId> {
        self.devices.iter().filter_map(move |(id, device)| {
            let (priority, _) = device.next(&self.config, rank, now)?;
            let troubled = self.lanes.get(&device.host).filter(|it| it.problem(now).is_some());
            troubled.is_none_or(|lane| lane.admits(priority, now)).then_some(*id)
        })
    }

    /// Those of the devices that this server leaves to a later one.
    pub(super) fn cede(&mut self, mut asked: Vec<DeviceId>, now: Instant) -> Vec<DeviceId> {
        asked.retain(|id| {
            let Some(device) = self.devices.get_mut(id) else { return false };
            let is_down = self.lanes.get(&device.host).is_some_and(Lane::is_down);
            let cedes = !device.is_in_flight && (is_down || device.has_failed || !device.is_listed);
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

    pub(super) fn drop_idle_lanes(&mut self, now: Instant) {
        let used: BTreeSet<&Host> = self.devices.values().map(|device| &device.host).collect();
        self.lanes.retain(|host, lane| used.contains(host) || lane.problem(now).is_some());
    }

    pub(super) fn failing(&self, now: Instant) -> BTreeMap<&Host, &str> {
        let problems = self.devices.values().filter_map(|device| match device {
            Device { is_listed: false, host, .. } => Some((host, "it is not in push_hosts")),
            Device { setbacks: 1.., host, .. } => Some((host, self.lanes.get(host)?.problem(now)?)),
            _ => None,
        });
        problems.collect()
    }
}

impl Device {
    /// Its first push for which this server's turn has come. Urgent ones go in the order in which they
    /// became due, so that the repeats of some cannot starve another.
    fn next(&self, config: &PushConfig, rank: u32, now: Instant) -> Option<(Priority, &Waiting)> {
        if self.is_in_flight || !self.is_listed || now < self.retry_at.max(self.ceded_until) {
            return None;
        }
        let waiting = self
            .waiting
            .iter()
            .filter(|it| it.ready_at + rank * turn(config, it.due.occasion) <= now)
            .min_by_key(|it| match it.due.occasion {
                Occasion::Urgent { .. } => it.ready_at,
                _ => now,
            })?;
        let priority = match (waiting.due.occasion, self.setbacks) {
            (Occasion::Urgent { .. }, 0) => Priority::Urgent,
            (Occasion::Urgent { .. }, _) => Priority::UrgentRetry,
            (_, 0) => Priority::Ordinary,
            _ => Priority::Retry,
        };
        Some((priority, waiting))
    }
}
