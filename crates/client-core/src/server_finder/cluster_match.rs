//! Decides which cluster a client means. A client stays with the cluster that it knows. Another one
//! in its place, whether restored, newly created or renamed, must be confirmed by its administrator
//! or by the user.

use super::{ClusterMatch, FindError, FoundServer, ServerFinder, StandIn, address};
use crate::ClientError;
use rustchat_chat::ids::ClusterId;
use rustchat_chat::text::printable;
use rustchat_net::discovery::datagram::Answer;
use rustchat_net::tls::Fingerprint;
use rustchat_wire::message::{ServerAddress, ServerFeatures, Welcome};
use std::collections::BTreeSet;

impl ServerFinder {
    /// The cluster that the client knows, if any.
    pub(super) fn own_cluster(&self) -> Option<ClusterId> {
        self.bound.or(self.home)
    }

    /// The cluster that the user named by its ID, if any.
    fn named_id(&self) -> Option<ClusterId> {
        self.finding.cluster.as_deref().and_then(ClusterId::parse)
    }

    /// Classifies a cluster by what the server at `server` reports.
    pub(super) fn classify(
        &self,
        cluster: ClusterId,
        name: &str,
        key: Option<Fingerprint>,
        server: &str,
    ) -> ClusterMatch {
        let named = self.finding.cluster.as_deref();
        // A cluster without an ID is not initialized yet. The hello says which cluster the client
        // wants.
        if Some(cluster) == self.own_cluster() || cluster == ClusterId::default() {
            return ClusterMatch::Meant;
        }
        // This device has yet to follow the user's others, even if the user names the new cluster.
        if self.successors.contains(&cluster) && self.named_id().is_none_or(|id| id == cluster) {
            return ClusterMatch::Instead;
        }
        if let Some(id) = self.named_id() {
            return if id == cluster { ClusterMatch::Meant } else { ClusterMatch::Other };
        }
        let Some(own_cluster) = self.own_cluster() else {
            let fits = named.is_none_or(|named| named == name);
            return if fits { ClusterMatch::Meant } else { ClusterMatch::Other };
        };
        let at_home = || self.learned.iter().chain(&self.remembered).any(|own| own == server);
        let related = name == self.known_name
            || (key.is_some() && key == self.pins.of(own_cluster))
            || (key.is_none() && at_home());
        let by_server = !self.finding.servers.is_empty() && !self.settled;
        match related {
            // The user has used this cluster before.
            true if by_server && self.used.contains(&cluster) => ClusterMatch::Meant,
            true => ClusterMatch::Instead,
            false if by_server && named.is_none_or(|named| named == name) => ClusterMatch::Meant,
            false => ClusterMatch::Other,
        }
    }

    pub(super) fn classify_answer(&self, answer: &Answer) -> ClusterMatch {
        let cluster = answer.cluster;
        let name = &answer.cluster_name;
        self.classify(cluster, name, answer.signer, &address(&answer.leader))
    }

    /// True if the search can stop, because this cluster is the known one or was used last.
    pub(super) fn is_unambiguous(&self, answer: &Answer) -> bool {
        let named = self.finding.cluster.as_ref();
        let last = if named.is_none() { self.last } else { None };
        match self.own_cluster().or(self.named_id()).or(last) {
            Some(expected) => expected == answer.cluster,
            None => named == Some(&answer.cluster_name) && self.pins.of(answer.cluster).is_some(),
        }
    }

    /// Returns the answer of the expected cluster.
    pub(super) fn choose<'a>(&self, answers: &'a [Answer]) -> Result<&'a Answer, FindError> {
        let mut meant: Vec<_> =
            answers.iter().filter(|a| self.classify_answer(a) == ClusterMatch::Meant).collect();
        if meant.iter().any(|a| self.is_unambiguous(a)) {
            meant.retain(|a| self.is_unambiguous(a));
        } else if self.finding.cluster.is_some() && meant.iter().any(|a| self.is_known(a)) {
            meant.retain(|a| self.is_known(a));
        }
        let clusters: BTreeSet<_> = meant.iter().map(|a| (a.cluster, a.signer)).collect();
        if clusters.len() > 1 {
            return Err(several(&meant));
        }
        // The latest generation wins, then the newest answer: servers that a recovery left behind
        // may still believe that one of them leads.
        if let Some(meant) = meant.into_iter().max_by_key(|a| a.generation) {
            return Ok(meant);
        }
        let others: BTreeSet<_> = answers.iter().map(|a| printable(&a.cluster_name)).collect();
        let others = others.into_iter().collect::<Vec<_>>().join(", ");
        let expected = self.finding.cluster.as_deref().unwrap_or(&self.known_name);
        Err(FindError::NoLeader(match answers {
            [] => "no server answers on the network".to_owned(),
            _ => format!("the cluster {} does not answer, only {others}", printable(expected)),
        }))
    }

    /// Decides by its welcome whether a cluster that answers in place of the known one is its
    /// successor.
    pub(super) fn succession(
        &self,
        welcome: &Welcome,
        key: Option<Fingerprint>,
    ) -> Result<(), Box<StandIn>> {
        let known_id = self.own_cluster().unwrap_or_default();
        let restored = welcome.former.contains(&known_id);
        // Only a server with the known cluster's key can confirm this.
        let proven = key == self.pins.of(known_id);
        if restored && proven && welcome.features.contains(ServerFeatures::SUCCEEDS) {
            return Ok(());
        }
        Err(Box::new(StandIn {
            known: self.known_name.clone(),
            known_id,
            cluster: welcome.cluster,
            name: welcome.cluster_name.clone(),
            restored_ms: restored.then_some(welcome.began_ms),
            copy: welcome.features.contains(ServerFeatures::COPIES),
        }))
    }
}

/// The user must choose one of these clusters.
fn several(answers: &[&Answer]) -> FindError {
    let names: BTreeSet<_> = answers.iter().map(|a| a.cluster_name.clone()).collect();
    let keys: BTreeSet<_> = answers.iter().filter_map(|a| a.signer).collect();
    if names.len() == 1 && keys.len() > 1 {
        let name = names.into_iter().next().unwrap_or_default();
        let keys = answers.iter().filter_map(|a| Some((a.signer?, address(&a.leader))));
        return FindError::Choose(ClientError::ChooseKey { name, keys: keys.collect() });
    }
    let clusters = answers.iter().map(|a| (a.cluster_name.clone(), a.cluster, &a.leader));
    FindError::Choose(ClientError::ChooseCluster(to_choose_from(clusters)))
}

/// Names clusters so that people can tell them apart: those with the same name by ID, each with one
/// of its servers.
pub(crate) fn to_choose_from<'a>(
    clusters: impl Iterator<Item = (String, ClusterId, &'a ServerAddress)>,
) -> Vec<String> {
    let all: Vec<_> = clusters.collect();
    let ids = |name: &str| {
        let ids: BTreeSet<_> = all.iter().filter(|c| c.0 == name).map(|c| c.1).collect();
        ids.len()
    };
    let labels: BTreeSet<_> = all
        .iter()
        .map(|(name, id, server)| match ids(name) {
            1 => name.clone(),
            _ => format!("{id} ({name} at {})", address(server)),
        })
        .collect();
    labels.into_iter().collect()
}

impl FoundServer {
    /// True if a device of the cluster `device` cannot be used with this one.
    pub(crate) fn needs_another(&self, device: Option<ClusterId>) -> bool {
        let own = self.visit || self.successor || self.cluster == ClusterId::default();
        !own && device.is_some_and(|device| device != self.cluster)
    }
}
