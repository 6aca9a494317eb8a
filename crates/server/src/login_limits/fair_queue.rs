//! A bounded queue that serves origins round robin and limits how many items each may have. When it
//! is full, an origin with few items evicts an item of the origin with the most. Sans-IO.

use super::origin::ClientNetwork;
use std::collections::VecDeque;

#[derive(Debug)]
pub(crate) struct FairQueue<T> {
    capacity: usize,
    per_origin: usize,
    count: usize,
    /// In the order of their turns. No inner queue is empty.
    waiting: VecDeque<(ClientNetwork, VecDeque<T>)>,
}

impl<T> FairQueue<T> {
    /// A queue for `capacity` items, at most `per_origin` from one origin.
    pub(crate) const fn new(capacity: usize, per_origin: usize) -> Self {
        Self { capacity, per_origin, count: 0, waiting: VecDeque::new() }
    }

    /// Adds an item. Returns the item that was evicted for it, or `item` itself if it does
    /// not fit.
    pub(crate) fn push(&mut self, origin: ClientNetwork, item: T) -> Option<T> {
        let own = self.waiting.iter().find(|(other, _)| *other == origin);
        let own = own.map_or(0, |(_, items)| items.len());
        if own >= self.per_origin {
            return Some(item);
        }
        let gone = if self.count < self.capacity {
            None
        } else {
            match self.evict_from_largest(own + 1) {
                Some(gone) => Some(gone),
                None => return Some(item),
            }
        };
        match self.waiting.iter_mut().find(|(other, _)| *other == origin) {
            Some((_, items)) => items.push_back(item),
            None => self.waiting.push_back((origin, VecDeque::from([item]))),
        }
        self.count += 1;
        gone
    }

    /// Removes the oldest item of the origin whose turn it is.
    pub(crate) fn pop(&mut self) -> Option<T> {
        let (origin, mut items) = self.waiting.pop_front()?;
        let item = items.pop_front();
        self.count -= usize::from(item.is_some());
        if !items.is_empty() {
            self.waiting.push_back((origin, items));
        }
        item
    }

    #[cfg(test)]
    pub(crate) const fn len(&self) -> usize {
        self.count
    }

    /// Removes the newest item of the origin with most items, if it has more than `least`.
    fn evict_from_largest(&mut self, least: usize) -> Option<T> {
        let greatest = self.waiting.iter_mut().max_by_key(|(_, items)| items.len());
        let (_, items) = greatest.filter(|(_, items)| items.len() > least)?;
        // `least` is at least 1, so the inner queue does not become empty.
        let gone = items.pop_back();
        self.count -= usize::from(gone.is_some());
        gone
    }
}

#[cfg(test)]
mod tests {
    use super::super::fair_queue::*;
    use rand::RngExt;
    use rustchat_chat::scripts::seeds;
    use std::collections::BTreeMap;

    fn origin(n: u8) -> ClientNetwork {
        ClientNetwork::of([10, 0, 0, n].into())
    }

    #[test]
    fn a_newcomer_is_served_second_during_a_flood() {
        let mut queue = FairQueue::new(64, 8);
        for n in 0..200 {
            queue.push(origin(n % 10), u32::from(n));
        }
        assert_eq!(queue.len(), 64);
        assert!(queue.push(origin(200), 1000).is_some_and(|gone| gone != 1000));
        assert_eq!(queue.len(), 64);
        let turns = (0..64).position(|_| queue.pop() == Some(1000));
        assert_eq!(turns, Some(10), "after one of each of the others");
        assert_eq!(queue.push(origin(0), 1), None, "there is room again");
    }

    #[test]
    #[ignore = "slow: tests/all"]
    fn bounds_hold_and_nobody_is_passed_over() {
        seeds(300, |rng| {
            let all = rng.random_range(1..30);
            let each = rng.random_range(1..10);
            let mut queue = FairQueue::new(all, each);
            let mut inside: BTreeMap<(u8, u32), u32> = BTreeMap::new();
            let mut turn = 0;
            for number in 0..400 {
                let queued = |inside: &BTreeMap<(u8, u32), u32>, n: u8| {
                    inside.keys().filter(|(of, _)| *of == n).count()
                };
                if rng.random_bool(0.7) {
                    let n = rng.random_range(0..8);
                    let own = queued(&inside, n);
                    let most = (0..8).map(|n| queued(&inside, n)).max().unwrap_or(0);
                    let full = inside.len() >= all;
                    match queue.push(origin(n), (n, number)) {
                        None => assert!(own < each && !full),
                        Some(gone) if gone == (n, number) => {
                            assert!(own >= each || full && most <= own + 1);
                            continue;
                        }
                        Some(gone) => {
                            assert!(full && own < each && queued(&inside, gone.0) == most);
                            inside.remove(&gone).expect("it was in");
                        }
                    }
                    inside.insert((n, number), turn);
                } else if let Some(item) = queue.pop() {
                    let since = inside.remove(&item).expect("it was in");
                    turn += 1;
                    // Before it come at most `each` items of its own origin, and as many of each
                    // other origin.
                    assert!(turn - since <= 8 * u32::try_from(each).unwrap());
                } else {
                    assert!(inside.is_empty());
                }
                assert_eq!(queue.len(), inside.len());
                assert!(inside.len() <= all && (0..8).all(|n| queued(&inside, n) <= each));
            }
        });
    }
}
