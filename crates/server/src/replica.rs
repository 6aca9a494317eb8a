//! The chat as Raft's state machine: decodes committed entries, applies them, commits the result to
//! the store and then informs the hub. The only writer of the state.

mod poison;
pub(super) mod quarantine;

use super::config::ServerConfig;
use super::history::push_subjects;
use super::hub::{Audience, Hub, Posted, SessionEvent};
use super::integrity::digest;
use super::integrity::findings::Integrity;
use super::state_reader::{AppliedState, StateReader};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::changes::Applied;
use rustchat_chat::command::Command;
use rustchat_chat::event::Event;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, Format, LogIndex, Seq, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::messages::visibility::Visibility;
use rustchat_chat::rows::Write;
use rustchat_chat::shards::Slots;
use rustchat_chat::state::State;
use rustchat_os::background;
use rustchat_raft::{Committed, Machine};
use rustchat_store::record::{Checkpoint, Row, Table};
use rustchat_store::{Store, StoreError, format, shards};
use rustchat_wire::message::Reply;
use rustchat_wire::{client, log, stored};
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use tokio::sync::mpsc;
use tokio::time::Instant;

/// The machine that a node applies its log to.
pub struct Replica {
    reader: StateReader,
    store: Arc<dyn Store>,
    hub: Hub,
    checkpoint: Checkpoint,
    cluster_name: String,
    /// A lower bound for the current time, in milliseconds of Unix time; 0: unknown.
    past_ms: u64,
    /// The cluster's ID, if this server founds it.
    founding: ClusterId,
    first_items: Vec<Bytes>,
    /// Apply times of batches of entries.
    times: metrics::Histogram,
    cases: Option<mpsc::Sender<quarantine::PoisonCase>>,
}

impl Replica {
    /// Loads the state from the store.
    ///
    /// # Errors
    /// The store cannot be read, or was written by a newer program.
    pub async fn load(
        store: Arc<dyn Store>,
        hub: Hub,
        cluster_name: String,
    ) -> Result<(Self, StateReader), StoreError> {
        let reader = StateReader::default();
        let checkpoint = Checkpoint::default();
        let times = metrics::histogram!("rustchat_raft_apply_duration_seconds");
        let mut replica = Self {
            reader: reader.clone(),
            store,
            hub,
            checkpoint,
            cluster_name,
            past_ms: 0,
            founding: ClusterId(rand::random()),
            first_items: Vec::new(),
            times,
            cases: None,
        };
        replica.reload().await?;
        Ok((replica, reader))
    }

    /// Takes the settings for founding a cluster, and a lower bound for the time.
    pub(crate) fn configure(&mut self, config: &ServerConfig) {
        self.founding = config.founding_id.unwrap_or(self.founding);
        self.first_items = config.first_commands.iter().map(log::encode_command).collect();
        // The cluster is younger than the keys, which reveals a wrong clock until the log has a
        // time.
        self.past_ms = config.keys.as_ref().map_or(0, |identity| identity.keys().made_ms());
    }

    /// Applies one entry to the state. Nothing is written or published yet.
    fn step(&mut self, entry: &Committed) -> Result<EntryEffects, StoreError> {
        let index = entry.id.index;
        let commands = decode(index, &entry.items, &self.reader.integrity)?;
        let mut notifications = Vec::new();
        let mut linked = false;
        let raft_id = self.store.identity().raft_id;
        let (mut writes, stored_slots) = self.reader.write(|r| {
            r.applied = index;
            // Raft's own entries change nothing, not even the time.
            let applied = if commands.is_empty() {
                Applied::default()
            } else {
                r.state.apply(entry.at_ms, &commands)
            };
            #[cfg(feature = "simulation")]
            crate::probe::report(crate::probe::Observed::Applied(&crate::probe::AppliedEntry {
                node_id: self.store.identity().node_id,
                index,
                commands: &commands,
                writes: &applied.writes,
                events: &applied.events,
                state: &r.state,
            }));
            linked = applied.events.iter().any(|event| matches!(event, Event::Linked { .. }));
            audiences(&r.state, applied.events, &mut notifications);
            (applied.writes, r.state.shards().stored_by(raft_id))
        });
        let mut rows: Vec<Row> =
            writes.iter().flat_map(|write| stored::rows(index, write)).collect();
        let pushes = rows.iter().filter(|row| row.table == Table::History);
        let pushes = pushes.filter_map(|row| {
            let (conversation, _) = stored::parse_history_key(&row.key).ok()?;
            (!conversation.is_shelf()).then(|| (conversation, client::encode_push(&row.value)))
        });
        attach_pushes(&mut notifications, &pushes.collect());
        let with_subjects = with_subjects(&writes);
        self.checkpoint.applied = Some(entry.id);
        self.checkpoint.hash = stored::next_hash(&self.checkpoint.hash, &rows);
        if let Some(membership) = &entry.membership {
            self.checkpoint.membership = membership.clone();
            self.checkpoint.membership_id = Some(entry.id);
        }
        if stored_slots != Slots::ALL {
            self.reader.recent_sends.record(&writes);
        }
        // Filtered after hashing, because the hash must be the same on all servers.
        shards::retain_slots(stored_slots, &mut writes, &mut rows);
        Ok(EntryEffects { index, writes, rows, notifications, with_subjects, linked })
    }

    /// Reports an inconsistent state to the simulation, if one runs.
    #[cfg(feature = "simulation")]
    fn check_state(&self) {
        if rustchat_os::simulation::is_active()
            && let Err(error) = self.reader.read(|r| r.state.check())
        {
            tracing::error!(target: "invariant", applied = ?self.checkpoint.applied, "{error}");
        }
    }

    /// Hides the edits and reactions that nobody may see in the pushes of a committed entry, and
    /// notes who may see the others. Done once here, so that a reaction costs no read per member.
    async fn redact_pushes(
        &self,
        index: LogIndex,
        notifications: &mut [(Audience, SessionEvent)],
        mut with_subjects: BTreeMap<ConversationId, Vec<Run>>,
    ) {
        for (_, notification) in notifications {
            let SessionEvent::Posted(posted) = notification else { continue };
            let Some(mut runs) = with_subjects.remove(&posted.conversation) else { continue };
            let subjects =
                push_subjects(&*self.store, &self.reader, posted.conversation, &runs).await;
            let Some(subjects) = subjects else {
                posted.push = None;
                continue;
            };
            posted.oldest_subject = subjects.values().min().copied();
            if Visibility::All.redact(&mut runs, &subjects) {
                posted.push = Some(client::encode_reply(&Reply::Push { runs, index }));
            }
        }
    }
}

/// The result of applying an entry.
struct EntryEffects {
    index: LogIndex,
    writes: Vec<Write>,
    rows: Vec<Row>,
    notifications: Vec<(Audience, SessionEvent)>,
    /// The new messages of the conversations that got an edit or a reaction.
    with_subjects: BTreeMap<ConversationId, Vec<Run>>,
    /// The entry concerns another cluster.
    linked: bool,
}

#[async_trait]
impl Machine for Replica {
    async fn apply(&mut self, entries: Vec<Committed>) -> Result<(), StoreError> {
        let begin = Instant::now();
        let integrity = Arc::clone(&self.reader.integrity);
        for entry in &entries {
            let mut step = match integrity.guard(entry.id.index, || self.step(entry)) {
                Ok(step) => step,
                Err(error) => {
                    let rest = Box::pin(self.without_poison(entry, error)).await?;
                    integrity.guard(entry.id.index, || self.step(&rest))?
                }
            };
            self.store.commit(self.checkpoint.clone(), step.writes, step.rows).await?;
            if !step.with_subjects.is_empty() {
                Box::pin(self.redact_pushes(
                    step.index,
                    &mut step.notifications,
                    step.with_subjects,
                ))
                .await;
            }
            self.hub.publish(step.index, step.notifications);
            if digest::is_marked(&entry.items) {
                digest::capture(&self.reader, &*self.store, self.checkpoint.hash).await;
            }
            if step.linked {
                self.reader.linked.send_modify(|count| *count += 1);
            }
        }
        #[cfg(feature = "simulation")]
        self.check_state();
        if self.reader.read(|r| r.state.unresolved_deletions().next().is_some()) {
            self.reader.deleted.notify_one();
        }
        // Unit tests share the process's budget, and would pause each other, each by its own clock.
        if !cfg!(test) {
            background::note_entry();
        }
        self.times.record(begin.elapsed().as_secs_f64());
        Ok(())
    }

    fn checkpoint(&self) -> Checkpoint {
        self.checkpoint.clone()
    }

    fn state_rows(&self) -> Vec<Row> {
        let index = self.checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index);
        self.reader.read(|r| r.state.rows().flat_map(|w| stored::rows(index, &w)).collect())
    }

    async fn reload(&mut self) -> Result<(), StoreError> {
        let mut state = State::default();
        for row in self.store.load().await? {
            state.load(row);
        }
        format::check(state.meta().format)?;
        self.checkpoint = self.store.checkpoint();
        let applied = self.checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index);
        let skips_rename = self.reader.read(|r| {
            let mut users = r.state.users_after(Bound::Unbounded);
            users.any(|user| r.state.name_of(user.id) != state.name_of(user.id))
        });
        self.reader.write(|r| *r = AppliedState { state, applied });
        if skips_rename {
            self.hub.end_rename_watchers();
        }
        #[cfg(feature = "simulation")]
        self.check_state();
        self.hub.mark_all_behind();
        self.reader.linked.send_modify(|count| *count += 1);
        Ok(())
    }

    fn founding_item(&self) -> Bytes {
        let cluster = self.founding;
        log::encode_command(&Command::InitCluster { cluster, name: self.cluster_name.clone() })
    }

    fn first_items(&self) -> Vec<Bytes> {
        self.first_items.clone()
    }

    fn format_item(&self, format: Format) -> Bytes {
        log::encode_command(&Command::SetFormat(format))
    }

    fn format(&self) -> Format {
        self.reader.read(|r| r.state.meta().format)
    }

    fn identity(&self) -> Option<(ClusterId, u64)> {
        self.reader.identity()
    }

    fn time_ms(&self) -> u64 {
        match self.reader.read(|r| r.state.meta().last_at_ms) {
            0 => self.past_ms,
            last_ms => last_ms,
        }
    }
}

fn decode(
    index: LogIndex,
    items: &[Bytes],
    integrity: &Integrity,
) -> Result<Vec<Command>, StoreError> {
    let commands = items.iter().map(|item| format::decode_command(index, item.clone()));
    let commands: Vec<Command> =
        commands.collect::<Result<_, _>>().map_err(|error| integrity.poisoned(error))?;
    format::check_entry(index, &commands)?;
    Ok(commands)
}

/// Determines who gets which event. The pushes are filled in later.
fn audiences(state: &State, events: Vec<Event>, notifications: &mut Vec<(Audience, SessionEvent)>) {
    let members = |conversation: ConversationId| {
        Audience::Users(match state.room(conversation) {
            Some(room) => Arc::clone(room.readers()),
            None => {
                let direct = state.conversation(conversation);
                Arc::new(direct.map_or_else(Vec::new, |direct| direct.row.members.clone()))
            }
        })
    };
    // In large rooms only the users themselves are told of their markers and roles.
    let concerned = |conversation: ConversationId, user: UserId| match state.room(conversation) {
        Some(room) if !room.shares_markers() => Audience::Users(Arc::new(vec![user])),
        Some(room) if room.reader(user).is_none() => {
            let mut users = room.readers().as_ref().clone();
            users.push(user);
            users.sort_unstable();
            Audience::Users(Arc::new(users))
        }
        _ => members(conversation),
    };
    for event in events {
        let audience = match &event {
            Event::Founded | Event::Linked { .. } => continue,
            Event::Attached { device, epoch, .. } => Audience::Attached(*device, *epoch),
            Event::DeviceRefused { device, .. } => Audience::LoggingIn(*device),
            Event::Revoked { device, epoch } => Audience::Revoked(*device, *epoch),
            Event::ReadTime { user, .. }
            | Event::SecurityChanged { user }
            | Event::DetailsChanged { user: Some(user), .. } => {
                Audience::Users(Arc::new(vec![*user]))
            }
            Event::PersonChanged { .. } | Event::ProfileChanged { .. } => Audience::Watchers,
            Event::Renamed(rename) => {
                let user = &rename.user;
                let members = state.conversations_of(*user).flat_map(|direct| &direct.row.members);
                let mut others: Vec<_> = members.copied().filter(|other| other != user).collect();
                others.sort_unstable();
                Audience::Users(Arc::new(others))
            }
            Event::Changed { device, .. }
            | Event::Outcome { device, .. }
            | Event::Repeated { device, .. }
            | Event::Answered { device, .. }
            | Event::AllIgnored { device }
            | Event::UrgentIgnored { device, .. }
            | Event::PagingWarning { device, .. }
            | Event::Unnotified { device, .. }
            | Event::Expected { device, .. } => Audience::Device(*device),
            Event::Opened { conversation }
            | Event::Truncated { conversation }
            | Event::Posted { conversation, .. }
            | Event::DetailsChanged { conversation, user: None }
            | Event::RoomChanged { room: conversation } => members(*conversation),
            Event::Marked { conversation, user, .. }
            | Event::RoleChanged { room: conversation, user } => concerned(*conversation, *user),
        };
        let notification = match event {
            Event::Posted { conversation, runs } => SessionEvent::Posted(Posted {
                conversation,
                first_seq: runs.first().map_or(Seq::ZERO, |run| run.first_seq),
                last_seq: runs.last().map_or(Seq::ZERO, Run::last_seq),
                // In a copy of a room, the client learns the seqs of its own messages from the
                // push. Anywhere, it learns their threads and mentions from it.
                only: if state.is_copy(conversation) || runs.iter().any(is_news_to_sender) {
                    None
                } else {
                    only_device(runs.iter().map(|run| run.device))
                },
                push: None,
                oldest_subject: None,
            }),
            event => SessionEvent::Event(event),
        };
        notifications.push((audience, notification));
    }
}

fn is_news_to_sender(run: &Run) -> bool {
    run.bodies.iter().any(|body| body.metadata().is_news_to_sender())
}

fn only_device(mut devices: impl Iterator<Item = DeviceId>) -> Option<DeviceId> {
    let first = devices.next()?;
    devices.all(|device| device == first).then_some(first)
}

fn with_subjects(writes: &[Write]) -> BTreeMap<ConversationId, Vec<Run>> {
    let changed = writes.iter().filter_map(|write| match write {
        Write::History { conversation, runs } if runs.iter().any(Run::has_subjects) => {
            Some((*conversation, runs.clone()))
        }
        _ => None,
    });
    changed.collect()
}

fn attach_pushes(
    notifications: &mut [(Audience, SessionEvent)],
    pushes: &BTreeMap<ConversationId, Bytes>,
) {
    for (_, notification) in notifications {
        if let SessionEvent::Posted(posted) = notification {
            posted.push = pushes.get(&posted.conversation).cloned();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::NodeId;
    use rustchat_chat::scripts;
    use rustchat_store::memory::Memory;
    use rustchat_store::record::LogId;

    fn entry(index: u64, at_ms: u64, items: Vec<Bytes>) -> Committed {
        Committed { id: LogId { term: 1, index: LogIndex(index) }, at_ms, items, membership: None }
    }

    async fn replica(store: &Arc<dyn Store>) -> (Replica, StateReader) {
        let name = "west".to_owned();
        Replica::load(Arc::clone(store), Hub::default(), name).await.unwrap()
    }

    #[test]
    fn a_replica_that_starts_again_is_where_it_was() {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        scripts::seeds(100, |rng| {
            let log = scripts::log(rng, 30);
            runtime.block_on(async {
                let store: Arc<dyn Store> = Arc::new(Memory::new(NodeId(1)));
                let (mut one, state) = replica(&store).await;
                for (index, (at_ms, commands)) in (1..).zip(&log) {
                    let items = commands.iter().map(log::encode_command).collect();
                    one.apply(vec![entry(index, *at_ms, items)]).await.unwrap();
                }
                let (two, again) = replica(&store).await;
                assert_eq!(two.checkpoint(), one.checkpoint());
                assert_eq!(two.state_rows(), one.state_rows());
                state.read(|a| {
                    again.read(|b| assert_eq!((&a.state, a.applied), (&b.state, b.applied)))
                });
            });
        });
    }

    #[tokio::test]
    async fn an_item_that_cannot_be_read_stops_the_replica_and_changes_nothing() {
        let store: Arc<dyn Store> = Arc::new(Memory::new(NodeId(1)));
        let (mut replica, state) = replica(&store).await;
        let found = replica.founding_item();
        replica.apply(vec![entry(1, 1, vec![found])]).await.unwrap();
        let before = (replica.checkpoint(), replica.state_rows());
        // A field of a newer command, a broken one, none at all, and a newer format.
        let newer = log::encode_command(&Command::SetFormat(Format(u32::MAX)));
        for bad in [&[0xba, 0x06, 0x00][..], &[0x0a, 0xff], &[], &newer[..]] {
            let stopped = replica.apply(vec![entry(2, 2, vec![Bytes::copy_from_slice(bad)])]).await;
            let is_damage = matches!(stopped, Err(StoreError::Corrupt(_)));
            assert!(stopped.is_err() && is_damage == (bad == [0x0a, 0xff]), "{bad:?}: {stopped:?}");
            assert_eq!((replica.checkpoint(), replica.state_rows()), before);
            assert_eq!(state.read(|r| r.applied), LogIndex(1));
        }
    }
}
