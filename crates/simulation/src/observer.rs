//! Tells the model each entry that a server applies: the order of the messages, and the names and
//! limits that were in force. Who may see what, the model works out by itself.

mod password_links;
mod push;
pub(crate) mod second_factor;

use crate::causes::cause_of;
use crate::model::{
    Account, Acknowledgement, Cut, Entry, Id, Kind, Limits, Message, Metadata, Opened, Person,
    Site, Token,
};
use crate::world::World;
use crate::{machines, trace};
use rustchat_chat::command::{AccountCommand, Command, RoomAction};
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, MessageId, UserId};
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::rows::Write;
use rustchat_chat::space::{Retention, SpaceCommand};
use rustchat_chat::state::State;
use rustchat_server::probe::{self, AppliedEntry, Observed};
use std::cell::RefCell;
use std::collections::BTreeMap;

thread_local! {
    /// A deleted user has no name any more.
    static PEOPLE: RefCell<BTreeMap<UserId, Person>> = RefCell::default();
}

pub(crate) fn begin(world: &'static World) {
    probe::observe(move |observed| match observed {
        Observed::Applied(applied) => on_applied(world, applied),
        Observed::ReadOnlyLogin { user, index, state } => {
            let site = site_of(state).unwrap();
            let person = person(state, user).unwrap();
            note!("lets {person} read without a majority, at entry {index}");
            trace::record_event("ReadOnlyLogin");
            let mut servers = world.clusters.iter().flat_map(|cluster| cluster.servers());
            let server = servers.find(|server| server.machine.name == machines::current_name());
            let settled = server.map_or(0, |server| server.settled.get());
            ensure!(
                index.0 >= settled,
                "{person} reads at entry {index}, but the server had applied {settled} long before"
            );
            let verdict = world.model.borrow_mut().at_mut(site).read_only_login(person, index.0);
            verdict.unwrap_or_else(|why| fail!("{why}"));
        }
    });
}

fn site_of(state: &State) -> Option<Site> {
    let sites = [Site::West, Site::East, Site::North, Site::Copy];
    sites.into_iter().find(|site| site.to_string() == state.meta().name)
}

fn on_applied(world: &World, applied: &AppliedEntry<'_>) {
    let Some(site) = site_of(applied.state) else { return };
    let mut entry = entry(applied);
    if world.push_service.is_some() {
        entry.push = Some(push::facts(applied, &|user| person(applied.state, user)));
    }
    let mut model = world.model.borrow_mut();
    if applied.index.0 > model.at(site).floor().index {
        if let Some(cluster) = world.clusters.get(site as usize) {
            cluster.shards.replace(applied.state.shards().clone());
            if entry.messages.iter().filter_map(|it| it.sender).any(|it| it.site() != site) {
                trace::record_event("federation:Imported");
            }
            if applied.state.shards().is_sharded() {
                trace::record_event("history:Sharded");
            }
        }
        entry.messages.iter().for_each(|message| note!("applies {message:?}"));
        for Cut { conversation, upto, .. } in &entry.cuts {
            let messages = model.at(site).conversations.get(conversation);
            if messages.is_some_and(|messages| !messages.is_cut(*upto, u64::MAX)) {
                note!("applies a cut up to c{conversation}#{upto}");
            }
        }
        for command in applied.commands {
            if let Command::Shards(_) | Command::StopLink { .. } | Command::Push(_) = command {
                note!("applies {command:?}");
            }
            trace::record_event(cause_of(command));
        }
    }
    if let Err(why) = model.applied(site, applied.index.0, entry) {
        fail!("{site}{}: {why}", applied.node_id);
    }
}

fn entry(applied: &AppliedEntry<'_>) -> Entry {
    let AppliedEntry { state, commands, .. } = applied;
    let mut entry = Entry {
        commands: commands.len(),
        is_sharded: !state.shards().servers.is_empty(),
        has_unresolved_deletions: state.unresolved_deletions().next().is_some(),
        files_expired_ms: match state.meta().space.files.max_age_s {
            0 => 0,
            age_s => state.meta().last_at_ms.saturating_sub(age_s.saturating_mul(1000)),
        },
        withdrawn: commands.iter().flat_map(|it| withdrawn(state, it)).map(model_id).collect(),
        password_links: password_links::facts(applied, &|user| person(state, user)),
        second_factor: second_factor::facts(applied, &|user| {
            let is_local = || state.local_users().any(|it| it.id == user);
            person(state, user).is_some_and(Person::may_enrol) && is_local()
        }),
        ..Entry::default()
    };
    if applied.writes.iter().any(|write| matches!(write, Write::User(_))) {
        entry.accounts = Some(accounts(state));
    }
    for write in applied.writes {
        if let Write::RoomMember(row) = write {
            let invitation = row.attention().invitation.iter();
            entry.invited_from.extend(invitation.map(|it| ((row.room.0, it.seq.0), it.from.0)));
            if !row.is_reader() {
                entry.outsiders.extend(person(state, row.user).map(|person| (row.room.0, person)));
            }
        }
        if let Write::History { conversation, runs } = write
            && !conversation.is_shelf()
        {
            entry.opened.insert(conversation.0, opened(state, commands, *conversation));
            for run in runs {
                let sender = person(state, run.sender);
                let index = applied.index.0;
                let devices = run.bodies.iter().filter_map(|body| Some(body.refers_to?.device));
                entry.owners.extend(
                    devices
                        .filter_map(|id| Some((id.0, person(state, state.device(id)?.row.user)?))),
                );
                entry.messages.extend(messages(run).map(|it| Message { sender, index, ..it }));
            }
        }
    }
    if commands.iter().any(|command| matches!(command, Command::Space(_))) {
        entry.cuts = cuts(state);
        let sets_limit =
            |it: &Command| matches!(it, Command::Space(SpaceCommand::SetRetention { .. }));
        entry.sets_limit = commands.iter().any(sets_limit);
    }
    entry
}

fn withdrawn(state: &State, command: &Command) -> Vec<MessageId> {
    let user = |device| state.device(device).map(|device| device.row.user);
    match command {
        Command::Account(AccountCommand::Erase(erase)) => erase.messages.clone(),
        Command::Send(send) => {
            let deletions = send.bodies.iter().filter(|body| body.kind == BodyKind::Deletion);
            let messages = deletions.filter_map(|body| body.refers_to);
            messages.filter(|id| user(id.device) == user(send.device)).collect()
        }
        _ => Vec::new(),
    }
}

fn person(state: &State, user: UserId) -> Option<Person> {
    PEOPLE.with_borrow_mut(|people| {
        people.extend(Person::named(&state.name_of(user)).map(|person| (user, person)));
        people.get(&user).copied()
    })
}

fn accounts(state: &State) -> BTreeMap<Person, Account> {
    let existing = state.local_users().filter(|user| state.exists(user.id));
    let accounts = existing.filter_map(|user| {
        let marks = user.profile.unread_marks.iter();
        let account = Account {
            name: user.name.to_string(),
            is_active: user.is_active(),
            is_deleted: false,
            has_password: !user.password_hash.is_empty(),
            profile: [user.profile.full_name.clone(), user.profile.away.clone()],
            unread_marks: marks.map(|mark| (mark.conversation.0, mark.first.0)).collect(),
            favourites: user.profile.favourites.iter().map(|id| id.0).collect(),
        };
        Some((person(state, user.id)?, account))
    });
    accounts.collect()
}

fn opened(state: &State, commands: &[Command], id: ConversationId) -> Opened {
    let Some(room) = state.room(id) else {
        let members = &state.conversation(id).unwrap().row.members;
        return Opened::Direct(
            [members[0], members[members.len() - 1]].map(|it| person(state, it)),
        );
    };
    let is_private = commands.iter().any(|command| {
        matches!(command, Command::ChangeRoom(change) if change.change == room.row.created_by
            && matches!(change.action, RoomAction::Create { private: true, .. }))
    });
    let name = room.row.name.as_ref().map(|name| name.as_str().to_owned()).unwrap_or_default();
    if state.is_copy(id) { Opened::Copy { name } } else { Opened::Room { name, is_private } }
}

fn cuts(state: &State) -> Vec<Cut> {
    let limits = |it: Retention| Limits { age_s: it.max_age_s, bytes: it.max_bytes };
    let cuts = state.message_histories().map(|(id, _, space)| Cut {
        conversation: id.0,
        upto: space.removed_upto.0,
        at_ms: state.meta().last_at_ms,
        of_cluster: limits(state.meta().space.retention),
        of_room: limits(space.retention),
    });
    cuts.filter(|cut| cut.upto > 0).collect()
}

/// The messages of a run, without their sender and log index.
pub(crate) fn messages(run: &Run) -> impl Iterator<Item = Message> {
    (0..).zip(run.messages()).map(|(offset, (seq, body))| Message {
        conversation: run.conversation.0,
        seq: seq.0,
        index: 0,
        at_ms: run.at_ms,
        id: model_id(run.id(offset)),
        sender: None,
        kind: kind(body),
        text: String::from_utf8_lossy(body.data()).into_owned(),
        refers_to: body.refers_to.map(model_id),
        metadata: metadata(body),
    })
}

fn metadata(body: &Body) -> Metadata {
    let metadata = body.metadata();
    let acknowledgements = metadata.acknowledgements.iter().map(|it| Acknowledgement {
        seq: it.seq.0,
        person: Person::named(&it.name),
        is_taken: it.is_taken,
    });
    Metadata {
        is_urgent: metadata.urgency.is_some(),
        is_unanswered: metadata.is_unanswered,
        acknowledgements: acknowledgements.collect(),
    }
}

pub(crate) fn token_of(body: &Body) -> Option<Token> {
    Token::of(&String::from_utf8_lossy(body.data()))
}

fn kind(body: &Body) -> Kind {
    match body.kind {
        BodyKind::Text => Kind::Text,
        BodyKind::Note => Kind::Note,
        BodyKind::Edit => Kind::Edit,
        BodyKind::Deletion => Kind::Deletion,
        BodyKind::Reaction => Kind::Reaction,
        BodyKind::Deleted => Kind::Tombstone,
        other => fail!("the model does not know messages of kind {other:?}"),
    }
}

pub(crate) const fn model_id(id: MessageId) -> Id {
    Id { origin: id.origin.0, device: id.device.0, group: id.group, number: id.number }
}

pub(crate) const fn message_id(id: Id) -> MessageId {
    let Id { origin, device, group, number } = id;
    MessageId { origin: ClusterId(origin), device: DeviceId(device), group, number }
}
