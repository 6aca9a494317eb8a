//! The nightly backup job of each server, as reasons, text and JSON.

use crate::NodeReport;
use crate::format::time;
use crate::reason::Reason;
use rustchat_chat::text::printable;
use rustchat_wire::status::BackupJobStatus;
use serde_json::{Value, json};

fn of(row: &NodeReport) -> Option<&BackupJobStatus> {
    row.fresh()?.backup_job.as_ref()
}

pub(crate) fn reasons(row: &NodeReport) -> impl Iterator<Item = Reason> {
    let copy = of(row).and_then(|job| job.copy_failed_at_ms).map(|_| Reason::BackupCopyFailed);
    let keys = of(row).filter(|job| job.lacks_recipients).map(|_| Reason::BackupRecipientsMissing);
    copy.into_iter().chain(keys)
}

/// `null` if the server reports nothing.
pub(crate) fn document(row: &NodeReport) -> Value {
    let Some(job) = of(row) else { return Value::Null };
    let failure = |at_ms| json!({ "at": time(at_ms), "why": job.copy_failure });
    json!({
        "copied_at": job.copied_at_ms.and_then(time),
        "copy_failure": job.copy_failed_at_ms.map(failure),
        "encrypted": job.is_encrypted,
        "recipients_missing": job.lacks_recipients,
    })
}

/// The last copy, and a line for each problem.
pub(crate) fn lines(rows: &[NodeReport]) -> Vec<String> {
    let jobs = || rows.iter().filter_map(|row| Some((row.name(), of(row)?)));
    let at = |at_ms| time(at_ms).unwrap_or_default();
    let mut lines = Vec::new();
    let copies = jobs().filter_map(|(name, job)| Some((job.copied_at_ms?, name)));
    if let Some((at_ms, name)) = copies.max() {
        lines.push(format!("last backup copy: {}, from {name}", at(at_ms)));
    }
    for (name, job) in jobs() {
        if let Some(at_ms) = job.copy_failed_at_ms {
            lines.push(format!(
                "backup copy on {name}: failed at {}, {}; see `journalctl -u rustchat-backup` there",
                at(at_ms),
                printable(&job.copy_failure)
            ));
        }
        if job.lacks_recipients {
            let effect = match job.is_encrypted {
                true => "they are encrypted to the keys that the cluster remembers",
                false => "none is made, since it would not be encrypted",
            };
            lines.push(format!(
                "nightly backups on {name}: backup_recipients is not set, so {effect}; set it, or \
                 set it to [] to turn encryption off"
            ));
        }
    }
    lines
}
