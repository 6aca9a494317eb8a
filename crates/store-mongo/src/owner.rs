//! Ensures that only one process at a time writes to the database. The node's document has an epoch
//! that rises each time another process takes over; later writes of the previous owner are refused,
//! because they name an older epoch.
//!
//! The owner renews its claim by raising the `beat` field. A process that finds the database
//! claimed watches that field: while it changes, the process gives up; if it does not change for
//! [`STORE_CLAIM_WATCH`], or the owner's process is known to have ended, it takes over. What the
//! previous owner wrote is then complete: the same document says how far the log reaches, and only
//! the owner of the current epoch can change it.
//!
//! A process that reopens the database after an outage finds its own claim, which it could not
//! release. It takes that over at once, with a new epoch, so its late writes are refused too.

use super::db::Db;
use super::documents::{FieldReader, to_document};
use super::fields::{self, NODE, NODE_KEY, int};
use mongodb::bson::{DateTime, Document, doc};
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_chat::limits::{STORE_CLAIM_WATCH, STORE_LEASE_RENEWAL};
use rustchat_store::{Identity, StoreError};
use rustix::io::Errno;
use rustix::process::{Pid, test_kill_process};
use std::collections::BTreeSet;
use std::sync::LazyLock;
use tokio::time::{Instant, sleep};

/// The format of the documents; raised when older versions could not read them.
const FORMAT: u64 = 1;

/// Identifies this process in all its claims. Random, because a PID is not unique among machines.
static PROCESS_TOKEN: LazyLock<String> = LazyLock::new(random_token);

fn random_token() -> String {
    hex::encode(rand::random::<[u8; 16]>())
}

/// The process that owns the database.
#[derive(Debug)]
struct OwningProcess {
    host: String,
    boot: String,
    /// The PID namespace, outside of which the PID means nothing.
    namespace: String,
    pid: u32,
    /// Start time in clock ticks after boot: distinguishes the process from a later one with the
    /// same PID.
    started: String,
    /// Random: distinguishes two claims of the same process.
    token: String,
}

fn file(path: &str) -> String {
    std::fs::read_to_string(path).map(|text| text.trim().to_owned()).unwrap_or_default()
}

/// The start time of a process; empty if it does not exist or is hidden.
fn started(pid: u32) -> String {
    let stat = file(&format!("/proc/{pid}/stat"));
    // The name, in brackets, may contain anything; the start time is the 20th field after it.
    let fields = stat.rsplit_once(')').map(|(_, rest)| rest).unwrap_or_default();
    fields.split_whitespace().nth(19).unwrap_or_default().to_owned()
}

/// Whether a process exists. Also finds processes that `/proc` hides, as systemd's
/// `ProtectProc=invisible` does with those of other users.
fn exists(pid: u32) -> bool {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw);
    pid.is_some_and(|pid| test_kill_process(pid) != Err(Errno::SRCH))
}

/// Whether a process that started at `then` has ended: its PID is unused (`exists` is false), or
/// belongs to a process that started at another time (`now`, empty if hidden).
fn ended(exists: bool, now: &str, then: &str) -> bool {
    !exists || (!now.is_empty() && now != then)
}

impl OwningProcess {
    fn me() -> Self {
        let namespace = std::fs::read_link("/proc/self/ns/pid");
        let pid = std::process::id();
        Self {
            host: file("/proc/sys/kernel/hostname"),
            boot: file("/proc/sys/kernel/random/boot_id"),
            namespace: namespace.map(|ns| ns.display().to_string()).unwrap_or_default(),
            pid,
            started: started(pid),
            token: random_token(),
        }
    }

    fn document(&self) -> Document {
        doc! {
            "host": &self.host,
            "boot": &self.boot,
            "pid_namespace": &self.namespace,
            "pid": int(self.pid.into()),
            "process_started": &self.started,
            "process_token": &*PROCESS_TOKEN,
            "token": &self.token,
            "since": DateTime::now(),
        }
    }

    /// Whether the other holder's process is known to have ended. That is only known if it ran on
    /// this machine, since the last boot, in the same PID namespace.
    fn knows_ended(&self, other: &Document) -> bool {
        let text = |field| other.get_str(field).unwrap_or_default();
        let pid = fields::number(other, "pid").and_then(|pid| u32::try_from(pid).ok());
        let here = !self.boot.is_empty()
            && !self.namespace.is_empty()
            && (text("host"), text("boot"), text("pid_namespace"))
                == (&*self.host, &*self.boot, &*self.namespace);
        here && pid.is_some_and(|pid| ended(exists(pid), &started(pid), text("process_started")))
    }
}

fn is_this_process(holder: &Document) -> bool {
    holder.get_str("process_token").is_ok_and(|token| token == *PROCESS_TOKEN)
}

/// Whether the owner is alive, judged by the changes of `beat`.
#[derive(Debug, PartialEq, Eq)]
enum SeenOwner {
    Alive,
    Silent,
    Unclear,
}

/// Watches the `beat` field of the process that owns the database.
#[derive(Debug, Default)]
struct OwnerWatch {
    /// The last epoch and beat, and since when they have not changed.
    last: Option<((u64, u64), Instant)>,
    moves: u32,
}

impl OwnerWatch {
    fn observe(&mut self, now: (u64, u64), at: Instant) -> SeenOwner {
        match self.last {
            Some((before, since)) if before == now => {
                if at.duration_since(since) >= STORE_CLAIM_WATCH {
                    SeenOwner::Silent
                } else {
                    SeenOwner::Unclear
                }
            }
            Some(_) if self.moves > 0 => SeenOwner::Alive,
            before => {
                // A single change may be the last one of a process that has just ended.
                self.moves += u32::from(before.is_some());
                self.last = Some((now, at));
                SeenOwner::Unclear
            }
        }
    }
}

/// Claims the database for this process. Returns the node's document after the claim.
///
/// # Errors
/// `NotOurs` if another process holds it, or it belongs to another node or cluster.
pub(super) async fn claim(
    db: &Db,
    node_id: NodeId,
    cluster: Option<ClusterId>,
) -> Result<Document, StoreError> {
    let me = OwningProcess::me();
    let mut watch = OwnerWatch::default();
    loop {
        let Some(found) = db.one(NODE, doc! { "_id": NODE_KEY }, doc! {}).await? else {
            // If another process inserts its document first, the next iteration finds that one.
            let epoch = latest_aside_epoch(db).await? + 1;
            db.insert(NODE, vec![fresh(node_id, epoch, &me)]).await?;
            continue;
        };
        check(db, &found, node_id, cluster)?;
        let read = FieldReader { collection: NODE, document: &found };
        let epoch = read.number("epoch")?;
        let beat = read.number("beat")?;
        let holder = found.get_document("held_by").map_err(|_| read.bad("held_by"))?;
        if holder.get_str("token").is_ok_and(|token| token == me.token) {
            return Ok(found);
        }
        // Only when reopening: otherwise another store of this process may still use its claim.
        let is_given_up = db.was_reached() && is_this_process(holder);
        let free = fields::flag(&found, "released") || is_given_up || me.knows_ended(holder);
        if !free {
            match watch.observe((epoch, beat), Instant::now()) {
                SeenOwner::Alive => return Err(in_use(db, holder)),
                SeenOwner::Silent => tracing::warn!(
                    epoch,
                    "taking over the database: its last process does not answer"
                ),
                SeenOwner::Unclear => {
                    sleep(STORE_LEASE_RENEWAL / 2).await;
                    continue;
                }
            }
        }
        let same = doc! { "_id": NODE_KEY, "epoch": int(epoch), "beat": int(beat) };
        let last = found.get("last").cloned();
        let taken = doc! { "$set": {
            "epoch": int(epoch + 1), "beat": int(0), "released": false,
            "held_by": me.document(), "last_at_takeover": last,
        }};
        // No match means that the document has changed: check it again.
        if let Some(taken) = db.modify(NODE, same, taken).await? {
            return Ok(taken);
        }
    }
}

fn in_use(db: &Db, holder: &Document) -> StoreError {
    let host = holder.get_str("host").unwrap_or("another machine");
    let pid = fields::number(holder, "pid").unwrap_or(0);
    StoreError::NotOurs(format!(
        "database {} is used by another rustchat process (host {host}, pid {pid}): stop that \
         one, or give each server a database of its own",
        db.name()
    ))
}

fn fresh(node_id: NodeId, epoch: u64, me: &OwningProcess) -> Document {
    let identity = Identity::fresh(node_id);
    let mut document = doc! {
        "_id": NODE_KEY, "format": int(FORMAT), "epoch": int(epoch), "beat": int(0), "released": false,
        "held_by": me.document(), "vote": null, "last": null, "purged": null, "committed": null,
        // Unused, but 0.1.0 requires it.
        "acknowledged": {},
    };
    document.extend(to_document(&identity));
    document
}

/// Reads the identity from the node's document.
///
/// # Errors
/// `Corrupt` if a field is missing or unreadable.
pub(super) fn identity(document: &Document) -> Result<Identity, StoreError> {
    FieldReader { collection: NODE, document }.all()
}

/// Refuses a database whose collections a newer program has laid out.
pub(super) fn check_layout(db: &Db, node: &Document) -> Result<(), StoreError> {
    let format = FieldReader { collection: NODE, document: node }.number("format")?;
    if format > FORMAT {
        return Err(StoreError::NotOurs(format!(
            "database {} was written by a newer rustchat (format {format}, this one knows \
             {FORMAT}): run the newer program",
            db.name()
        )));
    }
    Ok(())
}

fn check(
    db: &Db,
    found: &Document,
    node_id: NodeId,
    cluster: Option<ClusterId>,
) -> Result<(), StoreError> {
    let name = db.name();
    check_layout(db, found)?;
    let stored = identity(found)?;
    if stored.node_id != node_id {
        return Err(StoreError::NotOurs(format!(
            "database {name} holds the data of server {}, but this is server {node_id}: give each \
             server a database of its own",
            stored.node_id
        )));
    }
    match (stored.cluster, cluster) {
        (Some(theirs), Some(ours)) if theirs != ours => Err(StoreError::NotOurs(format!(
            "database {name} belongs to the cluster {theirs}, but nodes.conf says {ours}: use \
             another database, or correct `cluster_id`"
        ))),
        _ => Ok(()),
    }
}

/// The prefix of collections that were renamed or copied.
pub(super) const ASIDE: &str = "aside_";

/// The highest epoch whose data was moved or copied aside; 0 if none was. A new node's epoch is
/// higher, so that late writes of an earlier node cannot match it.
///
/// # Errors
/// If the database does not answer.
pub(super) async fn latest_aside_epoch(db: &Db) -> Result<u64, StoreError> {
    Ok(aside_epochs(db).await?.last().copied().unwrap_or(0))
}

pub(super) async fn aside_epochs(db: &Db) -> Result<BTreeSet<u64>, StoreError> {
    let epoch = |name: &String| name.strip_prefix(ASIDE)?.split('_').next()?.parse().ok();
    Ok(db.collections().await?.iter().filter_map(epoch).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_counts_as_ended_only_if_that_is_certain() {
        assert!(ended(false, "", "100"), "there is none");
        assert!(ended(true, "200", "100"), "another one has its number");
        assert!(!ended(true, "100", "100"), "it runs");
        assert!(!ended(true, "", "100"), "it runs, and /proc hides it");
    }

    #[test]
    fn a_process_exists_until_it_is_reaped() {
        let mut child = std::process::Command::new("cat");
        let mut child = child.stdin(std::process::Stdio::piped()).spawn().unwrap();
        assert!(exists(child.id()) && exists(std::process::id()));
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(!exists(child.id()));
    }
}
