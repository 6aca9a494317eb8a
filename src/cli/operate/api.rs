//! Sends an admin command to the first server that can be reached, and interprets its reply.

use super::args::AdminArgs;
use super::error::Error;
use super::http::{self, Endpoint};
use super::login;
use crate::cli::installed::Machine;
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use crate::cli::output::{print_lines, warn};
use rustchat_net::tls::Fingerprint;
use serde_json::Value;
use std::time::{Duration, Instant};

/// How often a command is repeated while history moves.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Longest interruption, such as an election, that a command tolerates while history moves.
const MOVE_INTERRUPTION: Duration = Duration::from_secs(30);

/// The result of an admin command.
pub(in crate::cli) enum AdminReply {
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

pub(super) fn report(answer: AdminReply) -> Outcome {
    match answer {
        AdminReply::Done(text) => {
            print_lines(&text)?;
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

/// Sends an admin command to the first server that can be reached.
pub(in crate::cli) async fn send_order(
    admin: &AdminArgs,
    request: &Value,
) -> Result<AdminReply, Failure> {
    follow_order(admin, request, |_| ()).await
}

/// Repeats the command for as long as the server answers that history must be moved first.
pub(super) async fn follow_order(
    admin: &AdminArgs,
    request: &Value,
    on_progress: fn(&str),
) -> Result<AdminReply, Failure> {
    let mut moved_at = None;
    loop {
        let answer = match fetch("/v1/orders", admin, Some(request)).await {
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

pub(super) async fn post_order(
    path: &str,
    admin: &AdminArgs,
    request: &Value,
) -> Result<AdminReply, Failure> {
    ask(path, admin, Some(request)).await
}

/// Posts `request` to the first server that can be reached, or sends a GET if it is `None`.
pub(super) async fn ask(
    path: &str,
    admin: &AdminArgs,
    request: Option<&Value>,
) -> Result<AdminReply, Failure> {
    match fetch(path, admin, request).await {
        Ok(document) => Ok(read(&document)),
        Err(AdminReply::Failed(failure)) => Err(failure),
        Err(answer) => Ok(answer),
    }
}

/// Like [`ask`], but returns the whole document that a server answers with.
pub(super) async fn fetch(
    path: &str,
    admin: &AdminArgs,
    request: Option<&Value>,
) -> Result<Value, AdminReply> {
    fetch_within(path, admin, request, http::ANSWER).await
}

pub(super) async fn fetch_within(
    path: &str,
    admin: &AdminArgs,
    request: Option<&Value>,
    limit: Duration,
) -> Result<Value, AdminReply> {
    let mut why = Vec::new();
    for endpoint in endpoints(admin).await.map_err(AdminReply::Failed)? {
        match http::ask_within(&endpoint, path, request, limit).await {
            Ok(document) => return Ok(document),
            // Nothing was sent, so it is safe to try the next server.
            Err(Error::Connect(error)) => why.push(format!("{endpoint}: {error}")),
            Err(error) => return Err(AdminReply::Failed(error.failure(&endpoint))),
        }
    }
    Err(AdminReply::Nobody(nobody(admin, &why)))
}

/// The error message if no server could be reached, with the reasons.
pub(super) fn nobody(admin: &AdminArgs, why: &[String]) -> String {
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
pub(in crate::cli) async fn log_in(admin: &AdminArgs) -> Result<(), Failure> {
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
pub(in crate::cli) async fn metrics(admin: &AdminArgs) -> Result<Vec<String>, Failure> {
    let mut all = Vec::new();
    for endpoint in endpoints(admin).await? {
        let page = http::page(&endpoint, "/metrics").await;
        all.push(page.map_err(|error| Failure::text(Kind::Again, format!("{endpoint}: {error}")))?);
    }
    Ok(all)
}

pub(super) fn read(answer: &Value) -> AdminReply {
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
pub(in crate::cli) async fn endpoints(args: &AdminArgs) -> Result<Vec<Endpoint>, Failure> {
    let addresses = match (&args.operator.operator, args.admin.as_slice()) {
        (None, []) => Machine::find(args.nodes.as_deref())?.admin_addresses()?,
        (None, given) => given.to_vec(),
        (Some(name), []) => {
            let (login, addresses) = login::prepare(name, args).await?;
            return Ok(addresses
                .into_iter()
                .map(|address| Endpoint::Remote(address, login))
                .collect());
        }
        (Some(_), _) => {
            let text = "--operator uses no admin address: name a client port with --server";
            return Err(Failure::usage(text));
        }
    };
    Ok(addresses.into_iter().map(Endpoint::Local).collect())
}
