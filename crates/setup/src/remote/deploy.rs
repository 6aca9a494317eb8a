//! `rustchat setup --ssh`: creates a cluster's directory, and installs and starts its servers.

use super::host::Host;
use super::program::Program;
use super::proposal::{Proposal, interrupted};
use super::waiting::{self, START_TIME};
use super::{backup_key, checks};
use crate::args::SetupArgs;
use crate::directory::ClusterDirectory;
use crate::files::{HostFiles, NODES, TLS_CERT, TLS_KEY, placed};
use crate::given_files::read_certificate;
use crate::plan::ClusterPlan;
use crate::protocol::{ClusterView, Request, VERSION};
use crate::web::{Certificate, WebPlan};
use crate::{create, server};
use rustchat_chat::ids::NodeId;
use rustchat_cli_core::config::{self, Nodes};
use rustchat_cli_core::console::output::print_text;
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::machine::installed::CONFIG_DIR;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_net::tls::{self, web_authority};
use std::path::Path;

/// Without this file, hosts that were all emptied would start an empty cluster with the old ID.
const FOUNDED: &str = "founded";

pub(crate) async fn run(plan: &ClusterPlan, args: &SetupArgs) -> Outcome {
    let certificate = certificate(plan, args)?;
    let is_repeated = plan.out.exists();
    let nodes = if is_repeated { earlier_nodes(plan)? } else { plan.nodes()? };
    let login = args.remote.login(&plan.out)?;
    let programs = Program::read_all(&args.remote.program)?;
    let mut hosts = Host::connect_all(&nodes.nodes, &login, &programs).await?;
    let mut proposal = check(plan, &nodes, &mut hosts).await?;
    proposal.steps = steps(plan, &hosts);
    if !proposal.confirm(&args.remote).await? {
        return Ok(End::Done);
    }
    if !is_repeated {
        create::directory(plan)?;
    }
    login.save(&plan.out)?;
    let mut dir = ClusterDirectory::find(Some(&plan.out))?;
    if dir.web != plan.web && hosts.iter().all(|host| !host.state.has_settings) {
        plan.web.issue(&dir.path, &dir.nodes)?;
        dir.web = plan.web.clone();
        dir.save(Vec::new())?;
    }
    start(plan, &nodes, &mut hosts, &certificate).await.map_err(interrupted)?;
    for host in &mut hosts {
        host.read_installation(&dir.cluster_key()?).await?;
    }
    dir.save(hosts.iter().filter_map(|host| host.installation.clone()).collect())?;
    waiting::for_gateways(&mut hosts).await?;
    report(plan, &nodes)
}

fn certificate(plan: &ClusterPlan, args: &SetupArgs) -> Result<HostFiles, Failure> {
    if (plan.web.certificate == Certificate::Public) != args.tls_cert.is_some() {
        return Err(Failure::usage(
            "--web public goes with --tls-cert FILE and --tls-key FILE; --web acme needs neither",
        ));
    }
    let files = read_certificate(args.tls_cert.as_deref().zip(args.tls_key.as_deref()))?;
    Ok([TLS_CERT, TLS_KEY]
        .map(|name| Path::new(CONFIG_DIR).join(name))
        .into_iter()
        .zip(files)
        .collect())
}

/// Reads the servers of an existing directory, and refuses one that differs from the plan.
fn earlier_nodes(plan: &ClusterPlan) -> Result<Nodes, Failure> {
    let nodes = config::read(&plan.out.join(NODES))?;
    let hosts: Vec<_> = nodes.nodes.iter().map(|node| node.host.as_str()).collect();
    if nodes.cluster == plan.cluster && hosts == plan.hosts {
        return Ok(nodes);
    }
    let out = shell::path(&plan.out);
    let text = format!(
        "{out} was made for cluster {:?} on {}: repeat those options to continue it, change its \
             hosts with `rustchat setup add` or `rustchat setup replace`, or choose another \
             directory for a new cluster with --out",
        nodes.cluster,
        hosts.join(",")
    );
    Err(Failure::text(Kind::Refused, text))
}

/// Installed servers keep their settings, so other choices need `setup set`.
async fn check_choices(
    plan: &ClusterPlan,
    hosts: &mut [Host],
    proposal: &mut Proposal,
) -> Result<(), Failure> {
    let Some(host) = hosts.iter_mut().find(|host| host.state.has_settings) else { return Ok(()) };
    let installed = WebPlan::of(&host.ask(Request::Export).await?);
    let Some(options) = plan.web.options_to_change(&installed) else { return Ok(()) };
    let out = shell::path(&plan.out);
    let text = format!(
        "the servers have other choices, which this command keeps. To change them, run this:\n  \
         rustchat setup set --dir {out} {options}"
    );
    // With unchanged options, the difference was made by hand.
    match WebPlan::read(&plan.out)? == plan.web {
        true => proposal.warnings.push(text),
        false => proposal.refusals.push(text),
    }
    Ok(())
}

async fn check(plan: &ClusterPlan, nodes: &Nodes, hosts: &mut [Host]) -> Result<Proposal, Failure> {
    let mut proposal = Proposal::default();
    let key = tls::authority_of(&plan.out.join("keys")).ok().map(|key| key.to_string());
    for host in &*hosts {
        checks::identity(host, key.as_deref(), &mut proposal);
    }
    proposal.check()?;
    check_choices(plan, hosts, &mut proposal).await?;
    let cluster_exists = hosts.iter().any(|host| host.state.was_member);
    if plan.out.join(FOUNDED).exists() && hosts.iter().all(|host| !host.state.has_settings) {
        proposal.refusals.push(format!(
            "all servers of this cluster are lost: restore a backup with `rustchat setup \
             restore FILE`, or move {} aside for a new cluster",
            plan.out.display()
        ));
    }
    for host in hosts.iter_mut().filter(|host| !host.state.has_settings) {
        let node_id = host.node.node_id;
        checks::empty(host, &server::data(&plan.data, nodes, node_id), &mut proposal).await?;
        if cluster_exists {
            let advice = format!("run `rustchat setup replace {node_id}`");
            proposal.refusals.push(format!("{} has lost its server: {advice}", host.node.host));
        }
    }
    proposal.check()?;
    let settings = nodes.nodes.iter().map(|node| plan.web.settings(nodes, node.node_id));
    checks::network(hosts, &settings.collect::<Vec<_>>(), &mut proposal).await?;
    if let Some(name) = &plan.web.name {
        let problems = checks::shared_name(name, &nodes.nodes).await;
        match plan.web.certificate {
            Certificate::Acme => proposal.failed_checks.extend(problems),
            _ => proposal.warnings.extend(problems),
        }
    }
    Ok(proposal)
}

fn steps(plan: &ClusterPlan, hosts: &[Host]) -> Vec<String> {
    let mut steps = Vec::new();
    if !plan.out.exists() {
        steps.push(format!("Make the cluster's keys in {}.", plan.out.display()));
    }
    steps.extend(hosts.iter().map(|Host { node, state, .. }| {
        let action = match (state.has_settings, state.is_running) {
            (false, _) => format!("install rustchat {VERSION}, its user and its service"),
            (true, false) => "keep its files, and start it".to_owned(),
            (true, true) => "it runs, and stays as it is".to_owned(),
        };
        format!("Server {} on {}: {action}.", node.node_id, node.host)
    }));
    let is_new = hosts.iter().any(|host| !host.state.has_settings);
    if is_new && let Some(acme) = &plan.web.acme {
        steps.push(format!("Order certificates from {acme}, accepting its terms of service."));
    }
    if plan.web.certificate == Certificate::Public {
        steps.push(format!("Install your certificate as {TLS_CERT} and {TLS_KEY} on each."));
    }
    steps.extend(is_new.then(|| match plan.web.push {
        true => "Turn on push, through the services of Apple, Google and others.".to_owned(),
        false => "Leave push off: without --push, a closed chat calls nobody.".to_owned(),
    }));
    let how = match hosts.iter().filter(|host| host.state.has_settings).count() {
        kept if kept == hosts.len() => "with the settings that they have",
        0 => "encrypted",
        _ => "encrypted on the hosts that are installed now",
    };
    steps.push(format!("Turn on nightly backups, {how}."));
    steps
}

async fn start(
    plan: &ClusterPlan,
    nodes: &Nodes,
    hosts: &mut [Host],
    certificate: &HostFiles,
) -> Result<(), Failure> {
    for host in &mut *hosts {
        if host.state.has_settings {
            host.execute(Request::ReplaceCertificate(certificate.clone())).await?;
            continue;
        }
        let node_id = host.node.node_id;
        let recipient = backup_key::recipient(&plan.out)?;
        let further = [(backup_key::SETTING.to_owned(), vec![recipient].into())].into();
        let own = server::files(&plan.out, nodes, node_id, &plan.data, &plan.web, further)?;
        let mut files = placed(own, CONFIG_DIR.as_ref());
        files.extend(certificate.clone());
        files.extend(server::data_drop_in(&plan.data));
        host.install(files, server::data(&plan.data, nodes, node_id)).await?;
    }
    for host in &mut *hosts {
        host.start(true).await?;
    }
    let is_up = |view: &ClusterView| nodes.nodes.iter().all(|node| view.is_ready(node.node_id));
    waiting::until(hosts, "the cluster is ready", START_TIME, &is_up).await?;
    let file = plan.out.join(FOUNDED);
    std::fs::write(&file, "This cluster has been started.\n").map_err(|why| failed(&file, &why))
}

fn report(plan: &ClusterPlan, nodes: &Nodes) -> Outcome {
    let keys = plan.out.join("keys");
    let mut lines = vec![format!("\nCluster {:?} runs. People use it with:", plan.cluster)];
    lines.extend(plan.web.urls(nodes, NodeId(1)).first().map(|url| format!("  {url}")));
    lines.push(format!("  {}", plan.chat_command(tls::authority_of(&keys)?)));
    match plan.web.certificate {
        Certificate::Own => {
            let file = shell::path(&keys.join(web_authority::AUTHORITY_FILE));
            lines.push(format!("For the page, they import {file} once on each device."));
        }
        Certificate::Proxy => lines.push(create::PROXY_ADVICE.to_owned()),
        _ => {}
    }
    lines.extend(plan.web.push.then(|| create::PUSH_ADVICE.to_owned()));
    if plan.invitations == 0 {
        lines.push("Anybody may register until you run `rustchat registration invite`.".into());
    } else {
        lines.push(format!("Those whom you do not import need a code from {}.", create::CODES));
    }
    lines.push(format!(
        "\nKeep a safe copy of its directory: only that has the keys for new servers and\n\
         for the backups. Admin commands work in it:\n  cd {}\n  \
         rustchat rooms add general --default\n  \
         rustchat user import staff.xlsx --links --out links.csv",
        shell::path(&plan.out)
    ));
    print_text(&lines.join("\n"))
}
