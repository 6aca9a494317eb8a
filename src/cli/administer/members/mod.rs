//! `rustchat member`, `leader`, `drain` and `undrain`: commands that change the servers' roles.

pub(crate) mod args;
mod show;

use super::survey::ANSWER_TIMEOUT;
use args::{DrainArgs, LeaderCommand, MemberCommand, OrderArgs};
use rustchat_admin_api::cluster::{OrderKind, OrderRequest};
use rustchat_cli_core::connection::api::send_order;
use rustchat_cli_core::connection::http;
use rustchat_cli_core::console::json::print_done;
use rustchat_cli_core::console::output::{print_lines, warn};
use rustchat_cli_core::console::prompt::confirm_by_typing;
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use rustchat_net::survey::ask_all;
use rustchat_report::NodeReport;
use rustchat_wire::code::Role;
use show::{leader_show, member_list};
use std::time::{Duration, Instant};

/// How often `drain --wait` checks the server.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(crate) async fn member(command: &MemberCommand) -> Outcome {
    match command {
        MemberCommand::List(args) => member_list(&args.target, args.json).await,
        MemberCommand::Add { node_id, host, client, peer, unresolved, order: options } => {
            check_host(host, *unresolved).await?;
            let add = OrderRequest::new(OrderKind::Add, *node_id);
            let host = Some(host.clone());
            order(options, OrderRequest { host, client: Some(*client), peer: Some(*peer), ..add })
                .await
        }
        MemberCommand::Address { node_id, host, client, peer, unresolved, order: options } => {
            check_host(host, *unresolved).await?;
            let address = OrderRequest::new(OrderKind::Address, *node_id);
            let host = Some(host.clone());
            order(options, OrderRequest { host, client: *client, peer: *peer, ..address }).await
        }
        MemberCommand::Promote { node_id, order: options } => {
            order(options, OrderRequest::new(OrderKind::Promote, *node_id)).await
        }
        MemberCommand::Remove { node_id, yes, accept_loss, order: options } => {
            if !yes && !options.dry_run {
                let purpose = format!("remove server {node_id} from the cluster");
                confirm_by_typing(&format!("n{node_id}"), &purpose).await?;
            }
            let request = OrderRequest::new(OrderKind::Remove, *node_id);
            order(options, OrderRequest { accept_loss: *accept_loss, ..request }).await
        }
    }
}

pub(crate) async fn leader(command: &LeaderCommand) -> Outcome {
    match command {
        LeaderCommand::Show(args) => leader_show(&args.target, args.json).await,
        LeaderCommand::Transfer { node_id, order: options } => {
            order(options, OrderRequest::new(OrderKind::Transfer, *node_id)).await
        }
        LeaderCommand::StepDown(options) => {
            order(options, OrderRequest::new(OrderKind::Transfer, None)).await
        }
    }
}

pub(crate) async fn undrain(args: &DrainArgs) -> Outcome {
    order(&args.order, OrderRequest::new(OrderKind::Undrain, args.node_id)).await
}

/// With `--wait`, fails if the server is not drained in time.
pub(crate) async fn drain(args: &DrainArgs, force: bool) -> Outcome {
    let request = OrderRequest { force, ..OrderRequest::new(OrderKind::Drain, args.node_id) };
    if !args.wait || args.order.dry_run {
        return order(&args.order, request).await;
    }
    let call = &args.order.call;
    let accepted = send_order(&call.admin, &request, warn).await?;
    if !call.json {
        print_lines(&accepted)?;
    }
    let target = call.admin.target()?;
    let security = target.security()?;
    let until = Instant::now() + args.within;
    loop {
        let rows = ask_all(target.addresses()?, ANSWER_TIMEOUT, None, security).await;
        let own = rows.iter().filter_map(NodeReport::fresh).find(|s| s.node_id == args.node_id);
        let obstacle = match own {
            Some(s) if s.draining && s.sessions == 0 && s.role != Role::Leader => {
                let node_id = args.node_id;
                let text =
                    format!("server {node_id} has no clients and does not lead: you can stop it");
                return print_done(call.json, &text);
            }
            Some(s) => format!("it is still {} with {} clients", s.role, s.sessions),
            None => "it does not answer".to_owned(),
        };
        if Instant::now() > until {
            let text = format!("server {} is not drained yet: {obstacle}", args.node_id);
            return Err(Failure::text(Kind::Again, text));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Sends an admin command and prints the result.
async fn order(options: &OrderArgs, request: OrderRequest) -> Outcome {
    let request = OrderRequest { dry_run: options.dry_run, ..request };
    print_done(options.call.json, &send_order(&options.call.admin, &request, warn).await?)
}

/// Rejects a host name that cannot be looked up, most likely a typing error, unless `unresolved` is
/// set.
async fn check_host(host: &str, unresolved: bool) -> Result<(), Failure> {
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
