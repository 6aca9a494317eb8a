//! Subscriptions and urgent messages, in commands and rows.

use crate::convert::with::{known, required};
use crate::convert::{Convert, conversion};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::push::{
    Alert, ClusterPush, Drill, DrillResult, Endpoint, HookCalls, Occasion, PushCommand, PushKind,
    Pushed, Reach, Recipient, Report, Secret, Status, Subscription, Urgent,
};

conversion!(newtype Secret<String> = String);

impl Convert<Bytes> for Secret<Vec<u8>> {
    fn to_pb(&self) -> Bytes {
        Bytes::copy_from_slice(&self.0)
    }

    fn from_pb(bytes: Bytes) -> Result<Self, WireError> {
        Ok(Self(bytes.to_vec()))
    }
}

conversion!(struct PushCommand = pb::ChangePush (change: known("command")));
conversion!(enum PushCommand = pb::change_push::Change {
    SetKey(key: _) = Key,
    Pause { on, since_ms } = Pause(pb::PausePush),
    Reports(reports: _) = Reports(pb::PushReports),
    NextRound { conversation: _, seq: _, round } = NextRound(pb::UrgentRound),
    End { conversation: _, seq: _ } = End(pb::UrgentRef),
    Drill(drill: _) = Drill,
});
conversion!(struct Report = pb::PushReport {
    device: _,
    since_ms,
    occasion: required("occasion"),
    status: required("status of a push"),
});
conversion!(enum Occasion = pb::push_report::Occasion {
    Urgent { conversation: _, seq: _, round } = Urgent(pb::UrgentRound),
    Test { at_ms } = TestMs,
    Unread { conversation: _, upto: _ } = Unread(pb::UnreadUpto),
});
conversion!(enum Status = pb::push_report::Status {
    Skipped {} = Skipped(pb::PushFlag),
    Accepted {} = Accepted(pb::PushFlag),
    Shown {} = Shown(pb::PushFlag),
    Rejected(status) = Rejected,
    Gone {} = Gone(pb::PushFlag),
});
conversion!(struct Drill = pb::BeginDrill { id, bot: _, device: _, room: _, people: _, rounds });
conversion!(struct HookCalls = pb::HookCalls { people: _, all, urgent });
conversion!(enum Alert = pb::hook_post::Alert { Firing(id) = Firing, Resolved(id) = Resolved });

conversion!(struct ClusterPush = pb::ClusterPush { key: _, is_paused, since_ms });
conversion!(numbers PushKind, "kind of push" { Web = 0, Ntfy = 1, Irc = 2 });
conversion!(struct Endpoint = pb::PushEndpoint {
    kind: _,
    url: _,
    public_key: _,
    auth: _,
    page,
    with_text,
});
conversion!(struct Subscription = pb::SubscriptionRow {
    endpoint: required("endpoint"),
    since_ms,
    pushed: _,
    rung: _,
    test_ms,
    accepted_ms,
    shown_ms,
    rejection,
});
conversion!(struct Pushed = pb::PushedRow { conversation: _, upto: _, at_ms, count });
conversion!(struct (ConversationId, Seq, u32) = pb::UrgentRound (conversation: _, seq: _, round));

conversion!(struct Urgent = pb::UrgentRow {
    conversation: _,
    seq: _,
    message: required("message id"),
    is_drill,
    cause,
    at_ms,
    round,
    rounds,
    round_ms,
    ended_ms,
    is_deleted,
    recipients: _,
});
conversion!(struct Recipient = pb::RecipientRow {
    user: _,
    round,
    accepted_ms,
    shown_ms,
    acknowledged_ms,
});
conversion!(numbers Reach, "reach" {
    NoSubscription = 0,
    NotAccepted = 1,
    Accepted = 2,
    Shown = 3,
    Acknowledged = 4,
});
conversion!(struct DrillResult = pb::DrillResult { at_ms, reach: _, was_pushed });
