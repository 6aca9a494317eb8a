//! The steps that `setup recover` and `setup restore` share: from one running server to a healthy
//! cluster with its latest configuration.

use super::backup_key;
use super::cluster::Cluster;
use super::host::Host;
use super::inherit::Overrides;
use super::latest::Known;
use super::newcomer::{self, Newcomer};
use super::proposal::{Proposal, warn_lines};
use super::waiting::{self, START_TIME};
use crate::agent::survey;
use crate::args::RebuildArgs;
use crate::configuration::Installation;
use crate::files::NODES;
use crate::given_files::{GivenFiles, read_store_url};
use crate::protocol::{Chunk, ClusterView, Request};
use rustchat_backup::Checked;
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::backup_file::{self, Identities};
use rustchat_cli_core::console::output::{print_lines, warn};
use rustchat_cli_core::console::progress::Meter;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::TrustArgs;
use serde::Deserialize;
use std::path::{Path, PathBuf};
use std::slice;

/// The part of the JSON of `recover quorum` and `backup restore` that the administrator must read.
#[derive(Deserialize)]
pub(super) struct Consequences {
    consequences: Vec<String>,
}

impl Consequences {
    pub(super) fn print(&self) {
        self.consequences.iter().for_each(|line| warn(line));
    }
}

/// The private keys for the administrator's backups.
pub(super) fn identities(dir: &Path, args: &RebuildArgs) -> Vec<PathBuf> {
    let own = dir.join(backup_key::FILE);
    args.identity.iter().cloned().chain(own.exists().then_some(own)).collect()
}

/// Reads all of a backup on this machine.
pub(super) fn verify(dir: &Path, file: &Path, args: &RebuildArgs) -> Result<Checked, Failure> {
    let keys = Identities::read(&identities(dir, args))?;
    let verified = backup_file::verify(file, &keys).map_err(|why| {
        if why.kind != Kind::Auth {
            return why;
        }
        let text = format!(
            "neither {} nor a key from --identity decrypts {}. This copy of the cluster directory \
             may be older than the backup key: name the newer key with --identity FILE",
            dir.join(backup_key::FILE).display(),
            file.display()
        );
        Failure::text(why.kind, text)
    })?;
    Ok(verified.checked)
}

/// Sends a backup from this machine. It is decrypted here, so the private key stays here.
pub(super) async fn send_backup(
    host: &mut Host,
    file: &Path,
    identities: &[PathBuf],
) -> Result<(), Failure> {
    host.report(&format!("receiving {}", file.display()))?;
    let mut backup = backup_file::open(file, identities)?;
    host.execute(Request::BeginReceiving).await?;
    loop {
        let chunk = Chunk::read(&mut backup).map_err(|why| backup_file::about(file, why))?;
        if chunk.0.is_empty() {
            return Ok(());
        }
        host.execute(Request::Receive(chunk)).await?;
    }
}

/// The cluster as this machine sees it. It may reach servers that the hosts do not.
pub(super) async fn view_from_here(cluster: &Cluster) -> Result<ClusterView, Failure> {
    let _meter = Meter::step("looking for servers that still run");
    let security = TrustArgs::default().of_operator(Some(&cluster.dir.path.join(NODES)))?;
    let saved = cluster.dir.saved_nodes.nodes.iter();
    let mut targets: Vec<_> =
        saved.chain(&cluster.dir.nodes.nodes).map(|node| node.address().for_clients()).collect();
    targets.sort();
    targets.dedup();
    Ok(survey::of(targets, security).await)
}

/// Checks the hosts of these servers, and derives the configuration of those that are empty.
pub(super) async fn newcomers(
    cluster: &mut Cluster,
    node_ids: &[NodeId],
    known: &Known,
    args: &RebuildArgs,
    proposal: &mut Proposal,
) -> Result<Vec<Newcomer>, Failure> {
    let named = args.host.iter().chain(&args.store_file).map(|(node_id, _)| node_id);
    for node_id in named.filter(|id| !cluster.is_known(**id)) {
        proposal.refusals.push(format!("the cluster has no server {node_id}: see its nodes.conf"));
    }
    let given = GivenFiles::read(&args.file)?;
    let mut all = Vec::new();
    for &node_id in node_ids {
        let store = args.store_file.iter().find(|(of, _)| *of == node_id);
        let overrides = Overrides {
            settings: args.set.iter().cloned().collect(),
            store: store.map(|(_, file)| read_store_url(file.as_ref())).transpose()?,
        };
        let inherited = known.configuration(cluster.dir.node(node_id)?, &overrides, &given);
        all.push(Newcomer::check(cluster, node_id, inherited, &overrides, proposal).await?);
    }
    let kept = all.iter().filter(|it| it.inherited.is_none() && !args.file.is_empty());
    proposal.warnings.extend(kept.map(|it| Newcomer::ignored(&it.node.host, "--file")));
    Ok(all)
}

/// The database of a lost server may have survived it, and then nothing needs to be given up.
pub(super) fn check_databases<'a>(
    lost: impl Iterator<Item = &'a Installation>,
    proposal: &mut Proposal,
) {
    for server in lost.filter(|it| it.database.as_deref().is_some_and(|url| !is_local(url))) {
        proposal.failed_checks.push(format!(
            "server {} has its data in a database on another machine. If that still works, install \
             the server by hand with the same URL instead: see docs/admin/mongodb.md",
            server.node_id
        ));
    }
}

/// Whether a database is on its server's host, and so is lost with it.
fn is_local(url: &str) -> bool {
    let authority = url.split('/').nth(2).unwrap_or_default();
    let address = authority.rsplit('@').next().unwrap_or_default();
    ["localhost", "127.", "[::1]", "%2F"].iter().any(|start| address.starts_with(start))
}

pub(super) fn warn_of_absent(cluster: &Cluster, proposal: &mut Proposal) {
    for (node, why) in &cluster.absent {
        proposal.warnings.push(format!(
            "{why}. Server {0} stays down, unless you name a new host with --host {0}=HOST. If the \
             old host may come back, read \"Old servers that come back\" in docs/admin/recovery.md",
            node.node_id
        ));
    }
}

/// Starts the server that has the data, and waits until it leads.
pub(super) async fn start_first(host: &mut Host, with_backups: bool) -> Result<(), Failure> {
    let node_id = host.node.node_id;
    host.start(with_backups).await?;
    let is_ready = |view: &ClusterView| view.is_ready(node_id);
    waiting::until(slice::from_mut(host), "the chat is back", START_TIME, &is_ready).await?;
    print_lines("The chat is available again.")?;
    Ok(())
}

pub(super) const ACCESS_REMINDER: &str = "warning: access that was revoked in the lost time is \
    valid again: see \"Revoke access again\" in docs/admin/recovery.md";

pub(super) const PAGING_REMINDER: &str = "warning: alerts that are firing page again only when \
    your monitoring repeats them, which can take hours: look at its own list of alerts now. Users \
    must repeat their changes to push notifications from the lost time";

pub(super) const FINAL_STEP: &str =
    "Check the certificates, and run the nightly backup on each server.";

/// Checks the certificates and the nightly backups of these servers, and reports what is left to do.
/// `left` has the caller's own items for that report.
pub(super) async fn finish(
    cluster: &mut Cluster,
    node_ids: &[NodeId],
    mut left: Vec<String>,
) -> Outcome {
    cluster.save().await?;
    for (node, _) in &cluster.absent {
        left.push(format!(
            "server {0} is down: run `rustchat setup replace {0}` once {1} is back, or add --host \
             HOST for a new machine",
            node.node_id, node.host
        ));
    }
    let hosts = cluster.front(|host| node_ids.contains(&host.node.node_id));
    let view = waiting::retry_certificates(hosts).await?;
    for host in &mut *hosts {
        let name = host.node.host.clone();
        if !view.has_usable_gateways(host.node.node_id) {
            left.push(format!("{name}: {}", waiting::CERTIFICATE_ADVICE));
        }
        let Some(installation) = &host.installation else { continue };
        if !installation.has_backup_timer {
            warn(&format!("warning: {name} makes no nightly backups"));
            continue;
        }
        if backup_key::recipients_of(installation).is_empty() {
            let advice = "run `rustchat setup set --new-backup-key`";
            warn(&format!("warning: {name} has no key to encrypt its backups to: {advice}"));
        }
        left.extend(host.test_backup().await.err().map(|why| why.to_string()));
    }
    print_lines(&format!("\n{}", hosts[0].survey().await?.table))?;
    let mut notes =
        Proposal { warnings: newcomer::name_problems(cluster).await, ..Proposal::default() };
    cluster.check_backup_key(&mut notes);
    notes.print_warnings();
    left.iter().for_each(|text| warn_lines(&format!("still to do: {text}")));
    Ok(if left.is_empty() { End::Done } else { End::Degraded })
}
