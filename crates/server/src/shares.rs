//! Counts how much of a server's limited resource each user has, so that none takes all of it.

use parking_lot::Mutex;
use rustchat_chat::ids::UserId;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The amounts of all users. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Shares(Arc<Mutex<BTreeMap<UserId, usize>>>);

/// The amount that one session or task of a user has. Dropping it gives that back.
#[derive(Debug)]
pub(crate) struct Share {
    all: Shares,
    user: UserId,
    amount: usize,
}

impl Shares {
    /// A share that has nothing yet.
    pub(crate) fn open(&self, user: UserId) -> Share {
        Share { all: self.clone(), user, amount: 0 }
    }

    /// Takes one unit, unless the user has `most` already.
    pub(crate) fn take_one(&self, user: UserId, most: usize) -> Option<Share> {
        let mut share = self.open(user);
        (share.set(1) <= most).then_some(share)
    }
}

impl Share {
    /// Sets the amount, and returns that of all the user's shares together.
    pub(crate) fn set(&mut self, amount: usize) -> usize {
        let mut all = self.all.0.lock();
        let before = all.get(&self.user).copied().unwrap_or(0);
        let total = before.saturating_sub(self.amount) + amount;
        self.amount = amount;
        if total == 0 {
            all.remove(&self.user);
        } else {
            all.insert(self.user, total);
        }
        total
    }

    /// The amount of all the user's shares together.
    pub(crate) fn of_user(&self) -> usize {
        self.all.0.lock().get(&self.user).copied().unwrap_or(0)
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.set(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::scripts::user;

    #[test]
    fn each_user_has_a_share_and_gets_back_what_is_dropped() {
        let shares = Shares::default();
        let first = shares.take_one(user(1), 2).unwrap();
        let mut second = shares.take_one(user(1), 2).unwrap();
        assert!(shares.take_one(user(1), 2).is_none() && shares.take_one(user(2), 2).is_some());
        assert_eq!((second.set(40), first.of_user()), (41, 41));
        drop(second);
        assert_eq!(first.of_user(), 1);
        drop(first);
        assert!(shares.0.lock().is_empty());
    }
}
