//! Compares the mentions in an edit with those in its original, since an edit notifies nobody.

use crate::messages::{Body, MentionOutcome};
use crate::push::Urgency;
use crate::text::mentions;

impl Body {
    /// Marks the mentions in this edit that the original message does not have. Without the original,
    /// it marks them all.
    pub fn mark_added_mentions(&mut self, original: Option<&Self>) {
        let before = original.and_then(Self::text_with_logins).unwrap_or_default();
        let found = mentions::find(Urgency::split(&before).1);
        let was_mentioned = |login: &str| found.iter().any(|mention| mention.names(login));
        let data = self.data().clone();
        let text = str::from_utf8(&data).unwrap_or_default();
        self.edit_metadata(|metadata| {
            for span in &mut metadata.mentions {
                if span.outcome == MentionOutcome::Notified && !was_mentioned(span.login(text)) {
                    span.outcome = MentionOutcome::AddedInEdit;
                }
            }
        });
    }
}
