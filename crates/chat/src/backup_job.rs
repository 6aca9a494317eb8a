//! Remembers how the nightly backups are protected, so that a host that loses its settings does not
//! silently stop encrypting or copying them.

use crate::feature::Feature;
use crate::ids::NodeId;
use crate::limits;
use crate::state::State;

impl State {
    pub(crate) fn set_backup_recipients(&mut self, keys: &[String]) {
        if self.supports(Feature::BackupJob) {
            self.meta.backup_recipients = keys.to_vec();
        }
    }

    pub(crate) fn set_backup_copying(&mut self, node_id: NodeId, is_on: bool) {
        if !self.supports(Feature::BackupJob) {
            return;
        }
        let copiers = &mut self.meta.backup_copiers;
        copiers.retain(|copier| *copier != node_id);
        copiers.extend(is_on.then_some(node_id));
        // Removed servers stay in the list, so it can outgrow the cluster.
        copiers.drain(..copiers.len().saturating_sub(limits::NODES));
    }
}
