//! The metadata in the document of a message.

use super::forms::Date;
use super::layout::{Layout, document};
use super::values::{BadField, Value, get, value, words};
use mongodb::bson::{Document, doc};
use rustchat_chat::messages::{Acknowledgement, Metadata};
use rustchat_chat::push::{Alert, Urgency};
use rustchat_chat::text::alert_state::{AlertState, StateLabel};

impl Layout for Metadata {
    fn write(&self, (): &()) -> Document {
        // Apply removes the response before a message is stored.
        let Self { urgency, response: _, acknowledgements, is_unanswered, alerts, labels } = self;
        doc! {
            "urgency": urgency.to_bson(),
            "acknowledgements": acknowledgements.to_bson(),
            "unanswered": is_unanswered,
            "alerts": alerts.to_bson(),
            "labels": labels.to_bson(),
        }
    }

    fn read(document: &Document) -> Result<Self, BadField> {
        Ok(Self {
            urgency: get(document, "urgency")?,
            response: None,
            acknowledgements: get(document, "acknowledgements")?,
            is_unanswered: get(document, "unanswered")?,
            alerts: get(document, "alerts")?,
            labels: get(document, "labels")?,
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

document!(Acknowledgement { seq, name, at_ms as "at": Date, is_taken as "taken" });

words!(Urgency { "urgent": Urgent, "drill": Drill });
words!(AlertState { "neutral": Neutral, "bad": Bad, "warning": Warning, "good": Good });

#[cfg(test)]
mod tests {
    use super::*;
    use crate::documents::layout::to_document;
    use crate::documents::messages::new_body;
    use rustchat_chat::ids::Seq;
    use rustchat_chat::messages::Body;

    #[test]
    fn metadata_is_stored_whole_and_removed_with_its_message() {
        let taken =
            Acknowledgement { seq: Seq(3), name: "bob".to_owned(), at_ms: 5, is_taken: true };
        let body = Body::text("[FIRING] disk").with_metadata(Metadata {
            urgency: Some(Urgency::Drill),
            response: None,
            acknowledgements: vec![taken],
            is_unanswered: true,
            alerts: vec![Alert::Firing(u64::MAX), Alert::Resolved(1)],
            labels: vec![StateLabel { range: 0..8, state: AlertState::Bad }],
        });
        assert_eq!(Body::read(&to_document(&body)).ok().as_ref(), Some(&body));
        assert!(new_body(&body.deleted()).get_document("$unset").unwrap().contains_key("metadata"));
    }
}
