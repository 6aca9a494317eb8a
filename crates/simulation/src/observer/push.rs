//! Collects an entry's facts about push. The model is not told what is due or what was sent.

use crate::model::{Audience, Change, Cover, Facts, GroupReport, Level, Marker, Person, Record};
use crate::push_service::topic_of;
use rustchat_chat::command::{
    AccountCommand, Attribute, Command, HookPost, Requester, SetAttribute,
};
use rustchat_chat::ids::UserId;
use rustchat_chat::push::{Alert, PushCommand, Urgent};
use rustchat_chat::rows::{Notify, RoomRole, Token, Write};
use rustchat_chat::state::State;
use rustchat_server::probe::AppliedEntry;
use std::cell::RefCell;
use std::collections::BTreeMap;

type People<'a> = &'a dyn Fn(UserId) -> Option<Person>;

thread_local! {
    /// The monitors' number for each of the servers' alert IDs.
    static ALERTS: RefCell<BTreeMap<u64, u32>> = RefCell::default();
}

pub(super) fn facts(applied: &AppliedEntry<'_>, person: People<'_>) -> Facts {
    let meta = applied.state.meta();
    let place = |urgent: &Urgent| (urgent.conversation.0, urgent.seq.0);
    let unreached = |urgent| {
        applied.state.unreached_by(urgent).iter().filter_map(|it| Person::named(&it.name)).collect()
    };
    let mut facts = Facts {
        cluster: meta.cluster.0,
        generation: meta.generation,
        at_ms: meta.last_at_ms,
        commands: applied.commands.len(),
        open: applied.state.open_urgent().map(|it| (place(it), unreached(it))).collect(),
        ..Facts::default()
    };
    for command in applied.commands {
        match command {
            Command::SetAttribute(request) => {
                let change = granted(applied.state, request, person);
                facts.requests.extend(change.map(|change| (request.change.0, change)));
            }
            Command::Account(AccountCommand::HookPost(post)) => learn_alerts(post),
            // One that comes too late has no effect.
            Command::Push(PushCommand::Pause { .. }) if meta.push.since_ms == meta.last_at_ms => {
                facts.changes.push(Change::Pause(meta.push.is_paused));
            }
            Command::Push(PushCommand::End { conversation, seq }) => {
                facts.changes.push(Change::Cancel((conversation.0, seq.0)));
            }
            _ => {}
        }
    }
    for write in applied.writes {
        match write {
            Write::Device(row) if row.revoked => facts.changes.push(Change::Revoke(row.id.0)),
            Write::Device(row) => {
                if let Some(old) = applied.state.former_id(row) {
                    // It must precede the revocation of the old ID.
                    facts.changes.insert(0, Change::Replace { old: old.0, new: row.id.0 });
                }
                if let Some(token) = row.token.as_deref().filter(|token| token.calls.urgent) {
                    facts.hooks.insert(row.id.0, audience(token, person));
                    facts.alerts.insert(row.id.0, covers(token));
                }
            }
            Write::Teams(row) => {
                let people = |users: &[UserId]| users.iter().copied().filter_map(person).collect();
                facts.teams = Some(
                    row.teams.iter().map(|it| (it.name.clone(), people(&it.members))).collect(),
                );
            }
            Write::Mark(row) => {
                let marker = Marker { read: row.read.0, is_member: true, ..Marker::default() };
                facts.markers.extend(person(row.user).map(|it| (it, row.conversation.0, marker)));
            }
            Write::RoomMember(row) => {
                let marker = Marker {
                    read: row.read.0,
                    level: level(row.notify),
                    is_member: row.is_reader(),
                    is_owner: row.role == RoomRole::Owner,
                };
                facts.markers.extend(person(row.user).map(|it| (it, row.room.0, marker)));
            }
            Write::User(row) => {
                let placed = |it: &Urgent| (place(it), record(it, row.name.as_str(), person));
                facts.records.extend(row.urgent.iter().map(placed));
            }
            _ => {}
        }
    }
    facts
}

/// A post lists its firing alerts first, in the order of its request.
fn learn_alerts(post: &HookPost) {
    let sent =
        post.bodies.iter().find_map(|it| GroupReport::in_text(str::from_utf8(it.data()).ok()?));
    let ids = post
        .report
        .iter()
        .flat_map(|it| &it.alerts)
        .map(|(Alert::Firing(id) | Alert::Resolved(id))| *id);
    ALERTS.with_borrow_mut(|alerts| alerts.extend(ids.zip(sent.unwrap_or_default().firing)));
}

fn audience(token: &Token, person: People<'_>) -> Audience {
    Audience {
        room: token.hook.unwrap().0,
        is_everybody: token.calls.all,
        people: token.calls.people.iter().copied().filter_map(person).collect(),
        teams: token.calls.teams.clone(),
    }
}

fn covers(token: &Token) -> BTreeMap<u32, Cover> {
    let covers = token.firing.iter().map(|alert| {
        let number = ALERTS.with_borrow(|alerts| alerts.get(&alert.id).copied());
        let number = number.unwrap_or_else(|| fail!("no monitor has reported {alert:?}"));
        (number, Cover { origin: alert.seq.0, page: alert.page.map(|seq| seq.0) })
    });
    covers.collect()
}

fn granted(state: &State, request: &SetAttribute, person: People<'_>) -> Option<Change> {
    let Requester::User { user, by } = request.by else { return None };
    if !state.user(user)?.profile.changes.contains(&request.change) {
        return None;
    }
    Some(match &request.attribute {
        Attribute::Subscribe(endpoint) => Change::Subscribe {
            device: by.device.0,
            person: person(user)?,
            topic: topic_of(endpoint),
            with_text: endpoint.with_text,
        },
        Attribute::Unsubscribe { device } => Change::Unsubscribe(device.0),
        Attribute::TestPush { device } => Change::Test(device.0),
        Attribute::Acknowledge { conversation, seq } => {
            Change::Acknowledge((conversation.0, seq.0), person(user)?)
        }
        Attribute::EndUrgent { conversation, seq } => Change::Cancel((conversation.0, seq.0)),
        Attribute::Take { conversation, seq } => {
            Change::Take((conversation.0, seq.0), person(user)?)
        }
        Attribute::ConfirmDrill { code } => Change::Confirm(person(user)?, *code),
        &Attribute::Mute { conversation, until_ms } => {
            Change::Quiet { person: person(user)?, conversation: Some(conversation.0), until_ms }
        }
        &Attribute::AwayUntil { until_ms } => {
            Change::Quiet { person: person(user)?, conversation: None, until_ms }
        }
        _ => return None,
    })
}

const fn level(notify: Notify) -> Level {
    match notify {
        Notify::All => Level::All,
        Notify::Mentions => Level::Mentions,
        Notify::Nothing => Level::Nothing,
    }
}

fn record(urgent: &Urgent, sender: &str, person: People<'_>) -> Record {
    let person = |user| person(user).unwrap_or_else(|| fail!("{urgent:?} pages a bot"));
    let acknowledged = urgent.recipients.iter().filter(|it| it.acknowledged_ms > 0);
    let proven = urgent.recipients.iter().filter(|it| it.proof.is_some());
    Record {
        sender: sender.to_owned(),
        began_ms: urgent.at_ms,
        ended_ms: urgent.ended_ms,
        is_open: urgent.is_open(),
        round: urgent.round,
        last_round: urgent.rounds,
        rounds: urgent.recipients.iter().map(|it| (person(it.user), it.round)).collect(),
        acknowledged: acknowledged.map(|it| person(it.user)).collect(),
        proven: proven.map(|it| person(it.user)).collect(),
    }
}
