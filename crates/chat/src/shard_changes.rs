//! Applies the commands that change which servers hold which part of the history.

use super::changes::Changes;
use super::shards::{ShardCommand, ShardMap};
use super::state::{SAFEGUARDS_FORMAT, SHARDS_FORMAT, State};

impl State {
    #[must_use]
    pub const fn shards(&self) -> &ShardMap {
        &self.shards
    }

    pub(super) fn change_shards(&mut self, changes: &mut Changes, command: &ShardCommand) {
        let since = match command {
            ShardCommand::Lose { .. } => SAFEGUARDS_FORMAT,
            _ => SHARDS_FORMAT,
        };
        if self.meta.format >= since {
            self.shards.apply(command);
            // The counts do not include the restored messages.
            self.meta.space.is_partial |= matches!(command, ShardCommand::Complete { .. });
            changes.shards = self.shards.version > 0;
        }
    }
}
