//! `rustchat setup replace` and `setup add --ssh`: installs a server like the others, and lets it
//! join their cluster.

use super::checks;
use super::host::Host;
use super::inherit::{Inherited, Overrides, inherit};
use super::program::Program;
use super::proposal::{Proposal, interrupted};
use super::waiting::{self, Deadline};
use crate::args::{AddServerArgs, JoinArgs, ReplaceArgs};
use crate::configuration::Installation;
use crate::directory::ClusterDirectory;
use crate::files::{HostFiles, NODES, SERVICE, SETTINGS, placed};
use crate::protocol::{ClusterView, Gateways, Request, ServerView, VERSION};
use crate::{nodes_text, server};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::secrets::hidden_in;
use rustchat_cli_core::config::{Node, StoreUrl};
use rustchat_cli_core::console::output::{print_text, warn};
use rustchat_cli_core::console::prompt::password_from;
use rustchat_cli_core::machine::installed::{CONFIG_DIR, STATE_DIR};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_net::tls;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// A learner is refused its vote while it is behind.
const PROMOTION_INTERVAL: Duration = Duration::from_secs(1);
/// Time for a learner that has the snapshot to catch up with the log.
const PROMOTION_TIME: Duration = Duration::from_secs(2 * 3600);

pub(crate) async fn replace(args: &ReplaceArgs) -> Outcome {
    let dir = ClusterDirectory::find(args.dir.as_deref())?;
    let listed = dir.node(args.node_id)?.host.clone();
    run(dir, args.node_id, args.host.as_ref().unwrap_or(&listed), &args.join).await
}

pub(crate) async fn add(args: &AddServerArgs) -> Outcome {
    let dir = ClusterDirectory::find(args.dir.as_deref())?;
    let listed = dir.nodes.nodes.iter().find(|node| node.host == args.host);
    let node_id = args.node.or(listed.map(|node| node.node_id)).unwrap_or_else(|| unused_id(&dir));
    // Refuses the ID of another host.
    nodes_text::with_server(&dir.text, node_id, &args.host)?;
    run(dir, node_id, &args.host, &args.join).await
}

/// A removed server still has the key for its ID.
fn unused_id(dir: &ClusterDirectory) -> NodeId {
    let mut node_id = dir.next_id();
    while tls::node_file(&dir.path.join("keys"), node_id).exists() {
        node_id.0 += 1;
    }
    node_id
}

struct Join {
    dir: ClusterDirectory,
    node: Node,
    /// The host of the new server, and then those of the others that run.
    hosts: Vec<Host>,
    /// They are in the order of their hosts. There is at least one.
    others: Vec<Installation>,
    /// It is read once, before any change.
    view: ClusterView,
    inherited: Inherited,
}

async fn run(mut dir: ClusterDirectory, node_id: NodeId, host: &str, args: &JoinArgs) -> Outcome {
    dir.web.check_host(host)?;
    let listed = dir.nodes.nodes.clone();
    dir.set_text(nodes_text::with_host(&dir.text, node_id, host)?)?;
    let login = args.remote.login(&dir.path)?;
    let mut proposal = Proposal::default();
    let mut join = Join::prepare(dir, node_id, args, &mut proposal).await?;
    checks::listing(&listed, &join.view, &mut proposal);
    proposal.check()?;
    join.check(&mut proposal).await?;
    proposal.steps = join.steps();
    if !proposal.confirm(&args.remote).await? {
        return Ok(End::Done);
    }
    login.save(&join.dir.path)?;
    join.execute().await.map_err(interrupted)?;
    waiting::for_gateways(&mut join.hosts[..1]).await?;
    for problem in join.name_problems().await {
        warn(&problem);
    }
    print_text(&format!("\nServer {node_id} runs on {host}, and votes."))
}

fn overrides(args: &JoinArgs) -> Result<Overrides, Failure> {
    let store = args.store_file.as_deref().map(password_from).transpose()?;
    let store = store.map(|line| line.trim_start_matches('\u{feff}').trim().to_owned());
    if store.as_deref().is_some_and(|url| StoreUrl::parse(url).is_err()) {
        return Err(Failure::usage("--store-file: its first line must be the URL of a store"));
    }
    Ok(Overrides { settings: args.set.iter().cloned().collect(), store })
}

impl Join {
    async fn prepare(
        dir: ClusterDirectory,
        node_id: NodeId,
        args: &JoinArgs,
        proposal: &mut Proposal,
    ) -> Result<Self, Failure> {
        let overrides = overrides(args)?;
        let login = args.remote.login(&dir.path)?;
        let programs = Program::read_all(&args.remote.program)?;
        let node = dir.node(node_id)?.clone();
        let mut hosts = vec![Host::connect(&node, &login, &programs).await?];
        for other in dir.nodes.nodes.iter().filter(|other| other.node_id != node_id) {
            let left_out = |why| format!("{why}. Copy nodes.conf to it before it returns");
            match Host::connect(other, &login, &programs).await {
                Ok(host) if host.state.is_running => hosts.push(host),
                Ok(_) => proposal.warnings.push(left_out(format!("{} is stopped", other.host))),
                Err(why) if why.kind == Kind::Again => {
                    proposal.warnings.push(left_out(why.to_string()))
                }
                Err(why) => return Err(why),
            }
        }
        for host in &hosts {
            checks::identity(host, Some(&dir.cluster_key()?), proposal);
        }
        proposal.check()?;
        let view = match hosts.get_mut(1) {
            Some(other) => other.survey().await?,
            None => ClusterView::default(),
        };
        if view.leader.is_none() {
            let advice = "start the other servers, or see docs/admin/recovery.md";
            let text = format!("no leader was found, so no server can join: {advice}");
            return Err(Failure::text(Kind::Unavailable, format!("{text}\n{}", view.table)));
        }
        let mut others = Vec::new();
        for other in &mut hosts[1..] {
            others.push(other.ask(Request::Export).await?);
        }
        let mut inherited = inherit(&others, &node, &overrides);
        checks::listen_on_ipv6(&node.host, &mut inherited.settings, &overrides.settings).await;
        Ok(Self { dir, node, hosts, others, view, inherited })
    }

    fn data(&self) -> PathBuf {
        match self.inherited.settings.get("data").and_then(toml::Value::as_str) {
            Some(data) => Path::new(CONFIG_DIR).join(data),
            None => server::data(STATE_DIR.as_ref(), &self.dir.nodes, self.node.node_id),
        }
    }

    async fn check(&mut self, proposal: &mut Proposal) -> Result<(), Failure> {
        let node_id = self.node.node_id;
        let data = self.data();
        let new = &mut self.hosts[0];
        let answering = self.view.server(node_id);
        // An earlier run may have ended during one of its waits.
        let is_finished = |server: &ServerView| {
            server.is_voter && self.view.is_settled && server.gateways == Gateways::Usable
        };
        if answering.is_some_and(|server| is_finished(server) || !new.state.is_running) {
            proposal.refusals.push(format!(
                "server {node_id} runs. To replace it, first run `systemctl disable --now \
                 rustchat` on its host"
            ));
        }
        if !new.state.has_settings {
            checks::empty(new, &data, proposal).await?;
            proposal.refusals.append(&mut self.inherited.refusals);
            proposal.warnings.append(&mut self.inherited.warnings);
        } else if answering.is_none() && new.state.installed_version.as_deref() != Some(VERSION) {
            checks::program(new, proposal);
        }
        if self.view.is_upgrading {
            let text = "this may finish an upgrade, from which only an earlier backup leads back";
            proposal.warnings.push(text.to_owned());
        }
        for server in self.view.servers.iter().filter(|server| server.version != VERSION) {
            let text = format!("server {} has version {}", server.node_id, server.version);
            match checks::is_newer(&server.version) {
                true => proposal.refusals.push(format!("{text}: run this with that version")),
                false => proposal.warnings.push(format!("{text}: see `rustchat setup upgrade`")),
            }
        }
        proposal.check()?;
        proposal.warnings.extend(self.name_problems().await);
        let settings = std::slice::from_ref(&self.inherited.settings);
        checks::network(&mut self.hosts, settings, proposal).await
    }

    async fn name_problems(&self) -> Vec<String> {
        let Some(name) = &self.dir.web.name else { return Vec::new() };
        checks::shared_name(name, &self.dir.nodes.nodes).await
    }

    /// The command that tells the cluster of the new host, unless it knows that.
    fn announcement(&self) -> Option<String> {
        let Node { node_id, host, client, peer, .. } = &self.node;
        let verb = match self.view.member(*node_id) {
            Some(member) if member.host == *host => return None,
            Some(_) => "address",
            None => "add",
        };
        Some(format!("member {verb} {node_id} {host} --client {client} --peer {peer}"))
    }

    fn steps(&self) -> Vec<String> {
        let Node { node_id, host, .. } = &self.node;
        let mut steps = Vec::new();
        if self.announcement().is_some() {
            steps.push(format!(
                "List {host} as server {node_id}, in the cluster and in each nodes.conf."
            ));
        }
        if self.hosts[0].state.has_settings {
            steps.push(format!(
                "On {host}, keep the settings, run {VERSION}, and move unusable data aside."
            ));
        } else {
            let Inherited { settings, files, .. } = &self.inherited;
            let setting = |(key, value)| hidden_in(&format!("  {key} = {value}"));
            let mut lines = vec![format!("Install rustchat {VERSION} on {host}, like the others:")];
            lines.extend(settings.iter().map(setting));
            lines.extend(files.keys().map(|path| format!("  {}", path.display())));
            steps.push(lines.join("\n"));
        }
        steps.push("Start it, and wait until it has its part of the history and votes.".to_owned());
        steps
    }

    fn files(&self) -> Result<HostFiles, Failure> {
        let Node { node_id, host, .. } = &self.node;
        let dir = Path::new(CONFIG_DIR);
        let mut files = self.inherited.files.clone();
        let mut keys = server::keys(&self.dir.path, *node_id)?;
        server::mark_as_added(&mut keys);
        files.extend(placed(keys, dir));
        let nodes = nodes_text::with_host(&self.others[0].nodes, *node_id, host)?;
        for (name, text) in [(NODES, nodes), (SETTINGS, server::settings(&self.inherited.settings))]
        {
            // They keep their modes, since they may have a database's password.
            files.entry(dir.join(name)).and_modify(|file| file.bytes = text.into());
        }
        Ok(files)
    }

    async fn execute(&mut self) -> Result<(), Failure> {
        let node_id = self.node.node_id;
        self.dir.save_with_keys(node_id)?;
        if !self.hosts[0].state.has_settings {
            let files = self.files()?;
            let data = self.data();
            self.hosts[0].install(files, data).await?;
        }
        for (host, other) in self.hosts[1..].iter_mut().zip(&self.others) {
            let text = nodes_text::with_host(&other.nodes, node_id, &self.node.host)?;
            if text != other.nodes {
                host.execute(Request::ReplaceNodes(text)).await?;
            }
        }
        if let Some(command) = self.announcement() {
            self.hosts[1].rustchat(&command).await?;
        }
        let new = &mut self.hosts[0];
        // Only a new installation joins by itself.
        if new.state.has_settings && self.view.server(node_id).is_none() {
            new.report("joining")?;
            new.systemctl(&["stop", SERVICE]).await?;
            new.execute(Request::InstallProgram).await?;
            new.execute(Request::Rejoin).await?;
        }
        new.start(self.others.iter().any(|other| other.has_backup_timer)).await?;
        self.promote().await?;
        let is_done = |view: &ClusterView| view.is_ready(node_id) && view.is_settled;
        let goal = "the history has all its copies";
        waiting::until(&mut self.hosts, goal, Deadline::of_copy(node_id), &is_done).await.map(drop)
    }

    /// A replacement gets its predecessor's vote by itself.
    async fn promote(&mut self) -> Result<(), Failure> {
        let node_id = self.node.node_id;
        let votes = |view: &ClusterView| view.server(node_id).is_some_and(|own| own.is_voter);
        let has_joined =
            |view: &ClusterView| view.server(node_id).is_some_and(|own| own.has_joined);
        let deadline = || Deadline::of_copy(node_id);
        let mut joined_at = None;
        let mut last_refusal = String::new();
        while !votes(
            &waiting::until(&mut self.hosts, "it has joined", deadline(), &has_joined).await?,
        ) {
            let joined_at = *joined_at.get_or_insert_with(tokio::time::Instant::now);
            match self.hosts[1].rustchat(&format!("member promote {node_id}")).await {
                Ok(()) => break,
                Err(why) if joined_at.elapsed() > PROMOTION_TIME => return Err(why),
                Err(why) if why.to_string() == last_refusal => {}
                Err(why) => {
                    last_refusal = why.to_string();
                    warn(&last_refusal);
                }
            }
            tokio::time::sleep(PROMOTION_INTERVAL).await;
        }
        Ok(())
    }
}
