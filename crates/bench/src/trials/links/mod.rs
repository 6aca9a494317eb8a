//! The job between clusters: one sender in the first cluster, and one receiver in each of the
//! others. Each message is committed by two clusters, one after the other.

mod report;

use crate::Plan;
use crate::clients::{DEADLINE, account, close_all, log_in};
use crate::count::{Finished, ReceiptCounts, receive};
use crate::figures::{Counted, Figures};
use crate::report::Report;
use crate::sending::{Pace, Sender};
use crate::statuses::statuses;
use anyhow::{Context, bail};
use report::LinksDetails;
use rustchat_chat::command::Target;
use rustchat_chat::ids::UserId;
use rustchat_client_core::{Client, Finding};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How often to check whether the clusters are linked.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A cluster of the job.
#[derive(Clone, Debug)]
pub struct LinkedCluster {
    /// The name by which the other clusters know it.
    pub name: String,
    pub finding: Finding,
}

/// Sends `plan.messages` messages from the first cluster, divided among all others.
///
/// # Errors
/// Clients cannot register, or the clusters are not linked in time.
pub async fn run(
    plan: &Plan,
    clusters: &[LinkedCluster],
) -> anyhow::Result<Report<Figures, LinksDetails>> {
    let [home, others @ ..] = clusters else { bail!("no cluster to measure") };
    let count = u64::try_from(others.len())?;
    if count == 0 {
        bail!("links need at least two clusters");
    }
    let tag = rand::random::<u32>();
    let mut receivers = Vec::new();
    for other in others {
        let person = log_in(&other.finding, account(format!("bench-r-{tag:08x}"))).await;
        receivers.push(person.with_context(|| format!("in {}", other.name))?);
    }
    let sender = log_in(&home.finding, account(format!("bench-s-{tag:08x}"))).await?;
    let server = sender.server.clone();
    let mut to = Vec::new();
    for (person, other) in receivers.iter().zip(others) {
        let name = format!("{}@{}", person.name, other.name);
        to.push(Target::User(found(&sender.client, &name).await?));
    }
    let mut sender = Sender::new(sender, to, plan.size)?;

    let each = plan.messages.div_ceil(count);
    let tally = ReceiptCounts::new(each * count, None, plan.progress)?;
    let start = Instant::now();
    let receiving: Vec<_> = receivers
        .into_iter()
        .map(|person| tokio::spawn(receive(person, each, Arc::clone(&tally), start)))
        .collect();
    sender.run(each * count, Pace::Window(plan.window)).await?;
    let sent_s = start.elapsed().as_secs_f64();
    let mut received_s = 0_f64;
    let mut clients = vec![sender.client];
    for receiver in receiving {
        let Finished { after_s, client: person } = receiver.await??;
        received_s = received_s.max(after_s);
        clients.push(person.client);
    }
    let ages = tally.ages();
    let mut resident = Vec::new();
    for cluster in clusters {
        let server = cluster.finding.servers.first().unwrap_or(&server);
        let nodes = statuses(server, cluster.finding.security).await;
        resident.extend(nodes.iter().map(|node| node.resident_bytes));
    }
    close_all(clients).await;
    let counted =
        Counted { messages: each * count, window: plan.window, sent_s, received_s, ages: &ages };
    let details = LinksDetails {
        clusters: clusters.len(),
        servers: resident.len(),
        resident_bytes: resident.iter().sum(),
        resident_max_bytes: resident.into_iter().max().unwrap_or_default(),
    };
    Ok(details.report(Figures::of(plan, &counted), plan.bounds))
}

/// Looks up a user. Retries until the clusters are linked.
async fn found(sender: &Client, name: &str) -> anyhow::Result<UserId> {
    let begin = Instant::now();
    loop {
        match sender.lookup(name).await {
            Ok(found) => return Ok(found.user),
            Err(why) if begin.elapsed() > DEADLINE => {
                return Err(why).with_context(|| format!("{name} cannot be found"));
            }
            Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}
