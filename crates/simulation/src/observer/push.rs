//! Collects an entry's facts about push. The model is not told what is due or what was sent.

use crate::model::{Change, Facts, Level, Marker, Person, Record};
use crate::push_service::topic_of;
use rustchat_chat::command::{Attribute, Command, Requester, SetAttribute};
use rustchat_chat::ids::UserId;
use rustchat_chat::push::{PushCommand, Urgent};
use rustchat_chat::rows::{Notify, Write};
use rustchat_chat::state::State;
use rustchat_server::probe::AppliedEntry;

type People<'a> = &'a dyn Fn(UserId) -> Option<Person>;

pub(super) fn facts(applied: &AppliedEntry<'_>, person: People<'_>) -> Facts {
    let meta = applied.state.meta();
    let mut facts = Facts {
        cluster: meta.cluster.0,
        generation: meta.generation,
        at_ms: meta.last_at_ms,
        ..Facts::default()
    };
    for command in applied.commands {
        match command {
            Command::SetAttribute(request) => {
                let change = granted(applied.state, request, person);
                facts.requests.extend(change.map(|change| (request.change.0, change)));
            }
            // One that comes too late has no effect.
            Command::Push(PushCommand::Pause { .. }) if meta.push.since_ms == meta.last_at_ms => {
                facts.changes.push(Change::Pause(meta.push.is_paused));
            }
            Command::Push(PushCommand::End { conversation, seq }) => {
                facts.changes.push(Change::CallOff((conversation.0, seq.0)));
            }
            _ => {}
        }
    }
    for write in applied.writes {
        match write {
            Write::Device(row) if row.revoked => facts.changes.push(Change::Unsubscribe(row.id.0)),
            Write::Mark(row) => {
                let marker = Marker { read: row.read.0, level: Level::All, is_member: true };
                facts.markers.extend(person(row.user).map(|it| (it, row.conversation.0, marker)));
            }
            Write::RoomMember(row) => {
                let marker = Marker {
                    read: row.read.0,
                    level: level(row.notify),
                    is_member: row.role.is_present(),
                };
                facts.markers.extend(person(row.user).map(|it| (it, row.room.0, marker)));
            }
            Write::User(row) => {
                let placed = |it: &Urgent| ((it.conversation.0, it.seq.0), record(it, person));
                facts.records.extend(row.urgent.iter().map(placed));
            }
            _ => {}
        }
    }
    facts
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
        Attribute::EndUrgent { conversation, seq } => Change::CallOff((conversation.0, seq.0)),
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

fn record(urgent: &Urgent, person: People<'_>) -> Record {
    let person = |user| person(user).unwrap_or_else(|| fail!("{urgent:?} calls a bot"));
    let acknowledged = urgent.recipients.iter().filter(|it| it.acknowledged_ms > 0);
    Record {
        is_open: urgent.is_open(),
        round: urgent.round,
        last_round: urgent.rounds,
        rings: urgent.recipients.iter().map(|it| (person(it.user), it.round)).collect(),
        acknowledged: acknowledged.map(|it| person(it.user)).collect(),
    }
}
