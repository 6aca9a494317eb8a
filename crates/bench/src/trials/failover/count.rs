//! Checks that the only receiver of a sender gets every message exactly once.

use crate::clients::{BenchClient, DEADLINE};
use anyhow::Context;
use rustchat_client_core::{ClientEvent, Connection};
use serde::Serialize;
use tokio::sync::watch::Receiver;
use tokio::time::timeout;

/// Counts of received messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Received {
    /// All messages, including repeated ones.
    #[serde(rename = "deliveries")]
    pub messages: u64,
    /// Numbers that were skipped.
    pub missing: u64,
    /// Messages whose number was not above the highest one so far.
    pub repeated: u64,
    /// The highest number so far.
    #[serde(skip)]
    pub last: u64,
}

impl Received {
    /// Counts `count` messages, starting with number `first`.
    fn take(&mut self, first: u64, count: u64) {
        let last = (first + count).saturating_sub(1);
        self.messages += count;
        self.repeated += (last.min(self.last) + 1).saturating_sub(first);
        self.missing += first.saturating_sub(self.last + 1);
        self.last = self.last.max(last);
    }
}

/// Receives messages until everything that was sent has arrived, or nothing more arrives. `total`
/// reports how many were sent.
pub(super) async fn receive(
    mut person: BenchClient,
    mut total: Receiver<Option<u64>>,
) -> anyhow::Result<(Received, BenchClient)> {
    let mut got = Received::default();
    loop {
        let sent = *total.borrow_and_update();
        if sent.is_some_and(|sent| got.last >= sent) {
            return Ok((got, person));
        }
        let event = tokio::select! {
            // The channel is closed if the sender has failed, which reports the reason itself.
            changed = total.changed() => { changed.context("the sender failed")?; continue }
            event = timeout(DEADLINE, person.events.recv()) => event,
        };
        match (event, sent) {
            (Ok(Some(ClientEvent::Messages(run))), _) => got.take(run.first_number, run.count()),
            (Ok(Some(ClientEvent::Connection(Connection::Failed(error)))), _) => {
                return Err(error).context("the receiver");
            }
            (Ok(Some(_)), _) => {}
            (Err(_), Some(sent)) => {
                got.missing += sent.saturating_sub(got.last);
                return Ok((got, person));
            }
            (Ok(None), _) => anyhow::bail!("the receiver stopped"),
            (Err(_), None) => anyhow::bail!("nothing was received for {DEADLINE:?}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rustchat_chat::scripts::seeds;
    use std::collections::BTreeMap;

    #[test]
    fn lost_and_duplicate_messages_are_counted() {
        let mut got = Received::default();
        got.take(1, 10);
        got.take(11, 1);
        assert_eq!(got, Received { messages: 11, last: 11, ..Received::default() });
        got.take(15, 2);
        assert_eq!((got.missing, got.repeated), (3, 0));
        got.take(14, 4);
        assert_eq!((got.missing, got.repeated, got.last), (3, 3, 17));
    }

    #[test]
    fn counts_match_a_naive_model() {
        seeds(300, |rng| {
            let mut got = Received::default();
            let mut seen = BTreeMap::new();
            let mut high = 0_u64;
            for _ in 0..rng.random_range(1..30) {
                // Runs that continue, leave a gap, or overlap the previous one.
                let first = (high + 1).saturating_add_signed(rng.random_range(-2..3)).max(1);
                let count = rng.random_range(1..6);
                got.take(first, count);
                for number in first..first + count {
                    *seen.entry(number).or_insert(0_u64) += 1;
                }
                high = high.max(first + count - 1);
            }
            assert_eq!(got.messages, seen.values().sum::<u64>());
            assert_eq!(got.last, high);
            // A gap that is filled later counts as missing and as repeated: messages must be in
            // order.
            let apart = i128::from(got.messages) - i128::from(got.repeated);
            assert_eq!(apart, i128::from(high) - i128::from(got.missing));
        });
    }
}
