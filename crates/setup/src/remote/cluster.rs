//! The hosts of an existing cluster. The cluster directory may be an old copy, so the list of hosts
//! comes from the servers.

use super::host::Host;
use super::latest::Known;
use super::program::Program;
use super::proposal::Proposal;
use super::{backup_key, checks};
use crate::args::RemoteArgs;
use crate::configuration::Installation;
use crate::directory::ClusterDirectory;
use crate::nodes_text;
use crate::protocol::{ClusterView, Request, ServerView};
use futures::future::join_all;
use rustchat_backup::recovery::plan::Plan;
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::Node;
use rustchat_cli_core::connection::lineage::Lineage;
use rustchat_cli_core::connection::ssh::SshLogin;
use rustchat_cli_core::console::output::print_lines;
use rustchat_cli_core::outcome::{Failure, Kind};

/// A server, and the host that it is to have from now on.
pub(super) type Move = (NodeId, String);

pub(super) struct Cluster {
    pub dir: ClusterDirectory,
    /// The listed hosts that answer.
    pub hosts: Vec<Host>,
    /// The other listed hosts, each with the reason.
    pub absent: Vec<(Node, Failure)>,
    /// The cluster before any change.
    pub view: ClusterView,
    /// `None` unless this directory has recovered or restored the cluster.
    pub lineage: Option<Lineage>,
    login: SshLogin,
    programs: Vec<Program>,
}

impl Cluster {
    /// Connects to all hosts, and updates `dir` in memory.
    pub(super) async fn connect(
        dir: ClusterDirectory,
        args: &RemoteArgs,
        moves: &[Move],
    ) -> Result<Self, Failure> {
        let login = args.login(&dir.path)?;
        let programs = Program::read_all(&args.program)?;
        let view = ClusterView::default();
        let lineage = Lineage::read(&dir.path, &dir.nodes)?;
        let mut cluster =
            Self { dir, hosts: Vec::new(), absent: Vec::new(), view, lineage, login, programs };
        cluster.update(moves).await?;
        Ok(cluster)
    }

    /// Applies the moves, and connects to the hosts that are new.
    pub(super) async fn update(&mut self, moves: &[Move]) -> Result<(), Failure> {
        let listed = self.dir.nodes.nodes.clone();
        // The hosts that are learned in one round may know of a later change.
        for _ in 0..3 {
            // A move may conflict with an outdated list, and not with the current one.
            let moved = nodes_text::with_hosts(&self.dir.text, moves);
            self.dir.set_text(moved.unwrap_or_else(|_| self.dir.text.clone()))?;
            if !self.connect_to_listed().await? {
                break;
            }
            self.learn().await?;
        }
        self.dir.set_text(nodes_text::with_hosts(&self.dir.text, moves)?)?;
        self.connect_to_listed().await?;
        let nodes = &self.dir.nodes.nodes;
        self.hosts.retain(|host| nodes.contains(&host.node));
        self.absent.retain(|(node, _)| nodes.contains(node));
        self.hosts.sort_by_key(|host| host.node.node_id);
        let is_learned = |node: &&Node| {
            !listed.iter().any(|old| is_same(old, node))
                && !moves.iter().any(|(node_id, _)| *node_id == node.node_id)
        };
        for Node { node_id, host, .. } in nodes.iter().filter(is_learned) {
            print_lines(&format!(
                "This directory was out of date: server {node_id} is on {host}."
            ))?;
        }
        Ok(())
    }

    /// Returns whether it has tried a host.
    async fn connect_to_listed(&mut self) -> Result<bool, Failure> {
        let key = self.dir.cluster_key()?;
        let mut has_tried = false;
        for node in &self.dir.nodes.nodes {
            let connected = self.hosts.iter_mut().map(|host| &mut host.node);
            let mut tried = connected.chain(self.absent.iter_mut().map(|(node, _)| node));
            if let Some(tried) = tried.find(|tried| is_same(tried, node)) {
                *tried = node.clone();
                continue;
            }
            has_tried = true;
            let connect = async {
                let mut host = Host::connect(node, &self.login, &self.programs).await?;
                host.read_installation(&key).await.map(|()| host)
            };
            match connect.await {
                Ok(host) => self.hosts.push(host),
                Err(why) => self.absent.push((node.clone(), why)),
            }
        }
        Ok(has_tried)
    }

    /// Takes the list of servers from the newest `nodes.conf`, and their hosts from the leader. A
    /// replaced host may have come back, with an old list and an old view.
    async fn learn(&mut self) -> Result<(), Failure> {
        let installed = self.hosts.iter_mut().filter(|host| host.installation.is_some());
        let surveys = join_all(installed.map(Host::survey)).await;
        let mut views: Vec<_> = surveys.into_iter().flatten().collect();
        let all = self.installations();
        let Some(newest) = all.iter().max_by_key(|it| it.nodes_modified_s) else { return Ok(()) };
        let id = nodes_text::parse(&newest.nodes)?.cluster_id.map(hex::encode);
        views.retain(|view| id.is_none() || view.cluster.is_none() || view.cluster == id);
        views.retain(|view| !self.is_superseded(view));
        let rank =
            |view: &ClusterView| (view.generation, view.leader.is_some(), view.servers.len());
        self.view = views.into_iter().max_by_key(rank).unwrap_or_default();

        let is_member = |it: &&Installation| {
            self.view.member(it.node_id).is_some_and(|member| member.host == it.host)
        };
        let saved = self.dir.saved.servers.iter().map(|it| it.nodes_modified_s).max();
        let source = match self.view.leader {
            Some(_) => all.iter().filter(is_member).max_by_key(|it| it.nodes_modified_s),
            None => Some(newest).filter(|newest| Some(newest.nodes_modified_s) >= saved),
        };
        if let Some(source) = source {
            self.dir.learn(source)?;
        }
        self.lineage.take_if(|lineage| !lineage.is_of(&self.dir.nodes));
        let joined = self.view.servers.iter().filter(|it| it.has_joined && it.has_leader);
        for node_id in joined.map(|it| it.node_id).collect::<Vec<_>>() {
            self.note_joined(node_id);
        }
        let members = self.view.members.iter().map(|member| member.node_id);
        let hosts = members.filter_map(|id| Some((id, self.view.member(id)?.host.clone())));
        self.dir.set_text(nodes_text::with_hosts(&self.dir.text, &hosts.collect::<Vec<_>>())?)
    }

    /// Whether this is the view of servers that a recovery or restore has left behind.
    fn is_superseded(&self, view: &ClusterView) -> bool {
        let Some(lineage) = &self.lineage else { return false };
        let is_left_behind = |server: &ServerView| {
            self.dir.node(server.node_id).is_ok_and(|node| lineage.left_behind.contains(&node.host))
        };
        match view.cluster.as_ref() == Some(&lineage.cluster_id) {
            true => view.generation < lineage.generation,
            // Otherwise another copy of the directory has restored the cluster since.
            false => view.servers.iter().all(is_left_behind),
        }
    }

    /// Forgets the view if a stopped server has data of a later generation. This reads that data.
    pub(super) async fn check_stopped_servers(&mut self) {
        let is_stopped = |host: &&mut Host| host.installation.is_some() && !host.state.is_running;
        for host in self.hosts.iter_mut().filter(is_stopped) {
            let is_later = |plan: Plan| {
                Some(plan.cluster) == self.view.cluster && plan.generation > self.view.generation
            };
            if self.view.leader.is_some() && host.ask(Request::Plan).await.is_ok_and(is_later) {
                self.view = ClusterView::default();
            }
        }
    }

    /// Whether the host's server is from before a recovery or restore.
    pub(super) fn is_left_behind(&self, host: &Host) -> bool {
        let Some(installation) = &host.installation else { return false };
        let own_id = nodes_text::parse(&installation.nodes).ok().and_then(|nodes| nodes.cluster_id);
        let is_recorded =
            self.lineage.as_ref().is_some_and(|it| it.left_behind.contains(&host.node.host));
        let has_old_id = own_id.is_some() && own_id != self.dir.nodes.cluster_id;
        self.view.server(host.node.node_id).is_none() && (is_recorded || has_old_id)
    }

    /// The running servers that are left behind. They would mislead users and servers that join.
    pub(super) fn old_servers(&self) -> Vec<NodeId> {
        let old =
            self.hosts.iter().filter(|host| host.state.is_running && self.is_left_behind(host));
        old.map(|host| host.node.node_id).collect()
    }

    /// Records that the cluster continues on this server alone.
    pub(super) fn note_lineage(
        &mut self,
        cluster_id: &str,
        generation: u64,
        first: NodeId,
    ) -> Result<(), Failure> {
        let others = self.dir.nodes.nodes.iter().filter(|node| node.node_id != first);
        let left_behind = others.map(|node| node.host.clone()).collect();
        let lineage = Lineage { cluster_id: cluster_id.to_owned(), generation, left_behind };
        self.lineage.insert(lineage).save(&self.dir.path)
    }

    pub(super) fn note_joined(&mut self, node_id: NodeId) {
        if let (Some(lineage), Ok(node)) = (&mut self.lineage, self.dir.node(node_id)) {
            lineage.left_behind.remove(&node.host);
        }
    }

    /// Whether the cluster has this server, and not only a command's options.
    pub(super) fn is_known(&self, node_id: NodeId) -> bool {
        let installations = self.installations();
        let texts = installations.iter().chain(&self.dir.saved.servers).map(|it| &it.nodes);
        let lists = texts.filter_map(|text| nodes_text::parse(text).ok());
        self.view.member(node_id).is_some()
            || lists
                .chain([self.dir.saved_nodes.clone()])
                .flat_map(|it| it.nodes)
                .any(|it| it.node_id == node_id)
    }

    pub(super) fn installations(&self) -> Vec<Installation> {
        self.hosts.iter().filter_map(|host| host.installation.clone()).collect()
    }

    pub(super) fn host(&mut self, node_id: NodeId) -> Result<&mut Host, Failure> {
        self.dir.node(node_id)?;
        let why = self.absent.iter().find(|(node, _)| node.node_id == node_id);
        self.hosts.iter_mut().find(|host| host.node.node_id == node_id).ok_or_else(|| {
            why.map_or(Failure::text(Kind::Bug, "no such host"), |(_, why)| {
                Failure::text(why.kind, why)
            })
        })
    }

    /// Moves the selected hosts to the front, and returns them.
    pub(super) fn front(&mut self, is_selected: impl Fn(&Host) -> bool) -> &mut [Host] {
        self.hosts.sort_by_key(|host| !is_selected(host));
        let count = self.hosts.iter().filter(|host| is_selected(host)).count();
        &mut self.hosts[..count]
    }

    /// The IDs of the given servers, else of all members. Fails unless each has a server that can
    /// be reached.
    pub(super) fn select(
        &mut self,
        given: &[NodeId],
        proposal: &mut Proposal,
    ) -> Result<Vec<NodeId>, Failure> {
        let selected = if given.is_empty() { self.members(proposal) } else { given.to_vec() };
        let key = self.dir.cluster_key()?;
        let is_lost = self.installations().is_empty();
        for &node_id in &selected {
            let host = self.host(node_id).map_err(|why| match why.kind {
                Kind::Again if is_lost => Failure::text(why.kind, format!("{why}\n{MOVED_ADVICE}")),
                _ => why,
            })?;
            checks::identity(host, Some(&key), proposal);
            if !host.state.has_settings {
                let advice = format!("run `rustchat setup replace {node_id}`");
                proposal.refusals.push(format!("{} has no server: {advice}", host.node.host));
            }
        }
        proposal.check().map(|()| selected)
    }

    /// The listed servers that are members, or all of them if no leader can tell.
    fn members(&self, proposal: &mut Proposal) -> Vec<NodeId> {
        let mut members = Vec::new();
        for Node { node_id, host, .. } in &self.dir.nodes.nodes {
            if self.view.leader.is_none() || self.view.member(*node_id).is_some() {
                members.push(*node_id);
            } else {
                proposal.warnings.push(format!("{host} is skipped: server {node_id} is no member"));
            }
        }
        members
    }

    /// Rejects hosts that have another server. A host that answers and cannot be used, for example
    /// because of a password, must not count as lost either.
    pub(super) fn check_identities(&self, proposal: &mut Proposal) -> Result<(), Failure> {
        if let Some((_, why)) = self.absent.iter().find(|(_, why)| why.kind != Kind::Again) {
            return Err(Failure::text(why.kind, why));
        }
        let key = self.dir.cluster_key()?;
        self.hosts.iter().for_each(|host| checks::identity(host, Some(&key), proposal));
        proposal.check()
    }

    /// Warns if a restore with this directory's key would fail.
    pub(super) fn check_backup_key(&self, proposal: &mut Proposal) {
        let own = backup_key::public_keys(&self.dir.path);
        let is_unreadable = |installation: &Installation| {
            let recipients = backup_key::recipients_of(installation);
            !recipients.is_empty() && !recipients.iter().any(|it| own.contains(it))
        };
        if self.installations().iter().any(is_unreadable) {
            proposal.warnings.push(format!(
                "this directory has no {} that decrypts the nightly backups. If nobody has that \
                 key, run `rustchat setup set --new-backup-key`",
                backup_key::FILE
            ));
        }
    }

    /// Stores the hosts and their current configuration in the cluster directory.
    pub(super) async fn save(&mut self) -> Result<(), Failure> {
        let key = self.dir.cluster_key()?;
        for host in self.hosts.iter_mut().filter(|host| host.state.has_settings) {
            host.read_installation(&key).await?;
        }
        self.login.save(&self.dir.path)?;
        self.lineage.iter().try_for_each(|lineage| lineage.save(&self.dir.path))?;
        let known = Known { current: self.installations(), saved: self.dir.saved.servers.clone() };
        self.dir.save(known.all())
    }
}

const MOVED_ADVICE: &str =
    "If the servers have moved to other hosts, run `rustchat setup connect HOST` with one of them.";

fn is_same(one: &Node, other: &Node) -> bool {
    one.node_id == other.node_id && one.host == other.host
}
