//! `rustchat link`: lists other clusters, and says which ones this cluster trusts.

use super::survey::{SurveyArgs, no_answer, survey};
use clap::{Arg, Subcommand};
use rustchat_admin_api::cluster::{LinkAction, LinkRequest};
use rustchat_admin_api::{Empty, LINKS, Request};
use rustchat_chat::text::printable;
use rustchat_cli_core::connection::api::{done, execute, fetch, read};
use rustchat_cli_core::console::json::{print_done, print_json};
use rustchat_cli_core::console::output::print_text;
use rustchat_cli_core::console::prompt::{ask_line, can_ask};
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::{CONNECTION, CallArgs, TargetArgs};
use rustchat_net::tls::Fingerprint;
use rustchat_report::columns::{Column, lay_out};
use rustchat_report::links::{LinkState, links};
use rustchat_report::{NodeReport, document};
use serde_json::json;
use std::time::Duration;

#[derive(Clone, Debug, Subcommand)]
pub enum LinkCommand {
    /// List the other clusters on the network, whether each is trusted, and the state of its
    /// federation link
    List(SurveyArgs),
    /// Trust another cluster. Once both clusters trust each other, their users can exchange
    /// messages
    #[command(mut_arg("fingerprint", key_of_the_other))]
    #[command(mut_arg("server_fingerprint", |arg| arg.hide(false).help_heading(CONNECTION)))]
    Trust {
        /// Name, ID or key fingerprint of the cluster, or HOST:PORT of one of its servers
        who: String,
        /// Local name for the other cluster, used after the @ in user names [default: the cluster's
        /// own name]
        #[arg(long = "as", value_name = "NAME")]
        name: Option<String>,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Pin the new key of a cluster that has replaced its certificate authority (CA). Conversations
    /// and queued messages are kept
    #[command(mut_arg("fingerprint", |arg| key_of_the_other(arg).required(true)))]
    #[command(mut_arg("server_fingerprint", |arg| arg.hide(false).help_heading(CONNECTION)))]
    Rekey {
        /// Name, ID, key fingerprint or address of the cluster, as shown by `link list`
        who: String,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Stop trusting a cluster. This stops messages in both directions
    Distrust {
        /// Name, ID, key fingerprint or address of the cluster, as shown by `link list`
        who: String,
        #[command(flatten)]
        call: CallArgs,
    },
    /// Resume a federation link that stopped because the other cluster's history changed. Find out
    /// why it changed before you resume
    Resume {
        /// Name, ID, key fingerprint or address of the cluster, as shown by `link list`
        who: String,
        #[command(flatten)]
        call: CallArgs,
    },
}

/// `link trust` and `link rekey` involve two keys, and `--fingerprint` is the one that people compare.
fn key_of_the_other(fingerprint: Arg) -> Arg {
    let help = "Expected key fingerprint of the other cluster, from its `rustchat keys show`";
    fingerprint.help(help).help_heading(None::<&str>)
}

/// `rustchat link`. Exits with 77 if the cluster has another key than the one given, or if nobody
/// has compared the key.
pub(crate) async fn link(command: &LinkCommand) -> Outcome {
    let (order, who, name, call) = match command {
        LinkCommand::List(args) => return list(&args.target, args.json).await,
        LinkCommand::Trust { who, name, call } => (LinkAction::Trust, who, name.clone(), call),
        LinkCommand::Rekey { who, call } => (LinkAction::Rekey, who, None, call),
        LinkCommand::Distrust { who, call } => (LinkAction::Distrust, who, None, call),
        LinkCommand::Resume { who, call } => (LinkAction::Resume, who, None, call),
    };
    let mut call = call.clone();
    let key = match order {
        LinkAction::Trust | LinkAction::Rekey => call.admin.trust.fingerprint.take(),
        LinkAction::Distrust | LinkAction::Resume => None,
    };
    let fingerprint = key.map(|key| key.to_string());
    let request = LinkRequest { order, who: who.clone(), name, fingerprint };
    let document = fetch(&call.admin, &Request::post(LINKS, &request)).await?;
    let answer = read(&document);
    let Some(key) = answer.fingerprint.as_ref().and_then(|key| key.parse().ok()) else {
        return print_done(call.json, &done::<Empty>(&document)?.text);
    };
    confirm(&answer.text, key).await?;
    execute(&call, LINKS, &LinkRequest { fingerprint: answer.fingerprint, ..request }).await
}

/// Asks the user to compare the key of the other cluster.
async fn confirm(text: &str, key: Fingerprint) -> Result<(), Failure> {
    let text = printable(text).into_owned();
    if !can_ask() {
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
    match ask_line(question).await?.as_deref() {
        Some("yes") => Ok(()),
        _ => Err(Failure::text(Kind::Auth, "not trusted: nothing was changed")),
    }
}

/// Lists the other clusters, merged from the answers of all servers of this cluster.
async fn list(target: &TargetArgs, as_json: bool) -> Outcome {
    let rows = survey(target).await?;
    if rows.iter().all(|row| row.fresh().is_none()) {
        return no_answer(&rows);
    }
    if as_json {
        return print_json(json!({ "links": document::links(&rows) }));
    }
    print_text(&table(&rows))
}

fn table(rows: &[NodeReport]) -> String {
    let all = links(rows);
    if all.is_empty() {
        return "no other cluster found; `rustchat link trust HOST:PORT` adds one by address"
            .to_owned();
    }
    let columns = [
        Column::left("CLUSTER", 16),
        Column::left("STATE", 12),
        Column::right("RTT", 8),
        Column::right("QUEUE", 9),
        Column::right("SEEN", 8).gap(2),
        Column::left("ADDRESS", 22).gap(1),
        Column::fit("KEY"),
    ];
    let mut lines = lay_out(columns, all.iter().map(row));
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

fn row(link: &LinkState) -> [String; 7] {
    let unknown = || "-".to_owned();
    let rtt = link.view.round_trip_us.map_or_else(unknown, |us| {
        format!("{:.1}ms", Duration::from_micros(us).as_secs_f64() * 1000.0)
    });
    let queued = link.queued.map_or_else(unknown, |queued| queued.to_string());
    let seen = format!("{}s", link.heard.as_secs());
    [link.name(), link.state.word(), &rtt, &queued, &seen, &link.view.address, &link.view.key]
        .map(|cell| printable(cell).into_owned())
}
