//! Says what an upgrade that is not finished holds back, and what its end will change.

use super::NodeReport;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ClusterId, Format};
use rustchat_chat::limits;

/// The copies of each message before and after the upgrade that begins to shard the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FewerCopies {
    pub now: u32,
    pub after: u32,
}

/// `None` unless the end of the upgrade lowers the number of copies. Also known before the first
/// server is restarted, since servers that cannot shard yet will get the default settings.
pub(super) fn fewer_copies(rows: &[NodeReport]) -> Option<FewerCopies> {
    let running = || rows.iter().filter_map(NodeReport::fresh);
    let can_shard = |format: Option<Format>| format.is_some_and(|f| f.supports(Feature::Shards));
    let is_pending = rows.iter().any(|r| r.fresh().is_none_or(|s| !can_shard(s.known_format)));
    if !is_pending || running().any(|s| can_shard(s.format)) {
        return None;
    }
    let now = running().filter(|s| s.cluster != ClusterId::default()).map(|s| s.voters).max()?;
    let settings = || running().filter_map(|s| s.shards.as_ref());
    let is_any_old = settings().count() < rows.len();
    let highest =
        settings().map(|own| own.copies).chain(is_any_old.then_some(limits::COPIES)).max();
    let without_capacity = settings().filter(|own| own.capacity == 0).count();
    let holders = now.saturating_sub(u32::try_from(without_capacity).ok()?);
    let after = highest?.min(holders);
    (after < now).then_some(FewerCopies { now, after })
}

/// The lines in `rustchat status`.
pub(super) fn lines(rows: &[NodeReport]) -> Vec<String> {
    let mut lines = Vec::new();
    if is_held_back(rows) {
        let text = "upgrade: new features begin once all servers are up and have the \
                    newest version";
        lines.push(text.to_owned());
    }
    if let Some(FewerCopies { now, after }) = fewer_copies(rows) {
        lines.push(format!(
            "warning: the {now} copies of each message become {after} once the last server is \
             upgraded. To keep all, set `copies = {}` on each upgraded server, and no \
             `capacity = 0`",
            limits::NODES
        ));
    }
    lines
}

/// Whether a server that is down or outdated blocks the upgrade to the newest data format.
fn is_held_back(rows: &[NodeReport]) -> bool {
    let fresh = || rows.iter().filter_map(NodeReport::fresh);
    let newest = fresh().filter_map(|s| s.known_format).max();
    let is_missing = rows.iter().any(|node| node.fresh().is_none_or(|s| s.known_format < newest));
    is_missing && fresh().any(|s| s.format.is_some() && s.format < newest)
}
