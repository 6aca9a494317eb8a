//! Sends an admin command to a server that can run it, and interprets its reply.

use super::error::Error;
use super::http::{self, Endpoint};
use super::login;
use super::selection::{Need, select};
use super::split_brain;
use super::tunnel::Tunnel;
use crate::console::json::print_done;
use crate::console::output::warn;
use crate::machine::installed::Machine;
use crate::outcome::{Failure, Kind, Outcome};
use crate::shared_args::{AdminArgs, CallArgs};
use rustchat_admin_api::cluster::OrderRequest;
use rustchat_admin_api::{
    Answer, Empty, Entry, List, METRICS, ORDERS, Page, REGISTRATION, Request, ResultCode,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::time::{Duration, Instant};

/// How often a command is repeated while history moves.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Longest interruption, such as an election, that a command tolerates while history moves.
const MOVE_INTERRUPTION: Duration = Duration::from_secs(30);

/// Posts a command, and prints the text of its answer.
pub async fn execute(call: &CallArgs, path: &str, body: &(impl Serialize + Sync)) -> Outcome {
    print_done(call.json, &ask::<Empty>(&call.admin, &Request::post(path, body)).await?.text)
}

/// The answer to a request, if it is done.
pub async fn ask<T: DeserializeOwned>(
    admin: &AdminArgs,
    request: &Request,
) -> Result<Answer<T>, Failure> {
    let answer = done(&fetch(admin, request).await?)?;
    if let Some(warning) = &answer.warning {
        warn(&format!("warning: {warning}"));
    }
    Ok(answer)
}

/// The entries of all pages of a list. `request` gets the position after which a page begins.
pub async fn pages<T: Entry>(
    admin: &AdminArgs,
    request: impl Fn(Option<String>) -> Request,
) -> Result<List<T>, Failure> {
    let mut all = Vec::new();
    let mut after = None;
    loop {
        let page: Page<T> = ask(admin, &request(after)).await?.fields;
        all.extend(page.entries.0);
        after = page.next;
        if after.is_none() {
            return Ok(List(all));
        }
    }
}

/// Returns the text of the answer. Repeats the command for as long as the server answers that
/// history must be moved first.
pub async fn send_order(
    admin: &AdminArgs,
    order: &OrderRequest,
    on_progress: fn(&str),
) -> Result<String, Failure> {
    let mut moved_at = None;
    loop {
        let document = fetch(admin, &Request::post(ORDERS, order)).await?;
        let answer = read(&document);
        if answer.moving {
            on_progress(&answer.text);
            moved_at = Some(Instant::now());
        } else if answer.result != ResultCode::NotNow
            || moved_at.is_none_or(|at: Instant| at.elapsed() > MOVE_INTERRUPTION)
        {
            return Ok(done::<Empty>(&document)?.text);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Sends the request to one server, and returns its document for [`read`] or [`done`].
pub async fn fetch(admin: &AdminArgs, request: &Request) -> Result<Value, Failure> {
    let selection = select(endpoints(admin).await?, Need::of(request)).await?;
    let mut why = selection.unreachable;
    for endpoint in selection.endpoints {
        match http::ask(&endpoint, request, http::ANSWER).await {
            // Nothing was sent, so it is safe to try the next server.
            Err(Error::Connect(error)) => why.push(format!("{endpoint}: {error}")),
            document => return document.map_err(|error| error.failure(&endpoint)),
        }
    }
    Err(Failure::text(Kind::NoAnswer, nobody(admin, &why)))
}

/// The part that every answer has, done or not.
pub fn read(document: &Value) -> Answer {
    Answer::deserialize(document)
        .unwrap_or_else(|_| Answer::new(ResultCode::Malformed, "no reason given"))
}

/// The whole answer, if it is done.
pub fn done<T: DeserializeOwned>(document: &Value) -> Result<Answer<T>, Failure> {
    let answer = read(document);
    let kind = match answer.result {
        ResultCode::Done => {
            return Answer::deserialize(document).map_err(|why| Failure::new(Kind::Data, why));
        }
        ResultCode::Refused => Kind::Refused,
        ResultCode::NotNow | ResultCode::Unknown => Kind::Again,
        ResultCode::Forbidden | ResultCode::Confirm => Kind::Auth,
        ResultCode::Missing | ResultCode::Malformed => Kind::Usage,
    };
    Err(Failure::text(kind, answer.text))
}

/// The error message if no server could be reached, with the reasons.
pub fn nobody(admin: &AdminArgs, why: &[String]) -> String {
    let why = why.join("; ");
    match admin.operator {
        Some(_) => format!("no server answers ({why}); name a client port with --server"),
        None if admin.is_remote() => format!("no server answers over SSH ({why})"),
        None => format!(
            "no server on this machine takes admin commands ({why}); run this on a machine with a \
             server or in the directory of `setup --ssh`, name its admin address with --admin, or \
             log in with --operator NAME"
        ),
    }
}

/// Logs the operator in, if there is one, so that later commands ask no questions.
pub async fn log_in(admin: &AdminArgs) -> Result<(), Failure> {
    if admin.operator.is_none() {
        return Ok(());
    }
    match ask::<Empty>(admin, &Request::get(REGISTRATION, &Empty {})).await {
        Err(why) if why.kind == Kind::NoAnswer => Err(Failure { kind: Kind::Again, ..why }),
        answer => answer.map(drop),
    }
}

/// The metrics of every server in `nodes.conf`.
pub async fn metrics(admin: &AdminArgs) -> Result<Vec<String>, Failure> {
    let mut all = Vec::new();
    for endpoint in endpoints(admin).await? {
        let page = http::page(&endpoint, METRICS).await;
        all.push(page.map_err(|error| Failure::text(Kind::Again, format!("{endpoint}: {error}")))?);
    }
    Ok(all)
}

/// The addresses to try: for an operator the client ports of the cluster, else its hosts over SSH,
/// or the admin ports of the servers that may run on this machine.
pub async fn endpoints(args: &AdminArgs) -> Result<Vec<Endpoint>, Failure> {
    match &args.operator {
        Some(_) if !args.admin.is_empty() => Err(Failure::usage(
            "--operator uses no admin address: name a client port with --server",
        )),
        Some(name) => {
            let (login, addresses) = login::prepare(name, args).await?;
            Ok(addresses.into_iter().map(|address| Endpoint::Remote(address, login)).collect())
        }
        // The command would go to another server than the one that is named.
        None if !args.target()?.servers.is_empty() => Err(Failure::usage(
            "a client port (--server, RUSTCHAT_OPERATOR_SERVER) takes this command only after a \
             login: add --operator NAME",
        )),
        None => Ok(match args.ssh_login()? {
            Some(login) => {
                let machine = Machine::find(args.nodes.as_deref())?;
                Box::pin(split_brain::check_once(&machine, &login)).await?;
                Tunnel::to_all(&machine, &login).await?.into_iter().map(Endpoint::Ssh).collect()
            }
            None => args.admin_addresses()?.into_iter().map(Endpoint::Local).collect(),
        }),
    }
}
