//! Damaged history in the store in memory. As with the checksums of the embedded store, a read
//! fails and never returns wrong bytes. The damage lasts until its row is overwritten or removed.

use super::{Inner, Memory};
use crate::record::Table;
use crate::{StoreError, tables};
use bytes::Bytes;
use rand::Rng;
use rand::seq::IteratorRandom;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_wire::stored;

/// Takes the place of a damaged value.
const DAMAGED: &[u8] = b"\xffdamaged row";

pub(super) fn damaged() -> StoreError {
    StoreError::Corrupt("a row of the history has a wrong checksum".into())
}

impl Inner {
    /// Returns a row, unless it is damaged.
    pub(super) fn verified(
        &self,
        (key, value): (&Bytes, &Bytes),
    ) -> Result<(Bytes, Bytes), StoreError> {
        if value == DAMAGED {
            self.failed_reads.borrow_mut().insert(key.clone());
            self.changed.notify_waiters();
            return Err(damaged());
        }
        Ok((key.clone(), value.clone()))
    }
}

impl Memory {
    /// Damages any row of the wanted histories. Returns its conversation and its first seq.
    pub fn damage(
        &self,
        rng: &mut impl Rng,
        is_wanted: impl Fn(ConversationId) -> bool,
    ) -> Option<(ConversationId, Seq)> {
        let mut inner = self.lock();
        let rows = inner.state.durably().data.tables.get_mut(&Table::History)?.iter_mut();
        let rows =
            rows.filter_map(|(key, value)| Some((stored::parse_history_key(key).ok()?, value)));
        let (position, value) = rows.filter(|((id, _), _)| is_wanted(*id)).choose(rng)?;
        *value = Bytes::from_static(DAMAGED);
        Some(position)
    }

    pub fn is_damaged(&self) -> bool {
        self.contains_bytes(DAMAGED)
    }

    /// Whether a row is still damaged whose read has failed since the last restart.
    pub fn has_known_damage(&self) -> bool {
        let inner = self.lock();
        let Some(rows) = inner.state.data.tables.get(&Table::History) else { return false };
        inner.failed_reads.borrow().iter().any(|key| rows.get(key).is_some_and(|it| it == DAMAGED))
    }

    /// Reads history without making damage known. `None` if it meets any.
    pub fn inspect(&self, id: ConversationId, seqs: SeqRange) -> Option<Vec<(Seq, Bytes)>> {
        let inner = self.lock();
        let known = inner.failed_reads.take();
        let rows = tables::history(&*inner, id, seqs, usize::MAX);
        inner.failed_reads.replace(known);
        rows.ok()
    }
}
