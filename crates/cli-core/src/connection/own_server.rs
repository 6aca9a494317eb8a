//! Lets this process reach the server on its own machine, even behind NAT without hairpinning.

use crate::config::Node;
use crate::machine::installed::{Machine, local_client_address};
use rustchat_net::nat;
use std::path::Path;

/// Adds the local address of this server.
pub fn add(node: &Node) {
    nat::add_local_address(node.address().for_clients(), local_client_address(node));
}

/// Adds that of the installed server, and of the one that `--nodes` and the environment describe.
/// A command that needs these files reports their errors itself.
pub(super) fn add_configured(nodes: Option<&Path>) {
    let machines = [Machine::installed(), Machine::find(nodes)];
    for node in machines.iter().flatten().filter_map(Machine::configured_node) {
        add(&node);
    }
}
