//! Describes how far a drill has got with each person.

use rustchat_admin_api::push::{
    DeviceKind, DrillOutcome, DrillReport, DrilledPerson, ReachedDevice,
};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::name::UserName;
use rustchat_chat::push::{PushKind, Reach, Recipient, Unreached, Urgent};
use rustchat_chat::state::State as Chat;
use rustchat_chat::text::time::rfc3339;
use rustchat_net::push::Host;
use std::time::Duration;

pub(crate) fn describe(chat: &Chat, drill: &Urgent) -> DrillReport {
    let mut people: Vec<_> = drill.recipients.iter().map(|it| recipient(chat, drill, it)).collect();
    people.extend(drill.excluded.iter().map(|member| excluded(chat, member)));
    people.sort_by(|a, b| a.user.cmp(&b.user));
    // If everybody is away, a real page would reach nobody, so the drill must fail.
    if people.iter().any(|person| person.away_until.is_none()) {
        for person in people.iter_mut().filter(|person| person.away_until.is_some()) {
            person.outcome.missing = false;
        }
    }
    DrillReport {
        at: rfc3339(drill.at_ms),
        open: drill.is_open(),
        proves_arrival: chat.supports(Feature::Paging),
        people,
    }
}

fn recipient(chat: &Chat, drill: &Urgent, recipient: &Recipient) -> DrilledPerson {
    let seconds = |at_ms: u64| {
        (at_ms > 0).then(|| Duration::from_millis(at_ms.saturating_sub(drill.at_ms)).as_secs_f64())
    };
    let away_until = chat.away_until(recipient.user, drill.at_ms);
    DrilledPerson {
        user: chat.name_of(recipient.user),
        subscriptions: chat.subscriptions_of(recipient.user).count(),
        outcome: DrillOutcome::new(chat.reach(recipient), chat.was_pushed(recipient)),
        accepted_seconds: seconds(recipient.accepted_ms),
        shown_seconds: seconds(recipient.shown_ms),
        acknowledged_seconds: seconds(recipient.acknowledged_ms),
        device: recipient.proof.map(|id| device(chat, id)),
        away_until: away_until.filter(|_| recipient.acknowledged_ms == 0).map(rfc3339),
        excluded: None,
    }
}

fn excluded(chat: &Chat, member: &Unreached) -> DrilledPerson {
    let user = UserName::exact(&member.name).ok().and_then(|name| chat.user_named(&name));
    DrilledPerson {
        user: member.name.clone(),
        subscriptions: user.map_or(0, |user| chat.subscriptions_of(user.id).count()),
        // Released command lines reject a result that they do not know.
        outcome: DrillOutcome::new(Reach::NotAccepted, false),
        excluded: Some(member.reason()),
        ..DrilledPerson::default()
    }
}

fn device(chat: &Chat, id: DeviceId) -> ReachedDevice {
    let row = chat.device(id).map(|device| &device.row);
    let name = row.map(|row| if row.name.is_empty() { row.label() } else { &row.name });
    let endpoint = chat.subscription(id).map(|(_, subscription)| &subscription.endpoint);
    ReachedDevice {
        id: id.to_string(),
        name: name.unwrap_or_default().to_owned(),
        kind: endpoint.map(|endpoint| match endpoint.kind {
            PushKind::Web => DeviceKind::Web,
            PushKind::Ntfy => DeviceKind::Ntfy,
            PushKind::Irc => DeviceKind::Irc,
        }),
        service: endpoint.and_then(|it| Host::of(&it.url.0)).map(|host| host.to_string()),
    }
}
