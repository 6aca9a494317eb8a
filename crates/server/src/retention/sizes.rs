//! Lower bounds of the conversations' sizes. The state's counts include messages deleted since the
//! last count began, so a cut based on them would remove too much.

use super::cuts::Limits;
use super::pages::{Pages, visit};
use crate::history::HistoryError;
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::space::{Adjustment, counted_bytes};
use std::collections::BTreeMap;

/// Byte counts of the messages that were read from a conversation.
#[derive(Clone, Copy, Default)]
pub(super) struct Size {
    pub bytes: u64,
    last_seq: Seq,
    /// Each deletion frees at most `largest` bytes; all together free at most `edits` bytes more.
    largest: u64,
    edits: u64,
}

impl Size {
    pub(super) fn add(&mut self, run: &Run) {
        self.last_seq = run.last_seq();
        for body in &run.bodies {
            let bytes = counted_bytes(body);
            self.bytes += bytes;
            self.largest = self.largest.max(bytes);
            self.edits += if body.kind == BodyKind::Edit { bytes } else { 0 };
        }
    }
}

pub(super) fn deletions(run: &Run) -> u64 {
    run.bodies.iter().filter(|body| body.kind == BodyKind::Deletion).count() as u64
}

#[derive(Default)]
pub(super) struct Sizes(pub BTreeMap<ConversationId, Size>);

impl Sizes {
    /// Reads the messages since the count, and lowers the bytes in `limits` to their lower bounds.
    pub(super) async fn lower(
        &mut self,
        history: &dyn Pages,
        limits: &mut Limits,
    ) -> Result<(), HistoryError> {
        for (id, last, own) in &mut limits.histories {
            let size = self.0.entry(*id).or_default();
            let before = *size;
            let mut deleted = 0;
            let new = SeqRange::new(size.last_seq.max(own.removed_upto) + 1, *last);
            let add = |run: &Run| {
                size.add(run);
                deleted += deletions(run);
            };
            visit(history, *id, new, add).await?;
            if deleted > 0 {
                size.bytes -= before.bytes.min(deleted * before.largest + before.edits);
            }
            own.bytes = own.bytes.min(size.bytes);
        }
        limits.bytes = limits.histories.iter().map(|(.., own)| own.bytes).sum();
        Ok(())
    }

    pub(super) fn cut(&mut self, adjustment: &Adjustment) {
        for cut in &adjustment.histories {
            let size = self.0.entry(cut.conversation).or_default();
            size.bytes = size.bytes.saturating_add_signed(cut.bytes);
        }
    }
}
