//! Collects what is left of a slot that lost all its holders. Each server that was copying the slot
//! has a different part: what it had copied, and the messages that arrived after it began.

use super::copying::PAGE_BYTES;
use super::holders::Urgency;
use super::values::{Value, last_seq, total_bytes};
use super::{History, HistoryError, if_held};
use futures::future::join_all;
use rustchat_chat::ids::{ConversationId, NodeId, Seq, SeqRange};
use rustchat_chat::shards::Slot;
use rustchat_store::damage::unless_damaged;
use rustchat_store::shards::Adoption;
use rustchat_store::{StoreError, reliable_page};
use rustchat_wire::peer::history::{HistoryAnswer, HistoryRequest, Read, Span};

fn first_seq(page: &[Value]) -> Seq {
    page.first().map_or(Seq::MAX, |(first, _)| *first)
}

/// The first seq from `from` on that a page lacks, and the start of the value that follows it.
fn first_gap(page: &[Value], mut from: Seq) -> Option<(Seq, Option<Seq>)> {
    for (first, value) in page {
        if *first > from {
            return Some((from, Some(*first)));
        }
        from = last_seq(value)?.next();
    }
    Some((from, None))
}

impl History {
    /// Asks all running servers that store the slot for a page. Returns the page that begins first,
    /// if it begins before `known`.
    pub(super) async fn earlier_remains(
        &self,
        slot: Slot,
        request: &HistoryRequest,
        urgency: Urgency,
        known: &[Value],
    ) -> Result<Option<HistoryAnswer>, HistoryError> {
        let holders = self.holders()?;
        let servers = holders.candidates(&self.state.read(|r| r.state.shards().clone()), slot);
        let payload = request.encode();
        let asked = servers.iter().map(|node_id| holders.ask(*node_id, urgency, payload.clone()));
        let mut answers = join_all(asked).await;
        if self.keeps(slot) {
            answers.push(if_held(self.read_here(request).await)?);
        }
        let first = answers.into_iter().flatten().min_by_key(|answer| first_seq(&answer.values));
        Ok(first.filter(|answer| first_seq(&answer.values) < first_seq(known)))
    }

    /// Skips the first of these messages if this server has them, and otherwise copies what
    /// `source` has of them. Returns the same as [`History::copy_page`].
    pub(crate) async fn fill_gap(
        &self,
        id: ConversationId,
        seqs: SeqRange,
        source: NodeId,
    ) -> Result<Option<(Seq, u64)>, StoreError> {
        let adoption = Adoption::begin(&*self.store).await;
        let own = reliable_page(&*self.store, id, seqs, PAGE_BYTES).await;
        let Some(own) = unless_damaged(own)? else { return Ok(None) };
        let Some((from, after)) = first_gap(&own, seqs.from) else { return Ok(None) };
        if from > seqs.from {
            return Ok(Some((from, total_bytes(&own))));
        }
        let to = after.map_or(seqs.to, |after| after - 1);
        let span = Span { conversation: id, from, to, max_bytes: PAGE_BYTES };
        let request = self.request(Read::Page(span)).encode();
        let Ok(holders) = self.holders() else { return Ok(None) };
        let Some(answer) = holders.ask(source, Urgency::Copy, request).await else {
            return Ok(None);
        };
        let last = answer.values.last().map_or(Some(to), |(_, value)| last_seq(value));
        let Some(last) = last.filter(|last| *last >= from) else { return Ok(None) };
        self.adopt(&adoption, id, answer.values, SeqRange { from, to: last }).await.map(Some)
    }
}
