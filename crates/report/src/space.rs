//! Retention and quotas in words and as JSON.

use rustchat_chat::space::UNLIMITED;
use rustchat_chat::text::units;
use rustchat_wire::status::SpaceStatus;
use serde_json::{Value, json};
use std::time::Duration;

pub use rustchat_chat::text::units::size_in_words as size;

/// A removal lag below this many seconds is not reported.
const USUAL_LAG_S: u64 = 60;

/// An age such as `90 days`, or `forever`.
pub fn age(seconds: u64) -> String {
    if seconds == 0 || seconds == UNLIMITED {
        return "forever".to_owned();
    }
    units::in_words(Duration::from_secs(seconds))
}

/// For example `kept 90 days, at most 2 GiB`.
pub fn retention(max_age_s: u64, max_bytes: u64) -> String {
    match (max_age_s, max_bytes) {
        (_, 0) => format!("kept {}", age(max_age_s)),
        (0 | UNLIMITED, _) => format!("kept up to {}", size(max_bytes)),
        _ => format!("kept {}, at most {}", age(max_age_s), size(max_bytes)),
    }
}

/// The line in `rustchat status`.
pub fn line(space: &SpaceStatus) -> String {
    let retention = retention(space.max_age_s, space.max_bytes);
    let mut parts = vec![format!("messages: {}, {retention}", size(space.bytes))];
    if space.rooms_with_retention > 0 {
        parts.push(format!("rooms with their own retention: {}", space.rooms_with_retention));
    }
    if space.removed > 0 {
        parts.push(format!("{} removed", space.removed));
    }
    if space.removal_lag_s > USUAL_LAG_S {
        parts.push(format!("removal is {} min behind", space.removal_lag_s / 60));
    }
    if space.quota > 0 {
        parts.push(format!("quota {}", size(space.quota)));
    }
    if space.users_near_quota > 0 {
        parts.push(format!("users near their quota: {}", space.users_near_quota));
    }
    parts.join("; ")
}

/// A limit in JSON: `null` if there is none.
pub fn limit(value: u64) -> Option<u64> {
    (value != 0 && value != UNLIMITED).then_some(value)
}

pub fn document(space: &SpaceStatus) -> Value {
    json!({
        "bytes": space.bytes,
        "max_age_s": limit(space.max_age_s),
        "max_bytes": limit(space.max_bytes),
        "quota_bytes": limit(space.quota),
        "removal_lag_s": space.removal_lag_s,
        "removed_messages": space.removed,
        "rooms_with_retention": space.rooms_with_retention,
        "users_near_quota": space.users_near_quota,
    })
}
