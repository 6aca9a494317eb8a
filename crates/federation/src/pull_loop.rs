//! Pulls the exports of one other cluster while this node leads. One request is in flight at a
//! time, and the next one waits until the last answer is applied, so memory and log hold one page.

use super::dial::{self, LinkConnection, LinkConnectionError};
use super::link_statuses::{ConnectionState, LinkStatuses};
use super::local_cluster::LocalCluster;
use super::pull_protocol::{self, PullStep};
use super::{presence, serve};
use rustchat_chat::command::Command;
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use rustchat_chat::links::Link;
use rustchat_wire::link::LinkAnswer;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// Pulls for as long as the cluster is trusted. Drop this future when this node no longer leads.
pub async fn run(local: &dyn LocalCluster, statuses: &LinkStatuses, cluster: ClusterId) {
    let mut pause = limits::LINK_RETRY;
    while let Some(link) = trusted(local, cluster) {
        let state = statuses.of(link.number).connection;
        if matches!(state, ConnectionState::Idle | ConnectionState::Up) {
            statuses.update(link.number, |status| status.connection = ConnectionState::Connecting);
        }
        let ended = session(local, statuses, &link, &mut pause).await;
        statuses.update(link.number, |status| {
            if let Err(LinkConnectionError::Protocol(_)) = &ended {
                status.broken += 1;
            }
            status.connection = ended
                .as_ref()
                .err()
                .map_or(ConnectionState::Idle, |why| ConnectionState::Down(why.to_string()));
        });
        if let Err(why) = ended {
            tracing::debug!(cluster = %link.alias, %why, "the connection to a cluster ended");
            // Randomized, so that clusters do not retry at the same moment.
            let share = rand::random_range(0.5..1.5);
            sleep(pause.mul_f64(share)).await;
            pause = (pause * 2).min(limits::LINK_RETRY_MAX);
        }
    }
}

fn trusted(local: &dyn LocalCluster, cluster: ClusterId) -> Option<Link> {
    local.link(cluster).filter(Link::is_trusted)
}

/// Runs one connection until it ends. `Ok` if the other cluster is no longer trusted, or if its
/// IDs, its key or this cluster's features have changed and need a new hello.
async fn session(
    local: &dyn LocalCluster,
    statuses: &LinkStatuses,
    link: &Link,
    pause: &mut Duration,
) -> Result<(), LinkConnectionError> {
    let announced = local.features();
    let connection = dial::identify(&link.address, link.key.into(), Some(link.cluster)).await?;
    // Needs no trust from the other side, so its IDs are known by the time it trusts this cluster.
    let changes = identity_changes(local, link, &connection);
    if !changes.is_empty() {
        commit(local, link, &changes).await;
        return Ok(());
    }
    let mut connection = dial::authenticate(local, connection).await?;
    statuses.update(link.number, |status| {
        status.connection = ConnectionState::Up;
        status.round_trip = Some(connection.round_trip);
    });
    let mut next_presence = Some(Instant::now());
    while let Some(link) = trusted(local, link.cluster) {
        if announced != local.features() || !identity_changes(local, &link, &connection).is_empty()
        {
            break;
        }
        serve::record_features(local, &link, connection.features);
        let answer = pull(&mut connection, &link).await?;
        if local.link(link.cluster).is_none_or(|now| connection.key() != Some(now.key.into())) {
            break;
        }
        if let LinkAnswer::Exports(exports) = &answer {
            if exports.items.iter().any(|item| !announced.contains(item.needs())) {
                // Servers that are not upgraded yet would stop at such an import.
                let text = "it sends data that this cluster does not support: upgrade this cluster";
                return Err(LinkConnectionError::Protocol(text.to_owned()));
            }
            *pause = limits::LINK_RETRY;
            statuses.update(link.number, |status| status.remote_position = Some(exports.last));
        }
        match pull_protocol::on_answer(&link, answer) {
            PullStep::Ask => {}
            PullStep::Propose(mut command) => {
                if let Command::Import(import) = &mut *command {
                    local.annotate(import).await;
                }
                commit(local, &link, &[*command]).await;
            }
            PullStep::Wait(wait, why) => {
                statuses
                    .update(link.number, |status| status.connection = ConnectionState::Down(why));
                sleep(wait).await;
                statuses.update(link.number, |status| status.connection = ConnectionState::Up);
            }
            PullStep::Protocol(why) => return Err(LinkConnectionError::Protocol(why)),
        }
        presence::ask(local, &mut connection, &link, &mut next_presence).await?;
    }
    Ok(())
}

fn identity_changes(
    local: &dyn LocalCluster,
    link: &Link,
    connection: &LinkConnection,
) -> Vec<Command> {
    let welcome = &connection.welcome;
    let new_former = local.new_former_ids(link.cluster, &welcome.former);
    pull_protocol::before_pull(link, welcome.cluster, &welcome.cluster_name, new_former)
}

async fn pull(
    connection: &mut LinkConnection,
    link: &Link,
) -> Result<LinkAnswer, LinkConnectionError> {
    connection.ask(&pull_protocol::ask(link), limits::LINK_WAIT + limits::LINK_ANSWER).await
}

/// Proposes commands and waits until they are applied. If they are lost, the caller finds the link
/// unchanged and repeats its step.
async fn commit(local: &dyn LocalCluster, asked: &Link, commands: &[Command]) {
    if !commands.iter().all(|command| local.propose(command)) {
        return sleep(limits::LINK_RETRY).await;
    }
    let mut changed = local.changed();
    let settled = async {
        while !pull_protocol::is_settled(asked, local.link(asked.cluster).as_ref()) {
            if changed.changed().await.is_err() {
                return;
            }
        }
    };
    drop(timeout(limits::LINK_COMMIT, settled).await);
}
