//! Registers the members of a room. Each costs a server a password hash, so the connected members
//! of one round are reused in the next.

use crate::Plan;
use crate::clients::{AT_ONCE, BenchClient, account, log_in, log_in_all};
use crate::count::{ReceiptCounts, receive};
use crate::participants::Participants;
use crate::progress::Progress;
use crate::sending::{Pace, Sender};
use crate::statuses::statuses;
use anyhow::{Context, bail};
use futures::future::try_join_all;
use futures::{StreamExt, stream};
use rustchat_chat::command::Target;
use rustchat_chat::feature::Feature;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::{Account, Finding};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use tokio::time::interval;

/// Time limit for a new cluster to raise its format; far more than it needs.
const FORMAT_TIME: Duration = Duration::from_secs(30);
/// How often the servers are polled meanwhile.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Creates a room with a sender and this many members, and logs in those who are connected.
pub(crate) async fn enter(
    plan: &Plan,
    members: u32,
    connected: u32,
) -> anyhow::Result<Participants> {
    wait_for_feature(&plan.finding, Feature::Rooms).await?;
    let tag = rand::random::<u32>();
    let room = format!("#bench-{tag:08x}");
    let owner = account(format!("bench-{tag:08x}-s"));
    let founder = log_in(&plan.finding, owner.clone()).await?;
    founder.client.create_room(&room, "", false).await?;
    founder.client.close().await;
    let names = (1..=members).map(|n| format!("bench-{tag:08x}-{n}"));
    let mut absent: Vec<_> = names.map(account).collect();
    let present = absent.split_off(usize::try_from(members.saturating_sub(connected))?);
    add_absent(plan, &room, absent).await?;
    let sender = log_in(&plan.finding, Account { register: false, ..owner }).await?;
    let people = log_in_all(&plan.finding, present, plan.progress).await?;
    join(plan, &room, sender, people).await
}

/// Waits until all servers support it, which a new cluster does soon after its first election.
pub(crate) async fn wait_for_feature(finding: &Finding, feature: Feature) -> anyhow::Result<()> {
    let server = finding.servers.first().context("no server to measure")?;
    let begin = Instant::now();
    let mut look = interval(POLL_INTERVAL);
    while begin.elapsed() < FORMAT_TIME {
        look.tick().await;
        let nodes = statuses(server, finding.security).await;
        let lowest = nodes.iter().map(|node| node.format).min().flatten();
        if lowest.is_some_and(|format| format.supports(feature)) {
            return Ok(());
        }
    }
    bail!("{}", Refusal::NotUpgraded)
}

/// Registers members who join and disconnect.
async fn add_absent(plan: &Plan, room: &str, accounts: Vec<Account>) -> anyhow::Result<()> {
    let mut progress = Progress::new(plan.progress, accounts.len() as u64, "members joined");
    let joining = accounts.into_iter().map(|account| async move {
        let person = log_in(&plan.finding, account).await?;
        person.client.join_room(room).await?;
        person.client.close().await;
        anyhow::Ok(())
    });
    let mut joining = stream::iter(joining).buffer_unordered(AT_ONCE);
    let mut joined = 0;
    while let Some(result) = joining.next().await {
        result?;
        joined += 1;
        progress.update(joined);
    }
    Ok(())
}

/// Lets all members join at once. Each join sends a note to all members, so the sender's first
/// message serves as a barrier: it arrives after these notes.
async fn join(
    plan: &Plan,
    room: &str,
    sender: BenchClient,
    people: Vec<BenchClient>,
) -> anyhow::Result<Participants> {
    let to = sender.client.join_room(room).await?;
    let from = BTreeSet::from([sender.node_id]);
    let mut sender = Sender::new(sender, vec![Target::Conversation(to)], plan.size)?;
    let count = u32::try_from(people.len())?;
    let joined = Semaphore::new(0);
    let tally = ReceiptCounts::new(count.into(), None, false)?;
    let begin = Instant::now();
    let joining = people.into_iter().map(|person| {
        let joined = &joined;
        let tally = Arc::clone(&tally);
        async move {
            let result = person.client.join_room(room).await;
            result.with_context(|| format!("{} cannot join {room}", person.name))?;
            joined.add_permits(1);
            receive(person, 1, tally, begin).await
        }
    });
    let first_message = async {
        drop(joined.acquire_many(count).await?);
        sender.run(1, Pace::Window(1)).await
    };
    let (people, ()) = tokio::try_join!(try_join_all(joining), first_message)?;
    drop(sender.take_waits()?);
    let receivers: Vec<_> =
        people.into_iter().map(|joined| (joined.client, plan.messages)).collect();
    let to = receivers.iter().map(|(person, _)| person.node_id).collect();
    Ok(Participants { senders: vec![(sender, plan.messages)], receivers, from, to })
}
