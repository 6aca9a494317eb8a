//! Programs that run against a cluster. Each uses only the names and paths of one release, and this
//! file only those of the first.

mod own_driver;
mod v0_1_0;
mod v0_2_0;
mod v0_3_0;
mod v0_4_0;

use crate::harness::Cluster;
use rustchat::chat::message::Run;
use rustchat::client::security::Security;
use rustchat::client::{Account, ClientConfig, ClientEvent, Connection, Finding};
use std::time::Duration;
use tokio::sync::mpsc::Receiver;
use tokio::time::timeout;

const SOON: Duration = Duration::from_secs(60);

fn start_cluster(servers: u32) -> Cluster {
    let cluster = Cluster::start(servers);
    cluster.healthy();
    cluster.newest_format();
    cluster
}

fn config(cluster: &Cluster, name: &str) -> ClientConfig {
    let servers = cluster.running().into_iter().map(|id| cluster.address(id).to_string());
    ClientConfig {
        finding: Finding {
            servers: servers.collect(),
            security: Security::of(Some(cluster.fingerprint().parse().unwrap())),
            ..Finding::default()
        },
        account: Account {
            name: name.to_owned(),
            password: Some("a long password".to_owned()),
            register: true,
            invite: None,
        },
        state_dir: None,
        device: None,
    }
}

async fn soon<T>(work: impl Future<Output = T>) -> T {
    timeout(SOON, work).await.unwrap()
}

/// Takes events until `pick` returns something.
async fn first<T>(
    events: &mut Receiver<ClientEvent>,
    pick: impl Fn(ClientEvent) -> Option<T>,
) -> T {
    soon(async {
        loop {
            let event = events.recv().await.unwrap();
            assert!(!matches!(event, ClientEvent::Connection(Connection::Failed(_))), "{event:?}");
            if let Some(picked) = pick(event) {
                return picked;
            }
        }
    })
    .await
}

/// Waits for a login, and returns the server's node ID.
async fn ready(events: &mut Receiver<ClientEvent>) -> u32 {
    first(events, |event| match event {
        ClientEvent::Connection(Connection::Ready { seat, .. }) => Some(seat),
        _ => None,
    })
    .await
}

/// The next run that begins with a body of this kind.
async fn receive(events: &mut Receiver<ClientEvent>, kind: u32) -> Run {
    first(events, |event| match event {
        ClientEvent::Messages(run) if run.bodies[0].kind == kind => Some(run),
        _ => None,
    })
    .await
}
