//! Finds the leader, which knows the servers with free capacity. Asks the named servers or the
//! network, then the servers that are remembered.

mod cluster_match;
mod servers;
mod stand_in;
#[cfg(test)]
mod tests;

pub(super) use cluster_match::to_choose_from;
pub use stand_in::StandIn;

use super::device::{LastCluster, UsedCluster};
use super::security::Pins;
use super::sites::{Nearest, Sites};
use super::{ClientConfig, ClientError, Finding};
use rustchat_chat::ids::ClusterId;
use rustchat_net::discovery::ask::{AnswerUse, ResponseTimeout, ask, broadcast_addresses};
use rustchat_net::discovery::datagram::{Answer, Asker};
use rustchat_net::security::Security;
use rustchat_net::tls::Fingerprint;
use rustchat_wire::message::{ClusterState, ServerAddress, Status};
use std::collections::BTreeSet;

/// Search options, and what is known about where the cluster is.
#[derive(Clone, Debug, Default)]
pub(super) struct ServerFinder {
    /// Options given by the user.
    pub finding: Finding,
    /// The cluster that the device belongs to.
    pub bound: Option<ClusterId>,
    /// For a new device: the cluster of the user's other devices.
    pub home: Option<ClusterId>,
    /// Name of the cluster `bound` or `home`.
    pub known_name: String,
    /// The client was connected in this process, so no other cluster is acceptable any more.
    pub settled: bool,
    /// The cluster used last, by any device of the user.
    pub last: Option<ClusterId>,
    /// Every cluster for which the user has a device on this machine.
    pub used: Vec<ClusterId>,
    /// Those of them that have replaced the cluster `bound` for another device.
    pub successors: Vec<ClusterId>,
    /// Servers known from earlier processes (`host:port`).
    pub remembered: Vec<String>,
    /// Servers that the cluster has reported in this process.
    pub learned: Vec<String>,
    /// The cluster's servers are at several sites.
    pub far_apart: bool,
    /// The other cluster whose guest the user was last, and its servers.
    pub away: Option<(ClusterId, Vec<String>)>,
    /// While servers of the home cluster answer, the user does not become a guest of another one.
    pub stays_home: bool,
    /// The clusters whose keys are remembered.
    pub pins: Pins,
}

/// The server to connect to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FoundServer {
    pub leader: ServerAddress,
    /// The address that answered, if servers were asked directly.
    pub asked: Option<String>,
    /// The key that the server must prove.
    pub security: Security,
    pub cluster: ClusterId,
    pub name: String,
    /// All servers of the cluster, as far as they are known.
    pub servers: Vec<ServerAddress>,
    /// They are at several sites.
    pub far_apart: bool,
    /// The cluster is not the user's home cluster, so the user would be a guest.
    pub visit: bool,
    /// The cluster replaces the user's cluster, as confirmed by its administrator.
    pub successor: bool,
}

/// A server that answers, but has no leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Survivor {
    /// `host:port`.
    pub address: String,
    /// The key that the server must prove.
    pub security: Security,
    pub status: Status,
}

impl Survivor {
    pub(super) const fn state(&self) -> ClusterState {
        let Status { leader, term, live, voters, .. } = self.status;
        ClusterState { leader, term, live, voters }
    }
}

/// Relation of an answering cluster to the one that the client wants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ClusterMatch {
    /// The expected cluster.
    Meant,
    /// Another cluster with the name, the key or an address of the expected one.
    Instead,
    /// An unrelated cluster.
    Other,
}

/// Why there is no server to connect to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum FindError {
    /// There is no leader or no answer: retry.
    NoLeader(String),
    /// These servers of the expected cluster answer, the most recent state first, but none has a
    /// leader: retry.
    Leaderless(Vec<Survivor>),
    /// The expected cluster does not answer, but another one does in its place: retry.
    Instead(Box<StandIn>),
    /// The user must choose.
    Choose(ClientError),
    /// The server shows another key than the cluster had.
    Changed(ClientError),
}

/// Returns the cluster that answers in place of the known one. `None` if the known cluster answers,
/// if no cluster does, or if the client does not know one yet.
pub async fn stand_in(config: &ClientConfig) -> Option<StandIn> {
    let mut finder = ServerFinder::new(config, None).ok()?;
    finder.bound = Some(finder.home?);
    if let Some(sites) = finder.known_sites()
        && let Nearest::One(server, _) = sites.nearest().await
        && finder.ask_servers([server].into()).await.is_ok()
    {
        return None;
    }
    match finder.find().await {
        Err(FindError::Instead(other)) => Some(*other),
        _ => None,
    }
}

/// Address (`host:port`) of a server for clients.
pub(super) fn address(server: &ServerAddress) -> String {
    server.for_clients()
}

impl ServerFinder {
    /// Loads what is known for a client whose device belongs to `cluster`. `None` means that it
    /// belongs to none yet.
    ///
    /// # Errors
    /// The remembered keys cannot be read.
    pub(super) fn new(
        config: &ClientConfig,
        cluster: Option<ClusterId>,
    ) -> Result<Self, ClientError> {
        let state = config.state_dir.as_deref();
        let user = &config.account.name;
        let used = state.map(|dir| UsedCluster::all(dir, user)).unwrap_or_default();
        let last_used = state.and_then(|dir| LastCluster::load(dir, user)).unwrap_or_default();
        let finding = config.finding.clone();
        let named = finding.home.as_deref().or(finding.cluster.as_deref());
        let own = match cluster {
            Some(cluster) => used.iter().find(|used| used.cluster == cluster),
            None => UsedCluster::home(&used).filter(|home| named.is_none_or(|name| home.is(name))),
        };
        let last = ClusterId::parse(&last_used.cluster);
        let home = own.map(|own| own.cluster);
        let remembered = match own {
            Some(own) if !own.servers.is_empty() => own.servers.clone(),
            // These are servers of the cluster used last, which may be another one.
            _ if home.is_none() || home == last => last_used.servers,
            _ => Vec::new(),
        };
        let successors = used.iter().filter(|used| cluster.is_some_and(|own| used.replaces(own)));
        Ok(Self {
            successors: successors.map(|used| used.cluster).collect(),
            finding,
            bound: cluster,
            home,
            known_name: own.map_or(last_used.name, |own| own.name.clone()),
            settled: false,
            last,
            used: used.iter().map(|used| used.cluster).collect(),
            remembered,
            learned: Vec::new(),
            far_apart: used.iter().any(|used| Some(used.cluster) == home && used.far_apart),
            away: None,
            stays_home: false,
            pins: Pins::load(state)?,
        })
    }

    /// Finds the leader of the user's home cluster, or else of another cluster where they may be a
    /// guest. If the user named a server or a cluster, only that one is searched for.
    ///
    /// # Errors
    /// See [`FindError`].
    pub(super) async fn find(self) -> Result<FoundServer, FindError> {
        let Some(home) = self.finding.home.clone() else { return self.find_one().await };
        let finding = &self.finding;
        let elsewhere = finding.cluster.as_ref().is_some_and(|name| *name != home);
        let named = finding.cluster.is_none() && !finding.servers.is_empty();
        if named || elsewhere {
            return self.any_cluster().find_one().await.map(|found| self.as_guest(found, &home));
        }
        match self.home_only(&home).find_one().await {
            Err(lost @ FindError::Leaderless(_)) if self.stays_home => Err(lost),
            Err(lost @ (FindError::NoLeader(_) | FindError::Leaderless(_)))
                if finding.servers.is_empty() && finding.cluster.is_none() =>
            {
                let found = self.any_cluster().find_one().await;
                found.map(|f| self.as_guest(f, &home)).map_err(|_| lost)
            }
            found => found,
        }
    }

    /// The remembered servers, if they are far apart and the user has named no others. The client
    /// then needs no search, which might ask a far one.
    pub(super) fn known_sites(&self) -> Option<Sites> {
        let Finding { servers, cluster, home, from, .. } = &self.finding;
        let is_guest = home.is_some() && cluster.is_some() && home != cluster;
        let are_meant = servers.iter().all(|server| self.remembered.contains(server));
        if !self.far_apart || self.bound.is_none() || is_guest || !are_meant {
            return None;
        }
        Some(Sites { servers: self.remembered.clone(), from: *from, security: self.security() })
    }

    /// Extends later searches to the `reported` servers, and to the remembered ones if the user has
    /// named one of those. Returns false if they were all asked already.
    pub(super) fn widen(&mut self, reported: impl Iterator<Item = String>) -> bool {
        let named = &self.finding.servers;
        let asked = if named.is_empty() { &self.remembered } else { named };
        let is_remembered = named.iter().any(|server| self.remembered.contains(server));
        let remembered = if is_remembered { self.remembered.clone() } else { Default::default() };
        let is_new = |server: &String| !asked.contains(server) && !self.learned.contains(server);
        let new: BTreeSet<String> = reported.chain(remembered).filter(is_new).collect();
        let is_wider = !new.is_empty();
        self.learned.extend(new);
        is_wider
    }

    /// A copy that searches only for the home cluster.
    fn home_only(&self, home: &str) -> Self {
        let cluster = Some(home.to_owned());
        Self { finding: Finding { cluster, ..self.finding.clone() }, ..self.clone() }
    }

    /// A copy that accepts any cluster. What is remembered about the home cluster does not apply
    /// there.
    fn any_cluster(&self) -> Self {
        let (last, learned) = self.away.clone().unzip();
        Self {
            finding: self.finding.clone(),
            bound: None,
            last,
            learned: learned.unwrap_or_default(),
            pins: self.pins.clone(),
            ..Self::default()
        }
    }

    fn as_guest(&self, found: FoundServer, home: &str) -> FoundServer {
        let own = Some(found.cluster) == self.bound || found.name == home;
        FoundServer { visit: !own, ..found }
    }

    /// Checks that a server which claims to belong to `cluster` has that cluster's key.
    ///
    /// # Errors
    /// The key differs from the remembered one, or there is none.
    pub(super) fn check_key(
        &self,
        server: &str,
        cluster: ClusterId,
        name: &str,
        key: Option<Fingerprint>,
    ) -> Result<(), ClientError> {
        let given = self.finding.security.expected;
        // A key given by the user overrides a pin that matches only by name, but not a pin for the
        // same cluster ID.
        let compared = given.is_some() && given == key && self.pins.of(cluster).is_none();
        let expected = if compared { None } else { self.pins.instead_of(cluster, name, key) };
        match (expected, key) {
            (None, _) => Ok(()),
            (Some(expected), Some(found)) => {
                Err(ClientError::KeyChanged { server: server.to_owned(), expected, found })
            }
            (Some(expected), None) => Err(ClientError::NoKey { name: name.to_owned(), expected }),
        }
    }

    async fn find_one(self) -> Result<FoundServer, FindError> {
        let named = &self.finding.servers;
        if !named.is_empty() {
            return self.ask_servers(named.iter().chain(&self.learned).cloned().collect()).await;
        }
        let answers = self.ask_network().await?;
        let silent = match self.choose(&answers) {
            Ok(answer) => return Ok(self.found(answer)),
            Err(FindError::NoLeader(why)) => why,
            Err(lost) => return Err(lost),
        };
        // Clusters that answer in place of the known one may be its successor.
        let instead = answers.iter().filter(|a| self.classify_answer(a) == ClusterMatch::Instead);
        let instead = instead.map(|answer| address(&answer.leader));
        let servers = self.learned.iter().chain(&self.remembered).cloned().chain(instead);
        match servers.collect::<BTreeSet<_>>() {
            none if none.is_empty() => Err(FindError::NoLeader(silent)),
            servers => match self.ask_servers(servers).await {
                // The answers from the network explain more than the silence of an old address.
                Err(FindError::NoLeader(_)) if !answers.is_empty() => {
                    Err(FindError::NoLeader(silent))
                }
                found => found,
            },
        }
    }

    fn found(&self, answer: &Answer) -> FoundServer {
        FoundServer {
            leader: answer.leader.clone(),
            asked: None,
            // The server must have the key that signed the answer.
            security: self.security().expecting(answer.signer),
            cluster: answer.cluster,
            name: answer.cluster_name.clone(),
            servers: answer.members.clone(),
            far_apart: answer.far_apart,
            visit: false,
            successor: false,
        }
    }

    /// The key that every server must prove: the one given by the user, or that of the device's
    /// cluster.
    fn security(&self) -> Security {
        let given = self.finding.security;
        let bound = self.bound.and_then(|bound| self.pins.of(bound));
        Security { expected: given.expected.or(bound), ..given }
    }

    async fn ask_network(&self) -> Result<Vec<Answer>, FindError> {
        let failed =
            |why: std::io::Error| FindError::NoLeader(format!("cannot search the network: {why}"));
        let targets = match self.finding.ask.as_slice() {
            [] => broadcast_addresses(self.finding.discovery_port).map_err(failed)?,
            given => given.to_vec(),
        };
        let judge = |a: &Answer| match (self.is_credible(a), self.is_known(a)) {
            (false, _) => AnswerUse::Ignore,
            (true, true) if self.is_unambiguous(a) => AnswerUse::Take,
            (true, _) => AnswerUse::Keep,
        };
        ask(&targets, Asker::Client, ResponseTimeout::default(), judge).await.map_err(failed)
    }

    /// True if the answer is signed by the cluster that it claims, as far as its key is known.
    fn is_credible(&self, answer: &Answer) -> bool {
        let security = self.security();
        let Some(signer) = answer.signer else { return security.plain };
        match security.expected {
            _ if security.plain => true,
            Some(key) => key == signer,
            None => self.conflict(answer.cluster, &answer.cluster_name, Some(signer)).is_none(),
        }
    }

    /// Returns the remembered key of this cluster if `key` is a different one.
    fn conflict(
        &self,
        cluster: ClusterId,
        name: &str,
        key: Option<Fingerprint>,
    ) -> Option<Fingerprint> {
        self.pins.instead_of(cluster, name, key)
    }

    /// True if the answer cannot come from an impostor, so that the search can stop.
    fn is_known(&self, answer: &Answer) -> bool {
        let security = self.security();
        security.plain || security.expected.is_some() || self.pins.of(answer.cluster).is_some()
    }
}
