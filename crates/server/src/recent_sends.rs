//! Remembers the conversation and seq of the latest messages, whichever server stores them. A
//! client that lost its server sends its last messages again, and later acknowledgements wait for
//! theirs. So their lookup must not depend on their holder, which may be the lost server.

use parking_lot::Mutex;
use rustchat_chat::ids::{DeviceId, Group};
use rustchat_chat::rows::{SentIndex, Write};
use std::collections::VecDeque;

/// Number of remembered runs: 1 MiB, or some seconds of traffic in a busy cluster.
const RUNS: usize = 16_384;

#[derive(Debug, Default)]
pub(crate) struct RecentSends(Mutex<VecDeque<SentIndex>>);

impl RecentSends {
    /// Adds the messages of an applied entry.
    pub(crate) fn record(&self, writes: &[Write]) {
        let mut recent = self.0.lock();
        for write in writes {
            if let Write::SentIndex(sent) = write {
                if recent.len() == RUNS {
                    recent.pop_front();
                }
                recent.push_back(*sent);
            }
        }
    }

    pub(crate) fn find(&self, device: DeviceId, group: Group, number: u64) -> Option<SentIndex> {
        self.0.lock().iter().copied().rfind(|sent| {
            let numbers = sent.first_number..=sent.last_number;
            (sent.device, sent.group) == (device, group) && numbers.contains(&number)
        })
    }
}
