//! Writes the directory of a new cluster: `nodes.conf`, keys, invitations and server archives.

use super::files::{NODES, PUBLIC};
use super::invitations;
use super::plan::ClusterPlan;
use super::server::{self, archive_name};
use super::values::Values;
use super::web::{self, Certificate, WebPlan};
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_cli_core::codes::new_code;
use rustchat_cli_core::config;
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::output;
use rustchat_cli_core::console::shell;
use rustchat_cli_core::machine::archive::{self, PRIVATE, failed, write_new};
use rustchat_cli_core::machine::web_certificate;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_net::tls::web_authority::Issued;
use rustchat_net::tls::{self, Fingerprint};
use rustchat_os::clock::now_ms;
use serde_json::{Value, json};
use std::fs::{self, DirBuilder};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::time::SystemTime;

pub(crate) const CODES: &str = "invitations.txt";

pub(crate) const PROXY_ADVICE: &str =
    "Set up the proxy on each server: docs/admin/gateways.md has nginx and Caddy.";

pub(crate) const PUSH_ADVICE: &str =
    "Each person turns push on with /push; `rustchat drill ROOM` tests it.";

pub(crate) fn run(plan: &ClusterPlan, as_json: bool) -> Outcome {
    let written = directory(plan)?;
    if as_json {
        return print_json_line(document(plan, &written));
    }
    report(plan, &written)?;
    Ok(End::Done)
}

pub(crate) struct Written {
    key: Fingerprint,
    /// The address of the page that people are given.
    web_url: Option<String>,
    web_certificate: Option<Issued>,
}

pub(crate) fn directory(plan: &ClusterPlan) -> Result<Written, Failure> {
    DirBuilder::new().mode(0o700).create(&plan.out).map_err(|why| failed(&plan.out, &why))?;
    // An incomplete directory would be in the way of the next attempt.
    write(plan).inspect_err(|_| drop(fs::remove_dir_all(&plan.out)))
}

fn write(plan: &ClusterPlan) -> Result<Written, Failure> {
    let keys = plan.out.join("keys");
    let now = SystemTime::now();
    let key = tls::make_keys(&keys, &plan.cluster, now)?;
    let origin = tls::origin_of(&keys);
    let origin = origin.ok_or_else(|| Failure::text(Kind::Bug, "the new keys name no cluster"))?;
    let nodes = plan.nodes_conf(ClusterId(origin.cluster)).into_bytes();
    write_new(&plan.out.join(NODES), &nodes, PUBLIC)?;
    if plan.invitations > 0 {
        let codes: Vec<String> = (0..plan.invitations).map(|_| new_code()).collect();
        write_new(&plan.out.join(CODES), (codes.join("\n") + "\n").as_bytes(), PRIVATE)?;
        let hashes = invitations::text(&codes, now_ms()).into_bytes();
        write_new(&keys.join(invitations::FILE), &hashes, PRIVATE)?;
    }
    let nodes = config::read(&plan.out.join(NODES))?;
    let web_certificate = plan.web.issue(&plan.out, &nodes)?;
    if plan.web != WebPlan::default() {
        let text = toml::to_string(&plan.web).map_err(|why| Failure::new(Kind::Bug, why))?;
        write_new(&plan.out.join(web::FILE), text.as_bytes(), PUBLIC)?;
    }
    for node_id in (1..).map(NodeId).take(plan.hosts.len()) {
        tls::make_node(&keys, node_id, false, now)?;
        let files =
            server::files(&plan.out, &nodes, node_id, &plan.data, &plan.web, Values::new())?;
        archive::write(&plan.out.join(archive_name(&plan.cluster, node_id)), &files)?;
    }
    let web_url = plan.web.urls(&nodes, NodeId(1)).into_iter().next();
    Ok(Written { key, web_url, web_certificate })
}

fn document(plan: &ClusterPlan, written: &Written) -> Value {
    let file = |name: &str| plan.out.join(name).display().to_string();
    let servers = (1..).map(NodeId).zip(&plan.hosts).map(|(node_id, host)| {
        let archive = file(&archive_name(&plan.cluster, node_id));
        json!({ "archive": archive, "host": host, "id": node_id.to_string() })
    });
    json!({
        "cluster": plan.cluster,
        "dir": plan.out.display().to_string(),
        "fingerprint": written.key.to_string(),
        "invitations": (plan.invitations > 0).then(|| file(CODES)),
        "push": plan.web.push,
        "servers": servers.collect::<Vec<_>>(),
        "web_url": written.web_url,
    })
}

fn report(plan: &ClusterPlan, written: &Written) -> io::Result<()> {
    let mut out = output();
    let file = |name: &str| shell::path(&plan.out.join(name));
    let servers = plan.hosts.len();
    writeln!(out, "The files of cluster {:?} are in {}.", plan.cluster, shell::path(&plan.out))?;
    writeln!(out, "{} of {servers} servers may fail.", servers.saturating_sub(1) / 2)?;
    writeln!(out, "\n1. Copy each archive to its server, and run there as root:")?;
    for (node_id, host) in (1..).map(NodeId).zip(&plan.hosts) {
        let archive = archive_name(&plan.cluster, node_id);
        writeln!(out, "   on {host}:\n     rustchat setup install {archive}")?;
    }
    writeln!(out, "   The cluster begins once all of its servers have started.")?;
    writeln!(out, "\n2. People connect with:")?;
    writeln!(out, "     {}", plan.chat_command(written.key))?;
    if plan.invitations == 0 {
        writeln!(out, "   Anybody may register until you run `rustchat registration invite`.")?;
    } else {
        let days = invitations::VALID_DAYS;
        writeln!(out, "   Each of them needs a code from {}.", file(CODES))?;
        writeln!(out, "   The codes are valid for {days} days; `rustchat invite add` makes more.")?;
    }
    if let Some(url) = &written.web_url {
        page_advice(plan, url, written).lines().try_for_each(|line| writeln!(out, "   {line}"))?;
    }
    if plan.web.push {
        writeln!(out, "   {PUSH_ADVICE}")?;
    }
    writeln!(out, "\n3. Keep the directory in a safe place, off the servers.")?;
    writeln!(out, "   `rustchat setup add` and renewals of keys need it; no backup has its keys.")
}

fn page_advice(plan: &ClusterPlan, url: &str, written: &Written) -> String {
    let mut lines = vec![match plan.invitations {
        0 => format!("WARNING: anybody who reaches {url} can register, and read all public rooms."),
        _ => format!("In a browser, they open {url}/#invite=CODE."),
    }];
    let name = plan.web.name.as_ref();
    lines.extend(name.map(|name| format!("Give {name} the addresses of all servers in DNS.")));
    lines.push(match &written.web_certificate {
        Some(issued) => web_certificate::advice_to_import(&plan.out.join("keys"), issued),
        None if plan.web.certificate == Certificate::Proxy => PROXY_ADVICE.to_owned(),
        None if plan.web.certificate == Certificate::Acme => {
            "Open port 443 to all. The servers order their certificates, and so accept the \
             authority's terms of service."
                .to_owned()
        }
        None => "Put fullchain.pem and privkey.pem beside each server's rustchat.toml. They must \
                 be valid for all of its web_urls, and readable by the service's user."
            .to_owned(),
    });
    lines.join("\n")
}
