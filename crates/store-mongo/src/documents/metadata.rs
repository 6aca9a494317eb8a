//! The metadata in the document of a message.

use super::forms::{self, Date, Optional, is_set};
use super::layout::{Layout, document};
use super::values::{BadField, Value, get, value, words};
use crate::fields::{date, flag};
use mongodb::bson::{Document, doc};
use rustchat_chat::messages::{Acknowledgement, MentionOutcome, MentionSpan, Metadata};
use rustchat_chat::name::UserName;
use rustchat_chat::push::{Alert, Urgency};
use rustchat_chat::text::alert_state::{AlertState, StateLabel};

impl Layout for Metadata {
    fn write(&self, (): &()) -> Document {
        let Self {
            urgency,
            acknowledgements,
            is_unanswered,
            is_cancelled,
            alerts,
            labels,
            is_unquoted,
            written_at_ms,
            mentions,
            // The message's document has this field.
            thread: _,
            // Apply removes these before a message is stored.
            response: _,
            thread_writers: _,
            has_unknown_writers: _,
            waited_ms: _,
        } = self;
        doc! {
            "urgency": urgency.to_bson(),
            "acknowledgements": acknowledgements.to_bson(),
            "unanswered": is_unanswered,
            "cancelled": is_cancelled,
            "alerts": alerts.to_bson(),
            "labels": labels.to_bson(),
            "unquoted": is_unquoted,
            "written_at": written_at_ms.map(date),
            "mentions": mentions.to_bson(),
        }
    }

    fn read(document: &Document) -> Result<Self, BadField> {
        Ok(Self {
            urgency: get(document, "urgency")?,
            acknowledgements: get(document, "acknowledgements")?,
            is_unanswered: get(document, "unanswered")?,
            is_cancelled: flag(document, "cancelled"),
            alerts: get(document, "alerts")?,
            labels: get(document, "labels")?,
            is_unquoted: flag(document, "unquoted"),
            written_at_ms: is_set(document, "written_at")
                .then(|| forms::read::<Date, _>(document.get("written_at"), "written_at"))
                .transpose()?,
            mentions: forms::read::<Optional, _>(document.get("mentions"), "mentions")?,
            ..Self::default()
        })
    }
}

impl Layout for Alert {
    fn write(&self, (): &()) -> Document {
        let (Self::Firing(id) | Self::Resolved(id)) = self;
        doc! { "id": id.to_bson(), "resolved": matches!(self, Self::Resolved(_)) }
    }

    fn read(document: &Document) -> Result<Self, BadField> {
        let id = get(document, "id")?;
        Ok(if get(document, "resolved")? { Self::Resolved(id) } else { Self::Firing(id) })
    }
}

impl Layout for StateLabel {
    fn write(&self, (): &()) -> Document {
        let Self { range, state } = self;
        doc! { "start": range.start as i64, "end": range.end as i64, "state": state.to_bson() }
    }

    fn read(document: &Document) -> Result<Self, BadField> {
        let offset = |field| get::<u32>(document, field).map(|offset| offset as usize);
        Ok(Self { range: offset("start")?..offset("end")?, state: get(document, "state")? })
    }
}

impl Layout for MentionSpan {
    fn write(&self, (): &()) -> Document {
        let Self { range, name, outcome } = self;
        doc! {
            "start": range.start as i64, "end": range.end as i64,
            "name": name.as_ref().map(UserName::as_str), "outcome": outcome.to_bson(),
        }
    }

    fn read(document: &Document) -> Result<Self, BadField> {
        let offset = |field| get::<u32>(document, field).map(|offset| offset as usize);
        Ok(Self {
            range: offset("start")?..offset("end")?,
            name: get(document, "name")?,
            outcome: get(document, "outcome")?,
        })
    }
}

words!(MentionOutcome {
    "notified": Notified,
    "unknown": Unknown,
    "ambiguous": Ambiguous,
    "absent": Absent,
    "disabled": Disabled,
    "ignored": Ignored,
    "unverified": Unverified,
    "shadowed": Shadowed,
    "added_in_edit": AddedInEdit,
});

document!(Acknowledgement { seq, name, at_ms as "at": Date, is_taken as "taken" });

words!(Urgency { "urgent": Urgent, "drill": Drill });
words!(AlertState { "neutral": Neutral, "bad": Bad, "warning": Warning, "good": Good });

#[cfg(test)]
mod tests {
    use super::*;
    use crate::documents::layout::to_document;
    use crate::documents::messages::new_body;
    use rustchat_chat::ids::{MessageId, Seq};
    use rustchat_chat::messages::Body;

    #[test]
    fn metadata_is_stored_whole_and_removed_with_its_message() {
        let taken =
            Acknowledgement { seq: Seq(3), name: "bob".to_owned(), at_ms: 5, is_taken: true };
        let body = Body::text("[FIRING] disk").with_metadata(Metadata {
            urgency: Some(Urgency::Drill),
            acknowledgements: vec![taken],
            is_unanswered: true,
            is_cancelled: true,
            alerts: vec![Alert::Firing(u64::MAX), Alert::Resolved(1)],
            labels: vec![StateLabel { range: 0..8, state: AlertState::Bad }],
            is_unquoted: true,
            written_at_ms: Some(7),
            mentions: vec![MentionSpan {
                range: 9..13,
                name: UserName::exact("bob").ok(),
                outcome: MentionOutcome::Absent,
            }],
            ..Metadata::default()
        });
        assert!(new_body(&body.deleted()).get_document("$unset").unwrap().contains_key("metadata"));
        let mut reply = body.clone();
        reply.edit_metadata(|it| it.thread = Some(MessageId { number: 2, ..MessageId::default() }));
        for body in [body, reply.deleted(), reply] {
            assert_eq!(Body::read(&to_document(&body)).ok(), Some(body));
        }
    }
}
