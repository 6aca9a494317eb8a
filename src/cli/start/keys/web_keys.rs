//! `rustchat keys web`: the certificate for browsers, for clusters without a public one.

use super::directory::{KeyDirArgs, give_to_owner_of};
use crate::cli::console::json::print;
use crate::cli::console::shell;
use crate::cli::machine::installed::Machine;
use crate::cli::outcome::{Failure, Outcome};
use crate::config::{self, Nodes};
use clap::Args;
use rustchat_net::tls::web_authority::{self, AUTHORITY_FILE, Host, Issued, KEY_FILE};
use rustchat_net::tls::{KeysError, WEB_FILE};
use serde_json::json;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::SystemTime;

#[derive(Clone, Debug, Args)]
pub struct WebKeysArgs {
    /// Comma-separated host names or IP addresses to include in addition to those in nodes.conf
    #[arg(long, value_name = "HOST,…", value_delimiter = ',', value_parser = host)]
    hosts: Vec<Host>,
    /// Create a new CA. All users must then import the new CA certificate
    #[arg(long)]
    replace: bool,
    /// Print one JSON document
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    key_dir: KeyDirArgs,
}

pub(crate) fn host(text: &str) -> Result<Host, String> {
    Host::parse(text).ok_or_else(|| "write a host name or an IP address, without a port".to_owned())
}

pub(super) fn run(args: &WebKeysArgs) -> Outcome {
    let nodes = match &Machine::find(args.key_dir.nodes.as_deref())?.file {
        Some(file) => config::read(file)?,
        None => config::single(),
    };
    let dir = args.key_dir.dir()?;
    let issued = issue(&dir, &nodes, &args.hosts, args.replace)?;
    // An installed server owns its directory of keys.
    give_to_owner_of(&dir.metadata()?, &dir.join(WEB_FILE))?;
    let file = |name| shell::path(&dir.join(name));
    let mut lines = vec![format!(
        "{}: for {}, valid until {}.\nCopy it to each server's keys, and set web = \
         \"0.0.0.0:443\" there. A server that has the file loads a new one by itself.",
        file(WEB_FILE),
        listed(&issued.hosts),
        issued.last_valid_day
    )];
    if issued.has_new_authority {
        lines.push(advice_to_import(&dir, &issued));
        lines.push(format!("{}: keep it where no server runs; renewals need it.", file(KEY_FILE)));
    }
    lines.extend(left_out(&issued));
    let names = |all: &BTreeSet<Host>| all.iter().map(Host::to_string).collect::<Vec<_>>();
    let document = json!({
        "authority": dir.join(AUTHORITY_FILE).to_string_lossy(),
        "certificate": dir.join(WEB_FILE).to_string_lossy(),
        "fingerprint": issued.fingerprint,
        "hosts": names(&issued.hosts),
        "left_out": names(&issued.left_out),
        "valid_until": issued.last_valid_day,
    });
    print(args.json, &document, &lines.join("\n"))
}

/// Writes the certificate for all servers and these further hosts.
pub(crate) fn issue(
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

pub(crate) fn advice_to_import(dir: &Path, issued: &Issued) -> String {
    format!(
        "{}: import it once on each device; it is valid for these hosts only.\nIts SHA-256 is {}",
        shell::path(&dir.join(AUTHORITY_FILE)),
        issued.fingerprint
    )
}

pub(crate) fn left_out(issued: &Issued) -> Option<String> {
    (!issued.left_out.is_empty()).then(|| {
        format!(
            "Browsers will refuse {}: the authority is limited to the hosts that it was made for. \
             `rustchat keys web --replace` makes a new one, which everybody must import again.",
            listed(&issued.left_out)
        )
    })
}

fn listed(hosts: &BTreeSet<Host>) -> String {
    hosts.iter().map(Host::to_string).collect::<Vec<_>>().join(", ")
}
