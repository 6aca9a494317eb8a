//! Compares the store in the settings with the one that the server last ran with. The service may
//! get its store from a variable or a flag, which other commands do not see.

use crate::config::StoreUrl;
use crate::config::founded::{self, Founded};
use crate::config::settings::{Given, Origin};
use crate::outcome::Failure;
use rustchat_chat::ids::NodeId;
use rustchat_net::tls;
use std::path::Path;

/// A server, and the directories in which it records its store.
pub(crate) struct Server<'a> {
    pub cluster: &'a str,
    pub node_id: NodeId,
    pub data: &'a Path,
    pub keys: Option<&'a Path>,
}

impl Server<'_> {
    /// Returns a warning if a setting names another store. A flag is the administrator's choice.
    ///
    /// # Errors
    /// The server ran with a database, and nothing names a store now.
    pub(crate) fn compare(&self, store: &Given<StoreUrl>) -> Result<Option<String>, Failure> {
        let Some(last) = self.last_store() else { return Ok(None) };
        let now = store.value.to_string();
        let ran = format!("server {} last ran with the store {last}", self.node_id);
        match &store.origin {
            _ if location(&last) == location(&now) => Ok(None),
            Origin::Flag(_) => Ok(None),
            Origin::Default => Err(Failure::config(format!(
                "{ran}, but no setting here names a store: add --store-file FILE or --store URL. \
                 To use the embedded store instead, add --store embedded"
            ))),
            origin => Ok(Some(format!("{ran}; {now} is used now ({origin})"))),
        }
    }

    /// As it is printed.
    fn last_store(&self) -> Option<String> {
        let key = self.keys.and_then(|keys| tls::authority_of(keys).ok());
        let is_ours = |record: &Founded| {
            let has_our_key = key.is_none_or(|key| key.to_string() == record.key);
            record.cluster == self.cluster && has_our_key
        };
        let beside_keys = self.keys.map(|keys| founded::beside_keys(keys, self.node_id));
        let files = [founded::of_database(self.data)].into_iter().chain(beside_keys);
        let record = files.filter_map(|file| Founded::read(&file)).find(is_ours)?;
        Some(match record.data.is_absolute() {
            true => StoreUrl::Embedded.to_string(),
            false => record.data.display().to_string(),
        })
    }
}

/// The hosts and the database of a URL. Its login and its options do not change the store.
fn location(url: &str) -> &str {
    let url = url.split_once('?').map_or(url, |(before, _)| before);
    let url = url.split_once("://").map_or(url, |(_, after)| after);
    url.rsplit_once('@').map_or(url, |(_, after)| after).trim_end_matches('/')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_store_is_refused_or_announced_unless_a_flag_names_it() {
        let dir = tempfile::tempdir().unwrap();
        let dir = dir.path();
        let compare = |last: &str, now: &str, origin: Origin| {
            let record = Founded {
                cluster: "west".into(),
                cluster_id: String::new(),
                key: String::new(),
                data: last.into(),
                mount: None,
            };
            record.write(&founded::beside_keys(dir, NodeId(2))).unwrap();
            let server = Server { cluster: "west", node_id: NodeId(2), data: dir, keys: Some(dir) };
            let store = Given { value: StoreUrl::parse(now).unwrap(), origin };
            server.compare(&store).ok().map(|warning| warning.is_some())
        };
        let set = || Origin::Variable("RUSTCHAT_STORE".into());
        let database = "mongodb://…@db/?replicaSet=…";
        assert_eq!(compare(database, "embedded", Origin::Default), None);
        assert_eq!(compare(database, "embedded", Origin::Flag("--store".into())), Some(false));
        assert_eq!(compare(database, "embedded", set()), Some(true));
        assert_eq!(compare(database, "mongodb://db/other", set()), Some(true));
        assert_eq!(compare(database, "mongodb://u:p@db?w=1", set()), Some(false));
        assert_eq!(compare("/srv/2", "mongodb://db", set()), Some(true));
        assert_eq!(compare("/srv/2", "embedded", Origin::Default), Some(false));
    }
}
