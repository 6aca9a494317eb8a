//! `rustchat setup set`: changes settings and setup choices on all servers.

mod choices;
mod differences;
mod edit;
mod rollout;

use super::backup_key::{self, NewKey};
use super::cluster::Cluster;
use super::host::Host;
use super::inherit::names_database;
use super::own_certificate::Draft;
use super::proposal::Proposal;
use super::{checks, rolling};
use crate::args::SetArgs;
use crate::configuration::Installation;
use crate::directory::ClusterDirectory;
use crate::given_files::{GivenFiles, read_certificate, read_store_url};
use crate::protocol::{ClusterView, Effect, Request, VERSION, Validation};
use crate::values::{COPY_SETTING, LISTENERS};
use crate::web::{Certificate, WebPlan};
use choices::WebChanges;
use edit::{Edit, Wish};
use rollout::Rollout;
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::backup_file::check_recipients;
use rustchat_cli_core::console::output::{print_lines, print_text};
use rustchat_cli_core::machine::installed::CONFIG_DIR;
use rustchat_cli_core::machine::web_certificate;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;

pub(crate) async fn run(args: &SetArgs) -> Outcome {
    let dir = ClusterDirectory::find(args.dir.as_deref())?;
    let new_key = args.new_backup_key.then(NewKey::generate);
    let mut wish = wish(args, new_key.as_ref())?;
    let mut cluster = Cluster::connect(dir, &args.remote, &[]).await?;
    let mut proposal = Proposal::default();
    let selected = cluster.select(&args.node, &mut proposal).map_err(|why| {
        let is_absent = why.kind == Kind::Again && !cluster.installations().is_empty();
        let advice = if is_absent {
            "\nTo change only the other servers, name them with --node ID,ID."
        } else {
            ""
        };
        Failure::text(why.kind, format!("{why}{advice}"))
    })?;
    let draft = own_certificate(&cluster, &wish.web, &mut proposal)?;
    wish.own_certificate = draft.as_ref().map(Draft::certificate);
    if selected.len() > 1 && wish.store.as_deref().is_some_and(names_database) {
        return Err(Failure::usage(
            "--store-file names a database, which only one server may use: add --node ID",
        ));
    }
    let edits = edits(&cluster, &selected, &wish)?;
    print_differences(&cluster, &edits)?;
    for edit in edits.values() {
        proposal.warnings.extend(edit.exposed_secrets());
        proposal.warnings.extend(edit.risks());
    }
    if wish.is_empty() {
        set_interrupted_changes_aside(&mut cluster, &mut proposal);
    }
    if new_key.is_none() {
        cluster.check_backup_key(&mut proposal);
    }
    let view = cluster.view.clone();
    let has_work = |host: &Host| {
        edits.get(&host.node.node_id).is_some_and(|edit| effect(host, edit) != Effect::default())
    };
    for edit in edits.values() {
        let about = |text| format!("{}: {text}", edit.after.host);
        proposal.refusals.extend(edit.refusals.iter().map(about));
    }
    proposal.check()?;
    let hosts = cluster.front(has_work);
    rolling::sort(hosts, &view);
    for host in &mut *hosts {
        if let Some(edit) = edits.get(&host.node.node_id) {
            check(host, edit, &view, &mut proposal).await?;
        }
    }
    proposal.check()?;
    if hosts.is_empty() {
        proposal.print_warnings();
        if !args.remote.dry_run {
            cluster.save().await?;
        }
        return print_text("Nothing to change.");
    }
    let rollout = plan(hosts, &edits, &view, args, &mut proposal);
    if rollout.orders_certificates {
        check_names(&cluster, &wish.web, &mut proposal).await;
    }
    if new_key.is_some() {
        proposal.steps.insert(0, format!("Add a new private key to {}.", backup_key::FILE));
    }
    if !proposal.confirm(&args.remote).await? {
        return Ok(End::Done);
    }
    // The keys come first: a server must never use one that nobody has.
    new_key.iter().try_for_each(|key| key.save(&cluster.dir.path))?;
    draft.iter().try_for_each(|draft| draft.save(&cluster.dir))?;
    cluster.save().await?;
    let hosts = cluster.front(has_work);
    let changes =
        hosts.iter().filter_map(|host| Some(edits.get(&host.node.node_id)?.change.clone()));
    let changes = changes.collect();
    rollout.run(hosts, changes).await?;
    let mut lines = vec![format!("\n{}", hosts[0].survey().await?.table)];
    if let Some(after) = edits.values().next().map(|edit| &edit.after) {
        cluster.dir.learn_choices(after);
    }
    cluster.save().await?;
    let new_authority = draft.filter(|draft| draft.issued.has_new_authority);
    let keys = cluster.dir.path.join("keys");
    lines
        .extend(new_authority.map(|draft| web_certificate::advice_to_import(&keys, &draft.issued)));
    lines.extend(new_key.map(|_| {
        "Update your safe copy of this directory: only it can decrypt new backups.".to_owned()
    }));
    print_text(&lines.join("\n"))
}

fn wish(args: &SetArgs, new_key: Option<&NewKey>) -> Result<Wish, Failure> {
    let mut settings = BTreeMap::new();
    let recipients =
        new_key.map(|key| (backup_key::SETTING.to_owned(), vec![key.recipient.clone()].into()));
    let set =
        args.settings.iter().cloned().chain(recipients).map(|(key, value)| (key, Some(value)));
    for (key, value) in set.chain(args.unset.iter().map(|key| (key.clone(), None))) {
        if settings.insert(key.clone(), value).is_some() {
            return Err(Failure::usage(format!("{key} is changed twice: leave one out")));
        }
    }
    let recipients = settings.get(backup_key::SETTING).and_then(|it| it.as_ref()?.as_array());
    let recipients =
        recipients.into_iter().flatten().filter_map(|it| Some(it.as_str()?.to_owned()));
    let recipients: Vec<_> = recipients.collect();
    if !recipients.is_empty() {
        // Rejects keys that the nightly job would reject.
        check_recipients(&recipients)?;
    }
    let certificate = read_certificate(args.tls_cert.as_deref().zip(args.tls_key.as_deref()))?;
    Ok(Wish {
        settings,
        web: WebChanges::of(args)?,
        discovery: args.discovery,
        store: args.store_file.as_deref().map(read_store_url).transpose()?,
        files: GivenFiles::read(&args.file)?,
        certificate: ["tls_cert", "tls_key"].into_iter().zip(certificate).collect(),
        own_certificate: None,
    })
}

fn edits(
    cluster: &Cluster,
    selected: &[NodeId],
    wish: &Wish,
) -> Result<BTreeMap<NodeId, Edit>, Failure> {
    let mut edits = BTreeMap::new();
    for host in cluster.hosts.iter().filter(|host| selected.contains(&host.node.node_id)) {
        let Some(installation) = &host.installation else { continue };
        let nodes = crate::nodes_text::parse(&installation.nodes)?;
        let version = host.state.installed_version.as_deref().unwrap_or(VERSION);
        let mut edit = Edit::of(installation, version, &nodes, wish)?;
        if host.state.has_newer_settings {
            edit.activate_unchanged(wish);
        }
        edits.insert(installation.node_id, edit);
    }
    Ok(edits)
}

/// A command that asks for no change only reports an interrupted one, and does not finish it.
fn set_interrupted_changes_aside(cluster: &mut Cluster, proposal: &mut Proposal) {
    for Host { node, state, .. } in &mut cluster.hosts {
        if state.pending_change.take().is_some() {
            let advice = "run that `rustchat setup set` command again";
            proposal.warnings.push(format!("{} has an interrupted change: {advice}", node.host));
        }
    }
}

/// A new certificate, if the administrator chooses `--web own` or gives it another name.
fn own_certificate(
    cluster: &Cluster,
    changes: &WebChanges,
    proposal: &mut Proposal,
) -> Result<Option<Draft>, Failure> {
    let old = cluster.installations().first().map(WebPlan::of).unwrap_or_default();
    let new = changes.applied_to(&old);
    changes.check_fits(&new)?;
    if new.certificate != Certificate::Own
        || (changes.certificate.is_none() && changes.name.is_none())
    {
        return Ok(None);
    }
    let draft = Draft::for_all(&cluster.dir, new.name.as_deref())?;
    if draft.issued.has_new_authority {
        let text = "this makes a new CA for the web UI, which all users must import on each device";
        proposal.warnings.push(text.to_owned());
    }
    Ok(Some(draft))
}

/// Includes the change of an interrupted run.
fn effect(host: &Host, edit: &Edit) -> Effect {
    edit.change.effect.and(host.state.pending_change.unwrap_or_default())
}

fn print_differences(cluster: &Cluster, edits: &BTreeMap<NodeId, Edit>) -> Result<(), Failure> {
    let after =
        |before: Installation| edits.get(&before.node_id).map_or(before, |edit| edit.after.clone());
    let all: Vec<_> = cluster.installations().into_iter().map(after).collect();
    let Some(reference) = cluster.dir.nodes.nodes.first() else { return Ok(()) };
    let lines = differences::between(&all, reference);
    if !lines.is_empty() {
        print_lines(&format!(
            "\nThese differences between the hosts stay:\n  {}",
            lines.join("\n  ")
        ))?;
    }
    Ok(())
}

/// Validates the change on its host.
async fn check(
    host: &mut Host,
    edit: &Edit,
    view: &ClusterView,
    proposal: &mut Proposal,
) -> Result<(), Failure> {
    let name = host.node.host.clone();
    let about = |text: &String| format!("{name}: {text}");
    let installed = host.state.installed_version.clone().unwrap_or_default();
    let running = view.server(host.node.node_id).map(|server| &server.version);
    if effect(host, edit).restart && running.is_some_and(|running| *running != installed) {
        let advice = "finish `rustchat setup upgrade` first";
        proposal.refusals.push(about(&format!("a restart would change its version: {advice}")));
    }
    let validation: Validation = host.ask(Request::ValidateChange(edit.change.clone())).await?;
    // With ACME, a missing certificate is ordered after the restart.
    let is_ordered = Certificate::of(&edit.after.settings) == Certificate::Acme;
    if validation.has_unusable_gateway()
        && !is_ordered
        && view.has_usable_gateways(host.node.node_id)
    {
        proposal
            .failed_checks
            .push(about(&"a gateway would be unusable: see the warnings".to_owned()));
    }
    let Validation { errors, warnings, .. } = validation;
    proposal.refusals.extend(errors.iter().map(about));
    proposal.warnings.extend(warnings.iter().map(about));
    if edit.changed_keys.contains("data") {
        let data = edit.after.settings.get("data").and_then(toml::Value::as_str);
        let data = data.map(|data| Path::new(CONFIG_DIR).join(data));
        let has_data = match data {
            Some(data) => host.ask(Request::HasData(data)).await?,
            None => false,
        };
        if !has_data || host.state.is_running {
            let advice = "stop the server, move its data there, and run this again with --node ID";
            proposal.refusals.push(about(&format!("changing \"data\" moves no data: {advice}")));
        }
    }
    if let Some(url) = &edit.new_database {
        let result = host.execute(Request::CheckDatabase(url.clone())).await;
        proposal.failed_checks.extend(result.err().map(|why| why.to_string()));
    }
    check_ports(host, edit, proposal).await
}

/// Checks that the ports which the server does not have yet are free.
async fn check_ports(host: &mut Host, edit: &Edit, proposal: &mut Proposal) -> Result<(), Failure> {
    let addresses = |installation: &Installation| -> Vec<SocketAddr> {
        LISTENERS
            .iter()
            .filter_map(|key| installation.settings.get(*key)?.as_str()?.parse().ok())
            .collect()
    };
    let old = host.installation.as_ref().map(addresses).unwrap_or_default();
    let mut taken: Vec<_> = old.iter().map(SocketAddr::port).chain(host.node.admin).collect();
    for address in addresses(&edit.after) {
        if taken.contains(&address.port()) {
            continue;
        }
        taken.push(address.port());
        let listen = Request::Listen {
            host: address.ip().to_string(),
            port: address.port(),
            greeting: String::new(),
        };
        proposal.failed_checks.extend(host.execute(listen).await.err().map(|why| why.to_string()));
    }
    host.execute(Request::StopListening).await
}

async fn check_names(cluster: &Cluster, changes: &WebChanges, proposal: &mut Proposal) {
    if let Some(name) = changes.applied_to(&cluster.dir.web).name {
        proposal.failed_checks.extend(checks::shared_name(&name, &cluster.dir.nodes.nodes).await);
    }
}

/// Describes the steps.
fn plan<'a>(
    hosts: &[Host],
    edits: &BTreeMap<NodeId, Edit>,
    view: &'a ClusterView,
    args: &SetArgs,
    proposal: &mut Proposal,
) -> Rollout<'a> {
    let pairs: Vec<_> =
        hosts.iter().filter_map(|host| Some((host, edits.get(&host.node.node_id)?))).collect();
    let restarted: Vec<_> = pairs
        .iter()
        .filter(|(host, edit)| effect(host, edit).restart)
        .map(|(host, _)| *host)
        .collect();
    let changes =
        |edit: &Edit, keys: &[&str]| keys.iter().any(|key| edit.changed_keys.contains(*key));
    let changes_transport = pairs.iter().any(|(_, edit)| changes(edit, &["insecure_plain"]));
    let changes_copy_command = pairs.iter().any(|(_, edit)| changes(edit, &[COPY_SETTING]));
    let is_all_at_once = !restarted.is_empty() && (view.leader.is_none() || changes_transport);
    let orders_certificates = pairs.iter().any(|(host, edit)| {
        let is_changed = changes(edit, &["acme", "web", "web_urls", "https_roots"]);
        WebPlan::of(&edit.after).certificate == Certificate::Acme
            && (is_changed || host.state.pending_change.is_some())
    });
    if is_all_at_once {
        proposal.warnings.push("the servers restart together, which pauses the chat".to_owned());
    } else {
        rolling::check(&restarted, view, proposal);
    }
    for (host, edit) in pairs {
        let Effect { restart, reload, backup } = effect(host, edit);
        let action = match (restart, reload) {
            (true, _) => ", restart it, and wait until it is healthy",
            (false, true) => ", and reload it",
            (false, false) => "",
        };
        let mut lines = vec![format!("{}: change its settings{action}.", host.node.host)];
        lines.extend(
            host.state.pending_change.map(|_| "(finishes an interrupted change)".to_owned()),
        );
        lines.extend(edit.lines.iter().cloned());
        lines.extend(backup.then(|| "(then runs the nightly backup, to test this)".to_owned()));
        proposal.steps.push(lines.join("\n  "));
    }
    if edits.values().any(|edit| changes(edit, &["acme"])) && orders_certificates {
        proposal.steps.push("Order certificates, accepting the CA's terms of service.".to_owned());
    }
    Rollout { view, within: args.within, is_all_at_once, orders_certificates, changes_copy_command }
}
