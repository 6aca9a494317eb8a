//! Finds out which server in `nodes.conf` this machine is, by its addresses.

use super::error::ConfigError;
use super::nodes::{Node, Nodes};
use rustchat_chat::ids::NodeId;
use std::net::{IpAddr, ToSocketAddrs};

/// Looks up addresses. Tests replace it.
pub(crate) trait Addresses {
    fn own(&self) -> std::io::Result<Vec<IpAddr>>;
    /// The addresses of a host name, or the address itself.
    fn resolve(&self, host: &str) -> std::io::Result<Vec<IpAddr>>;
}

/// The real interfaces and resolver of this machine.
pub(crate) struct System;

impl Addresses for System {
    fn own(&self) -> std::io::Result<Vec<IpAddr>> {
        Ok(if_addrs::get_if_addrs()?.iter().map(if_addrs::Interface::ip).collect())
    }

    fn resolve(&self, host: &str) -> std::io::Result<Vec<IpAddr>> {
        Ok((host, 0).to_socket_addrs()?.map(|address| address.ip()).collect())
    }
}

/// Returns the server with node ID `given`, else the only one with an address of this machine.
///
/// # Errors
///
/// No server matches, or several do. The message recommends `--node`.
pub(crate) fn find<'n>(
    nodes: &'n Nodes,
    given: Option<NodeId>,
    addresses: &dyn Addresses,
) -> Result<&'n Node, ConfigError> {
    if let Some(node_id) = given {
        return nodes.nodes.iter().find(|node| node.node_id == node_id).ok_or_else(|| {
            let node_ids = list(nodes.nodes.iter());
            ConfigError::NodeId(format!(
                "--node {node_id} is not in nodes.conf, which has {node_ids}"
            ))
        });
    }
    if let [only] = nodes.nodes.as_slice()
        && only.listen.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified())
    {
        return Ok(only);
    }
    let own = addresses.own().map_err(|why| {
        ConfigError::NodeId(format!(
            "this machine's addresses cannot be read ({why}); use --node ID"
        ))
    })?;
    let mut mine = Vec::new();
    let mut unresolved = Vec::new();
    for node in &nodes.nodes {
        match addresses.resolve(local_address(node)) {
            Ok(resolved) if resolved.iter().any(|ip| own.contains(ip) || ip.is_loopback()) => {
                mine.push(node);
            }
            Ok(_) => {}
            Err(why) => unresolved.push(format!("{}: {why}", node.host)),
        }
    }
    match mine.as_slice() {
        [node] => Ok(node),
        [] if unresolved.is_empty() => Err(ConfigError::Elsewhere(none(nodes, &own, &unresolved))),
        [] => Err(ConfigError::Unresolved(none(nodes, &own, &unresolved))),
        several => Err(ConfigError::NodeId(format!(
            "this machine has the addresses of several servers: {}; choose one with --node ID",
            list(several.iter().copied())
        ))),
    }
}

/// The server's address on its own machine. It may differ from `host`, which can be a router's
/// public address.
fn local_address(node: &Node) -> &str {
    match node.listen.parse::<IpAddr>() {
        Ok(ip) if ip.is_unspecified() => &node.host,
        _ => &node.listen,
    }
}

fn list<'n>(nodes: impl Iterator<Item = &'n Node>) -> String {
    let each: Vec<_> = nodes.map(|node| format!("{} ({})", node.node_id, node.host)).collect();
    each.join(", ")
}

fn none(nodes: &Nodes, own: &[IpAddr], unresolved: &[String]) -> String {
    let own: Vec<_> = own.iter().map(ToString::to_string).collect();
    let mut text = format!(
        "this machine ({}) is none of the servers {}; choose one with --node ID",
        own.join(", "),
        list(nodes.nodes.iter())
    );
    if !unresolved.is_empty() {
        text.push_str(&format!(" (could not be resolved: {})", unresolved.join("; ")));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::single;

    struct Fixed(&'static [&'static str]);

    impl Addresses for Fixed {
        fn own(&self) -> std::io::Result<Vec<IpAddr>> {
            Ok(self.0.iter().map(|ip| ip.parse().unwrap()).collect())
        }

        fn resolve(&self, host: &str) -> std::io::Result<Vec<IpAddr>> {
            match host {
                "chat1" => Ok(vec!["10.0.0.1".parse().unwrap()]),
                "nowhere" => Err(std::io::Error::other("no such name")),
                ip => Ok(vec![ip.parse().unwrap()]),
            }
        }
    }

    fn nodes(hosts: &[&str]) -> Nodes {
        let mut nodes = single();
        let first = nodes.nodes.pop().unwrap();
        nodes.nodes = (1..)
            .map(NodeId)
            .zip(hosts)
            .map(|(node_id, host)| Node {
                node_id,
                host: (*host).into(),
                listen: (*host).into(),
                ..first.clone()
            })
            .collect();
        nodes
    }

    fn found(
        hosts: &[&str],
        given: Option<u32>,
        own: &'static [&'static str],
    ) -> Result<u32, String> {
        let nodes = nodes(hosts);
        find(&nodes, given.map(NodeId), &Fixed(own)).map(|n| n.node_id.0).map_err(|e| e.to_string())
    }

    #[test]
    fn a_server_finds_its_entry_by_its_address() {
        let own = &["127.0.0.1", "10.0.0.2"];
        assert_eq!(found(&["10.0.0.1", "10.0.0.2", "10.0.0.3"], None, own), Ok(2));
        assert_eq!(found(&["chat1", "10.0.0.2"], None, &["127.0.0.1", "10.0.0.1"]), Ok(1));
        assert_eq!(found(&["nowhere", "10.0.0.2"], None, own), Ok(2));
    }

    #[test]
    fn ambiguity_is_an_error_with_a_remedy() {
        let own = &["127.0.0.1", "10.0.0.2"];
        for hosts in [&["127.0.0.1"; 3][..], &["10.0.0.1", "10.0.0.3"], &["10.0.0.2", "10.0.0.2"]] {
            let error = found(hosts, None, own).unwrap_err();
            assert!(error.contains("--node ID"), "{error}");
        }
        assert!(found(&["nowhere"], None, own).unwrap_err().contains("no such name"));
    }

    #[test]
    fn only_an_unresolved_name_is_a_temporary_error() {
        let own = Fixed(&["127.0.0.1", "10.0.0.2"]);
        let passes = |hosts: &[&str]| find(&nodes(hosts), None, &own).unwrap_err().is_temporary();
        assert!(passes(&["10.0.0.1", "nowhere"]));
        assert!(!passes(&["10.0.0.1", "10.0.0.3"]) && !passes(&["10.0.0.2", "10.0.0.2"]));
    }

    #[test]
    fn an_explicit_node_id_wins() {
        assert_eq!(found(&["127.0.0.1"; 3], Some(3), &[]), Ok(3));
        assert!(found(&["127.0.0.1"; 3], Some(4), &[]).unwrap_err().contains("1 (127.0.0.1)"));
    }
}
