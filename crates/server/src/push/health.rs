//! Decides whether failed and rejected pushes are the fault of a service or of single devices.
//!
//! A service is at fault if it has failed several users since it last accepted a push, or if it
//! works for nobody. Acceptances come from the replicated state, so those of other servers count.

use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::push::Status;
use rustchat_net::push::{Answer, Failure, Host, Reply};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

pub(super) const SEVERAL_USERS: usize = 3;
/// A temporary error is forgotten after this time, unless it recurs.
pub(super) const MEMORY: Duration = Duration::from_secs(900);

/// The facts about a subscription that scheduling needs.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Subscriber {
    pub user: UserId,
    pub host: Host,
    pub since_ms: u64,
    pub is_ntfy_topic: bool,
}

struct Record {
    subscriber: Subscriber,
    accepted_ms: u64,
    /// When this server saw `accepted_ms` change.
    accepted_at: Option<Instant>,
    error: Option<LastError>,
}

struct LastError {
    reply: Reply,
    /// When the device first got this answer.
    since: Instant,
    at: Instant,
}

impl LastError {
    fn is_current(&self, now: Instant) -> bool {
        match self.reply.answer {
            Answer::Final(_) | Answer::Failed(Failure::QuotaExhausted) => true,
            Answer::Absent => false,
            Answer::Throttled(_) | Answer::Failed(_) => now < self.at + MEMORY,
        }
    }

    /// Whether the endpoint cannot have been the cause.
    const fn is_conclusive(&self) -> bool {
        matches!(self.reply.answer, Answer::Failed(Failure::Unreachable | Failure::QuotaExhausted))
    }
}

#[derive(Default)]
pub(super) struct Health(BTreeMap<DeviceId, Record>);

impl Health {
    pub(super) fn devices(&self) -> impl Iterator<Item = DeviceId> {
        self.0.keys().copied()
    }

    pub(super) fn hosts(&self) -> BTreeSet<&Host> {
        self.0.values().map(|record| &record.subscriber.host).collect()
    }

    pub(super) fn on_subscription(
        &mut self,
        id: DeviceId,
        subscriber: &Subscriber,
        accepted_ms: u64,
        now: Instant,
    ) {
        let known = self.0.get(&id).filter(|record| record.subscriber == *subscriber);
        if known.is_none_or(|record| record.accepted_ms != accepted_ms) {
            let accepted_at = known.map(|_| now);
            let subscriber = subscriber.clone();
            self.0.insert(id, Record { subscriber, accepted_ms, accepted_at, error: None });
        }
    }

    pub(super) fn on_unsubscribed(&mut self, id: DeviceId) {
        self.0.remove(&id);
    }

    pub(super) fn on_reply(&mut self, id: DeviceId, reply: &Reply, now: Instant) {
        let Some(record) = self.0.get_mut(&id) else { return };
        let previous = record.error.take().filter(|error| error.reply.answer == reply.answer);
        if !matches!(reply.answer, Answer::Final(Status::Accepted | Status::Gone)) {
            let since = previous.map_or(now, |error| error.since);
            record.error = Some(LastError { reply: reply.clone(), since, at: now });
        }
    }

    pub(super) fn on_new_day(&mut self) {
        for record in self.0.values_mut() {
            record
                .error
                .take_if(|error| error.reply.answer == Answer::Failed(Failure::QuotaExhausted));
        }
    }

    /// The service's latest reason, if the service is at fault.
    pub(super) fn fault(&self, host: &Host, now: Instant) -> Option<&str> {
        let records = || self.0.values().filter(|record| record.subscriber.host == *host);
        let working = records().filter(|record| record.accepted_ms > 0 && record.error.is_none());
        let last_working = working.max_by_key(|record| record.accepted_at);
        let accepted_at = last_working.and_then(|record| record.accepted_at);
        let errors = records().filter_map(|record| {
            let error = record.error.as_ref().filter(|error| error.is_current(now))?;
            // An endpoint that kept failing while others worked says nothing about the service.
            let at = if error.is_conclusive() { error.at } else { error.since };
            (Some(at) > accepted_at).then_some((record.subscriber.user, error))
        });
        let (users, errors): (BTreeSet<_>, Vec<_>) = errors.unzip();
        let latest = errors.into_iter().max_by_key(|error| (error.is_conclusive(), error.at))?;
        let is_at_fault =
            users.len() >= SEVERAL_USERS || last_working.is_none() || latest.is_conclusive();
        is_at_fault.then_some(&latest.reply.reason)
    }
}
