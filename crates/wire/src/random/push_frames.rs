//! Random subscriptions and urgent messages, as clients get them.

use super::push_log::{kind, reach, unreached};
use super::{blob, device, list, message_id, seq, small, text, user};
use crate::message::{
    PushInfo, PushState, SubscriptionInfo, TeamInfo, Unlisted, UrgentInfo, UrgentRecipient,
};
use rand::RngExt;
use rand::rngs::StdRng;

pub(super) fn info(rng: &mut StdRng) -> PushInfo {
    let subscription = |rng: &mut StdRng| SubscriptionInfo {
        device: device(rng),
        kind: kind(rng),
        host: text(rng),
        with_text: rng.random(),
        since_ms: rng.random(),
        test_ms: rng.random(),
        accepted_ms: rng.random(),
        shown_ms: rng.random(),
        rejection: rng.random(),
    };
    PushInfo {
        request: small(rng),
        state: [PushState::Off, PushState::On, PushState::Paused][rng.random_range(0..3)],
        key: blob(rng, 65).to_vec(),
        subscriptions: list(rng, 0, subscription),
        hosts: list(rng, 0, text),
        teams: list(rng, 0, |rng| TeamInfo {
            name: text(rng),
            members: list(rng, 0, text),
            may_manage: rng.random(),
        }),
    }
}

pub(super) fn urgent(rng: &mut StdRng) -> UrgentInfo {
    let recipient = |rng: &mut StdRng| UrgentRecipient {
        user: user(rng),
        name: text(rng),
        reach: reach(rng),
        round: rng.random(),
        acknowledged_ms: rng.random(),
        is_awaited: rng.random(),
    };
    UrgentInfo {
        seq: seq(rng),
        is_drill: rng.random(),
        is_open: rng.random(),
        recipients: list(rng, 0, recipient),
        message: message_id(rng),
        sender: text(rng),
        unreached: list(rng, 0, |rng| unreached(rng).into()),
        taken_by: text(rng),
        merged: rng.random(),
        needs_code: rng.random(),
        unlisted: Unlisted {
            acknowledged: rng.random(),
            unacknowledged: rng.random(),
            unreached: rng.random(),
        },
    }
}
