//! Soon after the faults have ended, `status` says that all is well.

use crate::chance::pick;
use crate::cluster::{Cluster, Margin, Server, Standing};
use crate::machines;
use crate::orders::{order, removal};
use crate::wait::until;
use crate::world::World;
use rustchat_chat::ids::NodeId;
use rustchat_report::judge::{Judgement, judge};
use rustchat_report::links::{self, LinkState};
use rustchat_report::reason::Reason;
use rustchat_report::{NodeReport, shards};
use rustchat_wire::status::Status;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The time to heal. An interrupted removal keeps a server without slots for three minutes.
pub(crate) const HEALING: Duration = Duration::from_secs(240);
/// The time until an administrator restarts a server.
const PATIENCE: Duration = Duration::from_secs(15);
const STATUS_TIME: Duration = Duration::from_millis(900);
/// The first two reasons stay for 15 minutes after the event. The last depends on the users.
const LASTING: [Reason; 3] = [Reason::Flapping, Reason::LinkTurnedDown, Reason::HookPagesNobody];

/// The answers that `rustchat status` gets, on a machine that reaches every server.
pub(crate) async fn status(cluster: &Cluster) -> (Vec<NodeReport>, Judgement) {
    let limit = STATUS_TIME + 2 * machines::longest_round_trip();
    let rows =
        rustchat_net::survey::ask_all(cluster.addresses(), limit, None, cluster.security()).await;
    let judgement = judge(&rows);
    (rows, judgement)
}

pub(crate) async fn leader(cluster: &Cluster) -> Option<NodeId> {
    let (rows, judgement) = status(cluster).await;
    rows[judgement.leader?].node_id
}

fn status_of<'a>(server: &Server, rows: &'a [NodeReport]) -> Option<&'a Status> {
    rows.iter().filter_map(NodeReport::fresh).find(|status| status.node_id == server.id)
}

/// Does what the manual asks of an administrator, until all is well.
pub(crate) async fn heal(world: &'static World) {
    for cluster in &world.clusters {
        // A slow move is no fault, and would take long.
        let move_rate = cluster.settings.get().move_rate;
        cluster.change_settings(|settings| settings.move_rate = 8 << 20);
        let begin = Instant::now();
        until(HEALING, async || mend(cluster, begin.elapsed() > PATIENCE).await).await;
        cluster.change_settings(|settings| settings.move_rate = move_rate);
    }
    if world.is_linked.get() {
        link(world).await;
    }
    for cluster in &world.clusters {
        until(HEALING, async || problem(cluster, &lasting_in(world, cluster)).await).await;
        let voters = u32::try_from(cluster.servers().len()).unwrap();
        cluster.margin.set(Margin { copies: u32::MAX, voters, lost_disks: 0 });
        for server in cluster.servers() {
            server.was_empty.set(false);
            server.is_drained.set(false);
        }
        cluster.narrow_margin();
        if let Some(preferred) = cluster.preferred_leader {
            let problem = || format!("the leadership does not return to server {preferred}");
            until(HEALING, async || (leader(cluster).await != Some(preferred)).then(problem)).await;
        }
        note!("{} has healed", cluster.site);
    }
}

/// Completes the changes of members. Returns what is still wrong with the cluster itself.
async fn mend(cluster: &Cluster, may_restart: bool) -> Option<String> {
    let (rows, judgement) = status(cluster).await;
    if may_restart {
        update_configurations(cluster, &rows).await;
    }
    let Some(leader) = judgement.leader.and_then(|index| rows[index].fresh()) else {
        return Some(format!("{} has no leader: {:?}", cluster.site, judgement.reasons));
    };
    if judgement.reasons.contains(&Reason::PushPaused) {
        cluster.command("/v1/push", json!({ "paused": false })).await;
    }
    // A recovery from an earlier entry brings back members that were removed since.
    for id in leader.members.iter().map(|member| member.server.node_id) {
        if cluster.servers().iter().all(|server| server.id != id) {
            cluster.command("/v1/orders", removal(id)).await;
        }
    }
    for server in cluster.servers() {
        let member = leader.members.iter().rfind(|member| member.server.node_id == server.id);
        let own = status_of(server, &rows);
        match (server.standing.get(), member) {
            (Standing::Leaving, None) => {
                server.standing.set(Standing::Removed);
                server.power_off().await;
            }
            // The cluster may need it: then it stays.
            (Standing::Leaving, Some(_)) => {
                let answer = cluster.request("/v1/orders", Some(removal(server.id))).await;
                if let Some((409, _)) = answer {
                    server.standing.set(Standing::Joining);
                }
            }
            (Standing::Joining, None) => {
                order(cluster, "add", server).await;
            }
            (_, Some(member)) if member.held && !member.voter => {
                order(cluster, "promote", server).await;
            }
            (_, Some(member))
                if member.voter && own.is_some_and(|own| own.raft_id == member.raft_id) =>
            {
                server.standing.set(Standing::Member);
            }
            _ => {}
        }
        if own.is_some_and(|own| own.draining) {
            order(cluster, "undrain", server).await;
        }
    }
    if let Some(server) = cluster.servers().iter().find(|it| !it.is_member()) {
        return Some(format!("{} is still {:?}", server.machine.name, server.standing.get()));
    }
    let checked_later = [Reason::LinkDown, Reason::LinkStopped, Reason::PushFailing];
    problem_in(cluster, &rows, &judgement, &[&LASTING[..], &checked_later].concat())
}

/// A failing push service stays reported until it accepts a push, and none may be due any more.
fn lasting_in(world: &World, cluster: &Cluster) -> Vec<Reason> {
    let servers = Vec::from_iter(cluster.servers().iter().map(|server| server.machine.ip));
    let has_failed = world.push_service.as_ref().is_some_and(|it| it.has_failed_last(&servers));
    LASTING.into_iter().chain(has_failed.then_some(Reason::PushFailing)).collect()
}

/// A server that has missed the admission of another one must find that in its `nodes.conf`.
async fn update_configurations(cluster: &Cluster, rows: &[NodeReport]) {
    for server in cluster.servers() {
        let Some(own) = status_of(server, rows) else { continue };
        let knows = |other: &&Server| {
            server.configured.borrow().contains(&other.node())
                || own.members.iter().any(|member| member.server.node_id == other.id)
        };
        if own.leader.is_none() && !cluster.servers().iter().all(knows) {
            note!("{} is restarted with the present nodes.conf", server.machine.name);
            server.kill().await;
        }
    }
}

async fn problem(cluster: &Cluster, excused: &[Reason]) -> Option<String> {
    let (rows, judgement) = status(cluster).await;
    problem_in(cluster, &rows, &judgement, excused)
}

fn problem_in(
    cluster: &Cluster,
    rows: &[NodeReport],
    judgement: &Judgement,
    excused: &[Reason],
) -> Option<String> {
    let site = cluster.site;
    let reasons: Vec<_> =
        judgement.reasons.iter().filter(|reason| !excused.contains(reason)).collect();
    if !reasons.is_empty() || judgement.leader.is_none() {
        let links = Vec::from_iter(links::links(rows).into_iter().filter(LinkState::is_down));
        return Some(format!("{site} is not well: {reasons:?} {links:?}"));
    }
    (!shards::is_settled(rows))
        .then(|| format!("the history of {site} still moves: {:?}", shards::sharded(rows)))
}

/// Makes the clusters trust each other, also again after a restore.
pub(crate) async fn link(world: &'static World) {
    for cluster in &world.clusters {
        for other in world.clusters_besides(cluster.site) {
            let problem = || format!("{} cannot trust {}", cluster.site, other.site);
            until(HEALING, async || trust(cluster, other).await.is_none().then(problem)).await;
        }
    }
    sleep(Duration::from_secs(1)).await;
}

pub(crate) async fn trust(cluster: &Cluster, other: &Cluster) -> Option<Value> {
    let key = other.keys.as_ref()?.1.to_string();
    let request = json!({ "order": "trust", "who": pick(other.addresses())?, "fingerprint": key });
    cluster.command("/v1/links", request).await
}

/// Runs `rustchat verify`, which must never find a difference. True if all servers took part.
pub(crate) async fn verify(cluster: &Cluster) -> Option<bool> {
    let answer = cluster.command("/v1/verify", json!({})).await?;
    let verdict = &answer["verification"]["verdict"];
    ensure!(verdict != "diverged", "verify: {}", answer["text"]);
    Some(verdict == "equal")
}
