//! Discovery of other clusters, without I/O: which addresses the leader checks, and which of
//! its findings enter the log. Unchanged clusters are logged rarely, and the load that unknown
//! clusters can cause is bounded.

use super::announcement::is_address;
use rustchat_chat::command::{Command, ObserveCluster, TrustCluster};
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use rustchat_chat::links::{Link, LinkNumber, Trust};
use rustchat_net::tls::Fingerprint;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// A snapshot of this cluster's identity and links.
#[derive(Clone, Debug, Default)]
pub struct LocalView {
    /// Its current ID and the former ones.
    pub ids: Vec<ClusterId>,
    pub name: String,
    /// The fingerprint of its authority.
    pub key: [u8; 32],
    /// The other clusters that it knows.
    pub links: Vec<Link>,
    /// Links that this node cannot reach.
    pub down: BTreeSet<LinkNumber>,
    /// Its clock, in milliseconds of UNIX time.
    pub now_ms: u64,
}

/// An address to check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Probe {
    pub address: String,
    /// The cluster that must be there; `None`: any cluster.
    pub expected: Option<(ClusterId, Fingerprint)>,
    /// There is no connection to that cluster now.
    pub urgent: bool,
}

/// Another cluster that was discovered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Announcement {
    /// As it announces itself.
    pub cluster: ObserveCluster,
    /// Whether its leader answered a discovery question. Otherwise its address was checked.
    pub by_answer: bool,
    /// Its other servers.
    pub others: Vec<String>,
}

#[derive(Debug)]
struct LastProbe {
    at: Instant,
    /// A cluster answered.
    found: bool,
}

/// Decides about discovery.
#[derive(Debug)]
pub struct ClusterDiscovery {
    /// `host:port` of other clusters, from the settings.
    configured: Vec<String>,
    /// New clusters are trusted.
    trust_new: bool,
    begun: Instant,
    /// By address.
    probed: BTreeMap<String, LastProbe>,
    /// Other servers of trusted clusters, as last announced.
    others: BTreeMap<ClusterId, Vec<String>>,
    /// The position at which the next round of checks begins.
    turn: usize,
}

impl ClusterDiscovery {
    pub fn new(configured: Vec<String>, trust_new: bool, now: Instant) -> Self {
        Self {
            configured,
            trust_new,
            begun: now,
            probed: BTreeMap::new(),
            others: BTreeMap::new(),
            turn: 0,
        }
    }

    /// This node has become the leader. It keeps the servers that it has learned as a follower.
    pub fn on_elected(&mut self, now: Instant) {
        self.begun = now;
        self.probed.clear();
    }

    /// The addresses that a follower checks now. It only learns the servers of trusted clusters,
    /// since the log has one address of each, which may be gone by the time it leads.
    pub fn probes_of_follower(&mut self, view: &LocalView, now: Instant) -> Vec<Probe> {
        let open = view.links.iter().filter(|link| link.is_open() && !link.address.is_empty());
        let probes = open.map(|link| Probe {
            address: link.address.clone(),
            expected: Some((link.cluster, Fingerprint::from(link.key))),
            urgent: false,
        });
        self.due_of(probes.collect(), now)
    }

    /// The addresses that the leader checks now: configured ones, and those of trusted clusters
    /// that cannot be reached, have been silent for a while or have not announced their servers. No
    /// other address is ever connected to.
    pub fn probes(&mut self, view: &LocalView, now: Instant) -> Vec<Probe> {
        let mut probes: Vec<Probe> = Vec::new();
        for link in view.links.iter().filter(|link| link.is_open()) {
            let urgent = view.down.contains(&link.number);
            let is_current = !urgent
                && !is_older(view, link, limits::ANNOUNCEMENT_REFRESH)
                // Learn its other servers while the known one still answers.
                && self.others.contains_key(&link.cluster);
            if is_current {
                continue;
            }
            let expected = Some((link.cluster, Fingerprint::from(link.key)));
            let others = self.others.get(&link.cluster).into_iter().flatten();
            // The other servers are checked only if the known one is gone.
            let gone = self.is_unreachable(&link.address);
            let others = others.filter(|address| gone && **address != link.address);
            let all = std::iter::once(&link.address).filter(|a| !a.is_empty()).chain(others);
            probes.extend(all.map(|address| Probe { address: address.clone(), expected, urgent }));
        }
        let configured = self.configured.iter();
        probes.extend(configured.map(|address| Probe {
            address: address.clone(),
            expected: None,
            urgent: false,
        }));
        self.due_of(probes, now)
    }

    fn due_of(&mut self, mut probes: Vec<Probe>, now: Instant) -> Vec<Probe> {
        let addresses: BTreeSet<&String> = probes.iter().map(|probe| &probe.address).collect();
        self.probed.retain(|address, _| addresses.contains(address));
        probes.retain(|probe| self.is_due(probe, now));
        let mut asked = BTreeSet::new();
        probes.retain(|probe| asked.insert(probe.address.clone()));
        if !probes.is_empty() {
            let at = self.turn % probes.len();
            probes.rotate_left(at);
        }
        probes.truncate(limits::PROBES_AT_ONCE);
        self.turn = self.turn.wrapping_add(probes.len());
        probes
    }

    /// Records the result of a check.
    pub fn on_probe(&mut self, probe: &Probe, found: bool, now: Instant) {
        self.probed.insert(probe.address.clone(), LastProbe { at: now, found });
    }

    fn is_due(&self, probe: &Probe, now: Instant) -> bool {
        let Some(last) = self.probed.get(&probe.address) else { return true };
        let rests = last.found && !probe.urgent;
        let pause = if rests { limits::PROBE_INTERVAL } else { limits::DISCOVERY_INTERVAL };
        now.saturating_duration_since(last.at) >= pause
    }

    /// Whether nobody answered when this address was last checked.
    fn is_unreachable(&self, address: &str) -> bool {
        self.probed.get(address).is_some_and(|last| !last.found)
    }

    /// The commands to propose after a round that discovered these clusters.
    pub fn on_round(
        &mut self,
        mut view: LocalView,
        announcements: Vec<Announcement>,
        now: Instant,
    ) -> Vec<Command> {
        let mut commands = Vec::new();
        let mut untrusted = 0;
        for mut announcement in announcements {
            if view.ids.contains(&announcement.cluster.cluster)
                || announcement.cluster.key == view.key
            {
                continue;
            }
            let id = announcement.cluster.cluster;
            let at = view.links.iter().position(|link| link.cluster == id);
            let row = at.and_then(|at| view.links.get(at));
            if row.is_some_and(|row| row.key != announcement.cluster.key) {
                // Another cluster uses the same ID.
                continue;
            }
            let is_open = row.is_some_and(Link::is_open);
            if is_open {
                let mut others = std::mem::take(&mut announcement.others);
                others.retain(|address| is_address(address));
                others.truncate(limits::LINK_SERVERS);
                self.others.insert(id, others);
            }
            if !self.should_log(&view, row, &mut announcement) {
                continue;
            }
            untrusted += usize::from(!is_open);
            let has_capacity = row.is_some() || view.links.len() < limits::LINKS;
            if !has_capacity || (!is_open && untrusted > limits::ANNOUNCEMENTS_PER_ROUND) {
                continue;
            }
            update_view(&mut view, at, &announcement.cluster);
            commands.push(Command::ObserveCluster(announcement.cluster));
        }
        let trusted: BTreeSet<_> =
            view.links.iter().filter(|l| l.is_open()).map(|l| l.cluster).collect();
        self.others.retain(|cluster, _| trusted.contains(cluster));
        if self.trust_new {
            commands.extend(trust_new(&mut view));
        }
        // A new leader may not have heard from all clusters yet.
        if now.saturating_duration_since(self.begun) >= limits::ANNOUNCEMENT_REFRESH {
            commands.extend(forget(&view));
        }
        commands
    }

    /// Whether the announcement should be logged. The result of a check keeps the cluster's known
    /// address, unless that is unreachable.
    fn should_log(
        &self,
        view: &LocalView,
        row: Option<&Link>,
        announcement: &mut Announcement,
    ) -> bool {
        let Some(row) = row else { return true };
        let observed = &mut announcement.cluster;
        if !announcement.by_answer && !self.is_unreachable(&row.address) && !row.address.is_empty()
        {
            observed.address.clone_from(&row.address);
        }
        observed.address != row.address
            || observed.name != row.name
            || is_older(view, row, limits::ANNOUNCEMENT_REFRESH)
    }
}

fn is_older(view: &LocalView, link: &Link, age: Duration) -> bool {
    u128::from(view.now_ms.saturating_sub(link.heard_ms)) >= age.as_millis()
}

/// Updates the local view as applying the command will update the state.
fn update_view(view: &mut LocalView, at: Option<usize>, observed: &ObserveCluster) {
    let heard_ms = view.now_ms;
    if let Some(row) = at.and_then(|at| view.links.get_mut(at)) {
        row.address.clone_from(&observed.address);
        row.name.clone_from(&observed.name);
        row.heard_ms = heard_ms;
        return;
    }
    view.links.push(Link {
        cluster: observed.cluster,
        name: observed.name.clone(),
        key: observed.key,
        address: observed.address.clone(),
        heard_ms,
        ..Link::default()
    });
}

/// Trusts every new cluster, under its own name, unless that is taken. Skips a cluster whose key is
/// already known under another ID: an administrator must decide about it.
fn trust_new(view: &mut LocalView) -> Vec<Command> {
    let mut commands = Vec::new();
    for at in 0..view.links.len() {
        let Some(link) = view.links.get(at).filter(|link| link.trust == Trust::Seen) else {
            continue;
        };
        let mut others = view.links.iter().filter(|other| other.cluster != link.cluster);
        let taken = others.any(|other| other.alias == link.name || other.key == link.key);
        if taken || link.name == view.name || !Link::is_alias(&link.name) {
            continue;
        }
        let Link { cluster, key, name, .. } = link.clone();
        commands.push(Command::Trust(TrustCluster { cluster, key, alias: name.clone() }));
        if let Some(link) = view.links.get_mut(at) {
            link.trust = Trust::Trusted;
            link.alias = name;
        }
    }
    commands
}

/// Forgets clusters that were only discovered and have been silent for long.
fn forget(view: &LocalView) -> impl Iterator<Item = Command> {
    let silent = view
        .links
        .iter()
        .filter(|link| link.trust == Trust::Seen && is_older(view, link, limits::LINK_FORGET));
    silent.map(|l| Command::Forget { cluster: l.cluster, heard_ms: l.heard_ms })
}

#[cfg(test)]
mod tests;
