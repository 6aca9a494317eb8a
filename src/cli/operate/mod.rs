//! Commands that manage a running cluster. Queries go to every server. Changes go to one server,
//! which forwards them to the leader if needed.

pub(super) mod args;
pub(super) mod audit;
pub(super) mod hooks;
pub(super) mod http;
pub(super) mod room_args;
pub(super) mod space;
pub(super) mod user_args;

mod links;
mod login;
mod registration;
mod rooms;
mod show;
mod user_tables;
mod users;
mod verify;

pub(super) use http::Endpoint;
pub(super) use links::link;
pub(super) use registration::{invite, new_code, registration};
pub(super) use rooms::rooms;
pub(super) use show::{health, leader_show, member_list};
pub(super) use users::user;
pub(super) use verify::verify;

use super::connect::targets;
use super::installed::Machine;
use super::outcome::{End, Failure, Kind, Outcome};
use super::output::output;
use args::{AdminArgs, DrainArgs, LeaderCommand, MemberCommand, OrderArgs};
use rustchat_chat::text::printable;
use rustchat_net::survey::ask_all;
use rustchat_net::tls::Fingerprint;
use rustchat_report::NodeReport;
use rustchat_wire::code::Role;
use serde_json::{Value, json};
use std::io::{self, IsTerminal, Write};
use std::time::{Duration, Instant};

/// How often `drain --wait` checks the server.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Longest interruption, such as an election, that a command tolerates while history moves.
const MOVE_INTERRUPTION: Duration = Duration::from_secs(30);
/// Timeout for the answer of one server.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) async fn member(command: &MemberCommand) -> Outcome {
    match command {
        MemberCommand::List { target, json } => member_list(target, *json).await,
        MemberCommand::Add { node_id, host, client, peer, unresolved, order: how } => {
            found(host, *unresolved).await?;
            let wanted = json!({
                "order": "add", "seat": node_id, "host": host, "client": client, "peer": peer,
            });
            order(how, wanted).await
        }
        MemberCommand::Address { node_id, host, client, peer, unresolved, order: how } => {
            found(host, *unresolved).await?;
            let wanted = json!({
                "order": "address", "seat": node_id, "host": host, "client": client, "peer": peer,
            });
            order(how, wanted).await
        }
        MemberCommand::Promote { node_id, order: how } => {
            order(how, json!({ "order": "promote", "seat": node_id })).await
        }
        MemberCommand::Remove { node_id, yes, accept_loss, order: how } => {
            if !yes && !how.dry_run {
                confirm(*node_id)?;
            }
            let wanted = json!({ "order": "remove", "seat": node_id });
            order(how, with_flag(wanted, "accept_loss", *accept_loss)).await
        }
    }
}

pub(super) async fn leader(command: &LeaderCommand) -> Outcome {
    match command {
        LeaderCommand::Show { target, json } => leader_show(target, *json).await,
        LeaderCommand::Transfer { node_id, order: how } => {
            order(how, json!({ "order": "transfer", "seat": node_id })).await
        }
        LeaderCommand::StepDown { order: how } => order(how, json!({ "order": "transfer" })).await,
    }
}

/// Adds a flag only if it is set, because older servers refuse keys that they do not know.
fn with_flag(mut wanted: Value, key: &str, is_set: bool) -> Value {
    if let Some(wanted) = wanted.as_object_mut().filter(|_| is_set) {
        wanted.insert(key.to_owned(), true.into());
    }
    wanted
}

pub(super) async fn undrain(args: &DrainArgs) -> Outcome {
    order(&args.order, json!({ "order": "undrain", "seat": args.node_id })).await
}

/// With `--wait`, fails if the server is not drained in time.
pub(super) async fn drain(args: &DrainArgs, force: bool) -> Outcome {
    let wanted = json!({ "order": "drain", "seat": args.node_id });
    let end = order(&args.order, with_flag(wanted, "force", force)).await?;
    if !args.wait || args.order.dry_run || !matches!(end, End::Done) {
        return Ok(end);
    }
    let nodes = args.order.admin.nodes.clone();
    let trust = args.trust.clone();
    let target = crate::cli::args::TargetArgs { nodes, node: Vec::new(), trust };
    let target = args.order.admin.operator.target(&target);
    let security = target.security()?;
    let until = Instant::now() + args.timeout;
    loop {
        let rows = ask_all(targets(&target)?, ANSWER_TIMEOUT, None, security).await;
        let own = rows.iter().filter_map(NodeReport::fresh).find(|s| s.seat == args.node_id);
        let left = match own {
            Some(s) if s.draining && s.sessions == 0 && s.role != Role::Leader => {
                print_line(&format!(
                    "server {} has no clients and does not lead: you can stop it",
                    args.node_id
                ))?;
                return Ok(End::Done);
            }
            Some(s) => format!("it is still {} with {} clients", s.role, s.sessions),
            None => "it does not answer".to_owned(),
        };
        if Instant::now() > until {
            let text = format!("server {} is not drained yet: {left}", args.node_id);
            return Err(Failure::text(Kind::Again, text));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Sends an admin command and prints the result.
pub(super) async fn order(how: &OrderArgs, mut wanted: Value) -> Outcome {
    if let Some(wanted) = wanted.as_object_mut() {
        wanted.insert("dry_run".to_owned(), how.dry_run.into());
    }
    report(follow_order(&how.admin, &wanted, warn).await?)
}

fn report(answer: AdminReply) -> Outcome {
    match answer {
        AdminReply::Done(text) => {
            print_line(&text)?;
            Ok(End::Done)
        }
        AdminReply::Failed(failure) => Err(failure),
        AdminReply::Confirm { text, key } => {
            Err(Failure::text(Kind::Auth, format!("{text} has the key {key}")))
        }
        AdminReply::Nobody(why) => {
            warn(&why);
            Ok(End::NoAnswer)
        }
    }
}

/// The result of an admin command.
pub(super) enum AdminReply {
    /// Done, with a description.
    Done(String),
    /// Failed, or the outcome is unknown.
    Failed(Failure),
    /// A person must compare this key first.
    Confirm {
        /// The cluster that has the key.
        text: String,
        key: Fingerprint,
    },
    /// No server accepted the connection.
    Nobody(String),
}

/// Sends an admin command to the first server that can be reached.
pub(super) async fn send_order(admin: &AdminArgs, wanted: &Value) -> Result<AdminReply, Failure> {
    follow_order(admin, wanted, |_| ()).await
}

/// Repeats the command for as long as the server answers that history must be moved first.
async fn follow_order(
    admin: &AdminArgs,
    wanted: &Value,
    on_progress: fn(&str),
) -> Result<AdminReply, Failure> {
    let mut moved_at = None;
    loop {
        let answer = match fetch("/v1/orders", admin, Some(wanted)).await {
            Ok(answer) => answer,
            Err(AdminReply::Failed(failure)) => return Err(failure),
            Err(answer) => return Ok(answer),
        };
        if answer["moving"] == true {
            on_progress(answer["text"].as_str().unwrap_or_default());
            moved_at = Some(Instant::now());
        } else if answer["result"] != "not_now"
            || moved_at.is_none_or(|at: Instant| at.elapsed() > MOVE_INTERRUPTION)
        {
            return Ok(read(&answer));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn post_order(path: &str, admin: &AdminArgs, wanted: &Value) -> Result<AdminReply, Failure> {
    ask(path, admin, Some(wanted)).await
}

/// Posts `wanted` to the first server that can be reached, or sends a GET if it is `None`.
async fn ask(path: &str, admin: &AdminArgs, wanted: Option<&Value>) -> Result<AdminReply, Failure> {
    match fetch(path, admin, wanted).await {
        Ok(document) => Ok(read(&document)),
        Err(AdminReply::Failed(failure)) => Err(failure),
        Err(answer) => Ok(answer),
    }
}

/// Like [`ask`], but returns the whole document that a server answers with.
async fn fetch(path: &str, admin: &AdminArgs, wanted: Option<&Value>) -> Result<Value, AdminReply> {
    fetch_within(path, admin, wanted, http::ANSWER).await
}

async fn fetch_within(
    path: &str,
    admin: &AdminArgs,
    wanted: Option<&Value>,
    limit: Duration,
) -> Result<Value, AdminReply> {
    let mut why = Vec::new();
    for endpoint in endpoints(admin).await.map_err(AdminReply::Failed)? {
        match http::ask_within(&endpoint, path, wanted, limit).await {
            Ok(document) => return Ok(document),
            // Nothing was sent, so it is safe to try the next server.
            Err(http::Error::Connect(error)) => why.push(format!("{endpoint}: {error}")),
            Err(error) => return Err(AdminReply::Failed(error.failure(&endpoint))),
        }
    }
    Err(AdminReply::Nobody(nobody(admin, &why)))
}

/// The error message if no server could be reached, with the reasons.
fn nobody(admin: &AdminArgs, why: &[String]) -> String {
    let why = why.join("; ");
    match admin.operator.operator {
        Some(_) => format!("no server answers ({why}); name a client port with --server"),
        None => format!(
            "no server on this machine takes admin commands ({why}); run this on a machine with a \
             server, name its admin address with --admin, or log in with --operator NAME"
        ),
    }
}

/// Logs the operator in, if there is one, so that later commands ask no questions.
pub(super) async fn log_in(admin: &AdminArgs) -> Result<(), Failure> {
    if admin.operator.operator.is_none() {
        return Ok(());
    }
    match ask("/v1/registration", admin, None).await? {
        AdminReply::Failed(failure) => Err(failure),
        AdminReply::Nobody(why) => Err(Failure::text(Kind::Again, why)),
        AdminReply::Done(_) | AdminReply::Confirm { .. } => Ok(()),
    }
}

/// The metrics of every server in `nodes.conf`.
pub(super) async fn metrics(admin: &AdminArgs) -> Result<Vec<String>, Failure> {
    let mut all = Vec::new();
    for endpoint in endpoints(admin).await? {
        let page = http::page(&endpoint, "/metrics").await;
        all.push(page.map_err(|error| Failure::text(Kind::Again, format!("{endpoint}: {error}")))?);
    }
    Ok(all)
}

fn read(answer: &Value) -> AdminReply {
    let text = answer["text"].as_str().unwrap_or("no reason given").to_owned();
    let key = answer["fingerprint"].as_str().and_then(|key| key.parse().ok());
    let kind = match answer["result"].as_str() {
        Some("done") => return AdminReply::Done(text),
        Some("confirm") if let Some(key) = key => return AdminReply::Confirm { text, key },
        Some("refused") => Kind::Refused,
        Some("not_now" | "unknown") => Kind::Again,
        Some("forbidden") => Kind::Auth,
        _ => Kind::Usage,
    };
    AdminReply::Failed(Failure::text(kind, text))
}

/// Where to send commands: for an operator the client ports of the cluster, else the admin ports of
/// the servers that may run on this machine.
pub(super) async fn endpoints(args: &AdminArgs) -> Result<Vec<Endpoint>, Failure> {
    let addresses = match (&args.operator.operator, args.admin.as_slice()) {
        (None, []) => Machine::find(args.nodes.as_deref())?.admin_addresses()?,
        (None, given) => given.to_vec(),
        (Some(name), []) => return login::endpoints(name, args).await,
        (Some(_), _) => {
            let text = "--operator uses no admin address: name a client port with --server";
            return Err(Failure::usage(text));
        }
    };
    Ok(addresses.into_iter().map(Endpoint::Local).collect())
}

/// Rejects a host name that cannot be looked up, most likely a typing error, unless `unresolved` is
/// set.
async fn found(host: &str, unresolved: bool) -> Result<(), Failure> {
    if unresolved {
        return Ok(());
    }
    let why =
        match tokio::time::timeout(http::DNS_TIMEOUT, tokio::net::lookup_host((host, 0))).await {
            Ok(Ok(_)) => return Ok(()),
            Ok(Err(error)) => error.to_string(),
            Err(_) => "the name servers do not answer".to_owned(),
        };
    let text = format!(
        "the host {host} cannot be looked up ({why}), so the other servers would not find it; to \
         use the name all the same, add --unresolved"
    );
    Err(Failure::text(Kind::Refused, text))
}

/// Asks the user to confirm the removal of a member.
fn confirm(node_id: u32) -> Result<(), Failure> {
    if !io::stdin().is_terminal() {
        return Err(Failure::usage("there is no terminal to confirm this: add --yes"));
    }
    let mut out = io::stderr().lock();
    write!(out, "Type n{node_id} to remove server {node_id} from the cluster: ")?;
    out.flush()?;
    let mut line = String::new();
    io::stdin().read_line(&mut line)?;
    if line.trim() == format!("n{node_id}") {
        return Ok(());
    }
    Err(Failure::text(Kind::Refused, "not confirmed: nothing was changed"))
}

/// Prints text line by line, without control characters: parts of it come from other servers.
fn print_line(text: &str) -> Result<(), Failure> {
    let mut out = output();
    for line in text.lines() {
        writeln!(out, "{}", printable(line))?;
    }
    Ok(())
}

fn warn(text: &str) {
    drop(writeln!(io::stderr().lock(), "rustchat: {}", printable(text)));
}
