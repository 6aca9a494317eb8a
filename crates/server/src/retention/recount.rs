//! Counts the bytes of all messages in the cluster. Apply does not know the sizes of deleted or
//! lost messages, nor of those from before the upgrade.

use super::ROWS_PER_COMMAND;
use super::pages::{Pages, visit};
use super::sizes::Sizes;
use crate::history::HistoryError;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::space::{
    Adjustment, ClusterSpace, DeviceAdjustment, HistoryAdjustment, HistorySpace,
};
use rustchat_chat::state::State;
use std::collections::BTreeMap;

pub(super) struct Counts {
    pub cluster: ClusterSpace,
    histories: Vec<(ConversationId, Seq, HistorySpace)>,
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

    pub(super) fn of(state: &State) -> Self {
        let devices = state.device_bytes().map(|(id, bytes)| (id, -bytes.cast_signed())).collect();
        Self {
            cluster: state.meta().space,
            histories: state.message_histories().collect(),
            devices,
        }
    }

    /// The commands that correct the counts, in order. The store must have the state's messages.
    ///
    /// # Errors
    /// A part of the history cannot be read: nothing is corrected then.
    pub(super) async fn corrections(
        mut self,
        history: &dyn Pages,
    ) -> Result<(Vec<Adjustment>, Sizes), HistoryError> {
        let mut histories = Vec::new();
        let mut sizes = Sizes::default();
        for (conversation, last, own) in self.histories {
            let size = sizes.0.entry(conversation).or_default();
            let add = |run: &Run| {
                let before = size.bytes;
                size.add(run);
                if run.is_from_device()
                    && let Some(sum) = self.devices.get_mut(&run.device)
                {
                    *sum += (size.bytes - before).cast_signed();
                }
            };
            visit(history, conversation, SeqRange::new(own.removed_upto + 1, last), add).await?;
            let bytes = size.bytes.cast_signed() - own.bytes.cast_signed();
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
        Ok((commands.collect(), sizes))
    }
}
