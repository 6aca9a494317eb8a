//! Applies the commands that change which servers hold which part of the history.

use crate::changes::Changes;
use crate::shards::{ShardCommand, ShardMap};
use crate::state::{SAFEGUARDS_FORMAT, SHARDS_FORMAT, State};

impl State {
    pub const fn shards(&self) -> &ShardMap {
        &self.shards
    }

    pub(crate) fn change_shards(&mut self, changes: &mut Changes, command: &ShardCommand) {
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
