//! Stand-ins for messages of which all copies are lost.

use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, SeqRange, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::space::{LOST_SENDER, placeholders};

/// The name of the sender of stand-ins. No user can have it.
const LOST_NAME: &str = "(lost)";

pub(crate) fn stand_ins(cluster: ClusterId, id: ConversationId, seqs: SeqRange, at_ms: u64) -> Run {
    let removed = placeholders(cluster, id, seqs, at_ms);
    Run {
        sender: UserId { cluster, number: LOST_SENDER },
        sender_name: LOST_NAME.to_owned(),
        // Not the device ID of retention's placeholders, which makes clients drop all earlier
        // messages.
        device: DeviceId(removed.device.0.map(|byte| !byte)),
        ..removed
    }
}
