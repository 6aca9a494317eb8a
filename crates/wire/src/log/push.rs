//! Subscriptions and urgent messages, in commands and rows.

use crate::convert::with::{known, required, unless_default};
use crate::convert::{Convert, conversion};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::push::{
    Alert, AlertDetails, AlertFields, AlertReport, Cause, ChangeTeam, ClusterPush, Drill,
    DrillResult, Endpoint, FiringAlert, HookCalls, Occasion, Omitted, PushCommand, PushKey,
    PushKind, Pushed, QueuedKind, QueuedPush, Reach, Recipient, Report, Secret, Severity, Status,
    Subscription, Tally, Team, TeamAction, Teams, Unlisted, UnlistedKind, Unreached, Urgent,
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
    Team(change: _) = Team,
    RotateKey(key: _) = RotateKey,
    EndKeys { before } = EndKeysBefore,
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
    Unanswered { conversation: _, seq: _ } = Unanswered(pb::UrgentRef),
    Withdrawn { conversation: _, seq: _ } = Withdrawn(pb::UrgentRef),
    Caution { conversation: _, seq: _ } = Caution(pb::UrgentRef),
});
conversion!(enum Status = pb::push_report::Status {
    Skipped {} = Skipped(pb::PushFlag),
    Accepted {} = Accepted(pb::PushFlag),
    Shown {} = Shown(pb::PushFlag),
    Rejected(status) = Rejected,
    Gone {} = Gone(pb::PushFlag),
    Delayed {} = Delayed(pb::PushFlag),
    Confirmed {} = Confirmed(pb::PushFlag),
});
conversion!(struct Drill = pb::BeginDrill { id, bot: _, device: _, room: _, people: _, rounds });
conversion!(struct HookCalls = pb::HookCalls {
    people: _,
    all,
    urgent,
    teams,
    fields: unless_default,
});
conversion!(enum Alert = pb::hook_post::Alert { Firing(id) = Firing, Resolved(id) = Resolved });

conversion!(struct ClusterPush = pb::ClusterPush {
    key: _,
    is_paused,
    since_ms,
    key_number,
    old_keys: _,
});
conversion!(struct PushKey = pb::PushKey { number, key: _ });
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
    is_delayed,
    queued: _,
    key_number,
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
    excluded: _,
    replied_to: _,
    taken_by: _,
    merged,
    has_untracked,
});
conversion!(struct Recipient = pb::RecipientRow {
    user: _,
    round,
    accepted_ms,
    shown_ms,
    acknowledged_ms,
    is_unlogged,
    proof: _,
});
conversion!(numbers Reach, "reach" {
    NoSubscription = 0,
    NotAccepted = 1,
    Accepted = 2,
    Shown = 3,
    Acknowledged = 4,
});
conversion!(struct DrillResult = pb::DrillResult { at_ms, reach: _, was_pushed });
conversion!(struct QueuedPush = pb::QueuedPushRow { kind: _, conversation: _, seq: _ });
conversion!(numbers QueuedKind, "kind of queued push" { Unanswered = 0, Withdrawn = 1, Caution = 2 });
conversion!(struct AlertReport = pb::AlertReport { alerts: _, group, omitted: _, details: _, unlisted: _ });
conversion!(struct AlertDetails = pb::AlertDetails { digest, names, words, measurements, has_specific_id, severity: _, at_ms });
conversion!(numbers Severity, "severity" { Normal = 0, Warning = 1, Critical = 2 });
conversion!(struct Unlisted = pb::UnlistedAlerts { id, count, kind: _ });
conversion!(numbers UnlistedKind, "kind of unlisted alerts" { Counted = 0, Truncated = 1, TruncatedRecovery = 2 });
conversion!(struct Tally = pb::TallyRow { count, paged_ms });
conversion!(numbers Omitted, "state of omitted alerts" { Unchanged = 0, Unknown = 1, Resolved = 2, ResolvedIfUnmatched = 3 });
conversion!(struct AlertFields = pb::AlertFields { id, state, title, resolved });
conversion!(struct FiringAlert = pb::FiringAlertRow { id, group, seq: _, number, page: _, details: unless_default, tally: _, has_varied });
conversion!(struct Unreached = pb::ExcludedRow { name, cause: _, until_ms });
conversion!(numbers Cause, "cause" {
    NoSubscription = 0,
    PushRejected = 1,
    PushDelayed = 2,
    PushPaused = 3,
    Away = 4,
    NotInRoom = 5,
    Disabled = 6,
    NoSuchUser = 7,
    Bot = 8,
    OtherCluster = 9,
    EmptyTeam = 10,
    TooMany = 11,
    Ended = 12,
});
conversion!(struct ChangeTeam = pb::ChangeTeam { version, action: known("command") });
conversion!(enum TeamAction = pb::change_team::Action { Set(team: _) = Set, Delete(name) = Delete });
conversion!(struct Teams = pb::TeamsRow { version, teams: _ });
conversion!(struct Team = pb::TeamRow { name, members: _, managers: _ });
