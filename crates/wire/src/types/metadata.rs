//! The metadata of messages.

use crate::convert::with::{fixed, or_none};
use crate::convert::{Convert, conversion};
use crate::{WireError, pb};
use rustchat_chat::messages::{Acknowledgement, MentionOutcome, MentionSpan, Metadata, Response};
use rustchat_chat::push::{Alert, Urgency};
use rustchat_chat::text::alert_state::{AlertState, StateLabel};

conversion!(struct Metadata = pb::Metadata {
    urgency: _,
    response: _,
    acknowledgements: _,
    is_unanswered,
    is_cancelled,
    alerts: _,
    labels: _,
    thread: _,
    is_unquoted,
    thread_writers: _,
    has_unknown_writers,
    waited_ms,
    written_at_ms,
    mentions: _,
});
conversion!(numbers MentionOutcome, "outcome of a mention" {
    Notified = 0,
    Unknown = 1,
    Ambiguous = 2,
    Absent = 3,
    Disabled = 4,
    Ignored = 5,
    Unverified = 6,
    Shadowed = 7,
    AddedInEdit = 8,
});
conversion!(numbers Urgency, "urgency" { Urgent = 0, Drill = 1 });
conversion!(enum Response = pb::metadata::Response {
    Acknowledge { to } = Acknowledge,
    AcknowledgeAll { to } = AcknowledgeAll,
    Take { to } = Take,
    DrillCode(code) = DrillCode,
});
conversion!(struct Acknowledgement = pb::Acknowledgement { seq: _, name, at_ms, is_taken });
conversion!(numbers AlertState, "alert state" { Neutral = 0, Bad = 1, Warning = 2, Good = 3 });

impl Convert<pb::AlertStatus> for Alert {
    fn to_pb(&self) -> pb::AlertStatus {
        let (Self::Firing(id) | Self::Resolved(id)) = self;
        pb::AlertStatus {
            id: fixed::to_pb(&id.to_be_bytes()),
            is_resolved: matches!(self, Self::Resolved(_)),
        }
    }

    fn from_pb(pb::AlertStatus { id, is_resolved }: pb::AlertStatus) -> Result<Self, WireError> {
        let id = u64::from_be_bytes(fixed::from_pb(id, "alert id")?);
        Ok(if is_resolved { Self::Resolved(id) } else { Self::Firing(id) })
    }
}

impl Convert<pb::StateLabel> for StateLabel {
    fn to_pb(&self) -> pb::StateLabel {
        pb::StateLabel {
            start: self.range.start as u32,
            end: self.range.end as u32,
            state: self.state.to_pb(),
        }
    }

    fn from_pb(pb::StateLabel { start, end, state }: pb::StateLabel) -> Result<Self, WireError> {
        Ok(Self { range: start as usize..end as usize, state: AlertState::from_pb(state)? })
    }
}

impl Convert<pb::MentionSpan> for MentionSpan {
    fn to_pb(&self) -> pb::MentionSpan {
        let offset = |offset: usize| u32::try_from(offset).unwrap_or(u32::MAX);
        pb::MentionSpan {
            start: offset(self.range.start),
            end: offset(self.range.end),
            name: or_none::to_pb(&self.name),
            outcome: self.outcome.to_pb(),
        }
    }

    fn from_pb(span: pb::MentionSpan) -> Result<Self, WireError> {
        let pb::MentionSpan { start, end, name, outcome } = span;
        Ok(Self {
            range: start as usize..end as usize,
            name: or_none::from_pb(name)?,
            outcome: MentionOutcome::from_pb(outcome)?,
        })
    }
}
