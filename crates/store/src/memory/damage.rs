//! Damaged history in the store in memory. As with the checksums of the embedded store, a read
//! fails and never returns wrong bytes. The damage lasts until its row is overwritten or removed.

use super::{Inner, Memory};
use crate::damage::{LOST_VALUE, check_value};
use crate::record::Table;
use crate::{StoreError, tables};
use bytes::Bytes;
use rand::RngExt;
use rand::seq::IteratorRandom;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::links::LinkNumber;
use rustchat_wire::stored;

impl Inner {
    /// Returns a row, unless it is damaged.
    pub(super) fn verified(
        &self,
        (key, value): (&Bytes, &Bytes),
    ) -> Result<(Bytes, Bytes), StoreError> {
        if value == LOST_VALUE {
            self.failed_reads.borrow_mut().insert(key.clone());
        }
        check_value(value)?;
        Ok((key.clone(), value.clone()))
    }
}

impl Memory {
    /// Damages any row of the wanted histories. Returns its conversation and its first seq.
    pub fn damage_a_row(
        &self,
        rng: &mut impl RngExt,
        is_wanted: impl Fn(ConversationId) -> bool,
    ) -> Option<(ConversationId, Seq)> {
        let mut inner = self.lock();
        let rows = inner.state.durably().data.tables.get_mut(&Table::History)?.iter_mut();
        let rows =
            rows.filter_map(|(key, value)| Some((stored::parse_history_key(key).ok()?, value)));
        let (position, value) = rows.filter(|((id, _), _)| is_wanted(*id)).choose(rng)?;
        *value = Bytes::from_static(LOST_VALUE);
        Some(position)
    }

    /// Damages any row of the exports. Returns its link and its first position.
    pub fn damage_an_export(&self, rng: &mut impl RngExt) -> Option<(LinkNumber, u64)> {
        let mut inner = self.lock();
        let rows = inner.state.durably().data.tables.get_mut(&Table::Exports)?;
        let (key, value) = rows.iter_mut().choose(rng)?;
        *value = Bytes::from_static(LOST_VALUE);
        stored::parse_exports_key(key).ok()
    }

    pub fn is_damaged(&self) -> bool {
        self.contains_bytes(LOST_VALUE)
    }

    /// Whether a row is still damaged whose read has failed since the last restart.
    pub fn has_known_damage(&self) -> bool {
        let inner = self.lock();
        let tables = &inner.state.data.tables;
        let is_lost = |key: &Bytes| {
            tables.values().filter_map(|rows| rows.get(key)).any(|it| it == LOST_VALUE)
        };
        inner.failed_reads.borrow().iter().any(is_lost)
    }

    /// Reads history without making damage known. `None` if it meets any.
    pub fn inspect(&self, id: ConversationId, seqs: SeqRange) -> Option<Vec<(Seq, Bytes)>> {
        let inner = self.lock();
        let failed_reads = inner.failed_reads.take();
        let rows = tables::history(&*inner, id, seqs, usize::MAX);
        inner.failed_reads.replace(failed_reads);
        rows.ok()
    }
}
