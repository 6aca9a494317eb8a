//! `rustchat config`: checks a server's configuration, or shows the effective settings.

use super::server::{open_admin_port, prerequisites};
use crate::page;
use clap::Subcommand;
use rustchat_chat::text::{printable, printable_json};
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::output;
use rustchat_cli_core::machine::effective_config::{Effective, SettingRow, document};
use rustchat_cli_core::machine::setting_args::{AFTER_HELP, SettingArgs};
use rustchat_cli_core::machine::{data, service};
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use rustchat_net::https::HttpsClient;
use rustchat_report::gateways;
use rustchat_server::GatewayCheck;
use rustchat_wire::code::{GatewayFault, GatewayKind, GatewayState};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::{IsTerminal, Write};
use std::sync::Arc;
use std::time::SystemTime;

#[derive(Clone, Debug, Subcommand)]
pub enum ConfigCommand {
    /// Validate the configuration and print all errors. Exits with code 0 if it is valid, or 78 if
    /// not
    #[command(after_help = AFTER_HELP)]
    Check {
        /// Print one JSON document
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        settings: Box<SettingArgs>,
    },
    /// Print the effective settings that `serve` would use with the same options. Secrets are
    /// redacted
    #[command(after_help = AFTER_HELP)]
    Show {
        /// Also print where each value comes from: flag, env, file:line, credential or default
        #[arg(long)]
        origin: bool,
        /// Print one JSON document, which always includes the origins
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        settings: Box<SettingArgs>,
    },
}

pub(crate) fn run(command: &ConfigCommand) -> Outcome {
    match command {
        ConfigCommand::Check { json: true, settings } => check_as_json(settings),
        ConfigCommand::Check { json: false, settings } => check_as_text(&load(settings)?),
        ConfigCommand::Show { origin, json, settings } => show(&load(settings)?, *origin, *json),
    }
}

/// Loads the configuration that `serve` with these options would use. An error lists all mistakes,
/// one per line.
fn load(settings: &SettingArgs) -> Result<Effective, Failure> {
    let mut effective = Effective::load(&settings.sources())?;
    service::adopt_data(&mut effective)?;
    Ok(effective)
}

/// The results of checking a configuration with which the server starts.
#[derive(Deserialize)]
struct Findings {
    warnings: Vec<String>,
    /// As in `status --json`.
    gateways: Value,
}

fn check(effective: &Effective) -> Result<Findings, Failure> {
    let mut warnings = effective.settings.warnings.clone();
    warnings.extend(effective.compare_store()?);
    warnings.extend(prerequisites::keys::check(effective)?);
    warnings.extend(open_admin_port::warning(effective));
    warnings.extend(data::check(effective)?);
    let push = effective.push();
    if push.is_on
        && let Err(why) = HttpsClient::new(push.roots.as_deref(), push.proxy)
    {
        warnings.push(format!("no push can be sent: https_roots: {why}"));
    }
    let gateways = check_gateways(effective, &mut warnings)?;
    let Some(json) = service::check(effective)? else { return Ok(Findings { warnings, gateways }) };
    let of_service: Findings = serde_json::from_slice(&json).map_err(std::io::Error::from)?;
    for warning in of_service.warnings {
        if !warnings.contains(&warning) {
            warnings.push(format!("for the service's user: {warning}"));
        }
    }
    Ok(Findings { warnings, gateways: of_service.gateways })
}

fn check_gateways(effective: &Effective, warnings: &mut Vec<String>) -> Result<Value, Failure> {
    let check = GatewayCheck {
        web: effective.web(|| page::page(page::release()))?.map(Arc::new),
        hooks: effective.settings.hooks.value,
        irc: effective.settings.irc.value,
        off: effective.gateways_off(),
        tls_cert: effective.public_certificate().map(Arc::new),
    };
    if let Some(acme) = check.web.as_ref().and_then(|web| web.acme.as_ref()) {
        warnings.extend(acme.warnings());
    }
    warnings.extend(check.web.as_ref().and_then(|web| effective.hsts_warning(web)));
    let now_s = rustchat_os::clock::now_ms() / 1000;
    // The page's certificates include those of the other gateways.
    for certificate in check.certificates(GatewayKind::Web) {
        match certificate.load(SystemTime::now()) {
            Ok(_) => warnings.extend(certificate.expiry_warning(now_s)),
            Err(why) => warnings.push(why.to_string()),
        }
    }
    let statuses = check.statuses(Some(&effective.own.host), now_s);
    let problems = statuses.iter().flat_map(|gateway| &gateway.problems);
    let names = problems.filter(|problem| problem.cause == GatewayFault::NameMissing);
    // The page and its webhooks lack the same names.
    warnings.extend(names.map(|problem| problem.text.clone()).collect::<BTreeSet<_>>());
    Ok(gateways::document(&[], &statuses))
}

fn check_as_text(effective: &Effective) -> Outcome {
    let Findings { warnings, gateways } = check(effective)?;
    print_warnings(&warnings)?;
    let state = |kind: GatewayKind| gateways[kind.code()]["state"].as_str().unwrap_or_default();
    let is_unusable = GatewayKind::ALL.map(state).contains(&GatewayState::Unusable.code());
    let verdict = if is_unusable { "a gateway is unusable" } else { "nothing is wrong" };
    let node_id = effective.own.node_id;
    let cluster = &effective.nodes.cluster;
    writeln!(output(), "{verdict}: server {node_id} of cluster {cluster:?}")?;
    for kind in GatewayKind::ALL {
        if let Some(listen) = gateways[kind.code()]["listen"].as_str() {
            writeln!(output(), "{}: {} ({listen})", kind.code(), state(kind))?;
        }
        for url in gateways[kind.code()]["urls"].as_array().into_iter().flatten() {
            writeln!(output(), "  at {}", url.as_str().unwrap_or_default())?;
        }
    }
    Ok(End::Done)
}

fn check_as_json(settings: &SettingArgs) -> Outcome {
    let checked = load(settings).and_then(|effective| Ok((check(&effective)?, effective)));
    let (findings, effective) = checked.as_ref().ok().map(|(found, of)| (found, of)).unzip();
    let errors = checked.as_ref().err().map(ToString::to_string).unwrap_or_default();
    print_json_line(json!({
        "cluster": effective.map(|effective| &effective.nodes.cluster),
        "errors": errors.lines().collect::<Vec<_>>(),
        "gateways": findings.map(|findings| &findings.gateways),
        "node": effective.map(|effective| effective.own.node_id.to_string()),
        "ok": checked.is_ok(),
        "warnings": findings.map(|findings| findings.warnings.as_slice()).unwrap_or_default(),
    }))?;
    checked.map(|_| End::Done)
}

fn show(effective: &Effective, origin: bool, as_json: bool) -> Outcome {
    let mut warnings = effective.settings.warnings.clone();
    warnings.extend(effective.compare_store().unwrap_or_else(|why| Some(why.to_string())));
    print_warnings(&warnings)?;
    let mut out = output();
    if as_json {
        writeln!(out, "{}", printable_json(&format!("{:#}", document(effective))))?;
        return Ok(End::Done);
    }
    for line in table(&effective.rows(), origin, std::io::stdout().is_terminal()) {
        writeln!(out, "{}", printable(&line))?;
    }
    Ok(End::Done)
}

fn print_warnings(warnings: &[String]) -> std::io::Result<()> {
    let mut err = std::io::stderr().lock();
    warnings.iter().try_for_each(|text| writeln!(err, "rustchat: warning: {}", printable(text)))
}

/// Durations are spelled out only `for_people`, because scripts rely on the columns.
fn table(rows: &[SettingRow], origin: bool, for_people: bool) -> Vec<String> {
    let value = |row: &SettingRow| match &row.words {
        Some(words) if for_people => format!("{} ({words})", row.shown),
        _ => row.shown.clone(),
    };
    let keys = rows.iter().map(|row| row.key.len()).max().unwrap_or(0);
    let values = rows.iter().map(|row| value(row).chars().count()).max().unwrap_or(0);
    let line = |row: &SettingRow| match origin {
        true => format!("{:keys$}  {:values$}  {}", row.key, value(row), row.origin),
        false => format!("{:keys$}  {}", row.key, value(row)),
    };
    rows.iter().map(line).collect()
}
