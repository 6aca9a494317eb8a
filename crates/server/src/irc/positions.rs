//! Replicates the replay positions of IRC devices, the ends of their connections and the read times
//! of their users. All only move forward, so submitting them again is safe.

use crate::handle::ServerHandle;
use parking_lot::Mutex;
use rustchat_chat::command::{AccountCommand, Command};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, UserId};
use rustchat_chat::limits;
use rustchat_chat::state::State;
use rustchat_chat::users::irc::{REPLAY_GAPS, ReplayGap};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// The positions of all devices enter the log this often. After a crash, a client gets the messages
/// since then again.
const INTERVAL: Duration = Duration::from_secs(5);

/// Positions and read times that are not applied yet. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct Positions(Arc<Mutex<Unapplied>>);

#[derive(Default)]
struct Unapplied {
    replayed: BTreeMap<DeviceId, ReplayPosition>,
    /// The epochs of connections that have ended.
    disconnected: BTreeMap<DeviceId, u64>,
    read_times: BTreeMap<(UserId, ConversationId), u64>,
}

#[derive(Clone)]
pub(crate) struct ReplayPosition {
    pub index: LogIndex,
    pub gaps: Vec<ReplayGap>,
}

impl ReplayPosition {
    pub(crate) fn command(self, device: DeviceId) -> AccountCommand {
        let Self { index, gaps } = self;
        if gaps.is_empty() {
            AccountCommand::Replayed(vec![(device, index)])
        } else {
            AccountCommand::ReplayedExcept { device, index, gaps }
        }
    }
}

impl Positions {
    pub(super) fn set_replayed(
        &self,
        server: &ServerHandle,
        device: DeviceId,
        position: ReplayPosition,
    ) {
        // The position stays if its gaps cannot be stored, and the next login repeats messages.
        let most = if server.state.supports(Feature::IrcState) { REPLAY_GAPS } else { 0 };
        if position.gaps.len() > most {
            return;
        }
        let is_new = raise(&mut self.0.lock().replayed, device, position, |it| it.index.0);
        let has_none =
            |state: &State| state.device(device).is_some_and(|d| d.row.replayed == LogIndex::ZERO);
        // Without any position, a device would miss what its user reads elsewhere.
        if is_new && server.state.read(|r| has_none(&r.state)) {
            self.submit_of(server, device);
        }
    }

    fn submit_of(&self, server: &ServerHandle, device: DeviceId) {
        let position = self.0.lock().replayed.get(&device).cloned();
        if let Some(position) = position {
            submit(server, position.command(device));
        }
    }

    /// Submits the device's position at once, because the client may reconnect to another server.
    /// A device without a token is free for the next password login.
    pub(super) fn on_disconnected(&self, server: &ServerHandle, device: DeviceId, epoch: u64) {
        self.submit_of(server, device);
        let has_token =
            server.state.read(|r| r.state.device(device).is_none_or(|it| it.row.token.is_some()));
        if !has_token && server.state.supports(Feature::IrcState) {
            raise(&mut self.0.lock().disconnected, device, epoch, |epoch| *epoch);
            submit(server, AccountCommand::Disconnected { device, epoch });
        }
    }

    pub(super) fn set_read_time(
        &self,
        server: &ServerHandle,
        user: UserId,
        conversation: ConversationId,
        at_ms: u64,
    ) {
        if server.state.read(|r| r.state.read_time(user, conversation)) < Some(at_ms) {
            raise(&mut self.0.lock().read_times, (user, conversation), at_ms, |at_ms| *at_ms);
            submit(server, AccountCommand::ReadTime { user, conversation, at_ms });
        }
    }

    /// Runs until the server stops.
    pub(super) async fn run(self, server: ServerHandle) {
        while server.stop.run_until_cancelled(sleep(INTERVAL)).await.is_some() {
            let commands = server.state.read(|r| self.0.lock().commands(&r.state));
            commands.into_iter().for_each(|command| submit(&server, command));
        }
    }
}

impl Unapplied {
    fn commands(&mut self, state: &State) -> Vec<AccountCommand> {
        let row = |id: &DeviceId| state.device(*id).map(|it| &it.row).filter(|row| !row.revoked);
        self.replayed.retain(|id, position| row(id).is_some_and(|it| it.replayed < position.index));
        self.disconnected.retain(|id, epoch| {
            state.may_be_connected(*id) && row(id).is_some_and(|it| it.epoch == *epoch)
        });
        let mut commands = Vec::new();
        let mut plain = Vec::new();
        for (&device, position) in &self.replayed {
            match position.clone().command(device) {
                AccountCommand::Replayed(one) => plain.extend(one),
                with_gaps => commands.push(with_gaps),
            }
        }
        let parts = plain.chunks(limits::MARKS_PER_COMMAND);
        commands.extend(parts.map(|part| AccountCommand::Replayed(part.to_vec())));
        for (&device, &epoch) in &self.disconnected {
            commands.push(AccountCommand::Disconnected { device, epoch });
        }
        // Read times are resubmitted only once: the state may drop them, and the read marker has
        // moved as well.
        for ((user, conversation), at_ms) in std::mem::take(&mut self.read_times) {
            if state.read_time(user, conversation) < Some(at_ms) {
                commands.push(AccountCommand::ReadTime { user, conversation, at_ms });
            }
        }
        commands
    }
}

/// Keeps the value with the higher rank. Returns whether the key is new. Beyond the limit, new ones
/// are dropped.
fn raise<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: V, rank: fn(&V) -> u64) -> bool {
    if let Some(present) = map.get_mut(&key) {
        if rank(&value) > rank(present) {
            *present = value;
        }
        return false;
    }
    map.len() < limits::MARKS && map.insert(key, value).is_none()
}

fn submit(server: &ServerHandle, command: AccountCommand) {
    if server.state.supports(Feature::Tokens)
        && let Err(error) = server.submit(&Command::Account(command))
    {
        tracing::debug!(?error, "an IRC position is submitted again later");
    }
}
