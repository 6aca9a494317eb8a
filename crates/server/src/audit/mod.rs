//! The audit trail of one server: admin commands, users' changes, logins and refusals. It is separate from the
//! node's events, which anybody may read. Recording never waits for the disk.

mod files;
mod flood;

use super::handle::ServerHandle;
use files::AuditFiles;
use flood::{FloodLimit, WINDOW};
use parking_lot::Mutex;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::text::printable;
use rustchat_os::clock::now_ms;
use rustchat_os::threads::spawn_blocking;
use rustchat_report::audit::{AuditKind, Record};
use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, DirBuilder};
use std::io;
use std::net::IpAddr;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{interval, sleep};

/// The trail's directory within the data directory.
pub(super) const DIRECTORY: &str = "audit";
/// Records kept in memory: more than the flood limits admit in one burst.
const RECENT: usize = 4096;
/// Records in one answer.
const PAGE: usize = 2000;
/// Characters of a record's text. Parts of it come from the caller.
const TEXT_CHARS: usize = 400;
/// Logins and refusals that are listed at once, as when all clients of another server arrive.
const LOGIN_BURST: u32 = 2000;
const REFUSAL_BURST: u32 = 200;
const CHANGE_BURST: u32 = 5000;
/// Maximum records per user or address in a window, so that one source cannot use up the budget.
const PER_SOURCE: u32 = 10;
/// The same for users' changes: enough to invite a department to a room.
const CHANGES_PER_USER: u32 = 500;
/// Pause after each write, so that a burst of logins needs few syncs.
const WRITE_PAUSE: Duration = Duration::from_millis(250);

/// An event to record. It must contain no secrets, and no unknown user names: people mistakenly
/// type passwords into the name field.
#[derive(Clone, Debug)]
pub struct Entry {
    kind: AuditKind,
    granted: bool,
    /// Empty if unknown.
    user: String,
    from: IpAddr,
    via: &'static str,
    what: String,
    /// The acting device, if known.
    device: Option<DeviceId>,
    /// Any user can cause such an entry, so its rate is limited.
    is_user_change: bool,
}

impl Entry {
    pub(crate) fn login(user: impl Into<String>, from: IpAddr, via: &'static str) -> Self {
        let user = user.into();
        let from = from.to_canonical();
        let what = "logged in".to_owned();
        Self {
            kind: AuditKind::Login,
            granted: true,
            user,
            from,
            via,
            what,
            device: None,
            is_user_change: false,
        }
    }

    pub fn refused(
        user: impl Into<String>,
        from: IpAddr,
        via: &'static str,
        why: impl std::fmt::Display,
    ) -> Self {
        let what = format!("refused: {why}");
        Self { kind: AuditKind::Refused, granted: false, what, ..Self::login(user, from, via) }
    }

    pub fn command(user: &str, from: IpAddr, via: &'static str, done: bool) -> Self {
        Self { kind: AuditKind::Admin, granted: done, ..Self::login(user, from, via) }
    }

    /// A change that a user makes to their account, or to a role in a room. Released clients know
    /// no other kinds of records, so it has the kind of admin commands.
    pub(crate) fn change(user: &str, from: IpAddr, via: &'static str) -> Self {
        Self { is_user_change: true, ..Self::command(user, from, via, true) }
    }

    pub(crate) fn failed(self) -> Self {
        Self { granted: false, ..self }
    }

    pub fn with_device(self, device: Option<DeviceId>) -> Self {
        Self { device, ..self }
    }

    /// Replaces the description of what happened.
    pub fn with_text(self, what: impl Into<String>) -> Self {
        Self { what: what.into(), ..self }
    }

    fn into_record(self) -> Record {
        let Self { kind, granted, user, from, via, what, device, is_user_change: _ } = self;
        let user = Some(user).filter(|user| !user.is_empty());
        let text = format!("{} from {from} ({via}) {what}", user.as_deref().unwrap_or("somebody"));
        let mut text: String = printable(&text).chars().take(TEXT_CHARS).collect();
        text.extend(device.map(|device| format!(" [device {}]", device.short())));
        let device = device.map(|device| device.to_string());
        let from = Some(from);
        let via = Some(via.to_owned());
        Record { id: 0, at_ms: 0, kind, granted, user, from, via, device, count: 1, text }
    }
}

pub struct Audit {
    trail: Mutex<Trail>,
    files: Arc<AuditFiles>,
    wake: Notify,
}

struct Trail {
    recent: VecDeque<Record>,
    /// `recent` has all records after this ID.
    complete_after: u64,
    last_id: u64,
    /// The ID of the last record on disk.
    written: u64,
    logins: FloodLimit,
    refusals: FloodLimit,
    changes: FloodLimit,
}

impl Trail {
    fn push(&mut self, record: Record) {
        let at_ms = now_ms();
        self.last_id = (at_ms * 1000).max(self.last_id + 1);
        let kind = record.kind.event().code();
        tracing::info!(audit = kind, "{}", record.text);
        if self.recent.len() >= RECENT
            && let Some(oldest) = self.recent.pop_front()
        {
            self.complete_after = oldest.id;
        }
        self.recent.push_back(Record { id: self.last_id, at_ms, ..record });
    }

    fn after(&self, id: u64) -> Vec<Record> {
        self.recent
            .range(self.recent.partition_point(|record| record.id <= id)..)
            .cloned()
            .collect()
    }

    fn end_window(&mut self) {
        let ended = [
            (AuditKind::Login, "logins", self.logins.end_window()),
            (AuditKind::Refused, "refusals", self.refusals.end_window()),
            (AuditKind::Admin, "changes by users", self.changes.end_window()),
        ];
        for (kind, what, summary) in ended {
            let Some((count, sources)) = summary else { continue };
            let text = format!("{count} more {what} in the last minute: {sources}");
            let granted = kind != AuditKind::Refused;
            self.push(Record {
                id: 0,
                at_ms: 0,
                kind,
                granted,
                user: None,
                from: None,
                via: None,
                device: None,
                count,
                text,
            });
        }
    }
}

impl Audit {
    /// Continues the trail in `dir`, and keeps it for this many days.
    pub(super) fn new(dir: PathBuf, days: u32) -> Self {
        let start = now_ms() * 1000;
        let trail = Trail {
            recent: VecDeque::new(),
            complete_after: start,
            last_id: start,
            written: start,
            logins: FloodLimit::new(LOGIN_BURST, PER_SOURCE),
            refusals: FloodLimit::new(REFUSAL_BURST, PER_SOURCE),
            changes: FloodLimit::new(CHANGE_BURST, CHANGES_PER_USER),
        };
        let files = Arc::new(AuditFiles { dir, days });
        Self { trail: Mutex::new(trail), files, wake: Notify::new() }
    }

    pub fn record(&self, entry: Entry) {
        let mut trail = self.trail.lock();
        let is_listed = match entry.kind {
            AuditKind::Admin => !entry.is_user_change || trail.changes.admit(&entry.user),
            AuditKind::Login => trail.logins.admit(&entry.user),
            AuditKind::Refused => trail.refusals.admit(&entry.from.to_string()),
        };
        if is_listed {
            trail.push(entry.into_record());
            self.wake.notify_one();
        }
    }

    /// A page of the records after this ID, oldest first, and whether more follow.
    pub async fn page(&self, after: u64) -> io::Result<(Vec<Record>, bool)> {
        let after = after.max(self.files.retained_from_ms(now_ms()) * 1000);
        let (mut records, is_complete) = {
            let trail = self.trail.lock();
            (trail.after(after), after >= trail.complete_after)
        };
        if !is_complete {
            let files = Arc::clone(&self.files);
            records.extend(spawn_blocking(move || files.read(after, PAGE + 1)).await??);
        }
        let by_id: BTreeMap<_, _> = records.into_iter().map(|record| (record.id, record)).collect();
        let more = by_id.len() > PAGE;
        Ok((by_id.into_values().take(PAGE).collect(), more))
    }

    /// Writes what is new. After a failure, the next call tries the same records again.
    async fn write(&self) -> io::Result<()> {
        let new = {
            let trail = self.trail.lock();
            trail.after(trail.written)
        };
        let Some(last) = new.last().map(|record| record.id) else { return Ok(()) };
        let files = Arc::clone(&self.files);
        spawn_blocking(move || files.append(&new)).await??;
        self.trail.lock().written = last;
        Ok(())
    }
}

/// Moves the trail from a data directory that was moved aside into the one that replaces it. There
/// it stays readable, and expires. Blocks.
pub fn keep_trail(old: &Path, new: &Path) -> io::Result<()> {
    if !old.join(DIRECTORY).is_dir() {
        return Ok(());
    }
    DirBuilder::new().mode(0o700).recursive(true).create(new)?;
    fs::rename(old.join(DIRECTORY), new.join(DIRECTORY))
}

/// Writes the trail and removes its old files, until the server stops.
pub(super) async fn run(server: ServerHandle, audit: Arc<Audit>) {
    let mut windows = interval(WINDOW);
    let mut has_failed = false;
    loop {
        let ends_window = tokio::select! {
            () = audit.wake.notified() => false,
            _ = windows.tick() => true,
            () = server.stop.cancelled() => true,
        };
        let stops = server.stop.is_cancelled();
        if ends_window || stops {
            audit.trail.lock().end_window();
        }
        let written = audit.write().await;
        if !has_failed && let Err(error) = &written {
            tracing::warn!(%error, "cannot write the audit trail to {}", audit.files.dir.display());
        }
        has_failed = written.is_err();
        if stops {
            return;
        }
        // Uses the cluster's time, so that one wrong clock does not empty the trail.
        if ends_window && server.node_status().leader.is_some() {
            let files = Arc::clone(&audit.files);
            let now = server.node.now_ms().min(now_ms());
            if let Ok(Err(error)) = spawn_blocking(move || files.expire(now)).await {
                tracing::debug!(%error, "cannot remove old files of the audit trail");
            }
        }
        server.stop.run_until_cancelled(sleep(WRITE_PAUSE)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn all(audit: &Audit) -> Vec<Record> {
        let mut all: Vec<Record> = Vec::new();
        loop {
            let (page, more) = audit.page(all.last().map_or(0, |last| last.id)).await.unwrap();
            all.extend(page);
            if !more {
                return all;
            }
        }
    }

    #[tokio::test]
    async fn a_flood_is_counted_and_displaces_no_command() {
        let dir = tempfile::tempdir().unwrap();
        let audit = Audit::new(dir.path().to_owned(), 30);
        for n in 0..20_000_u32 {
            let from = IpAddr::from(n.to_be_bytes());
            audit.record(Entry::refused("", from, "chat", "wrong password"));
            audit.record(Entry::login(format!("u{n}"), from, "chat"));
            if n % 5 == 0 {
                audit.record(Entry::command("root", from, "local", true));
            }
            if n % 5000 == 0 {
                audit.write().await.unwrap();
            }
        }
        audit.trail.lock().end_window();
        let records = all(&audit).await;
        let of = |kind| {
            let same = records.iter().filter(|record| record.kind == kind);
            (same.clone().count(), same.map(|record| record.count).sum::<u64>())
        };
        assert_eq!(of(AuditKind::Admin), (4000, 4000));
        assert_eq!(of(AuditKind::Login), (2001, 20_000));
        assert_eq!(of(AuditKind::Refused), (201, 20_000));
        audit.write().await.unwrap();
        assert_eq!(audit.files.read(0, usize::MAX).unwrap(), records);
    }

    #[tokio::test]
    async fn records_wait_in_memory_while_the_disk_fails() {
        let dir = tempfile::tempdir().unwrap();
        let blocked = dir.path().join("audit");
        std::fs::write(&blocked, "").unwrap();
        let audit = Audit::new(blocked.clone(), 30);
        audit.record(Entry::refused("", [10, 0, 0, 1].into(), "chat", "a\n\x1b".repeat(999)));
        assert!(audit.write().await.is_err());
        let records = all(&audit).await;
        assert_eq!(records[0].text.chars().count(), TEXT_CHARS);
        assert!(!records[0].text.contains(char::is_control));
        std::fs::remove_file(&blocked).unwrap();
        audit.write().await.unwrap();
        assert_eq!(audit.files.read(0, 9).unwrap(), records);
    }
}
