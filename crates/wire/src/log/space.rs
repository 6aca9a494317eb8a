//! Retention and quotas, in commands and in rows.

use crate::convert::conversion;
use crate::convert::with::{required, unless_default};
use crate::pb;
use rustchat_chat::space::{
    Adjustment, ClusterSpace, DeviceAdjustment, DeviceSpace, HistoryAdjustment, HistorySpace,
    LastRemoved, Retention, SpaceCommand, UserSpace,
};

conversion!(struct Retention = pb::Retention { max_age_s, max_bytes });
conversion!(struct ClusterSpace = pb::ClusterSpace {
    retention: unless_default,
    quota,
    files: unless_default,
    bytes,
    removed,
    settings,
    version,
    deletions,
    is_partial,
});
conversion!(struct HistorySpace = pb::HistorySpace {
    retention: unless_default,
    bytes,
    removed_upto: _,
    removed_notes,
});
conversion!(struct UserSpace = pb::UserSpace { quota });
conversion!(struct DeviceSpace = pb::DeviceSpace { bytes, last_removed: unless_default });
conversion!(struct LastRemoved = pb::LastRemoved { number, conversation: _, seq: _, at_ms });

conversion!(struct SpaceCommand = pb::ChangeSpace (change: required("retention or quota change")));
conversion!(enum SpaceCommand = pb::change_space::Change {
    SetRetention { settings, room: _, retention: unless_default } = Retention(pb::SetRetention),
    SetQuota { settings, user: _, quota } = Quota(pb::SetQuota),
    SetFileLimits { settings, limits: unless_default } = Files(pb::SetFileLimits),
    Adjust(adjustment: _) = Adjust,
});
conversion!(struct Adjustment = pb::Adjustment { version, histories: _, devices: _, recounted });
conversion!(struct HistoryAdjustment = pb::HistoryAdjustment {
    conversation: _,
    bytes,
    remove_upto: _,
    notes,
});
conversion!(struct DeviceAdjustment = pb::DeviceAdjustment {
    device: _,
    bytes,
    last_removed: unless_default,
});
