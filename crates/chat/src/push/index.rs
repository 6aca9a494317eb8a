//! Finds subscriptions and urgent messages without visiting all users.

use crate::ids::{ConversationId, DeviceId, Seq, UserId};
use crate::indexes::Step;
use crate::rows::User;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PushIndex {
    pub subscribed: BTreeSet<(UserId, DeviceId)>,
    /// The senders of the urgent messages that are not deleted.
    pub senders: BTreeMap<(ConversationId, Seq), UserId>,
    pub open: BTreeSet<(ConversationId, Seq)>,
    pub drills: BTreeSet<(ConversationId, Seq)>,
}

impl PushIndex {
    /// Adds or removes a user's urgent messages.
    pub(crate) fn follow(&mut self, user: &User, step: Step) {
        for urgent in user.urgent.iter().filter(|urgent| !urgent.is_deleted) {
            let key = (urgent.conversation, urgent.seq);
            step.map(&mut self.senders, key, user.id);
            if urgent.is_drill {
                step.set(&mut self.drills, key);
            }
            if urgent.is_open() {
                step.set(&mut self.open, key);
            }
        }
    }
}
