//! A user's device: the real client, with its files, started again whenever it ends.

use super::arguments::{PASSWORD, name_at};
use super::user;
use crate::audit::feeds;
use crate::chance::{around, one_in, scoped, seconds};
use crate::cluster::{Cluster, Server};
use crate::device::{Awaited, Device, Process};
use crate::machines::{self, routes::loses_packets};
use crate::model::Token;
use crate::observer;
use crate::reader::Reader;
use crate::world::World;
use rustchat_chat::ids::NodeId;
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::{
    Account, Client, ClientConfig, ClientError, ClientEvent, Connection, FileError, Finding,
    Outgoing, PresenceSettings, StartOptions, WaitingState,
};
use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// The code of every invitation, before its number.
pub(super) const INVITATION: &str = "invitation";
/// A device begins no operation while so many are waiting for an answer.
const OPERATIONS: usize = 8;

/// Releases the client when its machine crashes.
struct Running(&'static Device);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.process.take();
    }
}

/// The configuration of a client that has its files in `directory`.
pub(crate) fn client_config(cluster: &Cluster, name: String, directory: String) -> ClientConfig {
    ClientConfig {
        finding: Finding {
            servers: cluster.addresses(),
            security: cluster.security(),
            ..Finding::default()
        },
        account: Account {
            name,
            password: Some(PASSWORD.to_owned()),
            register: false,
            invite: None,
        },
        state_dir: Some(directory.into()),
        device: None,
    }
}

impl Device {
    pub(crate) fn reader(&self, world: &'static World) -> Reader {
        Reader { world, site: self.cluster.site, person: self.person, floor: self.floor.get() }
    }

    pub(super) async fn run(&'static self, world: &'static World) {
        // Some join late, when rooms and settings exist.
        if self.person.0 % 10 > 2 && self.name.borrow().is_empty() && one_in(2) {
            drop(world.turn(seconds(2.0, 20.0)).await);
        }
        loop {
            let account =
                world.model.borrow().at(self.cluster.site).accounts.get(&self.person).cloned();
            let pause = match account {
                Some(account)
                    if account.is_active && !account.is_deleted && account.has_password =>
                {
                    self.use_client(world, false).await
                }
                None if self.position == 0 => self.use_client(world, true).await,
                _ => Duration::from_millis(500),
            };
            sleep(pause).await;
        }
    }

    /// Runs one process of the client. Returns the time until the next.
    async fn use_client(&'static self, world: &'static World, registers: bool) -> Duration {
        let name = name_at(world, self.cluster.site, self.person);
        if self.name.replace(name.clone()) != name {
            self.unsent.take();
        }
        let mut config = client_config(self.cluster, name, self.label());
        config.account.register = registers;
        config.account.invite =
            (registers && one_in(2)).then(|| format!("{INVITATION}{}", self.person));
        let presence = PresenceSettings { visible: true, others: one_in(2) };
        let options = StartOptions::new().presence(presence).read_in_outage(!one_in(4));
        // Like the terminal client, which also asks for the presence of others.
        let options = options.newest_first(presence.others);
        let servers = config.finding.servers.clone();
        let (client, mut events) = Client::start_with(config, &options).unwrap();
        client.watch_people();
        note!("{} starts", self.label());
        self.floor.take();
        let started = self.reader(world).up_to_date().floor;
        let _running = Running(self);
        self.process.replace(Some(Process {
            client: client.clone(),
            is_ready: false,
            node_id: NodeId::ZERO,
            ready_at: Duration::ZERO,
            people: BTreeMap::new(),
            servers,
            started,
            connecting: started,
            queued: BTreeMap::new(),
            pushed: BTreeMap::new(),
        }));
        let pause = self.work(world, &client, &mut events, registers).await;
        drop(events);
        client.close().await;
        pause
    }

    async fn work(
        &'static self,
        world: &'static World,
        client: &Client,
        events: &mut mpsc::Receiver<ClientEvent>,
        registers: bool,
    ) -> Duration {
        let mut operations = JoinSet::new();
        let next_turn = || world.turn(around(world.plan.user_pause));
        let mut turn = pin!(next_turn());
        let pause = loop {
            tokio::select! {
                event = events.recv() => match event.unwrap() {
                    ClientEvent::Connection(Connection::Failed(error)) => {
                        self.on_failure(world, &error, registers);
                        break seconds(1.0, 5.0);
                    }
                    // A client that may register would do so again under a name that was given up.
                    ClientEvent::Connection(Connection::Ready { .. }) if registers => {
                        break Duration::ZERO;
                    }
                    event => self.on_event(world, event),
                },
                busy = &mut turn, if !registers => {
                    turn.set(next_turn());
                    while operations.try_join_next().is_some() {}
                    if operations.len() < OPERATIONS {
                        let operation = user::operate(world, self, client.clone());
                        let operation = scoped(&format!("{} turn", self.label()), operation);
                        operations.spawn_local(async move {
                            operation.await;
                            drop(busy);
                        });
                    }
                }
                () = self.restart.notified() => break seconds(0.1, 8.0),
            }
        };
        operations.shutdown().await;
        pause
    }

    fn on_failure(&self, world: &World, error: &ClientError, registers: bool) {
        note!("{} ends: {error}", self.label());
        let is_not_admitted = matches!(
            error,
            ClientError::Refused(
                Refusal::RegistrationClosed
                    | Refusal::InvitationNeeded
                    | Refusal::InvitationInvalid
            )
        );
        self.was_turned_away.set(is_not_admitted);
        let is_disturbed = world.model.borrow().disturbed.contains(&self.person);
        ensure!(
            is_disturbed || (registers && is_not_admitted),
            "{} gives up: {error}",
            self.label()
        );
        self.unsent.take();
    }

    fn on_event(&self, world: &'static World, event: ClientEvent) {
        let mut process = self.process.borrow_mut();
        let process = process.as_mut().unwrap();
        let reader = self.reader(world);
        match event {
            ClientEvent::Connection(connection) => {
                process.is_ready = matches!(connection, Connection::Ready { .. });
                match connection {
                    Connection::Connecting { to } => {
                        note!("{} connects to {to}", self.label());
                        process.connecting = reader.up_to_date().floor;
                    }
                    // A login passes through the log, or the model is told of it.
                    Connection::Ready { node_id, .. } => {
                        note!("{} is ready at server {node_id}", self.label());
                        process.node_id = node_id;
                        process.ready_at = machines::now();
                        self.floor.set(process.connecting);
                    }
                    _ => {}
                }
            }
            ClientEvent::Messages(run) => self.on_push(reader, process, &run),
            ClientEvent::Skipped { conversation, seqs } => {
                note!("{} skips c{}#{}-{}", self.label(), conversation.0, seqs.from, seqs.to);
                process.pushed.insert(conversation.0, seqs.to.0);
            }
            ClientEvent::Queued(outgoing) => process.queued.extend(numbered(&outgoing)),
            ClientEvent::Renumbered(all) => {
                process.queued = all.iter().filter_map(numbered).collect()
            }
            ClientEvent::Committed { first_number, count, conversation, first_seq, .. } => {
                for offset in 0..count {
                    let Some(token) = self.take_queued(process, first_number + offset) else {
                        continue;
                    };
                    let place = (conversation.0, first_seq.0 + offset);
                    let verdict = world.model.borrow().acknowledged(token, place);
                    verdict.unwrap_or_else(|why| fail!("{why}"));
                    self.unsent.borrow_mut().remove(&token);
                }
            }
            // These stay unsent: the cluster that owns the room has the last word.
            ClientEvent::Accepted { first_number, count, .. } => {
                for offset in 0..count {
                    self.take_queued(process, first_number + offset);
                }
            }
            ClientEvent::Refused { number, refusal } => {
                let token = process.queued.remove(&number);
                note!("{} has {token:?} refused: {refusal:?}", self.label());
                self.unsent.borrow_mut().retain(|unsent| Some(*unsent) != token);
                if let (Some(token), Refusal::MessageLost | Refusal::UploadGone) = (token, refusal)
                {
                    world.model.borrow_mut().reported_lost(token);
                }
            }
            ClientEvent::Restored { .. } => {
                note!("{} is told of a restore", self.label());
                process.pushed.clear();
                process.client.reset_positions().unwrap();
            }
            ClientEvent::People(update) => update.apply_to(&mut process.people),
            ClientEvent::Cluster(_)
            | ClientEvent::Conversation(_)
            | ClientEvent::Marked(_)
            | ClientEvent::Warning(_)
            | ClientEvent::Unnotified { .. }
            | ClientEvent::Details(_)
            | ClientEvent::Presence(_)
            | ClientEvent::Security(_)
            | ClientEvent::Waiting { .. } => {}
        }
    }

    fn take_queued(&self, process: &mut Process, number: u64) -> Option<Token> {
        let token = process.queued.remove(&number)?;
        note!("{} has {token} acknowledged", self.label());
        Some(token)
    }

    fn on_push(&self, reader: Reader, process: &mut Process, run: &Run) {
        let id = run.conversation.0;
        note!("{} is pushed c{id}#{}-{}", self.label(), run.first_seq, run.last_seq());
        // A client takes the messages that it has sent from its outbox.
        if run.device != process.client.device() {
            Reader { floor: process.started, ..reader }.check_run("push", run);
        }
        // A skipped report about an urgent message arrives out of order.
        let is_report = run.bodies.iter().all(|body| body.metadata().is_unanswered);
        if is_report && process.pushed.get(&id).is_some_and(|last| run.last_seq().0 <= *last) {
            return;
        }
        let Some(last) = process.pushed.insert(id, run.last_seq().0) else { return };
        let model = reader.world.model.borrow();
        let conversation = &model.at(reader.site).conversations[&id];
        let has_left = conversation.room.iter().any(|room| room.was_left_by(self.person));
        let first = run.first_seq.0;
        let may_skip = first > last && conversation.is_cut(first - 1, u64::MAX);
        ensure!(
            first == last + 1 || may_skip || has_left || conversation.is_copy(),
            "push: {} got c{id}#{first} after #{last}",
            self.label()
        );
    }

    /// A message that the device still waits to send or to get, once nothing happens any more.
    pub(crate) fn backlog(&self, world: &World) -> Option<String> {
        let model = world.model.borrow();
        let history = model.at(self.cluster.site);
        let label = self.label();
        history.accounts.get(&self.person).filter(|it| it.is_active && !it.is_deleted)?;
        if self.name.borrow().is_empty() {
            return None;
        }
        let process = self.process.borrow();
        let Some(process) = process.as_ref().filter(|process| process.is_ready) else {
            return Some(format!("{label} is not connected"));
        };
        if process.client.is_read_only() {
            return Some(format!("{label} can only read"));
        }
        let is_fault = |why: &FileError| match why {
            FileError::Refused(why) => *why == Refusal::Protocol.into(),
            _ => true,
        };
        if let Some(why) =
            process.client.uploads().into_iter().find_map(|it| it.failure.filter(is_fault))
        {
            return Some(format!("{label} cannot send a file: {why}"));
        }
        let mut unsent = self.unsent.borrow_mut();
        for message in process.client.waiting() {
            let token = observer::token_of(&message.body);
            if !matches!(message.state, WaitingState::Failed(_)) {
                return Some(format!("{label} has not sent {token:?}: {:?}", message.state));
            }
            ensure!(
                message.body.kind != BodyKind::Deletion
                    || message.state != WaitingState::Failed(Refusal::ThirdCluster),
                "{label} cannot delete a message, because three clusters share its room"
            );
            unsent.retain(|unsent| Some(*unsent) != token);
        }
        unsent.retain(|token| !model.is_accounted_for(*token));
        if let Some(token) = unsent.first() {
            return Some(format!("{label} has lost {token}"));
        }
        if let Some(difference) = feeds::difference(history, self.person, process) {
            return Some(format!("{label} {difference}"));
        }
        let missing = process.missing_pushes(history, self.person);
        missing.first().map(|push| format!("{label} still waits for {push:?}"))
    }

    /// Everything that its own cluster owes it at this moment.
    pub(crate) fn awaited(&self, world: &World) -> BTreeSet<Awaited> {
        let mut awaited = BTreeSet::new();
        let model = world.model.borrow();
        let process = self.process.borrow();
        let Some(process) = process.as_ref() else { return awaited };
        if model.disturbed.contains(&self.person) || process.servers != self.cluster.addresses() {
            return awaited;
        }
        // Servers throttle repeated registrations that they have rejected.
        let may_be_throttled = self.was_turned_away.get()
            && !model.at(self.cluster.site).accounts.contains_key(&self.person);
        if (!process.is_ready && !may_be_throttled) || process.client.is_read_only() {
            awaited.insert(Awaited::Login);
        }
        let sent = process
            .client
            .waiting()
            .into_iter()
            .filter(|it| matches!(it.state, WaitingState::Sent { .. }));
        awaited.extend(sent.filter_map(|it| observer::token_of(&it.body)).map(Awaited::Answer));
        // A client that only receives notices a silent host by TCP's keepalive, which turmoil lacks.
        let is_silent = |server: &&Server| {
            server.id == process.node_id
                && (!self.laptop.reaches(server.machine)
                    || loses_packets(server.machine.ip)
                    || server.machine.lost_power_at.get() >= Some(process.ready_at))
        };
        if !self.cluster.servers().iter().any(is_silent) {
            awaited.extend(process.missing_pushes(model.at(self.cluster.site), self.person));
        }
        awaited
    }
}

fn numbered(outgoing: &Outgoing) -> Option<(u64, Token)> {
    Some((outgoing.number, observer::token_of(&outgoing.body)?))
}

/// Waits until a new client has logged in, or has given up.
pub(super) async fn login_result(
    events: &mut mpsc::Receiver<ClientEvent>,
) -> Result<(), ClientError> {
    loop {
        match events.recv().await.unwrap() {
            ClientEvent::Connection(Connection::Ready { .. }) => return Ok(()),
            ClientEvent::Connection(Connection::Failed(error)) => return Err(error),
            _ => {}
        }
    }
}
