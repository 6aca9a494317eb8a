//! `rustchat push`.

use clap::Subcommand;
use rustchat_admin_api::push::{
    HostUsage, KeyRequest, PauseRequest, PushOverview, Rejection, ServerProbes,
};
use rustchat_admin_api::{Empty, PUSH, PUSH_KEYS, Request};
use rustchat_cli_core::connection::api::{ask, execute};
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use rustchat_cli_core::shared_args::CallArgs;
use rustchat_report::columns::{Column, lay_out};

#[derive(Clone, Debug, Subcommand)]
pub enum PushCommand {
    /// Check that each server can send to the push services, and show who cannot be paged
    Status(CallArgs),
    /// Pause all push notifications, including urgent ones. Subscriptions are kept
    Pause(CallArgs),
    /// Resume push notifications after a pause or a restore. Earlier non-urgent messages are not
    /// pushed
    Resume(CallArgs),
    /// Replace the push (VAPID) key. Existing subscriptions keep working, and move to the new key
    /// when their users open rustchat
    RotateKey(CallArgs),
    /// Delete the replaced push keys, and end the subscriptions that still use them. Names the
    /// users who lose push
    EndOldKeys {
        /// Name the users, but change nothing
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        call: CallArgs,
    },
}

pub(crate) async fn run(command: &PushCommand) -> Outcome {
    match command {
        PushCommand::Status(call) => status(call).await,
        PushCommand::Pause(call) => execute(call, PUSH, &PauseRequest { paused: true }).await,
        PushCommand::Resume(call) => execute(call, PUSH, &PauseRequest { paused: false }).await,
        PushCommand::RotateKey(call) => execute(call, PUSH_KEYS, &KeyRequest::Rotate {}).await,
        PushCommand::EndOldKeys { dry_run, call } => {
            execute(call, PUSH_KEYS, &KeyRequest::EndOld { dry_run: *dry_run }).await
        }
    }
}

pub(super) async fn overview(call: &CallArgs) -> Result<PushOverview, Failure> {
    Ok(ask(&call.admin, &Request::get(PUSH, &Empty {})).await?.fields)
}

async fn status(call: &CallArgs) -> Outcome {
    let overview = overview(call).await?;
    let PushOverview {
        paused,
        people,
        subscribed,
        hosts,
        servers,
        rejected,
        paging,
        old_key_users,
    } = &overview;
    let state = match (servers.iter().any(|server| server.push == Some(true)), paused) {
        (false, _) => "off: set push = true on every server, and restart them",
        (true, true) => "paused until you run `rustchat push resume`",
        (true, false) => "on",
    };
    let mut lines = vec![
        format!("push is {state}"),
        format!("people with a subscription: {subscribed} of {people}"),
        String::new(),
    ];
    if !hosts.is_empty() {
        let row = |usage: &HostUsage| {
            [usage.host.clone(), usage.subscriptions.to_string(), usage.rejected.to_string()]
        };
        let titles = ["SERVICE", "SUBSCRIPTIONS", "LAST PUSH REJECTED"];
        lines.extend(lay_out(titles.map(Column::fit), hosts.iter().map(row)));
        lines.push(String::new());
    }
    lines.extend(servers.iter().flat_map(server_lines));
    for Rejection { host, status, users } in rejected {
        lines.push(format!("{host} rejects the pushes to {} (HTTP {status})", users.join(", ")));
    }
    if !old_key_users.is_empty() {
        let names = Vec::from_iter(old_key_users.iter().map(|it| it.user.as_str())).join(", ");
        lines.push(format!("still on an old push key, until they open rustchat: {names}"));
    }
    lines.extend(paging.lines(usize::MAX));
    print(call.json, &overview, &lines.join("\n"))?;
    let works = |server: &ServerProbes| {
        server.push == Some(true)
            && server.failing.is_empty()
            && server.hosts.iter().all(|probe| probe.error.is_none())
    };
    Ok(if !paused && servers.iter().all(works) { End::Done } else { End::Degraded })
}

pub(super) fn server_lines(
    ServerProbes { node, push, hosts, failing }: &ServerProbes,
) -> Vec<String> {
    let mut reached = Vec::new();
    let mut facts = Vec::new();
    for probe in hosts {
        match &probe.error {
            None => reached.push(probe.host.as_str()),
            Some(why) => facts.push(format!("DOES NOT REACH {}: {why}", probe.host)),
        }
    }
    facts.extend(match push {
        None => Some("does not answer, or is of an earlier version".to_owned()),
        Some(false) => Some("has push off".to_owned()),
        Some(true) if hosts.is_empty() => Some("has push on".to_owned()),
        Some(true) => (!reached.is_empty()).then(|| format!("reaches {}", reached.join(", "))),
    });
    facts.extend(failing.iter().map(|it| format!("FAILS TO PUSH to {}: {}", it.host, it.why)));
    facts.iter().map(|fact| format!("server {node} {fact}")).collect()
}
