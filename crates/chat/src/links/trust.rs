//! The known other clusters and the administrators' decisions about them. Repeated and late
//! commands do not override later decisions.

use crate::changes::Changes;
use crate::command::{ObserveCluster, TrustCluster};
use crate::feature::Feature;
use crate::ids::{ClusterId, UserId};
use crate::limits;
use crate::links::{Imported, Link, LinkFeatures, LinkNumber, Stop, Trust};
use crate::name::{EVERYBODY, UserName};
use crate::rows::Meta;
use crate::state::State;

impl Meta {
    /// True for this cluster's present and former IDs, and for the zero ID that it has at first.
    pub fn is_own_cluster(&self, cluster: ClusterId) -> bool {
        [self.cluster, ClusterId::default()].contains(&cluster) || self.former.contains(&cluster)
    }
}

impl State {
    /// Records a cluster that was discovered or has answered again. Ignored if the maximum is
    /// reached, if the ID is this cluster's or a former one, or if this cluster has no ID yet.
    pub(crate) fn observe_cluster(
        &mut self,
        changes: &mut Changes,
        at_ms: u64,
        observed: &ObserveCluster,
    ) {
        if self.meta.cluster == ClusterId::default() || self.is_own_cluster(observed.cluster) {
            return;
        }
        let Some(link) = self.link_or_free(observed.cluster) else { return };
        if link.is_free() {
            let number = link.number;
            *link =
                Link { number, cluster: observed.cluster, key: observed.key, ..Link::default() };
        } else if link.cluster != observed.cluster || link.key != observed.key {
            // A former ID is out of date, and discovery cannot change a cluster's key.
            return;
        }
        link.name.clone_from(&observed.name);
        link.address.clone_from(&observed.address);
        link.heard_ms = at_ms;
        let number = link.number;
        changes.link(number);
    }

    /// Removes a cluster that was never trusted and has not answered again since `heard_ms`.
    pub(crate) fn forget(&mut self, changes: &mut Changes, cluster: ClusterId, heard_ms: u64) {
        let Some(link) = self.link_mut(cluster) else { return };
        if link.trust == Trust::Seen && link.heard_ms == heard_ms {
            let number = link.number;
            *link = Link { number, ..Link::default() };
            changes.link(number);
        }
    }

    /// Trusts a discovered cluster under a unique alias. If a cluster with the same key was trusted
    /// before, this is that cluster, restored from a backup: its users keep their IDs, and its
    /// exports are imported from the first one again.
    pub(crate) fn trust(&mut self, changes: &mut Changes, decision: &TrustCluster) {
        let TrustCluster { cluster, key, alias } = decision;
        // Match only the current ID: a decision about a former one is out of date.
        let link = self.links().find(|link| link.cluster == *cluster && link.key == *key);
        let Some(number) = link.map(|link| link.number) else { return };
        let is_candidate =
            |l: &&Link| l.number != number && l.key == *key && l.trust != Trust::Seen;
        let earlier = self.links().find(is_candidate).map(|l| l.number);
        let used = |l: &Link| l.number != number && Some(l.number) != earlier && l.alias == *alias;
        let taken = *alias == self.meta.name || self.links().any(used);
        if !Link::is_alias(alias) || taken {
            return;
        }
        if let Some(earlier) = earlier {
            self.merge_links(changes, number, earlier);
        }
        let Some(link) = self.links.get_mut(&earlier.unwrap_or(number)) else { return };
        let is_renamed = link.alias != *alias;
        link.alias.clone_from(alias);
        link.trust = match link.trust {
            Trust::Stopped(stop) if earlier.is_none() => Trust::Stopped(stop),
            _ => Trust::Trusted,
        };
        let number = link.number;
        changes.link(number);
        if is_renamed {
            self.rename_copies(changes, number);
        }
    }

    fn merge_links(&mut self, changes: &mut Changes, from: LinkNumber, to: LinkNumber) {
        let free = Link { number: from, ..Link::default() };
        let Some(new) = self.links.insert(from, free) else { return };
        changes.link(from);
        let Some(link) = self.links.get_mut(&to) else { return };
        link.former.push(link.cluster);
        let limit = match self.meta.format {
            format if format.supports(Feature::RestoredLinks) => limits::FORMER_CLUSTERS,
            _ => limits::FORMER_CLUSTERS_OF_OLD_PROGRAMS,
        };
        let excess = link.former.len().saturating_sub(limit);
        link.former.drain(..excess);
        link.cluster = new.cluster;
        link.name = new.name;
        link.address = new.address;
        link.heard_ms = new.heard_ms;
        link.features = new.features;
        link.imported = Imported::default();
        changes.link(to);
    }

    /// The reported former IDs that are new and may be recorded. A trusted cluster cannot claim an
    /// ID of this cluster, or of another known one.
    pub fn new_former_ids(&self, cluster: ClusterId, reported: &[ClusterId]) -> Vec<ClusterId> {
        if !self.supports(Feature::RestoredLinks) {
            return Vec::new();
        }
        let link = self.link(cluster).filter(|link| link.cluster == cluster && link.is_open());
        let Some(link) = link else { return Vec::new() };
        // The cluster itself may have been discovered under an earlier ID.
        let is_itself = |existing: &Link| existing.trust == Trust::Seen && existing.key == link.key;
        let mut new = Vec::new();
        for id in reported.iter().take(limits::FORMER_CLUSTERS) {
            let is_free = !self.is_own_cluster(*id) && self.link(*id).is_none_or(is_itself);
            if is_free && !new.contains(id) {
                new.push(*id);
            }
        }
        new.truncate(limits::FORMER_CLUSTERS.saturating_sub(link.former.len()));
        new
    }

    /// Records IDs that a cluster had before it was trusted here, or between two trusts. If exports
    /// were turned down, possibly for lack of these IDs, all are imported again.
    pub(crate) fn add_former_ids(
        &mut self,
        changes: &mut Changes,
        cluster: ClusterId,
        reported: &[ClusterId],
    ) {
        let new = self.new_former_ids(cluster, reported);
        if new.is_empty() {
            return;
        }
        for id in &new {
            if let Some(heard_ms) = self.link(*id).map(|discovered| discovered.heard_ms) {
                self.forget(changes, *id, heard_ms);
            }
        }
        let Some(link) = self.link_mut(cluster) else { return };
        link.former.extend(new);
        if link.turned_down > 0 {
            link.turned_down = 0;
            link.imported =
                Imported { generation: link.imported.generation, ..Imported::default() };
        }
        let number = link.number;
        changes.link(number);
    }

    /// The discovered cluster that seems to be this one, restored from a backup: it has the same
    /// key, and has answered since this one last did.
    pub fn restored_as(&self, link: &Link) -> Option<&Link> {
        let same_key = self.links().filter(|new| new.trust == Trust::Seen && new.key == link.key);
        same_key.filter(|new| new.heard_ms > link.heard_ms).max_by_key(|new| new.heard_ms)
    }

    /// Records the feature bits that another cluster reports. Bits are never cleared, because a
    /// late command may carry fewer than an earlier one. A cluster that was restored with an older
    /// version has a new ID, and [`Self::merge_links`] resets its features.
    pub(crate) fn set_link_features(
        &mut self,
        changes: &mut Changes,
        cluster: ClusterId,
        features: LinkFeatures,
    ) {
        let is_ready = self.supports(Feature::Rooms);
        let differs = |link: &&mut Link| is_ready && !link.knows(features);
        if let Some(link) = self.link_mut(cluster).filter(differs) {
            let could_report = link.knows(LinkFeatures::ABSENT);
            link.features |= features;
            let number = link.number;
            changes.link(number);
            if !could_report {
                // After a restore, this command may come later than the rewind.
                self.report_former_members(changes, number);
            }
        }
    }

    /// The cluster, other than `cluster`, for which an administrator has pinned this key. Two
    /// clusters with one key would count as a cluster and its restored successor.
    pub fn other_link_with_key(&self, cluster: ClusterId, key: [u8; 32]) -> Option<&Link> {
        self.links()
            .find(|link| link.key == key && link.cluster != cluster && link.trust != Trust::Seen)
    }

    /// Pins another key for a cluster. Everything else stays, including the trust and the exports.
    pub(crate) fn rekey(
        &mut self,
        changes: &mut Changes,
        cluster: ClusterId,
        old: [u8; 32],
        new: [u8; 32],
    ) {
        if !self.supports(Feature::LinkRekeying) || self.other_link_with_key(cluster, new).is_some()
        {
            return;
        }
        let is_meant = |link: &&mut Link| link.key == old && link.trust != Trust::Seen;
        if let Some(link) = self.link_mut(cluster).filter(is_meant) {
            link.key = new;
            let number = link.number;
            changes.link(number);
        }
    }

    pub(crate) fn distrust(&mut self, changes: &mut Changes, cluster: ClusterId) {
        let is_candidate =
            |link: &&mut Link| !matches!(link.trust, Trust::Seen | Trust::Distrusted);
        if let Some(link) = self.link_mut(cluster).filter(is_candidate) {
            link.trust = Trust::Distrusted;
            let number = link.number;
            changes.link(number);
            self.end_sharing_with(changes, number);
        }
    }

    /// Resumes a stopped link, and imports from the first export again. Messages that are already
    /// here are not imported twice.
    pub(crate) fn resume(&mut self, changes: &mut Changes, cluster: ClusterId) {
        let stopped = |link: &&mut Link| matches!(link.trust, Trust::Stopped(_));
        if let Some(link) = self.link_mut(cluster).filter(stopped) {
            link.trust = Trust::Trusted;
            link.imported = Imported::default();
            let number = link.number;
            changes.link(number);
        }
    }

    pub(crate) fn stop_link(&mut self, changes: &mut Changes, cluster: ClusterId, why: Stop) {
        if let Some(link) = self.link_mut(cluster).filter(|link| link.is_trusted()) {
            link.trust = Trust::Stopped(why);
            let number = link.number;
            changes.link(number);
        }
    }

    /// Restarts the import from the first export, because the cluster continues in a later
    /// generation: its recovery may have lost the last exports.
    pub(crate) fn rewind(&mut self, changes: &mut Changes, cluster: ClusterId, generation: u64) {
        let earlier = |link: &&mut Link| link.imported.generation < generation;
        if let Some(link) = self.link_mut(cluster).filter(earlier) {
            link.imported = Imported { generation, ..Imported::default() };
            let number = link.number;
            changes.link(number);
            self.report_former_members(changes, number);
        }
    }

    pub(crate) fn is_own_cluster(&self, cluster: ClusterId) -> bool {
        self.meta.is_own_cluster(cluster)
    }

    /// True for a user that this cluster registered.
    pub fn is_local(&self, user: UserId) -> bool {
        self.is_own_cluster(user.cluster)
    }

    /// The other cluster that registered this user, if known.
    pub fn link_of(&self, user: UserId) -> Option<&Link> {
        if self.is_local(user) {
            return None;
        }
        self.links().find(|link| link.owns(user))
    }

    /// The other cluster with this present or former ID.
    pub fn link(&self, cluster: ClusterId) -> Option<&Link> {
        self.links().find(|link| link.cluster == cluster || link.former.contains(&cluster))
    }

    /// The other cluster with this alias.
    pub fn link_by_alias(&self, alias: &str) -> Option<&Link> {
        self.links().find(|link| !link.alias.is_empty() && link.alias == alias)
    }

    /// The known other clusters, in order of their numbers.
    pub fn links(&self) -> impl Iterator<Item = &Link> {
        self.links.values().filter(|link| !link.is_free())
    }

    /// True for the wildcard ID (user number 0) that means all users of another cluster.
    pub fn is_everybody(&self, user: UserId) -> bool {
        user.number == 0 && self.link_of(user).is_some()
    }

    /// A user's name as local users see it: `name`, or `name@cluster`. Empty if the user is
    /// unknown.
    pub fn name_of(&self, user: UserId) -> String {
        let name = match self.users.get(&user) {
            Some(row) => row.name.as_str(),
            None if self.is_everybody(user) => EVERYBODY,
            None => return String::new(),
        };
        match self.link_of(user) {
            None => name.to_owned(),
            Some(link) => format!("{name}@{}", link.alias),
        }
    }

    /// The user whom local users see as `name` or `name@cluster`.
    pub fn user_by_name(&self, name: &UserName, cluster: Option<&str>) -> Option<UserId> {
        let Some(cluster) = cluster.filter(|cluster| *cluster != self.meta.name) else {
            return self.names.get(name).copied();
        };
        let link = self.link_by_alias(cluster)?;
        link.ids().find_map(|id| self.remote_names.get(&(id, name.clone()))).copied()
    }

    fn link_mut(&mut self, cluster: ClusterId) -> Option<&mut Link> {
        self.links.values_mut().find(|link| link.cluster == cluster && !link.is_free())
    }

    /// The cluster's own row, else a free one, else a new one.
    fn link_or_free(&mut self, cluster: ClusterId) -> Option<&mut Link> {
        let existing = self.link(cluster).map(|link| link.number);
        let free = || self.links.values().find(|link| link.is_free()).map(|link| link.number);
        let next = || {
            let has_capacity = self.links.len() < limits::LINKS;
            let last = self.links.last_key_value().map_or(0, |(number, _)| number.0);
            has_capacity.then(|| LinkNumber(last + 1))
        };
        let number = existing.or_else(free).or_else(next)?;
        Some(self.links.entry(number).or_insert_with(|| Link { number, ..Link::default() }))
    }
}
