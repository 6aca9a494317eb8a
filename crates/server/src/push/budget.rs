//! Reserves a part of an ntfy server's rate limit and daily quota for first pages.
//!
//! ntfy tells its quota, but not its rate limit. So the default rate limit is assumed until the
//! server has accepted more than that limit allows. First pages are never held back here.

use super::job::Priority;
use rustchat_net::push::{Host, Quota};
use std::time::Duration;
use tokio::time::Instant;

/// The size of ntfy's default token bucket.
const BUCKET: u32 = 60;
/// The bucket gains one request in this time.
pub(super) const REFILL: Duration = Duration::from_secs(5);
/// So many accepted requests beyond the bucket prove that the limit was lifted.
const PROOF: u32 = 10;
const PUBLIC_QUOTA: u64 = 250;
/// At the default rate, more devices than this cannot be reached within a drill's ten minutes.
const HOPELESS_BACKLOG: usize = 140;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RateLimit {
    /// Nothing suggests that the service is ntfy.
    Unknown,
    Assumed,
    /// The assumption is ignored until the service confirms or disproves it.
    Probing,
    Confirmed,
    Lifted,
}

/// The limit for whose sake a push is held back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shortage {
    Rate,
    Quota,
}

pub(super) struct Budget {
    rate_limit: RateLimit,
    /// When the bucket is full again.
    full_at: Instant,
    quota: Option<Quota>,
}

impl Budget {
    pub(super) fn new(host: &Host, now: Instant) -> Self {
        let is_public = host.is_public_ntfy();
        Self {
            rate_limit: if is_public { RateLimit::Confirmed } else { RateLimit::Unknown },
            full_at: now,
            quota: is_public.then_some(Quota { limit: PUBLIC_QUOTA, remaining: PUBLIC_QUOTA }),
        }
    }

    /// The limit whose reserve one more request would use.
    pub(super) fn shortage(
        &self,
        priority: Priority,
        in_flight: usize,
        now: Instant,
    ) -> Option<Shortage> {
        let reserved_percent: u32 = match priority {
            Priority::FirstPage | Priority::Unanswered => return None,
            Priority::Repeat => 40,
            Priority::Ordinary | Priority::Drill => 50,
            Priority::DrillRepeat => 80,
        };
        let needed = in_flight as u32 + 1;
        if let Some(Quota { limit, remaining }) = self.quota
            && remaining < limit.saturating_mul(reserved_percent.into()) / 100 + u64::from(needed)
        {
            return Some(Shortage::Quota);
        }
        self.lacks(BUCKET * reserved_percent / 100 + needed, now).then_some(Shortage::Rate)
    }

    /// Whether a rate limit applies, and its bucket has fewer requests than these.
    pub(super) fn lacks(&self, requests: u32, now: Instant) -> bool {
        matches!(self.rate_limit, RateLimit::Assumed | RateLimit::Confirmed)
            && self.full_at.max(now) + REFILL * requests > now + REFILL * BUCKET
    }

    pub(super) fn on_ntfy_recognised(&mut self) {
        if self.rate_limit == RateLimit::Unknown {
            self.rate_limit = RateLimit::Assumed;
        }
    }

    /// Tests an assumed limit if obeying it would fail these devices anyway.
    pub(super) fn on_held_back(&mut self, devices: usize) {
        if self.rate_limit == RateLimit::Assumed && devices > HOPELESS_BACKLOG {
            self.rate_limit = RateLimit::Probing;
        }
    }

    pub(super) fn on_accepted(&mut self, now: Instant) {
        self.full_at = self.full_at.max(now) + REFILL;
        if self.full_at > now + REFILL * (BUCKET + PROOF) {
            self.rate_limit = RateLimit::Lifted;
        }
        if let Some(quota) = &mut self.quota {
            quota.remaining = quota.remaining.saturating_sub(1);
        }
    }

    /// A rejected request uses the bucket too, but proves nothing: a proxy may have answered it.
    pub(super) fn on_rejected(&mut self, now: Instant) {
        self.full_at =
            (self.full_at.max(now) + REFILL).min(self.full_at.max(now + REFILL * BUCKET));
    }

    pub(super) fn on_bucket_empty(&mut self, now: Instant) {
        self.rate_limit = RateLimit::Confirmed;
        self.full_at = now + REFILL * BUCKET;
    }

    /// The service's own count includes other senders at this address, and survives our restarts.
    pub(super) const fn on_quota(&mut self, quota: Quota) {
        self.quota = Some(quota);
    }

    pub(super) const fn on_new_day(&mut self) {
        if let Some(quota) = &mut self.quota {
            quota.remaining = quota.limit;
        }
    }
}
