//! Copies history from its holders into this server's store, for moves and repairs.

use super::History;
use super::holders::Urgency;
use super::values::{Value, Values, last_seq, total_bytes};
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::shards::slot_of;
use rustchat_store::StoreError;
use rustchat_store::shards::Adoption;
use rustchat_wire::peer::history::{HistoryAnswer, Read, Span};

/// Small, so that a page delays neither the disk nor the connection noticeably.
pub(super) const PAGE_BYTES: usize = 256 << 10;

impl History {
    /// Copies the first of these messages, which lie in one range. Returns the next seq to copy and
    /// the bytes that were read; `None` if no other holder has them now.
    pub(crate) async fn copy_page(
        &self,
        id: ConversationId,
        seqs: SeqRange,
    ) -> Result<Option<(Seq, u64)>, StoreError> {
        let adoption = Adoption::begin(&*self.store).await;
        let slot = slot_of(id, seqs.from);
        let is_complete = !self.holding().incomplete.contains(slot);
        let span = Span { conversation: id, from: seqs.from, to: seqs.to, max_bytes: PAGE_BYTES };
        let request = self.request(Read::Page(span));
        let accept = |answer: HistoryAnswer| {
            let last = self.end_of(&answer.values, id, seqs, is_complete)?;
            answer.held_slots.contains(slot).then_some((answer.values, last))
        };
        let copy = self.read_elsewhere(slot, &request, Urgency::Copy, &accept).await;
        let Ok((page, last)) = copy else { return Ok(None) };
        self.adopt(&adoption, id, page, SeqRange { from: seqs.from, to: last }).await.map(Some)
    }

    /// Stores a page that covers these seqs. Returns the next seq to copy and the page's size.
    pub(super) async fn adopt(
        &self,
        adoption: &Adoption<'_>,
        id: ConversationId,
        page: Values,
        covered: SeqRange,
    ) -> Result<(Seq, u64), StoreError> {
        let bytes = total_bytes(&page);
        let removed_upto = self.state.read(|r| r.state.removed_upto(id));
        let is_stored = adoption.write(id, page, removed_upto).await?;
        Ok((if is_stored { covered.to + 1 } else { covered.from }, bytes))
    }

    /// The last seq that a page of this server covers. `None` if it lacks messages of a held slot.
    pub(crate) fn end_of_own(
        &self,
        page: &[Value],
        id: ConversationId,
        seqs: SeqRange,
    ) -> Option<Seq> {
        self.end_of(page, id, seqs, self.holding().has_all(id, seqs))
    }

    /// The last seq that a page covers. `None` if its slot `is_complete`, and it lacks messages
    /// that exist: a damaged copy must not replace a good one.
    fn end_of(
        &self,
        page: &[Value],
        id: ConversationId,
        SeqRange { from, to }: SeqRange,
        is_complete: bool,
    ) -> Option<Seq> {
        let removed = self.state.read(|r| r.state.removed_upto(id));
        let may_lack = |seq: Seq| seq <= removed || !is_complete;
        let mut last = from - 1;
        for (first, value) in page {
            if *first > last + 1 && !may_lack(*first - 1) {
                return None;
            }
            last = last_seq(value)?;
        }
        if last >= from { Some(last) } else { may_lack(to).then_some(to) }
    }
}
