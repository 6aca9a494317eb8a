//! The field `space` of documents: limits and counts of retention and quotas.

use super::forms::{Date, is_set};
use super::layout::document;
use rustchat_chat::files::FileLimits;
use rustchat_chat::space::{
    ClusterSpace, DeviceSpace, HistorySpace, LastRemoved, Retention, UserSpace,
};

document!(ClusterSpace {
    ..retention,
    quota,
    // Version 0.2.0 did not write them.
    ..files [if is_set("file_bytes")],
    bytes,
    removed,
    settings,
    version,
    deletions,
    is_partial as "partial",
});

document!(Retention { max_age_s, max_bytes });

document!(FileLimits {
    file_bytes,
    total_bytes as "files_total_bytes",
    max_age_s as "files_max_age_s",
});

document!(HistorySpace { ..retention, bytes, removed_upto, removed_notes });

document!(UserSpace { quota });

document!(DeviceSpace { bytes, ..last_removed });

document!(LastRemoved {
    number as "removed_number",
    conversation as "removed_conversation",
    seq as "removed_seq",
    at_ms as "removed_at": Date,
});
