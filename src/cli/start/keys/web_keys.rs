//! `rustchat keys web`: the certificate for browsers, for clusters without a public one.

use super::directory::{KeyDirArgs, give_to_owner_of};
use clap::Args;
use rustchat_cli_core::config;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::installed::Machine;
use rustchat_cli_core::machine::web_certificate::{
    advice_to_import, host, issue, left_out, listed,
};
use rustchat_cli_core::outcome::Outcome;
use rustchat_net::tls::WEB_FILE;
use rustchat_net::tls::web_authority::{AUTHORITY_FILE, Host, KEY_FILE};
use serde_json::json;
use std::collections::BTreeSet;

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
