//! Merges the pages of several holders into one sequence, in the order of the log. Any holder can
//! continue where another has stopped, so servers may fail and slots may move meanwhile.

use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_chat::shards::{SLOTS, Slots};
use rustchat_store::record::Row;
use rustchat_store::{StoreError, transfer};
use rustchat_wire::peer::export::{ExportKey, ExportPage};
use std::collections::{BTreeMap, BTreeSet};

/// Rounds of requests to all servers, because a slot may move to one that was asked already.
const ROUNDS: usize = 2;

#[derive(Debug, thiserror::Error)]
pub enum GatherError {
    /// This server's own store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("no holder answers for {} of {SLOTS} slots of the history", .0.len())]
    NoHolder(Slots),
}

pub trait Holders: Send + Sync {
    /// Node IDs of the other servers, those with most of these slots first.
    fn others(&self, slots: Slots) -> Vec<NodeId>;

    fn own_page(
        &self,
        slots: Slots,
        after: Option<ExportKey>,
        with_common: bool,
    ) -> impl Future<Output = Result<ExportPage, StoreError>> + Send;

    /// `None` if the server does not answer.
    fn page_of(
        &self,
        node_id: NodeId,
        slots: Slots,
        after: Option<ExportKey>,
        with_common: bool,
    ) -> impl Future<Output = Option<ExportPage>> + Send;
}

/// How far some slots have been read.
#[derive(Clone, Copy)]
struct Cursor {
    slots: Slots,
    after: Option<ExportKey>,
    /// The cursor also reads the rows that every server has: here, unless they are damaged.
    with_common: bool,
}

impl Cursor {
    fn is_empty(self) -> bool {
        self.slots.is_empty() && !self.with_common
    }
}

pub struct Merger<H> {
    holders: H,
    slots: Slots,
    /// The cursors that have not reached the end.
    cursors: Vec<Cursor>,
    /// Rows that some cursor has not passed yet: at most a page for each of the others.
    read: BTreeMap<ExportKey, Vec<Row>>,
    /// Servers that did not answer once. They are asked last.
    failed: BTreeSet<NodeId>,
}

impl<H: Holders> Merger<H> {
    /// Reads these slots and the rows that every server has.
    pub fn new(holders: H, slots: Slots) -> Self {
        Self { holders, slots, cursors: Vec::new(), read: BTreeMap::new(), failed: BTreeSet::new() }
    }

    /// Reads the first pages. Returns the slots without a holder: of these, the pages have only
    /// what happens to be on this server.
    pub async fn start(&mut self, after: Option<ExportKey>) -> Result<Slots, StoreError> {
        self.advance(Cursor { slots: self.slots, after, with_common: true }).await
    }

    /// The next page; `None` after the last. The merger must not be used after an error.
    pub async fn next(&mut self) -> Result<Option<Vec<Row>>, GatherError> {
        loop {
            self.cursors.sort_by_key(|cursor| std::cmp::Reverse(cursor.after));
            let mut rows = Vec::new();
            let mut bytes = 0;
            while bytes < limits::SNAPSHOT_PAGE
                && let Some(first) = self.read.first_entry()
                && self.cursors.last().is_none_or(|slowest| Some(*first.key()) <= slowest.after)
            {
                let group = first.remove();
                bytes += group.iter().map(|row| row.key.len() + row.value.len()).sum::<usize>();
                rows.extend(group);
            }
            if !rows.is_empty() {
                return Ok(Some(rows));
            }
            let Some(slowest) = self.cursors.pop() else { return Ok(None) };
            let missing = self.advance(slowest).await?;
            if !missing.is_empty() {
                return Err(GatherError::NoHolder(missing));
            }
        }
    }

    /// Reads a page of each of a cursor's slots. Returns the slots without a holder.
    async fn advance(&mut self, mut rest: Cursor) -> Result<Slots, StoreError> {
        let mut damage = None;
        for _ in 0..ROUNDS {
            let slots = if rest.with_common { self.slots } else { rest.slots };
            match self.holders.own_page(slots, rest.after, rest.with_common).await {
                Err(error @ StoreError::Damaged(_)) => damage = Some(error),
                own => self
                    .add(&mut rest, own?)
                    .ok_or_else(|| StoreError::corrupt("a row of history has no index"))?,
            }
            let mut others = self.holders.others(rest.slots);
            others.sort_by_key(|node_id| self.failed.contains(node_id));
            for node_id in others {
                if rest.is_empty() {
                    break;
                }
                let page =
                    self.holders.page_of(node_id, rest.slots, rest.after, rest.with_common).await;
                if page.and_then(|page| self.add(&mut rest, page)).is_none() {
                    self.failed.insert(node_id);
                }
            }
            if rest.is_empty() {
                return Ok(Slots::NONE);
            }
        }
        damage.map_or(Ok(rest.slots), Err)
    }

    /// Moves the slots that a page covers from `rest` to a new cursor. `None`: it is malformed.
    fn add(&mut self, rest: &mut Cursor, page: ExportPage) -> Option<()> {
        let next = Cursor { slots: page.slots & rest.slots, after: page.last, ..*rest };
        if next.is_empty() {
            return Some(());
        }
        for (key, group) in transfer::by_key(&page.rows).ok()? {
            self.read.entry(key).or_insert_with(|| group.to_vec());
        }
        self.cursors.extend(next.after.map(|_| next));
        rest.slots = rest.slots - next.slots;
        rest.with_common = false;
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::StdRng;
    use rustchat_chat::ids::LogIndex;
    use rustchat_chat::scripts::{log, seeds};
    use rustchat_chat::state::State;
    use rustchat_store::memory::Memory;
    use rustchat_store::prelude::*;
    use rustchat_store::record::{Checkpoint, LogId};
    use rustchat_store::shards::filter_page;
    use rustchat_wire::stored;
    use std::sync::atomic::{AtomicU32, Ordering};

    /// Servers 0 to 3 with two copies and pages of different sizes. All slots move again and again.
    struct Moving<'a> {
        store: &'a Memory,
        calls: AtomicU32,
        /// The servers up to this one stop answering after some calls.
        dying: u32,
    }

    impl Moving<'_> {
        async fn read(&self, server: u32, cursor: Cursor) -> ExportPage {
            let turn = server + self.calls.fetch_add(1, Ordering::Relaxed) / 11;
            let slots = cursor.slots.iter().filter(|s| (u32::from(*s) + turn) % 4 < 2).collect();
            let page = self.store.export(cursor.after, LogIndex::MAX, 300 * server as usize).await;
            let (rows, last) = page.unwrap().map(|page| (page.rows, page.last)).unzip();
            let rows = filter_page(self.store, slots, cursor.with_common, rows.unwrap_or_default());
            let page =
                ExportPage { slots, rows: rows.await.unwrap(), last, ..ExportPage::default() };
            ExportPage::decode(page.encode()).unwrap()
        }
    }

    impl Holders for Moving<'_> {
        fn others(&self, _: Slots) -> Vec<NodeId> {
            [1, 2, 3].map(NodeId).to_vec()
        }

        async fn own_page(
            &self,
            slots: Slots,
            after: Option<ExportKey>,
            with_common: bool,
        ) -> Result<ExportPage, StoreError> {
            Ok(self.read(0, Cursor { slots, after, with_common }).await)
        }

        async fn page_of(
            &self,
            NodeId(node_id): NodeId,
            slots: Slots,
            after: Option<ExportKey>,
            with_common: bool,
        ) -> Option<ExportPage> {
            if node_id <= self.dying && self.calls.load(Ordering::Relaxed) > 3 {
                return None;
            }
            Some(self.read(node_id, Cursor { slots, after, with_common }).await)
        }
    }

    async fn filled(rng: &mut StdRng) -> Memory {
        let store = Memory::new(NodeId(1));
        let mut state = State::default();
        for (index, (at_ms, commands)) in (1..).zip(log(rng, 100)) {
            let writes = state.apply(at_ms, &commands).writes;
            let rows =
                writes.iter().flat_map(|write| stored::rows(LogIndex(index), write)).collect();
            let applied = Some(LogId { term: 1, index: LogIndex(index) });
            store.commit(Checkpoint { applied, ..Default::default() }, writes, rows).await.unwrap();
        }
        store
    }

    async fn merged(store: &Memory, slots: Slots, dying: u32) -> Result<Vec<Row>, GatherError> {
        let mut merger = Merger::new(Moving { store, calls: AtomicU32::new(0), dying }, slots);
        assert_eq!(merger.start(None).await?, Slots::NONE);
        let mut all = Vec::new();
        while let Some(rows) = merger.next().await? {
            all.extend(rows);
        }
        Ok(all)
    }

    #[test]
    fn moves_and_a_dead_holder_change_nothing_and_the_loss_of_all_is_an_error() {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        seeds(40, |rng| {
            runtime.block_on(async {
                let store = filled(rng).await;
                let whole = store.export(None, LogIndex::MAX, usize::MAX).await.unwrap();
                let Some(whole) = whole.map(|page| page.rows) else { return };
                for slots in [Slots::ALL, Slots::NONE, (0..128).collect()] {
                    let expected = filter_page(&store, slots, true, whole.clone()).await.unwrap();
                    assert_eq!(merged(&store, slots, 1).await.unwrap(), expected);
                }
                let alone = merged(&store, Slots::ALL, 3).await;
                assert!(matches!(alone, Err(GatherError::NoHolder(_))));
            });
        });
    }
}
