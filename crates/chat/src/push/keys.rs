//! Rotates the cluster's push (VAPID) key. A Web Push service accepts only the key with which a
//! device subscribed, so a replaced key keeps signing for its subscriptions until they end.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::limits;
use crate::push::subscription::{PushKey, PushKind, Secret, Subscription};
use crate::push::unreached::PagingWarning;
use crate::rows::Device;
use crate::state::State;
use std::collections::BTreeSet;
use std::mem;

impl Subscription {
    /// The number of the key that its service insists on. ntfy checks none.
    fn bound_key(&self) -> Option<u32> {
        (self.endpoint.kind != PushKind::Ntfy).then_some(self.key_number)
    }
}

impl State {
    /// The key that signs the pushes to a subscription.
    pub fn push_key_of(&self, subscription: &Subscription) -> &Secret<Vec<u8>> {
        let push = &self.meta.push;
        let old = push.old_keys.iter().find(|old| Some(old.number) == subscription.bound_key());
        old.map_or(&push.key, |old| &old.key)
    }

    /// The subscriptions that are bound to a replaced key, in the order of their users.
    pub fn old_key_subscriptions(&self) -> impl Iterator<Item = (&Device, &Subscription)> {
        self.subscriptions_before(self.meta.push.key_number)
    }

    fn subscriptions_before(&self, number: u32) -> impl Iterator<Item = (&Device, &Subscription)> {
        self.subscriptions().filter(move |(_, it)| it.bound_key().is_some_and(|key| key < number))
    }

    /// Whether a rotation would keep the keys in use within [`limits::OLD_PUSH_KEYS`].
    pub fn has_room_for_push_key(&self) -> bool {
        self.push_keys_in_use().len() <= limits::OLD_PUSH_KEYS
    }

    fn push_keys_in_use(&self) -> BTreeSet<u32> {
        self.subscriptions().filter_map(|(_, it)| it.bound_key()).collect()
    }

    pub(super) fn rotate_push_key(&mut self, new: &PushKey) {
        let is_next = self.meta.push.key_number.checked_add(1) == Some(new.number);
        if !self.supports(Feature::PushKeyRotation) || !is_next || !self.has_room_for_push_key() {
            return;
        }
        let in_use = self.push_keys_in_use();
        let push = &mut self.meta.push;
        let number = mem::replace(&mut push.key_number, new.number);
        let key = mem::replace(&mut push.key, new.key.clone());
        push.old_keys.push(PushKey { number, key });
        push.old_keys.retain(|old| in_use.contains(&old.number));
    }

    pub(super) fn end_push_keys(&mut self, changes: &mut Changes, before: u32) {
        if !self.supports(Feature::PushKeyRotation) || before > self.meta.push.key_number {
            return;
        }
        let ended: Vec<_> =
            self.subscriptions_before(before).map(|(row, _)| (row.user, row.id)).collect();
        for (user, device) in ended {
            self.set_subscription(changes, device, None);
            if self.subscriptions_of(user).next().is_some() {
                // The warning makes an open web UI subscribe again.
                changes.warn(device, PagingWarning::PushLost);
            }
            self.warn_if_push_is_lost(changes, user);
        }
        self.meta.push.old_keys.retain(|old| old.number >= before);
        // An open alert may have lost its last phone.
        for (id, seq) in self.push_index.open.clone() {
            self.page_stand_ins(changes, id, seq);
        }
    }
}
