//! `rustchat link`: lists other clusters, and says which ones this cluster trusts.

use super::api::{AdminReply, post_order, report};
use super::args::{AdminArgs, LinkCommand};
use super::show::no_answer;
use crate::cli::connect::targets;
use crate::cli::connect_args::TargetArgs;
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use crate::cli::output::print_lines;
use rustchat_chat::text::{printable, printable_json};
use rustchat_net::survey::ask_all;
use rustchat_net::tls::Fingerprint;
use rustchat_report::links::{LinkState, links};
use rustchat_report::{NodeReport, document};
use serde_json::{Value, json};
use std::io::{self, IsTerminal, Write};
use std::time::Duration;

/// Timeout for the answer of one server.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// Admin API path for links.
const PATH: &str = "/v1/links";

/// `rustchat link`. Exits with 77 if the cluster has another key than the one given, or if nobody
/// has compared the key.
pub(in crate::cli) async fn link(command: &LinkCommand) -> Outcome {
    match command {
        LinkCommand::List { target, json } => list(target, *json).await,
        LinkCommand::Trust { who, name, fingerprint, admin } => {
            let request = |key: Option<Fingerprint>| {
                let key = key.map(|key| key.to_string());
                json!({ "order": "trust", "who": who, "name": name, "fingerprint": key })
            };
            trust(admin, &request, *fingerprint).await
        }
        LinkCommand::Distrust { who, admin } => {
            report(post_order(PATH, admin, &json!({ "order": "distrust", "who": who })).await?)
        }
        LinkCommand::Resume { who, admin } => {
            report(post_order(PATH, admin, &json!({ "order": "resume", "who": who })).await?)
        }
    }
}

async fn trust(
    admin: &AdminArgs,
    request: &(impl Fn(Option<Fingerprint>) -> Value + Sync),
    given: Option<Fingerprint>,
) -> Outcome {
    match post_order(PATH, admin, &request(given)).await? {
        AdminReply::Confirm { text, key } => {
            confirm(&text, key).await?;
            report(post_order(PATH, admin, &request(Some(key))).await?)
        }
        answer => report(answer),
    }
}

/// Asks the user to compare the key of the other cluster.
async fn confirm(text: &str, key: Fingerprint) -> Result<(), Failure> {
    let text = printable(text).into_owned();
    if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        let text = format!(
            "{text} has the key {key}: compare it with what its administrator sees in `rustchat keys \
             show`, and add --fingerprint {key}"
        );
        return Err(Failure::text(Kind::Auth, text));
    }
    let question = format!(
        "{text} has the key\n\n    {key}\n\n\
         Compare it with what its administrator sees in `rustchat keys show`.\n\
         Is it the same (yes/no)? "
    );
    let asked = tokio::task::spawn_blocking(move || {
        io::stderr().lock().write_all(question.as_bytes())?;
        let mut answer = String::new();
        io::stdin().read_line(&mut answer)?;
        io::Result::Ok(answer)
    });
    match asked.await.map_err(io::Error::other)??.trim() {
        "yes" => Ok(()),
        _ => Err(Failure::text(Kind::Auth, "not trusted: nothing was changed")),
    }
}

/// Lists the other clusters, merged from the answers of all servers of this cluster.
async fn list(target: &TargetArgs, as_json: bool) -> Outcome {
    let rows = ask_all(targets(target)?, ANSWER_TIMEOUT, None, target.security()?).await;
    if rows.iter().all(|row| row.fresh().is_none()) {
        return no_answer(&rows);
    }
    if as_json {
        let document = json!({ "links": document::links(&rows), "schema": 1 });
        let text = serde_json::to_string_pretty(&document).map_err(io::Error::from)?;
        print_lines(&printable_json(&text))?;
        return Ok(End::Done);
    }
    print_lines(&table(&rows))?;
    Ok(End::Done)
}

fn table(rows: &[NodeReport]) -> String {
    let all = links(rows);
    if all.is_empty() {
        return "no other cluster found; `rustchat link trust HOST:PORT` adds one by address"
            .to_owned();
    }
    let mut lines = vec![format!(
        "{:<16}{:<12}{:>8}{:>9}{:>8}  {:<22} KEY",
        "CLUSTER", "STATE", "RTT", "QUEUE", "SEEN", "ADDRESS"
    )];
    lines.extend(all.iter().map(line));
    for link in all.iter().filter(|link| !link.view.why.is_empty()) {
        lines.push(format!("{}: {}", link.name(), link.view.why));
    }
    lines.extend(all.iter().filter_map(LinkState::turned_down));
    let is_ambiguous =
        |link: &&LinkState| all.iter().filter(|other| other.name() == link.name()).count() > 1;
    for link in all.iter().filter(is_ambiguous) {
        let name = link.name();
        let state = link.state.word();
        let id = link.view.cluster;
        lines.push(format!("{} ({state}) has the ID {id}", printable(name)));
    }
    lines.join("\n")
}

fn line(link: &LinkState) -> String {
    let unknown = || "-".to_owned();
    let rtt = link.view.round_trip_us.map_or_else(unknown, |us| {
        format!("{:.1}ms", Duration::from_micros(us).as_secs_f64() * 1000.0)
    });
    let queued = link.queued.map_or_else(unknown, |queued| queued.to_string());
    format!(
        "{:<16}{:<12}{rtt:>8}{queued:>9}{:>8}  {:<22} {}",
        printable(link.name()),
        link.state.word(),
        format!("{}s", link.heard.as_secs()),
        printable(&link.view.address),
        printable(&link.view.key),
    )
}
