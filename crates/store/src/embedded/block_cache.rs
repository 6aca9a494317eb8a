//! Chooses the size of the block cache. Any scan of the history fills the cache, so all of it counts
//! towards a server's memory.

use fjall::{AbstractTree as _, Database, KeyspaceCreateOptions};

/// Bytes for each processor. `fjall` divides them into four parts, each of which must hold the
/// largest filter of a history that 0.1.0 has created: about 2 MiB.
const BYTES_PER_CORE: u64 = 16 << 20;
/// The limit for all later histories, whose filters are split into small blocks. With glibc, each
/// thread that scans can retain this much, because its arena keeps the evicted blocks' memory.
const MAX_BYTES: u64 = 16 << 20;

/// Opens a database with `open`, which gets the size of the cache in bytes.
pub(super) fn open_sized(
    cores: usize,
    open: impl Fn(u64) -> fjall::Result<Database>,
) -> fjall::Result<Database> {
    let for_whole_filters = BYTES_PER_CORE * cores.next_power_of_two() as u64;
    let db = open(for_whole_filters.min(MAX_BYTES))?;
    if for_whole_filters <= MAX_BYTES || !has_whole_filters(&db)? {
        return Ok(db);
    }
    drop(db);
    open(for_whole_filters)
}

/// Whether 0.1.0 has created the history. A keyspace keeps the options that it was created with.
fn has_whole_filters(db: &Database) -> fjall::Result<bool> {
    for name in db.list_keyspace_names().iter().filter(|name| name.starts_with("history-")) {
        let keyspace = db.keyspace(name, KeyspaceCreateOptions::default)?;
        if keyspace.tree.tree_config().filter_block_partitioning_policy.contains(&false) {
            return Ok(true);
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::super::history_tables::History;
    use super::*;

    #[test]
    fn the_cache_grows_with_the_cores_only_for_a_history_with_whole_filters() {
        let dir = tempfile::tempdir().unwrap();
        let open = |cores| {
            open_sized(cores, |bytes| Database::builder(dir.path()).cache_size(bytes).open())
                .unwrap()
        };
        History::open(&open(64), 1).unwrap();
        assert_eq!(open(1).cache_capacity(), BYTES_PER_CORE);
        assert_eq!(open(64).cache_capacity(), MAX_BYTES);
        open(64).keyspace("history-0", KeyspaceCreateOptions::default).unwrap();
        assert_eq!(open(64).cache_capacity(), 64 * BYTES_PER_CORE);
    }
}
