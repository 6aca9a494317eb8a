//! Logs in the senders and receivers of each job, and pairs them.

use super::Plan;
use super::clients::{BenchClient, account, close_all, log_in_all};
use super::sending::Sender;
use anyhow::Context;
use rustchat_chat::command::Target;
use rustchat_chat::ids::NodeId;
use std::collections::BTreeSet;

/// All clients of a job, logged in.
#[derive(Default)]
pub(super) struct Participants {
    /// The senders, each with the number of messages to send.
    pub senders: Vec<(Sender, u64)>,
    /// The receivers, each with the number of messages to expect.
    pub receivers: Vec<(BenchClient, u64)>,
    /// Node IDs of the senders' servers.
    pub from: BTreeSet<NodeId>,
    /// Node IDs of the receivers' servers.
    pub to: BTreeSet<NodeId>,
}

impl Participants {
    /// Gives each sender and each receiver this many messages.
    pub(super) fn set_messages(&mut self, messages: u64) {
        self.senders.iter_mut().for_each(|(_, count)| *count = messages);
        self.receivers.iter_mut().for_each(|(_, count)| *count = messages);
    }

    /// Disconnects all receivers but this many.
    pub(super) async fn keep_receivers(&mut self, count: usize) {
        let others = self.receivers.split_off(count.min(self.receivers.len()));
        close_all(others.into_iter().map(|(person, _)| person.client)).await;
        self.to = self.receivers.iter().map(|(person, _)| person.node_id).collect();
    }

    pub(super) async fn close(self) {
        close_all(self.senders.into_iter().map(|(sender, _)| sender.client)).await;
        close_all(self.receivers.into_iter().map(|(person, _)| person.client)).await;
    }
}

pub(super) async fn pairs(plan: &Plan, count: u32) -> anyhow::Result<Participants> {
    let tag = rand::random::<u32>();
    let accounts = (1..=2 * count).map(|n| account(format!("bench-{tag:08x}-{n}"))).collect();
    let people = log_in_all(&plan.finding, accounts, plan.progress).await?;
    let pairs = pair_up(people, |person| person.node_id);
    let mut participants = Participants::default();
    for ((sender, receiver), messages) in pairs.into_iter().zip(split(plan.messages, count)) {
        participants.from.insert(sender.node_id);
        participants.to.insert(receiver.node_id);
        let to = vec![Target::User(receiver.user)];
        participants.senders.push((Sender::new(sender, to, plan.size)?, messages));
        participants.receivers.push((receiver, messages));
    }
    Ok(participants)
}

pub(super) async fn one_with_devices(plan: &Plan, devices: u32) -> anyhow::Result<Participants> {
    let tag = rand::random::<u32>();
    let mut user = account(format!("bench-{tag:08x}-r"));
    let first = vec![account(format!("bench-{tag:08x}-s")), user.clone()];
    let mut people = log_in_all(&plan.finding, first, plan.progress).await?;
    // The user is registered by now. Every other device logs in with the password once.
    user.register = false;
    let others = (1..devices).map(|_| user.clone()).collect();
    people.extend(log_in_all(&plan.finding, others, plan.progress).await?);
    let mut people = people.into_iter();
    let sender = people.next().context("no client is logged in")?;
    let mut participants = Participants::default();
    participants.from.insert(sender.node_id);
    participants.receivers.extend(people.map(|device| (device, plan.messages)));
    participants.to.extend(participants.receivers.iter().map(|(device, _)| device.node_id));
    let to = participants.receivers.first().map(|(device, _)| Target::User(device.user));
    let sender = Sender::new(sender, to.into_iter().collect(), plan.size)?;
    participants.senders.push((sender, plan.messages));
    Ok(participants)
}

/// Pairs senders with receivers on different servers, as long as no server has more than half of
/// the clients. The roles in the pairs alternate, so that the servers share both kinds of work.
fn pair_up<T>(mut people: Vec<T>, node_id: impl Fn(&T) -> NodeId) -> Vec<(T, T)> {
    people.sort_by_key(node_id);
    let others = people.split_off(people.len() / 2);
    let pairs = people.into_iter().zip(others).enumerate();
    pairs.map(|(n, (a, b))| if n % 2 == 0 { (a, b) } else { (b, a) }).collect()
}

/// Splits messages into parts that differ by at most one.
fn split(messages: u64, parts: u32) -> impl Iterator<Item = u64> {
    let count = u64::from(parts.max(1));
    let each = messages / count;
    let more = messages % count;
    (0..u64::from(parts)).map(move |n| each + u64::from(n < more))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rustchat_chat::scripts::seeds;

    #[test]
    fn messages_are_split_evenly_and_none_is_lost() {
        assert_eq!(split(10, 4).collect::<Vec<_>>(), [3, 3, 2, 2]);
        assert_eq!(split(2, 3).collect::<Vec<_>>(), [1, 1, 0]);
        seeds(200, |rng| {
            let messages = rng.random_range(0..1_000_000);
            let parts = rng.random_range(1..1000);
            let split: Vec<_> = split(messages, parts).collect();
            assert_eq!(split.len(), parts as usize);
            assert_eq!(split.iter().sum::<u64>(), messages);
            assert!(split.iter().max().unwrap() - split.iter().min().unwrap() <= 1);
        });
    }

    #[test]
    fn pairs_are_on_different_servers_where_that_is_possible() {
        seeds(300, |rng| {
            let pairs = rng.random_range(1..100_usize);
            let servers = rng.random_range(2..6);
            let mut left = vec![0; servers];
            // No server gets more than half of the clients.
            for _ in 0..2 * pairs {
                let free: Vec<_> = (0..servers).filter(|s| left[*s] < pairs).collect();
                left[free[rng.random_range(0..free.len())]] += 1;
            }
            let people = left.iter().zip(1_u32..).flat_map(|(n, node_id)| vec![node_id; *n]);
            let mut people: Vec<_> = people.enumerate().collect();
            people.reverse();
            let paired = pair_up(people, |(_, node_id)| NodeId(*node_id));
            assert_eq!(paired.len(), pairs);
            assert!(paired.iter().all(|(a, b)| a.1 != b.1), "{left:?}: {paired:?}");
            let all = paired.iter().flat_map(|(a, b)| [a.0, b.0]);
            assert_eq!(all.collect::<BTreeSet<_>>().len(), 2 * pairs);
        });
    }

    #[test]
    fn both_sides_are_shared_by_two_servers() {
        let people = [1, 2, 1, 2, 1, 2, 1, 2];
        let paired = pair_up(people.to_vec(), |node_id| NodeId(*node_id));
        assert_eq!(paired, [(1, 2), (2, 1), (1, 2), (2, 1)]);
    }
}
