//! The job about presence: how many bytes the servers send to tell clients and each other who is
//! online and who is writing.

mod report;

use super::cluster_control::ClusterControl;
use crate::clients::{BenchClient, DEADLINE, account, close_all, log_in_all};
use crate::progress::Progress;
use crate::report::{Report, Setup};
use crate::room_members::wait_for_feature;
use anyhow::Context;
use futures::future::try_join_all;
pub use report::{PresenceBounds, Traffic};
use report::{PresenceFigures, SentBytes};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::limits;
use rustchat_client_core::{Client, ClientEvent, Finding, Presence, PresenceSettings};
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};

/// Members of each small room. Every client is in one, and in one room with all clients.
const MEMBERS: usize = 10;
/// One of this many clients is writing.
const PER_WRITER: usize = 10;
/// Each second, one in this many clients goes offline, and returns a second later.
const PER_CHANGE: usize = 100;

#[derive(Clone, Debug)]
pub struct PresencePlan {
    pub clients: u32,
    /// How long each of the two measurements takes.
    pub seconds: u64,
    pub finding: Finding,
    /// Show progress on standard error.
    pub progress: bool,
    /// The limits that the results must meet.
    pub bounds: PresenceBounds,
}

/// A connected client.
struct PresenceClient {
    client: Client,
    /// The client's small room.
    room: ConversationId,
}

/// Runs the job: first without presence changes, then with them.
///
/// # Errors
/// The servers do not support rooms, clients cannot log in, or the servers give no metrics.
pub async fn run(
    plan: &PresencePlan,
    control: &mut dyn ClusterControl,
) -> anyhow::Result<Report<PresenceFigures>> {
    wait_for_feature(&plan.finding, Feature::Rooms).await?;
    let people = enter(plan).await?;
    let figures = PresenceFigures {
        clients: plan.clients,
        setup: Setup::of(&plan.finding),
        seconds: plan.seconds,
        quiet: measure(plan, control, &people, false).await?,
        busy: measure(plan, control, &people, true).await?,
    };
    close_all(people.into_iter().map(|person| person.client)).await;
    Ok(figures.report(plan.bounds))
}

/// Logs in all clients, puts them into their rooms, and waits until they know who is online.
async fn enter(plan: &PresencePlan) -> anyhow::Result<Vec<PresenceClient>> {
    let tag = rand::random::<u32>();
    let accounts = (0..plan.clients).map(|n| account(format!("bench-{tag:08x}-{n}")));
    let logged_in = log_in_all(&plan.finding, accounts.collect(), plan.progress).await?;
    let mut clients = Vec::new();
    let mut views = Vec::new();
    for BenchClient { client, events, .. } in logged_in {
        views.push(follow_presence(events));
        clients.push(client);
    }
    let hall = &format!("#bench-{tag:08x}");
    clients.first().context("no clients")?.create_room(hall, "", false).await?;
    let mut people = Vec::new();
    let mut joined = Progress::new(plan.progress, plan.clients.into(), "joined");
    for (number, members) in clients.chunks(MEMBERS).enumerate() {
        let name = &format!("{hall}-{number}");
        if let Some(owner) = members.first() {
            owner.create_room(name, "", false).await?;
        }
        let joining = members.iter().map(|client| async move {
            client.join_room(hall).await?;
            let room = client.join_room(name).await?;
            anyhow::Ok(PresenceClient { client: client.clone(), room })
        });
        people.extend(try_join_all(joining).await?);
        joined.update(people.len() as u64);
    }
    let settings = PresenceSettings { visible: true, others: true };
    clients.iter().for_each(|client| client.set_presence(settings));
    let knowing = views.chunks(MEMBERS).flat_map(|members| {
        let others = members.len() - 1;
        members.iter().map(move |view| knows(view.clone(), others, plan.clients))
    });
    timeout(DEADLINE, try_join_all(knowing))
        .await
        .context("a client does not see the others")??;
    Ok(people)
}

/// Takes all events, or the client would stop reading from its server.
fn follow_presence(mut events: mpsc::Receiver<ClientEvent>) -> watch::Receiver<Presence> {
    let (latest, view) = watch::channel(Presence::default());
    tokio::spawn(async move {
        while let Some(event) = events.recv().await {
            if let ClientEvent::Presence(presence) = event {
                latest.send_replace(presence);
            }
        }
    });
    view
}

/// Waits until the client knows that the others in its small room are online, and how many are
/// online in the room with all clients.
async fn knows(
    mut presence: watch::Receiver<Presence>,
    others: usize,
    all: u32,
) -> anyhow::Result<()> {
    let is_small = all as usize <= limits::ROOM_SHARED_MARKERS;
    let knows = |presence: &Presence| {
        let counted = is_small || presence.rooms.values().any(|online| *online == all);
        presence.online.len() >= others && counted
    };
    drop(presence.wait_for(knows).await?);
    Ok(())
}

/// Measures the traffic. If `busy`, some clients write, and others come and go.
async fn measure(
    plan: &PresencePlan,
    control: &mut dyn ClusterControl,
    people: &[PresenceClient],
    busy: bool,
) -> anyhow::Result<Traffic> {
    let what = if busy { "seconds with changes" } else { "seconds without changes" };
    let mut progress = Progress::new(plan.progress, plan.seconds, what);
    let before = sent(control).await?;
    let begin = Instant::now();
    let changes = people.len().div_ceil(PER_CHANGE);
    let mut gone: Vec<&PresenceClient> = Vec::new();
    for second in 1..=plan.seconds {
        if busy {
            people.iter().step_by(PER_WRITER).for_each(|person| person.client.writing(person.room));
            gone.drain(..).for_each(|person| show(person, true));
            let first = usize::try_from(second)? * changes;
            gone.extend(people.iter().cycle().skip(first % people.len()).take(changes));
            gone.iter().for_each(|person| show(person, false));
        }
        sleep(Duration::from_secs(1)).await;
        progress.update(second);
    }
    let after = sent(control).await?;
    let took = begin.elapsed();
    gone.iter().for_each(|person| show(person, true));
    Ok(Traffic::between(before, after, took, plan.clients))
}

fn show(person: &PresenceClient, visible: bool) {
    person.client.set_presence(PresenceSettings { visible, others: true });
}

async fn sent(control: &mut dyn ClusterControl) -> anyhow::Result<SentBytes> {
    let clients = control.counter("rustchat_presence_bytes_total{to=\"clients\"}").await?;
    let servers = control.counter("rustchat_presence_bytes_total{to=\"servers\"}").await?;
    Ok(SentBytes { clients, servers })
}
