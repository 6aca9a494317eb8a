//! Random subscriptions and urgent messages, in commands and rows.

use super::parts::pin;
use super::{blob, conversation, device, list, seq, some, text, user};
use rand::Rng;
use rand::rngs::StdRng;
use rustchat_chat::command::Attribute;
use rustchat_chat::push::{
    Alert, ClusterPush, Drill, DrillResult, Endpoint, HookCalls, Occasion, PushCommand, PushKind,
    Pushed, Reach, Recipient, Report, Secret, Status, Subscription, Urgent,
};

fn secret(rng: &mut StdRng) -> Secret<Vec<u8>> {
    Secret(blob(rng, 20).to_vec())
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
    match rng.random_range(0..5) {
        0 => Attribute::Subscribe(endpoint(rng)),
        1 => Attribute::Unsubscribe { device: device(rng) },
        2 => Attribute::TestPush { device: device(rng) },
        3 => Attribute::Acknowledge { conversation: conversation(rng), seq: seq(rng) },
        _ => Attribute::EndUrgent { conversation: conversation(rng), seq: seq(rng) },
    }
}

fn report(rng: &mut StdRng) -> Report {
    use Status::*;
    let occasions = [
        Occasion::Urgent { conversation: conversation(rng), seq: seq(rng), round: rng.random() },
        Occasion::Test { at_ms: rng.random() },
        Occasion::Unread { conversation: conversation(rng), upto: seq(rng) },
    ];
    Report {
        device: device(rng),
        since_ms: rng.random(),
        occasion: occasions[rng.random_range(0..3)],
        status: [Skipped, Accepted, Shown, Rejected(rng.random()), Gone][rng.random_range(0..5)],
    }
}

pub(super) fn command(rng: &mut StdRng) -> PushCommand {
    let conversation = conversation(rng);
    match rng.random_range(0..6) {
        0 => PushCommand::SetKey(secret(rng)),
        1 => PushCommand::Pause { on: rng.random(), since_ms: rng.random() },
        2 => PushCommand::Reports(list(rng, 0, report)),
        3 => PushCommand::NextRound { conversation, seq: seq(rng), round: rng.random() },
        4 => PushCommand::End { conversation, seq: seq(rng) },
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
    HookCalls { people: list(rng, 0, user), all: rng.random(), urgent: rng.random() }
}

pub(super) fn alert(rng: &mut StdRng) -> Option<Alert> {
    let id = rng.random();
    some(rng, |rng| if rng.random() { Alert::Firing(id) } else { Alert::Resolved(id) })
}

pub(super) fn of_cluster(rng: &mut StdRng) -> ClusterPush {
    ClusterPush { key: secret(rng), is_paused: rng.random(), since_ms: rng.random() }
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
    Subscription { endpoint, since_ms, pushed, rung, test_ms, accepted_ms, shown_ms, rejection }
}

pub(super) fn urgent(rng: &mut StdRng) -> Urgent {
    let recipient = |rng: &mut StdRng| {
        let (round, accepted_ms, shown_ms, acknowledged_ms) = rng.random();
        Recipient { user: user(rng), round, accepted_ms, shown_ms, acknowledged_ms }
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
    }
}
