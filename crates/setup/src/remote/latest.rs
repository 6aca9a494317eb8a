//! Works out the latest configuration of a lost server. Does no I/O.

use super::inherit::{Inherited, Overrides, inherit};
use crate::configuration::{Installation, named_files};
use crate::files::HostFile;
use crate::given_files::GivenFiles;
use rustchat_cli_core::config::{Node, StoreUrl};
use rustchat_cli_core::machine::archive::PRIVATE;
use std::collections::{BTreeMap, BTreeSet};

/// The servers' configurations, from the hosts, a backup or the cluster directory.
pub(super) struct Known {
    /// The newest configurations, of at least one server.
    pub current: Vec<Installation>,
    /// Those of all servers when a command last saw them. They tell how the servers differed.
    pub saved: Vec<Installation>,
}

impl Known {
    /// Takes the configuration in a backup, unless the cluster directory has a newer one.
    pub(super) fn newest(saved: Vec<Installation>, of_backup: Option<Installation>) -> Self {
        let saved_at = saved.iter().map(|it| it.at_ms).max();
        let current = match of_backup.filter(|it| Some(it.at_ms) > saved_at) {
            Some(of_backup) => vec![with_unreadable_files(of_backup, &saved)],
            None => saved.clone(),
        };
        Self { current, saved }
    }

    pub(super) fn configuration(
        &self,
        node: &Node,
        chosen: &Overrides,
        given: &GivenFiles,
    ) -> Inherited {
        let mut all = self.all();
        all.iter_mut().for_each(|installation| add_given_files(installation, given));
        let mut new = match all.iter().position(|it| it.node_id == node.node_id) {
            Some(own) => {
                all = vec![all.swap_remove(own)];
                as_before(&all[0], node, chosen)
            }
            None => inherit(&all, node, chosen),
        };
        let unreadable = all.iter().flat_map(|it| it.unreadable.iter().cloned());
        for path in
            named_files(&new.settings).into_iter().chain(unreadable).collect::<BTreeSet<_>>()
        {
            if let Some(file) = given.named_like(&path) {
                new.files.entry(path).or_insert(file);
            } else if !new.files.contains_key(&path) {
                let advice = "pass a file of that name with --file FILE";
                new.refusals.push(format!("{} was not saved: {advice}", path.display()));
            }
        }
        new
    }

    /// The current configurations, and the saved ones of the other servers brought up to date.
    pub(super) fn all(&self) -> Vec<Installation> {
        let is_current =
            |it: &Installation| self.current.iter().any(|now| now.node_id == it.node_id);
        let (earlier, others): (Vec<_>, Vec<_>) = self.saved.iter().cloned().partition(is_current);
        let others = others.into_iter().map(|own| updated(own, &earlier, &self.current));
        self.current.iter().cloned().chain(others).collect()
    }
}

/// Gives a server the changes that the others have had. It keeps whatever else set it apart.
fn updated(
    mut own: Installation,
    earlier: &[Installation],
    current: &[Installation],
) -> Installation {
    let Some(model) = current.first() else { return own };
    let usual = rustchat_cli_core::config::single().nodes.remove(0);
    let node = Node { node_id: own.node_id, host: own.host.clone(), ..usual };
    let [then, now] =
        [earlier, current].map(|others| inherit(others, &node, &Overrides::default()));
    copy_changes(&mut own.settings, &then.settings, &now.settings);
    let is_shared = earlier.iter().all(|it| it.database == own.database);
    let credentials =
        own.files.clone().into_iter().filter(|(_, file)| !is_shared && own.has_store_url(file));
    let credentials: Vec<_> = credentials.collect();
    copy_changes(&mut own.files, &then.files, &now.files);
    own.files.extend(credentials);
    if is_shared {
        own.database.clone_from(&model.database);
    }
    Installation { nodes: model.nodes.clone(), unreadable: model.unreadable.clone(), ..own }
}

fn copy_changes<K: Ord + Clone, V: PartialEq + Clone>(
    to: &mut BTreeMap<K, V>,
    then: &BTreeMap<K, V>,
    now: &BTreeMap<K, V>,
) {
    to.retain(|key, _| now.contains_key(key) || !then.contains_key(key));
    let changed = now.iter().filter(|(key, value)| then.get(key) != Some(value));
    to.extend(changed.map(|(key, value)| (key.clone(), value.clone())));
}

/// A server's own configuration, adapted to its new host if it has one.
fn as_before(own: &Installation, node: &Node, chosen: &Overrides) -> Inherited {
    let mut overrides = chosen.clone();
    // Its addresses need no translation on the same host, and its database is its own.
    let is_kept = |key: &&String| {
        !chosen.settings.contains_key(*key)
            && (*key == "preferred_leader" || (own.host == node.host && Inherited::is_address(key)))
    };
    let kept = own.settings.iter().filter(|(key, _)| is_kept(key));
    overrides.settings.extend(kept.map(|(key, value)| (key.clone(), value.clone())));
    let database =
        own.database.clone().filter(|url| chosen.store.as_ref().is_some_and(|it| it != url));
    inherit(&[Installation { database, ..own.clone() }], node, &overrides)
}

/// The nightly job cannot read root's files, which `setup` may have saved.
fn with_unreadable_files(mut of_backup: Installation, saved: &[Installation]) -> Installation {
    let Some(own) = saved.iter().find(|it| it.node_id == of_backup.node_id) else {
        return of_backup;
    };
    for (path, file) in &own.files {
        if of_backup.unreadable.remove(path) {
            of_backup.files.insert(path.clone(), file.clone());
            of_backup.database = of_backup.database.or_else(|| own.database.clone());
        }
    }
    of_backup
}

fn add_given_files(installation: &mut Installation, given: &GivenFiles) {
    for (path, file) in &mut installation.files {
        if let Some(given) = given.named_like(path) {
            file.bytes = given.bytes;
        }
    }
    for path in &installation.unreadable {
        let Some(HostFile { bytes, .. }) = given.named_like(path) else { continue };
        if let Ok(StoreUrl::Mongo(url)) = StoreUrl::parse(String::from_utf8_lossy(&bytes).trim()) {
            installation.database = Some(url);
        }
        let file = HostFile { bytes, mode: PRIVATE, is_for_service: false };
        installation.files.insert(path.clone(), file);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::{Values, dotted};
    use rustchat_chat::ids::NodeId;

    const HOUR_MS: u64 = 3_600_000;

    fn values(text: &str) -> Values {
        dotted(text.parse().unwrap())
    }

    fn server(id: u32, at_ms: u64, settings: &str) -> Installation {
        let settings = values(&format!("node = {id}\n{settings}"));
        let host = format!("chat{id}.example");
        Installation { node_id: NodeId(id), host, at_ms, settings, ..Installation::default() }
    }

    fn rebuilt(known: &Known, id: u32) -> Inherited {
        let usual = rustchat_cli_core::config::single().nodes.remove(0);
        let node = Node { node_id: NodeId(id), host: format!("chat{id}.example"), ..usual };
        known.configuration(&node, &Overrides::default(), &GivenFiles::default())
    }

    #[test]
    fn the_newer_of_the_backup_and_the_directory_wins() {
        let saved = Vec::from([1, 2].map(|id| server(id, 2 * HOUR_MS, "audit_days = 2")));
        for (at_ms, days) in [(HOUR_MS, 2), (3 * HOUR_MS, 9)] {
            let known = Known::newest(saved.clone(), Some(server(1, at_ms, "audit_days = 9")));
            for id in [1, 2, 3] {
                assert_eq!(
                    rebuilt(&known, id).settings,
                    server(id, 0, &format!("audit_days = {days}")).settings
                );
            }
        }
    }

    #[test]
    fn a_server_keeps_its_differences_unless_the_others_have_changed_them() {
        let saved = vec![
            server(1, 0, "preferred_leader = true\ncopies = 2\npush = true\nhooks = '10.1.0.1:1'"),
            server(2, 0, "capacity = 4\ncopies = 3\nhooks = '10.1.0.2:1'"),
        ];
        let now =
            "preferred_leader = true\ncopies = 1\npush = true\nhooks = '10.1.0.1:1'\nirc = 'off'";
        let known = Known::newest(saved, Some(server(1, HOUR_MS, now)));
        assert_eq!(rebuilt(&known, 1).settings, server(1, 0, now).settings);
        let second = rebuilt(&known, 2);
        let expected = "capacity = 4\ncopies = 1\nhooks = '10.1.0.2:1'\nirc = 'off'";
        assert_eq!((second.settings, second.refusals), (server(2, 0, expected).settings, vec![]));
    }

    #[test]
    fn a_change_that_a_server_has_missed_does_not_become_its_own_difference() {
        let saved = vec![server(1, 0, ""), server(2, 0, "capacity = 4")];
        let current = vec![server(1, HOUR_MS, "audit_days = 9")];
        let saved_again = Known { current: current.clone(), saved }.all();
        let second = rebuilt(&Known { current, saved: saved_again }, 2);
        assert_eq!(second.settings, server(2, 0, "capacity = 4\naudit_days = 9").settings);
    }

    #[test]
    fn each_server_gets_its_own_database_back() {
        let with = |id, host| {
            let url = format!("mongodb://{host}/n{id}");
            let files = [("/etc/credstore/store".into(), HostFile::private(url.clone().into()))];
            Installation { database: Some(url), files: files.into(), ..server(id, 0, "") }
        };
        let known =
            Known { current: vec![with(1, "new")], saved: vec![with(1, "db"), with(2, "db")] };
        assert!(rebuilt(&known, 1).refusals.is_empty());
        let second = rebuilt(&known, 2);
        assert!(second.refusals.is_empty());
        assert_eq!(second.files.into_values().next().unwrap().bytes, b"mongodb://db/n2");
        assert!(rebuilt(&known, 3).refusals[0].contains("--store-file"));
    }

    #[test]
    fn a_file_that_nobody_has_saved_must_be_given() {
        let mut of_backup = server(1, HOUR_MS, "tls_cert = 'fullchain.pem'");
        of_backup.unreadable.insert("/etc/credstore/store".into());
        let refusals = rebuilt(&Known::newest(Vec::new(), Some(of_backup.clone())), 1).refusals;
        assert!(refusals[0].contains("credstore/store") && refusals[1].contains("fullchain.pem"));
        let mut saved = server(1, 0, "");
        saved.files.insert("/etc/credstore/store".into(), HostFile::private(b"url".into()));
        assert_eq!(rebuilt(&Known::newest(vec![saved], Some(of_backup)), 1).refusals.len(), 1);
    }
}
