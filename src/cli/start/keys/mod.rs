//! `rustchat keys`: creates the keys of a cluster and its servers, and manages the clusters that
//! clients on this machine trust.

mod directory;
mod web_keys;

use clap::{Args, Subcommand};
use directory::{KeyDirArgs, give_to_owner_of};
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_chat::text::printable;
use rustchat_cli_core::config;
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::console::output::{output, warn};
use rustchat_cli_core::machine::installed::{Machine, named_file};
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::node_id_parser;
use rustchat_client_core::security::Pins;
use rustchat_net::tls::{self, KeysError, NodeKeys, TlsIdentity, Validity};
use serde_json::json;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

#[derive(Clone, Debug, Args)]
pub struct ServerKeyArgs {
    /// Node ID of the server
    #[arg(value_name = "ID", value_parser = node_id_parser())]
    pub node_id: NodeId,
    #[command(flatten)]
    pub key_dir: KeyDirArgs,
}

#[derive(Clone, Debug, Subcommand)]
pub enum KeysCommand {
    /// Create the cluster's certificate authority (CA) and a key for every server in nodes.conf.
    /// Run this once per cluster
    Init {
        #[command(flatten)]
        key_dir: KeyDirArgs,
        /// Name of the cluster [default: from nodes.conf]
        #[arg(long, value_name = "NAME")]
        cluster: Option<String>,
    },
    /// Create a key for an additional server
    #[command(aliases = ["node", "create"])]
    Add {
        /// The same as `keys renew`
        #[arg(long, hide = true)]
        renew: bool,
        #[command(flatten)]
        key: ServerKeyArgs,
    },
    /// Rotate a server's key. A running server loads the new key automatically
    Renew(ServerKeyArgs),
    /// Create or renew the web UI's TLS certificate, signed by a private certificate authority (CA)
    /// that users import once
    Web(web_keys::WebKeysArgs),
    /// Show the cluster's key fingerprint, the expiry dates of the server keys, and the clusters
    /// that clients on this machine trust
    #[command(alias = "list")]
    Show {
        /// Print one JSON document
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        key_dir: KeyDirArgs,
        /// Client state directory [default: the user's state directory]
        #[arg(long, value_name = "DIR", env = "RUSTCHAT_STATE")]
        state: Option<PathBuf>,
    },
    /// Forget a cluster's trusted key. Clients on this machine then treat the cluster as unknown
    Forget {
        /// Name, ID or key fingerprint of the cluster
        which: String,
        /// Client state directory [default: the user's state directory]
        #[arg(long, value_name = "DIR", env = "RUSTCHAT_STATE")]
        state: Option<PathBuf>,
    },
}

pub(crate) fn run(command: &KeysCommand) -> Outcome {
    match command {
        KeysCommand::Init { key_dir, cluster } => init(key_dir, cluster.as_deref()),
        KeysCommand::Add { renew, key } => node(key.node_id, *renew, &key.key_dir),
        KeysCommand::Renew(key) => node(key.node_id, true, &key.key_dir),
        KeysCommand::Web(args) => web_keys::run(args),
        KeysCommand::Show { json, key_dir, state } => show(key_dir, state.as_deref(), *json),
        KeysCommand::Forget { which, state } => forget(which, state.as_deref()),
    }
}

fn init(key_dir: &KeyDirArgs, cluster: Option<&str>) -> Outcome {
    let machine = Machine::find(key_dir.nodes.as_deref())?;
    // A name alone means a new cluster, not the installed one.
    let is_new = cluster.is_some() && machine.file != named_file(key_dir.nodes.as_deref());
    let nodes = match &machine.file {
        Some(file) if !is_new => Some(config::read(file)?),
        _ => None,
    };
    let named = cluster.map(str::to_owned).or(nodes.as_ref().map(|nodes| nodes.cluster.clone()));
    let Some(cluster) = named else {
        return Err(Failure::usage("no nodes.conf here: name it with --nodes, or give --cluster"));
    };
    let dir =
        if is_new && key_dir.keys.is_none() { PathBuf::from("keys") } else { key_dir.dir()? };
    let now = SystemTime::now();
    let new = authority(&dir, &cluster, now)?;
    let mut created = 0;
    let mut lines = Vec::new();
    for node in nodes.iter().flat_map(|nodes| &nodes.nodes) {
        let (file, is_new) = match tls::make_node(&dir, node.node_id, false, now) {
            Ok(file) => (file, true),
            Err(KeysError::Exists(file)) => (file, false),
            Err(why) => return Err(why.into()),
        };
        created += usize::from(is_new);
        let state = if is_new { "" } else { ", was there already" };
        let file = file.display();
        let node_id = node.node_id;
        lines.push(format!("{file}: for server {node_id} ({}){state}", node.host));
    }
    if !new && created == 0 {
        return Err(Failure::usage(format!(
            "{} exists already, and no key is missing. `rustchat keys add ID` makes the key of \
             one more server",
            dir.join("cluster.key").display()
        )));
    }
    let mut text = vec![format!("{}: the keys of cluster {cluster:?}", dir.display())];
    text.push(format!("key {}", tls::authority_of(&dir)?));
    text.extend(lines);
    text.push(
        "Copy to each server its own file and no other. Keep cluster.key where no server runs: \
         anybody who has it can add servers to this cluster."
            .to_owned(),
    );
    let origin = tls::origin_of(&dir).map(|origin| origin.cluster);
    if let Some(id) = origin.map(ClusterId) {
        text.push(format!(
            "The cluster's ID is in every key. For nodes.conf: cluster_id = \"{id}\""
        ));
    }
    let printed = print_made(&text);
    // A rotation puts the new keys into a directory of their own.
    let may_be_rotation = nodes.is_some_and(|nodes| match nodes.cluster_id {
        Some(id) => origin.is_some_and(|origin| origin != id),
        None => new && key_dir.keys.is_some(),
    });
    if may_be_rotation {
        warn(
            "warning: this ID is only for a new cluster. If these keys replace those of an \
             existing cluster, do not change cluster_id in nodes.conf",
        );
    }
    printed
}

/// Creates the cluster's certificate authority or its missing parts. Returns whether anything was
/// created.
fn authority(dir: &Path, cluster: &str, now: SystemTime) -> Result<bool, Failure> {
    match tls::make_keys(dir, cluster, now) {
        Ok(_) => Ok(true),
        Err(KeysError::Exists(_)) => match tls::cluster_of(dir) {
            Some(other) if other != cluster => Err(Failure::usage(format!(
                "{} holds the keys of cluster {:?}: give those of {cluster:?} a directory of their \
                 own with --keys",
                dir.display(),
                printable(&other)
            ))),
            _ => Ok(false),
        },
        Err(KeysError::Missing(file)) => Err(Failure::config(format!(
            "{} is missing, though this cluster has keys: bring it back to make more. Servers and \
             clients would not trust a new one",
            file.display()
        ))),
        Err(why) => Err(why.into()),
    }
}

fn print_made(lines: &[String]) -> Outcome {
    let mut out = output();
    writeln!(out, "{}", lines.join("\n")).and_then(|()| out.flush()).map_err(|why| {
        Failure::text(Kind::Io, format!("the keys are made, but the output is incomplete: {why}"))
    })?;
    Ok(End::Done)
}

fn node(node_id: NodeId, renew: bool, key_dir: &KeyDirArgs) -> Outcome {
    if !(1..=rustchat_chat::limits::MAX_NODE_ID).contains(&node_id.0) {
        let text =
            format!("a node ID is a number from 1 to {}", rustchat_chat::limits::MAX_NODE_ID);
        return Err(Failure::usage(text));
    }
    let dir = key_dir.dir()?;
    let old = tls::node_file(&dir, node_id).metadata();
    let created =
        tls::make_node(&dir, node_id, renew, SystemTime::now()).map_err(|why| match why {
            KeysError::Exists(file) => Failure::usage(format!(
                "{} exists already: `rustchat keys renew {node_id}` replaces it",
                file.display()
            )),
            KeysError::Missing(file) => Failure::config(format!(
                "{} is missing: run this where `rustchat setup` or `rustchat keys init` made the \
                 cluster's keys, or name that directory with --keys",
                file.display()
            )),
            why => why.into(),
        })?;
    if let Ok(old) = old {
        give_to_owner_of(&old, &created)?;
    }
    print_made(&[format!("{}: for server {node_id}", created.display())])
}

fn show(key_dir: &KeyDirArgs, state: Option<&Path>, as_json: bool) -> Outcome {
    let dir = key_dir.dir()?;
    let key = match tls::authority_of(&dir) {
        Ok(key) => Some(key.to_string()),
        Err(KeysError::Missing(_)) => None,
        Err(why) => return Err(why.into()),
    };
    let mut lines = Vec::from_iter(key.iter().map(|key| format!("{}: key {key}", dir.display())));
    let mut servers = Vec::new();
    let node_ids = (1..=rustchat_chat::limits::MAX_NODE_ID).map(NodeId);
    for node_id in node_ids.filter(|id| key.is_some() && tls::node_file(&dir, *id).is_file()) {
        let keys = server_keys(&dir, node_id)?;
        let unreadable = || "only its owner can read the key".to_owned();
        let text = keys.as_ref().map_or_else(unreadable, |keys| validity(keys, node_id));
        lines.push(format!("  server {node_id}: {text}"));
        servers.push(json!({
            "id": node_id.to_string(),
            "valid": keys.as_ref().map(|keys| keys.validity(SystemTime::now()) == Validity::Valid),
            "valid_until": keys.as_ref().map(|keys| keys.last_valid_day().to_string()),
        }));
    }
    let mut trusted = Vec::new();
    for pin in pins(state)?.all() {
        lines.push(format!("trusted: {} ({}) key {}", printable(&pin.name), pin.cluster, pin.key));
        let id = pin.cluster.to_string();
        trusted.push(json!({ "name": pin.name, "cluster": id, "key": pin.key.to_string() }));
    }
    if lines.is_empty() {
        lines.push(format!(
            "no keys in {}, and clients on this machine trust no cluster yet. Run this on a \
             server, or name the directory with --keys",
            dir.display()
        ));
    }
    let dir = dir.to_string_lossy();
    let document = json!({ "dir": dir, "key": key, "servers": servers, "trusted": trusted });
    print(as_json, &document, &lines.join("\n"))
}

/// `None` if this user may not read them.
fn server_keys(dir: &Path, node_id: NodeId) -> Result<Option<Arc<NodeKeys>>, Failure> {
    match TlsIdentity::load(&tls::node_file(dir, node_id), node_id) {
        Err(KeysError::Io { error, .. }) if error.kind() == ErrorKind::PermissionDenied => Ok(None),
        loaded => Ok(Some(loaded?.keys())),
    }
}

fn forget(which: &str, state: Option<&Path>) -> Outcome {
    let forgotten = pins(state)?.forget(which)?;
    if forgotten == 0 {
        let text = format!("no cluster {which:?} is known; `rustchat keys show` lists them");
        return Err(Failure::usage(text));
    }
    writeln!(
        output(),
        "{forgotten} forgotten: clients on this machine will ask about the key again"
    )?;
    Ok(End::Done)
}

fn pins(state: Option<&Path>) -> Result<Pins, Failure> {
    let usual = || config::dirs::state();
    let state = state.map_or_else(usual, |dir| Ok(dir.to_path_buf()))?;
    Ok(Pins::load(Some(&state))?)
}

/// The validity period of a certificate, and how to renew an expired one.
fn validity(keys: &NodeKeys, node_id: NodeId) -> String {
    let from = keys.first_valid_day();
    let until = keys.last_valid_day();
    match keys.validity(SystemTime::now()) {
        Validity::Valid => format!("valid until {until}"),
        Validity::NotYet => format!("NOT VALID YET: valid from {from}, until {until}"),
        Validity::Expired => {
            format!("EXPIRED: valid until {until}; renew it with `rustchat keys renew {node_id}`")
        }
    }
}
