//! Hashes one server's data for `verify`. The state is hashed while apply is paused at a marked log
//! entry, so all servers hash the same state, whatever the load. The history is read afterwards.

use super::findings::{Digests, WRITES};
use super::set_verdict;
use crate::gather::Holder;
use crate::handle::ServerHandle;
use crate::history::extent_of;
use crate::state_reader::StateReader;
use bytes::Bytes;
use rustchat_chat::command::Command;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits;
use rustchat_chat::shards::{Slot, Slots, ranges, slot_of};
use rustchat_chat::state::State;
use rustchat_os::background;
use rustchat_os::threads::spawn_blocking;
use rustchat_store::record::{Row, Table};
use rustchat_store::shards::required_rows;
use rustchat_store::{Removals, SnapshotPage, Store, StoreError, keeps_deleted_text};
use rustchat_wire::peer::export::ExportKey;
use rustchat_wire::{log, stored};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::sync::LazyLock;
use std::time::Duration;

/// The name of the part that is a range of the history; if that is sharded, of its common rows.
const HISTORY: &str = "messages";
/// Marked entries whose digests are kept, for verifications that run at the same time.
const RECENT_DIGESTS: usize = 16;
/// Time for a server to reach the marked entry.
const CATCH_UP: Duration = Duration::from_secs(20);
/// Time limit for the marked entry. Generous, because each repeat makes all servers hash again.
const MARK_TIME: Duration = Duration::from_secs(30);

/// A command that changes nothing in any version, and that nothing else submits.
const MARKER: Command = Command::Marks(Vec::new());
static MARKER_ITEM: LazyLock<Bytes> = LazyLock::new(|| log::encode_command(&MARKER));

#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum DigestRequest {
    /// The state at this marked entry.
    State { index: LogIndex },
    /// The messages of these log entries, both included, after a quorum read.
    History { from: LogIndex, to: LogIndex },
    /// Tells a server the result: the parts in which it differs.
    Verdict { differs: Vec<String> },
}

/// An order-independent hash of rows, since each kind of store has its own order.
#[derive(Default)]
struct RowSum(u128);

impl RowSum {
    fn add(&mut self, row: &Row) {
        let hash = stored::next_hash(&[0; 32], std::slice::from_ref(row));
        let half = hash.first_chunk().copied().unwrap_or_default();
        self.0 = self.0.wrapping_add(u128::from_be_bytes(half));
    }

    fn hex(&self) -> String {
        format!("{:032x}", self.0)
    }
}

pub(crate) fn is_marked(items: &[Bytes]) -> bool {
    items.contains(&MARKER_ITEM)
}

/// Puts a marked entry into the log, and returns its index once it is applied here.
pub async fn mark_log(server: &ServerHandle) -> Option<LogIndex> {
    let before = server.state.read(|r| r.applied);
    let last = || server.state.integrity.findings.lock().digests.keys().next_back().copied();
    server.propose_until(&[MARKER], MARK_TIME, |_| last().filter(|index| *index > before)).await
}

/// Hashes the state in memory and in the store. Apply must be paused at this rolling hash.
pub(crate) async fn capture(reader: &StateReader, store: &dyn Store, hash: [u8; 32]) {
    let index = reader.read(|r| r.applied);
    let digests = of_state(reader.clone(), store, hash).await.map_err(|why| why.to_string());
    let recent = &mut reader.integrity.findings.lock().digests;
    recent.insert(index, digests);
    if recent.len() > RECENT_DIGESTS {
        recent.pop_first();
    }
}

async fn of_state(reader: StateReader, store: &dyn Store, hash: [u8; 32]) -> io::Result<Digests> {
    let writes = store.load().await.map_err(io::Error::other)?;
    let digests = spawn_blocking(move || {
        let mut loaded = State::default();
        let rows = writes.len() as u64;
        writes.into_iter().for_each(|write| loaded.load(write));
        let mut parts = of_tables(&loaded, "in the store");
        parts.extend(reader.read(|r| of_tables(&r.state, "in memory")));
        parts.insert(WRITES.to_owned(), blake3::Hash::from_bytes(hash).to_string());
        Digests { parts, rows, ..Digests::default() }
    });
    Ok(digests.await?)
}

fn of_tables(state: &State, location: &str) -> BTreeMap<String, String> {
    let mut sums: BTreeMap<_, RowSum> = BTreeMap::new();
    for row in state.rows().flat_map(|write| stored::rows(LogIndex::ZERO, &write)) {
        sums.entry(row.table).or_default().add(&row);
    }
    sums.iter()
        .map(|(table, sum)| (format!("{table:?} {location}").to_lowercase(), sum.hex()))
        .collect()
}

async fn of_history(
    server: &ServerHandle,
    from: LogIndex,
    to: LogIndex,
    on_progress: impl Fn(LogIndex),
) -> Result<Digests, StoreError> {
    on_progress(from);
    server.store.damage().check_reliable()?;
    let _pin = server.store.upkeep().pin().await;
    let removals = server.state.read(|r| Removals::of(&r.state));
    let own = Holder::of(server);
    let shards = server.state.read(|r| r.state.shards().clone());
    let everywhere = if shards.is_sharded() { Slots::NONE } else { Slots::ALL };
    // The holders of a lost slot may have different parts of it.
    let mut held = own.held().await - everywhere - shards.incomplete;
    let mut sums: BTreeMap<Slot, RowSum> = BTreeMap::new();
    let mut after = (from > LogIndex::ZERO).then(|| ExportKey::end_of(from - 1));
    let mut sum = RowSum::default();
    let mut rows = 0;
    let mut has_deleted_text = false;
    while let Some(SnapshotPage { rows: page, last }) =
        background::step(server.store.export(after, to, limits::SNAPSHOT_PAGE)).await?
    {
        after = Some(last);
        on_progress(last.index);
        has_deleted_text = has_deleted_text || keeps_deleted_text(&*server.store, &page).await?;
        let page = page.into_iter().filter_map(|row| removals.comparable(row).transpose());
        let page = page.collect::<Result<Vec<Row>, _>>()?;
        rows += page.len() as u64;
        // Index rows follow the row that they refer to.
        let mut slots = Vec::new();
        for row in page.iter().take_while(|_| !held.is_empty()) {
            match row.table {
                Table::History => slots = slots_of(row)?,
                Table::Exports => slots.clear(),
                _ => {}
            }
            slots.iter().for_each(|slot| sums.entry(*slot).or_default().add(row));
        }
        required_rows(&*server.store, everywhere, page).await?.iter().for_each(|row| sum.add(row));
    }
    held = held & own.held().await;
    let slots = held.iter().map(|slot| (slot, sums.entry(slot).or_default().hex())).collect();
    let parts = BTreeMap::from([(HISTORY.to_owned(), sum.hex())]);
    Ok(Digests { parts, rows, slots, has_deleted_text })
}

/// The slots in which a row of history has messages.
fn slots_of(row: &Row) -> Result<Vec<Slot>, StoreError> {
    let unreadable = |error| StoreError::corrupt(format!("the history holds {error}"));
    let (conversation, seqs) = extent_of(row).map_err(unreadable)?;
    Ok(ranges(seqs).map(|seqs| slot_of(conversation, seqs.from)).collect())
}

/// Answers one request of a verification. `on_progress` gets the log index up to which the history
/// has been read.
pub async fn answer(
    server: &ServerHandle,
    question: DigestRequest,
    on_progress: impl Fn(LogIndex) + Send + 'static,
) -> io::Result<Digests> {
    match question {
        DigestRequest::State { index } => {
            if !server.node.wait_applied(index, CATCH_UP).await {
                return Err(io::Error::other("it has not applied the log that far"));
            }
            let digests = server.state.integrity.findings.lock().digests.get(&index).cloned();
            let missed =
                || Err("it was restarted or got a snapshot just now: try again".to_owned());
            digests.unwrap_or_else(missed).map_err(io::Error::other)
        }
        DigestRequest::History { from, to } => {
            server
                .node
                .read_barrier()
                .await
                .map_err(|_| io::Error::other("it reaches no majority"))?;
            let own = server.clone();
            let hashed = async move { of_history(&own, from, to, on_progress).await };
            let hashed = server.until_stop(hashed);
            let hashed = background::run("verify", hashed).await?;
            match hashed.ok_or_else(|| io::Error::other("it is stopping"))? {
                Err(StoreError::Damaged(_)) => Err(io::Error::other(
                    "its history is damaged: `rustchat status` shows the repair",
                )),
                Err(StoreError::Corrupt(why)) => {
                    tracing::error!(why = why.to_string(), "the history is damaged");
                    Ok(Digests::default())
                }
                digests => digests.map_err(io::Error::other),
            }
        }
        DigestRequest::Verdict { differs } => {
            set_verdict(server, (!differs.is_empty()).then(|| differs.join(", "))).await;
            Ok(Digests::default())
        }
    }
}
