//! Replicates the replay positions of IRC devices and the read times of their users. Both only move
//! forward, so submitting them again is safe.

use crate::handle::ServerHandle;
use parking_lot::Mutex;
use rustchat_chat::command::{AccountCommand, Command};
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, UserId};
use rustchat_chat::limits;
use rustchat_chat::state::State;
use rustchat_wire::log;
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
    replayed: BTreeMap<DeviceId, LogIndex>,
    read_times: BTreeMap<(UserId, ConversationId), u64>,
}

impl Positions {
    pub(super) fn set_replayed(&self, server: &ServerHandle, device: DeviceId, index: LogIndex) {
        let is_new = raise(&mut self.0.lock().replayed, device, index);
        let has_none =
            |state: &State| state.device(device).is_some_and(|d| d.row.replayed == LogIndex::ZERO);
        // Without any position, a device would miss what its user reads elsewhere.
        if is_new && server.state.read(|r| has_none(&r.state)) {
            self.submit_of(server, device);
        }
    }

    /// Submits one device's position at once.
    pub(super) fn submit_of(&self, server: &ServerHandle, device: DeviceId) {
        let index = self.0.lock().replayed.get(&device).copied();
        if let Some(index) = index {
            submit(server, AccountCommand::Replayed(vec![(device, index)]));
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
            raise(&mut self.0.lock().read_times, (user, conversation), at_ms);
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
        self.replayed.retain(|id, index| {
            state.device(*id).is_some_and(|known| !known.row.revoked && known.row.replayed < *index)
        });
        let positions: Vec<_> = self.replayed.iter().map(|(id, index)| (*id, *index)).collect();
        let parts = positions.chunks(limits::MARKS_PER_COMMAND);
        let mut commands: Vec<_> =
            parts.map(|part| AccountCommand::Replayed(part.to_vec())).collect();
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

/// Returns whether the key is new. Beyond the limit, new ones are dropped.
fn raise<K: Ord, V: Ord + Copy>(map: &mut BTreeMap<K, V>, key: K, value: V) -> bool {
    if let Some(known) = map.get_mut(&key) {
        *known = value.max(*known);
        return false;
    }
    map.len() < limits::MARKS && map.insert(key, value).is_none()
}

fn submit(server: &ServerHandle, command: AccountCommand) {
    if server.state.read(|r| r.state.check_admin_format()).is_ok()
        && let Err(error) = server.node.submit(log::encode_command(&Command::Account(command)), 1)
    {
        tracing::debug!(?error, "an IRC position is submitted again later");
    }
}
