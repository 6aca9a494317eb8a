//! Handles SIGHUP: compares the new configuration with the one in use, applies what can be applied,
//! and logs what needs a restart.

use crate::telemetry::Log;
use rustchat_cli_core::config::ConfigError;
use rustchat_cli_core::machine::effective_config::{Effective, SettingRow};
use std::collections::BTreeMap;

/// The settings that a running server can apply. All others need a restart.
const LIVE: [&str; 5] = ["log.level", "capacity", "copies", "repair_after", "move_rate"];

/// A setting that differs from what the server runs with.
#[derive(Clone, Debug, PartialEq, Eq)]
struct SettingChange {
    key: String,
    /// Old value. Neither this nor `to` contains secrets.
    from: String,
    to: String,
}

/// Logs all changes, applies those that need no restart, and names the others. `running` is the
/// configuration in use, and is updated.
pub(super) fn apply(running: &mut Effective, read: Result<Effective, Vec<ConfigError>>, log: &Log) {
    log.reopen();
    let new = match read {
        Ok(new) => new,
        Err(errors) => {
            for why in errors {
                tracing::error!(%why, "invalid configuration, the old one stays in force");
            }
            return;
        }
    };
    let mut restart = Vec::new();
    let changes = changes(running, &new);
    for SettingChange { key, from, to } in &changes {
        if LIVE.contains(&key.as_str()) {
            tracing::info!(key, from, to, "setting changed and applied");
        } else {
            tracing::warn!(key, from, to, "setting changed, takes effect after a restart");
            restart.push(key.as_str());
        }
    }
    if let Err(why) = log.set_level(&new.settings.log.level.value) {
        tracing::error!(why, "cannot change the log level");
    } else {
        running.settings.log.level = new.settings.log.level;
    }
    running.settings.capacity = new.settings.capacity;
    running.settings.copies = new.settings.copies;
    running.settings.repair_after = new.settings.repair_after;
    running.settings.move_rate = new.settings.move_rate;
    for warning in &new.settings.warnings {
        tracing::warn!("{warning}");
    }
    let changed = changes.len();
    let restart = restart.join(", ");
    tracing::info!(changed, restart, "configuration reloaded");
}

fn changes(old: &Effective, new: &Effective) -> Vec<SettingChange> {
    let settings = old.rows().into_iter().zip(new.rows());
    let settings = settings.filter(|(a, b)| a.whole != b.whole);
    let settings =
        settings.map(|(SettingRow { key, shown: from, .. }, SettingRow { shown: to, .. })| {
            SettingChange { key, from, to }
        });
    let mut changes: Vec<_> = settings.collect();
    let before: BTreeMap<_, _> = old.nodes_rows().into_iter().collect();
    let after: BTreeMap<_, _> = new.nodes_rows().into_iter().collect();
    let mut keys: Vec<_> = before.keys().chain(after.keys()).collect();
    keys.sort();
    keys.dedup();
    for key in keys {
        let of = |rows: &BTreeMap<String, String>| {
            rows.get(key).cloned().unwrap_or_else(|| "none".to_owned())
        };
        let from = of(&before);
        let to = of(&after);
        if from != to {
            changes.push(SettingChange { key: format!("nodes.conf: {key}"), from, to });
        }
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_cli_core::config::settings::Sources;
    use std::path::Path;

    fn load(dir: &Path, own: &str, nodes: &str) -> Effective {
        let file = dir.join("own.toml");
        let conf = dir.join("nodes.conf");
        std::fs::write(&file, format!("node = 1\nnodes = \"nodes.conf\"\n{own}")).unwrap();
        std::fs::write(conf, nodes).unwrap();
        let sources = Sources { file: Some(file), ..Sources::default() };
        Effective::load(&sources).unwrap()
    }

    #[test]
    fn every_difference_has_its_name_and_secrets_are_not_shown() {
        let dir = tempfile::tempdir().unwrap();
        let nodes = include_str!("../../../../nodes.conf");
        let store = |password: &str| format!("store = \"mongodb://u:{password}@h/\"\n");
        let old = load(dir.path(), &store("first"), nodes);
        assert_eq!(changes(&old, &old), []);
        let moved =
            nodes.replace("7202", "7999").replace("id = 3 ", "id = 4 ").replace("id = 3", "id = 4");
        let own = format!("{}admin = \"off\"\n[log]\nlevel = \"debug\"\n", store("second"));
        let new = load(dir.path(), &own, &moved);
        let all = changes(&old, &new);
        let keys: Vec<_> = all.iter().map(|change| change.key.as_str()).collect();
        for key in
            ["store", "admin", "log.level", "nodes.conf: node 2 peer", "nodes.conf: node 4 host"]
        {
            assert!(keys.contains(&key), "{key} is not in {keys:?}");
        }
        assert!(!keys.contains(&"nodes.conf: node 1 host"), "{keys:?}");
        let shown = format!("{all:?}");
        assert!(!shown.contains("first") && !shown.contains("second"), "{shown}");
    }
}
