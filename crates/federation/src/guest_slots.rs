//! Limits how many guests are relayed between this cluster and another one, per cluster and per
//! user.

use parking_lot::Mutex;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::links::LinkNumber;
use std::collections::BTreeMap;
use std::sync::Arc;

type SlotCounts = BTreeMap<LinkNumber, BTreeMap<UserId, usize>>;

/// The slots for guests in one direction. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct GuestSlots {
    taken: Arc<Mutex<SlotCounts>>,
}

/// A slot for a guest, released when dropped.
#[derive(Debug)]
pub struct GuestSlot {
    guests: GuestSlots,
    link: LinkNumber,
    user: UserId,
}

impl GuestSlots {
    /// Takes a slot for a device of this user; `None` if there is none.
    pub fn acquire(&self, link: LinkNumber, user: UserId) -> Option<GuestSlot> {
        let mut taken = self.taken.lock();
        let users = taken.entry(link).or_default();
        let own = users.get(&user).copied().unwrap_or_default();
        let all: usize = users.values().sum();
        if own >= limits::GUESTS_PER_USER || all >= limits::GUESTS_PER_LINK {
            return None;
        }
        users.insert(user, own + 1);
        drop(taken);
        Some(GuestSlot { guests: self.clone(), link, user })
    }

    /// Number of guests of another cluster.
    #[cfg(test)]
    pub fn count(&self, link: LinkNumber) -> usize {
        self.taken.lock().get(&link).map_or(0, |users| users.values().sum())
    }
}

impl Drop for GuestSlot {
    fn drop(&mut self) {
        let mut taken = self.guests.taken.lock();
        let Some(users) = taken.get_mut(&self.link) else { return };
        match users.get_mut(&self.user) {
            Some(own) if *own > 1 => *own -= 1,
            _ => drop(users.remove(&self.user)),
        }
        if users.is_empty() {
            taken.remove(&self.link);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::ClusterId;

    fn user(number: u64) -> UserId {
        UserId { cluster: ClusterId([1; 16]), number }
    }

    #[test]
    fn slots_are_limited_per_user_and_per_cluster() {
        let guests = GuestSlots::default();
        let mut slots = Vec::new();
        for _ in 0..limits::GUESTS_PER_USER {
            slots.push(guests.acquire(LinkNumber(1), user(1)).expect("one user gets a slot"));
        }
        assert!(guests.acquire(LinkNumber(1), user(1)).is_none());
        let mut next = 2;
        while let Some(slot) = guests.acquire(LinkNumber(1), user(next)) {
            slots.push(slot);
            next += 1;
        }
        assert_eq!(
            (slots.len(), guests.count(LinkNumber(1))),
            (limits::GUESTS_PER_LINK, limits::GUESTS_PER_LINK)
        );
        assert!(
            guests.acquire(LinkNumber(2), user(1)).is_some(),
            "another cluster has slots of its own"
        );
        slots.pop();
        assert!(guests.acquire(LinkNumber(1), user(9_999)).is_some());
        slots.clear();
        assert_eq!(guests.count(LinkNumber(1)), 0);
        assert!(guests.taken.lock().is_empty(), "nobody is remembered who has gone");
    }
}
