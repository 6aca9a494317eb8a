//! Adds and moves servers in the text of a `nodes.conf`, and keeps the rest as it is.

use super::files::NODES;
use super::server::{self, NODES_END};
use super::settings_text;
use super::values::quoted;
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::{self, ConfigError, Nodes};
use rustchat_cli_core::outcome::Failure;

/// Its errors name no line, since the text is in no file yet.
pub(crate) fn parse(text: &str) -> Result<Nodes, Failure> {
    config::parse(NODES, text).map_err(|errors| {
        let without_line = |why: ConfigError| match why {
            ConfigError::Line { text, .. } => text,
            other => other.to_string(),
        };
        let errors: Vec<_> = errors.into_iter().map(without_line).collect();
        Failure::usage(format!("{NODES} cannot get this server: {}", errors.join("; ")))
    })
}

/// The text with this server, which may be listed already.
pub(crate) fn with_server(text: &str, node_id: NodeId, host: &str) -> Result<String, Failure> {
    let nodes = parse(text)?.nodes;
    let mut text = text.to_owned();
    if nodes.iter().any(|node| node.node_id == node_id && node.host == host) {
        return Ok(text);
    }
    let hosts: Vec<_> = nodes.into_iter().map(|node| node.host).collect();
    let table = server::node_table(node_id, host, &hosts);
    // Before the settings that were appended, which must stay at the end.
    text.insert_str(text.find(NODES_END).unwrap_or(text.len()), &table);
    checked(text)
}

/// Like [`with_server`], but moves a server that is listed with another host.
pub(crate) fn with_host(text: &str, node_id: NodeId, host: &str) -> Result<String, Failure> {
    if !parse(text)?.nodes.iter().any(|node| node.node_id == node_id && node.host != host) {
        return with_server(text, node_id, host);
    }
    let old = ["host", "listen", "public"].map(|key| config::line_of(text, Some(node_id), key));
    let mut changed = String::new();
    for (number, line) in (1..).zip(text.split_inclusive('\n')) {
        if old[0] == Some(number) {
            changed += &server::address_lines(host);
        } else if !old.contains(&Some(number)) {
            changed += line;
        }
    }
    checked(changed)
}

fn checked(text: String) -> Result<String, Failure> {
    let hosts: Vec<_> = parse(&text)?.nodes.into_iter().map(|node| node.host).collect();
    server::check_reachable(&hosts).map_err(Failure::usage)?;
    Ok(text)
}

/// The text with each of these servers on its host.
pub(crate) fn with_hosts(text: &str, hosts: &[(NodeId, String)]) -> Result<String, Failure> {
    hosts.iter().try_fold(text.to_owned(), |text, (node_id, host)| with_host(&text, *node_id, host))
}

pub(crate) fn with_cluster_id(text: &str, id: &str) -> Result<String, Failure> {
    settings_text::with(text, "cluster_id", Some(&quoted(id))).map_err(Failure::config)
}

/// The text with the hosts and the cluster ID of `model`.
pub(crate) fn like(text: &str, model: &Nodes) -> Result<String, Failure> {
    let hosts: Vec<_> = model.nodes.iter().map(|node| (node.node_id, node.host.clone())).collect();
    let text = with_hosts(text, &hosts)?;
    match model.cluster_id.filter(|id| parse(&text).is_ok_and(|own| own.cluster_id != Some(*id))) {
        Some(id) => with_cluster_id(&text, &hex::encode(id)),
        None => Ok(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moved_server_loses_only_its_old_addresses() {
        let text = |second: &str| {
            format!(
                "cluster = 'west' # ours\n[[node]]\nid = 1\nhost = '10.0.0.1'\nclient = 1\npeer = 2\n\
                 [[node]]\nid = 2\n{second}client = 1\npeer = 2\n\nstore = 'mongodb://db'\n"
            )
        };
        let old = text("public = 'b.example'\nhost = '10.0.0.2'\nlisten = '10.0.0.2'\n");
        assert_eq!(with_host(&old, NodeId(2), "b.example").unwrap(), old);
        assert_eq!(with_host(&old, NodeId(2), "10.0.0.9").unwrap(), text("host = \"10.0.0.9\"\n"));
        for wrong in ["10.0.0.1", "localhost", "a b"] {
            assert!(with_host(&old, NodeId(2), wrong).is_err(), "{wrong}");
        }
        assert!(with_server(&old, NodeId(2), "10.0.0.9").is_err());
    }
}
