//! Derives the configuration of a new server from those of the others. Does no I/O.

use crate::configuration::Installation;
use crate::files::{HostFile, HostFiles, NODES, SETTINGS};
use crate::values::{LISTENERS, Values, quoted};
use rustchat_cli_core::config::{Node, StoreUrl};
use rustchat_cli_core::machine::installed::CONFIG_DIR;
use rustchat_server::web::Origin;
use rustchat_wire::message::host_port;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::Path;
use toml::Value;

/// The new server has its own ID, and its files in the usual places.
pub(super) const OWN_SETTINGS: [&str; 3] = ["node", "nodes", "keys"];
pub(super) const OWN_STORE: &str = "own-store.url";

/// The administrator's choices, which override those of the other servers.
#[derive(Clone, Default)]
pub(super) struct Overrides {
    pub settings: Values,
    /// The URL of the server's own store.
    pub store: Option<String>,
}

#[derive(Default)]
pub(super) struct Inherited {
    pub settings: Values,
    pub files: HostFiles,
    /// The text of another server's `nodes.conf`.
    pub nodes: String,
    pub warnings: Vec<String>,
    pub refusals: Vec<String>,
}

/// The server gets every setting and file that any other has, with the commonest value.
pub(super) fn inherit(others: &[Installation], node: &Node, overrides: &Overrides) -> Inherited {
    let nodes = others.first().map(|other| other.nodes.clone()).unwrap_or_default();
    let mut new = Inherited { nodes, ..Inherited::default() };
    let keys: BTreeSet<_> = others.iter().flat_map(|other| other.settings.keys()).collect();
    for key in keys {
        if !OWN_SETTINGS.contains(&key.as_str()) && !overrides.settings.contains_key(key) {
            new.inherit_setting(others, node, key);
        }
    }
    let mut paths: BTreeSet<_> = others.iter().flat_map(|other| other.files.keys()).collect();
    // The administrator puts the file of an overridden setting in its place.
    for (key, value) in others.iter().flat_map(|other| &other.settings) {
        if let (true, Some(name)) = (overrides.settings.contains_key(key), value.as_str()) {
            paths.remove(&Path::new(CONFIG_DIR).join(name));
        }
    }
    for path in paths {
        let all: Vec<_> = others.iter().filter_map(|other| other.files.get(path)).collect();
        let is_rewritten = path.ends_with(SETTINGS) || path.ends_with(NODES);
        if !is_rewritten && (all.len() < others.len() || differ(&all)) {
            new.warnings.push(format!("the other servers differ in {}", path.display()));
        }
        new.files.extend(commonest(&all).map(|&file| (path.clone(), file.clone())));
    }
    new.choose_store(others, overrides.store.as_deref());
    new.settings.extend(overrides.settings.clone());
    new.settings.insert("node".to_owned(), node.node_id.0.into());
    new
}

impl Inherited {
    /// Whether the setting may hold an address that only one host has.
    pub(super) fn is_address(key: &str) -> bool {
        LISTENERS.contains(&key) || key == "web_urls"
    }

    fn inherit_setting(&mut self, others: &[Installation], node: &Node, key: &str) {
        // Two preferred leaders would undo the choice.
        if key == "preferred_leader" {
            return;
        }
        let translate =
            |other: &Installation| Some(translated(key, other.settings.get(key)?, other, node));
        let all: Option<Vec<_>> = others.iter().filter_map(translate).collect();
        // The page would take another server's own name for this server's.
        let Some(all) = all.filter(|all| key != "web_urls" || !differ(all)) else {
            let advice = format!("give this one's with --set {key}=VALUE");
            return self.refusals.push(format!("each server has its own {key}: {advice}"));
        };
        if all.len() < others.len() || differ(&all) {
            let advice = format!("--set {key}=VALUE chooses");
            self.warnings.push(format!("the other servers differ in {key}: {advice}"));
        }
        self.settings.extend(commonest(&all).map(|value| (key.to_owned(), value.clone())));
    }

    /// A server that joins must never open the database of another one.
    fn choose_store(&mut self, others: &[Installation], own: Option<&str>) {
        let urls: Vec<_> = others.iter().map(|other| other.database.as_deref()).collect();
        let is_taken = |url: &str| names_database(url) && urls.contains(&Some(url));
        let is_usable = match own {
            Some(url) => !is_taken(url),
            None => !differ(&urls) && !urls.iter().flatten().any(|url| is_taken(url)),
        };
        if !is_usable {
            let advice = "write this one's URL, or `embedded`, into a file for --store-file";
            self.refusals.push(format!("each server has its own store: {advice}"));
        }
        let Some(own) = own else { return };
        for file in self.files.values_mut() {
            if others.iter().any(|other| other.has_store_url(file)) {
                file.bytes = own.into();
            }
        }
        self.settings.remove("store");
        self.settings.insert("store_file".to_owned(), quoted(OWN_STORE));
        self.files.insert(Path::new(CONFIG_DIR).join(OWN_STORE), HostFile::private(own.into()));
    }
}

pub(super) fn names_database(url: &str) -> bool {
    StoreUrl::Mongo(url.into()).with_database("").is_err()
}

/// Another server's value, for this one. `None` if it has an address of that server whose
/// counterpart is unknown.
pub(super) fn translated(
    key: &str,
    value: &Value,
    from: &Installation,
    to: &Node,
) -> Option<Value> {
    if let Some(items) = value.as_array() {
        let items = items.iter().map(|item| translated(key, item, from, to));
        return items.collect::<Option<_>>().map(Value::Array);
    }
    let Some(text) = value.as_str() else { return Some(value.clone()) };
    let text = match key {
        "data" if Path::new(text).ends_with(from.node_id.to_string()) => {
            Path::new(text).with_file_name(to.node_id.to_string()).display().to_string()
        }
        "irc_name" if text == from.host => to.host.clone(),
        "web_urls" => {
            let port = text.rsplit_once(':').and_then(|(_, port)| port.parse().ok()).unwrap_or(443);
            let url = |host| Origin::parse(&format!("https://{}", host_port(host, port)));
            let is_own = Origin::parse(text) == url(&from.host);
            if is_own { url(&to.host).ok()?.to_string() } else { text.to_owned() }
        }
        _ if LISTENERS.contains(&key) => match text.parse::<SocketAddr>() {
            Ok(at) if at.ip().is_loopback() || at.ip().is_unspecified() => text.to_owned(),
            Ok(at) if from.host.parse() == Ok(at.ip()) => {
                SocketAddr::new(to.host.parse().ok()?, at.port()).to_string()
            }
            Ok(_) => return None,
            Err(_) => text.to_owned(),
        },
        _ => text.to_owned(),
    };
    Some(Value::String(text))
}

fn differ<T: PartialEq>(all: &[T]) -> bool {
    all.iter().any(|item| Some(item) != all.first())
}

/// Of equally common ones, the first wins.
fn commonest<T: PartialEq>(all: &[T]) -> Option<&T> {
    all.iter().rev().max_by_key(|item| all.iter().filter(|other| other == item).count())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::dotted;
    use rustchat_chat::ids::NodeId;

    fn values(text: &str) -> Values {
        dotted(text.parse().unwrap())
    }

    /// Servers 1 and 2, with their ID in place of `N`.
    fn two(settings: &str) -> [Installation; 2] {
        [1, 2].map(|id| Installation {
            node_id: NodeId(id),
            host: format!("10.0.0.{id}"),
            settings: values(&settings.replace('N', &id.to_string())),
            ..Installation::default()
        })
    }

    fn third(others: &[Installation], overrides: &Overrides) -> Inherited {
        let usual = rustchat_cli_core::config::single().nodes.remove(0);
        inherit(others, &Node { node_id: NodeId(3), host: "10.0.0.3".into(), ..usual }, overrides)
    }

    #[test]
    fn a_server_gets_the_settings_of_the_others_with_its_own_id_and_address() {
        let settings = "node = N\ndata = '/srv/1/N'\nirc = '10.0.0.N:6697'\nhooks = 'off'\n\
             web_urls = ['https://chat.example', 'https://10.0.0.N:8443', 'https://10.0.0.11']\n\
             push = true\npush_hosts = ['default', 'ntfy.example']\n[log]\nkeep = 3";
        let new = third(&two(settings), &Overrides::default());
        assert_eq!(new.settings, values(&settings.replace('N', "3")));
        assert_eq!([new.warnings, new.refusals].concat(), [""; 0]);
    }

    #[test]
    fn a_setting_of_one_server_is_taken_with_a_warning_but_not_its_preference() {
        let mut others = two("");
        others[1].settings = values("preferred_leader = true\naudit_days = 9");
        let new = third(&others, &Overrides::default());
        assert_eq!(new.settings, values("node = 3\naudit_days = 9"));
        assert!(new.warnings[0].contains("audit_days"));
    }

    #[test]
    fn addresses_that_cannot_be_derived_must_be_given() {
        for setting in ["hooks = '192.168.0.N:7443'", "web_urls = ['https://chatN.example']"] {
            assert!(third(&two(setting), &Overrides::default()).refusals[0].contains("--set"));
            let settings = values(&format!("node = N\n{setting}").replace('N', "3"));
            let new = third(&two(setting), &Overrides { settings: settings.clone(), store: None });
            assert_eq!((new.settings, new.refusals.len()), (settings, 0));
        }
    }

    #[test]
    fn no_server_gets_the_database_of_another() {
        let with = |urls: &[&str], own: Option<&str>| {
            let other = |&url: &&str| Installation {
                database: Some(url.to_owned()),
                files: [("/etc/credstore/store".into(), HostFile::private(url.into()))].into(),
                ..Installation::default()
            };
            let overrides = Overrides { store: own.map(str::to_owned), ..Overrides::default() };
            third(&urls.iter().map(other).collect::<Vec<_>>(), &overrides)
        };
        assert!(with(&["mongodb://db", "mongodb://db"], None).refusals.is_empty());
        assert!(!with(&["mongodb://db1", "mongodb://db2"], None).refusals.is_empty());
        for own in [None, Some("mongodb://db/one")] {
            assert!(!with(&["mongodb://db/one"], own).refusals.is_empty());
        }
        let new = with(&["mongodb://db/one"], Some("mongodb://db/three"));
        assert!(new.refusals.is_empty());
        let contents: Vec<_> = new.files.into_values().map(|file| file.bytes).collect();
        assert_eq!(contents, [b"mongodb://db/three"; 2]);
    }
}
