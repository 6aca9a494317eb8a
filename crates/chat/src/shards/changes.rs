//! Applies the commands that change which servers hold which part of the history.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::shards::{ShardCommand, ShardMap};
use crate::state::State;

impl State {
    pub const fn shards(&self) -> &ShardMap {
        &self.shards
    }

    pub(crate) fn change_shards(&mut self, changes: &mut Changes, command: &ShardCommand) {
        let feature = match command {
            ShardCommand::Lose { .. } => Feature::RecordedLosses,
            _ => Feature::Shards,
        };
        if self.supports(feature) {
            self.shards.apply(command, self.meta.format);
            // The counts do not include the restored messages.
            self.meta.space.is_partial |= matches!(command, ShardCommand::Complete { .. });
            changes.shards = self.shards.version > 0;
        }
    }
}
