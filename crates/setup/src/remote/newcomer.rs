//! Installs servers that are new or have lost their data, and lets them join the cluster.

use super::cluster::Cluster;
use super::host::Host;
use super::inherit::{Inherited, Overrides};
use super::proposal::Proposal;
use super::waiting::{self, Deadline};
use super::{checks, own_certificate};
use crate::configuration::web_certificate_file;
use crate::files::{HostFiles, NODES, SETTINGS, placed};
use crate::protocol::{ClusterView, Request, VERSION};
use crate::values::shown;
use crate::web::Certificate;
use crate::{nodes_text, server};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::Node;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, STATE_DIR};
use rustchat_cli_core::outcome::Failure;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// A learner is refused its vote while it is behind.
const PROMOTION_INTERVAL: Duration = Duration::from_secs(1);
/// Time for a learner that has the snapshot to catch up with the log.
const PROMOTION_TIME: Duration = Duration::from_secs(2 * 3600);

pub(super) struct Newcomer {
    pub node: Node,
    /// `None` if its host keeps the configuration that it has.
    pub inherited: Option<Inherited>,
}

impl Newcomer {
    /// Checks the host. `inherited` is used only if the host is empty.
    pub(super) async fn check(
        cluster: &mut Cluster,
        node_id: NodeId,
        mut inherited: Inherited,
        overrides: &Overrides,
        proposal: &mut Proposal,
    ) -> Result<Self, Failure> {
        let node = cluster.dir.node(node_id)?.clone();
        let is_answering = cluster.view.server(node_id).is_some();
        let host = cluster.host(node_id)?;
        if host.state.has_settings {
            if !is_answering && host.state.installed_version.as_deref() != Some(VERSION) {
                checks::program(host, proposal);
            }
            if !overrides.settings.is_empty() || overrides.store.is_some() {
                proposal.warnings.push(Self::ignored(&node.host, "--set or --store-file"));
            }
            return Ok(Self { node, inherited: None });
        }
        cluster.dir.web.check_host(&node.host)?;
        checks::listen_on_ipv6(&node.host, &mut inherited.settings, &overrides.settings).await;
        let about = |text| format!("{}: {text}", node.host);
        proposal.refusals.extend(inherited.refusals.drain(..).map(about));
        proposal.warnings.append(&mut inherited.warnings);
        if !cluster.dir.can_provide_key(node_id) {
            let advice =
                "use a copy of the directory that has it, or see docs/admin/lost-laptop.md";
            proposal.refusals.push(about(format!("its key needs keys/cluster.key: {advice}")));
        }
        let certificate = Certificate::of(&inherited.settings);
        let has_irc = crate::values::is_on(&inherited.settings, "irc");
        if has_irc && !matches!(certificate, Certificate::Acme | Certificate::Public) {
            let text = "it gets a new certificate. IRC users who have pinned the old one cannot \
                        connect until they take new settings from `rustchat irc add`";
            proposal.warnings.push(about(text.to_owned()));
        }
        let is_own = certificate == Certificate::Own;
        if let (true, Some(file)) = (is_own, inherited.files.get_mut(&web_certificate_file())) {
            proposal.warnings.extend(own_certificate::extend(&cluster.dir, &node.host, file)?);
        }
        let data = data(cluster, node_id, &inherited);
        checks::empty(cluster.host(node_id)?, &data, proposal).await?;
        Ok(Self { node, inherited: Some(inherited) })
    }

    pub(super) fn ignored(host: &str, options: &str) -> String {
        format!(
            "{host} is installed and keeps its settings, in spite of {options}: see `rustchat setup set`"
        )
    }

    pub(super) fn step(&self) -> String {
        let host = &self.node.host;
        let Some(Inherited { settings, files, .. }) = &self.inherited else {
            return format!(
                "On {host}, keep the settings, run {VERSION}, and move unusable data aside."
            );
        };
        let setting = |(key, value): (&String, _)| format!("  {key} = {}", shown(key, value));
        let mut lines = vec![format!("Install rustchat {VERSION} on {host}, like the others:")];
        lines.extend(settings.iter().map(setting));
        lines.extend(files.keys().map(|path| format!("  {}", path.display())));
        lines.join("\n")
    }

    /// The command that tells the cluster of the new host, unless it knows that.
    pub(super) fn announcement(&self, view: &ClusterView) -> Option<String> {
        let Node { node_id, host, client, peer, .. } = &self.node;
        let verb = match view.member(*node_id) {
            Some(member) if member.host == *host => return None,
            Some(_) => "address",
            None => "add",
        };
        Some(format!("member {verb} {node_id} {host} --client {client} --peer {peer}"))
    }

    /// Installs the server if its host is empty. Unless it `founds` the cluster, it joins at its
    /// first start.
    pub(super) async fn install(&self, cluster: &mut Cluster, founds: bool) -> Result<(), Failure> {
        let node_id = self.node.node_id;
        let Some(inherited) = &self.inherited else { return Ok(()) };
        cluster.dir.make_key(node_id)?;
        let mut keys = server::keys(&cluster.dir.path, node_id)?;
        if !founds {
            server::mark_as_added(&mut keys);
        }
        let dir = Path::new(CONFIG_DIR);
        let mut files: HostFiles = placed(keys, dir);
        files.remove(&web_certificate_file());
        files.extend(inherited.files.clone());
        let nodes = nodes_text::like(&inherited.nodes, &cluster.dir.nodes)?;
        for (name, text) in [(NODES, nodes), (SETTINGS, server::settings(&inherited.settings))] {
            // They keep their modes, since they may have a database's password.
            files.entry(dir.join(name)).and_modify(|file| file.bytes = text.into());
        }
        let data = data(cluster, node_id, inherited);
        cluster.host(node_id)?.install(files, data).await
    }
}

fn data(cluster: &Cluster, node_id: NodeId, inherited: &Inherited) -> PathBuf {
    match inherited.settings.get("data").and_then(toml::Value::as_str) {
        Some(data) => Path::new(CONFIG_DIR).join(data),
        None => server::data(STATE_DIR.as_ref(), &cluster.dir.nodes, node_id),
    }
}

/// Checks the ports, names and clocks of the newcomers and the servers that they will talk to.
pub(super) async fn check_network(
    cluster: &mut Cluster,
    newcomers: &[Newcomer],
    is_peer: impl Fn(&Host) -> bool,
    proposal: &mut Proposal,
) -> Result<(), Failure> {
    proposal.check()?;
    proposal.warnings.extend(name_problems(cluster).await);
    let of = |host: &Host| newcomers.iter().find(|it| it.node.node_id == host.node.node_id);
    let hosts = cluster.front(|host| of(host).is_some() || is_peer(host));
    hosts.sort_by_key(|host| of(host).is_none());
    let settings = |host: &Host| {
        let inherited = of(host)?.inherited.as_ref().map(|it| it.settings.clone());
        inherited.or_else(|| Some(host.installation.as_ref()?.settings.clone()))
    };
    let settings: Vec<_> = hosts.iter().map_while(settings).collect();
    checks::network(hosts, &settings, proposal).await
}

pub(super) async fn name_problems(cluster: &Cluster) -> Vec<String> {
    let Some(name) = &cluster.dir.web.name else { return Vec::new() };
    // A host that cannot be reached may be in DNS or not.
    let reachable: Vec<_> = cluster.hosts.iter().map(|host| host.node.clone()).collect();
    let of_all = checks::shared_name(name, &cluster.dir.nodes.nodes).await;
    let mut problems = checks::shared_name(name, &reachable).await;
    problems.retain(|problem| of_all.contains(problem));
    problems
}

/// Gives the `nodes.conf` of each host the servers and the cluster ID that the directory has.
pub(super) async fn spread_nodes(cluster: &mut Cluster) -> Result<(), Failure> {
    for host in &mut cluster.hosts {
        let Some(installation) = &mut host.installation else { continue };
        let text = nodes_text::like(&installation.nodes, &cluster.dir.nodes)?;
        if text != installation.nodes {
            installation.nodes.clone_from(&text);
            host.execute(Request::ReplaceNodes(text)).await?;
        }
    }
    Ok(())
}

pub(super) fn describe_stop(old: &[NodeId], proposal: &mut Proposal) {
    let stop =
        |node_id| format!("Stop server {node_id}, which still runs with the old cluster's data.");
    proposal.steps.extend(old.iter().map(stop));
}

pub(super) async fn stop(cluster: &mut Cluster, node_ids: &[NodeId]) -> Result<(), Failure> {
    for &node_id in node_ids {
        cluster.host(node_id)?.stop().await?;
    }
    Ok(())
}

/// Makes voters of the newcomers. Admin commands run on the host of `member`.
pub(super) async fn admit(
    cluster: &mut Cluster,
    newcomers: &[Newcomer],
    member: NodeId,
    with_backups: bool,
) -> Result<(), Failure> {
    let view = cluster.host(member)?.survey().await?;
    for newcomer in newcomers {
        newcomer.install(cluster, false).await?;
    }
    spread_nodes(cluster).await?;
    for newcomer in newcomers {
        let node_id = newcomer.node.node_id;
        if let Some(command) = newcomer.announcement(&view) {
            cluster.host(member)?.rustchat(&command).await?;
        }
        let host = cluster.host(node_id)?;
        // Only a new installation joins by itself.
        if newcomer.inherited.is_none() && view.server(node_id).is_none() {
            host.report("joining")?;
            host.stop().await?;
            host.execute(Request::InstallProgram).await?;
            host.execute(Request::Rejoin).await?;
        }
        host.start(with_backups).await?;
        promote(cluster, node_id, member).await?;
        cluster.note_joined(node_id);
    }
    for node_id in newcomers.iter().map(|newcomer| newcomer.node.node_id) {
        let is_done = |view: &ClusterView| view.is_ready(node_id) && view.is_settled;
        let goal = "the history has all its copies";
        let hosts = cluster.front(|host| host.node.node_id == node_id);
        waiting::until(hosts, goal, Deadline::of_copy(node_id), &is_done).await?;
    }
    Ok(())
}

/// A replacement gets its predecessor's vote by itself.
async fn promote(cluster: &mut Cluster, node_id: NodeId, member: NodeId) -> Result<(), Failure> {
    let has_joined = |view: &ClusterView| view.server(node_id).is_some_and(|own| own.has_joined);
    let mut joined_at = None;
    let mut last_refusal = String::new();
    loop {
        let hosts = cluster.front(|host| [node_id, member].contains(&host.node.node_id));
        let deadline = Deadline::of_copy(node_id);
        let view = waiting::until(hosts, "it has joined", deadline, &has_joined).await?;
        if view.server(node_id).is_some_and(|own| own.is_voter) {
            return Ok(());
        }
        let joined_at = *joined_at.get_or_insert_with(tokio::time::Instant::now);
        match cluster.host(member)?.rustchat(&format!("member promote {node_id}")).await {
            Ok(()) => return Ok(()),
            Err(why) if joined_at.elapsed() > PROMOTION_TIME => return Err(why),
            Err(why) if why.to_string() == last_refusal => {}
            Err(why) => {
                last_refusal = why.to_string();
                warn(&last_refusal);
            }
        }
        tokio::time::sleep(PROMOTION_INTERVAL).await;
    }
}
