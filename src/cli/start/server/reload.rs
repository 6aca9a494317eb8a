//! Handles SIGHUP: compares the new configuration with the one in use, applies what can be applied,
//! and logs what needs a restart.

use crate::telemetry::Log;
use rustchat_cli_core::config::ConfigError;
use rustchat_cli_core::config::settings::Applies;
use rustchat_cli_core::machine::effective_config::{Effective, SettingRow};
use std::collections::BTreeMap;

/// A setting that differs from what the server runs with.
#[derive(Clone, Debug, PartialEq, Eq)]
struct SettingChange {
    key: String,
    /// Old value. Neither this nor `to` contains secrets.
    from: String,
    to: String,
    applies: Applies,
}

/// Logs all changes, applies those that need no restart, and names the others. `running` is the
/// configuration in use, and is updated.
pub(super) fn apply(running: &mut Effective, read: Result<Effective, Vec<ConfigError>>, log: &Log) {
    log.reopen();
    let mut new = match read {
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
    for SettingChange { key, from, to, applies } in &changes {
        match applies {
            Applies::Reload => tracing::info!(key, from, to, "setting changed and applied"),
            Applies::NextBackup => {
                tracing::info!(key, from, to, "setting changed, takes effect with the next backup");
            }
            Applies::Restart => {
                tracing::warn!(key, from, to, "setting changed, takes effect after a restart");
                restart.push(key.as_str());
            }
        }
    }
    if let Err(why) = log.set_level(&new.settings.log.level.value) {
        tracing::error!(why, "cannot change the log level");
        new.settings.log.level.clone_from(&running.settings.log.level);
    }
    running.settings.reload(&new.settings);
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
    let settings = settings.map(|(old, SettingRow { key, shown: to, applies, .. })| {
        SettingChange { key, from: old.shown, to, applies }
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
            let key = format!("nodes.conf: {key}");
            changes.push(SettingChange { key, from, to, applies: Applies::Restart });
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

    #[test]
    fn after_a_reload_only_the_changes_that_need_a_restart_remain() {
        let dir = tempfile::tempdir().unwrap();
        let nodes = include_str!("../../../../nodes.conf");
        let mut running = load(dir.path(), "backup_copy = 'PASSWORD=first copy'", nodes);
        let own = "audit_days = 1\ncopies = 2\nbackup_copy = 'PASSWORD=second copy'";
        let new = load(dir.path(), own, nodes);
        let all = changes(&running, &new);
        let applies = Vec::from_iter(all.iter().map(|change| change.applies));
        assert_eq!(applies, [Applies::Restart, Applies::Reload, Applies::NextBackup]);
        assert!(!format!("{all:?}").contains("PASSWORD"), "{all:?}");
        running.settings.reload(&new.settings);
        assert_eq!(changes(&running, &new), all[..1]);
    }
}
