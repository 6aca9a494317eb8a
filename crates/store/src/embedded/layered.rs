//! [`Tables`] over the tables on disk and the write buffer together. The buffer is read first,
//! because a row leaves it only once it is on disk.

use super::failure::failed;
use super::history_tables::{History, copied, key_of, rows_in};
use super::write_buffer::{WriteBuffer, number};
use crate::StoreError;
use crate::damage::check_value;
use crate::record::{LogId, Table};
use crate::tables::{Peek, Tables, Visit, is_small, visit_all};
use bytes::Bytes;
use fjall::{Database, Guard, Keyspace};
use std::cmp::Ordering;
use std::ops::Bound;

pub(super) struct OpenTables {
    pub(super) db: Database,
    pub(super) state: Keyspace,
    pub(super) history: History,
    /// History of a snapshot that will replace the current one.
    pub(super) import: Option<History>,
    /// The last entry of the most recently installed snapshot.
    pub(super) installed: Option<LogId>,
    /// An unused generation. None is reused, because `fjall` keeps the name of a deleted keyspace
    /// until the database is closed.
    pub(super) next_generation: u64,
}

impl OpenTables {
    pub(super) fn histories(&self) -> impl Iterator<Item = &History> {
        [&self.history].into_iter().chain(&self.import)
    }

    pub(super) fn keyspaces(&self) -> impl Iterator<Item = &Keyspace> {
        self.histories().flat_map(History::keyspaces).chain([&self.state])
    }

    /// The keyspace for a key of [`key_of`].
    pub(super) fn keyspace(&self, key: &[u8]) -> &Keyspace {
        match key.first().and_then(|table| Table::from_number(u32::from(*table))) {
            Some(table) if is_small(table) => &self.state,
            _ => self.history.keyspace(key),
        }
    }

    fn range(
        &self,
        table: u8,
        (from, to): (Bound<Bytes>, Bound<Bytes>),
    ) -> impl DoubleEndedIterator<Item = Guard> {
        let after = |key: &[u8]| [&[table], key, &[0]].concat();
        let start = match from {
            Bound::Unbounded => vec![table],
            Bound::Included(key) => key_of(table, &key),
            Bound::Excluded(key) => after(&key),
        };
        let end = match to {
            Bound::Unbounded => vec![table + 1],
            Bound::Included(key) => after(&key),
            Bound::Excluded(key) => key_of(table, &key),
        };
        rows_in(start..end, |key| self.keyspace(key))
    }
}

/// The tables on disk and the write buffer.
pub(super) struct BufferedTables<'a> {
    pub(super) open: &'a OpenTables,
    pub(super) buffer: &'a WriteBuffer,
}

/// Merges both in key order; for equal keys the buffered row wins.
fn merged(
    fresh: impl Iterator<Item = (Bytes, Bytes)>,
    rows: impl Iterator<Item = Result<(Bytes, Bytes), StoreError>>,
) -> impl Iterator<Item = Result<(Bytes, Bytes), StoreError>> {
    let mut fresh = fresh.peekable();
    let mut rows = rows.peekable();
    std::iter::from_fn(move || {
        let order = match (fresh.peek(), rows.peek()) {
            (Some((key, _)), Some(Ok((there, _)))) => key.cmp(there),
            (Some(_), None) => Ordering::Less,
            _ => Ordering::Greater,
        };
        if order == Ordering::Equal {
            rows.next();
        }
        if order == Ordering::Greater { rows.next() } else { fresh.next().map(Ok) }
    })
}

fn checked((key, value): (Bytes, Bytes)) -> Result<(Bytes, Bytes), StoreError> {
    check_value(&value)?;
    Ok((key, value))
}

impl Tables for BufferedTables<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let table = number(table);
        if let Some(value) = self.buffer.get(table, key) {
            return Ok(Some(value));
        }
        let key = key_of(table, key);
        let value = self.open.keyspace(&key).get(key).map_err(failed)?;
        value.as_deref().map(check_value).transpose()?;
        Ok(value.map(|value| Bytes::copy_from_slice(&value)))
    }

    fn scan(
        &self,
        table: Table,
        (from, to): (Bound<Bytes>, Bound<Bytes>),
        visit: Visit<'_>,
    ) -> Result<(), StoreError> {
        let table = number(table);
        let fresh = self.buffer.range(table, (from.clone(), to.clone()));
        let rows = self.open.range(table, (from, to));
        let rows = rows.map(|row| row.into_inner().map(copied).map_err(failed));
        visit_all(merged(fresh.into_iter(), rows).map(|row| checked(row?)), visit)
    }

    fn last(
        &self,
        table: Table,
        from: Bytes,
        to: Bytes,
    ) -> Result<Option<(Bytes, Bytes)>, StoreError> {
        let table = number(table);
        let fresh = self.buffer.last(table, from.clone(), to.clone());
        let row = self.open.range(table, (Bound::Included(from), Bound::Included(to))).next_back();
        let row = row.map(|row| row.into_inner().map_err(failed)).transpose()?.map(copied);
        let last = match (fresh, row) {
            (Some(fresh), Some(row)) if row.0 > fresh.0 => Some(row),
            (fresh, row) => fresh.or(row),
        };
        last.map(checked).transpose()
    }

    fn peek(
        &self,
        table: Table,
        from: Bytes,
        to: Bytes,
        visit: Peek<'_>,
    ) -> Result<(), StoreError> {
        let table = number(table);
        let range = (Bound::Included(from), Bound::Included(to));
        let fresh = self.buffer.range(table, range.clone());
        fresh.values().try_for_each(|value| visit(value))?;
        for row in self.open.range(table, range) {
            let (key, value) = row.into_inner().map_err(failed)?;
            // The buffered row wins: a message in it may have been deleted since.
            if !key.get(1..).is_some_and(|key| fresh.contains_key(key)) {
                check_value(&value)?;
                visit(&value)?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::embedded::state_tables::StateTables;
    use crate::record::{Checkpoint, LogId, Row};
    use rand::RngExt;
    use rand::rngs::StdRng;
    use rustchat_chat::ids::LogIndex;
    use rustchat_chat::scripts::seeds;
    use std::collections::{BTreeMap, BTreeSet};
    use std::ops::ControlFlow;

    const TABLES: [Table; 3] = [Table::Users, Table::History, Table::SentIndex];

    type Model = BTreeMap<(u32, Bytes), Bytes>;

    fn key(rng: &mut StdRng) -> Bytes {
        // On both sides of the keys of chunks, which begin with 0xfffe.
        Bytes::copy_from_slice(&[0xff, rng.random_range(0xfd..=0xff), rng.random_range(0..13)])
    }

    fn step(rng: &mut StdRng, model: &mut Model) -> Vec<Row> {
        let row = |rng: &mut StdRng| Row {
            table: TABLES[rng.random_range(0..TABLES.len())],
            key: key(rng),
            value: Bytes::copy_from_slice(&rng.random::<[u8; 4]>()),
        };
        let rows: Vec<Row> = (0..rng.random_range(0..6)).map(|_| row(rng)).collect();
        let keyed = rows.iter().map(|r| ((r.table as u32, r.key.clone()), r.value.clone()));
        model.extend(keyed);
        rows
    }

    fn mark(index: u64) -> Checkpoint {
        Checkpoint {
            applied: Some(LogId { term: 1, index: LogIndex(index) }),
            hash: [index as u8; 32],
            ..Checkpoint::default()
        }
    }

    fn compare(rng: &mut StdRng, state: &StateTables, model: &Model) {
        let table = TABLES[rng.random_range(0..TABLES.len())];
        let a = key(rng);
        let b = key(rng);
        let (from, to) = if a < b { (a, b) } else { (b, a) };
        let number = |key: &Bytes| (table as u32, key.clone());
        let stop = rng.random_range(1..30_usize);
        let (got, rows, last, peeked) = state
            .query(|tables| {
                let mut rows = Vec::new();
                let mut peeked = BTreeSet::new();
                tables.peek(table, from.clone(), to.clone(), &mut |value| {
                    peeked.insert(Bytes::copy_from_slice(value));
                    Ok(())
                })?;
                let range = (Bound::Included(from.clone()), Bound::Excluded(to.clone()));
                tables.scan(table, range, &mut |key, value| {
                    rows.push((key, value));
                    let stops = rows.len() == stop;
                    Ok(if stops { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
                })?;
                let last = tables.last(table, from.clone(), to.clone())?;
                Ok((tables.get(table, &from)?, rows, last, peeked))
            })
            .unwrap();
        assert_eq!(got.as_ref(), model.get(&number(&from)));
        let own = |((_, key), value): (&(u32, Bytes), &Bytes)| (key.clone(), value.clone());
        let expected: Vec<_> =
            model.range(number(&from)..number(&to)).take(stop).map(own).collect();
        assert_eq!(rows, expected);
        assert_eq!(last, model.range(number(&from)..=number(&to)).next_back().map(own));
        let there = model.range(number(&from)..=number(&to)).map(|(_, value)| value.clone());
        assert_eq!(peeked, there.collect::<BTreeSet<_>>());
    }

    #[test]
    #[ignore = "slow: tests/all"]
    fn memory_and_disk_together_hold_every_row_once_and_a_crash_loses_a_tail_at_most() {
        seeds(20, |rng| {
            let dir = tempfile::tempdir().unwrap();
            let mut state = StateTables::open(dir.path()).unwrap();
            // The state after each entry.
            let mut models = vec![Model::new()];
            for _ in 0..300 {
                let mut model = models.last().unwrap().clone();
                let rows = step(rng, &mut model);
                models.push(model);
                let index = models.len() as u64 - 1;
                state.commit(mark(index), rows).unwrap();
                compare(rng, &state, models.last().unwrap());
                let hash = state.hash_at(LogIndex(index).saturating_sub(rng.random_range(0..5)));
                assert!(index < 5 || hash.unwrap().is_some());
                let sure = match rng.random_range(0..60) {
                    0 => state.persist().map(|()| index).unwrap(),
                    1 => 0,
                    _ => continue,
                };
                // Simulates a crash, which loses what is in memory.
                drop(state);
                state = StateTables::open(dir.path()).unwrap();
                let at = state.checkpoint().applied.map_or(0, |id| id.index.0);
                assert!(at >= sure, "{at}: it was durable up to {sure}");
                models.truncate(usize::try_from(at).unwrap() + 1);
                compare(rng, &state, models.last().unwrap());
            }
            state.close().unwrap();
            let state = StateTables::open(dir.path()).unwrap();
            assert_eq!(
                state.checkpoint().applied.map_or(0, |id| id.index.0),
                models.len() as u64 - 1
            );
            compare(rng, &state, models.last().unwrap());
        });
    }
}
