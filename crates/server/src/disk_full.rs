//! Answers clients that send messages while the servers' disks are full.

use parking_lot::Mutex;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::messages::{Body, BodyKind};
use rustchat_wire::message::Reply;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// A device that was told the reason is told again after this time.
const REPEAT_AFTER: Duration = Duration::from_secs(600);
/// Maximum number of devices remembered as notified. Further ones get only `Busy`.
const DEVICES: usize = 4096;
/// Delay before a device that was told the reason reconnects to read, in milliseconds.
const RETRY_AFTER_MS: u32 = 1_000;
/// Delay before a device sends again, in milliseconds.
const RESEND_AFTER_MS: u32 = 2_000;
const TEXT: &str = "the servers' disks are nearly full: delete messages with files, or ask an \
                    administrator to free space. New messages wait on this device until then; \
                    older ones can be read";

/// Deletions pass although the disks are full.
pub(crate) fn has_deletion(bodies: &[Body]) -> bool {
    bodies.iter().any(|body| body.kind == BodyKind::Deletion && body.is_change())
}

/// The devices that were told the reason, and when.
#[derive(Debug, Default)]
pub(crate) struct DiskFullNotices(Mutex<BTreeMap<DeviceId, Instant>>);

impl DiskFullNotices {
    /// Answers a device that wants to send. Only `GoAway` carries a text, so each device gets it
    /// once. It then reconnects to read, and gets `Busy` whenever it sends.
    pub(crate) fn answer(&self, device: DeviceId, now: Instant) -> Reply {
        let mut notified = self.0.lock();
        let is_notified =
            notified.get(&device).is_some_and(|at| now.duration_since(*at) < REPEAT_AFTER);
        if !is_notified && notified.len() >= DEVICES {
            notified.retain(|_, at| now.duration_since(*at) < REPEAT_AFTER);
        }
        if is_notified || notified.len() >= DEVICES {
            return Reply::Busy { retry_after_ms: RESEND_AFTER_MS };
        }
        notified.insert(device, now);
        Reply::GoAway { retry_after_ms: RETRY_AFTER_MS, text: TEXT.to_owned() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "slow: tests/all"]
    fn a_device_hears_the_reason_once_and_then_only_waits() {
        let notified = DiskFullNotices::default();
        let now = Instant::now();
        let gets_reason = |device: u32, at| {
            let mut id = [0; 16];
            id[..4].copy_from_slice(&device.to_be_bytes());
            matches!(notified.answer(DeviceId(id), at), Reply::GoAway { .. })
        };
        assert!(gets_reason(0, now) && !gets_reason(0, now) && gets_reason(0, now + REPEAT_AFTER));
        assert_eq!((1..10_000).filter(|device| gets_reason(*device, now)).count(), DEVICES - 1);
        assert!(gets_reason(10_001, now + REPEAT_AFTER), "the old ones are forgotten");
    }
}
