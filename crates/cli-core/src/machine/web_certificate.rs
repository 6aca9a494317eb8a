//! The web UI's certificate from the cluster's own certificate authority (CA).

use crate::config::Nodes;
use crate::console::shell;
use crate::outcome::Failure;
use rustchat_net::tls::KeysError;
use rustchat_net::tls::web_authority::{self, AUTHORITY_FILE, Host, Issued};
use std::collections::BTreeSet;
use std::path::Path;
use std::time::SystemTime;

pub fn host(text: &str) -> Result<Host, String> {
    Host::parse(text).ok_or_else(|| "write a host name or an IP address, without a port".to_owned())
}

/// Writes the certificate for all servers and these further hosts.
pub fn issue(
    dir: &Path,
    nodes: &Nodes,
    further: &[Host],
    replace: bool,
) -> Result<Issued, Failure> {
    let own = nodes.nodes.iter().filter_map(|node| Host::parse(&node.host));
    let hosts = own.chain(further.iter().cloned()).collect();
    let issued = web_authority::issue(dir, &nodes.cluster, hosts, replace, SystemTime::now());
    issued.map_err(|why| match why {
        KeysError::Missing(file) => Failure::config(format!(
            "{} is missing: run this where the authority was made, or name that directory with \
             --keys. --replace makes a new one, which everybody must import again",
            file.display()
        )),
        why => why.into(),
    })
}

pub fn advice_to_import(dir: &Path, issued: &Issued) -> String {
    format!(
        "{}: import it once on each device; it is valid for these hosts only.\nIts SHA-256 is {}",
        shell::path(&dir.join(AUTHORITY_FILE)),
        issued.fingerprint
    )
}

pub fn left_out(issued: &Issued) -> Option<String> {
    (!issued.left_out.is_empty()).then(|| {
        format!(
            "Browsers will refuse {}: the authority is limited to the hosts that it was made for. \
             `rustchat keys web --replace` makes a new one, which everybody must import again.",
            listed(&issued.left_out)
        )
    })
}

pub fn listed(hosts: &BTreeSet<Host>) -> String {
    hosts.iter().map(Host::to_string).collect::<Vec<_>>().join(", ")
}
