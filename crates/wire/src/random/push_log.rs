//! Random subscriptions and urgent messages, in commands and rows.

use super::parts::pin;
use super::{blob, conversation, device, list, seq, some, text, threads, user};
use rand::RngExt;
use rand::rngs::StdRng;
use rustchat_chat::command::Attribute;
use rustchat_chat::messages::{Acknowledgement, Metadata, Response};
use rustchat_chat::push::{
    Alert, AlertDetails, AlertFields, AlertReport, Cause, ChangeTeam, ClusterPush, Drill,
    DrillResult, Endpoint, FiringAlert, HookCalls, Occasion, Omitted, PushCommand, PushKey,
    PushKind, Pushed, QueuedKind, QueuedPush, Reach, Recipient, Report, Secret, Severity, Status,
    Subscription, Tally, Team, TeamAction, Teams, Unlisted, UnlistedKind, Unreached, Urgency,
    Urgent,
};
use rustchat_chat::text::alert_state::{AlertState, StateLabel};

fn secret(rng: &mut StdRng) -> Secret<Vec<u8>> {
    Secret(blob(rng, 20).to_vec())
}

fn key(rng: &mut StdRng) -> PushKey {
    PushKey { number: rng.random(), key: secret(rng) }
}

pub(super) fn kind(rng: &mut StdRng) -> PushKind {
    [PushKind::Web, PushKind::Ntfy, PushKind::Irc][rng.random_range(0..3)]
}

pub(super) fn reach(rng: &mut StdRng) -> Reach {
    use Reach::*;
    [NoSubscription, NotAccepted, Accepted, Shown, Acknowledged][rng.random_range(0..5)]
}

fn endpoint(rng: &mut StdRng) -> Endpoint {
    Endpoint {
        kind: kind(rng),
        url: Secret(text(rng)),
        public_key: secret(rng).0,
        auth: secret(rng),
        page: text(rng),
        with_text: rng.random(),
    }
}

pub(super) fn attribute(rng: &mut StdRng) -> Attribute {
    match rng.random_range(0..12) {
        0 => Attribute::Subscribe(endpoint(rng)),
        1 => Attribute::Unsubscribe { device: device(rng) },
        2 => Attribute::TestPush { device: device(rng) },
        3 => Attribute::Acknowledge { conversation: conversation(rng), seq: seq(rng) },
        4 => Attribute::Take { conversation: conversation(rng), seq: seq(rng) },
        5 => Attribute::ConfirmDrill { code: rng.random() },
        6 => Attribute::Mute { conversation: conversation(rng), until_ms: rng.random() },
        7 if rng.random() => Attribute::DevicesSeen { upto_ms: rng.random() },
        7 => Attribute::AwayUntil { until_ms: rng.random() },
        8 => Attribute::TeamMembers { team: text(rng), members: list(rng, 0, text) },
        9 => Attribute::SeeMentions { conversation: conversation(rng), seqs: list(rng, 0, seq) },
        10 => Attribute::FollowThread {
            conversation: conversation(rng),
            root: threads::root(rng),
            on: rng.random(),
        },
        _ => Attribute::EndUrgent { conversation: conversation(rng), seq: seq(rng) },
    }
}

fn report(rng: &mut StdRng) -> Report {
    use Status::*;
    let occasions = [
        Occasion::Urgent { conversation: conversation(rng), seq: seq(rng), round: rng.random() },
        Occasion::Test { at_ms: rng.random() },
        Occasion::Unread { conversation: conversation(rng), upto: seq(rng) },
        Occasion::Unanswered { conversation: conversation(rng), seq: seq(rng) },
        Occasion::Caution { conversation: conversation(rng), seq: seq(rng) },
        Occasion::Withdrawn { conversation: conversation(rng), seq: seq(rng) },
    ];
    Report {
        device: device(rng),
        since_ms: rng.random(),
        occasion: occasions[rng.random_range(0..occasions.len())],
        status: [Skipped, Accepted, Shown, Rejected(rng.random()), Gone, Delayed, Confirmed]
            [rng.random_range(0..7)],
    }
}

pub(super) fn command(rng: &mut StdRng) -> PushCommand {
    let conversation = conversation(rng);
    match rng.random_range(0..10) {
        0 => PushCommand::SetKey(secret(rng)),
        1 => PushCommand::Pause { on: rng.random(), since_ms: rng.random() },
        2 => PushCommand::Reports(list(rng, 0, report)),
        3 => PushCommand::NextRound { conversation, seq: seq(rng), round: rng.random() },
        4 => PushCommand::End { conversation, seq: seq(rng) },
        5 => PushCommand::Team(ChangeTeam {
            version: rng.random(),
            action: TeamAction::Set(team(rng)),
        }),
        6 => PushCommand::Team(ChangeTeam {
            version: rng.random(),
            action: TeamAction::Delete(text(rng)),
        }),
        7 => PushCommand::RotateKey(key(rng)),
        8 => PushCommand::EndKeys { before: rng.random() },
        _ => PushCommand::Drill(Drill {
            id: rng.random(),
            bot: user(rng),
            device: device(rng),
            room: conversation,
            people: list(rng, 0, user),
            rounds: rng.random(),
        }),
    }
}

pub(super) fn calls(rng: &mut StdRng) -> HookCalls {
    HookCalls {
        people: list(rng, 0, user),
        all: rng.random(),
        urgent: rng.random(),
        teams: list(rng, 0, text),
        fields: AlertFields {
            id: text(rng),
            state: text(rng),
            title: text(rng),
            resolved: list(rng, 0, text),
        },
    }
}

pub(super) fn alert(rng: &mut StdRng) -> Option<Alert> {
    let id = rng.random();
    some(rng, |rng| if rng.random() { Alert::Firing(id) } else { Alert::Resolved(id) })
}

pub(super) fn of_cluster(rng: &mut StdRng) -> ClusterPush {
    ClusterPush {
        key: secret(rng),
        is_paused: rng.random(),
        since_ms: rng.random(),
        key_number: rng.random(),
        old_keys: list(rng, 0, key),
    }
}

pub(super) fn drill(rng: &mut StdRng) -> DrillResult {
    DrillResult { at_ms: rng.random(), reach: reach(rng), was_pushed: rng.random() }
}

pub(super) fn subscription(rng: &mut StdRng) -> Subscription {
    let pushed = |rng: &mut StdRng| {
        let (at_ms, count) = rng.random();
        Pushed { conversation: conversation(rng), upto: seq(rng), at_ms, count }
    };
    let (since_ms, test_ms, accepted_ms, shown_ms, rejection) = rng.random();
    let endpoint = endpoint(rng);
    let pushed = list(rng, 0, pushed);
    let rung = list(rng, 0, |rng| (conversation(rng), seq(rng), rng.random()));
    Subscription {
        endpoint,
        since_ms,
        pushed,
        rung,
        test_ms,
        accepted_ms,
        shown_ms,
        rejection,
        is_delayed: rng.random(),
        key_number: rng.random(),
        queued: list(rng, 0, |rng| QueuedPush {
            kind: [QueuedKind::Unanswered, QueuedKind::Withdrawn, QueuedKind::Caution]
                [rng.random_range(0..3)],
            conversation: conversation(rng),
            seq: seq(rng),
        }),
    }
}

pub(super) fn urgent(rng: &mut StdRng) -> Urgent {
    let recipient = |rng: &mut StdRng| {
        let (round, accepted_ms, shown_ms, acknowledged_ms) = rng.random();
        Recipient {
            user: user(rng),
            round,
            accepted_ms,
            shown_ms,
            acknowledged_ms,
            is_unlogged: rng.random(),
            proof: some(rng, device),
        }
    };
    Urgent {
        conversation: conversation(rng),
        seq: seq(rng),
        message: pin(rng).message,
        is_drill: rng.random(),
        cause: rng.random(),
        at_ms: rng.random(),
        round: rng.random(),
        rounds: rng.random(),
        round_ms: rng.random(),
        ended_ms: rng.random(),
        is_deleted: rng.random(),
        recipients: list(rng, 0, recipient),
        excluded: list(rng, 0, unreached),
        replied_to: some(rng, user),
        taken_by: some(rng, user),
        merged: rng.random(),
        has_untracked: rng.random(),
    }
}

pub(super) fn unreached(rng: &mut StdRng) -> Unreached {
    use Cause::*;
    let causes = [
        NoSubscription,
        PushRejected,
        PushDelayed,
        PushPaused,
        Away,
        NotInRoom,
        Disabled,
        NoSuchUser,
        Bot,
        OtherCluster,
        EmptyTeam,
        TooMany,
        Ended,
    ];
    Unreached {
        name: text(rng),
        cause: causes[rng.random_range(0..causes.len())],
        until_ms: some(rng, |rng| rng.random()),
    }
}

pub(super) fn alert_report(rng: &mut StdRng) -> AlertReport {
    AlertReport {
        alerts: list(rng, 0, alert).into_iter().flatten().collect(),
        group: some(rng, |rng| rng.random()),
        omitted: [
            Omitted::Unchanged,
            Omitted::Unknown,
            Omitted::Resolved,
            Omitted::ResolvedIfUnmatched,
        ][rng.random_range(0..4)],
        details: list(rng, 0, alert_details),
        unlisted: some(rng, unlisted),
    }
}

fn alert_details(rng: &mut StdRng) -> AlertDetails {
    AlertDetails {
        digest: some(rng, |rng| rng.random()),
        names: list(rng, 0, |rng| rng.random()),
        words: list(rng, 0, |rng| rng.random()),
        measurements: some(rng, |rng| rng.random()),
        has_specific_id: rng.random(),
        severity: [Severity::Warning, Severity::Normal, Severity::Critical][rng.random_range(0..3)],
        at_ms: some(rng, |rng| rng.random()),
    }
}

fn unlisted(rng: &mut StdRng) -> Unlisted {
    use UnlistedKind::{Counted, Truncated, TruncatedRecovery};
    let kind = [Counted, Truncated, TruncatedRecovery][rng.random_range(0..3)];
    Unlisted { id: rng.random(), count: rng.random(), kind }
}

pub(super) fn firing(rng: &mut StdRng) -> FiringAlert {
    FiringAlert {
        id: rng.random(),
        group: some(rng, |rng| rng.random()),
        seq: seq(rng),
        number: rng.random(),
        page: some(rng, seq),
        details: alert_details(rng),
        has_varied: rng.random(),
        tally: some(rng, |rng| Tally { count: rng.random(), paged_ms: rng.random() }),
    }
}

fn team(rng: &mut StdRng) -> Team {
    Team { name: text(rng), members: list(rng, 0, user), managers: list(rng, 0, user) }
}

pub(super) fn teams(rng: &mut StdRng) -> Teams {
    Teams { version: rng.random(), teams: list(rng, 0, team) }
}

pub(super) fn metadata(rng: &mut StdRng) -> Metadata {
    use AlertState::*;
    let response = |rng: &mut StdRng| match rng.random_range(0..4) {
        0 => Response::Acknowledge { to: text(rng) },
        1 => Response::AcknowledgeAll { to: text(rng) },
        2 => Response::Take { to: text(rng) },
        _ => Response::DrillCode(rng.random()),
    };
    let acknowledgement = |rng: &mut StdRng| Acknowledgement {
        seq: seq(rng),
        name: text(rng),
        at_ms: rng.random(),
        is_taken: rng.random(),
    };
    let label = |rng: &mut StdRng| StateLabel {
        range: rng.random_range(0..40)..rng.random_range(0..40),
        state: [Neutral, Bad, Warning, Good][rng.random_range(0..4)],
    };
    Metadata {
        urgency: some(rng, |rng| if rng.random() { Urgency::Urgent } else { Urgency::Drill }),
        response: some(rng, response),
        acknowledgements: list(rng, 0, acknowledgement),
        is_unanswered: rng.random(),
        is_cancelled: rng.random(),
        alerts: alert_report(rng).alerts,
        labels: list(rng, 0, label),
        thread: some(rng, threads::root),
        is_unquoted: rng.random(),
        thread_writers: list(rng, 0, user),
        has_unknown_writers: rng.random(),
        waited_ms: some(rng, RngExt::random),
        written_at_ms: some(rng, RngExt::random),
        mentions: list(rng, 0, threads::mention),
    }
}
