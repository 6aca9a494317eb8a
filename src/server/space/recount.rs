//! Counts the bytes of all messages in the store. Apply does not know the sizes of deleted
//! messages, nor of those from before the upgrade.

use super::{ROWS_PER_COMMAND, read};
use crate::chat::ids::{ConversationId, DeviceId};
use crate::chat::space::{
    Adjustment, ClusterSpace, DeviceAdjustment, HistoryAdjustment, HistorySpace, counted_bytes,
};
use crate::chat::state::State;
use crate::limits;
use crate::store::{Store, StoreError};
use std::collections::BTreeMap;

/// The counts of a state.
pub(super) struct Counts {
    pub cluster: ClusterSpace,
    histories: Vec<(ConversationId, u64, HistorySpace)>,
    /// Negated, so that adding the stored messages gives the corrections.
    devices: BTreeMap<DeviceId, i64>,
}

impl Counts {
    /// `None` if the counts are right, or no limit was ever set that would depend on them.
    pub(super) fn if_stale(state: &State) -> Option<Self> {
        let cluster = state.meta().space;
        (cluster.is_partial || (cluster.deletions > 0 && cluster.settings > 0))
            .then(|| Self::of(state))
    }

    fn of(state: &State) -> Self {
        let devices = state.device_bytes().map(|(id, bytes)| (id, -bytes.cast_signed())).collect();
        Self { cluster: state.meta().space, histories: state.histories().collect(), devices }
    }

    /// The commands that correct the counts, in order. The store must have the state's messages.
    ///
    /// # Errors
    /// The store cannot be read.
    pub(super) async fn corrections(
        mut self,
        store: &dyn Store,
    ) -> Result<Vec<Adjustment>, StoreError> {
        let mut histories = Vec::new();
        for (conversation, last, own) in self.histories {
            let (mut next, mut bytes) = (own.removed_upto + 1, -own.bytes.cast_signed());
            while next <= last {
                let runs = read(store, conversation, (next, last), limits::PAGE_BYTES).await?;
                next = runs.last().map_or(last, |run| run.last_seq()) + 1;
                for run in runs {
                    let size = run.bodies.iter().map(counted_bytes).sum::<u64>().cast_signed();
                    bytes += size;
                    if run.group == 0 {
                        self.devices.entry(run.device).and_modify(|sum| *sum += size);
                    }
                }
            }
            if bytes != 0 {
                histories.push(HistoryAdjustment { conversation, bytes, ..Default::default() });
            }
        }
        let devices = self.devices.into_iter().filter(|(_, bytes)| *bytes != 0);
        let devices: Vec<_> = devices
            .map(|(device, bytes)| DeviceAdjustment { device, bytes, ..Default::default() })
            .collect();
        let count = histories.len().max(devices.len()).div_ceil(ROWS_PER_COMMAND).max(1) as u64;
        let mut histories = histories.chunks(ROWS_PER_COMMAND);
        let mut devices = devices.chunks(ROWS_PER_COMMAND);
        let commands = (0..count).map(|n| Adjustment {
            version: self.cluster.version + n,
            histories: histories.next().unwrap_or_default().to_vec(),
            devices: devices.next().unwrap_or_default().to_vec(),
            recounted: (n + 1 == count).then_some(self.cluster.deletions),
        });
        Ok(commands.collect())
    }
}
