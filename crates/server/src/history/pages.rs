//! Makes pages without gaps from the rows that servers have. Clients wait for every seq, so lost
//! messages get stand-ins.

use super::holders::Urgency;
use super::lost::stand_ins;
use super::values::{ALL_SEQS, Values, first_run, last_seq};
use super::{History, HistoryError};
use rustchat_chat::ids::{ConversationId, LogIndex, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::shards::{Slot, Slots, range_of, ranges, slot_of};
use rustchat_store::clear_deleted;
use rustchat_wire::peer::history::{HistoryAnswer, Read, Span};
use rustchat_wire::stored;

/// The first message of a span, according to an answer.
#[derive(Debug, PartialEq, Eq)]
enum FirstMessage {
    /// It is in the first value, and the others follow without a gap.
    Stored(Values),
    /// Retention has cut it off, at this log index or before.
    Removed(LogIndex),
    /// It is lost. The values are later ones.
    Lost(Values),
}

/// `None` if the server lacks the first message, and another one may have it.
fn start_of(answer: HistoryAnswer, span: Span, may_be_lost: bool) -> Option<FirstMessage> {
    let mut values = answer.values;
    let mut next = span.from;
    let mut count = 0;
    for (first_seq, value) in &values {
        let last_seq = last_seq(value)?;
        if !(*first_seq..=last_seq).contains(&next) {
            break;
        }
        next = last_seq.saturating_add(1);
        count += 1;
    }
    if answer.removed_upto >= span.from {
        Some(FirstMessage::Removed(answer.applied))
    } else if count > 0 {
        values.truncate(count);
        Some(FirstMessage::Stored(values))
    } else {
        let is_holder = answer.held_slots.contains(slot_of(span.conversation, span.from));
        (may_be_lost && is_holder).then_some(FirstMessage::Lost(values))
    }
}

impl History {
    /// The page at the start of a span, within one range.
    pub(super) async fn sharded_page(&self, requested: Span) -> Result<Values, HistoryError> {
        let id = requested.conversation;
        loop {
            let (removed, last) = self
                .state
                .read(|r| (r.state.removed_upto(id), r.state.last_seq(id).unwrap_or_default()));
            let from = requested.from.max(removed + 1);
            let span =
                Span { from, to: requested.to.min(last).min(range_of(from).to), ..requested };
            if span.from > span.to {
                return Ok(Vec::new());
            }
            match self.read_start(span).await? {
                FirstMessage::Stored(values) => return Ok(values),
                FirstMessage::Lost(later) => return self.stand_ins(span, later, last).await,
                FirstMessage::Removed(index) => self.catch_up(index).await?,
            }
            if self.state.read(|r| r.state.removed_upto(id)) < from {
                return Err(HistoryError::NoHolder);
            }
        }
    }

    async fn read_start(&self, span: Span) -> Result<FirstMessage, HistoryError> {
        let slot = slot_of(span.conversation, span.from);
        let may_be_lost = self.holding().incomplete.contains(slot);
        let request = self.request(Read::Page(span));
        let accept = move |answer: HistoryAnswer| {
            let is_complete = answer.held_slots.contains(slot) && !may_be_lost;
            Some((start_of(answer, span, may_be_lost)?, is_complete))
        };
        let urgency = if span.conversation.is_shelf() { Urgency::Bulk } else { Urgency::Page };
        let (mut start, is_complete) = match self.read_slot(slot, &request, urgency, &accept).await
        {
            // This server may be copying the slot.
            Err(HistoryError::NoHolder) if self.keeps(slot) => {
                accept(self.read_here(&request).await?).ok_or(HistoryError::NoHolder)?
            }
            result => result?,
        };
        if let FirstMessage::Lost(later) = &start
            && let Some(answer) = self.earlier_remains(slot, &request, urgency, later).await?
        {
            let answer = HistoryAnswer { held_slots: Slots::ALL, ..answer };
            start = start_of(answer, span, true).ok_or(HistoryError::NoHolder)?;
        }
        if !is_complete && let FirstMessage::Stored(values) = &mut start {
            self.catch_up(request.applied).await?;
            let values = values.iter_mut().map(|(_, value)| value).collect();
            clear_deleted(&*self.store, Slots::NONE, values).await?;
        }
        Ok(start)
    }

    pub(super) fn keeps(&self, slot: Slot) -> bool {
        let raft_id = self.store.identity().raft_id;
        self.state.read(|r| r.state.shards().stored_by(raft_id).contains(slot))
    }

    /// Stand-ins for the lost messages at the start of a span. They get the time and log index of
    /// the next stored message, so that both still rise with the seq.
    async fn stand_ins(
        &self,
        span: Span,
        mut later: Values,
        last: Seq,
    ) -> Result<Values, HistoryError> {
        let Span { conversation, from, .. } = span;
        let to = later.first().map_or(span.to, |(first_seq, _)| first_seq.saturating_sub(1));
        let to = to.min(from + limits::FETCH_MESSAGES - 1).clamp(from, span.to);
        if later.is_empty() {
            later = self.first_stored(conversation, SeqRange::new(span.to + 1, last)).await?;
        }
        let next = first_run(&later, ALL_SEQS)?.map(|(run, index)| (run.at_ms, index));
        let (cluster, latest) = self.state.read(|r| {
            let direct = r.state.conversation(conversation).map(|direct| direct.row.last_at_ms);
            let at_ms = direct.or_else(|| Some(r.state.room(conversation)?.row.last_at_ms));
            let at_ms = at_ms.filter(|at_ms| *at_ms > 0).unwrap_or(r.state.meta().last_at_ms);
            (r.state.meta().cluster, (at_ms, r.applied))
        });
        let (at_ms, index) = next.unwrap_or(latest);
        let lost = stand_ins(cluster, conversation, SeqRange::new(from, to), at_ms);
        Ok(vec![(from, stored::encode_runs(&[lost], index))])
    }

    /// The first value between these seqs that can be read, if there is one.
    async fn first_stored(
        &self,
        conversation: ConversationId,
        seqs: SeqRange,
    ) -> Result<Values, HistoryError> {
        for SeqRange { from, to } in ranges(seqs) {
            match self.read_start(Span { conversation, from, to, max_bytes: 1 }).await {
                Ok(FirstMessage::Stored(values) | FirstMessage::Lost(values))
                    if !values.is_empty() =>
                {
                    return Ok(values);
                }
                Ok(_) | Err(HistoryError::NoHolder) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(Vec::new())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::ClusterId;
    use rustchat_chat::space::placeholders;

    const SPAN: Span =
        Span { conversation: ConversationId(1), from: Seq(5), to: Seq(20), max_bytes: 1000 };

    fn values(rows: &[(u64, u64)]) -> Values {
        let value = |&(from, to): &(u64, u64)| {
            let seqs = SeqRange::new(Seq(from), Seq(to));
            let run = placeholders(ClusterId::default(), SPAN.conversation, seqs, 1);
            (seqs.from, stored::encode_runs(&[run], LogIndex(1)))
        };
        rows.iter().map(value).collect()
    }

    fn answer(held_slots: Slots, rows: &[(u64, u64)]) -> HistoryAnswer {
        HistoryAnswer { held_slots, values: values(rows), ..HistoryAnswer::default() }
    }

    #[test]
    fn a_page_ends_before_its_first_gap() {
        for held_slots in [Slots::ALL, Slots::NONE] {
            let start = start_of(answer(held_slots, &[(3, 6), (7, 7), (9, 12)]), SPAN, true);
            assert_eq!(start, Some(FirstMessage::Stored(values(&[(3, 6), (7, 7)]))));
        }
    }

    #[test]
    fn only_a_holder_of_an_incomplete_slot_proves_that_a_message_is_lost() {
        for rows in [&[(6, 9)][..], &[]] {
            assert_eq!(start_of(answer(Slots::NONE, rows), SPAN, true), None);
            assert_eq!(start_of(answer(Slots::ALL, rows), SPAN, false), None);
            let lost = Some(FirstMessage::Lost(values(rows)));
            assert_eq!(start_of(answer(Slots::ALL, rows), SPAN, true), lost);
        }
    }

    #[test]
    fn a_cut_that_only_the_holder_has_applied_is_neither_a_gap_nor_a_loss() {
        let ahead = HistoryAnswer {
            applied: LogIndex(40),
            removed_upto: Seq(5),
            ..answer(Slots::ALL, &[(6, 9)])
        };
        assert_eq!(start_of(ahead, SPAN, true), Some(FirstMessage::Removed(LogIndex(40))));
    }
}
