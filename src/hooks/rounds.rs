//! Distinguishes a recurring text from a duplicate request. Of "down", "up", "down", the third must
//! show although it repeats the first. So each server counts how often a text has recurred after
//! another one. This count, the round, is part of the key. Servers that get the same requests have
//! the same count.

use crate::chat::ids::DeviceId;
use std::collections::VecDeque;
use std::time::Instant;

/// Maximum number of remembered posts, over all hooks. Each request scans them.
const POSTS: usize = 4096;

/// A post that this server has answered with success.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AcceptedPost {
    pub hook: DeviceId,
    pub words: u64,
    pub round: u64,
    /// The end of its deduplication window.
    pub until: Instant,
}

#[derive(Debug, Default)]
pub(crate) struct Rounds(VecDeque<AcceptedPost>);

impl Rounds {
    /// The round of a request whose text has the hash `words`.
    #[must_use]
    pub(crate) fn of(&self, hook: DeviceId, words: u64, now: Instant) -> u64 {
        let mut own = self.0.iter().rev().filter(|post| post.hook == hook).enumerate();
        let last = own.find(|(_, post)| post.words == words && now < post.until);
        last.map_or(0, |(others, post)| post.round + u64::from(others > 0))
    }

    pub(crate) fn add(&mut self, post: AcceptedPost) {
        if self.0.len() == POSTS {
            self.0.pop_front();
        }
        self.0.push_back(post);
    }
}
